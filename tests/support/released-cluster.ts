/** Unpacks the data in tests/released, and compares a cluster with what that release's clients and commands saw. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { parseArguments } from '../../src/admin/parameters/arguments.ts';
import { registry } from '../../src/admin/registry.ts';
import { HIGHEST_LEVEL } from '../../src/base/format-levels.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import type { Demo, Row } from './demo.ts';
import { endDemo } from './end-demo.ts';
import { sha256Of } from './history.ts';
import { ImapClient, type Untagged } from './imap-client.ts';
import { LineSocket } from './line-socket.ts';
import { demoFolder } from './lost-site.ts';
import { beginningAt } from './other-date.ts';
import { assertPublished, assertWeb, passwordOf, type ReleasedWeb } from './released-web.ts';
import { waitFor } from './wait.ts';

const RELEASED = fileURLToPath(new URL('../released/', import.meta.url));
/** By the folder's name: soon after it was made. Later, mail that waits in it is returned, and mailboxes differ. */
const STARTED_AT: Readonly<Record<string, string>> = {
  c0bb041: '2026-12-18T17:00:00Z',
  '95774a1': '2026-12-27T04:30:00Z',
  c177deaa: '2026-12-30T14:00:00Z',
  dbcddf6e: '2027-01-02T08:00:00Z',
  a8dbd245: '2027-01-04T18:30:00Z',
};

export const releases = readdirSync(RELEASED);

interface StoredMessage {
  readonly uid: number;
  readonly flags: readonly string[];
  readonly internalDate: string;
  readonly size: number;
  readonly sha256: string;
}

interface StoredMailbox {
  readonly folders: Readonly<
    Record<string, { messages: readonly StoredMessage[]; uidNext: number; uidValidity: number }>
  >;
  readonly subscribed: readonly string[];
}

type Mailboxes = Readonly<Record<string, StoredMailbox>>;

export function has(release: string, name: string): boolean {
  return existsSync(join(RELEASED, release, name));
}

export function mailboxesOf(release: string): Mailboxes {
  return JSON.parse(read(release, 'expected.json')) as Mailboxes;
}

export function webOf(release: string): ReleasedWeb | undefined {
  return has(release, 'web.json') ? (JSON.parse(read(release, 'web.json')) as ReleasedWeb) : undefined;
}

function read(release: string, name: string): string {
  return readFileSync(join(RELEASED, release, name), 'utf8');
}

/** The environment for a cluster that starts at the release's time, and a reader of that cluster's clock. */
export function releaseDay(
  release: string,
  laterMs = 0,
): { readonly env: NodeJS.ProcessEnv; readonly now: () => number } {
  const time = STARTED_AT[release] ?? assert.fail(`STARTED_AT has no time for ${release}`);
  const start = new Date(Date.parse(time) + laterMs);
  const offsetMs = start.getTime() - Date.now();
  return { env: beginningAt(start.toISOString()), now: () => Date.now() + offsetMs };
}

/** A new folder with what the archive holds. It goes with the test, and so does every host that runs on it. */
export function unpack(t: TestContext, release: string, name: string): string {
  const folder = demoFolder();
  t.after(() => endDemo(folder));
  execFileSync('tar', ['xJf', join(RELEASED, release, `${name}.tar.xz`), '-C', folder, '--strip-components', '1']);
  return folder;
}

async function readMailbox(demo: Demo, address: string): Promise<StoredMailbox> {
  const { ports, address: host } = demo.description;
  const client = await ImapClient.open(host, ports.imap);
  try {
    await client.login(address, passwordOf(address));
    const folders: Record<string, StoredMailbox['folders'][string]> = {};
    for (const name of await namesOf(client, 'LIST')) {
      const { untagged } = await client.ok(`EXAMINE "${name}"`);
      const told = untagged.map(({ text }) => text).join('\n');
      const number = (word: string): number => Number(new RegExp(`\\[${word} (\\d+)\\]`).exec(told)?.[1]);
      const items = '(UID FLAGS INTERNALDATE RFC822.SIZE BODY.PEEK[])';
      const { untagged: messages } = await client.ok(`UID FETCH 1:* ${items}`);
      folders[name] = {
        messages: messages.filter(({ literals }) => literals.length > 0).map(messageOf),
        uidNext: number('UIDNEXT'),
        uidValidity: number('UIDVALIDITY'),
      };
    }
    return { folders, subscribed: (await namesOf(client, 'LSUB')).toSorted() };
  } finally {
    client.close();
  }
}

async function namesOf(client: ImapClient, command: 'LIST' | 'LSUB'): Promise<readonly string[]> {
  const { untagged } = await client.ok(`${command} "" "*"`);
  return untagged.flatMap(({ text }) => {
    const [, attributes = '', name] = /\((.*?)\) "\/" "?([^"]+)"?$/.exec(text) ?? [];
    return name === undefined || /\\Noselect/i.test(attributes) ? [] : [name];
  });
}

function messageOf({ text, literals }: Untagged): StoredMessage {
  const part = (pattern: RegExp): string => pattern.exec(text)?.[1] ?? '';
  return {
    uid: Number(part(/UID (\d+)/)),
    flags: part(/FLAGS \(([^)]*)\)/)
      .split(' ')
      .filter((flag) => flag !== '' && flag !== '\\Recent')
      .toSorted(),
    internalDate: part(/INTERNALDATE "([^"]+)"/),
    size: Number(part(/RFC822\.SIZE (\d+)/)),
    sha256: sha256Of(literals[0] ?? Buffer.alloc(0)),
  };
}

/** Each command line of described.json shows these rows and no others; a row may have more properties by now. */
export async function assertDescribed(demo: Demo, release: string): Promise<void> {
  const described = JSON.parse(read(release, 'described.json')) as Record<string, readonly Row[]>;
  for (const [line, rows] of Object.entries(described)) {
    const [command = '', ...words] = line.split(' ');
    const properties = Object.keys(rows[0] ?? {});
    const texts = (all: readonly Row[]) => all.map((row) => JSON.stringify(row, properties)).toSorted();
    const shown = await demo.cmdlet(command, parseArguments(registry.find(command), words).parameters);
    assert.deepEqual(texts(shown), texts(rows), line);
  }
  for (const { Identity: name } of described['Get-ExchangeAdministrator'] ?? assert.fail()) {
    const login = await fetch(`http://${demo.description.address}:${demo.description.ports.api}/api/v1/session`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ name, password: 'twelve letters' }),
    });
    assert.equal(login.status, 200, await login.text());
  }
}

/** Clients rely on these ids to recognise mail that they have seen. Anna logs in with her app password. */
export async function assertIdentities(demo: Demo, release: string): Promise<void> {
  const { appPasswordOfAnna, ...inboxes } = JSON.parse(read(release, 'identities.json')) as Record<string, unknown>;
  for (const [login, expected] of Object.entries(inboxes)) {
    const password = login === 'anna@example.test' ? String(appPasswordOfAnna) : 'demo';
    const found = { ...(await objectIdsOf(demo, login, password)), uidl: await uidlsOf(demo, login, password) };
    assert.deepEqual(found, expected, login);
  }
}

async function objectIdsOf({ description: { address, ports } }: Demo, login: string, password: string) {
  const client = await ImapClient.open(address, ports.imap);
  const responses = async (command: string) =>
    (await client.ok(command)).untagged.map(({ text }) => text.replace(/^\* |STATUS |FETCH /g, ''));
  try {
    await client.login(login, password);
    const [inbox] = await responses('STATUS INBOX (MAILBOXID)');
    await client.ok('EXAMINE INBOX');
    return { inbox, ids: await responses('FETCH 1:* (UID EMAILID THREADID SAVEDATE)') };
  } finally {
    client.close();
  }
}

async function uidlsOf({ description: { address, ports } }: Demo, login: string, password: string) {
  const socket = await LineSocket.open(address, ports.pop3, HANG_LIMIT_MS);
  try {
    await socket.readLine();
    for (const command of [`USER ${login}`, `PASS ${password}`, 'UIDL']) {
      socket.write(`${command}\r\n`);
      assert.match(await socket.readLine(), /^\+OK/);
    }
    const lines: string[] = [];
    for (let line = await socket.readLine(); line !== '.'; line = await socket.readLine()) lines.push(line);
    return lines;
  } finally {
    socket.destroy();
  }
}

/** Some are there only once each host has reported. */
export async function assertMetrics(demo: Demo, release: string): Promise<void> {
  const { address, ports } = demo.description;
  const authorization = `Bearer ${readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim()}`;
  // As a gauge, its label `quantile` failed promtool's check. Its lines are the same.
  const wanted = read(release, 'metrics.txt')
    .replace('_turn_seconds gauge', '_turn_seconds untyped')
    .trim()
    .split('\n');
  await waitFor('every metric is there, with its type', async () => {
    const page = await (await fetch(`http://${address}:${ports.api}/metrics`, { headers: { authorization } })).text();
    assert.deepEqual(
      wanted.filter((line) => !page.includes(`# TYPE ${line}\n`)),
      [],
    );
    return true;
  });
}

/** This user has full access to info@, which earlier releases did not list because it is in another storage group. */
function isNew(address: string, folder: string): boolean {
  return address === 'user1@example.test' && folder.startsWith('Other Users/info@example.test/');
}

/** The next UID of a folder may be higher than it was. Returns whether one is. */
async function assertMailboxes(demo: Demo, expected: Mailboxes): Promise<boolean> {
  let hasSkipped = false;
  for (const [address, mailbox] of Object.entries(expected)) {
    const found = await readMailbox(demo, address);
    const recorded = Object.entries(found.folders).filter(([name]) => name in mailbox.folders || !isNew(address, name));
    const folders = recorded.map(([name, folder]) => {
      const before = mailbox.folders[name]?.uidNext ?? 0;
      hasSkipped ||= folder.uidNext > before;
      return [name, { ...folder, uidNext: Math.min(folder.uidNext, before) }];
    });
    assert.deepEqual({ ...found, folders: Object.fromEntries(folders) }, mailbox, address);
  }
  return hasSkipped;
}

/**
 * On a busy machine, one node may start so late that the other serves without it (C19). A host writes its log in the
 * background, so clients can see the skip before the log has it.
 */
async function waitForLoggedSkip(demo: Demo): Promise<void> {
  const isLogged = () => demo.description.hosts.some(({ name }) => demo.hostLog(name).includes('"skipsUids":true'));
  await waitFor('a host has logged why its UIDs skipped ahead', () => Promise.resolve(isLogged() || undefined));
}

/** What mail programs, calendar programs and browsers see. With `isSkipExpected`, UIDs may have skipped ahead. */
export async function assertClientsSeeTheSame(demo: Demo, release: string, isSkipExpected = false): Promise<void> {
  const hasSkipped = await assertMailboxes(demo, mailboxesOf(release));
  if (hasSkipped && !isSkipExpected) await waitForLoggedSkip(demo);
  const web = webOf(release);
  if (web) await assertWeb(demo, web, isSkipExpected || hasSkipped);
  if (has(release, 'published.txt')) await assertPublished(demo, read(release, 'published.txt').trim());
}

/** The message that only the witness log of `witness-log.tar.xz` has. */
export async function assertRescued({ description: { address, ports } }: Demo): Promise<void> {
  const client = await ImapClient.open(address, ports.imap);
  try {
    await client.login('journal@example.test', 'secret1');
    await client.ok('EXAMINE INBOX');
    const { untagged } = await client.ok('SEARCH SUBJECT "only in the witness log"');
    assert.match(untagged.map(({ text }) => text).join('\n'), /SEARCH \d+/);
  } finally {
    client.close();
  }
}

/** Waits for the end of the upgrade, and checks that the cluster has the protections of a new one. */
export async function assertUpgraded(demo: Demo): Promise<void> {
  await waitFor('the upgrade is complete', async () => {
    const checks = await demo.cmdlet('Test-ReplicationHealth');
    const subjects = /^(ClusterVersion|SharedKeys|SendingLimits|Witness(Log|Keeper))$/;
    const results = checks.filter((row) => subjects.test(String(row['Check'])));
    assert.deepEqual(
      results.map((row) => [row['Check'], row['Error']]),
      ['WitnessLog', 'WitnessKeeper', 'SendingLimits'].map((check) => [check, null]),
    );
    return true;
  });
  assert.partialDeepStrictEqual(await demo.cmdlet('Get-Cluster'), [{ FormatLevel: HIGHEST_LEVEL, WitnessLog: true }]);
  assert.partialDeepStrictEqual(await demo.cmdlet('Get-TransportConfig'), [
    { ExternalRecipientsPerHour: 1_000, ExternalRecipientsPerDay: 2_500 },
  ]);
  await demo.waitUntilHealthy();
  await waitFor('the copies are equal behind their migrations', async () => {
    const rows = await demo.cmdlet('Test-StorageGroupCopy');
    assert.deepEqual([...new Set(rows.map((row) => row['Result']))], ['Equal']);
    return true;
  });
}
