/** Move-ClusteredMailboxServer on real processes: when it is refused, and what a client notices when it is not. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { isProblem } from '../../src/base/problem.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { Demo, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { signIn } from '../support/numbered-mail.ts';
import { summarise } from '../support/probe.ts';
import { noTimes, rounds, type World } from '../support/rounds.ts';

const SEED = 1;
const MOVES = 6;

let demo: Demo;
let load: Load;

before(async () => {
  demo = await Demo.start({ users: 4 });
  load = new Load(demo, SEED);
  load.start();
});
after(async () => {
  await load?.end();
  await demo?.stop();
});

async function move(target: string): Promise<void> {
  const parameters = { Identity: 'mbx01', TargetMachine: target, MoveComment: 'test of the move' };
  await demo.cmdlet('Move-ClusteredMailboxServer', parameters);
}

/** The reason names the storage group, and the server stays where it is. */
async function refuses(target: string, reason: RegExp): Promise<void> {
  const activeBefore = await demo.waitForActive();
  await assert.rejects(move(target), (error) => {
    assert.ok(isProblem(error, 'MoveRefused'), String(error));
    assert.match(error.message, reason);
    assert.match(error.message, /First Storage Group/);
    return true;
  });
  assert.equal(await demo.activeNode(), activeBefore);
}

test('move: the copy is Healthy: moves there and back under load, nobody waits for long', async () => {
  const world: World = { demo, load, random: new SeededRandom(SEED), times: noTimes() };
  await demo.waitUntilHealthy();
  for (let count = 0; count < MOVES; count++) await rounds['move the server']?.(world);
  for (const name of ['moveLmtp', 'moveImap'] as const) {
    const { p50, max } = summarise(world.times[name]);
    console.log(`# ${name}: p50 ${p50} ms, max ${max} ms`);
  }
});

test('move: to where it already runs, or to a machine that does not exist: refused', async () => {
  const active = await demo.waitUntilHealthy();
  await assert.rejects(move(active), (error) => isProblem(error, 'MoveRefused'));
  await assert.rejects(move('mbx01-node9'), (error) => isProblem(error));
});

test('move: the copy is Suspended: refused until it is resumed and Healthy', async () => {
  const target = otherNode(await demo.waitUntilHealthy());
  await demo.cmdlet('Suspend-StorageGroupCopy', { Identity: STORAGE_GROUP, SuspendComment: 'test' });
  await demo.waitForStatus('Suspended');
  await refuses(target, /suspended/i);
  await demo.cmdlet('Resume-StorageGroupCopy', { Identity: STORAGE_GROUP });
  await demo.waitUntilHealthy();
  await move(target);
  assert.equal(await demo.waitForActive(), target);
});

test('move: the machine of the copy is dead: refused', async () => {
  const passive = otherNode(await demo.waitUntilHealthy());
  await demo.kill(passive);
  await refuses(passive, /ServiceDown|does not answer|not reachable|down/i);
  await demo.startHost(passive);
  await demo.waitUntilHealthy();
});

test('move: the copy is Failed: refused until it is reseeded', async () => {
  const passive = otherNode(await demo.waitUntilHealthy());
  await demo.kill(passive);
  // A damaged database or log would be repaired automatically within a second or two. This file is not.
  writeFileSync(join(demo.hostFolder(passive), 'copies', 'First Storage Group', 'epoch.json'), 'damaged');
  await demo.startHost(passive);
  const { FailedMessage: why } = await demo.waitForStatus('Failed');
  assert.match(String(why), /epoch\.json is damaged/);
  await refuses(passive, /failed/i);
  await demo.cmdlet('Update-StorageGroupCopy', { Identity: STORAGE_GROUP });
  await demo.waitUntilHealthy();
  await move(passive);
});

test('move: after all of it: nothing acknowledged is lost', async () => {
  const verdict = await load.assertNothingLost();
  console.log(`# ${verdict.acknowledged} acknowledged messages, ${verdict.acknowledgedFlags} flag changes`);
});

test('Test-Failover: moves and a crash, under load: it says what its own clients noticed, and nobody lost anything', async () => {
  for (const Crash of [false, true]) {
    const rows = await demo.cmdlet('Test-Failover', { Identity: 'mbx01', Crash });
    for (const row of rows) {
      assert.deepEqual([row['Lost'], row['Doubled']], [0, 0], JSON.stringify(row));
      assert.ok(Number(row['Sent']) > 0 && row['From'] !== row['To'], JSON.stringify(row));
    }
  }
});

/** Longer than a connection has to say nothing, also on a busy machine. */
const QUIET_MS = 2_000;

test('quiet clients: moves, a process that dies and a node that dies: their connection goes on, and tells what came', async () => {
  await demo.waitUntilHealthy();
  const client = await signIn(demo);
  const count = async (command: string): Promise<number> => {
    const { untagged } = await client.ok(command);
    return Number(untagged.map(({ text }) => /^\* (\d+) EXISTS/.exec(text)?.[1]).findLast(Boolean));
  };
  let messages = await count('SELECT "Sent"');
  const other = async (): Promise<void> => {
    const writer = await signIn(demo);
    await writer.ok('APPEND "Sent"', Buffer.from('Subject: new\r\n\r\nnew\r\n'));
    writer.close();
  };
  const active = await demo.waitForActive();
  for (const event of [() => move(otherNode(active)), () => demo.kill(otherNode(active))]) {
    await pause(QUIET_MS);
    await event();
    await other();
    messages += 1;
    assert.equal(await count('NOOP'), messages);
  }
  client.close();
  await demo.startHost(otherNode(active));
  await demo.waitUntilHealthy();
});
