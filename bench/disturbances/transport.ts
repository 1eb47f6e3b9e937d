/** Disturbances by SMTP: large and odd messages, floods, and clients that stall. */
import { setTimeout as pause } from 'node:timers/promises';
import type { LineSocket } from '../../tests/support/line-socket.ts';
import { RelaySink } from '../relay-sink.ts';
import {
  LARGEST_BYTES,
  mailOf,
  mailWithAddresses,
  mailWithDots,
  mailWithFields,
  mailWithLevels,
  mailWithParts,
} from './messages.ts';
import { afterSaying, atData, comes, type Disturbances, type Place, run, untilTaken } from './place.ts';

const HUB_SESSIONS = 50;
/** After this time, Linux has written unsynced data to the disk. */
const WRITE_BACK_MS = 35_000;

export const transport: Disturbances = {
  'a mail of 12 MB comes': comes(() => mailOf(12_000_000)),
  'a mail of 50 MB comes': comes(() => mailOf(LARGEST_BYTES)),
  '6 mails of 45 MB come at once': comes(() => mailOf(45_000_000), 6),
  'a mail of 45 MB leaves': leaves,
  '1 MB of NOOPs in 50 sessions': floodsHub,
  'a mail of 12 MB whose lines are dots': comes(mailWithDots),
  'a mail with 99,000 header fields': comes(mailWithFields),
  'a mail with 10,000 parts': comes(mailWithParts),
  'a mail with 100 levels of parts': comes(mailWithLevels),
  'a mail with 20,000 addresses in each field': comes(mailWithAddresses),
  '64 mails of 50 MB stop in the middle': halfMails,
};

/** Floods a hub from unauthenticated clients. */
async function floodsHub({ address, ports }: Place, begin: () => void): Promise<void> {
  const sockets: LineSocket[] = [];
  while (sockets.length < HUB_SESSIONS) sockets.push(await afterSaying(address, ports['smtp'], []));
  begin();
  for (const socket of sockets) socket.write(`${'NOOP\r\n'.repeat(100_000 / HUB_SESSIONS)}QUIT\r\n`);
  const untilBye = async (socket: LineSocket): Promise<void> => {
    while (!(await socket.readLine()).startsWith('221'));
    socket.destroy();
  };
  await Promise.all(sockets.map(untilBye));
}

/** Submits a message that is relayed to a server which accepts it as fast as it arrives. */
async function leaves(place: Place, begin: () => void): Promise<void> {
  const { address, ports, user, password } = place;
  const sink = new RelaySink();
  const parameters = { Name: 'out', AddressSpaces: ['*'], SmartHosts: [`127.0.0.1:${await sink.start()}`] };
  await run(place, 'New-SendConnector', parameters);
  const mail = Buffer.from(`From: ${user}\r\n${mailOf(45_000_000)}.\r\n`);
  const login = `AUTH PLAIN ${Buffer.from(`\0${user}\0${password}`).toString('base64')}`;
  const socket = await afterSaying(address, ports['submission'], [
    login,
    `MAIL FROM:<${user}>`,
    'RCPT TO:<bo@outside.test>',
    'DATA',
  ]);
  const hasLeft = sink.next();
  begin();
  socket.write(mail);
  await untilTaken(socket);
  await hasLeft;
  socket.destroy();
}

async function halfMails(place: Place, begin: () => void): Promise<void> {
  const half = Buffer.from(mailOf(LARGEST_BYTES / 2));
  const sockets = await Promise.all(Array.from({ length: 64 }, () => atData(place)));
  begin();
  await Promise.all(sockets.map((socket) => socket.written(half)));
  await pause(WRITE_BACK_MS);
  for (const socket of sockets) socket.destroy();
}
