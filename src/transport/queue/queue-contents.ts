/** The in-memory state of a queue: each message's position in the log, phase and status. Replay rebuilds it. */

import { decode } from '../../base/binary.ts';
import type { Clock } from '../../base/clock.ts';
import type { LogRecord } from '../../log/record.ts';
import { deliveryHeadOf } from '../../mail/transit/delivery.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { type Arrival, Dumpster } from './dumpster.ts';
import { OwedMail } from './owed-mail.ts';
import { type Place, placeOf, type QueueJournal } from './queue-journal.ts';
import { messageConfirmed, messageStands, queueRecordKinds } from './queue-records.ts';
import type { QueuedMessage } from './queued-message.ts';
import {
  addressesOwed,
  afterAttempt,
  afterLoss,
  isUntouched,
  type MessageStatus,
  stillWaiting,
} from './recipient-status.ts';

export interface Entry {
  readonly place: Place;
  readonly acceptedMs: number;
  /** `shadow`: another hub delivers it, and this one only if that one does not (queue-shadows.ts). */
  phase: 'delivering' | 'waiting' | 'parked' | 'retained' | 'shadow';
  /** For a retained message: the epoch whose active copy has it. It stays set after a lossy failover. */
  epoch: number;
  /** For a parked message: when it is retried. */
  dueMs: number;
  /** Undefined while all recipients fare alike. */
  standing: MessageStatus | undefined;
  /** Hubs on whose disks the message lies, first the one that delivers it; none: on this one alone. */
  hosts: readonly string[];
  /** While a reply waits for a second disk: resolved when a copy has the message, or nobody is to. */
  ended: PromiseWithResolvers<void> | undefined;
  /** Once it has been in the dumpster. */
  arrival?: Arrival;
}

export interface QueueStatus {
  readonly queuedMessages: number;
  readonly queuedBytes: number;
  /** Kept for other hubs, and in none of the other numbers. */
  readonly shadowMessages: number;
  readonly parkedMessages: number;
  readonly dumpsterMessages: number;
  readonly dumpsterBytes: number;
}

const ALONE: readonly string[] = [];

export class QueueContents {
  /** In the order of their LSNs: the first one decides which files are needed. */
  readonly #entries = new Map<string, Entry>();
  /** Where the messages that are stored in pieces begin, which is before their place. In the same order. */
  readonly #piecesFromLsns = new Map<string, number>();
  readonly #dumpster: Dumpster;
  readonly #owed = new OwedMail();
  readonly #shadows = new ShadowCount();
  /** The same few lists for all messages: there may be 200,000. */
  readonly #hostLists = new Map<string, readonly string[]>();
  readonly #host: string;
  #queuedBytes = 0;
  /** Called when a message that other hubs store too has reached a copy, or they no longer need it. */
  onEnded: (deliveryId: Buffer, hosts: readonly string[]) => void = () => undefined;

  /** `host`: this one. */
  constructor(settings: () => TransportSettings, host: string, clock: Clock) {
    this.#dumpster = new Dumpster(settings, host, clock);
    this.#host = host;
  }

  get queuedMessages(): number {
    return this.#entries.size - this.#dumpster.messages - this.#shadows.all.messages;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** The size of all messages, including retained ones and shadows. */
  get bytes(): number {
    return this.#queuedBytes + this.#dumpster.bytes + this.#shadows.all.bytes;
  }

  get shadows(): Amount {
    return this.#shadows.all;
  }

  /** Hubs for which shadows are here. */
  get shadowedHosts(): readonly string[] {
    return this.#shadows.hosts;
  }

  get status(): QueueStatus {
    return {
      queuedMessages: this.queuedMessages,
      queuedBytes: this.#queuedBytes,
      shadowMessages: this.#shadows.all.messages,
      parkedMessages: [...this.#entries.values()].filter(({ phase }) => phase === 'parked').length,
      dumpsterMessages: this.#dumpster.messages,
      dumpsterBytes: this.#dumpster.bytes,
    };
  }

  /** Bytes of messages that are answered for and that this mailbox has refused. */
  owedTo(address: string): number {
    return this.#owed.to(address);
  }

  get(deliveryId: Buffer): Entry | undefined {
    return this.#entries.get(keyOf(deliveryId));
  }

  /** One that this hub is to deliver. */
  queued(deliveryId: Buffer): Entry | undefined {
    const entry = this.get(deliveryId);
    return entry?.phase === 'retained' || entry?.phase === 'shadow' ? undefined : entry;
  }

  all(): MapIterator<Entry> {
    return this.#entries.values();
  }

  /** By what `keyOf` says. */
  entries(): Iterable<[key: string, entry: Entry]> {
    return this.#entries;
  }

  /** Those that are wanted when their turn comes, in the order of their coming. Problem('LogDamaged') */
  async *read(
    journal: QueueJournal,
    isWanted: (entry: Entry) => boolean,
  ): AsyncGenerator<QueuedMessage, void, undefined> {
    const first = this.all().find(isWanted);
    if (first === undefined) return;
    for await (const { lsn, deliveryId, read } of journal.messages(first.place.previousLsn)) {
      const entry = this.get(deliveryId);
      if (entry?.place.lsn === lsn && isWanted(entry)) yield { deliveryId, encoded: await read() };
    }
  }

  first(): Entry | undefined {
    const [first] = this.#entries.values();
    return first;
  }

  /** The log is needed behind this record. Infinity: not at all. */
  get neededBehindLsn(): number {
    const [piecesFromLsn = Number.POSITIVE_INFINITY] = this.#piecesFromLsns.values();
    return Math.min(piecesFromLsn, this.first()?.place.previousLsn ?? Number.POSITIVE_INFINITY);
  }

  /**
   * A message that stands in the log at `place` now; one that stood elsewhere before
   * goes on as it was, at the end of the order.
   */
  enter({ head, place }: { readonly head: Buffer; readonly place: Place }, phase: Entry['phase']): Entry {
    const { deliveryId, acceptedMs } = deliveryHeadOf(head);
    const key = keyOf(deliveryId);
    const former = this.#entries.get(key);
    if (former === undefined) this.#queuedBytes += place.sizeBytes;
    const fresh = { acceptedMs, phase, epoch: 0, dueMs: 0, standing: undefined, hosts: ALONE, ended: undefined };
    const entry: Entry = { ...fresh, ...former, place };
    this.#delete(key);
    this.#entries.set(key, entry);
    if (place.piecesFromLsn !== undefined) this.#piecesFromLsns.set(key, place.piecesFromLsn);
    return entry;
  }

  #delete(key: string): void {
    this.#entries.delete(key);
    this.#piecesFromLsns.delete(key);
  }

  drop(deliveryId: Buffer, entry: Entry): void {
    this.stand(entry, undefined);
    this.takeOver(entry);
    if (entry.phase === 'retained') this.#dumpster.delete(keyOf(deliveryId));
    else this.#queuedBytes -= entry.place.sizeBytes;
    this.#delete(keyOf(deliveryId));
    entry.ended?.resolve();
    this.lieAlone(deliveryId, entry);
  }

  /** The hub that took it. */
  ownerOf({ hosts }: Entry): string {
    return hosts[0] ?? this.#host;
  }

  /** `hosts`: on whose disks it lies. Where another one comes first, it becomes a shadow here. */
  lie(entry: Entry, hosts: readonly string[]): void {
    this.takeOver(entry);
    const key = hosts.join('\n');
    const known = this.#hostLists.get(key) ?? hosts;
    this.#hostLists.set(key, known);
    entry.hosts = known;
    const [first = this.#host] = hosts;
    if (first === this.#host || entry.phase !== 'waiting') return;
    entry.phase = 'shadow';
    this.#queuedBytes -= entry.place.sizeBytes;
    this.#shadows.add(first, entry.place.sizeBytes);
  }

  /** A shadow is this hub's to deliver from now on. */
  takeOver(entry: Entry): void {
    const [first] = entry.hosts;
    if (entry.phase !== 'shadow' || first === undefined) return;
    entry.phase = 'waiting';
    this.#queuedBytes += entry.place.sizeBytes;
    this.#shadows.remove(first, entry.place.sizeBytes);
  }

  /** Other hubs need it no longer. */
  lieAlone(deliveryId: Buffer, entry: Entry): void {
    if (entry.hosts.length > 0) this.onEnded(deliveryId, entry.hosts);
    entry.hosts = ALONE;
  }

  stand(entry: Entry, standing: MessageStatus | undefined): void {
    this.#owed.add(addressesOwed(entry.standing), -entry.place.sizeBytes);
    entry.standing = standing;
    this.#owed.add(addressesOwed(standing), entry.place.sizeBytes);
  }

  /** All who were left of a queued message have it. It goes on lying where it does. */
  retain(deliveryId: Buffer, entry: Entry, epoch: number, isReplayed = false): void {
    this.takeOver(entry);
    const { standing, place } = entry;
    if (standing !== undefined) {
      const state = { kind: 'delivered', epoch } as const;
      const outcomes = stillWaiting(standing).map(({ address }) => ({ address, state }));
      this.stand(entry, afterAttempt(standing, outcomes, 0));
    }
    entry.phase = 'retained';
    entry.epoch = epoch;
    this.#queuedBytes -= place.sizeBytes;
    const retained = { sizeBytes: place.sizeBytes, acceptedMs: lastAcceptedMs(entry), isReplayed };
    entry.arrival = this.#dumpster.add(keyOf(deliveryId), this.ownerOf(entry), retained, entry.arrival);
    entry.ended?.resolve();
  }

  /** A takeover to `epoch` may have lost what earlier epochs had: it waits again. */
  lose(epoch: number, entries = this.entries()): void {
    for (const [key, entry] of entries) {
      if (entry.standing !== undefined) this.stand(entry, afterLoss(entry.standing, epoch));
      const isWhole = entry.standing === undefined ? entry.epoch >= epoch : stillWaiting(entry.standing).length === 0;
      if (entry.phase !== 'retained' || isWhole) continue;
      this.#dumpster.delete(key);
      this.#queuedBytes += entry.place.sizeBytes;
      entry.phase = 'waiting';
    }
  }

  /** Lets go of what the dumpster need not keep. Only the hub that took a message says so to the other one. */
  shrink(): void {
    for (const key of this.#dumpster.shrink()) {
      const entry = this.#entries.get(key);
      this.#delete(key);
      if (entry?.hosts[0] === this.#host) this.lieAlone(idOf(key), entry);
    }
  }

  /** The next record of a log that begins behind `firstLsn`. Problem('Malformed') */
  replay(record: LogRecord, previousLsn: number, firstLsn: number): void {
    const { kind, payload } = record;
    const place = placeOf(record, previousLsn);
    // Its first pieces went with their files: so it was needed no longer.
    if ((place?.piecesFromLsn ?? firstLsn) < firstLsn) return;
    if (place !== undefined) this.enter({ head: payload, place }, 'waiting');
    else if (kind === queueRecordKinds.messageConfirmed) this.#replayConfirmed(payload);
    else if (kind === queueRecordKinds.messageStands) {
      const { deliveryId, standing, hosts } = decode(messageStands, payload);
      const entry = this.get(deliveryId);
      if (entry === undefined) return;
      // A record that only says where the message lies.
      const isAboutHosts = hosts.length > 0 && entry.standing === undefined && isUntouched(standing);
      if (!isAboutHosts) this.stand(entry, standing);
      this.lie(entry, hosts);
    }
  }

  #replayConfirmed(payload: Buffer): void {
    const { deliveryId, epoch, retained } = decode(messageConfirmed, payload);
    const entry = this.get(deliveryId);
    if (entry === undefined) return;
    if (!retained) this.drop(deliveryId, entry);
    else if (entry.phase === 'retained') entry.epoch = Math.max(entry.epoch, epoch);
    else this.retain(deliveryId, entry, epoch, true);
  }
}

/** By what attempts have said. */
function lastAcceptedMs({ acceptedMs, standing }: Entry): number {
  const all = standing?.recipients.map((recipient) => recipient.acceptedMs) ?? [];
  return Math.max(acceptedMs, ...all);
}

export function idOf(key: string): Buffer {
  return Buffer.from(key, 'latin1');
}

export function keyOf(deliveryId: Buffer): string {
  return deliveryId.toString('latin1');
}

interface Amount {
  readonly messages: number;
  readonly bytes: number;
}

const NOTHING: Amount = { messages: 0, bytes: 0 };

/** Counts the shadows that this hub keeps for each other hub. */
class ShadowCount {
  readonly #byHost = new Map<string, Amount>();

  get all(): Amount {
    let all = NOTHING;
    for (const { messages, bytes } of this.#byHost.values())
      all = { messages: all.messages + messages, bytes: all.bytes + bytes };
    return all;
  }

  /** Hubs for which there is something here. */
  get hosts(): readonly string[] {
    return [...this.#byHost.keys()];
  }

  add(host: string, sizeBytes: number): void {
    const { messages, bytes } = this.#byHost.get(host) ?? NOTHING;
    this.#byHost.set(host, { messages: messages + 1, bytes: bytes + sizeBytes });
  }

  remove(host: string, sizeBytes: number): void {
    const { messages, bytes } = this.#byHost.get(host) ?? NOTHING;
    if (messages > 1) this.#byHost.set(host, { messages: messages - 1, bytes: bytes - sizeBytes });
    else this.#byHost.delete(host);
  }
}
