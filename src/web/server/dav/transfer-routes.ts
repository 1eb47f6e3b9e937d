/**
 * The webmail's import and export of calendars and address books:
 *
 *   POST /transfer/import?kind=calendar&name=default             the file's bytes; responds with an ImportReport
 *   GET  /transfer/export?kind=addressBook&name=default&format=csv
 *
 * `owner=GUID` selects another user's collection. With `existing=keep` an import only adds. Errors have the form of
 * those of the page's actions.
 */
import { once } from 'node:events';
import { pipeline } from 'node:stream/promises';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import * as v from 'valibot';
import { ByteWriter } from '../../../base/bytes.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Logger } from '../../../base/logger.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../../base/problem.ts';
import type { SharingOptions } from '../../../base/shared/shared-state.ts';
import { mailboxGuid } from '../../../copy-api/copy-protocol.ts';
import type { DavClient } from '../../../dav/front/dav-client.ts';
import type { DavUser, Target } from '../../../dav/protocol.ts';
import { fileTooLarge, transferLimits } from '../../../dav/transfer/limits.ts';
import { downloadHeaders } from '../jmap/blob-routes.ts';
import { requestKinds } from '../jmap/limits.ts';
import { RequestSlots } from '../jmap/request-slots.ts';
import { slowUploads } from '../jmap/slow-uploads.ts';

export interface TransferOptions extends SharingOptions {
  readonly dav: DavClient;
  /** Throws the Problem that refuses the request. */
  readonly authenticate: (request: FastifyRequest) => Promise<DavUser>;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Exchange extends TransferOptions {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly target: Target;
  readonly format: keyof typeof MEDIA_TYPES;
  readonly mayReplace: boolean;
}

const MEDIA_TYPES = { ics: 'text/calendar', vcf: 'text/vcard', csv: 'text/csv' };

const place = { owner: v.optional(mailboxGuid), name: v.string(), existing: v.optional(v.literal('keep')) };
const querySchema = v.variant('kind', [
  v.object({ ...place, kind: v.literal('calendar'), format: v.optional(v.literal('ics'), 'ics') }),
  v.object({ ...place, kind: v.literal('addressBook'), format: v.optional(v.picklist(['vcf', 'csv']), 'vcf') }),
]);

const routes = [
  ['import', 'POST', importFile],
  ['export', 'GET', exportFile],
] as const;

export function addTransferRoutes(app: FastifyInstance, options: TransferOptions): void {
  const slots = new RequestSlots(options);
  const allowSlowUpload = slowUploads(app.server, options.clock);
  void app.register(async (scope) => {
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, done) => done(null));
    for (const [kind, method, handle] of routes) {
      const respond = async (request: FastifyRequest, reply: FastifyReply): Promise<object | undefined> => {
        // A pipelined response has no socket before its turn, and no `close` event if the client leaves until then.
        if (reply.raw.socket === null) await once(reply.raw, 'socket');
        const user = await options.authenticate(request);
        if (request.raw.socket.destroyed) return void reply.hijack();
        reply.raw.setTimeout(requestKinds[kind].silenceMs);
        return await slots.run(kind, user.guid, async () => {
          if (kind === 'import') allowSlowUpload(request.raw);
          return await handle({ ...options, request, reply, ...readQuery(request, user) });
        });
      };
      scope.route({
        method,
        url: `/transfer/${kind}`,
        exposeHeadRoute: false,
        handler: (request, reply) =>
          respond(request, reply).catch((error: unknown) => refuse(error, request, reply, options.logger)),
      });
    }
  });
}

function readQuery({ query }: FastifyRequest, user: DavUser): Pick<Exchange, 'target' | 'format' | 'mayReplace'> {
  const parsed = v.safeParse(querySchema, query);
  if (!parsed.success)
    throw new Problem(
      'RequestInvalid',
      `Cannot read the request: ${v.getDotPath(parsed.issues[0])} is missing or wrong.`,
    );
  const { owner = user.guid, kind, name, format, existing } = parsed.output;
  return { target: { user, owner, collection: { kind, name } }, format, mayReplace: existing !== 'keep' };
}

async function importFile({ request, reply, dav, target, mayReplace, logger }: Exchange): Promise<object> {
  if (Number(request.headers['content-length']) > transferLimits.fileBytes) throw fileTooLarge();
  const store = (texts: readonly string[]) => dav.call('importObjects', { ...target, texts, mayReplace });
  // The rights are checked before the file takes memory.
  await store([]);
  const body = new ByteWriter();
  for await (const piece of request.raw.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    if (body.length + piece.length > transferLimits.fileBytes) throw fileTooLarge();
    body.raw(piece);
  }
  reply.raw.setTimeout(transferLimits.importMs);
  const { readFile } = await import('../../../dav/transfer/read-file.ts');
  const { importItems } = await import('../../../dav/transfer/import-file.ts');
  const report = await importItems(readFile(body.finish(), target.collection.kind), store, yieldTurn);
  const { added, updated, skippedCount } = report;
  const who = { mailbox: target.user.address, remoteAddress: request.ip };
  logger.info({ ...who, ...target.collection, added, updated, skippedCount }, 'self-service: imported a file');
  return report;
}

async function exportFile({ request, reply, dav, target, format, logger }: Exchange): Promise<undefined> {
  const { kind, name } = target.collection;
  const { collections } = await dav.call('home', target);
  const properties = collections.find((each) => each.kind === kind && each.name === name)?.properties;
  if (properties === undefined)
    throw new Problem('NotFound', 'Cannot export the collection: it does not exist, or you have no access.');
  const { exportCollection } = await import('../../../dav/transfer/export-file.ts');
  logger.info({ mailbox: target.user.address, remoteAddress: request.ip, kind, name }, 'self-service: exports a file');
  const fileName = `${(properties['displayName'] ?? name).slice(0, transferLimits.fileNameCharacters)}.${format}`;
  reply.hijack().raw.writeHead(200, downloadHeaders(`${MEDIA_TYPES[format]}; charset=utf-8`, fileName));
  await pipeline(exportCollection(dav, target, format, properties), reply.raw);
}

function refuse(error: unknown, request: FastifyRequest, reply: FastifyReply, logger: Logger): undefined {
  const isTemporary = isProblem(error) && error.temporary;
  const isCut = reply.raw.headersSent || request.raw.socket.destroyed;
  if (isTemporary || isCut)
    logger.warn({ url: request.routeOptions.url, reason: messageOf(error) }, 'a transfer failed');
  // Only a broken connection tells the client that its download is incomplete.
  if (isCut) return void reply.hijack().raw.destroy();
  // Many clients read the response only after they have sent the whole body.
  request.raw.resume();
  // Such a message names hosts and copies, and is for administrators.
  throw isTemporary
    ? temporaryProblem('Busy', 'Cannot reach the mailbox at the moment. Try again in a few seconds.')
    : error;
}
