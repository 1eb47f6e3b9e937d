/** PROPFIND (RFC 4918 9.1). */
import { Problem } from '../../../../base/problem.ts';
import { type DavResponse, depthOf, type Exchange, readXml } from '../exchange.ts';
import { describe, multistatus, selectionOf } from '../multistatus.ts';
import { badRequest } from '../refusals.ts';
import { matchingObjects } from '../reports/object-reports.ts';
import { readingOf } from '../reports/query-elements.ts';
import { membersOf, resourceAt, withPersonal } from '../resources.ts';

export async function propfind(exchange: Exchange): Promise<DavResponse> {
  const request = await readXml(exchange);
  if (request !== undefined && request.name !== 'D:propfind') throw badRequest('its root element is not DAV:propfind');
  const [selection, reading] = [selectionOf(exchange, request), readingOf(exchange, request)];
  const depth = depthOf(exchange) ?? 'infinity';
  const resource = await resourceAt(exchange, exchange.path, reading);
  if (depth === 'infinity' && ['folder', 'home', 'collection'].includes(resource.type))
    throw new Problem('propfind-finite-depth', 'Cannot list all levels at once. Send Depth: 0 or Depth: 1.');
  const members = depth === '1' ? await membersOf(exchange, resource) : [];
  const described = await withPersonal(exchange, [resource, ...members]);
  async function* responses(): AsyncGenerator<string> {
    for (const each of described) yield await describe(exchange, each, selection);
    if (depth === '1' && resource.type === 'collection') yield* matchingObjects(exchange, resource, reading, selection);
  }
  return multistatus(responses());
}
