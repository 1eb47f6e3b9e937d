/**
 * The set of votes that a forced quorum creates (Q1 in docs/internals/failover-protocol.md).
 *
 * The absent hosts may still form a majority of the old set, and go on raising epochs, versions and the incarnation of
 * their set. So incarnations are divided into terms. A forced set begins the next term, and no number of ordinary
 * changes gets there. A host adopts any set with a higher incarnation as soon as one vote names it, so an old host
 * leaves its own majority on first contact, whichever release it runs.
 */

import type { VoteSet } from '../register/document-records.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { encodeRegisterValue } from '../register/register-value.ts';
import type { AcceptorRequest } from '../votes/acceptor.ts';

/** An ordinary change of the votes takes an administrator's command, and raises the incarnation by one. */
const INCARNATIONS_PER_TERM = 1_000_000;

/** The incarnation before the first one of its term. No vote ever has it. */
function termStart(incarnation: number): number {
  return incarnation - (incarnation % INCARNATIONS_PER_TERM);
}

/** `host` is its only vote, so that one atomic write creates it. `incarnation`: the highest that a survivor knows. */
export function forcedSet(host: string, incarnation: number): VoteSet {
  return setOfOne(host, termStart(incarnation) + INCARNATIONS_PER_TERM + 1);
}

/** Whether the votes have not been changed since they were forced. */
export function isJustForced(incarnation: number): boolean {
  return incarnation > INCARNATIONS_PER_TERM && incarnation === termStart(incarnation) + 1;
}

/** Whether a quorum was forced between the set `older` and the set `present`. Both are incarnations. */
export function isOutranked(older: number, present: number): boolean {
  return older <= termStart(present) && termStart(present) > 0;
}

/**
 * The set that `host` names to a host which was left behind. That host cannot reach votes that have joined since, so it
 * would find no majority of the real set, and never read that it is evicted.
 */
export function setForOutranked(host: string, present: number): VoteSet {
  return setOfOne(host, termStart(present));
}

function setOfOne(name: string, incarnation: number): VoteSet {
  const places = [{ kind: 'host', name }] as const;
  return { incarnation, places, previous: places, awaited: {} };
}

export type ForcedDocument = RegisterDocument & { readonly votes: VoteSet };

export function forceRequest(document: ForcedDocument): AcceptorRequest {
  const { clusterId, votes: set } = document;
  const value = encodeRegisterValue({ document, writes: {} });
  return { kind: 'force', identity: { clusterId, incarnation: set.incarnation }, set, value };
}
