/**
 * Stop-NodeMaintenance: returns a node to service and moves its storage groups back. It waits for the copies to catch
 * up, so a script can continue with the next node. The mark is removed only after that wait, because it holds the list
 * of what moves back, which an interrupted command would lose.
 */
import { z } from 'zod';
import { temporaryProblem } from '../../../base/problem.ts';
import { addressOwners } from '../../../cluster/addresses/address-owners.ts';
import { sharesOf } from '../../../cluster/addresses/address-shares.ts';
import { returnDelayMs } from '../../../cluster/addresses/spread-holder.ts';
import { isOn } from '../../../cluster/copy-name.ts';
import type { ActiveMove } from '../../../cluster/placement/active-spread.ts';
import { endMaintenance, maintenanceOf } from '../../../cluster/register/configuration/node-maintenance.ts';
import { isWanted, member, type RegisterDocument } from '../../../cluster/register/register-document.ts';
import { type ClusterFacts, copyStatusAt, gatherFacts } from '../../cluster-facts.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { shownNameOf, storageGroupsOf } from '../../objects.ts';
import { printSeconds } from '../../parameters/quantities.ts';
import { name } from '../../parameters/schemas.ts';
import { movableGroups, moveActiveCopies, moveColumns } from '../active-moves.ts';
import { nodeCalled } from '../nodes-in-maintenance.ts';

/** A copy in any other state is catching up, or will be once its process has started. */
const SETTLED: ReadonlySet<string> = new Set(['Healthy', 'Suspended', 'Failed', 'NotSupported', 'Disabled']);

export const stopNodeMaintenance = declareCommand({
  name: 'Stop-NodeMaintenance',
  synopsis: 'Returns a node to service after maintenance.',
  description:
    'Waits up to 30 seconds for the node to respond, and as long again for its copies to catch up. Then the storage groups that were active on it before Start-NodeMaintenance move back, and its spread floating addresses return. A storage group whose copy is not Healthy by then stays where it is, with a warning. A node that will not return is evicted with Remove-ClusterNode instead.',
  parameters: () => z.strictObject({ Identity: name('The node.') }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity }) => `End the maintenance of ${identity}, and move its storage groups back`,
  },
  columns: moveColumns,
  examples: [{ line: 'Stop-NodeMaintenance mbx01-node3', what: 'Brings the node back.' }],
  handler: async (context, { Identity: identity }) => {
    const host = nodeCalled(context, identity);
    const mark = maintenanceOf(await context.register(), host);
    if (mark === undefined) {
      context.reportProgress(`${host} is not in maintenance`);
      return [];
    }
    await untilCaughtUp(context, host);
    await context.changeRegister((document) => endMaintenance(document, host));
    const { rows, failure } = await moveActiveCopies(context, (facts) => planReturn(facts, host, mark.served));
    if (failure !== undefined) context.reportProgress(`Warning: ${failure.message}`);
    warnOfThoseAway(context, await gatherFacts(context), host, mark.served);
    await untilAddressesReturn(context, host);
    context.reportProgress(`${host} is in service`);
    return rows;
  },
});

/** Problem('NodeDown') */
async function untilCaughtUp(context: AdminContext, host: string): Promise<void> {
  if (!(await context.untilHostAnswers(host))) {
    throw temporaryProblem(
      'NodeDown',
      `Cannot end the maintenance of ${host}: it does not answer. Start it, or evict it with Remove-ClusterNode.`,
    );
  }
  if (await context.untilFacts((facts) => catchingUp(facts, host).length === 0)) return;
  const behind = catchingUp(await gatherFacts(context), host);
  if (behind.length > 0)
    context.reportProgress(
      `Warning: ${host} is still catching up with ${behind.join(', ')}. See Get-StorageGroupCopyStatus`,
    );
}

/** The node takes its spread addresses back by itself. One that a fault has moved takes too long to wait for. */
async function untilAddressesReturn(context: AdminContext, host: string): Promise<void> {
  const away = (document: RegisterDocument) =>
    addressOwners(document).flatMap(([, owner]) =>
      sharesOf(owner).filter(({ home, holder }) => home === host && holder !== host),
    );
  if (away(await context.register()).length === 0) return;
  await context.untilFacts(({ document }) => away(document).every(({ faults }) => faults !== undefined));
  for (const share of away(await context.register())) {
    const when = `when ${host} has been healthy for ${printSeconds(returnDelayMs(share))}`;
    context.reportProgress(`Warning: not back yet: ${share.addresses.join(', ')}. That happens ${when}`);
  }
}

function catchingUp(facts: ClusterFacts, host: string): readonly string[] {
  const isBehind = (group: string, copy: string): boolean =>
    isOn(copy, host) && !SETTLED.has(copyStatusAt(facts, group, copy));
  return storageGroupsOf(facts.document)
    .filter((group) => isWanted(facts.document, group.name))
    .filter((group) => group.record.copies.some((copy) => copy !== group.record.active && isBehind(group.name, copy)))
    .map(({ shownName }) => shownName);
}

function planReturn(facts: ClusterFacts, host: string, served: readonly string[]): readonly ActiveMove[] {
  return movableGroups(facts)
    .filter((group) => served.includes(group.name) && group.heirs.includes(host))
    .map((group) => ({ storageGroup: group.name, from: group.active, to: host }));
}

/**
 * Warns about storage groups that have not moved back, unless they or their copy on this node were removed meanwhile.
 */
function warnOfThoseAway(
  context: AdminContext,
  { document }: ClusterFacts,
  host: string,
  served: readonly string[],
): void {
  const away = served.filter((each) => {
    const group = member(document.storageGroups, each);
    return group?.copies.includes(host) === true && !isOn(group.active, host);
  });
  if (away.length === 0) return;
  const names = away.map((each) => shownNameOf(document, each)).join(', ');
  context.reportProgress(
    `Warning: not moved back: ${names}. Optimize-Cluster spreads active copies when all are Healthy`,
  );
}
