/** C18 and V5 of docs/internals/failover-protocol.md: heartbeats save reads of the register, and decide nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { next } from '../../src/cluster/register/failover/changes.ts';
import { defaultTiming } from '../../src/cluster/timing.ts';
import type { Acceptor } from '../../src/cluster/votes/acceptor.ts';
import { altered } from '../../src/sim/bug-ports.ts';
import type { ClusterOptions } from '../../src/sim/cluster-options.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';

const THREE = { nodes: ['node1', 'node2', 'node3'] };
const SETTLE_MS = 3_000;
const { graceMs, leaseMs, renewalMs, watchMs } = defaultTiming;

type Rounds = Record<'peek' | 'prepare' | 'accept', number>;

/** The rounds of all hosts in ten seconds without mail, counted at the first vote. */
async function idleRounds(options: Partial<ClusterOptions>, disturb = (_stage: Stage): void => undefined) {
  let rounds: Rounds = { peek: 0, prepare: 0, accept: 0 };
  const counted = <T>(kind: keyof Rounds, reply: T): T => {
    rounds = { ...rounds, [kind]: rounds[kind] + 1 };
    return reply;
  };
  const counting = (vote: Acceptor): Acceptor =>
    altered(vote, {
      peek: (how) => counted('peek', vote.peek(how)),
      prepare: (ballot) => counted('prepare', vote.prepare(ballot)),
      accept: (ballot, value, chain) => counted('accept', vote.accept(ballot, value, chain)),
    });
  const wrapAcceptors = (votes: readonly Acceptor[]) => votes.map((vote, at) => (at === 0 ? counting(vote) : vote));
  let idle = rounds;
  const tell = async (stage: Stage): Promise<void> => {
    disturb(stage);
    await stage.sleep(SETTLE_MS);
    rounds = { peek: 0, prepare: 0, accept: 0 };
    await stage.sleep(10_000);
    idle = rounds;
  };
  await scenario(tell, { ...options, ports: { wrapAcceptors } });
  return idle;
}

test('C18: an idle cluster: each passive node reads the register about once a second, and a renewal is one round', async () => {
  for (const [options, passives] of [[{}, 1] as const, [THREE, 2] as const, [{ quorumDisk: true }, 1] as const]) {
    const { peek, prepare, accept } = await idleRounds(options);
    assert.ok(peek <= 16 * passives && prepare === 0 && accept <= 26, JSON.stringify({ peek, prepare, accept }));
  }
});

test('C18: without heartbeats in one direction: both nodes poll', async () => {
  const oneWay = await idleRounds({}, ({ cluster, active, passive }) =>
    cluster.network.delayDatagrams(passive.name, active.name, () => []),
  );
  assert.ok(oneWay.peek >= 130, JSON.stringify(oneWay));
});

/** From the last renewal in the register to the takeover. */
async function takeoverMs(options: Partial<ClusterOptions>, fail: (stage: Stage) => Promise<void>): Promise<number> {
  let tookMs = 0;
  await scenario(async (stage) => {
    const { cluster, active, passive } = stage;
    await stage.sleep(SETTLE_MS + cluster.seed * 70);
    await fail(stage);
    await stage.becomes('the takeover', () => cluster.group?.active === passive.name, 2 * graceMs);
    tookMs = cluster.time.nowMs - present(cluster.register.renewedMs(active.name), 'The owner has renewed');
    assert.equal(cluster.story.lines.filter((line) => line.includes('unverified')).length, 0);
  }, options);
  return tookMs;
}

/** The grace in whole polls, the poll that sees the last renewal, and the takeover itself. */
const POLLED_MS = graceMs + 2 * watchMs;

test('C18: the active node loses power: the takeover is not later than by polling', async () => {
  for (const seed of [1, 2, 3, 4]) {
    const tookMs = await takeoverMs({ seed }, async ({ active }) => active.losePower());
    assert.ok(tookMs >= graceMs && tookMs <= POLLED_MS, `seed ${seed}: ${tookMs} ms`);
  }
});

test('C18: the last renewals are not announced: the grace period counts from the last one all the same', async () => {
  const tookMs = await takeoverMs({}, async ({ cluster, active, passive }) => {
    cluster.network.delayDatagrams(active.name, passive.name, () => []);
    await cluster.sleep(renewalMs);
    active.losePower();
  });
  assert.ok(tookMs >= graceMs && tookMs <= POLLED_MS, `${tookMs}`);
});

test('C18: the heartbeats of a dead owner arrive late, and again: the takeover is not delayed', async () => {
  const tookMs = await takeoverMs({}, async ({ cluster, active, passive }) => {
    const fromMs = cluster.time.nowMs;
    // The delay grows slowly, so that the heartbeats never seem late.
    const delayMs = (): number => (cluster.time.nowMs - fromMs) / 20;
    cluster.network.delayDatagrams(active.name, passive.name, () => [delayMs(), delayMs() + 1_000]);
    await cluster.sleep(30_000);
    active.losePower();
  });
  assert.ok(tookMs >= graceMs && tookMs <= POLLED_MS, `${tookMs}`);
});

test('C18: heartbeats are lost, repeated and reordered while the owner renews: it stays', async () => {
  await scenario(async (stage) => {
    const { cluster, active, passive } = stage;
    const random = new SeededRandom(1);
    const delaysMs = (): number[] => Array.from({ length: random.below(3) }, () => random.below(600));
    const epoch = cluster.group?.epoch;
    for (const delays of [delaysMs, () => []]) {
      cluster.network.delayDatagrams(active.name, passive.name, delays);
      await stage.stays('the epoch', () => cluster.group?.epoch === epoch, 10_000);
    }
  });
});

test('C18: the owner sends heartbeats, and its renewals fail: it knows that, and the other node takes over', async () => {
  let failing = '';
  const wrapAcceptors = (votes: readonly Acceptor[], host: string) =>
    votes.map((vote) => {
      const unlessFailing = <T>(ask: () => Promise<T>) => (host === failing ? Promise.reject(new Error('cut')) : ask());
      return altered(vote, {
        peek: (how) => unlessFailing(() => vote.peek(how)),
        prepare: (ballot) => unlessFailing(() => vote.prepare(ballot)),
        accept: (ballot, value, chain) => unlessFailing(() => vote.accept(ballot, value, chain)),
      });
    });
  await scenario(
    async (stage) => {
      const { active, passive } = stage;
      await stage.sleep(SETTLE_MS);
      failing = active.name;
      await stage.becomes('no majority', () => active.service?.status().hasMajority === false, renewalMs + watchMs);
      await stage.servesOn(passive, POLLED_MS);
      failing = '';
    },
    { ports: { wrapAcceptors } },
  );
});

test('C18: the owner is paused for less than its lease, then restarts: the other node never takes over', async () => {
  await scenario(async (stage) => {
    const { cluster, active, passive } = stage;
    await stage.sleep(SETTLE_MS);
    active.pause(false);
    await stage.sleep(leaseMs - renewalMs - watchMs);
    active.resume();
    await stage.sleep(SETTLE_MS);
    active.kill();
    active.start();
    await stage.stays('the owner', () => cluster.group?.active !== passive.name, 2 * graceMs);
  });
});

test('C18: a third host changes the register: the other nodes know it sooner than by their next poll', async () => {
  await scenario(
    async (stage) => {
      const { hosts } = stage.cluster;
      const third = present(hosts.findLast((host) => host !== stage.active)?.acceptorSet, 'The host is up');
      for (const turn of [1, 2, 3, 4]) {
        await stage.sleep(SETTLE_MS + turn * 70);
        const outcome = await third.change(
          (document) => document && { ...next(document), acceptedDomains: [`${turn}.example`] },
          { timeoutMs: 1_000 },
        );
        assert.equal(outcome.kind, 'changed');
        const others = hosts.filter(({ acceptorSet }) => acceptorSet !== third);
        const isKnown = (): boolean =>
          others.every(({ service }) => service?.status().document?.acceptedDomains?.[0] === `${turn}.example`);
        await stage.becomes('the change is known', isKnown, watchMs / 3);
      }
    },
    { ...THREE, movesVotes: true },
  );
});
