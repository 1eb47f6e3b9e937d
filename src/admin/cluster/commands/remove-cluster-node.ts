/**
 * Remove-ClusterNode: evicts a host, running or not. Its copies are removed first, so that nothing waits for it, then
 * its vote, then its address. The register records the eviction, in case the host returns. Its ballots and epochs are
 * void from then on, so it can only be added again with an empty folder.
 */
import { z } from 'zod';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { isOn } from '../../../cluster/copy-name.ts';
import { setLocation } from '../../../cluster/placement/placement-changes.ts';
import { keepCopies } from '../../../cluster/placement/wanted-copies.ts';
import { evictNode, removeCopy, removeMachine } from '../../../cluster/register/configuration/configuration-changes.ts';
import { votesOfNodes, type Witness } from '../../../cluster/votes/acceptor-places.ts';
import { type ClusterFacts, gatherFacts, isServing } from '../../cluster-facts.ts';
import {
  changeAll,
  changeVotes,
  type NextWitness,
  nextPlaces,
  nextWitness,
  notifyReachableHosts,
} from '../../cluster-nodes.ts';
import { declareCommand } from '../../command.ts';
import type { AcceptorReport, AdminContext } from '../../context.ts';
import { descriptionMethods } from '../../host-methods.ts';
import { waitingMail } from '../../mailflow/waiting-mail.ts';
import { hostNotFound, sameName, storageGroupsOf } from '../../objects.ts';
import { flag, force, name } from '../../parameters/schemas.ts';
import { replacementLines } from '../../placement/place-copies.ts';
import { possibleKeepers, protectionOf } from '../../protection/protection.ts';
import {
  ADD_KEEPER,
  isLastHolder,
  mustNotNeedHolder,
  mustNotNeedLog,
  unprotectedWarning,
  uselessLogWarning,
} from '../../protection/witness-log-guards.ts';
import { nodesOf, WITNESS_MISSING } from '../quorum.ts';
import { witnessParameters } from '../quorum-parameters.ts';

export const removeClusterNode = declareCommand({
  name: 'Remove-ClusterNode',
  synopsis: 'Evicts a host from the cluster.',
  description:
    "Removes the node's copies, then its vote, then its entry in every holdfast.yaml, without downtime; the node itself may be down. Its copies are replaced in the background, where another node has no copy of that storage group yet. If an even number of nodes remains, a witness votes again: the configured one, -WitnessShare or -WitnessHost. A witness whose vote no longer counts can be evicted without naming another. You cannot evict an active node, one with the last in-sync copy, or the last front end for users or mail. While a storage group has no active copy, you also cannot evict the keeper of its witness log, or a node that could take over with that log. No files are deleted on it; its service stops and will not start on that folder again. A node that is down finds out when it returns. If the command is interrupted, run it again.",
  parameters: () =>
    z.strictObject({
      Identity: name('The name of the host.'),
      ...witnessParameters,
      NoReplacement: flag('Its copies are not replaced on other nodes.'),
      Force: force,
    }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Evict ${identity} from the cluster` },
  examples: [
    { line: 'Remove-ClusterNode mbx01-node2', what: 'Evicts a node, for example after losing its disk.' },
    {
      line: 'Remove-ClusterNode mbx01-node3 -WitnessShare /mnt/witness',
      what: 'Goes back from three nodes to two and a share.',
    },
  ],
  handler: async (context, parameters) => {
    const acceptors = await context.acceptorReports();
    const host = hostCalled(context, acceptors, parameters.Identity);
    await mustLeaveFrontEnds(context, host);
    const facts = await gatherFacts(context);
    const serving = mustBeDispensable(facts, host);
    const next = withoutHost(await nextWitness(context, parameters, acceptors), host);
    const before = await context.register();
    const places = votesWithout(host, acceptors, next);
    await changeAll(context, (document) => [
      ...Object.entries(document.storageGroups).flatMap(([group, { copies }]) =>
        copies
          .filter((copy) => isOn(copy, host))
          .map((copy) => (each: typeof document) => removeCopy(each, group, copy, serving.get(group))),
      ),
      ...Object.keys(document.clusteredMailboxServers).map(
        (server) => (each: typeof document) => removeMachine(each, server, host),
      ),
      (each) => keepCopies(each, document, !parameters.NoReplacement),
    ]);
    await mustHaveNoCopy(context, host);
    context.reportProgress(`${host} no longer has a copy; its files there are kept`);
    for (const line of replacementLines(before, await context.register(), host)) context.reportProgress(line);
    await changeVotes(context, places);
    await changeAll(context, () => [
      (each) => evictNode(each, host),
      (each) => setLocation(each, host, { site: null, rack: null }),
    ]);
    await forget(context, host, next.named);
    context.reportProgress(`${host} is evicted`);
    for (const line of witnessLogWarnings(facts, host)) context.reportProgress(line);
    if (places !== undefined && places.length % 2 === 0) context.reportProgress(`Warning: ${WITNESS_MISSING}`);
  },
});

/**
 * A witness whose vote no longer counts may be removed without a successor: the nodes already decide alone, and its
 * reinstalled machine can join only when the name is free. Problem('QuorumInvalid')
 */
function votesWithout(host: string, acceptors: readonly AcceptorReport[], next: NextWitness) {
  const nodes = nodesOf(acceptors);
  const isNeeded = nodes.includes(host) || acceptors.some((vote) => vote.name === host && vote.failure === null);
  if (isNeeded || next.witness !== undefined || nodes.length === 0 || nodes.length % 2 === 1)
    return nextPlaces(acceptors, (all) => all.filter((node) => node !== host), next);
  return votesOfNodes(nodes);
}

function withoutHost(next: NextWitness, host: string): NextWitness {
  const isIt = next.witness !== undefined && 'host' in next.witness && next.witness.host === host;
  return isIt ? { witness: undefined, named: undefined } : next;
}

/** Problem('HostNotFound') */
function hostCalled(context: AdminContext, acceptors: readonly AcceptorReport[], identity: string): string {
  const { hosts } = context.configuration;
  const voting = acceptors.filter(({ kind }) => kind === 'host').map((each) => each.name);
  const names = [...new Set([...hosts.map((host) => host.name), ...voting])];
  const found = sameName(names, identity);
  if (found !== undefined) return found;
  throw hostNotFound(identity, names);
}

/** Problem('LastDoor' | 'MailWaits') */
async function mustLeaveFrontEnds(context: AdminContext, host: string): Promise<void> {
  const { hosts } = context.configuration;
  const roles = hosts.find(({ name: each }) => each === host)?.roles ?? [];
  for (const role of ['hub', 'access'] as const) {
    if (!roles.includes(role) || hosts.some((other) => other.name !== host && other.roles.includes(role))) continue;
    const what = role === 'hub' ? 'mail comes in' : 'users connect';
    throw new Problem(
      'LastDoor',
      `Cannot evict ${host}: it is the only host through which ${what}. Add another one first.`,
    );
  }
  const waiting = (await waitingMail(context)).filter(({ Identity }) => String(Identity).startsWith(`${host}\\`));
  if (waiting.length === 0) return;
  throw temporaryProblem(
    'MailWaits',
    `Cannot evict ${host}: it has queued mail. Wait until Get-Queue shows none there, or stop the host: another hub then delivers the mail of which it has a copy.`,
  );
}

/**
 * Checks that the host can be evicted, and returns the epoch under which each storage group is served.
 * Problem('NodeServes' | 'LastGoodCopy' | 'WitnessLogNeeded')
 */
function mustBeDispensable(facts: ClusterFacts, host: string): ReadonlyMap<string, number> {
  const cannot = `Cannot evict ${host}`;
  mustNotNeedLog(cannot, facts, facts.document, ({ record }) => record.witnessLog?.keeper === host);
  const serving = new Map<string, number>();
  for (const group of storageGroupsOf(facts.document)) {
    const { active, inSync, epoch } = group.record;
    if (isServing(facts, group)) serving.set(group.name, epoch);
    if (isOn(active, host)) {
      throw new Problem(
        'NodeServes',
        `Cannot evict ${host}: it has the active copy of ${group.identity}. Move-ClusteredMailboxServer moves it to another node; if ${host} is dead, wait until another one has taken over.`,
      );
    }
    if (inSync.some((copy) => isOn(copy, host)) && !serving.has(group.name)) throw lastGoodCopy(host, group.identity);
    for (const copy of group.record.copies) if (isOn(copy, host)) mustNotNeedHolder(cannot, facts, group, copy);
  }
  return serving;
}

/** `facts` are from before the eviction. */
function witnessLogWarnings(facts: ClusterFacts, host: string): readonly string[] {
  const groups = storageGroupsOf(facts.document);
  const keeperless = groups.filter(({ record }) => possibleKeepers(facts, record).join() === host);
  const unprotected = keeperless.filter((group) => protectionOf(facts, group).witnessLog === 'Counting');
  return [
    ...groups.filter((group) => isLastHolder(facts, group, host)).map(uselessLogWarning),
    ...unprotected.map(unprotectedWarning),
    ...(keeperless.length > 0 ? [`Warning: no other host can keep the witness log. ${ADD_KEEPER}.`] : []),
  ];
}

async function mustHaveNoCopy(context: AdminContext, host: string): Promise<void> {
  const left = storageGroupsOf(await context.register()).find(({ record }) =>
    record.copies.some((copy) => isOn(copy, host)),
  );
  if (left !== undefined) throw lastGoodCopy(host, left.identity);
}

function lastGoodCopy(host: string, group: string): Problem {
  return new Problem(
    'LastGoodCopy',
    `Cannot evict ${host}: its copy of ${group} is in sync, and no other in-sync copy is active. Bring another one up first.`,
  );
}

/**
 * Notifies the reachable hosts. The others read the register later, and do no harm until then. The evicted node is
 * notified before the others forget its address, or last if it runs this command.
 */
async function forget(context: AdminContext, host: string, witness: Witness | undefined): Promise<void> {
  const reports = await context.hostReports();
  const isAsked = host === context.hostName;
  const isThere = reports.some((report) => report.host === host && report.reachable);
  if (isThere && !isAsked) await context.askHost(host, descriptionMethods.removeHost, { host });
  const others = reports.map((report) => report.host).filter((name) => name !== host);
  await notifyReachableHosts(context, others, descriptionMethods.removeHost, { host, witness });
  if (isAsked) await context.askHost(host, descriptionMethods.removeHost, { host });
}
