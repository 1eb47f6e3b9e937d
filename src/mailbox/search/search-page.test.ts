import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../base/clock.ts';
import { searchLimits } from '../../copy-api/limits.ts';
import type { Cursor } from '../../copy-api/mailboxes/search-methods.ts';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { SearchPage } from './search-page.ts';
import { SearchTurns } from './search-turns.ts';

const MESSAGES = 300;

/** Each reading of the clock takes a millisecond. `onTurn` is called whenever other work could run. */
async function slowSearch(onTurn: () => void) {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  await store.append(
    inbox.id,
    Array.from({ length: MESSAGES }, (_, index) => newMessage(index % 100 === 99 ? 'wanted' : 'other')),
  );
  let nowMs = 0;
  const clock: Clock = {
    monotonicMs: () => nowMs++,
    wallMs: () => 0,
    after: (_delayMs, fire) => {
      const immediate = setImmediate(() => {
        onTurn();
        fire();
      });
      return () => clearImmediate(immediate);
    },
  };
  const turns = new SearchTurns(clock);
  const find = (cursor: Cursor) =>
    new SearchPage(store.discovery, turns, { guids: [mailbox.guid], cursor, criteria: { text: 'wanted' } }).find();
  return { store, find };
}

test('search page: slow work with few matches: it yields, ends early, and the cursor skips nothing', async () => {
  let turns = 0;
  const { find } = await slowSearch(() => turns++);
  const pages = [await find(null)];
  for (const { cursor } of pages) if (cursor !== null) pages.push(await find(cursor));
  const uids = pages.flatMap(({ mailboxes }) => mailboxes.flatMap(({ matches }) => matches.map(({ uid }) => uid)));
  assert.deepEqual(uids, [100, 200, 300]);
  assert.ok(pages.length > 1 && turns >= MESSAGES / 2, `${pages.length} pages, ${turns} turns`);
});

test('search page: the copy steps down in the middle: the page fails with an error that is retried', async () => {
  const { store, find } = await slowSearch((): void => store.stop('a switchover'));
  await assert.rejects(find(null), { code: 'NotActive', temporary: true });
});

/** Three matches, in a folder that is large enough for the index. */
async function threeMatches() {
  const world = makeWorld({ packBytes: 1_000_000 });
  const { mailbox, inbox } = await makeMailbox(world.store, 'anna@example.test');
  await world.store.append(
    inbox.id,
    [1, 2, 3].map((uid) => newMessage(`wanted${uid} ${'x'.repeat(12_000)}`)),
  );
  const find = async () => {
    const request = { guids: [mailbox.guid], cursor: null, criteria: { text: 'wanted' } };
    const [found] = (await new SearchPage(world.store.discovery, new SearchTurns(world.clock), request).find())
      .mailboxes;
    return { uids: found?.matches.map(({ uid }) => uid), unreadable: found?.unreadable };
  };
  return { ...world, find };
}

test('search page: a slow index: its answer serves the whole page, and only newer mail is read', async (t) => {
  const { store, clock, find } = await threeMatches();
  const [found, none] = [Uint32Array.of(2), Uint32Array.of()];
  t.mock.method(store, 'searchTexts', async () => {
    clock.nowMs += 2 * searchLimits.pageMs;
    return { uidNext: 3, indexedLsn: 0, answers: [{ found, open: none }] };
  });
  const reads = t.mock.method(store.stored, 'body');
  assert.deepEqual(await find(), { uids: [2, 3], unreadable: 0 });
  assert.equal(reads.mock.callCount(), 1);
});

test('search page: a damaged message: it is counted, and the others are found', async () => {
  const { device, find } = await threeMatches();
  const { pack, length } = device.list()[0] ?? assert.fail();
  device.append(pack, Math.floor(length / 2), Buffer.from('damage'));
  assert.deepEqual(await find(), { uids: [1, 3], unreadable: 1 });
});
