/** Tells clients that a server has no room for them, and bounds the descriptors that this takes. */
import type { Clock } from '../clock.ts';

/** At most this many refused connections at a time stay open, for a TLS handshake or until the client closes. */
const MAX_LINGERING = 50;
const LINGER_MS = 5_000;

interface RefusedSocket {
  write(line: string | Buffer): unknown;
  end(line: string | Buffer): unknown;
  destroy(): unknown;
  on(event: string, listener: () => void): unknown;
}

export class Refusals {
  readonly #clock: Clock;
  #lingering = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `startTls` is given if the client uses implicit TLS, and returns the TLS socket. */
  refuse(socket: RefusedSocket, line: string | Buffer, startTls: (() => RefusedSocket) | undefined): void {
    socket.on('error', () => socket.destroy());
    if (this.#lingering >= MAX_LINGERING) {
      // The kernel takes a short line at once, so only a client that has already sent something may miss it.
      if (startTls === undefined) socket.write(line);
      return void socket.destroy();
    }
    this.#lingering += 1;
    const cancel = this.#clock.after(LINGER_MS, () => socket.destroy());
    socket.on('close', () => {
      this.#lingering -= 1;
      cancel();
    });
    if (startTls === undefined) return void socket.end(line);
    const secured = startTls();
    secured.on('error', () => socket.destroy());
    secured.on('secure', () => secured.end(line));
  }
}
