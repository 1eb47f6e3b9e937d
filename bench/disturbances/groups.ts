/** Disturbances with many mailboxes: the largest group, and commands for all mailboxes. */
import { setTimeout as pause } from 'node:timers/promises';
import { SmtpClient } from '../../tests/support/smtp-client.ts';
import { STAFF, withStaff } from './mailboxes.ts';
import { LARGEST_BYTES, mailOf, textOf } from './messages.ts';
import {
  afterSaying,
  comes,
  type Disturbance,
  type Disturbances,
  type Place,
  run,
  times,
  untilTaken,
  userWith,
} from './place.ts';

const GROUP = 'everybody@example.test';
const NESTED_LEVELS = 100;
/** The variable makes a trial run short. Each mailbox gets `messages`, of which one is deleted. */
const SEARCHED = { mailboxes: Number(process.env['HOLDFAST_MAILBOXES'] ?? 20_000), messages: 5, batch: 100 };

export const groups: Disturbances = {
  'a group of 10,000 is created, changed, listed and removed': changesGroup,
  'a mail to a group of 10,000': toGroup(comes(() => mailOf(5_000))),
  '8 mails at once to a group of 10,000': toGroup(comes(() => mailOf(5_000), 8)),
  'a mail of 50 MB to a group of 10,000': toGroup(comes(() => mailOf(LARGEST_BYTES))),
  'a user submits a mail to a group of 10,000': toGroup(submits),
  "the organisation's script runs for a group of 10,000": toGroup(withScript),
  'a transport rule judges each of a group of 10,000': toGroup(withRule),
  'a group of 10,000 in 100 levels is created, and gets a mail': nestsGroups,
  [`Search-Mailbox finds and deletes in ${SEARCHED.mailboxes.toLocaleString('en')} mailboxes`]: searchesMailboxes,
};

function toGroup(disturbance: Disturbance): Disturbance {
  return async (place, begin) => {
    await withStaff(place);
    await userWith(place, 'owner', () => run(place, 'New-DistributionGroup', { Identity: GROUP, Members: STAFF }));
    await disturbance({ ...place, user: GROUP }, begin);
  };
}

async function changesGroup(place: Place, begin: () => void): Promise<void> {
  const Identity = 'changed@example.test';
  await withStaff(place);
  begin();
  await run(place, 'New-DistributionGroup', { Identity, Members: STAFF });
  await run(place, 'Remove-DistributionGroupMember', { Identity, Member: STAFF.slice(0, 1) });
  await run(place, 'Add-DistributionGroupMember', { Identity, Member: STAFF.slice(0, 1) });
  await run(place, 'Get-DistributionGroupMember', { Identity });
  await run(place, 'Remove-DistributionGroup', { Identity });
}

async function nestsGroups(place: Place, begin: () => void): Promise<void> {
  const nameOf = (level: number): string => `level${level}@example.test`;
  const perLevel = STAFF.length / NESTED_LEVELS;
  await withStaff(place);
  begin();
  for (let level = 0; level < NESTED_LEVELS; level++) {
    const Members = [
      ...STAFF.slice(level * perLevel, (level + 1) * perLevel),
      ...(level > 0 ? [nameOf(level - 1)] : []),
    ];
    await run(place, 'New-DistributionGroup', { Identity: nameOf(level), Members });
  }
  await comes(() => mailOf(5_000))({ ...place, user: nameOf(NESTED_LEVELS - 1) }, () => undefined);
}

async function submits(place: Place, begin: () => void): Promise<void> {
  const { address, ports, user, password } = await withStaff(place);
  const login = `AUTH PLAIN ${Buffer.from(`\0${user}\0${password}`).toString('base64')}`;
  begin();
  const socket = await afterSaying(address, ports['submission'], [
    login,
    `MAIL FROM:<${user}>`,
    `RCPT TO:<${GROUP}>`,
    'DATA',
  ]);
  socket.write(`From: ${user}\r\n${mailOf(5_000)}.\r\n`);
  await untilTaken(socket);
  socket.destroy();
}

async function withScript(place: Place, begin: () => void): Promise<void> {
  const Script = 'require ["duplicate", "fileinto"]; if not duplicate :uniqueid "news" { fileinto "Trash"; }';
  await run(place, 'Set-SieveScript', { Identity: 'all', Script, Active: true });
  await comes(() => mailOf(5_000))(place, begin);
  await run(place, 'Remove-SieveScript', { Identity: 'all' });
}

async function withRule(place: Place, begin: () => void): Promise<void> {
  await run(place, 'New-TransportRule', { Name: 'members', SentTo: STAFF.slice(0, 100), PrependSubject: '[Staff]' });
  await comes(() => mailOf(5_000))(place, begin);
  // The members get the message later, through the outbox.
  while ((await run(place, 'Get-Message', {})).length > 0) await pause(500);
  await run(place, 'Remove-TransportRule', { Identity: 'members' });
}

/** A search of the text, which reads every message, and then a deletion by subject. */
async function searchesMailboxes(place: Place, begin: () => void): Promise<void> {
  const { address, ports } = place;
  const lmtp = new SmtpClient({ address, port: ports['lmtp'] ?? 0, protocol: 'lmtp' });
  const users = times(SEARCHED.mailboxes, (index) => `searched${index}@example.test`);
  await run(place, 'New-Mailbox', { FromCsv: ['EmailAddress', ...users].join('\n') });
  const text = textOf(4_000);
  for (let first = 0; first < users.length; first += SEARCHED.batch) {
    const envelope = { sender: 'bench@bench.test', recipients: users.slice(first, first + SEARCHED.batch) };
    for (let number = 0; number < SEARCHED.messages; number++)
      await lmtp.send(envelope, Buffer.from(`Subject: offer ${number}\r\n\r\n${text}voucher${number}\r\n`));
  }
  lmtp.close();
  begin();
  for (const [total, parameters] of [
    ['TotalItems', { Text: 'voucher0' }],
    ['TotalDeleted', { Subject: 'offer 0', DeleteContent: true }],
  ] as const) {
    const [row] = await run(place, 'Search-Mailbox', parameters);
    if (row?.[total] !== users.length) throw new Error(`The search is incomplete: ${JSON.stringify(row)}`);
  }
}
