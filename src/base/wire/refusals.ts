/** Tells clients that a server has no room for them, and bounds the descriptors that this takes. */
import type { Server, Socket } from 'node:net';
import { type SecureContext, TLSSocket } from 'node:tls';
import type { Clock } from '../clock.ts';

/** At most this many refused connections at a time stay open, for a TLS handshake or until the client closes. */
export const MAX_LINGERING = 50;
const LINGER_MS = 5_000;

/** Called with a server before it listens. `refuse` gives a client the protocol's response, and closes the socket. */
export type PrepareServer = (server: Server, refuse?: (socket: Socket) => void) => void;

export class Refusals {
  readonly #clock: Clock;
  #lingering = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `secureContext` is given if the client uses implicit TLS. */
  refuse(socket: Socket, line: string | Buffer, secureContext: SecureContext | undefined): void {
    socket.on('error', () => socket.destroy());
    if (this.#lingering >= MAX_LINGERING) {
      // The kernel takes a short line at once, so only a client that has already sent something may miss it.
      if (secureContext === undefined) socket.write(line);
      return void socket.destroy();
    }
    this.#lingering += 1;
    const cancel = this.#clock.after(LINGER_MS, () => socket.destroy());
    socket.once('close', () => {
      this.#lingering -= 1;
      cancel();
    });
    if (secureContext === undefined) return void socket.end(line);
    const secured = new TLSSocket(socket, { isServer: true, secureContext });
    secured.on('error', () => socket.destroy());
    secured.once('secure', () => secured.end(line));
  }
}
