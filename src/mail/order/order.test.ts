import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { SeededRandom } from '../../base/random.ts';
import type { MessageKey } from '../search/sort-keys.ts';
import { assertLinear } from '../testing/linear.ts';
import { Forest, NONE } from './forest.ts';
import { EMPTY_COLUMN, joined, type KeyColumn, missingIn, newRows, rowsOf } from './key-column.ts';
import { sortedRows } from './sorted-rows.ts';
import { threadsByReferences } from './threads.ts';

const SEED = 5256;
const upTo = (count: number): Uint32Array => Uint32Array.from({ length: count }, (_, index) => index + 1);

function withRows(known: KeyColumn, uids: Uint32Array, present: Uint32Array, keyOf: (uid: number) => MessageKey) {
  const missing = runToEnd(missingIn(known, uids));
  const keys = Array.from(missing, (uid) => [uid, keyOf(uid)] as const);
  return runToEnd(joined(known, runToEnd(newRows(keys, keys.length)), present));
}

test('key column: messages come and go, and some are asked for: they sort as their keys do, and no text is left over', () => {
  const random = new SeededRandom(SEED);
  const letters = ['a', 'b', 'ä', '\uff50', '😀'];
  const keys = Array.from({ length: 6_001 }, () => ({
    number: (random.below(7) - 3) * 2 ** 36 + random.below(3) * 4_000,
    texts:
      random.below(9) === 0
        ? []
        : [Array.from({ length: 1 + random.below(5) }, () => letters[random.below(5)]).join('')],
  }));
  const keyOf = (uid: number): MessageKey => keys[uid] ?? { number: 0, texts: [] };
  const bytes = keys.map(({ texts }) => Buffer.from(texts[0] ?? ''));
  let [known, present] = [EMPTY_COLUMN, upTo(6_000)];
  for (const last of [0, 1, 3, 40, 41, 700, 6_000, 6_000]) {
    present = present.filter(() => random.below(30) > 0);
    const uids = present.filter((uid) => uid <= last && random.below(20) > 0);
    known = withRows(known, uids, present, keyOf);
    assert.equal(known.texts.length, new Set([...known.uids].flatMap((uid) => keyOf(uid).texts)).size);
    assert.equal(new Set(known.uids).difference(new Set(present)).size, 0);
    const column = runToEnd(rowsOf(known, uids));
    const orders = [
      { column, byNumber: false, isReverse: true },
      { column, byNumber: true, isReverse: false },
    ];
    const wanted = [...uids].sort(
      (one, other) =>
        Buffer.compare(bytes[other] as Buffer, bytes[one] as Buffer) || keyOf(one).number - keyOf(other).number,
    );
    assert.deepEqual(
      Array.from(runToEnd(sortedRows(orders, uids.length)), (row) => uids[row]),
      wanted,
      `seed ${SEED}`,
    );
  }
});

test('forest: links and cuts at random: refuses exactly those that a walk to the root refuses', () => {
  const random = new SeededRandom(SEED);
  const forest = new Forest(60);
  const parents = new Int32Array(60).fill(NONE);
  for (let step = 0; step < 50_000; step++) {
    const [child, parent] = [random.below(60), random.below(60)];
    if (random.below(20) === 0) {
      forest.cut(child);
      parents[child] = NONE;
      continue;
    }
    let root = parent;
    while (parents[root] !== NONE) root = parents[root] ?? NONE;
    if (parents[child] === NONE && root !== child) parents[child] = parent;
    forest.link(child, parent);
    assert.equal(forest.parents[child], parents[child], `step ${step}, seed ${SEED}`);
  }
});

test('threads: deep, wide, or with loops at the far end: linear', () => {
  const shapes: Record<string, (uid: number, count: number) => readonly number[]> = {
    wide: (uid) => [0, uid],
    'deep, and every later message tries to close the loop': (uid, count) =>
      uid <= count / 2 ? [uid - 1, uid] : [count / 2, 0, uid],
    'deep, and cut again and again': (uid, count) =>
      uid <= count / 2 ? [uid - 1, uid, -uid] : [count / 2, uid - count / 2],
    'below a long line of dummies': (uid) => [-uid + 1, -uid, uid],
  };
  for (const [name, idsOf] of Object.entries(shapes)) {
    assertLinear(name, (size) => {
      const uids = upTo(size / 2);
      const ids = withRows(EMPTY_COLUMN, uids, uids, (uid) => ({
        number: 1,
        texts: idsOf(uid, uids.length).map(String),
      }));
      const subjects = runToEnd(rowsOf(EMPTY_COLUMN, uids));
      const byDate = uids.map((uid) => uids.length - uid);
      return () => runToEnd(threadsByReferences(ids, subjects, byDate));
    });
  }
});
