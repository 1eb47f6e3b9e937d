import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import type { SearchKey } from '../../mail/search/search.ts';
import { UidList } from '../../store/folders/uid-list.ts';
import { IndexedSearch } from './indexed-search.ts';

test('indexed search: 64 frequent words in a large folder: no step goes through all of its UIDs', async (t) => {
  const uids = Uint32Array.from({ length: 20_000 }, (_, index) => index + 1);
  const found = uids.filter((uid) => uid % 2 === 0);
  const children = Array.from({ length: 64 }, (_, index): SearchKey => ({ key: 'text', text: `word${index}` }));
  const answers = children.map(() => ({ found, open: uids.subarray(0, 1) }));
  const iterations = t.mock.method(found, Symbol.iterator).mock;
  const key: SearchKey = { key: 'and', children };
  const search = await IndexedSearch.ask(
    { searchTexts: async () => ({ uidNext: 20_000, indexedLsn: 1, answers }) },
    1,
    key,
  );
  const sequenceOf = Reflect.get(UidList.prototype, 'sequenceOf');
  let highestUid = 0;
  t.after(() => Object.assign(UidList.prototype, { sequenceOf }));
  // A mock would record a million calls.
  UidList.prototype.sequenceOf = function (uid) {
    highestUid = uid;
    return sequenceOf.call(this, uid);
  };
  const steps = present(search, 'The index has responded').candidates(key, uids);
  let step = steps.next();
  assert.ok(iterations.callCount() === 0 && highestUid < 5_000, `the first step has reached UID ${highestUid}`);
  while (step.done !== true) step = steps.next();
  assert.deepEqual(step.value, Uint32Array.of(1, ...found));
});
