/**
 * The active copy brings its schema up to the cluster's format level (store/database/migrations.ts). A level holds for
 * a whole epoch, so this is due at an activation: after Set-ClusterVersion, in a new storage group, after a restore.
 * What touches every message goes on in turns behind it, and nobody waits for that.
 */
import { isProblem } from '../../base/problem.ts';
import type { StorageGroup } from '../../store/storage-group.ts';

/** What the journal does not admit just now is tried again before the next commit of the database. */
export async function migrate(
  store: Pick<StorageGroup, 'migrate' | 'messageIdentities'>,
  onFatal: (error: unknown) => void,
): Promise<void> {
  await store.migrate().catch(unlessTemporary);
  store.messageIdentities.catchUp().catch(unlessTemporary).catch(onFatal);
}

function unlessTemporary(error: unknown): void {
  if (!isProblem(error) || !error.temporary) throw error;
}
