/**
 * Serves published calendars on the users' port. The URL is the only credential, so it is never logged, and every URL
 * that opens nothing gets the 404 of an unknown page.
 */

import { Socket } from 'node:net';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Logger } from '../../../base/logger.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../../base/problem.ts';
import type { SharingOptions } from '../../../base/shared/shared-state.ts';
import type { DavClient } from '../../../dav/front/dav-client.ts';
import type { PublishedFiles } from '../../../dav/publishing/published-files.ts';
import { PUBLISHED_PREFIX, type PublishedKey, parsePublishedPath } from '../../../dav/publishing/published-path.ts';
import type { Authenticator } from '../../../directory/login/authentication.ts';
import type { AccountPolicy } from '../../../settings/account-policy.ts';
import { requestKinds } from '../jmap/limits.ts';
import { RequestSlots } from '../jmap/request-slots.ts';

export interface PublishedRouteOptions extends SharingOptions {
  readonly dav: DavClient;
  readonly authenticator: Pick<Authenticator, 'isEnabledInDirectory'>;
  readonly accountPolicy: () => Pick<AccountPolicy, 'allowsPublishing'>;
  readonly logger: Logger;
}

/** Without `bytes` if the subscriber has this version. */
type Found = { readonly etag: string; readonly bytes?: Buffer } | undefined;

const RETRY_AFTER_SECONDS = 60;

export function addPublishedRoutes(app: FastifyInstance, options: PublishedRouteOptions): void {
  const { dav, authenticator, accountPolicy, logger } = options;
  const slots = new RequestSlots(options);
  let files: PublishedFiles | undefined;
  const find = async (key: PublishedKey, { headers, ip }: FastifyRequest): Promise<Found> => {
    const state = await dav.published('publishedState', key);
    if (state === null) return undefined;
    const { directoryUser: address, version } = state;
    if (address && !(await authenticator.isEnabledInDirectory({ address, guid: key.owner }, ip))) return undefined;
    // It is weak, because a change during a build can give one version different bytes at two front ends.
    const etag = `W/"${version}"`;
    const known = headers['if-none-match'];
    if (known === '*' || known?.includes(`"${version}"`)) return { etag };
    const { PublishedFiles } = await import('../../../dav/publishing/published-files.ts');
    files ??= new PublishedFiles(dav, yieldTurn);
    const bytes = await files.read(key, state);
    return bytes && { etag, bytes };
  };
  // Fastify derives HEAD from it.
  app.get(`${PUBLISHED_PREFIX}*`, async (request, reply) => {
    const key = accountPolicy().allowsPublishing ? parsePublishedPath(request.url) : undefined;
    // A subscriber that stops reading would keep its file in memory.
    if (request.socket instanceof Socket) reply.raw.setTimeout(requestKinds.published.silenceMs);
    const finding = key && slots.run('published', request.ip, () => find(key, request));
    const found = await finding?.catch((error: unknown) => refuse(error, reply, logger));
    if (found === undefined) throw new Problem('NotFound', 'Cannot find this page.');
    reply.headers({ etag: found.etag, 'cache-control': 'private, no-cache', 'x-robots-tag': 'noindex' });
    if (found.bytes === undefined) return reply.status(304).send();
    return reply.type('text/calendar; charset=utf-8').send(found.bytes);
  });
}

/** The app's own handler would log the URL of an unexpected error, and a Problem's message can name hosts. */
function refuse(error: unknown, reply: FastifyReply, logger: Logger): never {
  if (!isProblem(error)) logger.error({ reason: messageOf(error) }, 'cannot serve a published calendar');
  else if (!['TooManyRequests', 'Busy'].includes(error.code))
    logger.warn({ reason: error.message }, 'cannot serve a published calendar');
  reply.header('retry-after', RETRY_AFTER_SECONDS);
  throw temporaryProblem('Busy', 'Cannot read the calendar at the moment. Try again in a minute.');
}
