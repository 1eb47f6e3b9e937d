/**
 * The active copy brings its schema up to the cluster's format level (store/database/migrations.ts). A level holds for
 * a whole epoch, so this is due at an activation: after Set-ClusterVersion, in a new storage group, after a restore.
 */
import { isProblem } from '../../base/problem.ts';
import type { StorageGroup } from '../../store/storage-group.ts';

/** What the journal does not admit just now is tried again before the next commit of the database. */
export async function migrate(store: Pick<StorageGroup, 'migrate'>): Promise<void> {
  try {
    await store.migrate();
  } catch (error) {
    if (!isProblem(error) || !error.temporary) throw error;
  }
}
