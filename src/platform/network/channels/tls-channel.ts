/**
 * One connection of the TLS network, or a local socket (local-sockets.ts). Small frames of one event-loop turn are
 * batched into one TLS record and one system call. A large frame is sent in pieces, yielding after each, because
 * encrypting 50 MB blocks the thread as long as a hundred small requests. Frames always keep their order.
 */

import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { assert } from '../../../base/assert.ts';
import { onEveryTick } from '../../../base/async/ticks.ts';
import { type ScaledClock, scaledMs } from '../../../base/async/timeout-scale.ts';
import { BufferPool } from '../../../base/buffer-pool.ts';
import { hold } from '../../../base/discard.ts';
import { messageOf } from '../../../base/problem.ts';
import { DrainWaiters } from '../../../base/wire/drain-waiters.ts';
import {
  type Channel,
  type Frame,
  frameLength,
  frameParts,
  networkLimits,
  silenceReasons,
} from '../../../base/wire/network.ts';
import { keyOfCertificate } from '../../certificates/identity.ts';
import { ByteQueue } from '../../disk/byte-queue.ts';
import { backgroundClock } from '../../process/background-clock.ts';
import { FrameDecoder, LENGTH_BYTES } from './frame-decoder.ts';
import { LentFrames } from './lent-frames.ts';

const HEARTBEAT_INTERVAL_MS = 1_000;
const SILENCE_LIMIT_MS = 4_000;
/** Time to send the remaining frames after a close, and for the peer to close too. */
const CLOSE_LIMIT_MS = 5_000;
/** The most that is written, and read, in one event-loop turn. */
const TURN_BYTES = 256 * 1024;
/** A frame of this size is written at once, so that the peer processes it while the next is prepared. */
const AT_ONCE_BYTES = 32 * 1024;
/** This many frames are written at once too. Batching a whole turn would keep hub and copies from overlapping. */
const AT_ONCE_FRAMES = 4;

/** Smaller writes are simply concatenated, which is as fast as a gathered write. */
const MIN_GATHERED_BYTES = 16 * 1024;
/** Shared by all connections of the process. */
const blocks = new BufferPool(TURN_BYTES, 4);

interface PendingFrame {
  /** The frame's end, in bytes since the start of the connection. */
  readonly endBytes: number;
  readonly letGo: (() => void) | undefined;
  readonly taken: (() => void) | undefined;
}

/** The subject of a certificate of the cluster's authority. */
export type Holder =
  { readonly host: string; readonly administrator?: never } | { readonly host?: never; readonly administrator: string };

/** The key of the peer's certificate, as in `Channel.remoteKey`; '' if it has none. */
export function keyOf(socket: Socket): string {
  const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
  return certificate === undefined ? '' : keyOfCertificate(certificate);
}

interface ChannelOptions {
  /** `LentFrames` reads the socket itself. */
  readonly decoder?: FrameDecoder | LentFrames | undefined;
  /** Scales the timeouts. */
  readonly clock?: ScaledClock;
}

export class TlsChannel implements Channel {
  readonly remoteHost: string;
  readonly remoteKey: string;
  readonly remoteAddress: string | undefined;
  readonly isAdministrator: boolean;
  readonly network: string;
  readonly #socket: Socket;
  readonly #clock: ScaledClock;
  readonly #decoder: FrameDecoder | LentFrames;
  readonly #outgoing = new ByteQueue();
  /** Oldest first. */
  readonly #toBeTaken: PendingFrame[] = [];
  #queuedBytes = 0;
  #writtenBytes = 0;
  #isFlushPlanned = false;
  /** Frames queued since the last write. */
  #gatheredFrames = 0;
  /** A piece is being written, and more will follow. */
  #isPieceUnderWay = false;
  /** The socket is ended once the queue is empty. */
  #isEnding = false;
  #frameHandler: ((frame: Buffer) => void) | undefined;
  #closeHandler: ((reason: string) => void) | undefined;
  #closed: string | undefined;
  #sentSinceHeartbeat = false;
  #heardAt = performance.now();
  #paused = false;
  /** Bytes read in this event-loop turn. */
  #readBytes = 0;
  readonly #drainWaiters = new DrainWaiters();
  readonly #stopHeartbeat: () => void;

  /** `holder` is undefined for a guest, whose name is empty. */
  constructor(
    socket: Socket,
    holder: Holder | undefined,
    network: string,
    { decoder = new FrameDecoder(), clock = backgroundClock }: ChannelOptions = {},
  ) {
    this.#decoder = decoder;
    this.#clock = clock;
    this.remoteHost = holder?.host ?? holder?.administrator ?? '';
    this.remoteKey = keyOf(socket);
    this.remoteAddress = socket.remoteAddress;
    this.isAdministrator = holder?.administrator !== undefined;
    this.network = network;
    this.#socket = socket;
    socket.setNoDelay(true);
    if (decoder instanceof LentFrames) decoder.onFilled(() => this.#onBytes());
    else
      socket.on('data', (chunk: Buffer) => {
        this.#countRead(chunk.length);
        decoder.push(chunk);
        this.#onBytes();
      });
    socket.on('drain', () => this.#releaseDrained());
    socket.on('error', (error) => this.#end(messageOf(error)));
    socket.on('end', () => this.#end('the other side closed'));
    socket.on('close', () => this.#end('the connection broke'));
    this.#stopHeartbeat = onEveryTick(backgroundClock, { intervalMs: HEARTBEAT_INTERVAL_MS }, () => this.#beat());
  }

  get unsentBytes(): number {
    return this.#outgoing.length + this.#socket.writableLength;
  }

  send(frame: Frame, taken?: () => void): void {
    if (this.#closed !== undefined) return;
    const length = frameLength(frame);
    assert(length > 0 && length <= networkLimits.maxFrameBytes, `A frame of ${length} bytes cannot be sent`);
    this.#queuedBytes += LENGTH_BYTES + length;
    const letGo = this.#enqueue(frameParts(frame), length);
    if (letGo !== undefined || taken !== undefined) this.#toBeTaken.push({ endBytes: this.#queuedBytes, letGo, taken });
    this.#gatheredFrames += 1;
    const isWorthACall = length >= AT_ONCE_BYTES || this.#gatheredFrames >= AT_ONCE_FRAMES;
    if (isWorthACall && this.#outgoing.length <= TURN_BYTES) this.#flush();
    else this.#planFlush();
  }

  /**
   * A small frame is copied, which costs less than holding its parts. For a large one, this returns a function that
   * releases the parts.
   */
  #enqueue(parts: readonly Uint8Array[], length: number): (() => void) | undefined {
    const isSmall = LENGTH_BYTES + length < MIN_GATHERED_BYTES;
    const first = Buffer.allocUnsafe(LENGTH_BYTES + (isSmall ? length : 0));
    let at = first.writeUInt32LE(length);
    this.#outgoing.push(first);
    for (const part of parts) {
      if (isSmall) first.set(part, at);
      else this.#outgoing.push(part);
      at += part.length;
    }
    return isSmall ? undefined : hold(parts);
  }

  #planFlush(): void {
    if (this.#isFlushPlanned || this.#isPieceUnderWay) return;
    this.#isFlushPlanned = true;
    setImmediate(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushPlanned = false;
    if (this.#isPieceUnderWay || this.#socket.destroyed) return;
    const { length, parts } = this.#outgoing.take(TURN_BYTES);
    if (length > 0) this.#write(parts, length);
    if (this.#outgoing.length === 0 && this.#isEnding && !this.#socket.writableEnded) this.#socket.end();
  }

  #write(parts: readonly Uint8Array[], length: number): void {
    this.#sentSinceHeartbeat = true;
    this.#gatheredFrames = 0;
    const isLast = this.#outgoing.length === 0;
    this.#isPieceUnderWay = !isLast;
    const taken = (): void => this.#onWritten(length, isLast);
    const [first] = parts;
    if (parts.length === 1 && first !== undefined) return void this.#socket.write(first, taken);
    if (length < MIN_GATHERED_BYTES) return void this.#socket.write(Buffer.concat(parts, length), taken);
    if (this.#socket instanceof TLSSocket) return this.#writeJoined(parts, length, taken);
    // The kernel gathers the parts (writev), so nothing is copied here.
    this.#socket.cork();
    for (const [index, part] of parts.entries())
      this.#socket.write(part, index === parts.length - 1 ? taken : undefined);
    this.#socket.uncork();
  }

  /** TLS needs one buffer. Pooled blocks are used only while little is queued, or they would waste much memory. */
  #writeJoined(parts: readonly Uint8Array[], length: number, taken: () => void): void {
    const block = this.#socket.writableLength < TURN_BYTES / 4 ? blocks.take() : Buffer.allocUnsafeSlow(length);
    let at = 0;
    for (const part of parts) {
      block.set(part, at);
      at += part.length;
    }
    this.#socket.write(block.subarray(0, length), () => {
      blocks.giveBack(block);
      taken();
    });
  }

  #onWritten(bytes: number, isLast: boolean): void {
    this.#writtenBytes += bytes;
    const next = this.#toBeTaken.findIndex(({ endBytes }) => endBytes > this.#writtenBytes);
    for (const { letGo, taken } of this.#toBeTaken.splice(0, next === -1 ? this.#toBeTaken.length : next)) {
      letGo?.();
      taken?.();
    }
    this.#releaseDrained();
    if (!isLast) this.#onPieceTaken();
  }

  #onPieceTaken(): void {
    setImmediate(() => {
      this.#isPieceUnderWay = false;
      this.#flush();
    });
  }

  drained(belowBytes?: number): Promise<void> {
    return this.#drainWaiters.wait(this.#closed === undefined ? this.unsentBytes : 0, belowBytes);
  }

  /** The silence timeout is suspended while reading is paused. */
  pause(): void {
    this.#paused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#paused = false;
    this.#heardAt = performance.now();
    this.#socket.resume();
  }

  #releaseDrained(): void {
    this.#drainWaiters.release(this.#closed === undefined ? this.unsentBytes : 0);
  }

  onFrame(handler: (frame: Buffer) => void): void {
    this.#frameHandler = handler;
  }

  onClose(handler: (reason: string) => void): void {
    this.#closeHandler = handler;
    if (this.#closed !== undefined) queueMicrotask(() => handler(this.#closed ?? ''));
  }

  close(reason: string): void {
    if (this.#closed !== undefined) return;
    this.#isEnding = true;
    this.#end(reason);
    // Flush now: the caller may exit right after sending its last frame.
    this.#flush();
  }

  /** Closes without notifying the peer, because the network is believed to be down. */
  abandon(reason: string): void {
    this.#socket.destroy();
    this.#end(reason);
  }

  giveBack(frame: Uint8Array): void {
    this.#decoder.giveBack(frame);
  }

  /** Limits reading per turn. Node would read 2 MiB in each, and delay short responses, which need several turns. */
  #countRead(bytes: number): void {
    if (bytes < MIN_GATHERED_BYTES) return;
    if (this.#readBytes === 0) setImmediate(() => this.#readOn());
    this.#readBytes += bytes;
    if (this.#readBytes >= TURN_BYTES) this.#socket.pause();
  }

  #readOn(): void {
    if (this.#readBytes >= TURN_BYTES && !this.#paused) this.#socket.resume();
    this.#readBytes = 0;
  }

  #onBytes(): void {
    this.#heardAt = performance.now();
    try {
      for (let frame = this.#decoder.next(); frame !== undefined; frame = this.#decoder.next()) {
        if (this.#closed !== undefined) return;
        if (frame.length > 0) this.#frameHandler?.(frame);
      }
    } catch (error) {
      this.#socket.destroy();
      this.#end(messageOf(error));
    }
  }

  #beat(): void {
    const limitMs = scaledMs(this.#clock, SILENCE_LIMIT_MS);
    if (!this.#paused && performance.now() - this.#heardAt > limitMs) {
      this.#socket.destroy();
      return this.#end(silenceReasons.timeout(limitMs));
    }
    // A heartbeat in the middle of a frame would be taken for a part of it.
    if (!this.#sentSinceHeartbeat && this.unsentBytes === 0) this.#socket.write(Buffer.alloc(4));
    this.#sentSinceHeartbeat = false;
  }

  #end(reason: string): void {
    if (this.#closed !== undefined) return;
    this.#closed = reason;
    this.#stopHeartbeat();
    this.#releaseDrained();
    const socket = this.#socket;
    setTimeout(() => socket.destroy(), scaledMs(this.#clock, CLOSE_LIMIT_MS)).unref();
    queueMicrotask(() => this.#closeHandler?.(reason));
  }
}
