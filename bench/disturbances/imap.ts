/** Disturbances by IMAP and POP3: large messages, long commands, large folders and many folders. */
import { setTimeout as pause } from 'node:timers/promises';
import { sessionLimits } from '../../src/access/limits.ts';
import { MAX_KEYWORD_BYTES, MAX_KEYWORDS, MAX_SEQUENCE_RANGES } from '../../src/mail/limits.ts';
import { LineSocket } from '../../tests/support/line-socket.ts';
import { QuickImap } from '../quick-imap.ts';
import { manyFolders, manyMessages } from './mailboxes.ts';
import {
  LARGEST_BYTES,
  mailOf,
  mailWithAddresses,
  mailWithFields,
  mailWithParts,
  mailWithUmlauts,
} from './messages.ts';
import {
  ANSWER_TIMEOUT_MS,
  comes,
  type Disturbance,
  type Disturbances,
  imap,
  literal,
  loggedIn,
  logIn,
  type Place,
  SILENCE_MS,
  times,
  untilDone,
  userWith,
} from './place.ts';

const words = times(75, (index) => `NOT TEXT "word${index}"`).join(' ');
const headers = times(250, (index) => `BODY.PEEK[HEADER.FIELDS (Subject X-${index})]`).join(' ');
const parts = times(sessionLimits.fetchItems, (index) => `BODY[${index + 1}.MIME]`).join(' ');
const keywords = times(MAX_KEYWORDS, (index) => `k${index}`.padEnd(MAX_KEYWORD_BYTES, 'k')).join(' ');
const ranges = times(MAX_SEQUENCE_RANGES, (index) => 2 * index + 1).join(',');
const patterns = times(sessionLimits.listPatterns, (index) => `"*%*${index}*%"`).join(' ');

export const imapAndPop: Disturbances = {
  'APPEND of 50 MB': uploads(() => mailOf(LARGEST_BYTES)),
  'APPEND of 45 MB whose lines end in LF': uploads(() => mailOf(45_000_000).replaceAll('\r', '')),
  'APPEND of 100 mails of 450 KB': uploads(() => mailOf(450_000), 100),
  'APPEND of 1,000 mails of 50 KB': uploads(() => mailOf(50_000), sessionLimits.appendMessages),
  '34 APPENDs of 50 MB stop in the middle': halfUploads,
  'FETCH of a mail of 50 MB': ask(() => mailOf(LARGEST_BYTES), 'FETCH * BODY.PEEK[]'),
  'FETCH of 250 choices of header fields': ask(() => mailWithParts(250), `FETCH * (${headers})`),
  'FETCH of 4,000 items of 10,000 parts': ask(mailWithParts, `FETCH * (${parts})`),
  'FETCH of the structure of 10,000 parts': ask(mailWithParts, 'FETCH * BODYSTRUCTURE'),
  'FETCH of an envelope with 20,000 addresses': fetchesEnvelope,
  'FETCH of some of 99,000 header fields': ask(mailWithFields, 'FETCH * (BODY.PEEK[HEADER.FIELDS (Subject)])'),
  'SEARCH for 75 words in a mail of 1 MB': ask(() => mailOf(1_000_000), `SEARCH * ${words}`),
  'SEARCH in a mail of 45 MB with umlauts': ask(mailWithUmlauts, 'SEARCH * BODY "keiner sieht, es"'),
  '1 MB of NOOPs at once': flood(1),
  '1 MB of NOOPs in 100 sessions': flood(100),
  '4,990 connections from one address log in, idle, learn of a mail and end': idles,
  '150 wrong logins': guesses,
  'SORT and THREAD of 100,000 messages': inInbox('SORT (FROM SUBJECT) UTF-8 ALL', 'THREAD REFERENCES UTF-8 ALL'),
  'STORE and COPY of 10,000 ranges': inInbox(`STORE ${ranges} +FLAGS (\\Seen)`, `COPY ${ranges} Trash`),
  'STORE of 100 keywords on 2,000 messages': inInbox(
    `STORE 1:2000 +FLAGS.SILENT (${keywords})`,
    'STORE 1:2000 FLAGS ()',
  ),
  'COPY, RENAME and DELETE of 100,000 messages': inInbox(
    'CREATE Copy',
    'COPY 1:* Copy',
    'RENAME Copy Gone',
    'DELETE Gone',
  ),
  'POP3 lists 100,000 messages': listsByPop,
  'LIST of 10,000 folders, with 32 patterns and STATUS': inFolders(
    `LIST "" (${patterns}) RETURN (CHILDREN STATUS (MESSAGES SIZE))`,
    'LSUB "" *',
  ),
  'RENAME of 10,000 folders': inFolders('RENAME Tree Moved', 'RENAME Moved Tree'),
};

/** Uploads `count` messages in one APPEND. */
function uploads(text: () => string, count = 1): Disturbance {
  return (place, begin) => imap(place, [], begin, [`APPEND INBOX${literal(text()).repeat(count)}`]);
}

/** Its line is too long for the other clients. */
async function fetchesEnvelope(place: Place, begin: () => void): Promise<void> {
  const client = await QuickImap.open({ ...place, port: place.ports['imap'] ?? 0 });
  await client.append('INBOX', [Buffer.from(mailWithAddresses())]);
  await client.run('SELECT INBOX');
  begin();
  await client.run('FETCH * ENVELOPE');
  client.close();
}

function inInbox(...commands: string[]): Disturbance {
  return async (place, begin) => imap(await manyMessages(place), ['SELECT INBOX'], begin, commands);
}

function inFolders(...commands: string[]): Disturbance {
  return async (place, begin) => imap(await manyFolders(place), [], begin, commands);
}

async function listsByPop(place: Place, begin: () => void): Promise<void> {
  const { address, ports, user, password } = await manyMessages(place);
  const socket = await LineSocket.open(address, ports['pop3'] ?? 0, ANSWER_TIMEOUT_MS);
  begin();
  socket.write(`USER ${user}\r\nPASS ${password}\r\nLIST\r\nUIDL\r\n`);
  for (let lists = 0; lists < 2;) {
    const line = await socket.readLine();
    if (line.startsWith('-ERR')) throw new Error(`A command is answered with ${line}`);
    if (line === '.') lists += 1;
  }
  socket.destroy();
}

/** A disturbance that runs one command on a message that was stored beforehand. */
function ask(mail: () => string, command: string) {
  return async (place: Place, begin: () => void): Promise<void> => {
    const client = await logIn(place);
    await client.ok('APPEND INBOX', Buffer.from(mail()));
    await client.ok('SELECT INBOX');
    begin();
    await client.ok(command);
    client.close();
  };
}

/** Pipelines NOOPs, and waits only for the last response. */
function flood(sessions: number) {
  return async (place: Place, begin: () => void): Promise<void> => {
    const sockets: LineSocket[] = [];
    while (sockets.length < sessions) sockets.push(await loggedIn(place));
    begin();
    for (const socket of sockets) socket.write(`${'n NOOP\r\n'.repeat(100_000 / sessions)}last NOOP\r\n`);
    await Promise.all(sockets.map((socket) => untilDone(socket, 'last')));
    for (const socket of sockets) socket.destroy();
  };
}

/**
 * Uploads that stop halfway. The server does not read those for which it has no room, so the writes are not awaited.
 */
async function halfUploads(place: Place, begin: () => void): Promise<void> {
  const half = Buffer.from(mailOf(LARGEST_BYTES / 2));
  const sockets: LineSocket[] = [];
  while (sockets.length < 34) sockets.push(await loggedIn(place));
  begin();
  for (const socket of sockets) {
    socket.write(`b APPEND INBOX {${LARGEST_BYTES}+}\r\n`);
    socket.write(half);
  }
  await pause(2 * SILENCE_MS);
  for (const socket of sockets) socket.destroy();
}

/** An address may have 5,000 connections, and the user who is watched has one of them. */
async function idles(place: Place, begin: () => void): Promise<void> {
  const own = await userWith(place, 'idler');
  const until = async (socket: LineSocket, pattern: RegExp): Promise<LineSocket> => {
    while (!pattern.test(await socket.readLine()));
    return socket;
  };
  const open = async (): Promise<LineSocket> => {
    const socket = await loggedIn(own);
    socket.write('b SELECT INBOX\r\nc IDLE\r\n');
    return until(socket, /^\+/);
  };
  const sockets: LineSocket[] = [];
  begin();
  while (sockets.length < 4_990) sockets.push(...(await Promise.all(times(10, open))));
  await comes(() => mailOf(5_000))(own, () => undefined);
  await Promise.all(sockets.map((socket) => until(socket, / EXISTS/)));
  for (const socket of sockets) socket.destroy();
}

/** Each costs a hash. Different passwords would be limited, and would slow down later logins from this address. */
async function guesses({ address, ports }: Place, begin: () => void): Promise<void> {
  const open = () => LineSocket.open(address, ports['imap'] ?? 0, ANSWER_TIMEOUT_MS);
  const sockets = await Promise.all(Array.from({ length: 150 }, open));
  begin();
  for (const socket of sockets) socket.write('a LOGIN nobody guess\r\n');
  await pause(SILENCE_MS);
  for (const socket of sockets) socket.destroy();
}
