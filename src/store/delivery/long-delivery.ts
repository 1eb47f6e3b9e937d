/**
 * Records the plan of a delivery to many mailboxes in several turns, so that other users are served in between.
 *
 * The scripts' mail and marks come first, then the mailboxes in slices, and the mail for recipients elsewhere last. A
 * retry after any record skips what is done. A mailbox whose plan is outdated by its turn is left to the next plan. It
 * may have become a recipient elsewhere, so that mail waits for a plan of which nothing is outdated.
 */
import { present } from '../../base/assert.ts';
import { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import { Mutex } from '../../base/async/mutex.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { sha256 } from '../../base/checksum.ts';
import { piecesOf } from '../../base/pieces.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import type { Delivery, DeliveryResult } from '../../mail/transit/delivery.ts';
import { asRemoteBytes } from '../../mail/transit/large-delivery.ts';
import type { ChangePort, Incoming, Plan } from '../change-port.ts';
import { mailboxesServed } from '../idempotency/known-delivery.ts';
import { DELIVERY_TURN, REMEMBERED_LONG_DELIVERIES } from '../limits.ts';
import type { Destination, Folder, Mailbox } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Audience } from './audience.ts';
import type { Share } from './hidden-copies.ts';
import type { PurgedMail } from './purged-mail.ts';

/** What the long deliveries of a storage group share. */
export class LongDeliveries {
  /** By delivery id. A retry that met half of the scripts' marks would send the other half of the redirects again. */
  readonly #attempts = new KeyedSemaphore<string>();
  /** By a hash of the delivery's id and trace: the recipients that need nothing more. */
  readonly #finished = new BoundedMap<string, ReadonlySet<string>>(REMEMBERED_LONG_DELIVERIES);
  /** Held until a slice is committed, because the changes of others wait behind all records that are under way. */
  readonly slices = new Mutex();

  /**
   * Calls `deliver` with the recipients that no earlier attempt has finished. Planning them again could outlast the
   * hub's timeout, like the first attempt, and the hub would then retry for ever.
   */
  attempt(
    { deliveryId, trace, recipients }: Delivery,
    deliver: (recipients: readonly string[]) => Promise<readonly DeliveryResult[]>,
  ): Promise<readonly DeliveryResult[]> {
    const key = sha256(deliveryId, Buffer.from(trace)).toString('hex');
    return this.#attempts.run(deliveryId.toString('hex'), async () => {
      const finished = this.#finished.get(key) ?? new Set();
      const open = recipients.filter((each) => !finished.has(each));
      const planned = (open.length === 0 ? [] : await deliver(open)).values();
      const results = recipients.map((recipient): DeliveryResult => {
        if (finished.has(recipient)) return { recipient, outcome: 'duplicate' };
        return present(planned.next().value, 'A plan has a result for each recipient');
      });
      const accepted = results.flatMap(({ recipient, outcome }) => (outcome === 'refused' ? [] : recipient));
      this.#finished.set(key, finished.union(new Set(accepted)));
      return results;
    });
  }
}

export class LongDelivery {
  /** The destinations of every delivery plan that has been recorded so far. */
  readonly destinations: Destination[] = [];
  readonly #port: ChangePort;
  readonly #delivery: Delivery;
  readonly #purged: PurgedMail;
  readonly #slices: Mutex;
  #isBegun = false;

  constructor(port: ChangePort, delivery: Delivery, purged: PurgedMail, { slices }: LongDeliveries) {
    this.#slices = slices;
    this.#port = port;
    this.#delivery = delivery;
    this.#purged = purged;
  }

  /** Resolves to false if the delivery must be planned again. */
  async record(audience: Audience): Promise<boolean> {
    await this.#step(this.#delivery, (state) => ({ facts: audience.factsOfScripts(state), result: undefined }));
    const { mailboxes } = audience;
    const message = mailboxes.length > DELIVERY_TURN.mailboxes ? await this.#inPieces() : this.#delivery;
    const outdated: Mailbox[] = [];
    for (let first = 0; first < mailboxes.length; first += DELIVERY_TURN.mailboxes) {
      const slice = mailboxes.slice(first, first + DELIVERY_TURN.mailboxes);
      outdated.push(...(await this.#step(message, (state) => this.#planSlice(state, audience, slice))));
    }
    if (outdated.length === 0)
      await this.#step(this.#delivery, (state) => ({ facts: audience.factsOfOnwardMail(state), result: undefined }));
    const skipped = new Set([...this.destinations, ...outdated].map(({ address }) => address));
    for (const each of audience.destinations) if (!skipped.has(each.address)) this.destinations.push(each);
    return outdated.length === 0;
  }

  /** After the first record no error may say that nobody has the message: its sender would send it again. */
  errorFor(cause: unknown): unknown {
    if (!this.#isBegun || !isProblem(cause)) return cause;
    const message = `Cannot finish the delivery: only some recipients have the message. Try again. ${cause.message}`;
    return new Problem('OutcomeUnknown', message, { temporary: true, cause });
  }

  /** Only a message that comes in pieces is stored once for all slices (bodies/large-messages.ts). */
  async #inPieces(): Promise<Incoming> {
    const { bytes, remote } = this.#delivery;
    if (remote !== undefined || bytes.length <= DELIVERY_TURN.repeatedBytes) return this.#delivery;
    return { bytes, remote: await asRemoteBytes(piecesOf(bytes), () => this.#port.yieldTurn()) };
  }

  #step<T>(message: Incoming, plan: (state: PlanContext) => Plan<T>): Promise<T> {
    return this.#slices.run(async () => {
      await this.#port.yieldTurn();
      const { facts, result } = await this.#port.bringIn([message], (state) => {
        const planned = plan(state);
        return { facts: planned.facts, result: planned };
      });
      this.#isBegun ||= facts.length > 0;
      if (facts.length > 0) await this.#port.committed(this.#port.state().tally.appliedLsn);
      return result;
    });
  }

  #planSlice(state: PlanContext, audience: Audience, mailboxes: readonly Mailbox[]): Plan<readonly Mailbox[]> {
    const { deliveryId, acceptedMs } = this.#delivery;
    const served = mailboxesServed(state.queries.delivery(deliveryId), acceptedMs);
    const isPurged = ({ mailbox, fate }: Share): boolean =>
      fate.filed.length > 0 && (this.#purged.isPurgedIn(state, mailbox) || this.#purged.isPending);
    const { facts, outdated } = audience.factsOfMailboxes(state, mailboxes, (share) =>
      served.has(share.mailbox.id) || isPurged(share) ? undefined : withPresentFolders(state, share),
    );
    return { facts, result: outdated };
  }
}

/** Reads the next UIDs again. Undefined if the mailbox or a folder is gone. */
function withPresentFolders({ queries }: PlanContext, share: Share): Share | undefined {
  const { mailbox, fate } = share;
  const current = ({ id, name, mailboxId }: Folder): Folder | undefined => {
    const folder = queries.folderById(id);
    return folder?.name === name && (mailboxId === mailbox.id || queries.mailboxById(mailboxId)) ? folder : undefined;
  };
  const filed = fate.filed.flatMap((each) => {
    const folder = current(each.folder);
    return folder === undefined ? [] : { ...each, folder };
  });
  const hiddenIn = fate.hiddenIn && current(fate.hiddenIn);
  const isWhole = filed.length === fate.filed.length && (hiddenIn === undefined) === (fate.hiddenIn === undefined);
  return isWhole && queries.mailboxById(mailbox.id) ? { ...share, fate: { ...fate, filed, hiddenIn } } : undefined;
}
