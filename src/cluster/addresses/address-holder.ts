/**
 * Decides which host holds the floating addresses of a clustered mailbox server or of the cluster. The register names
 * one holder, under its node's lease. Every front end reaches every storage group, but the host with the active copies
 * is preferred because the path is shorter. The new holder takes the addresses without asking, since a dead or
 * partitioned host could not respond. The old holder lets go when it sees the change, or soon after its lease expires.
 * A node in maintenance holds addresses only while clients reach no other node equally well, or while it still serves
 * the mail and the other node may be cut off from it.
 *
 * Spread addresses are decided share by share. A fault moves a share in the same way, but the active copies do not
 * attract it (spread-holder.ts).
 */

import { hostOf } from '../copy-name.ts';
import type { LeaseMark } from '../lease.ts';
import { isInMaintenance, maintenanceLast } from '../register/configuration/node-maintenance.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { member, type RegisterDocument, type SharePlace } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import { type AddressOwner, addressOwner } from './address-owners.ts';
import { countHeld, sharesOf } from './address-shares.ts';
import { isBetterFrontEnd } from './front-end-state.ts';
import {
  awaitsReturn,
  decideCutOff,
  decideLeaving,
  decideSpreading,
  type MailReach,
  type Taking,
} from './spread-holder.ts';

export interface HolderFacts {
  readonly document: RegisterDocument;
  readonly owner: string;
  /** Its index in `sharesOf`. */
  readonly share: number;
  /** The candidate. */
  readonly host: string;
  /** The state of the candidate's front ends. Undefined if it has none, or they are still starting. */
  readonly frontEnd: FrontEndState | undefined;
  readonly reach: MailReach;
  /** How long the holder's lease, or the lack of a holder, has been seen unchanged. */
  readonly stoodStillMs: number;
}

/** For a certain failure, such as an unplugged cable. */
const CLOSED_DELAY_MS = 100;
/** After a partition, two hosts notice each other at different moments. */
const DOUBT_DELAY_MS = 500;
/** The survivor of a pair hears no heartbeats, and so is still doubtful for a moment when the other node returns. */
const RETURNER_DOUBT_DELAY_MS = 3_000;

/** Undefined if this host should not take the share. */
export function decideTaking(facts: HolderFacts, timing: ClusterTiming): Taking | undefined {
  const { document, host, frontEnd, stoodStillMs } = facts;
  const record = addressOwner(document, facts.owner);
  if (record === undefined || frontEnd === undefined || frontEnd === 'closed') return undefined;
  const share = sharesOf(record)[facts.share];
  if (share === undefined || share.holder === host || !record.redundantMachines.includes(host)) return undefined;
  const { holder } = share;
  // Less preferred hosts wait a little longer, to avoid conflicts.
  const others = preferredHosts(document, record, share).filter(
    (each) => each === host || (each !== holder && frontEndOf(document, each) !== 'closed'),
  );
  const courtesyMs = maintenanceLast(document, others).indexOf(host) * 2 * timing.watchMs;
  if (holder === undefined) return stoodStillMs >= courtesyMs ? { reason: 'no host holds it', delayMs: 0 } : undefined;
  if (stoodStillMs >= timing.graceMs + courtesyMs) return { reason: `${holder} is gone`, delayMs: 0 };
  const theirs = frontEndOf(document, holder);
  if (theirs === 'closed') return unreached(holder, CLOSED_DELAY_MS + courtesyMs);
  const rivals = { ...facts, record, holder, ours: frontEnd, theirs, courtesyMs };
  return record.shares === undefined ? decideTogether(rivals) : decideSpread(rivals, record.shares);
}

function preferredHosts(document: RegisterDocument, record: AddressOwner, { home }: SharePlace): readonly string[] {
  const { shares, redundantMachines: machines } = record;
  const hosts = [...new Set([busiestHost(document, record) ?? [], machines].flat())];
  if (shares === undefined) return hosts;
  const load = (host: string): number => (host === home ? -1 : countHeld(shares, host));
  return hosts.toSorted((one, other) => load(one) - load(other));
}

/** A candidate and a live holder, neither of which is closed. */
interface Rivals extends HolderFacts {
  readonly record: AddressOwner;
  readonly holder: string;
  readonly ours: FrontEndState;
  readonly theirs: FrontEndState;
  readonly courtesyMs: number;
}

function unreached(holder: string, delayMs: number): Taking {
  return { reason: `clients cannot reach ${holder}`, delayMs };
}

function decideTogether({ document, record, host, holder, ours, theirs, courtesyMs }: Rivals): Taking | undefined {
  if (isBetterFrontEnd(ours, theirs)) return unreached(holder, DOUBT_DELAY_MS + courtesyMs);
  if (isBetterFrontEnd(theirs, ours)) return undefined;
  const leading = busiestHost(document, record);
  const isLeaving = isInMaintenance(document, holder);
  const [resting, other] = isLeaving ? [holder, host] : [host, holder];
  const isNeeded = resting === leading && !isInSyncWith(document, record, other, resting);
  if (isLeaving !== isInMaintenance(document, host) && !isNeeded)
    return isLeaving ? { reason: `${holder} is in maintenance`, delayMs: courtesyMs } : undefined;
  if (leading !== host) return undefined;
  return { reason: 'the mail is served here', delayMs: 0 };
}

function decideSpread(rivals: Rivals, shares: readonly SharePlace[]): Taking | undefined {
  const { document, record, host, holder, ours, theirs, courtesyMs, reach } = rivals;
  if (!reach.isReached) return undefined;
  const facts = { document, machines: record.redundantMachines, shares, index: rivals.share, host, reach };
  if (isBetterFrontEnd(ours, theirs))
    return unreached(holder, (awaitsReturn(facts) ? RETURNER_DOUBT_DELAY_MS : DOUBT_DELAY_MS) + courtesyMs);
  const cutOff = decideCutOff(facts, holder);
  if (cutOff !== undefined || isBetterFrontEnd(theirs, ours)) return cutOff;
  return decideLeaving(facts, holder, courtesyMs) ?? (ours === 'open' ? decideSpreading(facts) : undefined);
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
export function addressMarkOf(document: RegisterDocument, owner: string, share: number): LeaseMark {
  const holder = sharesOf(addressOwner(document, owner) ?? {})[share]?.holder ?? null;
  const node = holder === null ? undefined : member(document.nodes, holder);
  return { active: holder, epoch: 0, incarnation: node?.incarnation ?? 0, lease: node?.lease ?? 0, inSync: '' };
}
