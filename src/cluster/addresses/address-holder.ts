/**
 * Decides which host holds the floating addresses of a clustered mailbox server or of the cluster. The register names
 * one holder, under its node's lease. Every front end reaches every storage group, but the host with the active copies
 * is preferred because the path is shorter. The new holder takes the addresses without asking, since a dead or
 * partitioned host could not respond. The old holder lets go when it sees the change, or soon after its lease expires.
 * A node in maintenance holds addresses only while clients reach no other node equally well, or while it still serves
 * the mail and the other node may be cut off from it.
 */

import { hostOf } from '../copy-name.ts';
import type { LeaseMark } from '../lease.ts';
import { isInMaintenance, maintenanceLast } from '../register/configuration/node-maintenance.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import { type AddressOwner, addressOwner } from './address-owners.ts';
import { isBetterFrontEnd } from './front-end-state.ts';

export interface HolderFacts {
  readonly document: RegisterDocument;
  readonly owner: string;
  /** The candidate. */
  readonly host: string;
  /** The state of the candidate's front ends. Undefined if it has none, or they are still starting. */
  readonly frontEnd: FrontEndState | undefined;
  /** How long the holder's lease, or the lack of a holder, has been seen unchanged. */
  readonly stoodStillMs: number;
}

export interface Taking {
  readonly reason: string;
  /** The reason must persist this long, so that a passing problem causes no move. */
  readonly delayMs: number;
}

/** For a certain failure, such as an unplugged cable. */
const CLOSED_DELAY_MS = 100;
/** After a partition, two hosts notice each other at different moments. */
const DOUBT_DELAY_MS = 500;

/** Undefined if this host should not take the addresses. */
export function decideTaking(facts: HolderFacts, timing: ClusterTiming): Taking | undefined {
  const { document, host, frontEnd, stoodStillMs } = facts;
  const record = addressOwner(document, facts.owner);
  if (record?.addresses === undefined || frontEnd === undefined || frontEnd === 'closed') return undefined;
  const { addressHolder: holder, redundantMachines: machines } = record;
  if (holder === host || !machines.includes(host)) return undefined;
  const leading = busiestHost(document, record);
  // Less preferred hosts wait a little longer, to avoid conflicts.
  const others = [...new Set([leading ?? [], machines].flat())].filter(
    (each) => each === host || (each !== holder && frontEndOf(document, each) !== 'closed'),
  );
  const courtesyMs = maintenanceLast(document, others).indexOf(host) * 2 * timing.watchMs;
  if (holder === undefined) return stoodStillMs >= courtesyMs ? { reason: 'no host holds it', delayMs: 0 } : undefined;
  if (stoodStillMs >= timing.graceMs + courtesyMs) return { reason: `${holder} is gone`, delayMs: 0 };
  const theirs = frontEndOf(document, holder);
  if (isBetterFrontEnd(frontEnd, theirs)) {
    const waitMs = theirs === 'closed' ? CLOSED_DELAY_MS : DOUBT_DELAY_MS;
    return { reason: `clients cannot reach ${holder}`, delayMs: waitMs + courtesyMs };
  }
  if (isBetterFrontEnd(theirs, frontEnd)) return undefined;
  const isLeaving = isInMaintenance(document, holder);
  const [resting, other] = isLeaving ? [holder, host] : [host, holder];
  const isNeeded = resting === leading && !isInSyncWith(document, record, other, resting);
  if (isLeaving !== isInMaintenance(document, host) && !isNeeded)
    return isLeaving ? { reason: `${holder} is in maintenance`, delayMs: courtesyMs } : undefined;
  if (leading !== host) return undefined;
  return { reason: 'the mail is served here', delayMs: 0 };
}

/** Whether `host` has an in-sync copy of a storage group that `owner` serves, which shows that it reaches `owner`. */
function isInSyncWith(document: RegisterDocument, record: AddressOwner, host: string, owner: string): boolean {
  return record.storageGroups.some((name) => {
    const { active = null, inSync = [] } = member(document.storageGroups, name) ?? {};
    return active !== null && hostOf(active) === owner && inSync.some((copy) => hostOf(copy) === host);
  });
}

function frontEndOf(document: RegisterDocument, host: string): FrontEndState {
  return member(document.nodes, host)?.door ?? 'open';
}

/** The host that serves the most storage groups of the server; the first of its machines when equal. */
export function busiestHost(document: RegisterDocument, record: AddressOwner): string | undefined {
  const active = record.storageGroups.flatMap((name) => member(document.storageGroups, name)?.active ?? []).map(hostOf);
  const count = (machine: string): number => active.filter((host) => host === machine).length;
  const [first] = record.redundantMachines
    .filter((machine) => count(machine) > 0)
    .toSorted((left, right) => count(right) - count(left));
  return first;
}

/** What a watcher compares, as for a storage group. */
export function addressMarkOf(document: RegisterDocument, owner: string): LeaseMark {
  const holder = addressOwner(document, owner)?.addressHolder ?? null;
  const node = holder === null ? undefined : member(document.nodes, holder);
  return { active: holder, epoch: 0, incarnation: node?.incarnation ?? 0, lease: node?.lease ?? 0, inSync: '' };
}
