/**
 * The port through which the cluster decides: one document, changed by compare-and-set, linearizable. CASPaxos over
 * acceptors implements it (votes/caspaxos-register.ts), and so does etcd (etcd/etcd-register.ts).
 * testing/register.port-suite.ts holds both to these rules.
 *
 * Leases and hints change several times a second, and in a large cluster no host can follow all of them. So their rules
 * are weaker. A change is conditional only on the leases and hints that `decide` has read. In a returned document the
 * others may be stale, except those that a watcher depends on.
 */
import type { RegisterDocument } from './register-document.ts';

/**
 * Gets the current document (undefined before the cluster is formed) and returns the next one, or undefined for no
 * change. It is pure, except that it may record what it saw. It is called once per attempt. At most one result takes
 * effect, not always the last: the caller must tell them apart if they differ in more than the version.
 */
export type Decide = (document: RegisterDocument | undefined) => RegisterDocument | undefined;

export type ChangeOutcome =
  /** The decided change is in the register. `document` contains it (and perhaps later changes of others). */
  | { readonly kind: 'changed'; readonly document: RegisterDocument }
  /**
   * `decide` made no change. `document` was current at some moment during the call. Every earlier change of this
   * register object with an unknown outcome has either happened (and shows in it) or never will.
   */
  | { readonly kind: 'unchanged'; readonly document: RegisterDocument | undefined }
  /**
   * It may have happened, or happen later, until a call ends as 'changed' or 'unchanged'. `isReverted`: the votes prove
   * that this process was reverted to a snapshot of its memory (V5).
   */
  | { readonly kind: 'unknown'; readonly reason: string; readonly isReverted?: true }
  /** Nothing of this call was or will be changed. */
  | { readonly kind: 'unavailable'; readonly reason: string };

export interface PeekedDocument {
  readonly document: RegisterDocument;
}

export interface ChangeOptions {
  readonly timeoutMs: number;
  /**
   * A failed request is not repeated after this time, so that a long timeout, meant for a slow register, does not block
   * other changes while the register is down. Absent: `timeoutMs`. A renewal blocks nothing, and ignores it.
   */
  readonly retryMs?: number;
  /**
   * A renewal need not wait for earlier changes, and its timeout may begin after any such wait. If it alters only
   * leases and hints, it may be decided on an older document, and the version may stay. The returned document is
   * current all the same. It may be made twice (V5).
   */
  readonly isRenewal?: boolean;
}

export interface PeekOptions {
  readonly timeoutMs: number;
  /**
   * The host that polls several times a second. It may be served from a watch or from heartbeats, up to a second old.
   * It depends on the leases of the hosts that own its storage groups and addresses.
   */
  readonly watcher?: string;
}

export interface Register {
  /** Grows when this host learns of a new set of votes. Absent if the set cannot change. */
  readonly incarnation?: number | undefined;
  /** Never rejects for a failure of disk or network, only for a bug in `decide`. */
  change(decide: Decide, options: ChangeOptions): Promise<ChangeOutcome>;
  /**
   * A read without a ballot, so that a watcher never conflicts with the renewals that it watches. It may show a change
   * that was never chosen: use it for watching and status, never to act. Undefined without a majority, or before the
   * cluster is formed.
   */
  peek(options: PeekOptions): Promise<PeekedDocument | undefined>;
}
