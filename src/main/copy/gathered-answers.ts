/**
 * What a session says, on its way to the client's door. The first answer of a turn leaves at once. Those that follow in
 * the same turn leave together: a client that sends thousands of commands at once would keep the door, and everybody
 * behind it, busy with as many frames.
 *
 * In front of a frame stands by which state another copy can go on as soon as the client has the rest of it. Both are
 * one frame, because a copy may die between any two.
 */
import type { ToldAtRest } from '../../access/imap/session-at-rest.ts';
import { type Channel, frameLength } from '../../base/network.ts';

const GATHERED_BYTES = 32 * 1024;

export interface GatheredAnswersOptions {
  readonly channel: Channel;
  readonly yieldTurn: () => Promise<void>;
  /** How a state begins. */
  readonly restMark: string;
}

export class GatheredAnswers {
  readonly #options: GatheredAnswersOptions;
  #isFirst = true;
  #parts: Uint8Array[] = [];
  #bytes = 0;
  /** Behind the last of the parts. */
  #rest: ToldAtRest | undefined;
  /** Of the parts. */
  #taken: (() => void)[] = [];

  constructor(options: GatheredAnswersOptions) {
    this.#options = options;
  }

  /** `taken` as Channel.send has it. `rest`: behind these parts the session is between two commands. */
  send(parts: readonly Uint8Array[], taken?: () => void, rest?: ToldAtRest): void {
    if (this.#isFirst) {
      this.#isFirst = false;
      this.#leave(parts, taken, rest);
      void this.#options.yieldTurn().then(() => {
        this.leave();
        this.#isFirst = true;
      });
      return;
    }
    this.#parts.push(...parts);
    this.#bytes += frameLength(parts);
    this.#rest = rest;
    if (taken !== undefined) this.#taken.push(taken);
    if (this.#bytes >= GATHERED_BYTES) this.leave();
  }

  /** To be called before anything else is done to the channel. */
  leave(): void {
    if (this.#bytes === 0) return;
    const parts = this.#parts;
    this.#parts = [];
    this.#bytes = 0;
    const taken = this.#taken;
    this.#taken = [];
    const allTaken = (): void => {
      for (const one of taken) one();
    };
    this.#leave(parts, allTaken, this.#rest);
  }

  /** There is nothing new for the client. */
  tellRest(rest: ToldAtRest): void {
    this.leave();
    this.#leave([], undefined, rest);
  }

  #leave(parts: readonly Uint8Array[], taken: (() => void) | undefined, rest: ToldAtRest | undefined): void {
    const { channel, restMark } = this.#options;
    const line = rest && Buffer.from(`${restMark}${JSON.stringify(rest)}\n`);
    channel.send(line === undefined ? parts : [line, ...parts], taken);
  }
}
