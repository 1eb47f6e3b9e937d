import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../base/clock.ts';
import type { Cursor } from '../../copy-api/search-methods.ts';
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
