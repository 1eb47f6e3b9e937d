/**
 * Computes the commit point (C1), without I/O: the lowest durable LSN among the active copy and all required copies.
 * The methods that change state return true if the commit point has advanced.
 *
 * Required are the copies that the register is known to list as in sync, those that are joining, and those whose
 * joining or leaving has an unknown outcome. Any copy that the register might list could take over, so nothing may be
 * acknowledged without it. The same holds for the keeper of a witness log (K3). sync-strict also needs each record in a
 * second place, even if nothing else is required.
 */
import { assert } from '../../base/assert.ts';
import type { CopyHosts } from '../copy-hosts.ts';

export type ReplicationMode = 'sync' | 'sync-strict' | 'async';

/** `required`: commits wait for it, although the register may not count its log. */
export type KeeperRole = 'none' | 'required' | 'counts';

export interface CommitPointOptions {
  readonly mode: ReplicationMode;
  readonly copies: CopyHosts;
  readonly inSync: readonly string[];
  /** Everything up to here was committed before this epoch began. */
  readonly startLsn: number;
}

export class CommitPoint {
  readonly #self: string;
  readonly #mode: ReplicationMode;
  readonly #copies: CopyHosts;
  #inSync: Set<string>;
  readonly #joining = new Set<string>();
  readonly #undecided = new Set<string>();
  readonly #durable = new Map<string, number>();
  #localDurable: number;
  #committed: number;
  #keeper: KeeperRole = 'none';
  #keeperLsn = 0;
  #isSuspended = false;

  constructor(options: CommitPointOptions) {
    const { self } = options.copies;
    assert(options.inSync.includes(self), 'The active copy is in its own in-sync set');
    this.#self = self;
    this.#mode = options.mode;
    this.#copies = options.copies;
    this.#inSync = new Set(options.inSync);
    this.#localDurable = options.startLsn;
    this.#committed = options.startLsn;
  }

  get committed(): number {
    return this.#committed;
  }

  /** The last record of the witness log. */
  get keeperLsn(): number {
    return this.#keeperLsn;
  }

  /** Like `keeperLsn`, but 0 unless the witness log counts. */
  get countedKeeperLsn(): number {
    return this.#keeper === 'counts' ? this.#keeperLsn : 0;
  }

  get inSync(): readonly string[] {
    return [...this.#inSync];
  }

  isInSync(host: string): boolean {
    return this.#inSync.has(host);
  }

  isJoining(host: string): boolean {
    return this.#joining.has(host);
  }

  /** The register may or may not list the copy, so it stays required until the register has responded. */
  isUndecided(host: string): boolean {
    return this.#undecided.has(host);
  }

  durableAt(host: string): number {
    return host === this.#self ? this.#localDurable : (this.#durable.get(host) ?? 0);
  }

  /** The other copies that must confirm a record before it is committed. */
  required(): readonly string[] {
    if (this.#mode === 'async') return [];
    const required = new Set([...this.#inSync, ...this.#joining, ...this.#undecided]);
    required.delete(this.#self);
    return [...required];
  }

  /** The required copies that have not confirmed `lsn`. */
  missing(lsn: number): readonly string[] {
    return this.required().filter((host) => this.durableAt(host) < lsn);
  }

  localDurable(lsn: number): boolean {
    assert(lsn >= this.#localDurable, 'What is durable here stays durable');
    this.#localDurable = lsn;
    return this.#advance();
  }

  remoteDurable(host: string, lsn: number): boolean {
    if (lsn > this.durableAt(host)) this.#durable.set(host, lsn);
    return this.#advance();
  }

  /** The LSN moves back when a new witness log is started. No commit waits for that log at first. */
  keeperDurable(lsn: number): boolean {
    this.#keeperLsn = lsn;
    return this.#advance();
  }

  keeperBecomes(role: KeeperRole): boolean {
    this.#keeper = role;
    return this.#advance();
  }

  /** Makes the copy required, although the register does not list it yet (C3). */
  startJoining(host: string): void {
    this.#joining.add(host);
  }

  /** Called when a joining copy disconnects before the register was asked to add it. */
  stopJoining(host: string): boolean {
    this.#joining.delete(host);
    return this.#advance();
  }

  /** A register change that adds or removes `host` is under way, or its outcome is unknown. */
  setUndecided(host: string): void {
    this.#undecided.add(host);
  }

  /** Applies the set that is durable in the register. */
  inSyncRecorded(hosts: readonly string[]): boolean {
    assert(hosts.includes(this.#self), 'The active copy is in its own in-sync set');
    this.#inSync = new Set(hosts);
    this.#undecided.clear();
    for (const host of hosts) this.#joining.delete(host);
    return this.#advance();
  }

  /** Called when the list of copies has changed. */
  reconsider(): boolean {
    return this.#advance();
  }

  /** Discards the acknowledgements of a copy that was reseeded or came back with an older disk. */
  forget(host: string): void {
    this.#durable.delete(host);
  }

  /** Keeps the commit point where it is until `resume`. Acknowledgements are still recorded. */
  suspend(): void {
    this.#isSuspended = true;
  }

  resume(): boolean {
    if (!this.#isSuspended) return false;
    this.#isSuspended = false;
    return this.#advance();
  }

  #advance(): boolean {
    if (this.#isSuspended) return false;
    let lowest = this.#localDurable;
    for (const host of this.required()) lowest = Math.min(lowest, this.durableAt(host));
    if (this.#keeper !== 'none') lowest = Math.min(lowest, this.#keeperLsn);
    if (this.#mode === 'sync-strict') lowest = Math.min(lowest, this.#secondPlaceLsn());
    if (lowest <= this.#committed) return false;
    this.#committed = lowest;
    return true;
  }

  /** A sole copy, as on shared storage, needs no second place. */
  #secondPlaceLsn(): number {
    const { seconds } = this.#copies;
    if (seconds.length === 0) return Number.POSITIVE_INFINITY;
    return Math.max(this.countedKeeperLsn, ...seconds.map((copy) => this.durableAt(copy)));
  }
}
