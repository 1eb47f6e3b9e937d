/**
 * Requests and responses over a channel, in both directions. Every request ends with a response, a Problem from the
 * other side, a timeout, or the close of the channel. A notice is a request without a response.
 *
 * Frame: kind u8 · id u32 · for requests and notices the method (length u8, ASCII) · body.
 */

import { assert } from '../assert.ts';
import { scaledMs } from '../async/timeout-scale.ts';
import { ByteReader, ByteWriter } from '../bytes.ts';
import type { Cancel, Clock } from '../clock.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../problem.ts';
import { type Channel, type Frame, frameLength, frameParts } from './network.ts';

const KIND_REQUEST = 1;
const KIND_RESPONSE = 2;
const KIND_PROBLEM = 3;
const KIND_NOTICE = 4;
const RESPONSE_HEAD_BYTES = 5;

/** Each of a front end's JMAP event streams has one request open for each of its user's accounts. */
export const MAX_OPEN_REQUESTS = 100_000;

export type RpcHandler = (body: Buffer, remoteHost: string) => Promise<Uint8Array> | Uint8Array;

export interface RpcOptions {
  readonly clock: Clock;
  /** The other side's name in error messages; its host name by default. */
  readonly peer?: string;
  readonly handlers?: Readonly<Record<string, RpcHandler>>;
  /** Methods whose request buffer can be released once the handler has returned. */
  readonly keepNothing?: readonly string[];
  readonly notices?: Readonly<Record<string, (body: Buffer) => void>>;
  readonly onClose?: (reason: string) => void;
  /** Reports an exception that is not a Problem, which is a bug. The caller gets Problem('Internal'). */
  readonly onInternalError?: (method: string, error: unknown) => void;
}

interface OpenRequest {
  readonly method: string;
  readonly answer: PromiseWithResolvers<Buffer>;
  readonly cancelTimeout: Cancel;
  /** The channel's total of sent bytes, up to and including this request. */
  readonly sentBytes: number;
}

export class Rpc {
  readonly channel: Channel;
  readonly #options: RpcOptions;
  readonly #open = new Map<number, OpenRequest>();
  #nextId = 1;
  #sentBytes = 0;
  #arrivedBytes = 0;
  #respondedMs = Number.NEGATIVE_INFINITY;
  #closed: string | undefined;

  constructor(channel: Channel, options: RpcOptions) {
    this.channel = channel;
    this.#options = options;
    channel.onFrame((frame) => this.#onFrame(frame));
    channel.onClose((reason) => this.#onClose(reason));
  }

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** When the latest response arrived. Unlike a notice, it proves that both directions work. */
  get respondedMs(): number {
    return this.#respondedMs;
  }

  /** The bytes sent after the latest request that got a response. A slow link may still be carrying them. */
  get bytesInFlight(): number {
    return this.#sentBytes - this.#arrivedBytes;
  }

  /**
   * Rejects with the other side's Problem, or Problem('TimedOut' | 'ChannelClosed'): then the outcome is unknown. The
   * timeout is scaled for slow machines.
   */
  ask(method: string, body: Frame, usualTimeoutMs: number): Promise<Buffer> {
    if (this.#closed !== undefined) return Promise.reject(this.#channelClosed(method, this.#closed));
    if (this.#open.size >= MAX_OPEN_REQUESTS)
      return Promise.reject(this.#cannotAsk('Busy', method, 'too many requests are pending'));
    const id = this.#nextId;
    this.#nextId = id >= 0xffff_ffff ? 1 : id + 1;
    const answer = Promise.withResolvers<Buffer>();
    const frame = encodeFrame(KIND_REQUEST, id, method, body);
    const timeoutMs = scaledMs(this.#options.clock, usualTimeoutMs);
    const cancelTimeout = this.#options.clock.after(timeoutMs, () => {
      this.#open.delete(id);
      answer.reject(this.#cannotAsk('TimedOut', method, `no answer within ${timeoutMs} ms`));
    });
    this.#open.set(id, { method, answer, cancelTimeout, sentBytes: this.#sentBytes + frameLength(frame) });
    this.#send(frame);
    return answer.promise;
  }

  /** Releases the buffer of a response that is no longer used. */
  giveBack({ buffer, byteOffset, length }: Buffer): void {
    this.channel.giveBack?.(new Uint8Array(buffer, byteOffset - RESPONSE_HEAD_BYTES, RESPONSE_HEAD_BYTES + length));
  }

  notify(method: string, body: Frame): void {
    if (this.#closed === undefined) this.#send(encodeFrame(KIND_NOTICE, 0, method, body));
  }

  #send(frame: readonly Uint8Array[]): void {
    this.#sentBytes += frameLength(frame);
    this.channel.send(frame);
  }

  #onFrame(frame: Buffer): void {
    const reader = new ByteReader(frame);
    const kind = reader.u8();
    const id = reader.u32();
    if (kind === KIND_RESPONSE || kind === KIND_PROBLEM) return this.#onAnswer(kind, id, reader.raw(reader.remaining));
    const method = reader.raw(reader.u8()).toString('latin1');
    const body = reader.raw(reader.remaining);
    if (kind === KIND_NOTICE) {
      const notice = this.#options.notices;
      if (notice !== undefined && Object.hasOwn(notice, method)) notice[method]?.(body);
      return;
    }
    // A request may wait for minutes. Its frame is a part of a large buffer, which must not stay for that long.
    const response = Promise.try(() => this.#handlerOf(method)(body, this.channel.remoteHost));
    void this.#answer(id, method, response, this.#options.keepNothing?.includes(method) ? frame : undefined);
  }

  #onAnswer(kind: number, id: number, body: Buffer): void {
    const request = this.#open.get(id);
    if (request === undefined) return; // it came after its timeout
    this.#open.delete(id);
    request.cancelTimeout();
    this.#respondedMs = this.#options.clock.monotonicMs();
    this.#arrivedBytes = Math.max(this.#arrivedBytes, request.sentBytes);
    if (kind === KIND_RESPONSE) request.answer.resolve(body);
    else request.answer.reject(decodeProblem(body));
  }

  #handlerOf(method: string): RpcHandler {
    const handlers = this.#options.handlers;
    const handler = handlers !== undefined && Object.hasOwn(handlers, method) ? handlers[method] : undefined;
    if (handler !== undefined) return handler;
    throw new Problem('UnknownMethod', `Cannot answer ${method}: this endpoint does not know it`);
  }

  async #answer(id: number, method: string, response: Promise<Uint8Array>, lent: Buffer | undefined): Promise<void> {
    try {
      this.#send(encodeFrame(KIND_RESPONSE, id, undefined, await response));
      if (lent !== undefined) this.channel.giveBack?.(lent);
    } catch (error) {
      if (!isProblem(error)) this.#options.onInternalError?.(method, error);
      this.#send(encodeFrame(KIND_PROBLEM, id, undefined, encodeProblem(error)));
    }
  }

  #onClose(reason: string): void {
    this.#closed = reason;
    const open = [...this.#open.values()];
    this.#open.clear();
    for (const request of open) {
      request.cancelTimeout();
      request.answer.reject(this.#channelClosed(request.method, reason));
    }
    this.#options.onClose?.(reason);
  }

  #channelClosed(method: string, reason: string): Problem {
    return this.#cannotAsk('ChannelClosed', method, `the connection is closed (${reason})`);
  }

  /** The message has no next step, because that depends on the caller, which adds it. */
  #cannotAsk(code: string, method: string, state: string): Problem {
    const peer = this.#options.peer ?? this.channel.remoteHost;
    return temporaryProblem(code, `Cannot ask ${peer} for ${method}: ${state}`);
  }
}

function encodeFrame(kind: number, id: number, method: string | undefined, body: Frame): readonly Uint8Array[] {
  const writer = new ByteWriter(64).u8(kind).u32(id);
  if (method !== undefined) {
    assert(method.length < 256, 'A method name is short');
    writer.u8(method.length).raw(Buffer.from(method, 'latin1'));
  }
  return [writer.finish(), ...frameParts(body)];
}

function encodeProblem(error: unknown): Buffer {
  const { code, message, temporary } = isProblem(error)
    ? error
    : temporaryProblem('Internal', `Cannot answer: internal error (${messageOf(error).slice(0, 200)})`);
  return new ByteWriter().string(code).string(message).u8(Number(temporary)).finish();
}

function decodeProblem(body: Buffer): Problem {
  const reader = new ByteReader(body);
  return new Problem(reader.string(), reader.string(), { temporary: reader.u8() === 1 });
}
