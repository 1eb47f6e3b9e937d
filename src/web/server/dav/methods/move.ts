/** MOVE and COPY of an object (RFC 4918 9.8 and 9.9). */
import { Problem } from '../../../../base/problem.ts';
import { putFromClient } from '../../../../dav/front/editor-meetings.ts';
import { conditionsOf, type DavResponse, type Exchange, headerOf, quotedTag } from '../exchange.ts';
import { badRequest, notPermitted } from '../refusals.ts';
import { resourceAt, targetAt, withGuid } from '../resources.ts';
import { type Path, parsePath } from '../urls.ts';
import { newName, written } from './put.ts';

export async function moveOrCopy(exchange: Exchange): Promise<DavResponse> {
  const { path, dav } = exchange;
  const isMove = exchange.request.method === 'MOVE';
  const refuse = (state: string): Problem => notPermitted(`${isMove ? 'move' : 'copy'} the resource`, state);
  const source = await resourceAt(exchange, path, { data: {} });
  if (source.type !== 'object') throw refuse('it is not an event, a task or a contact');
  const { object, parent } = source;
  const destination = await destinationOf(exchange);
  if (destination.area !== path.area || destination.name === undefined)
    throw refuse('the destination is not in a collection of its kind');
  const [name, to, conditions] = [newName(destination), targetAt(exchange, destination), conditionsOf(exchange)];
  const mayOverwrite = overwriteOf(exchange);
  const isSameMailbox = to.owner === parent.owner?.guid;
  if (isSameMailbox && to.collection.name === parent.name && name === object.name) throw refuse('it is already there');
  const from = isMove ? { ...targetAt(exchange, path), name: object.name } : undefined;
  if (from && isSameMailbox) {
    const move = dav.call('move', { ...from, ...conditions, to: { collection: to.collection, name, mayOverwrite } });
    return { status: (await written(destination, move)).status };
  }
  if (isMove && (object.isMasked || !['write', 'manage'].includes(parent.access)))
    throw refuse('you may not delete it. Ask the owner');
  const matches = (etags: readonly string[]): boolean => etags.includes('*') || etags.includes(object.etag);
  if ((conditions.ifMatch && !matches(conditions.ifMatch)) || matches(conditions.ifNoneMatch ?? []))
    throw new Problem('PreconditionFailed', 'Cannot copy the object: another client has changed it. Load it again.');
  const request = { ...to, name, text: object.text ?? '', ifNoneMatch: mayOverwrite ? undefined : ['*'] };
  const put = isMove ? putFromClient(dav, request, exchange.clock.wallMs()) : dav.call('put', request);
  const { status, scheduleTag } = await written(destination, put);
  // No single record can change two mailboxes. After a failure here, the object is in both.
  if (from) await dav.call('remove', { ...from, ifMatch: [object.etag] });
  return { status, headers: { 'schedule-tag': quotedTag(scheduleTag) } };
}

async function destinationOf(exchange: Exchange): Promise<Path> {
  const { host, hostname } = exchange.request;
  const given = headerOf(exchange, 'destination');
  const url = given === undefined ? null : URL.parse(given, `https://${host}`);
  if (url === null) throw badRequest('its Destination is missing, or not a URL');
  if (url.hostname !== hostname.toLowerCase() || !url.pathname.startsWith('/dav/'))
    throw new Problem('DestinationForeign', 'Cannot reach the destination: it is not on this server. Use PUT there.');
  return await withGuid(exchange, parsePath(url.pathname));
}

function overwriteOf(exchange: Exchange): boolean {
  const overwrite = headerOf(exchange, 'overwrite')?.toUpperCase() ?? 'T';
  if (overwrite !== 'T' && overwrite !== 'F') throw badRequest('Overwrite must be T or F');
  return overwrite === 'T';
}
