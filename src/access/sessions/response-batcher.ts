/**
 * Packs a session's responses into frames for the front end. The first response of an event-loop turn is sent at once,
 * and later ones are combined: otherwise a client that pipelines thousands of commands would delay the front end and
 * its other clients with as many frames.
 *
 * A resume state precedes the responses after which it is valid, in the same frame: a copy may die between two frames.
 */
import { type Channel, frameLength } from '../../base/wire/network.ts';
import { GrowingBytes } from '../wire/growing-bytes.ts';
import type { ResumeState } from './session-protocol.ts';

const GATHERED_BYTES = 32 * 1024;

export interface ResponseBatcherOptions {
  readonly channel: Channel;
  readonly yieldTurn: () => Promise<void>;
  /** The prefix that marks a resume state. */
  readonly restMark: string;
}

export class ResponseBatcher {
  readonly #options: ResponseBatcherOptions;
  #isFirst = true;
  /** Responses are copied here: thousands of small queued buffers would be promoted and cause full collections. */
  #gathered: GrowingBytes | undefined;
  /** The resume state after the gathered responses. */
  #state: ResumeState | undefined;

  constructor(options: ResponseBatcherOptions) {
    this.#options = options;
  }

  /** `taken` is as in Channel.send. `rest` is the resume state after these parts, if they end a command. */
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

  /** Call this before any other use of the channel. */
  flush(): void {
    const parts = this.#take();
    if (parts.length > 0) this.#sendFrame(parts, undefined, this.#state);
  }

  #take(): Buffer[] {
    const gathered = this.#gathered;
    this.#gathered = undefined;
    return gathered === undefined || gathered.length === 0 ? [] : [gathered.take()];
  }

  /** Sends a resume state without a response. */
  sendState(rest: ResumeState): void {
    this.flush();
    this.#sendFrame([], undefined, rest);
  }

  /** An empty state asks the front end for a channel for requests. The state that it holds stays valid. */
  askForChannel(): void {
    this.flush();
    this.#options.channel.send(Buffer.from(`${this.#options.restMark}\n`));
  }

  #sendFrame(parts: readonly Uint8Array[], taken: (() => void) | undefined, rest: ResumeState | undefined): void {
    const { channel, restMark } = this.#options;
    const line = rest && Buffer.from(`${restMark}${JSON.stringify(rest)}\n`);
    channel.send(line === undefined ? parts : [line, ...parts], taken);
  }
}
