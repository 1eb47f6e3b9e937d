/**
 * Ends a client's half-open connection without a raw socket, by connecting from the server's address and port to the
 * client's. The client answers the SYN with an ACK, and this machine's kernel answers that with a valid RST (RFC 9293,
 * 3.5.1). The kernel refuses to connect if this machine has that connection, so a live one is safe.
 */
import net from 'node:net';
import type { Cancel } from '../../../base/clock.ts';
import { errorCode } from '../../../base/problem.ts';
import { CAN_SHARE_PORTS } from '../shared-ports.ts';

export interface TcpConnection {
  readonly address: string;
  readonly port: number;
  readonly client: string;
  readonly clientPort: number;
}

/**
 * Calls `onEnded` later if the client shows that it no longer has the connection. It gets a socket if the client was
 * reconnecting from the same port, and the two SYNs crossed (RFC 9293, 3.5): that is a new connection, to be served.
 */
export type SendSyn = (connection: TcpConnection, onEnded: (reopened?: net.Socket) => void) => Cancel;

const nothingToCancel: Cancel = () => undefined;

export const sendSyn: SendSyn = ({ address, port, client, clientPort }, onEnded) => {
  // A client on this machine has seen its connection close, and its port may belong to a server by now.
  if (!CAN_SHARE_PORTS || client.startsWith('127.') || client === '::1') return nothingToCancel;
  try {
    const socket = new net.Socket({ handle: new net.BoundSocket({ host: address, port, reusePort: true }) });
    socket.on('error', (error) => errorCode(error) === 'ECONNREFUSED' && onEnded());
    socket.once('connect', () => onEnded(socket.setNoDelay()));
    socket.connect({ host: client, port: clientPort });
    return () => void (hasPeer(socket) || socket.destroy());
  } catch (error) {
    // The address is not usable yet, or the process has no file descriptor left. The caller tries again.
    if (errorCode(error) === undefined) throw error;
    return nothingToCancel;
  }
};

/** Whether the SYNs have crossed. Node's own state lags behind the kernel's while the process is busy. */
function hasPeer(socket: net.Socket): boolean {
  const { _handle: handle } = socket as unknown as { _handle: { getpeername(peer: object): number } | null };
  return handle?.getpeername({}) === 0;
}
