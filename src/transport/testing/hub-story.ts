/** A test fixture for deliveries: the hub's inner parts, over two in-memory copies and an in-memory log. */
import { silentLogger } from '../../base/logger.ts';
import { piecesOf } from '../../base/pieces.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import type { RecipientLookup } from '../../directory/recipients.ts';
import { MemoryDisk, type MemoryLogDevice } from '../../log/testing/memory-disk.ts';
import { TransactionLog } from '../../log/transaction-log.ts';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { FIRST_BYTES } from '../../mail/transit/large-delivery.ts';
import { Copies, STORAGE_GROUP } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { DeliveryClient } from '../delivery/delivery-client.ts';
import { deliveryClientLimits, queueLimits } from '../limits.ts';
import { HubShadows } from '../queue/hub-shadows.ts';
import { OwedReports } from '../queue/owed-reports.ts';
import { type CommitMode, DeliveryQueue } from '../queue/queue.ts';
import { Redelivery } from '../queue/redelivery.ts';
import { Acceptance, type IncomingMessage, type Verdict } from '../reception/acceptance.ts';
import { DeliveryIds } from '../reception/delivery-id.ts';
import { Route } from '../route.ts';

export const ANNA = 'anna@example.com';
export const BERND = 'bernd@example.com';

/** What several hubs of one test share. */
export interface HubWorld {
  readonly clock: ManualClock;
  readonly copies: Copies;
  readonly store: MemoryStore;
}

export function hubWorld(): HubWorld {
  const clock = new ManualClock();
  return { clock, copies: new Copies(clock), store: new MemoryStore([ANNA, BERND]) };
}

export class HubStory {
  /** For the next messages: the spam filter's verdict, and the fields that submission has prepended. */
  spam: string | undefined;
  added = '';
  readonly clock: ManualClock;
  readonly copies: Copies;
  readonly store: MemoryStore;
  readonly host: string;
  /** The hubs that may keep shadows of this queue. Undefined if one disk is enough. */
  others: readonly string[] | undefined;
  mode: CommitMode;
  /** By mailbox: the address that senders use for it. */
  names: ReadonlyMap<string, string> = new Map();
  limits = { ...queueLimits };
  disk = new MemoryDisk();
  /** The log failures that were reported to the queue's owner. */
  readonly logFailures: Error[] = [];
  #starts = 0;
  #running:
    | {
        log: TransactionLog;
        queue: DeliveryQueue;
        redelivery: Redelivery;
        finder: CopyFinder;
        acceptance: Acceptance;
        device: MemoryLogDevice;
        shadows: HubShadows | undefined;
      }
    | undefined;

  constructor(mode: CommitMode = 'sync', { clock, copies, store } = hubWorld(), host = 'hub') {
    this.mode = mode;
    this.clock = clock;
    this.copies = copies;
    this.store = store;
    this.host = host;
  }

  get queue(): DeliveryQueue {
    return this.#parts.queue;
  }

  /** The messages that are on no other reachable disk. */
  get exposed(): number {
    return this.#parts.shadows?.exposedIn(this.queue) ?? 0;
  }

  /** Like `exposed`, for the dumpster. */
  get exposedInDumpster(): number {
    return this.#parts.shadows?.exposedInDumpster(this.queue) ?? 0;
  }

  get log(): TransactionLog {
    return this.#parts.log;
  }

  get device(): MemoryLogDevice {
    return this.#parts.device;
  }

  /** The bytes in flight on the hub's channel to the active copy. */
  get bytesInFlight(): number {
    return this.#parts.finder.active()?.rpc.bytesInFlight ?? 0;
  }

  get #parts() {
    if (this.#running === undefined) throw new Error('The hub is not running');
    return this.#running;
  }

  async start(): Promise<this> {
    await this.disk.makeFolder();
    const device = this.disk.device();
    const { log } = await TransactionLog.open({
      disk: this.disk,
      device,
      folder: 'queue',
      clock: this.clock,
      random: new SeededRandom(5),
      logger: silentLogger,
      fileSizeBytes: 64 * 1024,
      ifMissing: 'empty',
    });
    const { clock } = this;
    const logger = silentLogger;
    const mode = () => this.mode;
    const onLogFailed = (failure: Error) => void this.logFailures.push(failure);
    const { host, others, limits } = this;
    const queue = await DeliveryQueue.open({ log, clock, logger, mode, limits, onLogFailed, host });
    const finder = this.copies.finder(host);
    const network = this.copies.network.host(host);
    const shadows = others && new HubShadows({ host, others, network, gate: () => undefined, clock, logger });
    const secondDisk = shadows?.add({ storageGroup: STORAGE_GROUP, queue, finder });
    shadows?.start();
    const client = new DeliveryClient({ finder, clock, limits: deliveryClientLimits });
    const route = new Route({ storageGroup: STORAGE_GROUP, client, queue, mode, clock, logger, secondDisk });
    const directory = { locateAll: async (all: readonly string[]) => all.map((address) => this.#locate(address)) };
    const reports = new OwedReports({ directory, acceptedDomains: ['example.com'], host, clock, logger });
    reports.routes.set(STORAGE_GROUP, route);
    const redelivery = new Redelivery({ queue, finder, clock, logger, reports });
    const ids = new DeliveryIds(clock, new SeededRandom(++this.#starts));
    const acceptance = new Acceptance({ routes: new Map([[route.storageGroup, route]]), ids, clock, logger });
    this.#running = { log, queue, redelivery, finder, acceptance, device, shadows };
    await settle();
    return this;
  }

  /** Looks up the senders that these tests use. */
  #locate(address: string): RecipientLookup {
    if (!address.endsWith('@example.com')) return { outcome: 'not-local' };
    const isKnown = this.store.mailboxByAddress(address) !== undefined;
    return isKnown ? { outcome: 'known', address, storageGroup: STORAGE_GROUP } : { outcome: 'unknown' };
  }

  async stop(): Promise<void> {
    const { log, queue, redelivery, finder, shadows } = this.#parts;
    shadows?.close();
    await redelivery.close();
    await queue.close();
    finder.close();
    await log.close();
    this.#running = undefined;
  }

  /** Crashes the machine without closing anything. Unsynced writes may be lost. */
  crash(seed: number): void {
    const { finder, shadows } = this.#parts;
    this.disk.stopBefore(this.disk.steps);
    finder.close();
    shadows?.close();
    this.copies.network.cut(this.host);
    this.disk = this.disk.afterCrash(new SeededRandom(seed), 'some');
    this.#running = undefined;
  }

  /** Cuts the hub off from all copies. It still reaches other hubs. */
  cutFromCopies(): void {
    this.#parts.finder.setHosts([]);
  }

  /** Lets all pending work between the parts finish, without advancing the time enough for any relevant timer. */
  async calm(): Promise<void> {
    for (let round = 0; round < 20; round++) await this.clock.advance(0.1);
  }

  /** Returns the reply codes, one for each recipient, or `no-answer` if the connection would close without a reply. */
  async send(text: string, recipients: readonly string[] = [ANNA]): Promise<string> {
    return this.codes(await this.accept(text, recipients));
  }

  /** Behaves like LMTP, unless `hasOneReply`. */
  accept(
    text: string,
    recipients: readonly string[] = [ANNA],
    hasOneReply = false,
    sender = 'sender@example.org',
  ): Promise<Verdict> {
    const bytes = Buffer.from(`${this.added}Subject: story\r\n\r\n${text}\r\n`);
    const isLarge = bytes.length >= deliveryClientLimits.largeMessageBytes;
    const message: IncomingMessage = {
      sender,
      recipients: recipients.map((address) => {
        const recipient = { address, storageGroup: STORAGE_GROUP };
        return address.endsWith('@outside.test') ? { ...recipient, isOutgoing: true } : recipient;
      }),
      ...(isLarge ? { bytes: bytes.subarray(0, FIRST_BYTES), rest: piecesOf(bytes.subarray(FIRST_BYTES)) } : { bytes }),
      trace: encodeTrace({ received: '', names: this.names, spam: this.spam }),
      addedBytes: this.added.length,
      hasOneReply,
    };
    return this.#parts.acceptance.accept(message);
  }

  codes(verdict: Verdict): string {
    return verdict.kind === 'answer' ? verdict.replies.map((reply) => reply.code).join(' ') : 'no-answer';
  }

  /** The bodies that a mailbox has got, in order. */
  bodies(address = ANNA): readonly string[] {
    return this.store.messagesOf(address).map((text) => text.split('\r\n')[2] ?? '');
  }
}
