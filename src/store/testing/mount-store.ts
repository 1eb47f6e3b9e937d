/** Mounts a storage group without replication. Like an activation (replication/epoch-start.ts), it migrates first. */
import { Applier } from '../apply.ts';
import { planMigrations } from '../database/migrations.ts';
import { encodeFact } from '../facts.ts';
import { Queries } from '../queries.ts';
import { StorageGroup, type StorageGroupOptions } from '../storage-group.ts';
import { MemoryJournal } from './memory-journal.ts';

export function mountStore(options: StorageGroupOptions): StorageGroup {
  const { database, packs, journal } = options;
  const applier = new Applier(database, packs, new Queries(database));
  for (const fact of planMigrations(database.schemaVersion, journal.formatLevel ?? 1)) {
    const { kind, payload } = encodeFact(fact);
    applier.apply({ lsn: journal.nextLsn(), kind, payload });
    journal.append(kind, payload);
    if (journal instanceof MemoryJournal) journal.commit();
  }
  return new StorageGroup(options);
}
