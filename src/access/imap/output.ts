/**
 * What a session is going to say. Lines gather here and leave together, and only through `flush`, which waits for the
 * account to be settled first: that is the commit rule, kept in the one place through which every byte goes.
 */
import type { BufferPool } from '../../base/buffer-pool.ts';
import type { Account } from '../../mailbox/account/account.ts';
import type { ReportedResumeState } from './resume-state.ts';
import { ResponseBuffer } from './wire/response-buffer.ts';

/** The connection is to be closed without another word: this copy no longer serves, or the client is gone. */
export class SessionEnded extends Error {
  override name = 'SessionEnded';
}

export interface OutputOptions {
  readonly account: Pick<Account, 'settled'>;
  /** Bytes that stand behind each other. Resolves when the client's side has room again. */
  readonly send: (parts: readonly Buffer[], taken: () => void, rest?: ReportedResumeState) => Promise<void>;
  /** For long answers; given back when `send` says that they were taken. */
  readonly memory: BufferPool | undefined;
  readonly highWaterBytes: number;
  readonly isClosed: () => boolean;
}

export class Output {
  readonly #options: OutputOptions;
  /** Behind all that was said. For those who say much; a line or two go by `text`. */
  readonly buffer: ResponseBuffer;
  #parts: Buffer[] = [];
  #partsBytes = 0;
  #flushes = 0;
  /** Bytes of the answer under way have left: what follows them belongs behind them. */
  #isMidResponse = false;

  constructor(options: OutputOptions) {
    this.#options = options;
    this.buffer = new ResponseBuffer(options.memory);
  }

  text(text: string): void {
    this.buffer.text(text);
  }

  /** Bytes of data inside a literal that was announced before. The buffer must not change afterwards. */
  bytes(bytes: Buffer): void {
    this.#sealText();
    this.#push(bytes);
  }

  get pendingBytes(): number {
    return this.#partsBytes + this.buffer.length;
  }

  /** A place to come back to; of use until the next flush only. */
  mark(): OutputMark {
    this.#sealText();
    return { parts: this.#parts.length, partsBytes: this.#partsBytes, flushes: this.#flushes };
  }

  /** Unsays what was said since `mark`; false when some of it has left already. */
  rewind(mark: OutputMark): boolean {
    if (mark.flushes !== this.#flushes) return false;
    this.buffer.cut(0);
    this.#parts.length = mark.parts;
    this.#partsBytes = mark.partsBytes;
    return true;
  }

  /** Everything that was said is complete; a new answer begins. */
  beginResponse(): void {
    this.#isMidResponse = false;
  }

  /** A line of its own while a command works and has said nothing yet; not said once it has. */
  async interject(line: string): Promise<void> {
    if (this.#isMidResponse) return;
    await this.#settle();
    if (!this.#isMidResponse && !this.#options.isClosed()) await this.#send([Buffer.from(line)]);
  }

  /** For hot loops, which then call `flush` only when it is worth a promise. */
  get isLarge(): boolean {
    return this.pendingBytes >= this.#options.highWaterBytes;
  }

  async flushIfLarge(): Promise<void> {
    if (this.isLarge) await this.flush();
  }

  /** `rest`: behind this the session is at rest. */
  async flush(rest?: ReportedResumeState): Promise<void> {
    this.#sealText();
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
