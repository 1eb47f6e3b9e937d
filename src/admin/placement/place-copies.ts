/** The number of copies in commands: choosing nodes for a new storage group, and copies that are still to be added. */
import { Problem } from '../../base/problem.ts';
import { isOn } from '../../cluster/copy-name.ts';
import { chooseNodes, type NodeChoice } from '../../cluster/placement/choose-nodes.ts';
import { sharedBy } from '../../cluster/placement/measures.ts';
import { replacementOf } from '../../cluster/placement/node-replacement.ts';
import { countedCopies, plannedCopies, spareNodes, unplacedCopies } from '../../cluster/placement/wanted-copies.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { measureCluster } from './measure.ts';

export const MOST_COPIES = 16;

/** The first node gets the active copy. Problem('TooFewNodes') */
export async function nodesForNewGroup(
  context: AdminContext,
  storageGroup: string,
  { count, among }: { readonly count: number; readonly among: readonly string[] },
): Promise<readonly string[]> {
  const cannot = `Cannot create storage group ${storageGroup} with ${count} copies`;
  if (among.length < count) throw tooFewNodes(cannot, among.length);
  const { document, measures } = await measureCluster(context);
  const choice = chooseNodes(document, measures, { count, among, beside: [], sizeBytes: 0 });
  const { nodes } = choice;
  if (nodes.length < count) {
    const next = 'Fix that, or request fewer copies and add the others later with Set-StorageGroup -Copies';
    throw new Problem('TooFewNodes', `${cannot}: ${describeUnfit(choice)}. ${next}.`, { temporary: true });
  }
  const neighbours = nodes.filter((one) => nodes.some((other) => other !== one && sharedBy(document, one, other).rack));
  if (neighbours.length > 0) {
    const state = `each of ${neighbours.join(', ')} shares its rack with another copy`;
    context.reportProgress(`Warning: there are fewer racks with a usable node than copies, so ${state}`);
  }
  return nodes;
}

export function describeUnfit({ unfit }: NodeChoice): string {
  return [...unfit].map(([node, reason]) => `${node} ${reason}`).join(', ');
}

/** For Set-StorageGroup -Copies. Problem('CopyRefused' | 'TooFewNodes') */
export function mustAllowCopies(
  document: RegisterDocument,
  { name, identity, record }: StorageGroup,
  count: number,
): void {
  const cannot = `Cannot give ${identity} ${count} ${count === 1 ? 'copy' : 'copies'}`;
  if (record.sharedStorage)
    throw new Problem(
      'CopyRefused',
      `${cannot}: its files are on shared storage. Enable-StorageGroupCopy adds a host.`,
    );
  const present = countedCopies(record).length;
  if (count < present)
    throw new Problem('CopyRefused', `${cannot}: it has ${present}. Remove one with Disable-StorageGroupCopy.`);
  const possible = present + spareNodes(document, name).length;
  if (count > possible) throw tooFewNodes(cannot, possible);
}

/** Describes what happens to the copies that `host` had in `before`, with one line for each outcome. */
export function replacementLines(before: RegisterDocument, after: RegisterDocument, host: string): readonly string[] {
  const successor = replacementOf(before, host)?.by;
  const fateOf = ({ name, record }: StorageGroup): string => {
    const now = after.storageGroups[name];
    const isReplaced = now !== undefined && unplacedCopies(now) > 0 && plannedCopies(now) >= plannedCopies(record);
    if (!countedCopies(record).includes(host)) return 'Not replaced, as a standby copy';
    if (successor !== undefined) return `Replaced on ${successor}`;
    if (isReplaced) return 'Replaced on other nodes in the background (see Get-StorageGroupCopyStatus)';
    return spareNodes(after, name).length === 0 ? 'Not replaced, as every other node has a copy' : 'Not replaced';
  };
  const lost = storageGroupsOf(before).filter(
    ({ record }) => !record.sharedStorage && record.copies.some((copy) => isOn(copy, host)),
  );
  return [...Map.groupBy(lost, fateOf)].map(
    ([fate, groups]) => `${fate}: ${groups.map(({ identity }) => identity).join(', ')}`,
  );
}

function tooFewNodes(cannot: string, nodes: number): Problem {
  const state = `each needs a node of its own, and there ${nodes === 1 ? 'is only 1' : `are only ${nodes}`}`;
  return new Problem('TooFewNodes', `${cannot}: ${state}. Use fewer copies, or add a node (New-ClusterToken).`);
}
