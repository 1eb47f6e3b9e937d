/**
 * A pack keeps the bytes of messages that are gone, and nobody repairs those. So what a PackCheck finds counts only if
 * it is in a body that the database still refers to; otherwise one bit in a deleted message would refuse every base.
 */

import { present } from '../../base/assert.ts';
import { isProblem } from '../../base/problem.ts';
import type { Database } from '../../store/database/database.ts';
import { checkBodies } from '../../store/maintenance/check-bodies.ts';
import { PACK_FOLDER, packNumber } from '../../store/maintenance/pack-name.ts';
import type { SeedFile } from '../seeding/seed-manifest.ts';

export interface CheckedPack extends SeedFile {
  /** Within its size. */
  readonly read: (position: number, length: number) => Promise<Buffer>;
  /** Then a body that ends beyond its size came later, and is not one that was cut off. */
  readonly mayHaveGrown: (pack: number) => boolean;
}

/**
 * Throws `error` again, unless it is a PackCheck's and every body in `pack` that the database refers to is whole.
 * The database may be later than the pack. It is gone through in turns.
 */
export async function rethrowUnlessHarmless(
  error: unknown,
  { name, sizeBytes, read, mayHaveGrown }: CheckedPack,
  {
    connection,
    yieldTurn,
  }: { readonly connection: () => Database['connection']; readonly yieldTurn: () => Promise<void> },
): Promise<void> {
  if (!isProblem(error, 'BackupSourceDamaged')) throw error;
  const pack = present(packNumber(name.slice(PACK_FOLDER.length + 1)), 'Only packs are checked');
  const disk = {
    read: async (_name: string, position: number, length: number): Promise<Buffer> =>
      position < sizeBytes ? await read(position, Math.min(length, sizeBytes - position)) : Buffer.alloc(0),
  };
  for (let afterBodyId: number | undefined = 0; afterBodyId !== undefined; await yieldTurn()) {
    const check: Awaited<ReturnType<typeof checkBodies>> = await checkBodies(connection(), disk, {
      pack,
      afterBodyId,
      limit: 0,
    });
    if (check.findings.some(({ toByte }) => toByte <= sizeBytes || !mayHaveGrown(pack))) throw error;
    afterBodyId = check.lastBodyId;
  }
}
