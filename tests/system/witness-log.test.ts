/** The witness log on real processes: the two nodes fail in turn, and the credentials are replaced. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { isProblem } from '../../src/base/problem.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { MIB } from '../../src/base/units.ts';
import { readSecretsKeys } from '../../src/platform/config/secrets-key.ts';
import { EntrySealer } from '../../src/replication/witness/entries.ts';
import { isLogId } from '../../src/replication/witness/keeper-protocol.ts';
import { entriesIn, type SealedEntry } from '../../src/sim/keeper/durable-ranges.ts';
import { Demo, HUB, otherNode, type Row } from '../support/demo.ts';
import { sha256Of } from '../support/history.ts';
import { makeMessage } from '../support/make-message.ts';
import { signIn } from '../support/numbered-mail.ts';
import { runHoldfast } from '../support/program.ts';
import { readMailbox } from '../support/read-mail.ts';
import { processOf } from '../support/role-processes.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { storedEvent } from '../support/stored-event.ts';
import { waitFor } from '../support/wait.ts';

const TURNS = 5;
const SMALL_BYTES = 2_000;
/** Larger than an entry of the witness log, a file of the keeper, and a response to a read. */
const LARGE_BYTES = 3 * MIB;

interface Mail {
  readonly sha256: string;
  readonly flags: readonly string[];
}

let demo: Demo;
const random = new SeededRandom(73);
/** All that was acknowledged, in the order of its UIDs. */
const sent: Mail[] = [];

before(async () => {
  demo = await Demo.start({ users: 1 });
});
after(() => demo?.stop());

function firstUser() {
  return present(demo.description.users[0], 'The demo has a user');
}

async function inbox() {
  const { address, ports } = demo.description;
  return await waitFor('the mailbox is read', () => readMailbox({ address, port: ports.imap }, firstUser()));
}

/** The hub may queue a message during a pause, and would deliver it again, so this waits until the copy has it. */
async function deliver(sizeBytes: number): Promise<void> {
  const { address, ports } = demo.description;
  const recipient = firstUser().address;
  const message = makeMessage(`witness.${sent.length}`, recipient, random, sizeBytes);
  const smtp = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  await waitFor('the message is accepted', async () => {
    const [outcome] = await smtp.send({ sender: 'sender@example.org', recipients: [recipient] }, message);
    return outcome === 'acknowledged' ? true : assert.fail(smtp.lastRefusal);
  });
  smtp.close();
  sent.push({ sha256: sha256Of(message), flags: [] });
  await imapUntilOk('STATUS INBOX (MESSAGES)', `MESSAGES ${sent.length})`);
}

async function imapUntilOk(command: string, expected = ''): Promise<void> {
  await waitFor(command, async () => {
    const client = await signIn(demo);
    try {
      await client.ok('SELECT INBOX');
      const { untagged } = await client.ok(command);
      return expected === '' || untagged.some(({ text }) => text.includes(expected)) ? true : undefined;
    } finally {
      client.close();
    }
  });
}

async function flag(index: number, keyword: string): Promise<void> {
  await imapUntilOk(`STORE ${index + 1} +FLAGS (${keyword})`);
  const mail = present(sent[index], 'The message was sent');
  sent[index] = { ...mail, flags: [...mail.flags, keyword].toSorted() };
}

/** A slow machine may make the log stop counting for a while, and only a log that counts promises a takeover. */
function untilLogCounts(): Promise<Row> {
  return waitFor('the witness log counts', async () => {
    const [group = {}] = await demo.cmdlet('Get-StorageGroup');
    assert.deepEqual([group['WitnessLog'], group['WitnessLogError']], ['Counting', null]);
    return group;
  });
}

async function metrics(): Promise<string> {
  const { address, ports } = demo.description;
  const authorization = `Bearer ${readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim()}`;
  return await (await fetch(`http://${address}:${ports.api}/metrics`, { headers: { authorization } })).text();
}

async function untilReportedAsProtected(active: string): Promise<void> {
  await waitFor('status, health and metrics agree', async () => {
    const group = await untilLogCounts();
    const summary = `new mail is on two machines: ${active}, and the witness log on ${HUB}`;
    assert.deepEqual([group['OnTwoMachines'], group['Protection'], group['InSyncCopies']], [true, summary, [active]]);
    assert.ok(Number(group['WitnessLogRoomBytes']) > 0);
    assert.equal((await demo.copyStatus())['CoveredByWitnessLog'], true);
    const checks = await demo.cmdlet('Test-ReplicationHealth');
    const errorOf = (name: string) => checks.find(({ Check }) => Check === name)?.['Error'];
    assert.equal(errorOf('WitnessLog'), null);
    assert.match(String(errorOf('DatabaseRedundancy')), /is on two machines.* of room left\)$/);
    const page = await metrics();
    assert.match(page, /^holdfast_storage_group_on_two_machines\{.*\} 1$/m);
    assert.match(page, /^holdfast_witness_log_used_bytes\{host="hub1"\} [1-9]/m);
    return true;
  });
}

async function killKeeper(): Promise<void> {
  const keeper = () => processOf(demo.processGroup(HUB), 'keeper');
  const killed = present(keeper(), 'A log that counts has a keeper');
  process.kill(killed, 'SIGKILL');
  await waitFor('the keeper is restarted', async () => (keeper() === killed ? undefined : keeper()));
}

test('witness log: the nodes fail in turn, five times: each serves everything that the other has acknowledged', async () => {
  let active = await demo.waitUntilHealthy();
  assert.equal(processOf(demo.processGroup(HUB), 'keeper'), undefined, 'a healthy pair needs no keeper');
  await demo.kill(otherNode(active));
  const events = Array.from({ length: TURNS }, (_, turn) => storedEvent(demo, `turn${turn}`));
  for (const [turn, event] of events.entries()) {
    await deliver(SMALL_BYTES);
    if (turn === 0) await untilReportedAsProtected(active);
    if (turn === 1) await untilLogCounts().then(killKeeper);
    if (turn < 2) await deliver(LARGE_BYTES);
    await flag(0, `turn${turn}`);
    await flag(sent.length - 1, '\\Flagged');
    await event.put();
    await untilLogCounts();
    await demo.kill(active);
    active = otherNode(active);
    await demo.startHost(active);
    assert.equal(await demo.waitForActive(), active);
    const found = (await inbox()).map(({ sha256, flags }) => ({ sha256, flags: flags.toSorted() }));
    assert.deepEqual(found, sent);
    for (const earlier of events.slice(0, turn + 1)) assert.equal(await earlier.get(), earlier.content);
  }
  await demo.startHost(otherNode(active));
  await demo.waitUntilHealthy();
  const [group] = await demo.cmdlet('Get-StorageGroup');
  assert.deepEqual([group?.['OnTwoMachines'], group?.['WitnessLog']], [true, 'Ready']);
  const [loss] = await demo.cmdlet('Get-LossReport');
  assert.equal(loss?.['Report'], 'No failover with possible data loss is on record');
});

/** For each entry on the keeper's disk: whether `keys` open it. */
function tryKeys(keys: readonly Buffer[]): Promise<ReadonlyMap<string, boolean>> {
  const root = join(demo.hostFolder(HUB), 'witness-logs');
  const opens = (id: string, { number, sealed }: SealedEntry): boolean => {
    try {
      new EntrySealer(id, () => keys, random).open(number, sealed);
      return true;
    } catch (error) {
      if (!isProblem(error, 'WitnessLogKey')) throw error;
      return false;
    }
  };
  const tryLog = (id: string) =>
    readdirSync(join(root, id))
      .filter((name) => name.endsWith('.log'))
      .flatMap((name) => entriesIn(readFileSync(join(root, id, name))))
      .map((entry) => [`${id}/${entry.number}`, opens(id, entry)] as const);
  // The keeper may be deleting an earlier log.
  return waitFor('the logs are read', async () => new Map(readdirSync(root).filter(isLogId).flatMap(tryLog)));
}

test('witness log: the credentials are replaced twice: old keys open no new mail, and the absent node takes over', async () => {
  const active = await demo.waitUntilHealthy();
  const absent = otherNode(active);
  const replace = () => runHoldfast(['Update-ClusterCredentials', '--data', demo.folder]);
  const [{ Identity } = {}] = await demo.cmdlet('Get-StorageGroup');
  // The command needs every host, so at first only the node's copy is absent.
  await demo.cmdlet('Suspend-StorageGroupCopy', { Identity });
  await deliver(SMALL_BYTES);
  for (let count = 0; count < 2; count++) {
    await untilLogCounts();
    const stolen = readSecretsKeys(demo.hostFolder(active));
    const { code, stderr } = await replace();
    assert.equal(code, 0, stderr);
    // An entry that was sealed before the switch has arrived once a later change is committed.
    await flag(0, `replaced${count}`);
    await untilLogCounts();
    const before = await tryKeys(stolen);
    assert.ok([...before.values()].includes(true));
    await deliver(SMALL_BYTES);
    await untilLogCounts();
    const added = [...(await tryKeys(stolen))].filter(([entry]) => !before.has(entry));
    assert.deepEqual([...new Set(added.map(([, isOpened]) => isOpened))], [false]);
  }
  await demo.kill(absent);
  await demo.cmdlet('Resume-StorageGroupCopy', { Identity });
  assert.match((await replace()).stderr, /does not answer, and is still a member/);
  await deliver(SMALL_BYTES);
  await untilLogCounts();
  await demo.kill(active);
  await demo.startHost(absent);
  assert.equal(await demo.waitForActive(), absent);
  assert.deepEqual(
    (await inbox()).map(({ sha256 }) => sha256),
    sent.map(({ sha256 }) => sha256),
  );
});
