/** JMAP's routes on the users' port. Each request is authenticated and counted before its body is read. */

import { once } from 'node:events';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ByteWriter } from '../../../base/bytes.ts';
import { errorCode, messageOf, Problem, temporaryProblem } from '../../../base/problem.ts';
import { type JmapUser, jmapDisabled } from '../../../jmap/core/protocol.ts';
import { JmapFrontEnd, type JmapFrontEndOptions } from '../../../jmap/front/front-end.ts';
import { RequestError } from '../../../jmap/front/request.ts';
import { download, upload } from './blob-routes.ts';
import { streamEvents } from './event-source.ts';
import { bodyOf, type Exchange, invalidVariable } from './exchange.ts';
import { httpLimits, type RequestKind, requestKinds } from './limits.ts';
import { problemDetails } from './problem-details.ts';
import { RequestSlots } from './request-slots.ts';
import { slowUploads } from './slow-uploads.ts';

type Login =
  | (JmapUser & Pick<Exchange, 'watch'> & { readonly outcome: 'ok' })
  | { readonly outcome: keyof typeof refusals };

/** For monitoring. `refused` counts the statuses 4xx, and `failed` 5xx. */
export interface JmapTraffic {
  readonly requests: Record<'answered' | 'refused' | 'failed', number>;
  streams: () => number;
}

export interface JmapRouteOptions extends JmapFrontEndOptions, Pick<Exchange, 'isEnabled'> {
  readonly authenticate: (request: FastifyRequest) => Promise<Login>;
  readonly traffic: JmapTraffic;
}

/** A handler returns the JSON to send, or undefined if it has sent the response itself. */
const routes: readonly (readonly [
  RequestKind,
  'GET' | 'POST',
  string,
  (exchange: Exchange) => Promise<object | undefined>,
])[] = [
  ['session', 'GET', '/.well-known/jmap', sessionResource],
  ['api', 'POST', '/jmap/api', apiRequest],
  ['upload', 'POST', '/jmap/upload/:accountId', upload],
  ['download', 'GET', '/jmap/download/:accountId/:blobId/*', download],
  ['events', 'GET', '/jmap/events', streamEvents],
];

const refusals = {
  wrong: () =>
    new Problem('Unauthorized', 'Cannot log in: the credentials are missing or wrong, or the session has ended.'),
  disabled: jmapDisabled,
  // After a 401, clients discard the saved password.
  unavailable: () => temporaryProblem('Busy', 'Cannot check a login: no copy or directory responds.'),
};

export function addJmapRoutes(app: FastifyInstance, options: JmapRouteOptions): void {
  const { clock, isEnabled, authenticate, traffic } = options;
  const front = new JmapFrontEnd(options);
  const slots = new RequestSlots();
  traffic.streams = () => slots.count('events');
  const allowSlowUpload = slowUploads(app.server, clock);
  const { maxConnections } = app.server;
  app.addHook('onClose', () => front.close());
  void app.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, done) => done(null));
    for (const [kind, method, url, handle] of routes) {
      const respond = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
        // A pipelined response has no socket before its turn, and no `close` event if the client leaves until then.
        if (reply.raw.socket === null) await once(reply.raw, 'socket');
        // ConnectionBounds still limits the clients that have not logged in.
        app.server.maxConnections = isEnabled() ? httpLimits.connections : maxConnections;
        if (!isEnabled()) throw new Problem('NotFound', 'Cannot use JMAP: it is turned off. Ask an administrator.');
        const login = await authenticate(request);
        if (login.outcome !== 'ok') throw refusals[login.outcome]();
        // A handler would wait forever for the `close` event of a client that has left.
        if (request.raw.socket.destroyed) return void reply.hijack();
        const { guid, address, watch } = login;
        reply.raw.setTimeout(requestKinds[kind].silenceMs);
        const closed = new Promise((resolve) => reply.raw.once('close', resolve));
        await slots.run(kind, guid, async () => {
          if (kind === 'upload') allowSlowUpload(request.raw);
          const response = await handle({
            request,
            reply,
            user: { guid, address },
            watch,
            closed,
            front,
            clock,
            isEnabled,
          });
          if (response !== undefined) void reply.send(response);
          traffic.requests.answered += 1;
          // An unread response takes memory, so it keeps its slot.
          await closed;
        });
      };
      scope.route({
        method,
        url,
        exposeHeadRoute: kind === 'session',
        handler: (request, reply) =>
          respond(request, reply).catch((error: unknown) => refuse(error, request, reply, options)),
      });
    }
  });
}

/** The app has checked that the Host header names this server. */
async function sessionResource({ request, user, front }: Exchange): Promise<object> {
  const base = `https://${request.host}/jmap`;
  return {
    ...(await front.sessions.current(user)),
    apiUrl: `${base}/api`,
    uploadUrl: `${base}/upload/{accountId}`,
    downloadUrl: `${base}/download/{accountId}/{blobId}/{name}?type={type}`,
    eventSourceUrl: `${base}/events?types={types}&closeafter={closeafter}&ping={ping}`,
  };
}

async function apiRequest({ request, user, front }: Exchange): Promise<object> {
  if (!/^application\/json\s*(;|$)/i.test(request.headers['content-type'] ?? ''))
    throw new RequestError('notJSON', 'Cannot read the request: its Content-Type is not application/json.');
  const idempotencyKey = request.headers['idempotency-key']?.toString();
  if (idempotencyKey === '' || (idempotencyKey?.length ?? 0) > httpLimits.idempotencyKeyCharacters)
    throw invalidVariable('Idempotency-Key', `1 to ${httpLimits.idempotencyKeyCharacters} characters long`);
  const body = new ByteWriter();
  for await (const piece of bodyOf(request, 'maxSizeRequest')) body.raw(piece);
  return await front.request({ user, remoteAddress: request.ip, idempotencyKey }, body.finish());
}

function refuse(
  error: unknown,
  request: FastifyRequest,
  reply: FastifyReply,
  { logger, traffic }: JmapRouteOptions,
): object | undefined {
  const hasLeft = ['ECONNRESET', 'ERR_STREAM_PREMATURE_CLOSE', 'ERR_STREAM_UNABLE_TO_PIPE'].includes(
    errorCode(error) ?? '',
  );
  if (hasLeft) return void reply.hijack().raw.destroy();
  const details = problemDetails(error);
  const { status } = details;
  traffic.requests[status < 500 ? 'refused' : 'failed'] += 1;
  if (status >= 500)
    logger[status === 500 ? 'error' : 'warn'](
      { url: request.routeOptions.url, reason: messageOf(error) },
      'a JMAP request failed',
    );
  if (reply.raw.headersSent) return void reply.raw.destroy();
  // Many clients read the response only after they have sent the whole body.
  request.raw.resume();
  if (status === 401) reply.header('www-authenticate', challengesFor(request));
  if (status === 429 || status === 503) reply.header('retry-after', '1');
  reply.status(status).type('application/problem+json');
  return details;
}

/** A Basic challenge would make the browser open its password dialog over the webmail. */
function challengesFor({ headers }: FastifyRequest): string[] {
  const isPage = /^bearer\b/i.test(headers.authorization ?? '') || headers['sec-fetch-site'] === 'same-origin';
  return [...(isPage ? [] : ['Basic realm="Holdfast", charset="UTF-8"']), 'Bearer realm="Holdfast"'];
}
