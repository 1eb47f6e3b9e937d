import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SearchKey } from '../../../mail/search/search.ts';
import { IndexedSearch } from '../../../mailbox/account/indexed-search.ts';
import { MAX_UNLIKELY_READ } from '../../../store/limits.ts';
import type { MailStore } from '../../../store/mail-store.ts';

const key: SearchKey = { key: 'body', text: 'x' };

/** Half of an index is made: it finds UID 1, and of the others the old one knows only UID 3. */
async function halfMade(count: number): Promise<{ search: IndexedSearch; uids: Uint32Array }> {
  const uids = Uint32Array.from({ length: count }, (_, index) => index + 1);
  const response = {
    found: Uint32Array.of(1),
    open: uids.slice(2),
    unlikely: uids.slice(3),
  };
  const folder = { uidNext: count + 1, indexedLsn: 1, answers: [response] };
  const store = { searchTexts: () => Promise.resolve(folder) } as unknown as MailStore;
  const search = await IndexedSearch.ask(store, 1, key);
  assert.ok(search);
  return { search, uids };
}

test('indexed search: an index of an older version: what it doubts is read while that is little', async () => {
  const { search, uids } = await halfMade(MAX_UNLIKELY_READ + 3);
  assert.deepEqual(Array.from(search.candidates(key, uids)), Array.from(uids).toSpliced(1, 1));
  assert.deepEqual(
    [1, 2, 3, 4].map((uid) => search.tell(key, uid)),
    [true, false, undefined, undefined],
  );
});

test('indexed search: an index of an older version: of a large folder only what it knows is read', async () => {
  const { search, uids } = await halfMade(MAX_UNLIKELY_READ + 4);
  assert.deepEqual(Array.from(search.candidates(key, uids)), [1, 3]);
  assert.deepEqual(
    [1, 2, 3, 4].map((uid) => search.tell(key, uid)),
    [true, false, undefined, false],
  );
});

test('indexed search: an index of an older version: a few messages of a large folder are read', async () => {
  const { search } = await halfMade(MAX_UNLIKELY_READ * 3);
  assert.deepEqual(Array.from(search.candidates(key, Uint32Array.of(2, 4, 5))), [4, 5]);
});
