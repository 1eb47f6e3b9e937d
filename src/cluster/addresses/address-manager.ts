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
import { isSameMark, LeaseWatcher } from '../lease.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { compose } from '../register/failover/changes.ts';
import type { ChangeOutcome } from '../register/register.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import { giveAddressesBack, setFrontEnd, takeAddresses } from './address-changes.ts';
import { addressMarkOf, decideTaking, type HolderFacts } from './address-holder.ts';
import { addressesHeldBy, addressOwners, CLUSTER, type FloatingAddress } from './address-owners.ts';

export interface AddressPort {
  /** The state of the host's front ends. Undefined if it has none, or they are still starting. */
  frontEnd(): FrontEndState | undefined;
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

interface Watched {
  readonly lease: LeaseWatcher;
  /** Why this host should take the addresses, and since when. */
  reason: string | undefined;
  sinceMs: number;
}

export class AddressManager {
  readonly #options: AddressManagerOptions;
  readonly #watched = new Map<string, Watched>();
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

  /** A failover brings the addresses along, so while `isTakingOver` a separate change would only delay it. */
  onPeek(document: RegisterDocument, nowMs: number, isTakingOver = false): void {
    const owners = addressOwners(document);
    if (owners.every(([, { addresses, addressHolder }]) => addresses === undefined || addressHolder !== undefined))
      this.#onTaken?.();
    if (this.#isBusy || this.#isStopped || this.#onTaken !== undefined) return;
    const frontEnd = this.#options.port.frontEnd();
    if (frontEnd === undefined) return;
    const { host } = this.#options;
    if ((member(document.nodes, host)?.door ?? 'open') !== frontEnd) {
      this.#inBackground(() => this.#options.session.change((current) => setFrontEnd(current, host, frontEnd)));
      return;
    }
    if (isTakingOver) return;
    for (const [owner] of owners) {
      const facts = { document, owner, host, frontEnd };
      if (this.#shouldTake(facts, nowMs)) return this.#inBackground(() => this.#take(facts));
    }
  }

  #shouldTake(facts: Omit<HolderFacts, 'stoodStillMs'>, nowMs: number): boolean {
    const { document, owner } = facts;
    const watched = this.#watched.get(owner) ?? { lease: new LeaseWatcher(), reason: undefined, sinceMs: nowMs };
    this.#watched.set(owner, watched);
    watched.lease.observe(addressMarkOf(document, owner), nowMs);
    const stoodStillMs = watched.lease.stoodStillForMs(nowMs);
    const taking = decideTaking({ ...facts, stoodStillMs }, this.#options.timing);
    if (taking?.reason !== watched.reason) {
      watched.reason = taking?.reason;
      watched.sinceMs = nowMs;
    }
    return taking !== undefined && nowMs - watched.sinceMs >= taking.delayMs;
  }

  /** Adds the addresses that should follow a failover to its change, so that clients wait for one change only. */
  withAddressesTaken(document: RegisterDocument): RegisterDocument {
    const { port, host, timing } = this.#options;
    const frontEnd = port.frontEnd();
    if (this.#isStopped) return document;
    const changes = addressOwners(document).map(([owner]) => (current: RegisterDocument) => {
      const taking = decideTaking({ document: current, owner, host, frontEnd, stoodStillMs: 0 }, timing);
      return taking?.delayMs === 0 ? takeAddresses(current, owner, host) : undefined;
    });
    return compose(document, changes) ?? document;
  }

  /** Decides again on the register's real content. */
  async #take(facts: Omit<HolderFacts, 'stoodStillMs'>): Promise<void> {
    const { session, clock, logger, timing, host } = this.#options;
    const { owner } = facts;
    const watched = this.#watched.get(owner);
    const sentMs = clock.monotonicMs();
    const outcome = await session.change((document) => {
      const isSame = isSameMark(addressMarkOf(document, owner), watched?.lease.mark);
      const stoodStillMs = isSame ? (watched?.lease.stoodStillForMs(clock.monotonicMs()) ?? 0) : 0;
      const taking = decideTaking({ ...facts, document, stoodStillMs }, timing);
      return taking && takeAddresses(document, owner, host);
    });
    if (outcome.kind !== 'changed') return;
    logger.info(
      { of: owner === CLUSTER ? 'the cluster' : owner, reason: watched?.reason },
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
