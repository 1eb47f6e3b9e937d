/**
 * The transport dumpster on the disks of two hubs. The hub that took a message may stand on the machine of the active
 * copy, and then dies in the very moment for which it keeps the message. So a second hub keeps it too, with the epoch
 * of the copy that has it. From then on neither needs the other: each delivers what it has when it sees a takeover that
 * may have lost that epoch's records, and the store takes each id once.
 *
 * A message goes to the second hub when the copy has answered, and only for those who have it. Sent beside the
 * delivery it would be there sooner, but could outlive a refusal.
 */
import { type Entry, idOf, type QueueContents } from './queue-contents.ts';
import type { QueueJournal } from './queue-journal.ts';
import { type EncodedMessage, envelopeOf, type QueuedMessage } from './queued-message.ts';
import { initialStatus } from './recipient-status.ts';

export interface SharedDumpsterOptions {
  /** The name of this hub. */
  readonly host: string;
  readonly journal: QueueJournal;
  readonly contents: QueueContents;
  /** Whether a takeover may lose what the active copy has, in the present mode. */
  readonly isNeeded: () => boolean;
  /** A message of the queue, or a shadow, is in the copy of `epoch`: it goes into the dumpster. */
  readonly retain: (deliveryId: Buffer, entry: Entry, epoch: number) => void;
}

/** What a second hub must know of a message in the dumpster. */
export interface Delivered {
  readonly epoch: number;
  /** Those who have it. Undefined: all whom it names. */
  readonly recipients: readonly string[] | undefined;
}

export class SharedDumpster {
  readonly #options: SharedDumpsterOptions;

  constructor(options: SharedDumpsterOptions) {
    this.#options = options;
  }

  // ── messages of this hub ─────────────────────────────────────────────────────────────────────────────────────────

  /** Undefined for a message that is not in the dumpster, or of which no other hub can be told. */
  delivered(deliveryId: Buffer): Delivered | undefined {
    const entry = this.#options.contents.get(deliveryId);
    return entry && deliveredOf(entry);
  }

  /** The ids of what this hub counts on `keeper` for. */
  keptBy(keeper: string): readonly Buffer[] {
    const { host, contents } = this.#options;
    const ids: Buffer[] = [];
    for (const [key, { phase, hosts }] of contents.entries())
      if (phase === 'retained' && hosts[0] === host && hosts.includes(keeper)) ids.push(idOf(key));
    return ids;
  }

  /** Messages that this hub has answered for and that no hub keeps of which `keeps` is true. */
  exposed(keeps: (host: string) => boolean): number {
    const { contents, isNeeded } = this.#options;
    return isNeeded() ? contents.all().reduce((sum, entry) => sum + (this.#isAlone(entry, keeps) ? 1 : 0), 0) : 0;
  }

  /** The same messages, in the order of their coming. Problem('LogDamaged') */
  async *alone(keeps: (host: string) => boolean): AsyncGenerator<QueuedMessage, void, undefined> {
    const { contents, journal, isNeeded } = this.#options;
    if (isNeeded()) yield* contents.read(journal, (entry) => this.#isAlone(entry, keeps));
  }

  #isAlone(entry: Entry, keeps: (host: string) => boolean): boolean {
    const { host, contents } = this.#options;
    const isOurs = contents.ownerOf(entry) === host && entry.ended === undefined;
    return isOurs && !entry.hosts.some((each) => each !== host && keeps(each)) && deliveredOf(entry) !== undefined;
  }

  // ── messages of other hubs ───────────────────────────────────────────────────────────────────────────────────────

  /** Resolves when it is durable here. Problems of the log, and as of Pieces; then it is not here. */
  async keep(owner: string, epoch: number, encoded: EncodedMessage): Promise<void> {
    const { host, contents, journal, retain } = this.#options;
    const { deliveryId, recipients, acceptedMs } = await envelopeOf(encoded);
    if (contents.get(deliveryId) !== undefined) this.onRetained(owner, deliveryId, epoch);
    else
      await journal.message(encoded, (append) => {
        if (contents.get(deliveryId) !== undefined) return;
        const entry = contents.enter(append(), 'waiting');
        contents.lie(entry, [owner, host]);
        // Without these records it is ours after a restart, which costs an attempt.
        journal.note(() => journal.standing(deliveryId, initialStatus(recipients, acceptedMs), entry.hosts));
        retain(deliveryId, entry, epoch);
      });
    await journal.durable();
  }

  /** `teller`, which has the message too, has delivered it to the copy of `epoch`. */
  onRetained(teller: string, deliveryId: Buffer, epoch: number): void {
    const { contents, retain } = this.#options;
    const entry = contents.get(deliveryId);
    if (entry?.hosts.includes(teller) === true && entry.phase !== 'retained') retain(deliveryId, entry, epoch);
  }

  /** Those that are not here. Resolves when the others are durable: a hub whose disk stands still does not answer. */
  async lacking(deliveryIds: readonly Buffer[]): Promise<readonly Buffer[]> {
    const { contents, journal } = this.#options;
    const lacking = deliveryIds.filter((id) => contents.get(id) === undefined);
    await journal.durable();
    return lacking;
  }
}

/**
 * Who was owed a message for many hours has got it under another id (recipient-status.ts), which only this hub knows.
 */
function deliveredOf({ phase, epoch, standing, acceptedMs }: Entry): Delivered | undefined {
  if (phase !== 'retained') return undefined;
  if (standing === undefined) return { epoch, recipients: undefined };
  const atRisk = standing.recipients.flatMap(({ state, ...recipient }) =>
    state.kind === 'delivered' && state.epoch > 0 ? { ...recipient, epoch: state.epoch } : [],
  );
  if (atRisk.length === 0 || atRisk.some((each) => each.acceptedMs !== acceptedMs)) return undefined;
  return { epoch: Math.min(...atRisk.map((each) => each.epoch)), recipients: atRisk.map(({ address }) => address) };
}
