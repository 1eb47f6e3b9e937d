/**
 * Decides when a share of spread addresses leaves a holder that clients still reach. Every move disconnects that
 * share's clients, so it does not follow the active copies. It moves only
 *
 *   to the host that serves the mail   if the holder's front ends are cut off from that host
 *   away from a node                   that is in maintenance, or no longer a machine of the owner
 *   to its home                        once that has been healthy for a time that grows with each recent fault
 *   to a node with two shares fewer    such as one that has just joined
 */

import { HOUR_MS, SECOND_MS } from '../../base/units.ts';
import { isInMaintenance } from '../register/configuration/node-maintenance.ts';
import type { RegisterDocument, SharePlace } from '../register/register-document.ts';
import { countHeld, homeAfterTaking, homeOf } from './address-shares.ts';

export interface Taking {
  readonly reason: string;
  /** The reason must persist this long, so that a passing problem causes no move. */
  readonly delayMs: number;
  /** The holder has not failed. */
  readonly isPlanned?: true;
}

/** The connections between front ends and the active copies on the host that serves most of the owner's mail. */
export interface MailReach {
  /** Whether the candidate's front ends reach one of these copies. True if no host serves. */
  readonly isReached: boolean;
  /** The hosts whose front ends are connected to one of them. Known only if the copies are on the candidate. */
  readonly connected?: readonly string[];
}

export interface SpreadFacts {
  readonly document: RegisterDocument;
  readonly machines: readonly string[];
  readonly shares: readonly SharePlace[];
  readonly index: number;
  /** The candidate. */
  readonly host: string;
  readonly reach: MailReach;
}

/** How long a node must be healthy before it takes a share that no fault has moved. */
export const SETTLE_MS = 2 * SECOND_MS;
/** The same after one fault. It doubles with each further fault, up to 16 minutes. */
export const RETURN_MS = 30 * SECOND_MS;
const MAX_COUNTED_FAULTS = 6;
/** After this long without a fault, the count starts again. */
const FAULTS_FORGOTTEN_MS = HOUR_MS;
/** Longer than front ends take to connect to a copy that has restarted. */
const CUT_OFF_DELAY_MS = 3 * SECOND_MS;

export function returnDelayMs({ faults }: SharePlace): number {
  return faults === undefined ? SETTLE_MS : RETURN_MS * 2 ** (faults.count - 1);
}

export function withFault({ faults }: SharePlace, wallMs: number): NonNullable<SharePlace['faults']> {
  const earlier = faults !== undefined && Math.abs(wallMs - faults.lastMs) < FAULTS_FORGOTTEN_MS ? faults.count : 0;
  return { count: Math.min(earlier + 1, MAX_COUNTED_FAULTS), lastMs: Math.floor(wallMs) };
}

/** Whether a share whose home is the candidate is with another host. */
export function awaitsReturn({ shares, host }: Pick<SpreadFacts, 'shares' | 'host'>): boolean {
  return shares.some(({ home, holder }) => home === host && holder !== host);
}

export function decideCutOff({ reach: { connected }, host }: SpreadFacts, holder: string): Taking | undefined {
  const isCutOff = connected?.includes(host) === true && !connected.includes(holder);
  return isCutOff ? { reason: `${holder} cannot reach the mail`, delayMs: CUT_OFF_DELAY_MS } : undefined;
}

export function decideLeaving(facts: SpreadFacts, holder: string, delayMs: number): Taking | undefined {
  const { document, machines, host } = facts;
  if (!machines.includes(holder)) return { reason: `${holder} was removed`, delayMs, isPlanned: true };
  const isLeaving = isInMaintenance(document, holder) && !isInMaintenance(document, host);
  return isLeaving ? { reason: `${holder} is in maintenance`, delayMs, isPlanned: true } : undefined;
}

/** For a candidate that is healthy. */
export function decideSpreading(facts: Omit<SpreadFacts, 'reach'>): Taking | undefined {
  const { document, shares, index, host, machines } = facts;
  const share = shares[index];
  if (share === undefined || share.holder === host || isInMaintenance(document, host)) return undefined;
  if (share.home === host) return { reason: 'it returns to its home', delayMs: returnDelayMs(share), isPlanned: true };
  if (awaitsReturn(facts) || spareShare(facts) !== index) return undefined;
  // A share gets a new home only once, whereas a node that flaps could borrow it again and again.
  const isNewHome = homeAfterTaking(shares, index, host, machines) === host;
  const delayMs = isNewHome ? SETTLE_MS : Math.max(RETURN_MS, returnDelayMs(share));
  return { reason: `${share.holder} holds more than its part`, delayMs, isPlanned: true };
}

/** The share that the candidate should take to even out the load. A holder keeps its own for as long as possible. */
function spareShare({ shares, host, machines }: Omit<SpreadFacts, 'reach'>): number | undefined {
  const spare = shares.flatMap((share, index) => {
    const held = countHeld(shares, share.holder);
    if (share.holder === undefined || held - countHeld(shares, host) < 2) return [];
    const isOwn = share.home === share.holder;
    return { index, held, rank: Number(isOwn) + Number(homeOf(share, machines) === share.holder) };
  });
  return spare.toSorted((one, other) => one.rank - other.rank || other.held - one.held || other.index - one.index)[0]
    ?.index;
}
