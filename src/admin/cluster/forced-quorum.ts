/**
 * Plans a forced quorum: the surviving hosts, their state and the possible loss. Planning changes nothing, so -WhatIf
 * and the confirmation show the same plan that the command then carries out.
 */
import { isProblem, Problem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { newestKept } from '../../cluster/etcd/register-memory.ts';
import { MAX_ACCEPTORS } from '../../cluster/limits.ts';
import { forcedRegister, hostsToEvict, type Survivors } from '../../cluster/quorum/forced-register.ts';
import { type ForcedDocument, isJustForced } from '../../cluster/quorum/forced-set.ts';
import { member, parseRegisterDocument, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { type AcceptorPlace, votesOfNodes } from '../../cluster/votes/acceptor-places.ts';
import type { AcceptorReport, AdminContext, HostReport } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { describeMissing } from '../storage/loss.ts';
import { forcedQuorumMethods } from './forced-quorum-methods.ts';

const CANNOT = 'Cannot force the quorum';

export interface ForcePlan {
  readonly document: RegisterDocument;
  /** The same, to be written. Absent: an interrupted command has written it. */
  readonly forced?: ForcedDocument;
  /** The node that gets the first vote. */
  readonly node: string;
  /** The surviving hosts that accept commands. */
  readonly hosts: readonly string[];
  /** The votes in the end. */
  readonly places: readonly AcceptorPlace[];
  /** Sentences without a full stop. */
  readonly risks: readonly string[];
}

/** Problem('QuorumHolds' | 'NoSurvivingNode' | 'RegisterUnknown' | 'SurvivorUnfit') */
export async function planForcedQuorum(context: AdminContext): Promise<ForcePlan> {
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
    return { document, node, hosts, places, risks: ['the quorum is forced already, and the other nodes get a vote'] };
  }
  const [node] = nodes;
  if (node === undefined) throw noSurvivingNode();
  if (document === undefined) throw registerUnknown(nodes);
  const absent = reports.filter((report) => !report.reachable && !isOnlyFrontEnd(report)).map(({ host }) => host);
  const survivors = { document, incarnation, nodes, absent, copies: surveys.flatMap(({ copies }) => copies) };
  const forced = forcedRegister(survivors);
  return { document: forced, forced, node, hosts, places, risks: risksOf(survivors, forced) };
}

async function surveyOf(context: AdminContext, host: string) {
  try {
    const { document, ...survey } = await context.askHost(host, forcedQuorumMethods.survey, undefined);
    return { ...survey, host, document: document === null ? undefined : parseRegisterDocument(document) };
  } catch (error) {
    if (!isProblem(error)) throw error;
    const state =
      error.code === 'UnknownMethod'
        ? `${host} runs an earlier version. Update it, or stop it`
        : `${host} does not report its state (${error.message}). Try again, or stop it`;
    throw new Problem('SurvivorUnfit', `${CANNOT}: ${state}. Nothing was changed.`, { cause: error });
  }
}

/** Such a host has no copy, so it can stay. If it returns, it delivers the mail in its queue. */
function isOnlyFrontEnd({ roles }: HostReport): boolean {
  return !roles.includes('mailbox') && roles.some((role) => role !== 'witness');
}

/** Every node, and beside an even number of them the witness, if that has survived too. */
function votesOf(nodes: readonly string[], acceptors: readonly AcceptorReport[]): readonly AcceptorPlace[] {
  const places = votesOfNodes(nodes.slice(0, MAX_ACCEPTORS));
  const witnesses = acceptors.flatMap(({ kind, name, path, failure }): AcceptorPlace[] => {
    if (failure !== null || places.length % 2 === 1) return [];
    return kind === 'process' ? [{ kind, name }] : kind === 'share' && path !== null ? [{ kind, name, path }] : [];
  });
  return [...places, ...witnesses];
}

function risksOf(survivors: Survivors, forced: RegisterDocument): readonly string[] {
  const evicted = hostsToEvict(survivors).join(', ');
  const splitBrain = `${evicted} will be evicted, and must be switched off. Hosts that still run and have a majority keep serving until they reach a survivor (split brain), and what they acknowledge is missing here`;
  const groups = storageGroupsOf(forced);
  const weakened = groups.filter(
    ({ name, record }) => record.mode !== member(survivors.document.storageGroups, name)?.mode,
  );
  return [
    ...(evicted === '' ? [] : [splitBrain]),
    ...groups.map((group) => `${group.identity}: ${describeLoss(group)}`),
    ...weakened.map(({ identity }) => `${identity} changes from sync-strict to sync, because one copy is left`),
  ];
}

/** Describes a storage group's possible loss in a forced register, without a full stop. */
export function describeLoss({ record }: StorageGroup): string {
  const { sharedStorage, openedBy = [], copies, lossy, active } = record;
  if (sharedStorage) {
    const unfenced = openedBy.filter((copy) => !copies.includes(copy)).map(hostOf);
    const fencing = `, but it is served only after fencing ${unfenced.join(', ')}`;
    return `nothing on shared storage is lost${unfenced.length === 0 ? '' : fencing}`;
  }
  if (active === null || lossy === undefined)
    return `no usable copy survives, so it is not served until its files are restored on ${copies.join(' or ')}`;
  return `acknowledged mail may be lost. On ${lossy.to}, ${describeMissing(lossy)}`;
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
