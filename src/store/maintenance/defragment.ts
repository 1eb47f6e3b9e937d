/**
 * Offline defragmentation: rewrites the database and packs without free pages and unreferenced bodies. Only positions
 * change, which each copy chooses for itself, so no other copy needs reseeding. Everything is written to new files
 * first. A damaged body aborts the run before anything is replaced.
 */

import { DatabaseSync } from 'node:sqlite';
import { EntryCheck } from '../bodies/entry-check.ts';
import {
  type BodyPlace,
  bodyDamaged,
  entryBytes,
  hasHeadOf,
  isFramed,
  PACK_HEAD_BYTES,
  PLACE_COLUMNS,
  placeOf,
  positionColumn,
} from '../bodies/pack-entry.ts';
import { type PackDevice, Packs, takePackBelow } from '../bodies/packs.ts';
import { readTally, type Tally } from '../database/database.ts';
import { databaseProblem } from '../database/database-problem.ts';
import { enableRowSums } from '../database/row-sum.ts';
import { BODY_PIECE_BYTES } from '../limits.ts';
import type { OnBytesProcessed } from './finding.ts';
import { PLACES_AT_ONCE } from './limits.ts';

/** The counters that say where bodies go. */
const PLACES = ['pack', 'packEnd', 'movePack', 'moveEnd', 'longPack', 'longEnd', 'comingEnd'] as const;

export interface Defragmentation {
  readonly bodies: number;
  readonly bodyBytes: number;
  readonly tally: Tally;
}

export interface DefragmentOptions {
  /** The closed copy's database, with no open transaction and no other connection. */
  readonly connection: DatabaseSync;
  readonly packs: PackDevice;
  /** The file must not exist. */
  readonly targetPath: string;
  /** The device must be empty. */
  readonly targetPacks: PackDevice;
  readonly pace?: OnBytesProcessed;
  /** For tests, so that packs fill quickly. */
  readonly packBytes?: number;
}

/**
 * Problem('BodyDamaged' | 'DiskFull' | 'DiskFailed'); the caller makes the new files durable and puts them in place.
 */
export async function defragment(options: DefragmentOptions): Promise<Defragmentation> {
  try {
    return await rewrite(options);
  } catch (error) {
    throw databaseProblem(error, 'write the database again', options.targetPath);
  }
}

async function rewrite(options: DefragmentOptions): Promise<Defragmentation> {
  enableRowSums(options.connection);
  options.connection.exec('PRAGMA auto_vacuum = INCREMENTAL');
  options.connection.prepare('VACUUM INTO ?').run(options.targetPath);
  const target = new DatabaseSync(options.targetPath, { enableForeignKeyConstraints: false });
  try {
    enableRowSums(target);
    target.exec('PRAGMA journal_mode = DELETE; PRAGMA synchronous = FULL; BEGIN IMMEDIATE');
    const result = await moveBodies(target, options);
    await options.targetPacks.sync();
    target.exec('COMMIT');
    return result;
  } finally {
    target.close();
  }
}

async function moveBodies(target: DatabaseSync, options: DefragmentOptions): Promise<Defragmentation> {
  const packs = new Packs(options.targetPacks, options.packBytes);
  const before = readTally(target);
  const tally: Tally = {
    ...before,
    pack: 1,
    packEnd: 0,
    movePack: 0,
    moveEnd: 0,
    longPack: 0,
    longEnd: 0,
    comingEnd: 0,
  };
  const batch = target.prepare(`SELECT ${PLACE_COLUMNS} FROM body WHERE id > ? ORDER BY id LIMIT ${PLACES_AT_ONCE}`);
  batch.setReturnArrays(true);
  const move = target.prepare('UPDATE body SET pack = ?, position = ? WHERE id = ?');
  let bodies = 0;
  let bodyBytes = 0;
  for (let last = 0; ;) {
    const rows = batch.all(last) as unknown as readonly (readonly number[])[];
    if (rows.length === 0) break;
    for (const old of rows.map(placeOf)) {
      const place = packs.appendStored(tally, old, storedBytesOf(options.packs, old));
      move.run(place.pack, positionColumn(place), place.bodyId);
      bodies += 1;
      bodyBytes += entryBytes(place) - PACK_HEAD_BYTES;
      last = place.bodyId;
      await options.pace?.(entryBytes(place) - PACK_HEAD_BYTES);
    }
  }
  await keepIncomingPieces(options, before, tally);
  writeTally(target, tally);
  return { bodies, bodyBytes, tally };
}

/** A body keeps its form. Problem('BodyDamaged') */
function storedBytesOf(packs: PackDevice, place: BodyPlace): Buffer {
  const entry = packs.read(place.pack, place.position, entryBytes(place));
  const stored = entry.subarray(PACK_HEAD_BYTES);
  const check = new EntryCheck(place, isFramed(place));
  check.add(stored);
  if (!hasHeadOf(place, entry) || check.state !== 'intact') throw bodyDamaged(place);
  return stored;
}

/** Copies the pieces of large messages that are still arriving, and belong to no body yet (incoming-messages.ts). */
async function keepIncomingPieces(
  { packs, targetPacks, pace }: DefragmentOptions,
  before: Tally,
  tally: Tally,
): Promise<void> {
  if (before.comingEnd === before.longEnd) return;
  tally.longPack = takePackBelow(tally);
  tally.comingEnd = before.comingEnd - before.longEnd;
  for (let at = 0; at < tally.comingEnd; at += BODY_PIECE_BYTES) {
    const length = Math.min(BODY_PIECE_BYTES, tally.comingEnd - at);
    targetPacks.append(tally.longPack, at, packs.read(before.longPack, before.longEnd + at, length));
    await pace?.(length);
  }
}

function writeTally(target: DatabaseSync, tally: Tally): void {
  target.exec(`
    DELETE FROM pack;
    INSERT INTO pack SELECT pack, count(*) FROM body GROUP BY pack;
  `);
  const set = target.prepare('UPDATE meta SET value = ? WHERE name = ?');
  for (const name of PLACES) set.run(tally[name], name);
}
