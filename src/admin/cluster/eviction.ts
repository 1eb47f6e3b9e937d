/**
 * Evicts a host, running or not. Its copies are removed first, so that nothing waits for it, then its vote, then its
 * address. The register records the eviction, in case the host returns. Its ballots and epochs are void from then on,
 * so it can only be added again with an empty folder. Every step may be repeated.
 */
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { isOn } from '../../cluster/copy-name.ts';
import { type Departure, removeCopiesOf, replacementOf } from '../../cluster/placement/node-replacement.ts';
import { setLocation } from '../../cluster/placement/placement-changes.ts';
import { evictNode } from '../../cluster/register/configuration/configuration-changes.ts';
import type { AcceptorPlace } from '../../cluster/register/document-records.ts';
import { isOnOneMachine, isVacant } from '../../cluster/register/failover/witness-log.ts';
import { votesOfNodes, type Witness } from '../../cluster/votes/acceptor-places.ts';
import { type ClusterFacts, gatherFacts, isServing, reachableHosts } from '../cluster-facts.ts';
import {
  changeAll,
  changeVotes,
  type NextWitness,
  nextPlaces,
  nextWitness,
  notifyReachableHosts,
} from '../cluster-nodes.ts';
import type { AcceptorReport, AdminContext } from '../context.ts';
import { descriptionMethods } from '../host-methods.ts';
import { waitingMail } from '../mailflow/waiting-mail.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { replacementLines } from '../placement/place-copies.ts';
import { possibleKeepers, protectionOf } from '../protection/protection.ts';
import { ADD_KEEPER, mustNotNeedHolder, mustNotNeedLog, unprotectedWarning } from '../protection/witness-log-guards.ts';
import { askStrandedAddresses } from './address-checks.ts';
import { nodesOf, WITNESS_MISSING } from './quorum.ts';
import type { WitnessParameters } from './quorum-parameters.ts';

export interface EvictionOptions extends WitnessParameters {
  readonly NoReplacement?: boolean;
}

export interface EvictionPlan {
  readonly host: string;
  readonly facts: ClusterFacts;
  readonly departure: Departure;
  readonly next: NextWitness;
  readonly places: readonly AcceptorPlace[] | undefined;
}

/** Checks that the host can be evicted, and changes nothing. Throws the Problems of the functions below. */
export async function planEviction(
  context: AdminContext,
  host: string,
  options: EvictionOptions = {},
): Promise<EvictionPlan> {
  const acceptors = await context.acceptorReports();
  await mustLeaveFrontEnds(context, host);
  const facts = await gatherFacts(context);
  const servingEpochs = mustBeDispensable(facts, host);
  await mustLeaveAddresses(context, facts, host);
  const withKeeper = storageGroupsOf(facts.document)
    .filter(({ record }) => possibleKeepers(facts, record).some((keeper) => keeper !== host))
    .map(({ name }) => name);
  const departure = { servingEpochs, withKeeper, isReplaced: !options.NoReplacement };
  const next = withoutHost(await nextWitness(context, options, acceptors), host);
  return { host, facts, departure, next, places: await votesWithout(context, host, acceptors, next) };
}

export async function evict(context: AdminContext, plan: EvictionPlan): Promise<void> {
  const { host, facts, departure, next, places } = plan;
  await context.changeRegister((document) => removeCopiesOf(document, host, departure));
  await mustHaveNoCopy(context, host);
  context.reportProgress(`${host} no longer has a copy; its files there are kept`);
  for (const line of replacementLines(facts.document, await context.register(), host)) context.reportProgress(line);
  await changeVotes(context, places);
  await changeAll(context, () => [
    (each) => evictNode(each, host),
    (each) => setLocation(each, host, { site: null, rack: null }),
  ]);
  await forget(context, host, next.named);
  context.reportProgress(`${host} is evicted`);
  for (const line of consequencesOf(plan)) context.reportProgress(line);
}

/** What the eviction means for the protection of mail and for the quorum. */
export function consequencesOf({ host, facts, departure, places }: EvictionPlan): readonly string[] {
  const groups = storageGroupsOf(facts.document);
  const after = removeCopiesOf(facts.document, host, departure) ?? facts.document;
  const exposed = storageGroupsOf(after).filter(
    ({ name, record }) =>
      record.base === undefined &&
      isOnOneMachine(record.inSync) &&
      groups.some((group) => group.name === name && protectionOf(facts, group).isOnTwoMachines === true),
  );
  const vacated = storageGroupsOf(after).filter(
    ({ name, record }) => isVacant(record) && !isVacant(facts.document.storageGroups[name] ?? {}),
  );
  const keeperless = groups.filter(({ record }) => possibleKeepers(facts, record).join() === host);
  const unprotected = keeperless.filter((group) => protectionOf(facts, group).witnessLog === 'Counting');
  return [
    ...exposed.map(
      ({ identity }) => `Warning: all mail in ${identity} is on one machine only until a copy on another is in sync`,
    ),
    ...vacated.map((group) => vacancyWarning(group, host)),
    ...unprotected.map(unprotectedWarning),
    ...(keeperless.length > 0 ? [`Warning: no other host can keep the witness log. ${ADD_KEEPER}`] : []),
    ...(places !== undefined && places.length % 2 === 0 ? [`Warning: ${WITNESS_MISSING}`] : []),
  ];
}

function vacancyWarning({ identity, record }: StorageGroup, host: string): string {
  const isComing = record.wantedCopies !== undefined || !isOnOneMachine(record.copies);
  const next = isComing ? '' : `. New-ClusterToken -Replace ${host} adds one`;
  return `Warning: the witness log keeps the new mail of ${identity} on two machines, but its older mail is on one machine only until a new copy is seeded${next}`;
}

/**
 * A vote that no longer counts may be removed although the rest is an even number, if it is the witness or a node that
 * is being replaced. The others already decide alone, and a new machine can take its name only when that is free.
 * Problem('QuorumInvalid')
 */
async function votesWithout(
  context: AdminContext,
  host: string,
  acceptors: readonly AcceptorReport[],
  next: NextWitness,
): Promise<readonly AcceptorPlace[] | undefined> {
  const nodes = nodesOf(acceptors).filter((node) => node !== host);
  const counts = acceptors.some((vote) => vote.name === host && vote.failure === null);
  const isReplaced = replacementOf(await context.register(), host) !== undefined;
  const isNeeded = counts || (nodesOf(acceptors).includes(host) && !isReplaced);
  if (isNeeded || next.witness !== undefined || nodes.length === 0 || nodes.length % 2 === 1)
    return await nextPlaces(context, acceptors, { leaving: host }, next);
  return votesOfNodes(nodes);
}

function withoutHost(next: NextWitness, host: string): NextWitness {
  const isIt = next.witness !== undefined && 'host' in next.witness && next.witness.host === host;
  return isIt ? { witness: undefined, named: undefined } : next;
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

/** A host that is down serves no address, so nothing is lost by its eviction. Problem('LastAddressHolder') */
async function mustLeaveAddresses(context: AdminContext, facts: ClusterFacts, host: string): Promise<void> {
  if (!reachableHosts(facts).has(host)) return;
  const stranded = (await askStrandedAddresses(context, facts)).find(({ holder }) => holder === host);
  if (stranded !== undefined) throw new Problem('LastAddressHolder', `Cannot evict ${host}: ${stranded.text}.`);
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
