/** How a storage group stands in the archive. Only its active copy knows of bases and drills, so its word counts. */
import type { ArchiveFacts } from '../../replication/archive/archive-facts.ts';
import { type ClusterFacts, reportOf } from '../cluster-facts.ts';
import type { StorageGroup } from '../objects.ts';

/** Undefined: there is no archive, or the active copy does not answer, or it has not heard of this history yet. */
export function archiveFactsOf(facts: ClusterFacts, { name, record }: StorageGroup): ArchiveFacts | undefined {
  const told = record.active === null ? undefined : reportOf(facts, name, record.active)?.upkeep?.archive;
  return told && told.history === facts.document.archive?.history ? told : undefined;
}
