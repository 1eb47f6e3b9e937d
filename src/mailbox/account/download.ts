/**
 * Reads ahead for a session that downloads a folder (store/bodies/prefetch.ts). It follows the messages of the current
 * command. If commands ask for adjacent messages, it also expects the next commands to continue in that direction.
 *
 * It reads ahead at most twice what the client has taken so far, and only when the client takes more. So a single
 * message costs nothing, a wrong guess costs little, and a slow client holds back the reads.
 */
import type { Cancel } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { Batch } from '../../store/bodies/prefetch.ts';
import type { MessageRow } from '../../store/mail-types.ts';
import type { Account } from './account.ts';
import type { FolderView } from './folder-view.ts';
import { downloadLimits as limits } from './limits.ts';
import { messageRows } from './message-rows.ts';

interface QueuedBatch {
  readonly batch: Batch;
  readonly uids: readonly number[];
  readonly sizeBytes: number;
}

/** Indexes into the view's UIDs, `end` excluded. */
interface Range {
  readonly start: number;
  readonly end: number;
}

type Direction = 'up' | 'down' | undefined;

const NO_UIDS = new Uint32Array(0);

export class Download {
  readonly #account: Pick<Account, 'store' | 'messages' | 'clock'>;
  readonly #view: FolderView;
  /** In the order in which they are expected. */
  readonly #queue: QueuedBatch[] = [];
  readonly #byUid = new Map<number, QueuedBatch>();
  #queuedBytes = 0;
  /** The current or last command. */
  #uids: Uint32Array = NO_UIDS;
  #range: Range | undefined;
  #direction: Direction;
  #longestBytes = 0;
  /** The messages that are still to be queued. Undefined until the command first reads ahead. */
  #expected: Iterator<MessageRow> | undefined;
  #taken = { messages: 0, sizeBytes: 0, atMs: 0 };
  #cancelTimer: Cancel | undefined;
  #isClosed = false;

  constructor(account: Pick<Account, 'store' | 'messages' | 'clock'>, view: FolderView) {
    this.#account = account;
    this.#view = view;
  }

  /** A command will read the ascending `uids`: whole messages, or only parts of them. */
  begin(uids: Uint32Array, extent: 'whole' | 'part'): void {
    if (uids.length === 0) return;
    const sequenceOf = (index: number): number => this.#view.sequenceOf(uids.at(index) ?? 0) ?? 0;
    const range = { start: sequenceOf(0) - 1, end: sequenceOf(-1) };
    this.#direction = directionOf(this.#range, range, this.#direction);
    if (this.#direction === undefined && this.#queue.length > 0) this.#reset();
    [this.#uids, this.#range, this.#expected] = [uids, range, undefined];
    this.#longestBytes = extent === 'whole' ? limits.wholeMessageBytes : limits.partMessageBytes;
  }

  /** Call it before each message is read, and await the result if there is one. */
  reach(row: MessageRow): Promise<void> | undefined {
    const nowMs = this.#account.clock.monotonicMs();
    if (nowMs - this.#taken.atMs > limits.idleMs) this.#reset();
    const taken = this.#taken;
    taken.atMs = nowMs;
    taken.messages += 1;
    taken.sizeBytes += Math.min(row.sizeBytes, this.#longestBytes);
    const queued = this.#byUid.get(row.uid);
    while (queued !== undefined && this.#queue[0] !== queued) this.#releaseFirst();
    if (taken.messages >= limits.leastMessages && !this.#isClosed) this.#readAhead(row.uid);
    return queued?.batch.loading;
  }

  close(): void {
    this.#isClosed = true;
    this.#reset();
  }

  #readAhead(uid: number): void {
    const windowBytes = Math.min(limits.windowBytes, 2 * this.#taken.sizeBytes);
    const batchBytes = Math.max(limits.leastBatchBytes, windowBytes / limits.batches);
    const { stored } = this.#account.store;
    while (this.#queuedBytes + batchBytes <= windowBytes && this.#queue.length < limits.batches) {
      if (!stored.prefetch.hasRoom || !this.#queueBatch(uid, batchBytes)) return;
    }
  }

  /** False if no more messages are expected after `uid`. */
  #queueBatch(uid: number, batchBytes: number): boolean {
    const { store, clock } = this.#account;
    this.#expected ??= this.#rowsAfter(uid);
    const rows: MessageRow[] = [];
    let sizeBytes = 0;
    try {
      for (let seen = 0; sizeBytes < batchBytes && seen < limits.batchMessages; seen++) {
        const { done, value: row } = this.#expected.next() as IteratorResult<MessageRow, undefined>;
        if (done) break;
        // While the copy had no room to read ahead, the command may have passed some of these messages.
        const isPassed = row.uid <= uid && row.uid >= (this.#uids[0] ?? 0);
        if (isPassed || row.sizeBytes > this.#longestBytes) continue;
        rows.push(row);
        sizeBytes += row.sizeBytes;
      }
      if (rows.length === 0) return false;
      const batch = store.stored.readAhead(rows.map(({ bodyId }) => bodyId));
      const queued = { batch, uids: rows.map((row) => row.uid), sizeBytes };
      this.#queue.push(queued);
      for (const each of queued.uids) this.#byUid.set(each, queued);
    } catch (error) {
      // A damaged row must fail only the command that asks for it.
      if (isProblem(error, 'DatabaseDamaged')) return false;
      throw error;
    }
    this.#queuedBytes += sizeBytes;
    this.#cancelTimer ??= clock.after(limits.idleMs, () => this.#onTimer());
    return true;
  }

  *#rowsAfter(uid: number): Generator<MessageRow> {
    for (const uids of this.#expectedUids(uid))
      for (let at = 0; at < uids.length; at += limits.batchMessages) {
        const missing = uids.subarray(at, at + limits.batchMessages).filter((each) => !this.#byUid.has(each));
        yield* messageRows(this.#account, this.#view, missing);
      }
  }

  /** A client that starts with the newest messages still gets each command's messages in ascending order. */
  *#expectedUids(uid: number): Generator<Uint32Array> {
    const [all, { start = 0, end = 0 } = {}] = [this.#view.uids, this.#range];
    yield this.#uids.subarray(this.#uids.indexOf(uid) + 1);
    if (this.#direction === 'up') yield all.subarray(end);
    if (this.#direction !== 'down') return;
    for (let next = start; next > 0; next -= end - start) yield all.subarray(Math.max(0, next - (end - start)), next);
  }

  #onTimer(): void {
    const { clock } = this.#account;
    const leftMs = this.#taken.atMs + limits.idleMs - clock.monotonicMs();
    if (leftMs <= 0) return this.#reset();
    this.#cancelTimer = clock.after(leftMs, () => this.#onTimer());
  }

  #reset(): void {
    while (this.#queue.length > 0) this.#releaseFirst();
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#expected = undefined;
    this.#taken = { messages: 0, sizeBytes: 0, atMs: 0 };
  }

  #releaseFirst(): void {
    const first = this.#queue.shift();
    if (first === undefined) return;
    first.batch.release();
    for (const uid of first.uids) this.#byUid.delete(uid);
    this.#queuedBytes -= first.sizeBytes;
  }
}

/** Some clients ask for each message twice: first for its header, and then for the rest. */
function directionOf(last: Range | undefined, next: Range, before: Direction): Direction {
  if (last?.end === next.start) return 'up';
  if (last?.start === next.end) return 'down';
  return last?.start === next.start && next.end === next.start + 1 ? before : undefined;
}
