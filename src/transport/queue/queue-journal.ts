/** Writes and reads the records of a queue's log, and notifies the owner when the log has failed. */

import { Semaphore } from '../../base/async/semaphore.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import { decode, encode } from '../../base/binary.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Pieces, piecesInOrder, piecesOf, wholeOf } from '../../base/pieces.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { type LogRecord, readFrame } from '../../log/record.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import { DELIVERY_HEAD_BYTES, deliveryHeadOf } from '../../mail/transit/delivery.ts';
import type { QueueLimits } from '../limits.ts';
import {
  type Confirmation,
  type MessageInPieces,
  messageConfirmed,
  messageInPieces,
  messagePiece,
  messageStands,
  queueRecordKinds,
} from './queue-records.ts';
import { type EncodedMessage, noYield, sizeOfEncoded } from './queued-message.ts';
import type { MessageStatus } from './recipient-status.ts';

export interface QueueJournalOptions {
  /** The caller closes it, after the queue. */
  readonly log: TransactionLog;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: Pick<QueueLimits, 'maxRecordBytes' | 'pieceBytes' | 'maxBufferedReadBytes' | 'hangMs'>;
  /** The log has failed permanently, so the owner must restart from the disk. */
  readonly onLogFailed: (failure: Error) => void;
}

/** The position of a message in the log. */
export interface Place {
  readonly lsn: number;
  /** The LSN of the preceding record, after which a reader starts in order to find the message. */
  readonly previousLsn: number;
  readonly sizeBytes: number;
  /** For a message in pieces: the record before the first piece. */
  readonly piecesFromLsn?: number;
}

/** The place of the message that a record adds to the queue. Undefined for other records. Problem('Malformed') */
export function placeOf({ lsn, kind, payload }: LogRecord, previousLsn: number): Place | undefined {
  if (kind === queueRecordKinds.messageQueued) return { lsn, previousLsn, sizeBytes: payload.length };
  if (kind !== queueRecordKinds.messageInPieces) return undefined;
  const { sizeBytes, fromLsn } = decode(messageInPieces, payload);
  return { lsn, previousLsn, sizeBytes, piecesFromLsn: fromLsn };
}

/** Appends the record that adds a message to the queue. `head` is in the form that `deliveryHeadOf` reads. */
export type AppendMessage = () => { readonly head: Buffer; readonly place: Place };

export interface LoggedMessage {
  readonly lsn: number;
  readonly deliveryId: Buffer;
  /** Returned pieces allow only one reader, and fail when the message has left the queue. Problem('LogDamaged') */
  readonly read: () => Promise<EncodedMessage>;
}

export class QueueJournal {
  readonly log: TransactionLog;
  readonly #options: QueueJournalOptions;
  readonly #placeNow: (deliveryId: Buffer) => Place | undefined;
  /** Large messages are written one at a time. Otherwise other mail would wait for a piece of each. */
  readonly #large = new Semaphore(1);
  #pieceWrite: Omit<MessageInPieces, 'head'> | undefined;
  /** Since when a caller has waited for the log to sync beyond this record. */
  #awaited = { durableLsn: -1, sinceMs: 0 };

  /** `placeNow` returns the current place of a queued message. */
  constructor(options: QueueJournalOptions, placeNow: (deliveryId: Buffer) => Place | undefined) {
    this.log = options.log;
    this.#options = options;
    this.#placeNow = placeNow;
  }

  async begin(): Promise<void> {
    const { lsn } = this.log.startEpoch(1, queueRecordKinds.started, Buffer.alloc(0));
    await this.log.durable(lsn);
  }

  /** The message whose pieces are being written. */
  get pieceWrite(): Omit<MessageInPieces, 'head'> | undefined {
    return this.#pieceWrite;
  }

  /**
   * Calls `enter` as soon as one record can add the message, which is at once for a short one in memory. The queue may
   * have changed by then, so `enter` need not append it. Throws the Problems of the log and of `Pieces`.
   */
  message<T>(encoded: EncodedMessage, enter: (append: AppendMessage) => T): T | Promise<T> {
    const { limits, clock } = this.#options;
    const sizeBytes = sizeOfEncoded(encoded);
    const isInMemory = Buffer.isBuffer(encoded);
    if (sizeBytes > limits.maxRecordBytes)
      return this.#large.run(() => this.#inPieces(isInMemory ? piecesOf(encoded) : encoded, enter));
    const enterAsOneRecord = (payload: Buffer): T =>
      enter(() => ({ head: payload, place: { ...this.#place(queueRecordKinds.messageQueued, payload), sizeBytes } }));
    return isInMemory ? enterAsOneRecord(encoded) : wholeOf(encoded, () => sleep(clock, 0)).then(enterAsOneRecord);
  }

  async #inPieces<T>({ sizeBytes, read }: Pieces, enter: (append: AppendMessage) => T): Promise<T> {
    const { pieceBytes } = this.#options.limits;
    const memory = Buffer.allocUnsafeSlow(pieceBytes);
    const head = await read(0, DELIVERY_HEAD_BYTES);
    let bytes = await read(0, pieceBytes, memory);
    const fromLsn = this.log.endLsn;
    this.#pieceWrite = { fromLsn, sizeBytes };
    try {
      for (let offset = pieceBytes; ; offset += pieceBytes) {
        const lsn = this.#append(queueRecordKinds.messagePiece, encode(messagePiece, { fromLsn, bytes }));
        if (offset >= sizeBytes) break;
        [bytes] = await Promise.all([read(offset, pieceBytes, memory), this.durable(lsn)]);
      }
      return enter(() => {
        const place = this.#place(
          queueRecordKinds.messageInPieces,
          encode(messageInPieces, { head, fromLsn, sizeBytes }),
        );
        return { head, place: { ...place, sizeBytes, piecesFromLsn: fromLsn } };
      });
    } finally {
      this.#pieceWrite = undefined;
    }
  }

  #place(kind: number, payload: Buffer): Pick<Place, 'lsn' | 'previousLsn'> {
    const previousLsn = this.log.endLsn;
    return { lsn: this.#append(kind, payload), previousLsn };
  }

  /** These two throw the log's problems. */
  confirmation(confirmation: Confirmation): number {
    return this.#append(queueRecordKinds.messageConfirmed, encode(messageConfirmed, confirmation));
  }

  standing(deliveryId: Buffer, standing: MessageStatus, hosts: readonly string[]): number {
    return this.#append(queueRecordKinds.messageStands, encode(messageStands, { deliveryId, standing, hosts }));
  }

  /** For records that no caller awaits. Losing one costs another attempt, which the copy recognises by its id. */
  note(append: () => number): void {
    try {
      append();
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.#options.logger.warn({ problem: error.code }, 'queue: the outcome of a delivery was not recorded');
    }
  }

  /** A refused sender tries the next hub, whereas a stalled one waits for minutes. Problem('QueueHung') */
  refuseWhileHung(): void {
    const { clock, limits } = this.#options;
    const { durableLsn, sinceMs } = this.#awaited;
    if (durableLsn !== this.log.durableLsn || clock.monotonicMs() - sinceMs < scaledMs(clock, limits.hangMs)) return;
    throw temporaryProblem('QueueHung', 'Cannot queue a message: the disk of the queue hangs. Check that disk.');
  }

  async durable(lsn = this.log.endLsn): Promise<void> {
    const { durableLsn } = this.log;
    if (lsn > durableLsn && this.#awaited.durableLsn !== durableLsn)
      this.#awaited = { durableLsn, sinceMs: this.#options.clock.monotonicMs() };
    try {
      await this.log.durable(lsn);
    } catch (error) {
      this.#reportFailure();
      throw error;
    }
  }

  /** Problem('LogDamaged') */
  async *records(behindLsn: number): AsyncGenerator<LogRecord, void, undefined> {
    for await (const item of this.log.reader.readFrom(behindLsn))
      if (item.type === 'record') yield readFrame(item.frame);
  }

  /** Also yields messages that are no longer needed. Problem('LogDamaged') */
  async *messages(behindLsn: number): AsyncGenerator<LoggedMessage, void, undefined> {
    for await (const { lsn, kind, payload } of this.records(behindLsn)) {
      const isOneRecord = kind === queueRecordKinds.messageQueued;
      if (!isOneRecord && kind !== queueRecordKinds.messageInPieces) continue;
      const read = async (): Promise<EncodedMessage> =>
        isOneRecord ? payload : this.#read(decode(messageInPieces, payload));
      yield { lsn, deliveryId: deliveryHeadOf(payload).deliveryId, read };
    }
  }

  async #read(message: MessageInPieces): Promise<EncodedMessage> {
    const pieces = piecesInOrder(message.sizeBytes, () => this.#followPieces(message));
    return message.sizeBytes > this.#options.limits.maxBufferedReadBytes ? pieces : wholeOf(pieces, noYield);
  }

  /**
   * Follows a message that is moved forward in the log while it is being read, after which its old files are removed.
   */
  async *#followPieces({ head, fromLsn, sizeBytes }: MessageInPieces): AsyncGenerator<Buffer, never, undefined> {
    let givenBytes = 0;
    for (let lsn = fromLsn; ;) {
      try {
        let seenBytes = 0;
        for await (const bytes of this.#piecesBehind(lsn)) {
          seenBytes += bytes.length;
          if (seenBytes <= givenBytes) continue;
          yield bytes.subarray(givenBytes - seenBytes);
          givenBytes = seenBytes;
        }
        const state = `${seenBytes} of its ${sizeBytes} bytes are in the log`;
        throw new Problem('LogDamaged', `Cannot read a queued message: ${state}.`);
      } catch (error) {
        const movedLsn = this.#placeNow(deliveryHeadOf(head).deliveryId)?.piecesFromLsn ?? lsn;
        if (movedLsn === lsn || !isProblem(error, 'LogTruncated')) throw error;
        lsn = movedLsn;
      }
    }
  }

  async *#piecesBehind(fromLsn: number): AsyncGenerator<Buffer, void, undefined> {
    for await (const { kind, payload } of this.records(fromLsn)) {
      const piece = kind === queueRecordKinds.messagePiece ? decode(messagePiece, payload) : undefined;
      if (piece?.fromLsn === fromLsn) yield piece.bytes;
    }
  }

  #append(kind: number, payload: Buffer): number {
    try {
      return this.log.append(kind, payload).lsn;
    } catch (error) {
      this.#reportFailure();
      throw error;
    }
  }

  #reportFailure(): void {
    if (this.log.failure !== undefined) this.#options.onLogFailed(this.log.failure);
  }
}
