/**
 * Tracks which hubs hold a queue's messages. A queued message is on two: the hub that accepted it delivers it, and the
 * other keeps its *shadow* until told of the delivery. An abandoned shadow is delivered too: the store takes each id
 * once, so an extra attempt costs nothing, and a missing one would lose mail.
 */
import { temporaryProblem } from '../../base/problem.ts';
import type { QueueLimits } from '../limits.ts';
import { type Entry, idOf, keyOf, type QueueContents } from './queue-contents.ts';
import type { QueueJournal } from './queue-journal.ts';
import { type EncodedMessage, type Envelope, envelopeOf, type QueuedMessage, sizeOfEncoded } from './queued-message.ts';
import { initialStatus } from './recipient-status.ts';

export interface QueueShadowsOptions {
  /** The name of this hub. */
  readonly host: string;
  readonly limits: Pick<QueueLimits, 'maxQueuedBytes' | 'maxQueuedMessages'>;
  readonly journal: QueueJournal;
  readonly contents: QueueContents;
  /** There is something to deliver. */
  readonly wake: () => void;
}

export class QueueShadows {
  readonly #options: QueueShadowsOptions;

  constructor(options: QueueShadowsOptions) {
    this.#options = options;
  }

  /** Hubs for which shadows are here. */
  get hosts(): readonly string[] {
    return this.#options.contents.shadowedHosts;
  }

  // ── messages of this hub that others keep too ────────────────────────────────────────────────────────────────────

  /** Calls `listener` when a message that other hubs store too has reached a copy, and when it is dropped here. */
  onEnded(listener: (deliveryId: Buffer, hosts: readonly string[]) => void): void {
    this.#options.contents.onEnded = listener;
  }

  /** Its reply waits. Resolves when the message is needed here no longer: a copy has it. */
  async whenEnded(deliveryId: Buffer): Promise<void> {
    const entry = this.#options.contents.queued(deliveryId);
    if (entry === undefined) return;
    entry.ended ??= Promise.withResolvers<void>();
    await entry.ended.promise;
  }

  /** Its reply waits, whatever becomes of it. */
  awaited(deliveryId: Buffer): void {
    const entry = this.#options.contents.get(deliveryId);
    if (entry !== undefined) entry.ended ??= Promise.withResolvers<void>();
  }

  /** Its reply waits no longer. */
  answered(deliveryId: Buffer): void {
    const entry = this.#options.contents.get(deliveryId);
    if (entry !== undefined) entry.ended = undefined;
  }

  /** `keeper` has the message on its disk, too. False: it does not wait for a copy any more. */
  lieAt(keeper: string, { deliveryId, recipients, acceptedMs }: Envelope): boolean {
    const { host, contents, journal } = this.#options;
    const entry = contents.get(deliveryId);
    if (entry === undefined || entry.phase === 'shadow') return false;
    contents.lie(entry, [host, keeper]);
    const standing = entry.standing ?? initialStatus(recipients, acceptedMs);
    journal.note(() => journal.standing(deliveryId, standing, entry.hosts));
    return entry.phase !== 'retained';
  }

  /** As it stands in the log; undefined when it is gone. Problem('LogDamaged') */
  async logged(deliveryId: Buffer): Promise<EncodedMessage | undefined> {
    const { contents, journal } = this.#options;
    const isIt = (entry: Entry): boolean => entry === contents.get(deliveryId);
    for await (const { encoded } of contents.read(journal, isIt)) return encoded;
    return undefined;
  }

  /** The ids of what this hub delivers and `keeper` keeps. */
  keptBy(keeper: string): readonly Buffer[] {
    const { host, contents } = this.#options;
    const ids: Buffer[] = [];
    for (const [key, { phase, hosts }] of contents.entries())
      if (phase !== 'retained' && hosts[0] === host && hosts.includes(keeper)) ids.push(idOf(key));
    return ids;
  }

  /** The other hub has not got them, or not any more. */
  lieHereAlone(deliveryIds: readonly Buffer[]): void {
    const { contents } = this.#options;
    for (const deliveryId of deliveryIds) {
      const entry = contents.get(deliveryId);
      if (entry !== undefined && entry.phase !== 'shadow') contents.lie(entry, []);
    }
  }

  /** Messages that this hub has answered for and that lie on no other disk within reach. */
  exposed(isThere: (host: string) => boolean): number {
    const { host, contents } = this.#options;
    let messages = 0;
    for (const { phase, hosts, ended } of contents.all()) {
      const isAnswered = (phase === 'waiting' || phase === 'parked') && ended === undefined;
      if (isAnswered && !hosts.some((each) => each !== host && isThere(each))) messages += 1;
    }
    return messages;
  }

  /**
   * Messages of this hub that no hub keeps of which `isThere` is true, in the order of their coming. What a mailbox
   * has refused is not among them: how that stands is known here alone. Problem('LogDamaged')
   */
  alone(isThere: (host: string) => boolean): AsyncGenerator<QueuedMessage, void, undefined> {
    const { host, contents, journal } = this.#options;
    const isAlone = ({ phase, standing, hosts }: Entry): boolean =>
      phase === 'waiting' && standing === undefined && !hosts.some((each) => each !== host && isThere(each));
    return contents.read(journal, isAlone);
  }

  // ── messages of other hubs ───────────────────────────────────────────────────────────────────────────────────────

  /** Resolves when it is durable here. Problem('QueueFull' | 'QueueHung'), the log's, and as of Pieces. */
  async keep(owner: string, encoded: EncodedMessage): Promise<void> {
    const { host, contents, journal } = this.#options;
    const { deliveryId, recipients, acceptedMs } = await envelopeOf(encoded);
    if (contents.get(deliveryId) === undefined) {
      journal.refuseWhileHung();
      this.#refuseWhenFull(sizeOfEncoded(encoded));
      await journal.message(encoded, (append) => {
        if (contents.get(deliveryId) !== undefined) return;
        // Between the two there is no wait, in which it would look like a message of our own.
        const entry = contents.enter(append(), 'waiting');
        contents.lie(entry, [owner, host]);
        // Without this record it is ours after a restart, which costs an attempt.
        journal.note(() => journal.standing(deliveryId, initialStatus(recipients, acceptedMs), entry.hosts));
      });
    }
    await journal.durable();
  }

  /** `teller`, which has them too, says that they have arrived. Of the dumpster: that its own are too old. */
  arrived(teller: string, deliveryIds: readonly Buffer[]): void {
    const { contents, journal } = this.#options;
    for (const deliveryId of deliveryIds) {
      const entry = contents.get(deliveryId);
      if (entry?.hosts.includes(teller) !== true) continue;
      if (entry.phase === 'retained' && entry.hosts[0] !== teller) continue;
      journal.note(() => journal.confirmation({ deliveryId, epoch: 0, retained: false }));
      // The hub that reported this needs no notification.
      contents.lie(entry, []);
      contents.drop(deliveryId, entry);
    }
  }

  /**
   * `owner` still delivers these, and counts on us. Everything else that waits here for it is ours from now on: it may
   * have arrived without our hearing of it, or `owner` has lost its disk. Returns those that are not here.
   */
  compare(owner: string, deliveryIds: readonly Buffer[]): readonly Buffer[] {
    const { contents, wake } = this.#options;
    const its = new Set(deliveryIds.map(keyOf));
    for (const [key, entry] of contents.entries())
      if (entry.hosts[0] === owner && entry.epoch === 0 && !its.has(key)) contents.lie(entry, []);
    wake();
    return deliveryIds.filter((id) => contents.get(id) === undefined);
  }

  /** `owner` does not deliver them, and may have them all the same. */
  takeOver(owner: string): void {
    const { contents, wake } = this.#options;
    for (const entry of contents.all()) if (entry.hosts[0] === owner) contents.takeOver(entry);
    wake();
  }

  /** They have as much room as the hub's own messages, and take none from these. */
  #refuseWhenFull(sizeBytes: number): void {
    const { limits, contents } = this.#options;
    const { messages, bytes } = contents.shadows;
    if (bytes + sizeBytes <= limits.maxQueuedBytes && messages < limits.maxQueuedMessages) return;
    throw temporaryProblem('QueueFull', `Cannot keep a message for another hub: ${messages} are here already.`);
  }
}
