/** Runs the handler of an authenticated request's method, and sends its response. */
import { once } from 'node:events';
import { isProblem, Problem } from '../../../base/problem.ts';
import { unshared } from '../../../base/shared/shared-state.ts';
import type { UserRequest } from '../jmap/user-requests.ts';
import { DirectoryBook } from './directory-book.ts';
import type { DavParts, DavResponse, Exchange } from './exchange.ts';
import { davHttpLimits as limits } from './limits.ts';
import { remove } from './methods/delete.ts';
import { get } from './methods/get.ts';
import { makeCollection } from './methods/mkcol.ts';
import { moveOrCopy } from './methods/move.ts';
import { propfind } from './methods/propfind.ts';
import { proppatch } from './methods/proppatch.ts';
import { put } from './methods/put.ts';
import { report } from './methods/report.ts';
import { Refusal } from './refusals.ts';
import { withGuid } from './resources.ts';
import { parsePath } from './urls.ts';
import { element, hrefElement } from './xml.ts';

const HANDLERS: Readonly<Record<string, (exchange: Exchange) => Promise<DavResponse>>> = {
  OPTIONS: async () => ({ status: 200, headers: { allow: ALLOW } }),
  GET: get,
  HEAD: get,
  PUT: put,
  POST: async (exchange) => await (await import('./reports/free-busy.ts')).postToOutbox(exchange),
  DELETE: remove,
  COPY: moveOrCopy,
  MOVE: moveOrCopy,
  PROPFIND: propfind,
  PROPPATCH: proppatch,
  REPORT: report,
  MKCOL: makeCollection,
  MKCALENDAR: makeCollection,
  ACL: () => {
    throw new Problem(
      'no-protected-ace-conflict',
      'Cannot change permissions with the ACL method. Share the collection in the webmail.',
    );
  },
};
const ALLOW: string = Object.keys(HANDLERS).join(', ');

const COMMON_HEADERS = {
  dav: '1, 3, access-control, extended-mkcol, calendar-access, calendar-auto-schedule, addressbook',
  // The webmail has the same origin, and responses have users' text.
  'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

export function davServer(parts: DavParts): (request: UserRequest) => Promise<void> {
  const { dav, addressList, clock, sharedState = unshared } = parts;
  const directory = new DirectoryBook(addressList, sharedState);
  const incompleteSinceMs = sharedState.map<number>('incomplete homes', limits.incompleteHomes);
  return async (incoming) => {
    const { request } = incoming;
    const plain = { ...incoming.user, remoteAddress: request.ip };
    const path = await withGuid({ dav, user: plain }, parsePath(request.url));
    const isOwn = (path.owner ?? plain.guid) === plain.guid && !/^[0-9a-f]{32}_/.test(path.member ?? '');
    const user = isOwn ? plain : await dav.withGroups(plain);
    const exchange = { dav, addressList, clock, directory, incompleteSinceMs, request, user, path };
    try {
      await send(incoming, await (HANDLERS[request.method] ?? unknownMethod)(exchange));
    } catch (error) {
      throw withDetails(error, exchange);
    }
  };
}

function unknownMethod({ request }: Exchange): never {
  throw new Problem('MethodNotAllowed', `Cannot run ${request.method}: this server does not support the method.`);
}

/** RFC 4918 9.3.1, RFC 9110 15.5.6, RFC 3744 7.1.1 */
function withDetails(error: unknown, { request: { method }, path }: Exchange): unknown {
  if (!isProblem(error)) return error;
  const { code, message } = error;
  if (code === 'MethodNotAllowed' || (code === 'CollectionExists' && method === 'MKCOL')) {
    const allow = ALLOW.replace(`, ${method},`, ',');
    return new Refusal(code, message, { status: 405, headers: { allow } });
  }
  if (code !== 'NotPermitted') return error;
  const privilege = { PUT: 'D:write-content', DELETE: 'D:unbind', MOVE: 'D:unbind' }[method] ?? 'D:bind';
  const xml = element('D:resource', hrefElement(path.href) + element('D:privilege', element(privilege)));
  return new Refusal(code, message, { xml });
}

/**
 * A short body is sent whole, so a failure in it still gets its status. A long one is streamed, and a failure then
 * breaks the connection, because a client would delete the objects that an apparently complete list lacks.
 */
async function send({ request, reply, watch, closed }: UserRequest, response: DavResponse): Promise<void> {
  const { status, body = '' } = response;
  const { raw } = reply;
  const headers = Object.entries({ ...COMMON_HEADERS, ...response.headers }).filter(([, value]) => value !== undefined);
  const start = (more: object): void =>
    void reply.hijack().raw.writeHead(status, { ...Object.fromEntries(headers), ...more });
  let text = typeof body === 'string' ? body : '';
  request.raw.resume();
  for await (const piece of typeof body === 'string' ? [] : body) {
    text += piece;
    if (text.length < limits.bufferedCharacters) continue;
    if (!raw.headersSent) {
      start({});
      void closed.then(watch(() => raw.destroy()));
    }
    if (!raw.write(text)) await Promise.race([once(raw, 'drain'), closed]);
    if (raw.destroyed) return;
    text = '';
  }
  if (!raw.headersSent) start(status === 204 || status === 304 ? {} : { 'content-length': Buffer.byteLength(text) });
  raw.end(text);
}
