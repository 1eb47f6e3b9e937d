import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { sleep } from '../../base/clock.ts';
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { SeededRandom } from '../../base/random.ts';
import { sampled } from '../../base/testing/sample.ts';
import type { Decide } from '../register/register.ts';
import type { DuelOptions, DuelTotals } from '../testing/duel.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { LossyLink } from '../testing/memory-acceptor.ts';
import { applying, directRegister, formedVotes, identity } from '../testing/votes.ts';
import { defaultTiming } from '../timing.ts';
import { CasPaxosRegister } from './caspaxos-register.ts';

test('register: formed, changed, read by another proposer: both see one history', async () => {
  const clock = new ManualClock();
  const votes = await formedVotes();
  const one = directRegister(votes, clock, 'A', 1);
  const two = directRegister(votes, clock, 'B', 2);
  assert.equal(await one.peek({ timeoutMs: 100 }), undefined);
  assert.equal((await clock.until(one.change(applying('x'), { timeoutMs: 500 }))).kind, 'changed');
  const second = await clock.until(two.change(applying('y'), { timeoutMs: 500 }));
  assert(second.kind === 'changed' && second.document.version === 2);
  const read = await clock.until(one.change(() => undefined, { timeoutMs: 500 }));
  assert(read.kind === 'unchanged');
  assert.deepEqual(Object.keys(read.document?.nodes ?? {}), ['x', 'y']);
  assert.equal((await two.peek({ timeoutMs: 100 }))?.document.version, 2);
});

test('register: two of three votes are down: unavailable, and nothing changed', async () => {
  const clock = new ManualClock();
  const votes = await formedVotes();
  const register = directRegister(votes, clock, 'A');
  await clock.until(register.change(applying('x'), { timeoutMs: 500 }));
  for (const vote of votes.slice(0, 2)) vote.isUp = false;
  assert.equal((await clock.until(register.change(applying('y'), { timeoutMs: 500 }))).kind, 'unavailable');
  assert.equal(await clock.until(register.peek({ timeoutMs: 100 })), undefined);
  for (const vote of votes) vote.isUp = true;
  const read = await clock.until(register.change(() => undefined, { timeoutMs: 500 }));
  assert.equal(read.kind === 'unchanged' && read.document?.version, 1);
});

test('register: the votes die between prepare and accept: unknown, and settled by the next reading', async () => {
  const clock = new ManualClock();
  const votes = await formedVotes();
  const register = directRegister(votes, clock, 'A');
  await clock.until(register.change(applying('x'), { timeoutMs: 500 }));
  const outcome = await clock.until(
    register.change(
      (document) => {
        for (const vote of votes.slice(1)) vote.isUp = false;
        return applying('y')(document);
      },
      { timeoutMs: 500 },
    ),
  );
  assert.equal(outcome.kind, 'unknown');
  for (const vote of votes) vote.isUp = true;
  votes[0]!.isUp = false;
  const read = await clock.until(register.change(() => undefined, { timeoutMs: 500 }));
  assert.equal(read.kind === 'unchanged' && read.document?.version, 1);
  votes[0]!.isUp = true;
  const later = await clock.until(register.change(() => undefined, { timeoutMs: 500 }));
  assert.equal(later.kind === 'unchanged' && later.document?.version, 1, 'what a read ruled out does not come back');
});

test('register: a vote comes back from an old backup or empty: it counts for nothing (case 13)', async () => {
  const clock = new ManualClock();
  const votes = await formedVotes();
  const register = directRegister(votes, clock, 'A');
  await clock.until(register.change(applying('x'), { timeoutMs: 500 }));
  const backup = votes[2]!.stored;
  await clock.until(register.change(applying('y'), { timeoutMs: 500 }));
  votes[2]!.restore(backup);
  assert.equal((await clock.until(register.change(applying('z'), { timeoutMs: 500 }))).kind, 'changed');
  votes[1]!.isUp = false;
  assert.equal((await clock.until(register.change(applying('w'), { timeoutMs: 500 }))).kind, 'unavailable');
  votes[1]!.isUp = true;
  votes[0]!.restore(undefined);
  const outcome = await clock.until(register.change(applying('v'), { timeoutMs: 500 }));
  assert(outcome.kind === 'unavailable' && outcome.reason.includes('it holds no state'));
});

test('register: a bug in decide rejects, and the register goes on', async () => {
  const clock = new ManualClock();
  const register = directRegister(await formedVotes(), clock, 'A');
  const failing = register.change(
    () => {
      throw new TypeError('bug');
    },
    { timeoutMs: 500 },
  );
  await assert.rejects(clock.until(failing), TypeError);
  assert.equal((await clock.until(register.change(applying('x'), { timeoutMs: 500 }))).kind, 'changed');
});

/** Two hosts write, again and again, while the third vote is silent. How many changes failed, and how long one took. */
async function twoWriters({ maxDelayMs, pauseMs }: { maxDelayMs: number; pauseMs: number }) {
  const clock = new ManualClock();
  const random = new SeededRandom(3);
  const votes = await formedVotes();
  const registers = ['A', 'B'].map((proposer) => {
    const acceptors = votes.map((vote, index) => {
      const link = new LossyLink(clock, random, { lossPercent: 0, maxDelayMs });
      link.isCut = index === 2;
      return vote.reachedBy(identity, link);
    });
    return new CasPaxosRegister({ acceptors, proposer, clock, random });
  });
  // A proposer's first comparison waits for the silent vote.
  for (const register of [...registers, ...registers])
    await clock.until(register.change(applying('start'), { timeoutMs: 1_000 }));
  const seen = { failed: 0, longestMs: 0 };
  const work = registers.map(async (register, index) => {
    for (let round = 0; round < 30; round++) {
      const sinceMs = clock.monotonicMs();
      const outcome = await register.change(applying(`${index}-${round}`), { timeoutMs: 1_000 });
      if (outcome.kind !== 'changed') seen.failed += 1;
      seen.longestMs = Math.max(seen.longestMs, clock.monotonicMs() - sinceMs);
      await sleep(clock, random.below(pauseMs));
    }
  });
  await clock.until(Promise.all(work));
  return seen;
}

test('register: one vote is silent, and two hosts write at once: neither waits for it', async () => {
  const { failed, longestMs } = await twoWriters({ maxDelayMs: 5, pauseMs: 60 });
  assert(failed === 0 && longestMs < 400, `${failed} failed, the longest took ${longestMs} ms`);
});

test('register: slow disks, and two hosts write at once: each change comes through in time', async () => {
  const { failed, longestMs } = await twoWriters({ maxDelayMs: 60, pauseMs: 400 });
  assert(failed === 0, `${failed} failed, the longest took ${longestMs} ms`);
});

test('register: three hosts renew their leases on a busy machine: none is starved for as long as a lease', async () => {
  const { leaseMs, renewalMs, registerTimeoutMs } = defaultTiming;
  const clock = new ManualClock();
  const random = new SeededRandom(3);
  const votes = await formedVotes();
  const endMs = clock.monotonicMs() + 50_000;
  const longestGap = async (proposer: string): Promise<number> => {
    const acceptors = votes.map((vote) =>
      vote.reachedBy(identity, new LossyLink(clock, random, { lossPercent: 0, maxDelayMs: 70 })),
    );
    const register = new CasPaxosRegister({ acceptors, proposer, clock, random });
    let [renewedMs, gapMs] = [clock.monotonicMs(), 0];
    while (clock.monotonicMs() < endMs) {
      const startMs = clock.monotonicMs();
      const outcome = await register.change(applying(proposer), { timeoutMs: registerTimeoutMs });
      gapMs = Math.max(gapMs, clock.monotonicMs() - renewedMs);
      if (outcome.kind === 'changed') renewedMs = clock.monotonicMs();
      await sleep(clock, Math.max(0, startMs + renewalMs - clock.monotonicMs()));
    }
    return gapMs;
  };
  const gapsMs = await clock.until(Promise.all(['A', 'B', 'C'].map(longestGap)));
  assert(Math.max(...gapsMs) < leaseMs, `the longest gaps are ${gapsMs.join(', ')} ms`);
});

test('register: a renewal waits behind a change that times out: it still has time for its own rounds', async () => {
  const clock = new ManualClock();
  const random = new SeededRandom(3);
  const votes = await formedVotes();
  const link = new LossyLink(clock, random, { lossPercent: 0, maxDelayMs: 50 });
  const acceptors = votes.map((vote) => vote.reachedBy(identity, link));
  const register = new CasPaxosRegister({ acceptors, proposer: 'A', clock, random });
  link.isCut = true;
  const change = register.change(applying('x'), { timeoutMs: 1_000 });
  await clock.until(sleep(clock, 1));
  link.isCut = false;
  const renewal = register.change(applying('lease'), { timeoutMs: 1_000, isRenewal: true });
  const outcomes = await clock.until(Promise.all([change, renewal]));
  assert.deepEqual(
    outcomes.map(({ kind }) => kind),
    ['unavailable', 'changed'],
  );
});

async function duels(workerData: DuelOptions): Promise<DuelTotals> {
  const [totals] = await once(new Worker(new URL('../testing/duel.ts', import.meta.url), { workerData }), 'message');
  return totals as DuelTotals;
}

test('register: duelling proposers, lost and late messages, dying votes: every change happens once or as reported', async () => {
  const totals = await duels({ first: 1, last: sampled(800) });
  const bites = totals.changed > sampled(800) && totals.unknown > sampled(500) && totals.never > sampled(500);
  assert(bites, `The faults bite: ${JSON.stringify(totals)}`);
});

test('V5: duelling renewals: one history', async () => {
  const totals = await duels({ first: 1, last: sampled(200), renewals: 'sound' });
  assert(totals.chained > sampled(200) && totals.unknown > sampled(50), `The faults bite: ${JSON.stringify(totals)}`);
});

test('V5: votes that do not store the promise of the next ballot: the duels find a lost change', async () => {
  await assert.rejects(duels({ first: 1, last: 1_000, renewals: 'unpromised' }), /lost or applied twice|moved in/);
});

const RENEWAL = { timeoutMs: 500, isRenewal: true };

/** Like a node's session, it never draws a lease counter twice. */
function renewing(host: string): Decide {
  let lease = 0;
  return (document) => ({
    ...applying(host)(document),
    formatLevel: HIGHEST_LEVEL,
    nodes: { ...document?.nodes, [host]: { incarnation: 1, lease: ++lease } },
  });
}

async function renewAfterRevert({ isReadMeanwhile = false }) {
  const clock = new ManualClock();
  const [votes, twins] = [await formedVotes(), await formedVotes()];
  // Two proposers with one seed and one history are the same process, before and after the revert.
  const [lost, reverted] = [directRegister(votes, clock, 'A'), directRegister(twins, clock, 'A')];
  const [renewLost, renewReverted] = [renewing('A'), renewing('A')];
  for (let turn = 0; turn < 3; turn++) {
    await clock.until(lost.change(renewLost, RENEWAL));
    await clock.until(reverted.change(renewReverted, RENEWAL));
  }
  await clock.until(lost.change(renewLost, RENEWAL));
  if (isReadMeanwhile) await clock.until(directRegister(votes, clock, 'B').change(() => undefined, { timeoutMs: 500 }));
  for (const index of [1, 2]) twins[index]?.restore(votes[index]?.stored);
  return clock.until(reverted.change(renewReverted, RENEWAL));
}

test('V5: a host is reverted with its memory by one renewal: its next renewal reports the revert', async () => {
  const outcome = await renewAfterRevert({});
  assert(outcome.kind === 'unknown' && outcome.isReverted, JSON.stringify(outcome));
});

test('V5: another proposer hides that revert: the next renewal moves the lease counter', async () => {
  const outcome = await renewAfterRevert({ isReadMeanwhile: true });
  assert.equal(outcome.kind === 'changed' && outcome.document.nodes['A']?.lease, 5);
});

test('V5: the proposer has read a later decision, and the only vote is rolled back: the decision stays', async () => {
  const clock = new ManualClock();
  const votes = await formedVotes(1);
  const [owner, other] = [directRegister(votes, clock, 'A', 1), directRegister(votes, clock, 'B', 2)];
  const renew = renewing('A');
  for (let turn = 0; turn < 3; turn++) await clock.until(owner.change(renew, RENEWAL));
  const snapshot = votes[0]?.stored;
  await clock.until(other.change(applying('takeover'), { timeoutMs: 500 }));
  await clock.until(owner.peek({ timeoutMs: 100 }));
  votes[0]?.restore(snapshot);
  const outcome = await clock.until(owner.change(renew, RENEWAL));
  assert(outcome.kind === 'changed' && outcome.document.nodes['takeover'] !== undefined);
});
