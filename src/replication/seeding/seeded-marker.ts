/** The marker file of a copy that was just seeded: it has a database, but no log yet. */
import { decodeCheckedJson } from '../../base/checked-json.ts';
import { Problem } from '../../base/problem.ts';
import type { Disk } from '../../log/disk.ts';

export const SEEDED_FILE = 'seeded.json';

/** The signature of the database's log stream; undefined without the marker. Problem('SeedDamaged') */
export async function seededSignature(disk: Disk): Promise<Buffer | undefined> {
  const size = await disk.size(SEEDED_FILE);
  if (size === undefined) return undefined;
  const signature = decodeCheckedJson(await disk.read(SEEDED_FILE, 0, size))?.['signature'];
  if (typeof signature === 'string') return Buffer.from(signature, 'hex');
  throw new Problem(
    'SeedDamaged',
    `Cannot open this copy: ${SEEDED_FILE} is damaged. Reseed this copy with Update-StorageGroupCopy.`,
  );
}
