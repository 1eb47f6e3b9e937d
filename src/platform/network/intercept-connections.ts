/** Puts a step between a server's accept and its handling of the connection. */
import type { Server, Socket } from 'node:net';
import type { Admission } from '../../base/wire/admission.ts';

/** Adds steps to a server before it listens. `refuse` tells a client that there is no room, and closes the socket. */
export type PrepareServer = (server: Server, refuse?: (socket: Socket) => void) => void;

/** The server's current `connection` listeners get a socket only when `step` calls `handOver`. */
export function interceptConnections(server: Server, step: (socket: Socket, handOver: () => void) => void): void {
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection').on('connection', (socket) =>
    step(socket, () => {
      for (const listener of listeners) listener.call(server, socket);
    }),
  );
}

/** Makes the server's connections wait for their turn. One whose client or server has gone meanwhile is dropped. */
export function admitInOrder(server: Server, admission: Admission): void {
  interceptConnections(server, (socket, handOver) => {
    const close = (): void => void socket.destroy();
    socket.on('error', close);
    admission.connection(() => {
      if (socket.destroyed || !server.listening) return close();
      socket.off('error', close);
      handOver();
    });
  });
}
