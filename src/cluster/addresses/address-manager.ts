/**
 * Manages the floating addresses of one host. It publishes the state of the host's front ends, takes addresses when the
 * host should have them, and holds those that the register assigns to it until shortly after its lease ends.
 *
 * As with storage groups, a peek only justifies an attempt, and only chosen documents decide what is held. Two hosts
 * may still hold an address briefly. That is harmless, because both lead to the same active copy.
 */

import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { hostOf } from '../copy-name.ts';
import { isSameMark, LeaseWatcher } from '../lease.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { compose } from '../register/failover/changes.ts';
import type { ChangeOutcome } from '../register/register.ts';
import { type FloatingAddresses, isWanted, member, type RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import { giveAddressesBack, setFrontEnd, takeAddresses } from './address-changes.ts';
import { addressMarkOf, busiestHost, decideTaking } from './address-holder.ts';
import { addressesHeldBy, addressOwner, addressOwners, CLUSTER, type FloatingAddress } from './address-owners.ts';
import { sharesOf } from './address-shares.ts';
import type { MailReach, Taking } from './spread-holder.ts';

export interface AddressPort {
  /** The state of the host's front ends. Undefined if it has none, or they are still starting. */
  frontEnd(): FrontEndState | undefined;
  /** Whether the host's front ends currently reach the storage group's active copy. */
  reaches(storageGroup: string): boolean;
  /** The hosts whose front ends are connected to a copy on this host. */
  frontEndsAt(storageGroup: string, copy: string): readonly string[];
  /** False if the host lacks what these addresses need, such as their subnet. */
  canHold(addresses: FloatingAddresses): boolean;
  /** Sets all the addresses that the host holds from now on. It is called repeatedly. */
  hold(addresses: readonly FloatingAddress[]): void;
}

export interface AddressManagerOptions {
  readonly host: string;
  readonly port: AddressPort;
  readonly session: {
    change(decide: (document: RegisterDocument) => RegisterDocument | undefined): Promise<ChangeOutcome>;
  };
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
}

/** A host that wants the addresses polls the register several times a second. */
const HANDOVER_LIMIT_MS = 1_000;
/**
 * How long a host keeps its addresses after its lease has expired. Releasing them disconnects every client, and their
 * logins would overload a host that was only slow for a moment.
 */
const LEASE_OVERRUN_MS = 2_000;

interface ShareName {
  readonly owner: string;
  /** Its index in `sharesOf`. */
  readonly share: number;
}

export interface AwaitedShare extends ShareName {
  /** Negative if the move is overdue. */
  readonly dueInMs: number;
}

interface Watched extends ShareName {
  readonly lease: LeaseWatcher;
  /** Why this host should take the share, and since when. */
  taking: Taking | undefined;
  sinceMs: number;
}

export class AddressManager {
  readonly #options: AddressManagerOptions;
  #watched = new Map<string, Watched>();
  #lastPeek: { readonly frontEnd: FrontEndState | undefined; readonly atMs: number } | undefined;
  #held: readonly FloatingAddress[] = [];
  #heldUntilMs = Number.NEGATIVE_INFINITY;
  #isBusy = false;
  #isStopped = false;
  /** Set while this host stops. It is called when another host has taken the addresses. */
  #onTaken: (() => void) | undefined;

  constructor(options: AddressManagerOptions) {
    this.#options = options;
  }

  /** While this is true, the host's lease must be renewed. */
  get isHolding(): boolean {
    return this.#held.length > 0 && !this.#isStopped;
  }

  chosen(document: RegisterDocument): void {
    if (this.#onTaken !== undefined) return;
    this.#held = addressesHeldBy(document, this.#options.host);
    this.applyHeld();
  }

  /** `untilMs` is on the monotonic clock. */
  leaseHeldUntil(untilMs: number): void {
    this.#heldUntilMs = Math.max(this.#heldUntilMs, untilMs);
    this.applyHeld();
  }

  /** Also called while the register does not respond, since that is when a lease expires. */
  applyHeld(): void {
    const { port, clock } = this.#options;
    const isHeld = !this.#isStopped && clock.monotonicMs() < this.#heldUntilMs + LEASE_OVERRUN_MS;
    port.hold(isHeld ? this.#held : []);
  }

  /** The addresses that this host is going to take, once it has been healthy for long enough. */
  get awaited(): readonly AwaitedShare[] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.#watched.values()].flatMap(({ owner, share, taking, sinceMs }) =>
      taking === undefined ? [] : { owner, share, dueInMs: Math.round(sinceMs + taking.delayMs - nowMs) },
    );
  }

  /** A failover brings the addresses along, so while `isTakingOver` a separate change would only delay it. */
  onPeek(document: RegisterDocument, nowMs: number, isTakingOver = false): void {
    const shares = allShares(document);
    if (shares.every(({ holder }) => holder !== undefined)) this.#onTaken?.();
    const frontEnd = this.#options.port.frontEnd();
    this.#noteInterruption(frontEnd, nowMs);
    if (this.#isBusy || this.#isStopped || this.#onTaken !== undefined || frontEnd === undefined) return;
    const { host } = this.#options;
    if ((member(document.nodes, host)?.door ?? 'open') !== frontEnd) {
      this.#inBackground(() => this.#options.session.change((current) => setFrontEnd(current, host, frontEnd)));
      return;
    }
    if (isTakingOver) return;
    const watched = shares.map((place) => this.#observe(document, place, nowMs));
    this.#watched = new Map(watched.map((each) => [keyOf(each), each]));
    const due = watched.find(({ taking, sinceMs }) => taking !== undefined && nowMs - sinceMs >= taking.delayMs);
    if (due !== undefined) this.#inBackground(() => this.#take(due));
  }

  /** A reason counts only for as long as this host has seen the register without a break, and its front ends steady. */
  #noteInterruption(frontEnd: FrontEndState | undefined, nowMs: number): void {
    const last = this.#lastPeek;
    this.#lastPeek = { frontEnd, atMs: nowMs };
    if (last !== undefined && last.frontEnd === frontEnd && nowMs - last.atMs < this.#options.timing.graceMs) return;
    for (const watched of this.#watched.values()) watched.taking = undefined;
  }

  #observe(document: RegisterDocument, { owner, share }: ShareName, nowMs: number): Watched {
    const known = this.#watched.get(keyOf({ owner, share }));
    const watched = known ?? { owner, share, lease: new LeaseWatcher(), taking: undefined, sinceMs: nowMs };
    watched.lease.observe(addressMarkOf(document, owner, share), nowMs);
    const taking = this.#decide(document, watched, watched.lease.stoodStillForMs(nowMs));
    if (taking?.reason !== watched.taking?.reason) watched.sinceMs = nowMs;
    watched.taking = taking;
    return watched;
  }

  #decide(document: RegisterDocument, { owner, share }: ShareName, stoodStillMs: number): Taking | undefined {
    const { port, host, timing } = this.#options;
    const facts = { document, owner, share, host, frontEnd: port.frontEnd(), stoodStillMs };
    const taking = decideTaking({ ...facts, reach: this.#reachOf(document, owner) }, timing);
    // The holder would let go of addresses that this host then fails to acquire.
    return taking && port.canHold(addressOwner(document, owner) ?? {}) ? taking : undefined;
  }

  #reachOf(document: RegisterDocument, owner: string): MailReach {
    const { port, host } = this.#options;
    const record = addressOwner(document, owner);
    if (record?.shares === undefined) return { isReached: true };
    const leading = busiestHost(document, record);
    const served = record.storageGroups.flatMap((storageGroup) => {
      const copy = member(document.storageGroups, storageGroup)?.active ?? undefined;
      const isThere = copy !== undefined && hostOf(copy) === leading && isWanted(document, storageGroup);
      return isThere ? { storageGroup, copy } : [];
    });
    const isReached = served.length === 0 || served.some(({ storageGroup }) => port.reaches(storageGroup));
    if (leading !== host) return { isReached };
    return { isReached, connected: served.flatMap(({ storageGroup, copy }) => port.frontEndsAt(storageGroup, copy)) };
  }

  /** How long the holder's lease has been seen as it is in `document`. */
  #stoodStillMs(document: RegisterDocument, name: ShareName): number {
    const lease = this.#watched.get(keyOf(name))?.lease;
    if (lease === undefined || !isSameMark(addressMarkOf(document, name.owner, name.share), lease.mark)) return 0;
    return lease.stoodStillForMs(this.#options.clock.monotonicMs());
  }

  /** Adds the addresses that should follow a failover to its change, so that clients wait for one change only. */
  withAddressesTaken(document: RegisterDocument): RegisterDocument {
    if (this.#isStopped) return document;
    const changes = allShares(document).map((name) => (current: RegisterDocument) => {
      // Addresses that are together follow the mail. A spread one comes along only if its holder has failed.
      const taking = this.#decide(current, name, name.isSpread ? this.#stoodStillMs(current, name) : 0);
      return taking?.delayMs === 0 ? this.#taken(current, name, taking) : undefined;
    });
    return compose(document, changes) ?? document;
  }

  #taken(document: RegisterDocument, { owner, share }: ShareName, { isPlanned }: Taking): RegisterDocument | undefined {
    const { host, clock } = this.#options;
    return takeAddresses(document, { owner, share, host, faultMs: isPlanned ? undefined : clock.wallMs() });
  }

  /** Decides again on the register's real content. A reason that needs a longer delay has not waited for it. */
  async #take({ owner, share, taking: seen }: Watched): Promise<void> {
    const { session, clock, logger, timing } = this.#options;
    const name = { owner, share };
    const sentMs = clock.monotonicMs();
    const outcome = await session.change((document) => {
      const taking = this.#decide(document, name, this.#stoodStillMs(document, name));
      const hasWaited = taking !== undefined && taking.delayMs <= (seen?.delayMs ?? 0);
      return hasWaited ? this.#taken(document, name, taking) : undefined;
    });
    if (outcome.kind !== 'changed') return;
    logger.info(
      { of: owner === CLUSTER ? 'the cluster' : owner, reason: seen?.reason },
      'this host takes over floating addresses',
    );
    // Watchers start to count when they see the change, which is later than this.
    this.leaseHeldUntil(sentMs + timing.leaseMs);
  }

  #inBackground(work: () => Promise<unknown>): void {
    this.#isBusy = true;
    work()
      .catch((error: unknown) => this.#options.logger.error({ error: messageOf(error) }, 'addresses not moved'))
      .finally(() => {
        this.#isBusy = false;
      });
  }

  /** Releases the addresses for good. */
  end(): void {
    this.#isStopped = true;
    this.applyHeld();
  }

  /** Keeps serving clients until another host has taken the addresses, or the time limit has passed. */
  async stop(): Promise<void> {
    const { session, host, clock } = this.#options;
    if (this.isHolding) {
      const taken = Promise.withResolvers<void>();
      this.#onTaken = () => undefined;
      // This host's front ends close soon, so other hosts should not wait for it to take the addresses.
      await session.change((document) =>
        compose(document, [
          (current) => giveAddressesBack(current, host),
          (current) => setFrontEnd(current, host, 'closed'),
        ]),
      );
      this.#onTaken = () => taken.resolve();
      await withTimeout(clock, scaledMs(clock, HANDOVER_LIMIT_MS), taken.promise);
    }
    this.end();
  }
}

function allShares(document: RegisterDocument) {
  return addressOwners(document).flatMap(([owner, record]) =>
    sharesOf(record).map(({ holder }, share) => ({ owner, share, holder, isSpread: record.shares !== undefined })),
  );
}

function keyOf({ owner, share }: ShareName): string {
  return `${share} ${owner}`;
}
