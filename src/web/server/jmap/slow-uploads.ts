/**
 * Gives authenticated uploads more time to arrive than other requests. Node has one `requestTimeout` for a whole
 * server, but leaves it to the listeners of `clientError` to close the connection.
 */
import type { IncomingMessage, Server } from 'node:http';
import type { Clock } from '../../../base/clock.ts';
import { errorCode } from '../../../base/problem.ts';
import { httpLimits } from './limits.ts';

/** Wraps Fastify's listener. The result extends the time of one request. */
export function slowUploads(server: Server, clock: Clock): (request: IncomingMessage) => void {
  const uploads = new WeakMap<object, IncomingMessage>();
  const listeners = server.listeners('clientError');
  server.removeAllListeners('clientError').on('clientError', (error, socket) => {
    if (errorCode(error) === 'ERR_HTTP_REQUEST_TIMEOUT' && uploads.get(socket)?.complete === false) return;
    for (const listener of listeners) listener(error, socket);
  });
  return (request) => {
    const { socket } = request;
    uploads.set(socket, request);
    const cancel = clock.after(httpLimits.uploadMs, () => socket.destroy());
    socket.once('close', cancel);
    request.once('end', () => {
      cancel();
      socket.off('close', cancel);
    });
  };
}
