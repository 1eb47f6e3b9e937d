/**
 * Decides whether a watcher must read the register, or may rely on its last read and on the heartbeats since (C18).
 * In any doubt it reads.
 */

import { addressOwners } from '../addresses/address-owners.ts';
import { holdersOf } from '../addresses/address-shares.ts';
import { hostOf } from '../copy-name.ts';
import type { Announced } from '../heartbeat/announcements.ts';
import { MAX_UNOBSERVED_VOTE_MS } from '../limits.ts';
import { obeyedBy } from '../register/failover/takeover-times.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import { type ClusterTiming, renewalIntervalMs } from '../timing.ts';

export interface WatchFacts {
  /** From the last read or change of this host. */
  readonly document: RegisterDocument;
  readonly checksum: number;
  /** The time since that request was sent, by the clock that has advanced more. */
  readonly ageMs: number;
  readonly nowMs: number;
  readonly announced: ReadonlyMap<string, Announced>;
  readonly hearsEveryPeer: boolean;
  /** Every vote responds, and is trusted (V1). */
  readonly areVotesHealthy: boolean;
}

export type ReadReason = 'heartbeats-missing' | 'vote-in-doubt' | 'old' | 'changed' | 'renewal-overdue';

export function reasonToRead(
  facts: WatchFacts,
  { renewalMs, watchMs }: Pick<ClusterTiming, 'renewalMs' | 'watchMs'>,
): ReadReason | undefined {
  const { document, checksum, announced, nowMs } = facts;
  if (!facts.hearsEveryPeer) return 'heartbeats-missing';
  if (!facts.areVotesHealthy) return 'vote-in-doubt';
  // A longer pause would end the trust in the votes (V1), and the next failover would wait for the dead host's vote.
  if (facts.ageMs >= MAX_UNOBSERVED_VOTE_MS + watchMs) return 'old';
  if ([...announced.values()].some((each) => each.version >= document.version && each.checksum !== checksum))
    return 'changed';
  // The margin is below one poll, so a renewal whose announcement is lost is still seen about as early as by polling.
  const isRenewing = (host: string): boolean => {
    const last = announced.get(host);
    const intervalMs = renewalIntervalMs(obeyedBy(member(document.nodes, host)).leaseMs, { renewalMs });
    return last !== undefined && !last.isLate && nowMs - last.renewedMs < intervalMs + watchMs / 4;
  };
  return leaseHolders(document).every(isRenewing) ? undefined : 'renewal-overdue';
}

function leaseHolders(document: RegisterDocument): readonly string[] {
  const owners = Object.values(document.storageGroups).flatMap(({ active, mounted }) =>
    active !== null && mounted ? hostOf(active) : [],
  );
  return [...owners, ...addressOwners(document).flatMap(([, owner]) => holdersOf(owner))];
}

/**
 * `document` with the renewals that were announced since its read was sent, at `sentMs`. The read overrules an earlier
 * announcement. After a rollback that counter is drawn a second time, and its grace period must not have begun yet.
 */
export function withAnnouncedRenewals(
  document: RegisterDocument,
  sentMs: number,
  announced: ReadonlyMap<string, Announced>,
): RegisterDocument {
  let { nodes } = document;
  for (const [host, { incarnation, lease, renewedMs }] of announced) {
    const node = member(nodes, host);
    if (renewedMs >= sentMs && node?.incarnation === incarnation && lease > node.lease)
      nodes = { ...nodes, [host]: { ...node, lease } };
  }
  return nodes === document.nodes ? document : { ...document, nodes };
}
