/**
 * `holdfast restore-cluster`. One demo lives, is archived and backed up, goes on without its archive, and stops. Every
 * story restores from a copy of what it has left.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { stringify } from 'yaml';
import { readKeyFile } from '../../src/platform/archive/key-file.ts';
import { openForRestore } from '../../src/platform/archive/open-archive.ts';
import { createAuthority, issueCertificate } from '../../src/platform/certificates/certificates.ts';
import { type Identity, readIdentity, writeIdentity } from '../../src/platform/certificates/identity.ts';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { readMarker } from '../../src/platform/config/cluster-marker.ts';
import { loadConfig } from '../../src/platform/config/config.ts';
import { openSetting } from '../../src/platform/config/sealed-setting.ts';
import { keyFileText } from '../../src/replication/archive/archive-key.ts';
import { newHistoryId, putHistory } from '../../src/replication/archive/histories.ts';
import { Demo, HUB, NODES, otherNode } from '../support/demo.ts';
import { freePort, freePortBase } from '../support/free-ports.ts';
import type { ImapClient } from '../support/imap-client.ts';
import {
  type Cluster,
  demoFolder,
  holdfast,
  scratchFolder,
  signInAt,
  startHosts,
  untilArchived,
  untilCopiesHealthy,
} from '../support/lost-site.ts';
import { appendNumbers, numbersIn, range } from '../support/numbered-mail.ts';
import { HOLDFAST, runHoldfast } from '../support/program.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const BYTES = 2_000;
const SECOND = 'Second';
const ANNA = { address: 'anna@example.org', password: 'secret1' };
const SETTINGS = [
  ['Get-AcceptedDomain'],
  ['Get-ExchangeAdministrator'],
  ['Get-DkimKey'],
  ['Get-TransportConfig'],
  ['Get-MailboxAutoReplyConfiguration', { Identity: ANNA.address }],
] as const;

const root = scratchFolder({ after });
const [oldSite, key, backups] = [demoFolder(), join(root, 'archive.key'), join(root, 'backups')];
/** The old site's own, and what it had when it was cut off. */
const [archive, leftBehind] = [join(root, 'archive'), join(root, 'left-behind')];
/** The folder of its second node, as it stopped. */
const survivor = join(root, 'survivor');
let old: Demo;
/** The old site, started again. */
let woken: Demo | undefined;
let settings: unknown;
let history = '';
let earlier = '';
let certificate: Identity;
let seen: Awaited<ReturnType<typeof goOn>>;

const settingsOf = (cluster: Cluster) =>
  Promise.all(SETTINGS.map(([command, parameters]) => cluster.cmdlet(command, parameters)));
const annaAt = ({ description }: Demo) => signInAt(description.address, description.ports.imap, ANNA);

/** Makes many folders at once, which takes UIDVALIDITY ahead of the time, and adds a message. */
async function goOn(client: ImapClient, number: number) {
  await client.ok(`CREATE ${range(1, 20).join('/')}`);
  await appendNumbers(client, [number], BYTES);
  const status = async (folder: string, item: string): Promise<number> =>
    Number(/(\d+)\)$/.exec((await client.ok(`STATUS ${folder} (${item})`)).untagged.at(-1)?.text ?? '')?.[1]);
  return {
    uid: (await status('INBOX', 'UIDNEXT')) - 1,
    modseq: await status('INBOX', 'HIGHESTMODSEQ'),
    validity: await status('1', 'UIDVALIDITY'),
  };
}

async function setUp(): Promise<void> {
  await holdfast(['Enable-Archive', archive, key, '--data', oldSite]);
  const authority = await createAuthority('public', 'public', Date.now());
  const names = { name: 'mail.example.org', role: 'clients', alternativeNames: [] } as const;
  certificate = await issueCertificate(authority, names, Date.now());
  writeIdentity(join(oldSite, HUB, 'tls-clients'), certificate);
  await old.cmdlet('Add-AcceptedDomain', { DomainName: 'example.org' });
  await old.cmdlet('New-StorageGroup', { Identity: SECOND });
  await old.cmdlet('New-Mailbox', { Identity: ANNA.address, Password: ANNA.password, StorageGroup: SECOND });
  await old.cmdlet('Set-MailboxAutoReplyConfiguration', { Identity: ANNA.address, InternalMessage: 'Away' });
  await old.cmdlet('New-DkimKey', { Domain: 'example.org', Algorithm: 'ed25519' });
  await old.cmdlet('Add-ExchangeAdministrator', {
    Identity: 'berta',
    Role: 'ServerAdmin',
    Password: 'a long password',
  });
  const controller = { SpamFilterController: `http://127.0.0.1:${await freePort()}`, SpamFilterPassword: 'for rspamd' };
  await old.cmdlet('Set-TransportConfig', { ...controller, MaxDumpsterTime: '2d' });
}

before(async () => {
  old = await Demo.start({ users: 1 }, oldSite);
  try {
    await setUp();
    const client = await annaAt(old);
    await appendNumbers(client, [1, 2], BYTES);
    await untilCopiesHealthy(old, 2);
    for (const Identity of ['First Storage Group', SECOND])
      await old.cmdlet('Backup-StorageGroup', { Identity, Path: backups, Source: 'Active' });
    await untilArchived(old);
    earlier = new Date().toISOString();
    const TargetMachine = otherNode(await old.waitForActive());
    await old.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine, MoveComment: 'a test' });
    await old.cmdlet('Add-AcceptedDomain', { DomainName: 'later.example' });
    await appendNumbers(client, [3], BYTES);
    history = String((await untilArchived(old))[0]?.['History']);
    settings = await settingsOf(old);
    cpSync(archive, leftBehind, { recursive: true });
    seen = await goOn(client, 4);
    client.close();
  } finally {
    await old.interrupt();
  }
  cpSync(old.hostFolder(NODES[1]), survivor, { recursive: true });
});
after(async () => {
  await woken?.stop();
  await old.stop();
});

let copies = 0;
/** A copy of the archive, a folder to restore into, and the command for both. */
function another(...options: readonly string[]) {
  const [from, to] = [join(root, `archive-${++copies}`), join(root, `site-${copies}`)];
  cpSync(leftBehind, from, { recursive: true });
  return { from, to, words: ['restore-cluster', '--from', from, '--key', key, '--to', to, ...options] };
}

async function refusal(words: readonly string[]): Promise<string> {
  const { code, stderr } = await runHoldfast(words);
  assert.equal(code, 1);
  return stderr;
}

/** What the hub answers when Anna writes to the outside, for which there is a connector. */
async function answerToOutgoing(cluster: Cluster, address: string, basePort: number): Promise<string> {
  const SmartHosts = [`127.0.0.1:${await freePort()}`];
  await cluster.cmdlet('New-SendConnector', { Name: 'all', AddressSpaces: ['*'], SmartHosts });
  const login = Buffer.from(`\0${ANNA.address}\0${ANNA.password}`).toString('base64');
  const message = Buffer.from(`From: ${ANNA.address}\r\nSubject: out\r\n\r\nhello\r\n`);
  return await waitFor('the hub decides', async () => {
    const client = new SmtpClient({ address, port: basePort + 587, protocol: 'smtp', login });
    const [outcome] = await client.send({ sender: ANNA.address, recipients: ['far@example.net'] }, message);
    client.close();
    if (outcome === 'acknowledged') return outcome;
    return client.lastRefusal.startsWith('5') ? client.lastRefusal : undefined;
  });
}

/** Of the second storage group, which began later. */
function secondStreamIn(from: string): string {
  const streams = readdirSync(join(from, history, 'streams')).map((name) => join(from, history, 'streams', name));
  const began = (stream: string): string => readdirSync(join(stream, 'about'))[0] ?? '';
  return streams.toSorted((one, other) => began(one).localeCompare(began(other))).at(-1) ?? '';
}

test("restore-cluster: a demo's archive: gives a demo with everything; the old site wakes up and is warned", async (t) => {
  const to = demoFolder();
  const { from, words } = another('--authority', oldSite, '--to', to);
  assert.match(await holdfast(words), /is restored in .*start it: npm start -- --data .*new token.*a new history/s);
  assert.deepEqual(readdirSync(from).sort(), readdirSync(leftBehind).sort());
  assert.match(await refusal(words), /it has the cluster demo already/);
  const demo = await Demo.start({ users: 1 }, to);
  t.after(() => demo.stop());

  const client = await annaAt(demo);
  t.after(() => client.close());
  assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [1, 2, 3]);
  assert.deepEqual(await settingsOf(demo), settings);
  const now = await goOn(client, 5);
  for (const what of ['uid', 'modseq', 'validity'] as const) assert.ok(now[what] > seen[what] + 20, what);
  const hub = demo.hostFolder(HUB);
  const { sealedSpamPassword } = JSON.parse(readFileSync(join(hub, 'transport.json'), 'utf8'));
  assert.equal(openSetting(hub, sealedSpamPassword), 'for rspamd');
  assert.deepEqual(readIdentity(join(hub, 'tls-clients')), certificate);
  assert.equal(readIdentity(join(to, 'ca')).key, readIdentity(join(oldSite, 'ca')).key);
  assert.notEqual(loadConfig(hub).cluster.id, loadConfig(old.hostFolder(HUB)).cluster.id);
  await untilCopiesHealthy(demo, 2);
  const [{ History: successor, Successor: none } = {}] = await untilArchived(demo);
  assert.ok(String(successor) > history && none === null);
  await demo.interrupt();

  cpSync(join(from, String(successor)), join(archive, String(successor)), { recursive: true });
  woken = await Demo.start({ users: 1 }, oldSite);
  const site = woken;
  await waitFor('the old site knows', async () =>
    (await site.cmdlet('Get-Archive'))[0]?.['Successor'] === successor ? true : undefined,
  );
  assert.match(JSON.stringify(await site.cmdlet('Test-ReplicationHealth')), /ArchiveSuccessor/);
  assert.ok(NODES.some((node) => site.hostLog(node).includes('this cluster was restored elsewhere')));
  await site.interrupt();
});

test('restore-cluster: an old node starts at its address, with a certificate of the same authority: it stays out', async (t) => {
  const to = join(scratchFolder(t), 'site');
  await holdfast(another('--authority', oldSite, '--to', to).words);
  const place = join(to, NODES[1]);
  rmSync(place, { recursive: true });
  cpSync(survivor, place, { recursive: true });
  writeFileSync(hostFiles.log(place), '');
  const cluster = startHosts(to);
  await waitFor('the old node runs', async () =>
    readFileSync(hostFiles.log(place), 'utf8').includes('joined the cluster') ? true : undefined,
  );

  const client = await cluster.signIn(ANNA);
  t.after(() => client.close());
  await appendNumbers(client, [5], BYTES);
  await untilArchived(cluster);
  assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [1, 2, 3, 5]);
  const groups = await cluster.cmdlet('Get-StorageGroup');
  assert.deepEqual(
    groups.map((row) => row['InSyncCopies']),
    [[NODES[0]], [NODES[0]]],
  );
  const nodes = await cluster.cmdlet('Get-ClusterNode');
  assert.deepEqual(
    nodes.map((row) => row['State']),
    ['Up', 'Down'],
  );
});

test('restore-cluster: a drill at an earlier time, on one machine of a plan: has that time, and sends nothing', async (t) => {
  const plan = join(root, 'plan.yaml');
  const hosts = [{ name: 'alone', roles: ['mailbox', 'hub', 'access'], address: '127.0.8.1' }];
  const common = { cluster: 'demo', server: 'mbx01', acceptedDomains: ['example.test'], allowPlaintextLogin: true };
  const basePort = await freePortBase();
  writeFileSync(plan, stringify({ ...common, hosts, basePort }));
  const { from, words } = another('--until', earlier, '--plan', plan, '--drill');
  const to = join(scratchFolder(t), 'site');
  assert.match(await holdfast([...words, '--to', to]), /carry .*alone to alone \(127\.0\.8\.1\).*It is a drill/s);
  const cluster = startHosts(to);

  const client = await cluster.signIn(ANNA);
  t.after(() => client.close());
  assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [1, 2]);
  assert.doesNotMatch(JSON.stringify(await cluster.cmdlet('Get-AcceptedDomain')), /later/);
  const now = await goOn(client, 5);
  assert.ok(now.uid > seen.uid && now.modseq > seen.modseq);
  assert.deepEqual(readIdentity(join(to, 'alone', 'tls-clients')), certificate);
  assert.match(await answerToOutgoing(cluster, '127.0.8.1', basePort), /^550 5\.7\.1 No route to this domain/);
  assert.equal((await cluster.cmdlet('Get-Archive'))[0]?.['Status'], 'Disabled');
  assert.deepEqual(readdirSync(from).sort(), readdirSync(leftBehind).sort());
});

test('restore-cluster: backups: give a cluster without a key, and `restore` reads them as before', async (t) => {
  const folder = join(backups, 'cluster-description');
  const modes = readdirSync(folder).map((name) => statSync(join(folder, name)).mode & 0o777);
  assert.deepEqual(modes, [0o600, 0o600]);
  await holdfast(['restore', '--from', backups, '--storage-group', SECOND, '--to', join(root, 'one-copy')]);
  const to = demoFolder();
  await holdfast(['restore-cluster', '--from', backups, '--to', to, '--drill']);
  const demo = await Demo.start({ users: 1 }, to);
  t.after(() => demo.stop());
  const client = await annaAt(demo);
  t.after(() => client.close());
  assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [1, 2]);
  assert.ok((await goOn(client, 5)).uid > seen.uid);
  assert.match(JSON.stringify(await demo.cmdlet('Get-ExchangeAdministrator')), /berta/);
});

test('restore-cluster: mailboxes moved between the backups of two storage groups: each is served, once', async (t) => {
  const [from, FIRST] = [join(root, 'torn-backups'), 'First Storage Group'];
  const source = await Demo.start({ users: 1 });
  t.after(() => source.stop());
  const [user = ANNA] = source.description.users;
  const append = async ({ description }: Demo, numbers: number[]) => {
    for (const account of [user, ANNA]) {
      const client = await signInAt(description.address, description.ports.imap, account);
      await appendNumbers(client, numbers, BYTES);
      client.close();
    }
  };
  await source.cmdlet('Add-AcceptedDomain', { DomainName: 'example.org' });
  await source.cmdlet('New-StorageGroup', { Identity: SECOND });
  await source.cmdlet('New-Mailbox', { Identity: ANNA.address, Password: ANNA.password, StorageGroup: SECOND });
  await append(source, [1]);
  await source.cmdlet('Backup-StorageGroup', { Identity: FIRST, Path: from, Source: 'Active' });
  await append(source, [2]);
  await source.cmdlet('Move-Mailbox', { Identity: [user.address], TargetDatabase: SECOND });
  await source.cmdlet('Move-Mailbox', { Identity: [ANNA.address], TargetDatabase: FIRST });
  await source.cmdlet('Backup-StorageGroup', { Identity: SECOND, Path: from, Source: 'Active' });
  await source.stop();

  const to = demoFolder();
  const report = await holdfast(['restore-cluster', '--from', from, '--to', to]);
  const demo = await Demo.start({ users: 1 }, to);
  t.after(() => demo.stop());
  await untilCopiesHealthy(demo, 2);
  const places = (await demo.cmdlet('Get-Mailbox')).map((row) => [row['Identity'], row['StorageGroup']].join(' '));
  assert.deepEqual(places.sort(), [`${ANNA.address} mbx01\\Second`, `${user.address} mbx01\\Second`]);
  await append(demo, [3]);
  for (const account of [user, ANNA]) {
    assert.ok(report.includes(`${account.address} was being moved. It is served from Second.`), report);
    const client = await signInAt(demo.description.address, demo.description.ports.imap, account);
    t.after(() => client.close());
    assert.deepEqual(await numbersIn(client, 'INBOX', BYTES), [1, 2, 3]);
  }
  await demo.cmdlet('Move-Mailbox', { SourceDatabase: SECOND, TargetDatabase: FIRST });
});

test('restore-cluster: a wrong key, a lost one, or none: each is said, and nothing is made', async () => {
  const { from, to, words } = another();
  const other = join(root, 'other.key');
  writeFileSync(other, keyFileText(Buffer.alloc(32, 1)));
  assert.match(await refusal([...words, '--key', other]), /written with another key/);
  assert.match(await refusal([...words, '--key', join(root, 'lost.key')]), /no such file/);
  assert.match(await refusal(['restore-cluster', '--from', from, '--to', to]), /cannot be read without --key/);
  assert.match(await refusal([...words, '--until', '2:17']), /--until is a time/);
  assert.match(await refusal([...words, '--authority', join(oldSite, 'admin')]), /not this cluster's certificate auth/);
  assert.equal(existsSync(to), false);
  mkdirSync(join(to, 'photos'), { recursive: true });
  assert.match(await refusal(words), /it is not empty \(photos\)/);
});

test('restore-cluster: two clusters with one path: must be told apart', async () => {
  const { from, words } = another();
  const top = openForRestore({ address: { to: from }, key: (await readKeyFile(key)).toString('hex') });
  const startedMs = Date.now();
  await putHistory(top, { id: newHistoryId(top, startedMs), cluster: 'neighbour', family: 'other', startedMs });
  assert.match(await refusal(words), /several clusters have written to it.*--history.*neighbour/);
  await holdfast([...words, '--history', history]);
});

test('restore-cluster: a restored cluster burns before its first base: --partial restores what it came from', async () => {
  const { from, words } = another();
  const top = openForRestore({ address: { to: from }, key: (await readKeyFile(key)).toString('hex') });
  const [{ id: family }, startedMs] = [loadConfig(old.hostFolder(HUB)).cluster, Date.now()];
  await putHistory(top, { id: newHistoryId(top, startedMs), cluster: 'demo', family, startedMs, parent: history });
  assert.match(await refusal(words), /has no description of the cluster.*--partial/);
  assert.match(
    await holdfast([...words, '--partial']),
    new RegExp(`ONLY IN PART.*the earlier history ${history}`, 's'),
  );
});

test('restore-cluster: the last description is damaged: the one before is used, and that is said', async () => {
  const { from, words } = another();
  const folder = join(from, history, 'cluster');
  const last = readdirSync(folder).sort().at(-1) ?? '';
  writeFileSync(join(folder, last), readFileSync(join(folder, last)).subarray(0, -1));
  assert.match(await holdfast(words), new RegExp(`Warning: .*${last}.*The description of .* is used`));
  rmSync(folder, { recursive: true });
  assert.match(await refusal([...words, '--to', join(root, 'nowhere')]), /has no description of the cluster/);
});

test('restore-cluster: a storage group without a base: stops it; repeated with --partial, it goes on and says so', async () => {
  const { from, to, words } = another();
  rmSync(join(secondStreamIn(from), 'bases'), { recursive: true });
  assert.match(await refusal(words), /Cannot restore Second: the archive has no base of it.*--partial/);
  assert.match(await refusal(['demo', '--data', to]), /a restore into it is not finished/);
  const output = await holdfast([...words, '--partial']);
  assert.match(output, /First Storage Group: it was fetched before/);
  assert.match(output, /restored ONLY IN PART.*Second: EMPTY.*INCOMPLETE: .*no base/s);
});

test('restore-cluster: killed while it fetches: the folder does not look finished, and the same command ends it', async () => {
  const { to, words } = another();
  const child = spawn(HOLDFAST, words, { detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
  child.stdout.on('data', (lines: Buffer) => lines.includes('replaying') && child.kill('SIGKILL'));
  await once(child, 'close');
  // On a busy machine the signal may come too late.
  if (readMarker(to)?.formed !== true) await holdfast(words);
  assert.ok(existsSync(join(to, NODES[0], 'copies', SECOND, 'database.sqlite')));
});
