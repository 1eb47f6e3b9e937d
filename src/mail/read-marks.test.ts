import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../base/random.ts';
import { FLAG_FLAGGED, FLAG_SEEN, isKeyword } from './flags.ts';
import { affectedBy, type Flags, includes, marksOf, ReaderTally, readersOf, seenBy, storedFor } from './read-marks.ts';

const TAG = '0123abcd';
/** They lie on both sides of a hex digit and of a machine word. The last user has no place. */
const PLACES = [0, 3, 4, 31, 32, 64, 999, undefined];
const readerAt = (place: number | undefined) => ({ tag: TAG, place, isPrivate: true });
const plain = (isRead: boolean): Flags => ({ flags: FLAG_FLAGGED | (isRead ? FLAG_SEEN : 0), keywords: ['Work'] });

test('read marks: users mark a message at random: each sees her own mark, and the tally agrees', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new SeededRandom(seed);
    const [marks, unread] = [PLACES.map(() => seed % 2 === 0), PLACES.map(() => 0)];
    const tally = new ReaderTally();
    let stored = plain(seed % 2 === 0);
    for (let step = 0; step < 50; step++) {
      const [user, isRead, before] = [random.below(PLACES.length - 1), random.below(2) === 0, stored];
      const isChanged = marks[user] !== isRead;
      marks[user] = isRead;
      stored = storedFor(plain(isRead), readerAt(PLACES[user]), before);
      tally.add(~readersOf(stored, TAG));
      assert.deepEqual(seenBy(stored), plain(marks.includes(true)), `seed ${seed}`);
      for (const [other, place] of PLACES.entries()) {
        assert.deepEqual(seenBy(stored, readerAt(place)), plain(marks[other] === true), `seed ${seed}`);
        unread[other] = (unread[other] ?? 0) + Number(!marks[other]);
        assert.equal(tally.of(place), unread[other], `seed ${seed}`);
        if (marksOf(stored) !== undefined)
          assert.equal(includes(affectedBy(before, stored), place), isChanged && other === user, `seed ${seed}`);
      }
    }
  }
});

test('read marks: marks under another list of readers: they name nobody, and no client can send them', () => {
  const stored = storedFor(plain(true), readerAt(0));
  assert.deepEqual(seenBy(stored, { ...readerAt(1), tag: 'ffffffff' }), plain(true));
  assert.equal(isKeyword(marksOf(stored) ?? 'none'), false);
});
