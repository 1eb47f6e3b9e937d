import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { sleep } from '../../base/clock.ts';
import { SeededRandom } from '../../base/random.ts';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MINUTE_MS } from '../../base/units.ts';
import { attemptQueueLimits } from './attempt-queue.ts';
import { GuessLimit, type GuessLimitOptions, guessLimits as limits } from './guess-limit.ts';

const [OFFICE, ELSEWHERE, RIGHT] = ['192.0.2.1', '198.51.100.1', 'right'];
const times = <T>(length: number, each: (index: number) => T): T[] => Array.from({ length }, (_, index) => each(index));

/** Two sibling processes take turns. The right password is recognised at once, and a wrong one needs a hash. */
function world(options: Partial<GuessLimitOptions> = {}) {
  const clock = new ManualClock();
  const sibling = memorySiblings(clock);
  const parts = { clock, random: new SeededRandom(1), key: () => Buffer.alloc(32), ...options };
  const guards = times(2, () => new GuessLimit({ ...parts, sharedState: sibling() }));
  const state = { turn: 0, checked: 0, canHash: true };
  const attempt = (account: string, remoteAddress: string, password: string | undefined) =>
    (guards[state.turn++ % 2] ?? assert.fail()).attempt(
      { account, remoteAddress, ...(password !== undefined && { password }) },
      async () => {
        state.checked++;
        if (password === RIGHT) return 'in';
        return state.canHash ? await sleep(clock, 50).then(() => undefined) : 'unavailable';
      },
    );
  /** The results, and how long the last one took. */
  const all = async <T>(work: readonly Promise<T>[]) => {
    const startMs = clock.monotonicMs();
    let results: T[] | undefined;
    void Promise.all(work).then((each) => (results = each));
    for (await nextTurn(); results === undefined; await nextTurn()) await clock.advance(250);
    return { results, tookMs: clock.monotonicMs() - startMs };
  };
  const entersAtOnce = async (account: string, from: string) =>
    assert.deepEqual(await all([attempt(account, from, RIGHT)]), { results: ['in'], tookMs: 0 });
  return { clock, state, attempt, all, entersAtOnce };
}

test('guess limit: parallel guesses from one /64: 15 are checked, the right one does not overtake them, the owner enters', async () => {
  const { clock, state, attempt, all, entersAtOnce } = world();
  const guesses = times(200, (index) => attempt('anna', `2001:db8::${index}`, index === 150 ? RIGHT : `${index}`));
  assert.equal((await all(guesses)).results[150], 'limited');
  assert.ok([limits.perPair, limits.perPair + 1].includes(state.checked), `${state.checked}`);
  await entersAtOnce('anna', '2001:db8:0:1::1');
  await entersAtOnce('bo', '2001:db8::1');
  await clock.advance(limits.windowMs - MINUTE_MS);
  assert.equal(await attempt('anna', '2001:db8::1', RIGHT), 'limited');
  await clock.advance(MINUTE_MS);
  await entersAtOnce('anna', '2001:db8::1');
});

test('guess limit: while no hash can be computed: guesses count all the same', async () => {
  const { state, attempt, all } = world();
  state.canHash = false;
  await all(times(200, (index) => attempt('anna', ELSEWHERE, `${index}`)));
  assert.equal(await attempt('anna', ELSEWHERE, RIGHT), 'limited');
});

test('guess limit: phones that repeat old passwords: their owners and the office enter at once', async () => {
  const { attempt, all, entersAtOnce } = world();
  await all(times(1_000, (index) => attempt(`user${index % 20}`, OFFICE, 'old')));
  await all(times(500, (index) => attempt(`scram${index % 8}`, OFFICE, undefined)));
  await entersAtOnce('user0', OFFICE);
  await entersAtOnce('bo', OFFICE);
});

test("guess limit: a guesser at the owner's address: is slowed down, whatever she does, and she is not refused", async () => {
  for (const isRestarted of [false, true]) {
    const { state, attempt, all, entersAtOnce } = world(isRestarted ? { earlierAddresses: () => [OFFICE] } : {});
    if (!isRestarted) await entersAtOnce('anna', OFFICE);
    for (let round = 0; round < 2; round++) {
      state.checked = 0;
      const { tookMs } = await all(times(200, (index) => attempt('anna', OFFICE, `${round} ${index}`)));
      assert.ok(state.checked <= (round === 0 ? limits.perPair : 0) + 1 + tookMs / limits.paceMs, `${state.checked}`);
      const owner = await all([attempt('anna', OFFICE, RIGHT)]);
      assert.ok(owner.results[0] === 'in' && owner.tookMs <= limits.paceMs);
    }
    await entersAtOnce('bo', OFFICE);
  }
});

test('guess limit: one password for many accounts: is slowed down, and familiar users of the address are not', async () => {
  const { state, attempt, all, entersAtOnce } = world();
  await entersAtOnce('anna', OFFICE);
  const spray = times(500, (index) => attempt(`user${index}`, OFFICE, index === 400 ? RIGHT : 'summer'));
  await all(spray.slice(0, limits.perNetwork));
  await entersAtOnce('anna', OFFICE);
  const { results, tookMs } = await all(spray);
  assert.equal(results[400], 'limited');
  assert.ok(state.checked <= 3 + limits.perNetwork + tookMs / limits.paceMs, `${state.checked}`);
  assert.deepEqual((await all([attempt('bo', OFFICE, RIGHT)])).results, ['in']);
});

test('guess limit: many addresses against one account: each gets three tries, and the owner enters at a new one', async () => {
  const { state, attempt, all, entersAtOnce } = world();
  await all(times(limits.perAccount, (index) => attempt('anna', `10.0.0.${index}`, `${index}`)));
  state.checked = 0;
  await all(times(400, (index) => attempt('anna', `10.0.1.${index % 20}`, `${index}`)));
  assert.equal(state.checked, 20 * limits.perPairUnderAttack);
  await all([attempt('anna', ELSEWHERE, 'old'), attempt('anna', ELSEWHERE, 'typo')]);
  await entersAtOnce('anna', ELSEWHERE);
});

test('guess limit: a storm of right logins from one address: takes no time', async () => {
  const { attempt, all } = world();
  for (const accountOf of [(index: number) => `user${index}`, () => 'anna']) {
    const { results, tookMs } = await all(times(2_000, (index) => attempt(accountOf(index), OFFICE, RIGHT)));
    assert.deepEqual([new Set(results), tookMs], [new Set(['in']), 0]);
  }
});

test('guess limit: a flood: those that wait are bounded', async () => {
  const { clock, attempt } = world();
  let refused = 0;
  const count = 3 * attemptQueueLimits.maxWaitingPerAddress;
  for (let index = 0; index < count; index++)
    void attempt(`user${index}`, OFFICE, 'x').then((result) => result === 'limited' && refused++);
  await nextTurn();
  assert.equal(refused, count - limits.perNetwork - 2 * attemptQueueLimits.maxWaitingPerAddress);
  await clock.advance(attemptQueueLimits.maxWaitMs + 1_000);
  assert.equal(clock.pending, 0);
});
