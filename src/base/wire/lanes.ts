/**
 * Many channels in one. Thousands of sessions between two hosts would each need a handshake, a socket and signs of
 * life; as lanes of one channel they need a few bytes. Lanes take turns, so that a long answer on one of them holds the
 * others up by a few frames, and each has a window of its own, so that one whose receiver is slow holds up nobody.
 * A short frame of a quiet lane does not stand in line: somebody waits for it, and it costs the others nothing.
 *
 *     lane.send ──► queue of the lane ──(its window, its turn)──► carrier ══► queue of the other end ──► its handler
 *
 * The system would take megabytes of the carrier into its buffers, where a short frame passes nobody. So all lanes
 * together have a window too. A `receipt` opens it for what has arrived, whether its lane takes it or not.
 *
 * A frame of the carrier: kind u8 · lane u32 · for `data` the frame, for `close` why, else how many bytes u32.
 * The side that opened the carrier opens lanes, and numbers them.
 */

import { hold } from '../discard.ts';
import { KIB } from '../units.ts';
import { DrainWaiters } from './drain-waiters.ts';
import { type Channel, type Frame, frameLength, frameParts } from './network.ts';

const HEAD_BYTES = 5;
const KIND = { open: 0, data: 1, close: 2, credit: 3, receipt: 4 } as const;

export const laneLimits = {
  /** Under way on one lane, until its receiver has taken some of it. */
  windowBytes: 256 * KIB,
  /** The same towards the side that opened it. With less, a long answer stands still for a sixth of its time. */
  answerWindowBytes: 768 * KIB,
  /** So much is taken before the sender is told. */
  creditBytes: 64 * KIB,
  /** Of one lane, above which `drained` waits. */
  highWaterBytes: 256 * KIB,
  /** More than this does not wait in the carrier: there nobody takes turns any more. */
  carrierBytes: 512 * KIB,
  /** On their way in the carrier: so many windows of one lane. */
  carrierWindows: 2,
  /** So much arrives before the sender is told. */
  receiptBytes: 128 * KIB,
  shortFrameBytes: 4 * KIB,
  maxReasonBytes: 1_024,
};

export interface LanesOptions {
  readonly carrier: Channel;
  /** Absent where this side opens them. */
  readonly accept?: (lane: Channel) => void;
  readonly onClose?: (reason: string) => void;
}

export class Lanes {
  readonly #carrier: Channel;
  readonly #accept: LanesOptions['accept'];
  readonly #lanes = new Map<number, Lane>();
  /** Those that have something to send and may, in turn. */
  readonly #ready = new Set<Lane>();
  readonly #windowBytes: number;
  #lastNumber = 0;
  /** Of all lanes: sent, and not known to have arrived. */
  #inCarrierBytes = 0;
  /** An earlier version gives none, and then the carrier has no window. */
  #getsReceipts = false;
  /** Since the last receipt. Undefined: none was given yet. */
  #arrivedBytes: number | undefined;
  #isWaiting = false;
  #closed: string | undefined;

  constructor({ carrier, accept, onClose }: LanesOptions) {
    this.#carrier = carrier;
    this.#accept = accept;
    this.#windowBytes = accept === undefined ? laneLimits.windowBytes : laneLimits.answerWindowBytes;
    carrier.onFrame((frame) => this.#onFrame(frame));
    carrier.onClose((reason) => {
      this.#closed = reason;
      for (const lane of this.#lanes.values()) this.#end(lane, reason);
      onClose?.(reason);
    });
  }

  get size(): number {
    return this.#lanes.size;
  }

  open(): Channel {
    this.#lastNumber += 1;
    const lane = this.#add(this.#lastNumber);
    this.#carrier.send(headOf(KIND.open, lane.number));
    if (this.#closed !== undefined) this.#end(lane, this.#closed);
    return lane;
  }

  #add(number: number): Lane {
    const lane: Lane = new Lane(number, {
      carrier: this.#carrier,
      windowBytes: this.#windowBytes,
      sent: (bytes) => {
        this.#inCarrierBytes += bytes;
      },
      ready: () => this.#nowReady(lane),
      finished: (reason) => {
        this.#carrier.send([headOf(KIND.close, number), Buffer.from(reason).subarray(0, laneLimits.maxReasonBytes)]);
        this.#end(lane, reason);
      },
    });
    this.#lanes.set(number, lane);
    return lane;
  }

  #end(lane: Lane, reason: string): void {
    this.#lanes.delete(lane.number);
    this.#ready.delete(lane);
    lane.over(reason);
  }

  #nowReady(lane: Lane): void {
    this.#ready.add(lane);
    this.#pump();
  }

  #pump(): void {
    if (this.#isWaiting) return;
    for (const lane of this.#ready) {
      if (this.#getsReceipts && this.#inCarrierBytes >= laneLimits.carrierWindows * this.#windowBytes) return;
      if (this.#carrier.unsentBytes >= laneLimits.carrierBytes) return this.#pumpLater();
      // Whoever has more comes again behind the others.
      this.#ready.delete(lane);
      if (lane.sendOne()) this.#ready.add(lane);
    }
  }

  #pumpLater(): void {
    this.#isWaiting = true;
    void this.#carrier.drained(laneLimits.carrierBytes).then(() => {
      this.#isWaiting = false;
      this.#pump();
    });
  }

  /** Of a lane that has ended meanwhile nothing is wanted. */
  #onFrame(frame: Buffer): void {
    const kind = frame[0];
    const number = frame.length < HEAD_BYTES ? 0 : frame.readUInt32LE(1);
    const lane = this.#lanes.get(number);
    const body = frame.subarray(HEAD_BYTES);
    if (kind === KIND.data) this.#onArrived(body.length);
    if (kind === KIND.data && lane !== undefined) return lane.received(body);
    if (kind === KIND.credit && body.length === 4) lane?.credited(body.readUInt32LE());
    else if (kind === KIND.receipt && body.length === 4) this.#onReceipt(body.readUInt32LE());
    else if (kind === KIND.close) lane?.closedThere(body.toString());
    else if (kind === KIND.open && lane === undefined && this.#accept !== undefined) this.#accept(this.#add(number));
    this.#carrier.giveBack?.(frame);
  }

  /** The first receipt is given at once: by it the other side knows that there will be more. */
  #onArrived(bytes: number): void {
    const isFirst = this.#arrivedBytes === undefined;
    this.#arrivedBytes = (this.#arrivedBytes ?? 0) + bytes;
    if (!isFirst && this.#arrivedBytes < laneLimits.receiptBytes) return;
    this.#carrier.send(countOf(KIND.receipt, 0, this.#arrivedBytes));
    this.#arrivedBytes = 0;
  }

  #onReceipt(bytes: number): void {
    this.#getsReceipts = true;
    this.#inCarrierBytes -= bytes;
    this.#pump();
  }
}

interface LaneParts {
  readonly carrier: Channel;
  readonly windowBytes: number;
  readonly sent: (bytes: number) => void;
  readonly ready: () => void;
  /** All that was sent has left, and nobody listens any more. */
  readonly finished: (reason: string) => void;
}

class Lane implements Channel {
  readonly number: number;
  readonly remoteHost: string;
  readonly remoteKey?: string;
  readonly #parts: LaneParts;
  readonly #outgoing: {
    readonly frame: Frame;
    readonly letGo: () => void;
    readonly taken: (() => void) | undefined;
  }[] = [];
  #outgoingBytes = 0;
  /** Sent, and not known to be taken. */
  #underWayBytes = 0;
  /** Received while the handler was paused. */
  readonly #incoming: Buffer[] = [];
  #isPaused = false;
  /** Since the sender was told. */
  #takenBytes = 0;
  #onFrame: ((frame: Buffer) => void) | undefined;
  #onClose: ((reason: string) => void) | undefined;
  readonly #waiting = new DrainWaiters();
  /** Nothing more goes to the handlers. */
  #over: string | undefined;
  /** The other side has closed, behind what it had sent. */
  #lastReason: string | undefined;

  constructor(number: number, parts: LaneParts) {
    const { remoteHost, remoteKey } = parts.carrier;
    this.number = number;
    this.remoteHost = remoteHost;
    if (remoteKey !== undefined) this.remoteKey = remoteKey;
    this.#parts = parts;
  }

  get unsentBytes(): number {
    return this.#outgoingBytes;
  }

  send(frame: Frame, taken?: () => void): void {
    if (this.#over !== undefined) return;
    this.#outgoing.push({ frame, letGo: hold(frameParts(frame)), taken });
    this.#outgoingBytes += frameLength(frame);
    const isShort = this.#outgoing.length === 1 && this.#outgoingBytes <= laneLimits.shortFrameBytes;
    if (isShort && this.#underWayBytes < laneLimits.creditBytes) this.sendOne();
    else if (this.#underWayBytes < this.#parts.windowBytes) this.#parts.ready();
  }

  /** True when there is more to send. */
  sendOne(): boolean {
    if (this.#underWayBytes >= this.#parts.windowBytes) return false;
    const next = this.#outgoing.shift();
    if (next !== undefined) {
      const length = frameLength(next.frame);
      this.#parts.carrier.send([headOf(KIND.data, this.number), ...frameParts(next.frame)], next.taken);
      next.letGo();
      this.#outgoingBytes -= length;
      this.#underWayBytes += length;
      this.#parts.sent(length);
    }
    this.#waiting.release(this.#outgoingBytes);
    if (this.#outgoing.length > 0) return this.#underWayBytes < this.#parts.windowBytes;
    if (this.#over !== undefined) this.#parts.finished(this.#over);
    return false;
  }

  credited(bytes: number): void {
    this.#underWayBytes = Math.max(0, this.#underWayBytes - bytes);
    if (this.#outgoing.length > 0) this.#parts.ready();
  }

  drained(belowBytes: number = laneLimits.highWaterBytes): Promise<void> {
    return this.#waiting.wait(this.#over === undefined ? this.#outgoingBytes : 0, belowBytes);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    while (!this.#isPaused && this.#incoming.length > 0) this.#hand(this.#incoming.shift() ?? Buffer.alloc(0));
    if (this.#incoming.length === 0 && this.#lastReason !== undefined) this.#parts.finished(this.#lastReason);
  }

  received(frame: Buffer): void {
    if (this.#over !== undefined) return this.giveBack(frame);
    if (this.#isPaused) this.#incoming.push(frame);
    else this.#hand(frame);
  }

  #hand(frame: Buffer): void {
    this.#takenBytes += frame.length;
    if (this.#takenBytes >= laneLimits.creditBytes) {
      this.#parts.carrier.send(countOf(KIND.credit, this.number, this.#takenBytes));
      this.#takenBytes = 0;
    }
    if (this.#over === undefined && this.#onFrame !== undefined) this.#onFrame(frame);
    else this.giveBack(frame);
  }

  /** With the head that it came behind: a carrier frees only what is all of its memory. */
  giveBack({ buffer, byteOffset, length }: Uint8Array): void {
    this.#parts.carrier.giveBack?.(new Uint8Array(buffer, byteOffset - HEAD_BYTES, HEAD_BYTES + length));
  }

  onFrame(handler: (frame: Buffer) => void): void {
    this.#onFrame = handler;
  }

  onClose(handler: (reason: string) => void): void {
    this.#onClose = handler;
  }

  close(reason: string): void {
    if (this.#over !== undefined) return;
    this.over(reason);
    // What was sent before still leaves.
    if (this.#outgoing.length === 0) this.#parts.finished(reason);
  }

  closedThere(reason: string): void {
    this.#lastReason = reason;
    if (this.#incoming.length === 0) this.#parts.finished(reason);
  }

  /** The handler hears of it once. */
  over(reason: string): void {
    if (this.#over !== undefined) return;
    this.#over = reason;
    for (const frame of this.#incoming.splice(0)) this.giveBack(frame);
    this.#waiting.release(0);
    queueMicrotask(() => this.#onClose?.(reason));
  }
}

function headOf(kind: number, lane: number): Buffer {
  const head = Buffer.allocUnsafe(HEAD_BYTES);
  head.writeUInt8(kind, 0);
  head.writeUInt32LE(lane, 1);
  return head;
}

function countOf(kind: number, lane: number, bytes: number): Buffer {
  const frame = Buffer.concat([headOf(kind, lane), Buffer.alloc(4)]);
  frame.writeUInt32LE(bytes, HEAD_BYTES);
  return frame;
}
