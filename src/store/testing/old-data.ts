/** The data that earlier releases have left, made by replaying today's records in the form that those wrote. */

import { crc32 } from 'node:zlib';
import { SeededRandom } from '../../base/random.ts';
import { addressIn } from '../../mail/transit/recipient-reference.ts';
import { withBytes } from '../bodies/carried-messages.ts';
import type { PieceSizes } from '../bodies/large-messages.ts';
import { Packs } from '../bodies/packs.ts';
import { CAME_IN_PIECES } from '../bodies/piece-facts.ts';
import { Database } from '../database/database.ts';
import { decodeFact, encodeFact, type Fact } from '../facts.ts';
import { PIECE_SIZES } from '../limits.ts';
import { Replayer } from '../replay.ts';
import { StorageGroup } from '../storage-group.ts';
import { MemoryJournal } from './memory-journal.ts';
import { MemoryPacks } from './memory-packs.ts';
import { mountStore } from './mount-store.ts';
import { SIGNATURE, TEST_PACK_BYTES, type World } from './store-world.ts';

interface OldForm {
  /** Later migrations are left out. */
  readonly schemaVersion: number;
  /** The facts that the release wrote in place of this one. */
  readonly rewrite?: (fact: Fact) => readonly Fact[];
  readonly packBytes?: number;
}

/** The result's store is not migrated, so use it only to read. */
export function asOldData({ journal: { records }, clock }: World, form: OldForm): World {
  const { schemaVersion, rewrite = (fact) => [fact], packBytes = TEST_PACK_BYTES } = form;
  const [journal, device] = [new MemoryJournal(), new MemoryPacks()];
  const files = {
    database: new Database({ path: ':memory:', signature: SIGNATURE }),
    packs: new Packs(device, packBytes),
  };
  const replayer = new Replayer(files);
  for (const fact of records.flatMap(({ kind, payload }) => rewrite(decodeFact(kind, payload)))) {
    if (fact.type === 'SchemaMigrated' && fact.version > schemaVersion) continue;
    const { kind, payload } = encodeFact(fact);
    replayer.apply({ lsn: journal.append(kind, payload), kind, payload });
  }
  const parts = { ...files, device, journal, clock };
  return { ...parts, store: new StorageGroup({ ...parts, random: new SeededRandom(2) }) };
}

/** The same files, migrated and mounted. */
export function activated(old: World): World {
  return { ...old, store: mountStore({ ...old, random: new SeededRandom(3) }) };
}

export const without =
  (...types: readonly Fact['type'][]) =>
  (fact: Fact): readonly Fact[] =>
    types.includes(fact.type) ? [] : [fact];

/** Large messages as they were recorded before frames. `fact` must come from an `UNCOMPRESSED` store. */
export function inUnframedPieces(fact: Fact, { wholeBytes, pieceBytes }: PieceSizes = PIECE_SIZES): readonly Fact[] {
  const pieces: Fact[] = [];
  const marked = withBytes(fact, ({ bodyId, bytes }) => {
    if (bytes.length <= wholeBytes) return bytes;
    const whole = { type: 'MessagePiece', bodyId, sizeBytes: bytes.length, crc32: crc32(bytes) } as const;
    for (let offset = 0; offset < bytes.length; offset += pieceBytes)
      pieces.push({
        ...whole,
        isFirst: pieces.length === 0,
        offset,
        bytes: bytes.subarray(offset, offset + pieceBytes),
      });
    return CAME_IN_PIECES;
  });
  return [...pieces, marked];
}

/** A delivery as the first release recorded it: without heads, and with its recipients by address. */
export function asFirstRelease(fact: Fact): readonly Fact[] {
  if (fact.type !== 'MessageDelivered') return without('MessagesSaved')(fact);
  const targets = fact.targets.map(({ head: _head, ...rest }) => ({ ...rest, recipient: addressIn(rest.recipient) }));
  return [{ ...fact, targets }];
}
