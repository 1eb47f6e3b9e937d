/**
 * How long an IMAP client waits for what costs a server most: large folders, whole messages, many small commands. With
 * --peer the same client asks Dovecot for the same, turn by turn.
 */

import { type PrivateDovecot, startDovecot } from '../tests/support/dovecot.ts';
import { DemoCluster } from './demo-cluster.ts';
import { indexed } from './indexed.ts';
import type { PartOptions } from './part.ts';
import { median } from './percentiles.ts';
import { type ImapServer, QuickImap } from './quick-imap.ts';
import { type Cell, milliseconds, printTable, twoDecimals, whole } from './table.ts';

interface Measure {
  readonly what: string;
  /** Our time for one of Dovecot's. */
  readonly target: number;
  /** In ms. */
  readonly run: (server: ImapServer, turn: number) => Promise<number>;
}

interface Sizes {
  readonly messages: number;
  readonly bodies: number;
}

const TURNS = 5;
const FILLING_SESSIONS = 16;
const SMALL_COMMANDS = 1_000;
const LINE = 'The quick brown fox jumps over the lazy dog, and nobody minds at all today.\r\n';
const WORDS = 1_000;
const FLAG = '\\Flagged';

const MEASURES: readonly Measure[] = [
  { what: 'log in and SELECT', target: 1, run: logInAndSelect },
  { what: 'FETCH 1:* (FLAGS UID RFC822.SIZE)', target: 1, run: inFolder('INBOX', 'FETCH 1:* (FLAGS UID RFC822.SIZE)') },
  { what: 'FETCH 1:* ENVELOPE', target: 1, run: inFolder('INBOX', 'FETCH 1:* ENVELOPE') },
  { what: 'FETCH 1:* BODYSTRUCTURE', target: 1.5, run: inFolder('INBOX', 'FETCH 1:* BODYSTRUCTURE') },
  { what: 'STORE 1:* FLAGS', target: 1.5, run: inFolder('INBOX', `STORE 1:* +FLAGS (${FLAG})`, clearFlags) },
  {
    what: 'STORE 1:* FLAGS.SILENT',
    target: 3,
    run: inFolder('INBOX', `STORE 1:* +FLAGS.SILENT (${FLAG})`, clearFlags),
  },
  { what: 'SEARCH UNSEEN', target: 1, run: inFolder('INBOX', 'SEARCH UNSEEN') },
  { what: 'SEARCH FROM', target: 1, run: inFolder('INBOX', 'SEARCH FROM "person77@"') },
  { what: 'SEARCH SUBJECT', target: 1, run: inFolder('INBOX', 'SEARCH SUBJECT "number 777"') },
  { what: 'SEARCH BODY', target: 1, run: inFolder('INBOX', 'SEARCH BODY "word777"') },
  { what: 'bodies, 5 to 50 KB each', target: 1, run: inFolder('Bodies', 'FETCH 1:* BODY.PEEK[]') },
  { what: 'COPY of the bodies', target: 1, run: intoNewFolder('COPY') },
  { what: 'MOVE of the bodies', target: 1, run: intoNewFolder('MOVE') },
  { what: `${SMALL_COMMANDS} small commands, 1 session`, target: 1, run: smallCommands(1) },
  { what: `${SMALL_COMMANDS} small commands, 16 sessions`, target: 1, run: smallCommands(16) },
];

export async function benchImap({ folder, isQuick, withPeer, only }: PartOptions): Promise<void> {
  const measures = MEASURES.filter(({ what }) => what.toLowerCase().includes(only.toLowerCase()));
  if (measures.length === 0)
    throw new Error(`no row is called "${only}": there are ${MEASURES.map(({ what }) => what).join('; ')}`);
  const sizes = isQuick ? { messages: 10_000, bodies: 1_000 } : { messages: 100_000, bodies: 10_000 };
  const cluster = await DemoCluster.start(folder, 1, 'all');
  let dovecot: PrivateDovecot | undefined;
  try {
    const { users } = cluster.description;
    // An address of the server that moves is held by the node that serves.
    const address = cluster.addressOf((await cluster.settled()).activeHost);
    const { address: user = '', password = '' } = users[0] ?? {};
    const ours = { address, port: cluster.port('imap'), user, password };
    await fill(ours, sizes);
    await indexed(cluster);
    if (withPeer) {
      const own = { user, folder: '', messages: everybodys(sizes.messages, smallBytes) };
      const bodies = { user, folder: '.Bodies', messages: everybodys(sizes.bodies, largeBytes) };
      dovecot = await startDovecot(folder, [own, bodies]);
      if (dovecot === undefined) process.stdout.write('Dovecot is not installed, or this is not root\n');
    }
    const servers = [ours, ...(dovecot === undefined ? [] : [imapOf(dovecot, user)])];
    const rows: Cell[][] = [];
    for (const measure of measures) rows.push(await compare(measure, servers));
    const head = ['what', 'ms', ...(dovecot === undefined ? [] : ['Dovecot ms', 'ours / theirs', 'to reach'])];
    const { messages, bodies } = sizes;
    printTable(`imap: ${whole(messages)} messages in a folder, ${whole(bodies)} in another one`, head, rows);
  } finally {
    await dovecot?.stop();
    await cluster.stop();
  }
}

function imapOf({ imapPort, password }: PrivateDovecot, user: string): ImapServer {
  return { address: '127.0.0.1', port: imapPort, user, password };
}

/** The middle one of each server's turns. */
async function compare({ what, target, run }: Measure, servers: readonly ImapServer[]): Promise<Cell[]> {
  const taken: number[][] = servers.map(() => []);
  for (let turn = 0; turn < TURNS; turn++)
    for (const [index, server] of servers.entries()) taken[index]?.push(await run(server, turn));
  const [ours = Number.NaN, theirs] = taken.map(median);
  if (theirs === undefined) return [what, milliseconds(ours)];
  return [what, milliseconds(ours), milliseconds(theirs), twoDecimals(ours / theirs), target];
}

async function fill(server: ImapServer, { messages, bodies }: Sizes): Promise<void> {
  const clients = await Promise.all(Array.from({ length: FILLING_SESSIONS }, () => QuickImap.open(server)));
  await clients[0]?.run('CREATE Bodies');
  const share = (count: number): number => Math.ceil(count / FILLING_SESSIONS);
  await Promise.all(clients.map((client, index) => client.append('INBOX', mails(index, share(messages), smallBytes))));
  await Promise.all(clients.map((client, index) => client.append('Bodies', mails(index, share(bodies), largeBytes))));
  for (const client of clients) client.close();
}

const smallBytes = (): number => 1_000;
const largeBytes = (number: number): number => 5_000 + ((number * 7_919) % 45_000);

/** Those of all sessions, one after the other. */
function* everybodys(count: number, sizeOf: (number: number) => number): Generator<Buffer> {
  const share = Math.ceil(count / FILLING_SESSIONS);
  for (let session = 0; session < FILLING_SESSIONS; session++) yield* mails(session, share, sizeOf);
}

function* mails(session: number, count: number, sizeOf: (number: number) => number): Generator<Buffer> {
  for (let number = session; number < count * FILLING_SESSIONS; number += FILLING_SESSIONS) {
    const head = [
      'Received: from relay.example.org by mx.example.test; Mon, 02 Nov 2026 10:00:00 +0000',
      'Date: Mon, 2 Nov 2026 10:00:00 +0000',
      `From: "Person ${number % 100}" <person${number % 100}@example.org>`,
      'To: "Somebody Else" <user@example.test>, other@example.test',
      `Subject: Report number ${number}`,
      `Message-ID: <${number}.bench@example.org>`,
      'MIME-Version: 1.0',
      'Content-Type: text/plain; charset=utf-8',
      '',
      `word${number % WORDS} of many`,
      '',
    ].join('\r\n');
    yield Buffer.from(head + LINE.repeat(Math.max(1, (sizeOf(number) - head.length) / LINE.length)));
  }
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

async function logInAndSelect(server: ImapServer): Promise<number> {
  let client: QuickImap | undefined;
  const ms = await timed(async () => {
    client = await QuickImap.open(server);
    await client.run('SELECT INBOX');
  });
  client?.close();
  return ms;
}

function clearFlags(client: QuickImap): Promise<unknown> {
  return client.run(`STORE 1:* -FLAGS.SILENT (${FLAG})`);
}

function inFolder(
  name: string,
  command: string,
  before: (client: QuickImap) => Promise<unknown> = () => Promise.resolve(),
): Measure['run'] {
  return async (server) => {
    const client = await QuickImap.open(server);
    await client.run(`SELECT ${name}`);
    await before(client);
    const ms = await timed(() => client.run(command));
    client.close();
    return ms;
  };
}

function intoNewFolder(verb: 'COPY' | 'MOVE'): Measure['run'] {
  return async (server, turn) => {
    const client = await QuickImap.open(server);
    await client.run('SELECT Bodies');
    if (verb === 'MOVE') {
      // What is moved is gone, and the next row wants it.
      await client.run(`CREATE Copies${turn}`);
      await client.run(`COPY 1:* Copies${turn}`);
      await client.run(`SELECT Copies${turn}`);
    }
    await client.run(`CREATE ${verb}${turn}`);
    const ms = await timed(() => client.run(`${verb} 1:* ${verb}${turn}`));
    client.close();
    return ms;
  };
}

/** What a mail program does all day with a few messages. */
function smallCommands(sessions: number): Measure['run'] {
  const choices = [
    'NOOP',
    'FETCH # (FLAGS UID)',
    'STORE # +FLAGS (\\Seen)',
    'FETCH # BODY.PEEK[]',
    'STORE # -FLAGS (\\Seen)',
    'FETCH # (ENVELOPE BODYSTRUCTURE)',
  ];
  return async (server) => {
    const clients = await Promise.all(Array.from({ length: sessions }, () => QuickImap.open(server)));
    await Promise.all(clients.map((client) => client.run('SELECT Bodies')));
    const each = async (client: QuickImap, first: number): Promise<void> => {
      for (let number = 0; number < SMALL_COMMANDS / sessions; number++) {
        const command = choices[number % choices.length] ?? '';
        await client.run(command.replace('#', String(first + Math.floor(number / choices.length))));
      }
    };
    const ms = await timed(() => Promise.all(clients.map((client, index) => each(client, 1 + index * 50))));
    for (const client of clients) client.close();
    return ms;
  };
}
