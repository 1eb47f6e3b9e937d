/**
 * Rebuilds a damaged pack entry from the logical bytes of its message, since each copy chooses its own stored form. The
 * entry keeps its form, and nearly always its length. Another version of zstd can give another length, and the entry
 * then moves to a pack of its own: ids ascend within a pack, and a shorter entry would leave a gap.
 */
import type { Steps } from '../../base/async/turns.ts';
import { encodeFrames } from '../bodies/frames.ts';
import { type BodyPlace, headOf, isFramed, PACK_HEAD_BYTES, positionColumn } from '../bodies/pack-entry.ts';
import { type Packs, takePackBelow } from '../bodies/packs.ts';
import type { Database, Tally } from '../database/database.ts';

/** The caller has checked `bytes` against `place`. */
export function* repairedEntry(place: BodyPlace, bytes: Buffer): Steps<Buffer> {
  if (!isFramed(place)) return Buffer.concat([headOf(place), bytes]);
  const entry = yield* encodeFrames(bytes, place.crc32, PACK_HEAD_BYTES);
  entry.set(headOf(place));
  return entry;
}

export function placeInNewPack(tally: Tally, old: BodyPlace, entry: Buffer): BodyPlace {
  return { ...old, pack: takePackBelow(tally), position: 0, framedBytes: entry.length - PACK_HEAD_BYTES };
}

/** Stores a repaired entry in a running copy, between two changes. It does nothing if the body has left `old`. */
export function relocateEntry(
  { database, packs }: { readonly database: Database; readonly packs: Packs },
  old: BodyPlace,
  entry: Buffer,
): void {
  const isThere = database.prepare('SELECT 1 FROM body WHERE id = ? AND pack = ? AND position = ? AND crc32 = ?');
  if (isThere.get(old.bodyId, old.pack, positionColumn(old), old.crc32) === undefined) return;
  database.begin();
  const place = placeInNewPack(database.tally, old, entry);
  packs.write(place.pack, place.position, entry);
  const move = database.prepare('UPDATE body SET pack = ?, position = ? WHERE id = ?');
  move.run(place.pack, positionColumn(place), place.bodyId);
  database.countBodies(old.pack, -1);
  database.countBodies(place.pack, 1);
}
