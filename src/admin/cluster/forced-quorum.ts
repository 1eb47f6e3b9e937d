/**
 * Plans a forced quorum: the surviving hosts, their state and the possible loss. A preview changes nothing, and shows
 * the plan that the command then carries out. Otherwise the chosen copies first fetch what the witness logs and
 * the archive have: the forced register fixes the end of each log, releases the witness logs, and begins a new history
 * of the archive.
 */
import { isProblem, Problem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { newestKept } from '../../cluster/etcd/register-memory.ts';
import { MAX_ACCEPTORS } from '../../cluster/limits.ts';
import { forcedRegister, hostsToEvict, type Survivors } from '../../cluster/quorum/forced-register.ts';
import { type ForcedDocument, isJustForced } from '../../cluster/quorum/forced-set.ts';
import type { ArchiveFetch } from '../../cluster/register/archive-record.ts';
import type { AcceptorPlace } from '../../cluster/register/document-records.ts';
import { parseRegisterDocument } from '../../cluster/register/document-schema.ts';
import { member, type RegisterDocument, type WitnessLog } from '../../cluster/register/register-document.ts';
import { votesOfNodes } from '../../cluster/votes/acceptor-places.ts';
import type { AcceptorReport, AdminContext, HostReport } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { askToFetch, describeExpectedLoss, withFetch } from '../storage/archive-fetch.ts';
import { describeMissing } from '../storage/loss.ts';
import { storageMethods } from '../storage-methods.ts';
import { forcedQuorumMethods } from './forced-quorum-methods.ts';

const CANNOT = 'Cannot force the quorum';

export interface ForcePlan {
  readonly document: RegisterDocument;
  /** The forced register that is still to be written. Absent if an interrupted command has already written it. */
  readonly forced?: ForcedDocument;
  /** The node that gets the first vote. */
  readonly node: string;
  /** The surviving hosts that accept commands. */
  readonly hosts: readonly string[];
  /** The final set of votes. */
  readonly places: readonly AcceptorPlace[];
  /** Sentences without a full stop. */
  readonly risks: readonly string[];
  /** What was fetched from the archive, by storage group. */
  readonly fetches: Fetches;
}

type Fetches = ReadonlyMap<string, ArchiveFetch>;

interface SurveyedPlan extends Omit<ForcePlan, 'risks' | 'fetches'> {
  /** Present together with `forced`. */
  readonly survivors?: Survivors;
}

export interface ForceWish {
  readonly isPreview: boolean;
  readonly fromArchive: boolean | undefined;
}

/** Problem('QuorumHolds' | 'NoSurvivingNode' | 'RegisterUnknown' | 'SurvivorUnfit') */
export async function planForcedQuorum(context: AdminContext, wish: ForceWish): Promise<ForcePlan> {
  const found = await surveySurvivors(context);
  const kept = keptLogs(found, await logsOnKeepers(context, found));
  if (!wish.isPreview) await fetchKeptLogs(context, kept);
  const first = wish.isPreview || kept.length === 0 ? found : await surveySurvivors(context);
  const fetches = await fetchOnSurvivors(context, first, wish);
  const { survivors, ...plan } = wish.isPreview || fetches.size === 0 ? first : await surveySurvivors(context);
  if (survivors === undefined)
    return { ...plan, fetches, risks: ['the quorum is forced already, and the other nodes get a vote'] };
  const lossOf = (group: StorageGroup) => describeLoss(group, fetches.get(group.name), wish.isPreview);
  const toFetch = (wish.isPreview ? kept : []).map(
    ({ identity, copy, log }) =>
      `${identity}: ${copy} first fetches the witness log from ${log.keeper}, which may have those changes`,
  );
  return { ...plan, fetches, risks: [...risksOf(survivors, plan.document, lossOf), ...toFetch] };
}

/** By storage group. The survivors' register may be older than these logs, because their nodes were off. */
async function logsOnKeepers(context: AdminContext, { survivors }: SurveyedPlan) {
  if (survivors?.document.keepsWitnessLogs !== true) return new Map<string, WitnessLog>();
  const keepers = context.configuration.hosts.filter(
    ({ name, roles }) => roles.includes('witness') && !survivors.absent.includes(name),
  );
  const logs = keepers.map(async ({ name: keeper }) => {
    const names = await context.askHost(keeper, forcedQuorumMethods.witnessLogs, undefined).catch((error: unknown) => {
      if (!isProblem(error)) throw error;
      context.reportProgress(`Warning: ${keeper} may have a witness log with more mail. ${error.message}`);
      return [];
    });
    return names.map(({ storageGroup, id }) => [storageGroup, { id, keeper }] as const);
  });
  return new Map((await Promise.all(logs)).flat());
}

/** The witness logs on surviving keepers, each with the copy that continues without its writer. */
function keptLogs({ survivors, document: forced }: SurveyedPlan, onKeepers: ReadonlyMap<string, WitnessLog>) {
  return storageGroupsOf(forced).flatMap(({ name: storageGroup, identity, record: { active: copy } }) => {
    const { witnessLog: named, inSync = [] } = member(survivors?.document.storageGroups ?? {}, storageGroup) ?? {};
    const log = onKeepers.get(storageGroup) ?? named;
    if (log === undefined || copy === null || survivors?.absent.includes(log.keeper)) return [];
    return log.id === named?.id && inSync.includes(copy) ? [] : [{ storageGroup, identity, copy, log }];
  });
}

async function fetchKeptLogs(context: AdminContext, kept: ReturnType<typeof keptLogs>): Promise<void> {
  const fetches = kept.map(async ({ identity, ...request }) => {
    context.reportProgress(`${identity}: fetching the witness log from ${request.log.keeper}`);
    await context.askHost(request.copy, storageMethods.fetchWitnessLog, request).catch((error: unknown) => {
      if (!isProblem(error)) throw error;
      context.reportProgress(`Warning: ${identity} continues without the witness log. ${error.message}`);
    });
  });
  await Promise.all(fetches);
}

async function fetchOnSurvivors(
  context: AdminContext,
  { survivors, document: forced }: SurveyedPlan,
  { isPreview, fromArchive }: ForceWish,
): Promise<Fetches> {
  if (survivors === undefined) return new Map();
  const order = { document: survivors.document, isPreview, isQuorumForced: true, fromArchive };
  const fetches = storageGroupsOf(forced).map(async ({ name, record: { active: copy, lossy, sharedStorage } }) => {
    if (copy === null || lossy === undefined || sharedStorage) return [];
    const fetch = await askToFetch(context, { copy, endLsn: lossy.lastKept.lsn }, { ...order, storageGroup: name });
    return fetch === null ? [] : [[name, fetch] as const];
  });
  return new Map((await Promise.all(fetches)).flat());
}

async function surveySurvivors(context: AdminContext): Promise<SurveyedPlan> {
  const [reports, acceptors] = await Promise.all([context.hostReports(), context.acceptorReports()]);
  const alive = reports.filter(({ reachable }) => reachable);
  const hosts = alive.filter(({ roles }) => roles.some((role) => role !== 'witness')).map(({ host }) => host);
  // Sorted, so that two commands at once choose the same node, whose vote refuses the second.
  const nodes = alive.flatMap(({ host, roles }) => (roles.includes('mailbox') ? [host] : [])).sort();
  const surveys = await Promise.all(hosts.map((host) => surveyOf(context, host)));
  const document = newestKept(surveys.flatMap((survey) => survey.document ?? []));
  const incarnation = Math.max(...surveys.map((survey) => survey.incarnation));
  const places = votesOf(nodes, acceptors);
  const withMajority = surveys.find(({ hasMajority }) => hasMajority);
  if (withMajority !== undefined) {
    const node = document?.votes?.places[0]?.name;
    const isUnfinished = isJustForced(incarnation) && places.length > 1;
    if (!isUnfinished || document === undefined || node === undefined) throw quorumHolds(withMajority.host);
    return { document, node, hosts, places };
  }
  const [node] = nodes;
  if (node === undefined) throw noSurvivingNode();
  if (document === undefined) throw registerUnknown(nodes);
  const absent = reports.filter((report) => !report.reachable && !isOnlyFrontEnd(report)).map(({ host }) => host);
  const survivors = { document, incarnation, nodes, absent, copies: surveys.flatMap(({ copies }) => copies) };
  const forced = forcedRegister(survivors);
  return { document: forced, forced, node, hosts, places, survivors };
}

async function surveyOf(context: AdminContext, host: string) {
  try {
    const { document, ...survey } = await context.askHost(host, forcedQuorumMethods.survey, undefined);
    return { ...survey, host, document: document === null ? undefined : parseRegisterDocument(document) };
  } catch (error) {
    if (!isProblem(error)) throw error;
    const state = `${host} does not report its state (${error.message}). Try again, or stop it`;
    throw new Problem('SurvivorUnfit', `${CANNOT}: ${state}. Nothing was changed.`, { cause: error });
  }
}

/** Such a host has no copy, so it can stay. If it returns, it delivers the mail in its queue. */
function isOnlyFrontEnd({ roles }: HostReport): boolean {
  return !roles.includes('mailbox') && roles.some((role) => role !== 'witness');
}

/** Every node votes. With an even number of nodes the witness votes too, if it has survived. */
function votesOf(nodes: readonly string[], acceptors: readonly AcceptorReport[]): readonly AcceptorPlace[] {
  const places = votesOfNodes(nodes.slice(0, MAX_ACCEPTORS));
  const witnesses = acceptors.flatMap(({ kind, name, path, failure }): AcceptorPlace[] => {
    if (failure !== null || places.length % 2 === 1) return [];
    return kind === 'process' ? [{ kind, name }] : kind === 'share' && path !== null ? [{ kind, name, path }] : [];
  });
  return [...places, ...witnesses];
}

function risksOf(
  survivors: Survivors,
  forced: RegisterDocument,
  lossOf: (group: StorageGroup) => string,
): readonly string[] {
  const evicted = hostsToEvict(survivors).join(', ');
  const splitBrain = `${evicted} will be evicted, and must be switched off. Hosts that still run and have a majority keep serving until they reach a survivor (split brain), and what they acknowledge is missing here`;
  const groups = storageGroupsOf(forced);
  const weakened = groups.filter(
    ({ name, record }) => record.mode !== member(survivors.document.storageGroups, name)?.mode,
  );
  return [
    ...(evicted === '' ? [] : [splitBrain]),
    ...groups.map((group) => `${group.identity}: ${lossOf(group)}`),
    ...weakened.map(({ identity }) => `${identity} changes from sync-strict to sync, because one copy is left`),
  ];
}

/** Describes a storage group's possible loss in a forced register, without a full stop. */
export function describeLoss({ record }: StorageGroup, fetch: ArchiveFetch | undefined, isPreview = false): string {
  const { sharedStorage, openedBy = [], copies, lossy, active } = record;
  if (sharedStorage) {
    const unfenced = openedBy.filter((copy) => !copies.includes(copy)).map(hostOf);
    const fencing = `, but it is served only after fencing ${unfenced.join(', ')}`;
    return `nothing on shared storage is lost${unfenced.length === 0 ? '' : fencing}`;
  }
  if (active === null || lossy === undefined)
    return `no usable copy survives, so it is not served until its files are restored on ${copies.join(' or ')}`;
  const missing = isPreview
    ? describeExpectedLoss(lossy, fetch ?? null)
    : withFetch(describeMissing(lossy), fetch, 'after');
  return `acknowledged mail may be lost. On ${lossy.to}, ${missing}`;
}

function quorumHolds(host: string): Problem {
  return new Problem(
    'QuorumHolds',
    `${CANNOT}: ${host} can reach a majority of the votes, so forcing is not needed. Test-ReplicationHealth shows what is missing, and Remove-ClusterNode evicts a lost host.`,
  );
}

function noSurvivingNode(): Problem {
  return new Problem(
    'NoSurvivingNode',
    `${CANNOT}: no host with the role mailbox answers. Start one; if none is left, use holdfast restore-cluster.`,
  );
}

function registerUnknown(nodes: readonly string[]): Problem {
  return new Problem(
    'RegisterUnknown',
    `${CANNOT}: the register is not stored on ${nodes.join(', ')}. Start another node; if none is left, use holdfast restore-cluster.`,
  );
}
