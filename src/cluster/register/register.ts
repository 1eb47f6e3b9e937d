/**
 * The port through which the cluster decides: one document, changed by compare-and-set, linearizable. CASPaxos over
 * acceptors implements it (votes/caspaxos-register.ts), and so does etcd (etcd/etcd-register.ts).
 * testing/register.port-suite.ts holds both to these rules.
 *
 * Leases and hints change several times a second, and in a large cluster nobody can follow all of them. So they have
 * weaker rules than the rest. A change stands only if those that `decide` has read were still so. In a document that
 * is returned they may be older ones, except those that `decide` has read and those that a watcher depends on.
 */
import type { RegisterDocument } from './register-document.ts';

/**
 * Gets the document as it is (undefined before the cluster is formed) and returns what it shall become, or undefined to
 * leave it. Pure but for closures that note what they saw: it is called once for every attempt, and at most one of its
 * answers takes effect, not always the last one: tell them apart if they differ in more than the version.
 */
export type Decide = (document: RegisterDocument | undefined) => RegisterDocument | undefined;

export type ChangeOutcome =
  /** The decided change is in the register. `document` contains it (and perhaps later changes of others). */
  | { readonly kind: 'changed'; readonly document: RegisterDocument }
  /** `decide` left it alone. `document` was the register's at some moment within the call, and every earlier change of
   *  this register whose outcome was unknown has by now either happened (and shows in it) or never will. */
  | { readonly kind: 'unchanged'; readonly document: RegisterDocument | undefined }
  /** It may have happened, or happen later, until a call ends as 'changed' or 'unchanged'. */
  | { readonly kind: 'unknown'; readonly reason: string }
  /** Nothing of this call was or will be changed. */
  | { readonly kind: 'unavailable'; readonly reason: string };

export interface PeekedDocument {
  readonly document: RegisterDocument;
}

export interface ChangeOptions {
  readonly timeoutMs: number;
  /**
   * A failed request is not repeated after this time, so that a long timeout, meant for a slow register, does not hold
   * up other changes while the register is down. Absent: `timeoutMs`. A renewal holds nobody up, and ignores it.
   */
  readonly retryMs?: number;
  /**
   * It need not wait for changes that were begun earlier. If it alters only leases and hints, it may have been decided
   * on an older document, and the version may stay. The document that it returns is as new as any.
   */
  readonly isRenewal?: boolean;
}

export interface PeekOptions {
  readonly timeoutMs: number;
  /**
   * This host looks several times a second, and may be answered from what a watch has brought: up to a second old. It
   * depends on the leases of those who own its storage groups and addresses.
   */
  readonly watcher?: string;
}

export interface Register {
  /** Never rejects for the world's faults; a bug in `decide` rejects. */
  change(decide: Decide, options: ChangeOptions): Promise<ChangeOutcome>;
  /**
   * A read that takes no part in any decision, so that a watcher never duels with the renewals it watches. It may
   * show a change that was never chosen: good for watching and for status, never a ground to act on.
   * Undefined without a majority, or before the cluster is formed.
   */
  peek(options: PeekOptions): Promise<PeekedDocument | undefined>;
}
