/** How a server for clients binds its port. */
import { LISTEN_BACKLOG } from './connection-limiter.ts';

export interface ListenPlace {
  readonly address: string;
  readonly port: number;
}

/** The part of Node's servers that is used here. */
interface Server {
  listen(
    options: { host: string; port: number; backlog: number; reusePort: boolean },
    onListening: () => void,
  ): unknown;
  once(event: 'error' | 'close', listener: (error: unknown) => void): unknown;
  off(event: 'error', listener: (error: unknown) => void): unknown;
}

/** Rejects with the system's error, which is EADDRINUSE if another program or instance has the port. */
export type Listen = (server: Server, place: ListenPlace) => Promise<void>;

/** Without `reusePort`, no other socket can listen there. */
export function listenAt(server: Server, { address, port }: ListenPlace, reusePort = false): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: address, port, backlog: LISTEN_BACKLOG, reusePort }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}
