/**
 * Renews a host's lease. One change of the register carries the lease, the hints, the storage groups given up, and the
 * ends of failovers. Its outcome extends the leases of the active copies, counted from when the change was sent.
 */
import type { Logger } from '../../base/logger.ts';
import type { AddressManager } from '../addresses/address-manager.ts';
import type { RequestResult } from '../copy-control.ts';
import { type ClockReading, wallOffsetMs } from '../lease.ts';
import { compose, giveUp, renewLease } from '../register/changes.ts';
import { type NowServed, recordServed } from '../register/past-failovers.ts';
import { PendingHints } from '../register/pending-hints.ts';
import type { ChangeOutcome } from '../register/register.ts';
import { type LogPosition, member, type RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { CopyResource } from './copy-resource.ts';
import { documentOf, type NodeSession } from './node-session.ts';
import type { SteppingDown } from './stepping-down.ts';

export interface LeaseRenewalOptions {
  readonly host: string;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  readonly session: NodeSession;
  readonly steppingDown: SteppingDown;
  readonly resources: ReadonlyMap<string, CopyResource>;
  readonly addresses: AddressManager | undefined;
}

export class LeaseRenewal {
  readonly #options: LeaseRenewalOptions;
  readonly #hints: PendingHints;
  #isRenewing = true;

  constructor(options: LeaseRenewalOptions) {
    this.#options = options;
    this.#hints = new PendingHints(options.host);
  }

  postHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestResult> {
    return this.#hints.post(storageGroup, epoch, hint);
  }

  /** Resolves all pending hints as 'unknown'. */
  dropHints(): void {
    this.#hints.take().settle(undefined);
  }

  async renew(): Promise<void> {
    const { session, steppingDown } = this.#options;
    if (!session.isJoined || !this.#isNeeded()) return this.dropHints();
    const draws = session.leaseDraws();
    const { givenUp } = steppingDown;
    const hints = this.#hints.take();
    const served = [...this.#options.resources.values()].flatMap((resource) => resource.served ?? []);
    const renewed = (document: RegisterDocument): RegisterDocument | undefined => {
      if (!session.isCurrentIn(document)) return undefined;
      const claim = draws.next();
      return compose(document, [
        (current) => renewLease(current, claim),
        ...givenUp.map((given) => (current: RegisterDocument) => giveUp(current, given)),
        ...hints.changes(),
        ...served.map((each) => (current: RegisterDocument) => recordServed(current, each)),
      ]);
    };
    const outcome = await session.change(renewed, { isRenewal: true });
    const document = documentOf(outcome);
    hints.settle(document);
    if (document !== undefined) this.#forget(served);
    this.#note(outcome);
    const reading = document && draws.readingIn(document, this.#options.host);
    if (document !== undefined && reading !== undefined) this.#extendAll(document, reading);
  }

  /** `sent` is when the change with the lease was sent. One lease covers all copies and addresses of the host. */
  extend(resource: CopyResource, epoch: number, sent: ClockReading): void {
    const { monotonicMs: sentMs } = sent;
    const untilMs = sentMs + this.#options.timing.leaseMs;
    this.#options.addresses?.leaseHeldUntil(untilMs);
    resource.leasedUntilMs = Math.max(resource.leasedUntilMs, untilMs);
    resource.control.leaseHeldUntil(untilMs, epoch, wallOffsetMs(sent), sentMs);
  }

  #isNeeded(): boolean {
    const { steppingDown, resources, addresses } = this.#options;
    if (addresses?.isHolding === true) return true;
    return steppingDown.givenUp.length > 0 || [...resources.values()].some((resource) => resource.active !== undefined);
  }

  #forget(served: readonly NowServed[]): void {
    for (const resource of this.#options.resources.values()) {
      if (resource.served !== undefined && served.includes(resource.served)) resource.served = undefined;
    }
  }

  /** Logs once when renewals begin to fail, and once when they recover. */
  #note(outcome: ChangeOutcome): void {
    const isRenewed = outcome.kind === 'changed';
    if (isRenewed !== this.#isRenewing) {
      const message = isRenewed ? 'lease is renewed again' : 'lease is not renewed';
      this.#options.logger.warn({ outcome: outcome.kind }, message);
    }
    this.#isRenewing = isRenewed;
  }

  #extendAll(document: RegisterDocument, reading: ClockReading): void {
    this.#options.addresses?.leaseHeldUntil(reading.monotonicMs + this.#options.timing.leaseMs);
    for (const resource of this.#options.resources.values()) {
      const group = member(document.storageGroups, resource.storageGroup);
      const isOwned = group?.active === resource.copy && group.epoch === resource.active?.epoch;
      if (resource.active !== undefined && isOwned) this.extend(resource, resource.active.epoch, reading);
    }
  }
}
