/**
 * What a session says, on its way to the client's front end. The first answer of a turn leaves at once. Those that
 * follow in the same turn leave together: a client that sends thousands of commands at once would keep the front end,
 * and everybody behind it, busy with as many frames.
 *
 * In front of a frame stands by which state another copy can go on as soon as the client has the rest of it. Both are
 * one frame, because a copy may die between any two.
 */
import { type Channel, frameLength } from '../../base/wire/network.ts';
import { GrowingBytes } from '../wire/growing-bytes.ts';
import type { ResumeState } from './session-protocol.ts';

const GATHERED_BYTES = 32 * 1024;

export interface ResponseBatcherOptions {
  readonly channel: Channel;
  readonly yieldTurn: () => Promise<void>;
  /** How a state begins. */
  readonly restMark: string;
}

export class ResponseBatcher {
  readonly #options: ResponseBatcherOptions;
  #isFirst = true;
  /** A copy. Thousands of small buffers that wait for the socket would grow old, and V8 would go through its heap. */
  #gathered: GrowingBytes | undefined;
  /** Behind what is gathered. */
  #state: ResumeState | undefined;

  constructor(options: ResponseBatcherOptions) {
    this.#options = options;
  }

  /** `taken` as Channel.send has it. `rest`: behind these parts the session is between two commands. */
  send(parts: readonly Uint8Array[], taken?: () => void, rest?: ResumeState): void {
    if (this.#isFirst) {
      this.#isFirst = false;
      this.#sendFrame(parts, taken, rest);
      void this.#options.yieldTurn().then(() => {
        this.flush();
        this.#isFirst = true;
      });
      return;
    }
    if ((this.#gathered?.length ?? 0) + frameLength(parts) >= GATHERED_BYTES) {
      this.#sendFrame([...this.#take(), ...parts], taken, rest);
      return;
    }
    this.#gathered ??= new GrowingBytes();
    for (const part of parts) this.#gathered.append(part);
    this.#state = rest;
    taken?.();
  }

  /** To be called before anything else is done to the channel. */
  flush(): void {
    const parts = this.#take();
    if (parts.length > 0) this.#sendFrame(parts, undefined, this.#state);
  }

  #take(): Buffer[] {
    const gathered = this.#gathered;
    this.#gathered = undefined;
    return gathered === undefined || gathered.length === 0 ? [] : [gathered.take()];
  }

  /** There is nothing new for the client. */
  sendState(rest: ResumeState): void {
    this.flush();
    this.#sendFrame([], undefined, rest);
  }

  #sendFrame(parts: readonly Uint8Array[], taken: (() => void) | undefined, rest: ResumeState | undefined): void {
    const { channel, restMark } = this.#options;
    const line = rest && Buffer.from(`${restMark}${JSON.stringify(rest)}\n`);
    channel.send(line === undefined ? parts : [line, ...parts], taken);
  }
}
