/** A storage group's archive status. It comes from the active copy, which alone knows of bases and drills. */
import type { ArchiveFacts } from '../../replication/archive/archive-facts.ts';
import { type ClusterFacts, reportOf } from '../cluster-facts.ts';
import type { StorageGroup } from '../objects.ts';

/** Undefined without an archive, or if the copy does not respond or does not know this history yet. */
export function archiveFactsOf(
  facts: ClusterFacts,
  { name, record }: StorageGroup,
  copy = record.active,
): ArchiveFacts | undefined {
  const told = copy === null ? undefined : reportOf(facts, name, copy)?.upkeep?.archive;
  return told && told.history === facts.document.archive?.history ? told : undefined;
}
