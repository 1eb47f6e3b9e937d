/**
 * Judges what would happen if a node were switched off now, in addition to the nodes that are in maintenance or down.
 * What would stop mail is an objection, which no flag overrides. What only weakens the cluster is a risk, which an
 * administrator may accept. A pair without a witness log always has a risk, so its scripts always accept; that must
 * not let them stop both nodes.
 */

import { abbreviatedList } from '../../base/problem.ts';
import { type AddressObstacles, strandedAddresses } from '../addresses/stranded-addresses.ts';
import { hostOf, isOn } from '../copy-name.ts';
import type { SummaryCopyStatus } from '../copy-status.ts';
import type { ServedGroup } from '../placement/active-spread.ts';
import { isInMaintenance } from '../register/configuration/node-maintenance.ts';
import { isOnOneMachine } from '../register/failover/witness-log.ts';
import {
  activatesItself,
  isWanted,
  member,
  type RegisterDocument,
  type StorageGroupRecord,
  traitsOf,
} from '../register/register-document.ts';

export interface CopyAvailability {
  readonly document: RegisterDocument;
  /** The hosts that respond. */
  readonly reachable: ReadonlySet<string>;
  readonly statusOf: (storageGroup: string, copy: string) => SummaryCopyStatus;
}

export interface MaintenanceFacts extends CopyAvailability {
  readonly host: string;
  /** `host` is the host that has the vote; undefined for a share, a disk or etcd. */
  readonly votes: readonly { readonly host: string | undefined; readonly counts: boolean }[];
  readonly hosts: readonly { readonly host: string; readonly roles: readonly string[] }[];
  /** The messages that the node's hub has accepted and not yet delivered, and that are on no other disk. */
  readonly exposedMessages: number;
  /** The host that keeps a storage group's witness log, or would. Undefined if there is none. */
  readonly keeperOf: (storageGroup: string) => Keeper | undefined;
  readonly addressObstacleOf: AddressObstacles;
}

export interface Keeper {
  readonly host: string;
  /** Why the keeper cannot be relied on. */
  readonly fault: string | undefined;
  /** A text about the keeper's free space, which is printed after its name. */
  readonly roomNote: string;
}

export interface MaintenanceVerdict {
  readonly objections: readonly string[];
  readonly risks: readonly string[];
  /** Texts that say where new mail is kept while the node is off, if that is no risk. */
  readonly notes: readonly string[];
}

const MOST_NAMED = 5;

export function judgeMaintenance(facts: MaintenanceFacts): MaintenanceVerdict {
  const { document, host, exposedMessages } = facts;
  const fates = Map.groupBy(Object.entries(document.storageGroups), ([name, group]) => fateOf(facts, name, group));
  // Storage groups share a line if its words differ only in their names.
  const told = (fate: Fate, words: (names: string, keeper: Keeper | undefined) => string): readonly string[] =>
    [...Map.groupBy(fates.get(fate) ?? [], ([name]) => words('', facts.keeperOf(name))).values()].map((alike) => {
      const names = alike.map(([name, { renamedTo }]) => renamedTo ?? name);
      return words(abbreviatedList(names, MOST_NAMED), facts.keeperOf(alike[0]?.[0] ?? ''));
    });
  const newMail = (names: string): string => `while ${host} is off, new mail in ${names}`;
  const why = (keeper: Keeper | undefined): string => (keeper?.fault === undefined ? '' : ` (${keeper.fault})`);
  const queued = `its hub has queued mail that is on no other disk (messages: ${exposedMessages})`;
  return {
    objections: [
      ...told('unserved', (names) => `no other node has a healthy copy of ${names}`),
      ...told(
        'refusing',
        (names, keeper) => `${names} would accept no mail, because sync-strict needs two machines${why(keeper)}`,
      ),
      ...(losesQuorum(facts) ? ['the other votes do not form a quorum without it'] : []),
    ],
    risks: [
      ...told('one-disk', (names, keeper) => `${newMail(names)} is on one disk only${why(keeper)}`),
      ...(exposedMessages > 0 ? [queued] : []),
      ...lastRoles(facts).map((role) => `no other host with the role ${role} is in service`),
      ...strandedOn(facts),
    ],
    notes: [
      ...told('copies', (names) => `${newMail(names)} stays on two machines`),
      ...told(
        'witness-log',
        (names, keeper) =>
          `${newMail(names)} stays on two machines, with the witness log on ${keeper?.host}${keeper?.roomNote}`,
      ),
      ...told('two-disks', (names) => `${newMail(names)} is on two disks of one machine`),
    ],
  };
}

type Fate = 'unaffected' | 'copies' | 'witness-log' | 'two-disks' | 'one-disk' | 'refusing' | 'unserved';

function fateOf(facts: MaintenanceFacts, name: string, group: StorageGroupRecord): Fate {
  const { document, host } = facts;
  const good = goodCopies(facts, name, group);
  const left = good.filter((copy) => !isOn(copy, host) && !isInMaintenance(document, copy));
  const isNeeded = isOn(group.active, host) || good.some((copy) => isOn(copy, host));
  const keeper = facts.keeperOf(name);
  const keepsLog = group.base !== undefined && keeper?.host === host;
  if (!(isNeeded || keepsLog) || !isWanted(document, name)) return 'unaffected';
  if (!left.some((copy) => copy === group.active || activatesItself(group, copy))) return 'unserved';
  if (group.sharedStorage || (group.mode === 'async' && left.length > 1)) return 'unaffected';
  if (!isOnOneMachine(left)) return 'copies';
  if (keeper !== undefined && staysAvailable(facts, keeper)) return 'witness-log';
  if (group.mode === 'sync-strict') return 'refusing';
  return left.length > 1 ? 'two-disks' : 'one-disk';
}

function staysAvailable({ document, host }: MaintenanceFacts, keeper: Keeper): boolean {
  return keeper.fault === undefined && keeper.host !== host && !isInMaintenance(document, keeper.host);
}

/** The copies that respond and receive every change, including the active one. */
function goodCopies(facts: CopyAvailability, name: string, group: StorageGroupRecord): readonly string[] {
  return group.copies.filter((copy) => {
    if (!facts.reachable.has(hostOf(copy)) || traitsOf(group, copy).standby !== undefined) return false;
    return group.sharedStorage || copy === group.active || facts.statusOf(name, copy) === 'Healthy';
  });
}

/** The storage groups that are to be served and have an owner, each with the nodes that it could be moved to. */
export function servedGroupsOf(facts: CopyAvailability): readonly ServedGroup[] {
  const { document } = facts;
  return Object.entries(document.storageGroups).flatMap(([name, group]) => {
    if (group.active === null || !isWanted(document, name)) return [];
    const active = hostOf(group.active);
    const heirs = goodCopies(facts, name, group).filter(
      (copy) =>
        copy === hostOf(copy) && copy !== active && activatesItself(group, copy) && !isInMaintenance(document, copy),
    );
    return { name, active, heirs };
  });
}

function losesQuorum({ document, host, votes }: MaintenanceFacts): boolean {
  const working = votes.filter(({ counts }) => counts);
  if (!working.some((vote) => vote.host === host)) return false;
  const left = working.filter((vote) => vote.host !== host && !isInMaintenance(document, vote.host ?? ''));
  return left.length <= votes.length / 2;
}

/** The node's floating addresses for which no other working front end is left. */
function strandedOn({ document, host, reachable, addressObstacleOf }: MaintenanceFacts): readonly string[] {
  const obstacleOf: AddressObstacles = (owner, other) => {
    if (!reachable.has(other)) return `${other} does not answer`;
    if (isInMaintenance(document, other)) return `${other} is in maintenance`;
    const isClosed = member(document.nodes, other)?.door === 'closed';
    return isClosed ? `clients cannot reach ${other}` : addressObstacleOf(owner, other);
  };
  return strandedAddresses(document, obstacleOf).flatMap(({ holder, text }) => (holder === host ? text : []));
}

function lastRoles({ document, host, hosts, reachable }: MaintenanceFacts): readonly string[] {
  return ['hub', 'access'].filter((role) => {
    const having = hosts.filter(({ roles }) => roles.includes(role)).map((each) => each.host);
    const isOther = (other: string): boolean =>
      other !== host && reachable.has(other) && !isInMaintenance(document, other);
    return having.includes(host) && !having.some(isOther);
  });
}
