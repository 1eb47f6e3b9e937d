import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_COLUMN } from '../../mail/order/key-column.ts';
import { SortKeyCache } from './sort-key-cache.ts';

test('kept columns: more than there is room for: the one that was not asked for longest goes, and a giant stays out', () => {
  const kept = new SortKeyCache(1_000_000);
  const folder = (id: number) => ({ id, uidValidity: 7 });
  const column = (bytes: number) => ({ ...EMPTY_COLUMN, ranks: new Uint32Array(bytes / 4) });
  for (const id of [1, 2, 2, 2]) kept.keep(folder(id), 'date', column(400_000));
  kept.of(folder(1), 'date');
  kept.keep(folder(3), 'date', column(400_000));
  kept.keep(folder(4), 'date', column(1_000_000));
  assert.deepEqual(
    [1, 2, 3, 4].filter((id) => kept.of(folder(id), 'date') !== EMPTY_COLUMN),
    [1, 3],
  );
  assert.equal(kept.of({ id: 1, uidValidity: 8 }, 'date'), EMPTY_COLUMN);
});
