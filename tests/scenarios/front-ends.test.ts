/**
 * Two machines, each with a front end, and one address for people. Whatever single thing fails, they are served again
 * within the five seconds that are promised, as long as some front end reaches a copy that may serve.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { faults } from '../../src/sim/faults/faults.ts';
import { frontEndFaults } from '../../src/sim/faults/front-end-faults.ts';
import type { FrontEnds } from '../../src/sim/front-ends/front-ends.ts';
import type { SimulatedFrontEnd } from '../../src/sim/front-ends/simulated-front-end.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';
import { twoFrontEnds } from '../../src/sim/seed-profile.ts';

const LIMIT_MS = 5_000;

function frontEndsOf({ cluster }: Stage): FrontEnds {
  assert(cluster.frontEnds !== undefined);
  return cluster.frontEnds;
}

function frontEndOf(stage: Stage, { name }: SimulatedHost): SimulatedFrontEnd {
  const frontEnd = frontEndsOf(stage).all.find(({ host }) => host === name);
  assert(frontEnd !== undefined);
  return frontEnd;
}

const longestGapMs = (stage: Stage): number => Math.max(...frontEndsOf(stage).people.map((each) => each.longestGapMs));

/** Somebody is served after the last thing that happened. */
async function isServed(stage: Stage): Promise<void> {
  const { people } = frontEndsOf(stage);
  const { nowMs } = stage.cluster.time;
  await stage.becomes('people are served', () => people.every(({ servedMs }) => servedMs > nowMs), LIMIT_MS);
}

test('front ends: the front end of the host that serves is closed: the address moves, and the mail stays where it is', async () => {
  await scenario(async (stage) => {
    const { active } = stage;
    stage.startLoad();
    await isServed(stage);
    frontEndOf(stage, active).hub.kill('and not started again');
    await stage.becomes(
      'the address is elsewhere',
      () => frontEndsOf(stage).addresses[0]?.host !== active.name,
      LIMIT_MS,
    );
    await isServed(stage);
    assert.equal(stage.active, active);
    assert(longestGapMs(stage) < LIMIT_MS, `nobody was served for ${longestGapMs(stage)} ms`);
  }, twoFrontEnds);
});

test("front ends: the clients' cable of the host that serves is out: the other front end leads to it, over the other network", async () => {
  await scenario(async (stage) => {
    const { active, cluster } = stage;
    await isServed(stage);
    let end = (): void => undefined;
    // Whose cable it is, is chance.
    for (let seed = 1; !frontEndOf(stage, active).isCableOut; seed++) {
      end();
      end = frontEndFaults["clients' cable out"](cluster, new SeededRandom(seed));
    }
    await stage.becomes(
      'the address is elsewhere',
      () => frontEndsOf(stage).addresses[0]?.host !== active.name,
      LIMIT_MS,
    );
    await isServed(stage);
    assert.equal(stage.active, active);
    end();
    await stage.becomes('the address is back', () => frontEndsOf(stage).addresses[0]?.host === active.name, 15_000);
    assert(longestGapMs(stage) < LIMIT_MS, `nobody was served for ${longestGapMs(stage)} ms`);
  }, twoFrontEnds);
});

test('front ends: no front end reaches the copy that serves, and one reaches the other copy: it is handed over, in async too', async () => {
  const story = async (stage: Stage): Promise<void> => {
    const { active, cluster } = stage;
    await isServed(stage);
    const end = frontEndFaults['front ends lose the active copy'](cluster);
    await stage.becomes(
      'the other copy serves',
      () => cluster.owner !== undefined && cluster.owner !== active,
      LIMIT_MS,
    );
    await isServed(stage);
    assert(longestGapMs(stage) < LIMIT_MS, `nobody was served for ${longestGapMs(stage)} ms`);
    assert.equal(cluster.group?.lossy, undefined);
    end();
  };
  for (const mode of ['sync', 'async'] as const) await scenario(story, { ...twoFrontEnds, mode });
});

test('front ends: that of the host that serves is closed, and the next holder is cut off from it: the mail moves', async () => {
  const story = async (stage: Stage): Promise<void> => {
    const { active } = stage;
    const [address] = frontEndsOf(stage).addresses.filter(({ host }) => host === active.name);
    frontEndOf(stage, active).hub.kill('and not started again');
    await stage.becomes('the address is elsewhere', () => ![undefined, active.name].includes(address?.host), LIMIT_MS);
    await isServed(stage);
    assert.equal(stage.active, active);
    frontEndOf(stage, stage.cluster.host(address?.host ?? '')).filter.block(active.name);
    await stage.sleep(500);
    await isServed(stage);
    assert.notEqual(stage.active, active);
  };
  const three = { ...twoFrontEnds, nodes: ['node1', 'node2', 'node3'] };
  for (const topology of [three, { ...three, spreadAddresses: 3 }])
    await scenario((stage) => stage.sleep(10_000).then(() => story(stage)), topology);
});

test('front ends: the machine with the address dies: the other one has address and mail within the time of a failover', async () => {
  await scenario(async (stage) => {
    stage.startLoad();
    await isServed(stage);
    const end = faults['power loss'](stage.cluster, new SeededRandom(1));
    await stage.sleep(LIMIT_MS);
    await isServed(stage);
    assert(longestGapMs(stage) < LIMIT_MS, `nobody was served for ${longestGapMs(stage)} ms`);
    end();
  }, twoFrontEnds);
});

test('front ends: mail comes while no copy serves: a front end takes it, and delivers it when one does', async () => {
  await scenario(async (stage) => {
    const { cluster } = stage;
    const [one, other] = cluster.hosts;
    assert(one !== undefined && other !== undefined);
    // Both front ends come to know whom they take mail for.
    await stage.send(12);
    // Neither has a majority, and people reach both.
    stage.cut(one.name, other.name, cluster.share);
    stage.cut(other.name, cluster.share);
    await stage.sleep(2 * cluster.timing.leaseMs);
    await stage.send(6);
    assert.equal(cluster.queuedMessages, 6);
    stage.heal();
    await stage.becomes('every queue is empty', () => cluster.queuedMessages === 0, 60_000);
    assert.equal((await stage.look()).messages.length, 18);
  }, twoFrontEnds);
});
