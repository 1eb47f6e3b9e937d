/**
 * Binds the ports for clients with SO_REUSEPORT, so that the kernel distributes connections among the access processes.
 * It would also let in another instance of the same user, and give it a share of the clients. So unless a sibling has
 * the port, it is first bound without that option, which fails if anything listens there.
 */
import { createServer } from 'node:net';
import type { Counts } from '../../base/shared/counts.ts';
import { type Listen, listenAt } from '../../base/wire/listen.ts';

/** Node refuses `reusePort` on macOS, whose kernel does not distribute the connections. */
export const CAN_SHARE_PORTS = process.platform === 'linux';

/** `listeners` counts the sockets at each address and port. */
export function sharedListen(listeners: Counts): Listen {
  if (!CAN_SHARE_PORTS) return listenAt;
  return (server, place) => {
    const key = `${place.address} ${place.port}`;
    // A sibling's probe would make this process's probe or bind fail.
    return listeners.exclusively(`binding ${key}`, async () => {
      if (listeners.ofSiblings(key) === 0) {
        const probe = createServer((socket) => socket.destroy());
        await listenAt(probe, place);
        probe.close();
      }
      await listenAt(server, place, true);
      listeners.add(key, 1);
      server.once('close', () => listeners.release(key));
    });
  };
}
