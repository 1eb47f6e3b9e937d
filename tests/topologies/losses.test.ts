/**
 * What a second disk, shared storage and a standby copy lose when no mail waits for them, on real processes under load.
 * On loopback a copy is seldom behind, so it is suspended where a story needs a loss. HOLDFAST_ROUNDS: how many kills.
 */
import assert from 'node:assert/strict';
import { mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Demo, type DemoStart, NODES, otherNode, type Row, STORAGE_GROUP } from '../support/demo.ts';
import { activeCopy, Disks, FIRST, SECOND } from '../support/disks.ts';
import { readAll } from '../support/full-check.ts';
import { checkHistory, type Verdict } from '../support/history-check.ts';
import { Load } from '../support/load.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { waitFor } from '../support/wait.ts';

const KILLS = Number(process.env['HOLDFAST_ROUNDS'] ?? 3);
const [, STANDBY] = NODES;
const Identity = STORAGE_GROUP;

async function underLoad(t: TestContext, start: DemoStart): Promise<{ demo: Demo; load: Load }> {
  const demo = await Demo.start(start);
  t.after(() => demo.stop());
  const load = new Load(demo, 7);
  t.after(() => load.end());
  load.start();
  await load.progress();
  return { demo, load };
}

async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  await waitFor(what, async () => ((await isSo()) ? true : undefined));
}

async function lossReport(demo: Demo): Promise<Row> {
  const [report] = await demo.cmdlet('Get-LossReport', { Identity });
  assert.ok(report);
  return report;
}

async function nothingIsLost(demo: Demo, load: Load): Promise<void> {
  await load.assertNothingLost();
  assert.equal((await lossReport(demo))['Epoch'], null);
}

async function leaveBehind(demo: Demo, load: Load, StandbyMachine: string): Promise<void> {
  const ends = (): number => demo.hostLog(FIRST).split('a copy is no longer connected').length;
  const before = ends();
  await demo.cmdlet('Suspend-StorageGroupCopy', { Identity, StandbyMachine });
  await until('it takes no more log', async () => ends() > before);
  await load.progress();
}

/** The command is refused while the old owner may still serve. */
async function activate(demo: Demo, StandbyMachine: string): Promise<void> {
  await until(`${StandbyMachine} leads`, async () => {
    if ((await activeCopy(demo)) === StandbyMachine) return true;
    await demo.cmdlet('Restore-StorageGroupCopy', { Identity, StandbyMachine, Force: true });
    return false;
  });
}

/** Waits until nothing is missing but what may be. Flags and expunges of the last moments are not promised. */
async function mailIsBack(load: Load, mayBeLost: (line: string) => boolean): Promise<Verdict> {
  await load.hold();
  const verdict = await waitFor('the mail is back', async () => {
    const found = checkHistory(load.history, await readAll(load.imap, load.users));
    assert.deepEqual(found.lost.filter((line) => !mayBeLost(line)).slice(0, 20), []);
    return found;
  });
  const { duplicated, altered, foreign, resurrected } = verdict;
  assert.deepEqual([...duplicated, ...altered, ...foreign, ...resurrected.filter((line) => !isAppend(line))], []);
  load.resume();
  return verdict;
}

function isAppend(line: string): boolean {
  return line.includes('(append, acknowledged)');
}

test('two disks, async: the one that serves is lost again and again: all mail is back from the dumpster, and each loss is reported', async (t) => {
  const { demo, load } = await underLoad(t, { topology: 'lcr', mode: 'async' });
  const disks = new Disks(demo);
  const { messages } = load.history;
  const exposed = new Set<string>();
  for (let round = 0; round < KILLS; round++) {
    const [lost, other] = round % 2 === 0 ? [FIRST, SECOND] : [SECOND, FIRST];
    const safe = await copied(demo, load);
    if (round % 4 === 0) await leaveBehind(demo, load, other);
    disks.takeAway(lost);
    if (other === SECOND) await activate(demo, other);
    await until('the loss is reported', async () => (await lossReport(demo))['To'] === other);
    await load.hold();
    for (const { id } of messages.slice(safe)) exposed.add(id);
    load.resume();
    disks.replace(lost);
    await load.progress();
  }
  const { lost, acknowledged } = await mailIsBack(
    load,
    (line) => isAppend(line) && exposed.has(line.split(' ')[1] ?? ''),
  );
  assert.ok(lost.length > 0, 'a copy was behind');
  t.diagnostic(`${acknowledged} messages acknowledged, ${lost.length} APPENDs lost`);
});

/** So many messages of the history are surely on the passive copy: it has a log file that was begun after them. */
async function copied(demo: Demo, load: Load): Promise<number> {
  const { length } = load.history.messages;
  const generated = Number((await demo.waitForStatus('Healthy'))['LastLogGenerated']);
  await until('it has the log', async () => Number((await demo.copyStatus())['LastLogCopied']) > generated + 1);
  return length;
}

test('shared storage, async: owners are killed, also after moves: the other one goes on, and nothing is lost or reported', async (t) => {
  const { demo, load } = await underLoad(t, { topology: 'scc', mode: 'async' });
  for (let round = 0; round < KILLS; round++) {
    const active = await demo.waitForActive();
    await demo.kill(active);
    await until('the other one serves', async () => (await demo.activeNode()) === otherNode(active));
    await demo.startHost(active);
    const move = { Identity: 'mbx01', TargetMachine: active, MoveComment: 'back' };
    if (round % 3 === 0) await waitFor('it moves', () => demo.cmdlet('Move-ClusteredMailboxServer', move));
    await load.progress();
  }
  await nothingIsLost(demo, load);
});

test('shared storage: an empty folder is in its place: nobody serves empty mailboxes, and with the files back all is served', async (t) => {
  const demo = await Demo.start({ users: 1, topology: 'scc' });
  t.after(() => demo.stop());
  const client = await signIn(demo);
  await appendNumbers(client, range(1, 5), 1_000);
  client.close();
  const folder = join(demo.folder, 'shared-storage', 'First Storage Group');
  await demo.kill(...NODES);
  renameSync(folder, `${folder} away`);
  mkdirSync(folder);
  for (const node of NODES) await demo.startHost(node);
  await until('it is said', async () => NODES.some((node) => demo.hostLog(node).includes('mount the shared storage')));
  assert.equal(await demo.activeNode(), undefined);
  rmSync(folder, { recursive: true });
  renameSync(`${folder} away`, folder);
  const after = await signIn(demo);
  assert.deepEqual(await numbersIn(after, 'INBOX', 1_000), range(1, 5));
  after.close();
});

test('standby, async: its source is killed again and again: it never leads by itself, and nothing is lost or reported', async (t) => {
  const { demo, load } = await underLoad(t, { topology: 'scr', mode: 'async' });
  for (let round = 0; round < KILLS; round++) {
    await demo.kill(FIRST);
    await demo.startHost(FIRST);
    assert.equal(await demo.waitForActive(), FIRST);
    await load.progress();
  }
  await demo.waitForStatus('Healthy');
  await nothingIsLost(demo, load);
});

/** If its database has what the standby copy lacked, it asks for a seed, and its mail comes back on request. */
async function bringSourceBack(demo: Demo): Promise<void> {
  await demo.startHost(FIRST);
  const needsSeed = await waitFor('it follows, or says what it needs', async () => {
    const { SummaryCopyStatus, FailedMessage } = await demo.copyStatus();
    if (String(FailedMessage).includes('Update-StorageGroupCopy')) return true;
    return SummaryCopyStatus === 'Healthy' ? false : undefined;
  });
  console.log(`# the old source ${needsSeed ? 'needs a seed' : 'follows'}`);
  if (!needsSeed) return;
  await demo.cmdlet('Suspend-StorageGroupCopy', { Identity });
  await demo.cmdlet('Update-StorageGroupCopy', { Identity, Force: true });
  await demo.waitForStatus('Healthy');
  await demo.cmdlet('Restore-QuarantinedMail', { Identity, Server: FIRST });
}

for (const mode of ['sync', 'async'] as const) {
  test(`standby, ${mode}: it is behind and activated under load: the loss is reported, and with the old source every message is back`, async (t) => {
    const { demo, load } = await underLoad(t, { topology: 'scr', mode });
    await copied(demo, load);
    await leaveBehind(demo, load, STANDBY);
    // Long enough for the source to commit its database.
    if (mode === 'sync') await load.progress(100);
    await demo.kill(FIRST);
    await activate(demo, STANDBY);
    await load.progress();
    const { To, Cause } = await lossReport(demo);
    assert.deepEqual([To, Cause], [STANDBY, 'administrator']);
    // Only async has a dumpster.
    const { lost } = await mailIsBack(load, (line) => mode === 'sync' || isAppend(line));
    assert.ok(lost.length > 0, 'it was behind');
    await bringSourceBack(demo);
    await mailIsBack(load, () => false);
    const messages = new Set(lost.map((line) => line.split(' ')[1])).size;
    await until(
      'the report counts them',
      async () => Number((await lossReport(demo))['QuarantinedMessages']) >= messages,
    );
  });
}
