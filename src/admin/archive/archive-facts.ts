/** How a storage group stands in the archive. Only its active copy knows of bases and drills, so its word counts. */
import type { ArchiveFacts } from '../../replication/archive/archive-facts.ts';
import { type ClusterFacts, reportOf } from '../cluster-facts.ts';
import type { StorageGroup } from '../objects.ts';

/** Undefined: there is no archive, or the copy does not answer, or it has not heard of this history yet. */
export function archiveFactsOf(
  facts: ClusterFacts,
  { name, record }: StorageGroup,
  copy = record.active,
): ArchiveFacts | undefined {
  const told = copy === null ? undefined : reportOf(facts, name, copy)?.upkeep?.archive;
  return told && told.history === facts.document.archive?.history ? told : undefined;
}
