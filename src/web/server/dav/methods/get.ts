/** GET and HEAD, with the conditions of RFC 9110 13.2.2. */
import { Problem } from '../../../../base/problem.ts';
import { SECOND_MS } from '../../../../base/units.ts';
import { conditionsOf, type DavResponse, type Exchange, headerOf, quotedTag, readsOnlyVersion3 } from '../exchange.ts';
import { contentTypeOf, lastModified } from '../properties.ts';
import { objectsAt, readObject, resourceAt } from '../resources.ts';

const NOTE = 'This is an address for CalDAV and CardDAV. Enter it in a calendar or contacts program.\n';

export async function get(exchange: Exchange): Promise<DavResponse> {
  const { path } = exchange;
  if (path.name === undefined) {
    await resourceAt(exchange, path);
    return { status: 200, headers: { 'content-type': 'text/plain; charset=utf-8' }, body: NOTE };
  }
  const version = ['4.0', '3.0'].find((each) => headerOf(exchange, 'accept')?.includes(each));
  const needsVersion3 = path.area === 'addressbooks' && readsOnlyVersion3(exchange, version);
  const data = needsVersion3 ? { card: { properties: [], needsVersion3 } } : {};
  const object = await readObject(await objectsAt(exchange, path), path.name, { data });
  const { ifMatch, ifNoneMatch } = conditionsOf(exchange);
  const matches = (etags: readonly string[]): boolean => etags.includes('*') || etags.includes(object.etag);
  if (ifMatch && !matches(ifMatch))
    throw new Problem('PreconditionFailed', 'Cannot return the object: it has another ETag. Load it without If-Match.');
  const modified = lastModified(object);
  const tags = {
    etag: quotedTag(object.etag),
    'schedule-tag': quotedTag(object.scheduleTag),
    'last-modified': modified,
  };
  const sinceMs = Date.parse(headerOf(exchange, 'if-modified-since') ?? '');
  const isUnchanged = ifNoneMatch ? matches(ifNoneMatch) : modified && object.modifiedMs < sinceMs + SECOND_MS;
  if (isUnchanged) return { status: 304, headers: tags };
  // Anyone can invite a user, so a browser must never interpret the text.
  const content = {
    'content-type': contentTypeOf(path.area === 'addressbooks', object),
    'content-disposition': 'attachment',
  };
  return { status: 200, headers: { ...tags, ...content }, body: object.text ?? '' };
}
