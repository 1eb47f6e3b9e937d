import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { sleep } from '../../base/clock.ts';
import { FIRST_LEVEL, HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { MAX_BALLOT_COUNTER } from '../limits.ts';
import type { Decide } from '../register/register.ts';
import { parseRegisterValue, type RegisterValue } from '../register/register-value.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import type { Link, MemoryVote } from '../testing/memory-acceptor.ts';
import { applying, formedVotes, identity } from '../testing/votes.ts';
import { decodeAcceptorState } from './acceptor-codec.ts';
import { CasPaxosRegister } from './caspaxos-register.ts';
import { skipAhead } from './vote-comparison.ts';

const TIME = { timeoutMs: 1_000 };
const SLOW_MS = 200;

/** The first vote responds after `SLOW_MS`, so the others are always the first majority. */
async function openVotes(count = 3) {
  const clock = new ManualClock();
  const votes = await formedVotes(count);
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_fields: object, message: string) => void warnings.push(message) };
  const random = new SeededRandom(1);
  const linkTo = (index: number): Link => ({
    carry: (work) => sleep(clock, index === 0 && count > 1 ? SLOW_MS : 1).then(work),
  });
  const start = (proposer: string, time = TIME) => {
    const acceptors = votes.map((vote, index) => vote.reachedBy(identity, linkTo(index)));
    const register = new CasPaxosRegister({ acceptors, proposer, clock, random, logger });
    const change = async (decide: Decide) => {
      const startMs = clock.monotonicMs();
      const outcome = await clock.until(register.change(decide, time));
      assert('document' in outcome, JSON.stringify(outcome));
      return { ...present(outcome.document, 'The register is formed'), tookMs: clock.monotonicMs() - startMs };
    };
    return {
      write: (operation: string, formatLevel = HIGHEST_LEVEL) =>
        change((document) => ({ ...applying(operation)(document), formatLevel })),
      read: async () => Object.keys((await change(() => undefined)).nodes),
      /** Peeks for as long as one change may take. Another call has to drive the clock. */
      watch: () => {
        for (let atMs = 0; atMs < time.timeoutMs; atMs += 100) clock.after(atMs, () => void register.peek(TIME));
      },
      peek: () => clock.until(register.peek(TIME).then(() => sleep(clock, SLOW_MS))),
    };
  };
  const wait = (ms: number) => clock.until(sleep(clock, ms));
  const vote = (index: number): MemoryVote => present(votes[index], 'There is such a vote');
  return { start, wait, vote, warnings };
}

function valueAt({ stored }: MemoryVote): RegisterValue {
  return parseRegisterValue(decodeAcceptorState(present(stored, 'The vote has a state')).accepted?.value ?? '');
}

for (const reader of ['has just started', 'has not observed the votes for a while'] as const) {
  test(`rollback: only the slowest vote has a decision, and the proposer ${reader}: it is kept`, async () => {
    const { start, wait, vote } = await openVotes();
    const [writer, earlier] = [start('A'), start('B')];
    await writer.write('x');
    await earlier.read();
    await wait(SLOW_MS);
    await writer.peek();
    const snapshot = vote(2).stored;
    vote(1).isUp = false;
    await writer.write('y');
    await wait(2_000);
    vote(1).isUp = true;
    vote(2).restore(snapshot);
    assert.deepEqual(await (reader === 'has just started' ? start('B') : earlier).read(), ['x', 'y']);
    assert.deepEqual(valueAt(vote(2)).document.version, 2, 'the vote is healed');
    assert.equal(valueAt(vote(2)).branches, undefined);
  });
}

test('rollback: the votes have been compared, also by peeks alone: a round waits for no third vote', async () => {
  const { start, vote } = await openVotes();
  const [writer, watcher] = [start('A'), start('B')];
  await writer.write('x');
  await writer.write('y');
  assert((await writer.write('z')).tookMs < SLOW_MS);
  await watcher.peek();
  vote(0).isUp = false;
  assert((await watcher.write('takeover')).tookMs < SLOW_MS);
  assert.equal(valueAt(vote(1)).branches, undefined);
});

test('rollback: a majority continues from old votes: the slow third is read before it is overwritten', async () => {
  const { start, wait, vote, warnings } = await openVotes();
  const first = start('A');
  await first.write('x');
  const snapshots = [vote(1).stored, vote(2).stored];
  for (let round = 0; round < 20; round++) await first.write('abandoned');
  await wait(SLOW_MS);
  vote(0).isUp = false;
  for (const [index, snapshot] of snapshots.entries()) vote(index + 1).restore(snapshot);
  const second = start('B');
  await second.write('y');
  assert.deepEqual(valueAt(vote(1)).absent, ['vote0']);
  await wait(SLOW_MS);
  vote(0).isUp = true;
  await second.write('y');
  await wait(SLOW_MS);
  assert.equal(valueAt(vote(0)).document.version, 21);
  const { version, nodes } = await second.write('y');
  assert.deepEqual([version, Object.keys(nodes)], [23, ['x', 'y']], 'versions continue above the abandoned ones');
  assert.equal(valueAt(vote(1)).absent, undefined);
  assert.equal(warnings.filter((message) => message.startsWith('the register has forked')).length, 1);
});

test('rollback: a vote responds to peeks and cannot write, and another one is behind: the register still changes', async () => {
  const { start, vote } = await openVotes();
  const proposer = start('A', { timeoutMs: 10_000 });
  await proposer.write('x');
  vote(1).isUp = false;
  for (let round = 0; round < 10; round++) await proposer.write('y');
  vote(1).isUp = true;
  vote(2).isFull = true;
  proposer.watch();
  assert.deepEqual(Object.keys((await proposer.write('z')).nodes), ['x', 'y', 'z']);
});

test('rollback: a quorum disk goes back: a running proposer restores what it had decided', async () => {
  const { start, vote } = await openVotes(1);
  const proposer = start('A');
  await proposer.write('x');
  const snapshot = vote(0).stored;
  await proposer.write('y');
  vote(0).restore(snapshot);
  assert.deepEqual(await proposer.read(), ['x', 'y']);
});

for (const count of [1, 3, 5]) {
  test(`rollback: all of ${count} votes go back, and a new proposer is first: the old one does not undo its decision`, async () => {
    const { start, wait, vote } = await openVotes(count);
    const old = start('A');
    await old.write('x');
    await wait(SLOW_MS);
    const snapshots = Array.from({ length: count }, (_, index) => vote(index).stored);
    for (let round = 0; round < 20; round++) await old.write('abandoned');
    await wait(SLOW_MS);
    for (const [index, snapshot] of snapshots.entries()) vote(index).restore(snapshot);
    await start('B').write('y');
    assert.deepEqual(await old.read(), ['x', 'y']);
  });
}

test('rollback: skipping ahead: a later skip outranks earlier ones, and no clock uses the ballots up', () => {
  const nowMs = Date.UTC(2030, 0, 1);
  assert(skipAhead(5, nowMs + 3_600_000) > skipAhead(skipAhead(5, nowMs), nowMs + 1));
  assert(skipAhead(5, 0) > 1_000_000);
  assert(skipAhead(5, 8e15) <= MAX_BALLOT_COUNTER / 2);
});

test('rollback: skipping ahead: two branches from one snapshot get different ids, also soon after another skip', () => {
  const nowMs = Date.UTC(2030, 0, 1);
  const snapshot = skipAhead(skipAhead(5, nowMs), nowMs + 1);
  const ids = [2, 800, 5_000, 60_000, 3_600_000].map((laterMs) => skipAhead(snapshot, nowMs + laterMs));
  assert.equal(new Set(ids).size, ids.length);
});

test('before the lift: only the slowest vote has a decision: a read keeps it', async () => {
  const { start, wait, vote } = await openVotes();
  const writer = start('A');
  await writer.write('x', FIRST_LEVEL);
  await wait(SLOW_MS);
  await writer.peek();
  const snapshot = vote(2).stored;
  vote(1).isUp = false;
  await writer.write('y', FIRST_LEVEL);
  await wait(2_000);
  vote(1).isUp = true;
  vote(2).restore(snapshot);
  assert.deepEqual(await start('B').read(), ['x', 'y']);
});

test('before the lift: a proposer has excluded a vote, and doubts the others: it does not wait for that vote', async () => {
  const { start, wait, vote } = await openVotes();
  const proposer = start('A');
  const snapshot = vote(2).stored;
  await proposer.write('x', FIRST_LEVEL);
  await wait(SLOW_MS);
  vote(2).restore(snapshot);
  await proposer.peek();
  await wait(2_000);
  assert.deepEqual(await proposer.read(), ['x']);
});

test('before the lift: a vote is silent: a read writes the value back as it was, and its ballot does not skip', async () => {
  const { start, vote } = await openVotes();
  await start('A').write('x', FIRST_LEVEL);
  const acceptedAt = (index: number) => decodeAcceptorState(present(vote(index).stored, 'It has a state')).accepted;
  const before = acceptedAt(1);
  vote(0).isUp = false;
  assert.deepEqual(await start('B').read(), ['x']);
  assert.equal(acceptedAt(1)?.value, before?.value);
  assert.match(acceptedAt(1)?.ballot.proposer ?? '', /^B#/);
  assert((acceptedAt(1)?.ballot.counter ?? 0) < 10);
});

test('before the lift: the stored value names an absent vote: the vote counts again when it returns', async () => {
  const { start, wait, vote } = await openVotes();
  await start('A').write('x');
  vote(0).isUp = false;
  await start('B').write('y', FIRST_LEVEL);
  assert.deepEqual(valueAt(vote(1)).absent, ['vote0']);
  await wait(SLOW_MS);
  vote(0).isUp = true;
  await start('C').read();
  await wait(SLOW_MS);
  await start('C').read();
  await wait(SLOW_MS);
  vote(1).isUp = false;
  assert.deepEqual(await start('D', { timeoutMs: 5_000 }).read(), ['x', 'y']);
});
