/** One connection of a line protocol, on which a client writes and then waits for the end of the response. */
import type { Socket } from 'node:net';
import { MINUTE_MS } from '../../../src/base/units.ts';

/** Enough for a response's last line. The rest of a large message is dropped unread. */
const TAIL_BYTES = 512;
const KEPT_CHARACTERS = 64 * 1_024;
/** Mail programs wait from 30 to 100 s, also for a connection. */
const RESPONSE_LIMIT_MS = MINUTE_MS;

export class Conversation {
  /** Called when lines arrive that no exchange waits for, and when the connection ends. */
  onNews: () => void = () => undefined;
  readonly #socket: Socket;
  #text = '';
  #error: Error | undefined;
  #waiter: { readonly last: RegExp; resolve(text: string): void; reject(error: Error): void } | undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (bytes: Buffer) => this.#onData(bytes));
    socket.on('error', (error) => this.#end(error));
    socket.on('close', () => this.#end(new Error('the connection has ended')));
  }

  /** Whether `exchange` would return or throw something that has already happened. */
  get hasNews(): boolean {
    return this.#text !== '' || this.#error !== undefined;
  }

  throwIfEnded(): void {
    if (this.#error !== undefined) throw this.#error;
  }

  /** Resolves to all text since the last exchange, once one of its last lines matches `last`. */
  async exchange(parts: readonly (string | Buffer)[], last: RegExp): Promise<string> {
    this.throwIfEnded();
    const limit = setTimeout(() => this.#socket.destroy(new Error('no response')), RESPONSE_LIMIT_MS);
    try {
      return await new Promise((resolve, reject) => {
        this.#waiter = { last, resolve, reject };
        this.#socket.cork();
        for (const part of parts) this.#socket.write(part);
        this.#socket.uncork();
      });
    } finally {
      clearTimeout(limit);
    }
  }

  close(): void {
    this.#socket.destroy();
  }

  #onData(bytes: Buffer): void {
    const isLong = this.#text.length > KEPT_CHARACTERS;
    this.#text += bytes.toString('latin1', isLong ? Math.max(0, bytes.length - TAIL_BYTES) : 0);
    const [waiter, text] = [this.#waiter, this.#text];
    if (!text.endsWith('\r\n')) return;
    if (waiter === undefined) return this.onNews();
    if (!waiter.last.test(text.slice(-TAIL_BYTES))) return;
    [this.#waiter, this.#text] = [undefined, ''];
    waiter.resolve(text);
  }

  #end(error: Error): void {
    this.#error ??= error;
    this.#waiter?.reject(this.#error);
    this.onNews();
  }
}
