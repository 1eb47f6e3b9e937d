/**
 * Who holds the addresses of a clustered mailbox server, or of the cluster? One host at a time, named in the register,
 * whose lease is that of its node. Every front end leads to every storage group, so it need not be the host that
 * serves; that one is preferred, because the way is shorter. Whoever should have them takes them, and nobody is asked
 * to let go: a host that is dead or cut off could not answer. The one before sees it in the register, or its lease
 * ends. A node in maintenance has them only while clients reach no other one as well.
 */

import { hostOf } from '../copy-name.ts';
import type { LeaseMark } from '../lease.ts';
import { isInMaintenance, maintenanceLast } from '../register/node-maintenance.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import { type AddressOwner, addressOwner } from './address-owners.ts';
import { type FrontEndState, isBetterFrontEnd } from './front-end-state.ts';

export interface HolderFacts {
  readonly document: RegisterDocument;
  /** As in address-owners.ts. */
  readonly owner: string;
  /** The one that might. */
  readonly host: string;
  /** Its own. Undefined: it has none, or they are still opening. */
  readonly frontEnd: FrontEndState | undefined;
  /** How long the holder's lease, or the lack of a holder, has been seen unchanged. */
  readonly stoodStillMs: number;
}

export interface Taking {
  readonly reason: string;
  /** For so long it must stay so: what is about to come right needs no move. */
  readonly delayMs: number;
}

/** What is known for certain, such as a cable that is out. */
const CLOSED_DELAY_MS = 100;
/** Two hosts that come back to each other notice it one after the other. */
const DOUBT_DELAY_MS = 500;

/** undefined: this host leaves them where they are. */
export function decideTaking(facts: HolderFacts, timing: ClusterTiming): Taking | undefined {
  const { document, host, frontEnd, stoodStillMs } = facts;
  const record = addressOwner(document, facts.owner);
  if (record?.addresses === undefined || frontEnd === undefined || frontEnd === 'closed') return undefined;
  const { addressHolder: holder, redundantMachines: machines } = record;
  if (holder === host || !machines.includes(host)) return undefined;
  const leading = busiestHost(document, record);
  // The others hold back a little, so that they do not duel.
  const others = [...new Set([leading ?? [], machines].flat())].filter(
    (each) => each === host || (each !== holder && frontEndOf(document, each) !== 'closed'),
  );
  const courtesyMs = maintenanceLast(document, others).indexOf(host) * 2 * timing.watchMs;
  if (holder === undefined) return stoodStillMs >= courtesyMs ? { reason: 'no host holds it', delayMs: 0 } : undefined;
  if (stoodStillMs >= timing.graceMs + courtesyMs) return { reason: `${holder} is gone`, delayMs: 0 };
  const theirs = frontEndOf(document, holder);
  if (isBetterFrontEnd(frontEnd, theirs)) {
    const patienceMs = theirs === 'closed' ? CLOSED_DELAY_MS : DOUBT_DELAY_MS;
    return { reason: `clients cannot reach ${holder}`, delayMs: patienceMs + courtesyMs };
  }
  if (isBetterFrontEnd(theirs, frontEnd)) return undefined;
  const isLeaving = isInMaintenance(document, holder);
  if (isLeaving !== isInMaintenance(document, host))
    return isLeaving ? { reason: `${holder} is in maintenance`, delayMs: courtesyMs } : undefined;
  if (leading !== host) return undefined;
  return { reason: 'the mail is served here', delayMs: 0 };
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
