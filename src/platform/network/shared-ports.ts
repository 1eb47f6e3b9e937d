/**
 * Binds the ports for clients with SO_REUSEPORT, so that other sockets of this host can have the same address and port.
 * The kernel would then also let in another instance of the same user, and give it a share of the clients. So each port
 * is first bound without that option, which fails if anything listens there.
 */
import { createServer } from 'node:net';
import { type Listen, listenAt } from '../../base/wire/listen.ts';

/** Node refuses `reusePort` on macOS, whose kernel does not distribute the connections. */
export const CAN_SHARE_PORTS = process.platform === 'linux';

export const listenShared: Listen = async (server, place) => {
  if (CAN_SHARE_PORTS) {
    const probe = createServer((socket) => socket.destroy());
    await listenAt(probe, place);
    probe.close();
  }
  await listenAt(server, place, CAN_SHARE_PORTS);
};
