/** The routes of CalDAV and CardDAV on the users' port. Their handlers and libraries are loaded on first use. */
import type { FastifyInstance } from 'fastify';
import { Problem } from '../../../base/problem.ts';
import { RequestSlots } from '../jmap/request-slots.ts';
import {
  BASIC_CHALLENGE,
  type HttpProtocol,
  type ProtocolOptions,
  type RequestCounts,
  type UserRequest,
  userRoute,
} from '../jmap/user-requests.ts';
import type { DavParts } from './exchange.ts';
import { describeFailure } from './refusals.ts';

interface DavRouteOptions extends DavParts, ProtocolOptions {
  readonly counts: RequestCounts;
}

/** The last four methods are routed only so that they get a 405. */
const METHODS =
  'OPTIONS GET HEAD PUT POST DELETE COPY MOVE PROPFIND PROPPATCH REPORT MKCOL MKCALENDAR ACL LOCK UNLOCK PATCH SEARCH';

export function addDavRoutes(app: FastifyInstance, options: DavRouteOptions): void {
  const protocol: HttpProtocol = {
    ...options,
    name: 'CalDAV or CardDAV',
    slots: new RequestSlots(options),
    disabled: () =>
      new Problem(
        'DavDisabled',
        'Cannot use CalDAV or CardDAV: it is disabled for your account. Ask an administrator.',
      ),
    challenges: () => [BASIC_CHALLENGE],
    describe: (error, { url }) => describeFailure(error, url.startsWith('/dav/addressbooks')),
  };
  let server: ((request: UserRequest) => Promise<void>) | undefined;
  const handler = userRoute(protocol, 'dav', async (request) => {
    const loaded = server ?? (await import('./dav-server.ts')).davServer(options);
    server ??= loaded;
    await server(request);
  });
  const methods = METHODS.split(' ');
  // Fastify leaves the bodies of these methods unread.
  for (const method of methods) if (!app.supportedMethods.includes(method)) app.addHttpMethod(method);
  void app.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, done) => done(null));
    // A wildcard has no limit on its length, unlike a parameter.
    for (const url of ['/dav', '/dav/*']) scope.route({ method: methods, url, handler });
    // Clients that know only the server's name start here. GET / is the users' page.
    scope.route({ method: ['OPTIONS', 'PROPFIND'], url: '/', handler });
  });
}
