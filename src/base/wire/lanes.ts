/**
 * Multiplexes many channels (lanes) over one (the carrier), so that thousands of sessions between two hosts share one
 * handshake, socket and heartbeat. Lanes send in round-robin order, so a long response delays the others by only a few
 * frames. Each lane has its own flow-control window, so a slow receiver blocks no other lane. A short frame on a quiet
 * lane skips the queue: a client is waiting for it, and it costs the others nothing.
 *
 *     lane.send ──► queue of the lane ──(its window, its turn)──► carrier ══► queue of the other end ──► its handler
 *
 * The kernel would buffer megabytes of the carrier, where a short frame cannot overtake. So all lanes also share one
 * window. A `receipt` reopens it for bytes that have arrived, whether or not their lane has consumed them.
 *
 * Carrier frame: kind u8 · lane u32 · the frame for `data`, the reason for `close`, otherwise a byte count u32. The
 * side that opened the carrier opens and numbers the lanes.
 */

import { hold } from '../discard.ts';
import { KIB } from '../units.ts';
import { DrainWaiters } from './drain-waiters.ts';
import { type Channel, type Frame, frameLength, frameParts } from './network.ts';

const HEAD_BYTES = 5;
const KIND = { open: 0, data: 1, close: 2, credit: 3, receipt: 4 } as const;

export const laneLimits = {
  /** The most that one lane may have sent and not yet consumed by its receiver. */
  windowBytes: 256 * KIB,
  /** The window towards the side that opened the lane. With less, a long response stalls a sixth of the time. */
  answerWindowBytes: 768 * KIB,
  /** The receiver sends a credit after consuming this much. */
  creditBytes: 64 * KIB,
  /** `drained` waits while a lane has more than this queued. */
  highWaterBytes: 256 * KIB,
  /** The most that is queued in the carrier, where lanes are no longer scheduled fairly. */
  carrierBytes: 512 * KIB,
  /** The shared window, as a multiple of one lane's window. */
  carrierWindows: 2,
  /** The receiver sends a receipt after this much has arrived. */
  receiptBytes: 128 * KIB,
  shortFrameBytes: 4 * KIB,
  maxReasonBytes: 1_024,
};

export interface LanesOptions {
  readonly carrier: Channel;
  /** Absent on the side that opens lanes. */
  readonly accept?: (lane: Channel) => void;
  readonly onClose?: (reason: string) => void;
}

export class Lanes {
  readonly #carrier: Channel;
  readonly #accept: LanesOptions['accept'];
  readonly #lanes = new Map<number, Lane>();
  /** The lanes that have data and an open window, in round-robin order. */
  readonly #ready = new Set<Lane>();
  readonly #windowBytes: number;
  #lastNumber = 0;
  /** The bytes of all lanes that have been sent and have no receipt yet. */
  #inCarrierBytes = 0;
  /** The bytes that have arrived since the last receipt was sent. */
  #arrivedBytes = 0;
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
      if (this.#inCarrierBytes >= laneLimits.carrierWindows * this.#windowBytes) return;
      if (this.#carrier.unsentBytes >= laneLimits.carrierBytes) return this.#pumpLater();
      // A lane with more data goes to the back of the queue.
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

  /** Frames for a lane that has closed meanwhile are dropped. */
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

  #onArrived(bytes: number): void {
    this.#arrivedBytes += bytes;
    if (this.#arrivedBytes < laneLimits.receiptBytes) return;
    this.#carrier.send(countOf(KIND.receipt, 0, this.#arrivedBytes));
    this.#arrivedBytes = 0;
  }

  #onReceipt(bytes: number): void {
    this.#inCarrierBytes -= bytes;
    this.#pump();
  }
}

interface LaneParts {
  readonly carrier: Channel;
  readonly windowBytes: number;
  readonly sent: (bytes: number) => void;
  readonly ready: () => void;
  /** Called when the lane is closed and has nothing left to send or deliver. */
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
  /** The bytes that were sent and are not credited yet. */
  #underWayBytes = 0;
  /** Frames that were received while the handler was paused. */
  readonly #incoming: Buffer[] = [];
  #isPaused = false;
  /** The bytes consumed since the last credit. */
  #takenBytes = 0;
  #onFrame: ((frame: Buffer) => void) | undefined;
  #onClose: ((reason: string) => void) | undefined;
  readonly #waiting = new DrainWaiters();
  /** The close reason. Once it is set, the frame handler is no longer called. */
  #over: string | undefined;
  /** The other side's close reason, which takes effect after its earlier frames. */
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

  /** Returns true if more can be sent now. */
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

  /** Includes the frame's header, because the carrier frees only a view that spans its whole buffer. */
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
    // Queued frames are still sent.
    if (this.#outgoing.length === 0) this.#parts.finished(reason);
  }

  closedThere(reason: string): void {
    this.#lastReason = reason;
    if (this.#incoming.length === 0) this.#parts.finished(reason);
  }

  /** Calls the close handler once. */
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
