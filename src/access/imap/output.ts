/**
 * Buffers a session's output. Every send first waits until the account is settled, which enforces the commit rule
 * (mailbox/account/account.ts) in one place.
 */
import type { BufferPool } from '../../base/buffer-pool.ts';
import type { Account } from '../../mailbox/account/account.ts';
import type { ReportedResumeState } from './resume-state.ts';
import { ResponseBuffer } from './wire/response-buffer.ts';

/** Closes the connection without a response: the copy no longer serves, or the client has disconnected. */
export class SessionEnded extends Error {
  override name = 'SessionEnded';
}

export interface OutputOptions {
  readonly account: Pick<Account, 'settled'>;
  /** Resolves when more can be sent. */
  readonly send: (parts: readonly Buffer[], taken: () => void, rest?: ReportedResumeState) => Promise<void>;
  /** Buffers for long responses. They are returned when `send` calls `taken`. */
  readonly memory: BufferPool | undefined;
  readonly highWaterBytes: number;
  readonly isClosed: () => boolean;
}

export class Output {
  readonly #options: OutputOptions;
  /** The tail of the output. Bulk responses write to it directly, and short ones use `text`. */
  readonly buffer: ResponseBuffer;
  #parts: Buffer[] = [];
  #partsBytes = 0;
  #flushes = 0;
  /** Whether part of the current response has been sent, so that nothing else may be inserted. */
  #isMidResponse = false;

  constructor(options: OutputOptions) {
    this.#options = options;
    this.buffer = new ResponseBuffer(options.memory);
  }

  text(text: string): void {
    this.buffer.text(text);
  }

  /** Appends the data of a literal that has been announced. The buffer must not change afterwards. */
  bytes(bytes: Buffer): void {
    this.#sealText();
    this.#push(bytes);
  }

  get pendingBytes(): number {
    return this.#partsBytes + this.buffer.length;
  }

  /** A position for `rewind`, valid until the next flush. */
  mark(): OutputMark {
    this.#sealText();
    return { parts: this.#parts.length, partsBytes: this.#partsBytes, flushes: this.#flushes };
  }

  /** Drops the output since `mark`. Returns false if some of it has already been sent. */
  rewind(mark: OutputMark): boolean {
    if (mark.flushes !== this.#flushes) return false;
    this.buffer.cut(0);
    this.#parts.length = mark.parts;
    this.#partsBytes = mark.partsBytes;
    return true;
  }

  beginResponse(): void {
    this.#isMidResponse = false;
  }

  /** Sends a line while a command runs, unless part of its response has already been sent. */
  async interject(line: string): Promise<void> {
    if (this.#isMidResponse) return;
    await this.#settle();
    if (!this.#isMidResponse && !this.#options.isClosed()) await this.#send([Buffer.from(line)]);
  }

  /** Lets hot loops avoid a promise until a `flush` is due. */
  get isLarge(): boolean {
    return this.pendingBytes >= this.#options.highWaterBytes;
  }

  async flushIfLarge(): Promise<void> {
    if (this.isLarge) await this.flush();
  }

  /** `rest` is the resume state after this output. */
  async flush(rest?: ReportedResumeState): Promise<void> {
    this.#sealText();
    this.buffer.release();
    if (this.#partsBytes === 0) return;
    const parts = this.#parts;
    this.#parts = [];
    this.#partsBytes = 0;
    this.#flushes++;
    await this.#settle();
    if (this.#options.isClosed()) throw new SessionEnded('The client is gone');
    this.#isMidResponse = true;
    await this.#send(parts, rest);
    if (this.#options.isClosed()) throw new SessionEnded('The client is gone');
  }

  async #send(parts: readonly Buffer[], rest?: ReportedResumeState): Promise<void> {
    try {
      const { send, memory } = this.#options;
      const taken = (): void => {
        for (const part of parts) memory?.giveBack(part);
      };
      await send(parts, taken, rest);
    } catch (error) {
      throw new SessionEnded('The client cannot be reached', { cause: error });
    }
  }

  async #settle(): Promise<void> {
    try {
      await this.#options.account.settled();
    } catch (error) {
      throw new SessionEnded('The response depends on changes that are not committed', { cause: error });
    }
  }

  #sealText(): void {
    if (this.buffer.length > 0) this.#push(this.buffer.take());
  }

  #push(bytes: Buffer): void {
    this.#parts.push(bytes);
    this.#partsBytes += bytes.length;
  }
}

export interface OutputMark {
  readonly parts: number;
  readonly partsBytes: number;
  readonly flushes: number;
}
