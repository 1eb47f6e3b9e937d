/** How a server for clients binds its port. */
import { once } from 'node:events';
import type { Server } from 'node:net';
import { LISTEN_BACKLOG } from './connection-limiter.ts';

export interface ListenPlace {
  readonly address: string;
  readonly port: number;
}

/** Rejects with the system's error, which is EADDRINUSE if another program or instance has the port. */
export type Listen = (server: Server, place: ListenPlace) => Promise<void>;

/** Without `reusePort`, no other socket can listen there. */
export async function listenAt(server: Server, { address, port }: ListenPlace, reusePort = false): Promise<void> {
  await once(server.listen({ host: address, port, backlog: LISTEN_BACKLOG, reusePort }), 'listening');
}
