/** Compares the fetched storage groups, and leaves a note in each that has a mailbox too many or too few. */
import { FileSystemDisk } from '../../platform/disk/disk.ts';
import { noteMoveRepairs } from '../../replication/maintenance/move-repairs.ts';
import { findMoveRepairs, type MoveRepair, mailboxStates } from '../../store/moves/interrupted-moves.ts';
import { Queries } from '../../store/queries.ts';
import { inDatabase } from '../../transfer/restore/replay-copy.ts';
import type { FetchedGroup } from './restore-source.ts';

/** `describedMs`: a storage group that is not among `groups` did not exist then. */
export async function noteTornMoves(
  groups: ReadonlyMap<string, FetchedGroup>,
  placeOf: (storageGroup: string) => string,
  describedMs: number,
): Promise<readonly MoveRepair[]> {
  const fetched = [...groups].flatMap(([name, { signature }]) => (signature === undefined ? [] : { name, signature }));
  const states = fetched.flatMap(({ name, signature }) =>
    inDatabase(placeOf(name), signature, (database) => mailboxStates(new Queries(database), name)),
  );
  const repairs = findMoveRepairs(states, (name) => groups.get(name)?.reachedMs ?? describedMs);
  for (const { name } of fetched) {
    const own = repairs.filter(({ storageGroup }) => storageGroup === name);
    await noteMoveRepairs(new FileSystemDisk(placeOf(name)), own);
  }
  return repairs;
}
