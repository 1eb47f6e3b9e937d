/** The source side of a seed: a copy of the database in `snapshots/`, plus fixed prefixes of the packs. */
import { linkSync } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Problem } from '../../../base/problem.ts';
import type { SeedSnapshot, SnapshotManifest } from '../../../replication/seeding/seed-manifest.ts';
import type { Snapshot } from '../../../store/snapshot.ts';
import { diskProblem } from '../disk-problem.ts';
import { makeFolder, removeFolder } from '../folders.ts';

const SNAPSHOTS = 'snapshots';
export const DATABASE_NAME = 'database.sqlite';
const PACKS = 'packs';

/** Problem('DiskFull' | 'DiskFailed' | ...) */
export function freshSnapshotPath(root: string): string {
  const folder = join(root, SNAPSHOTS);
  try {
    makeFolder(folder);
  } catch (error) {
    throw diskProblem(error, `make the folder ${SNAPSHOTS}`);
  }
  return join(folder, `${process.hrtime.bigint()}.sqlite`);
}

/**
 * Opens a snapshot of the active copy in `root`, whose database was copied to `copy`. The packs are hard-linked first,
 * so that a pack that is deleted meanwhile stays readable.
 */
export async function openSnapshot(
  root: string,
  copy: string,
  snapshot: Snapshot,
  signature: string,
): Promise<SeedSnapshot> {
  const packPath = (pack: number): string => `${PACKS}/${String(pack).padStart(8, '0')}.pack`;
  const held = `${copy}.held`;
  holdPacks(
    root,
    held,
    snapshot.packs.map(({ pack }) => packPath(pack)),
  );
  const name = join(SNAPSHOTS, basename(copy));
  const { database, sizeBytes } = await openDatabase(copy, name);
  const manifest: SnapshotManifest = {
    lsn: snapshot.lsn,
    signature,
    files: [
      { name: DATABASE_NAME, sizeBytes },
      ...snapshot.packs.map(({ pack, length }) => ({ name: packPath(pack), sizeBytes: length })),
    ],
  };
  return {
    manifest,
    read: async (file, position, length) => {
      try {
        if (file === DATABASE_NAME) return await readExactly(database, position, length);
        return await readFile(join(held, file), position, length);
      } catch (error) {
        throw diskProblem(error, `read ${file} of the snapshot ${name}`);
      }
    },
    release: async () => {
      try {
        await database.close();
        await rm(copy, { force: true });
        await rm(held, { recursive: true, force: true });
      } catch (error) {
        throw diskProblem(error, `remove the snapshot ${name}`);
      }
    },
  };
}

/** Closes the file on failure, because a handle that is left to the garbage collector ends the process. */
async function openDatabase(path: string, name: string): Promise<{ database: FileHandle; sizeBytes: number }> {
  let database: FileHandle | undefined;
  try {
    database = await open(path, 'r');
    return { database, sizeBytes: (await database.stat()).size };
  } catch (error) {
    await database?.close();
    throw diskProblem(error, `open the snapshot ${name}`);
  }
}

function holdPacks(root: string, held: string, names: readonly string[]): void {
  try {
    makeFolder(join(held, PACKS));
    for (const name of names) linkSync(join(root, name), join(held, name));
  } catch (error) {
    throw diskProblem(error, `hold the packs of the snapshot ${join(SNAPSHOTS, basename(held))}`);
  }
}

async function readFile(path: string, position: number, length: number): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    return await readExactly(file, position, length);
  } finally {
    await file.close();
  }
}

async function readExactly(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length);
  for (let filled = 0; filled < length;) {
    const { bytesRead } = await file.read(bytes, filled, length - filled, position + filled);
    if (bytesRead === 0) throw new Problem('SeedDamaged', 'Cannot read a seed: a file is shorter than it was');
    filled += bytesRead;
  }
  return bytes;
}

/** Removes the snapshots that an earlier process left. */
export function forgetSnapshots(root: string): void {
  removeFolder(join(root, SNAPSHOTS));
}
