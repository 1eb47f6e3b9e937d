/** The query and multiget reports (RFC 4791 7.8 and 7.9, RFC 6352 8.6 and 8.7). */
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { mapInTurns } from '../../../../base/async/turns.ts';
import { isProblem } from '../../../../base/problem.ts';
import type { ListedObject } from '../../../../dav/protocol.ts';
import { type DavResponse, depthOf, type Exchange } from '../exchange.ts';
import { davHttpLimits as limits } from '../limits.ts';
import {
  describeObject,
  inPieces,
  missingResponse,
  multistatus,
  type Selection,
  selectionOf,
  truncatedResponse,
} from '../multistatus.ts';
import type { Query } from '../object-source.ts';
import { badRequest } from '../refusals.ts';
import { type Collection, objectIn, type Resources } from '../resources.ts';
import { type Path, parsePath } from '../urls.ts';
import { childrenOf, textOf, type XmlElement } from '../xml.ts';
import { calendarQueryOf, cardQueryOf, limitOf, readingOf } from './query-elements.ts';

type Scope = Collection | Resources['object'];

export async function queryReport(exchange: Exchange, scope: Scope, request: XmlElement): Promise<DavResponse> {
  const filter = request.name === 'C:calendar-query' ? await calendarQueryOf(request) : cardQueryOf(request);
  const [query, selection] = [{ ...readingOf(exchange, request), ...filter }, selectionOf(exchange, request)];
  // The collection itself never matches. A missing Depth means 0 too, but clients that omit it expect the members.
  if (scope.type === 'collection' && depthOf(exchange) === '0') return multistatus([]);
  return multistatus(matchingObjects(exchange, scope, query, selection, limitOf(request, 'CARD')));
}

export async function* matchingObjects(
  exchange: Exchange,
  scope: Scope,
  query: Query,
  selection: Selection,
  limit = Number.POSITIVE_INFINITY,
): AsyncGenerator<string> {
  const [parent, only] = scope.type === 'object' ? [scope.parent, scope] : [scope, undefined];
  // An object that changes meanwhile is returned twice, but an href may occur only once (RFC 4918 14.24).
  const listed = new Set<string>();
  const isWanted = ({ name }: ListedObject): boolean =>
    (only === undefined || name === only.object.name) && !listed.has(name) && listed.add(name).size <= limit;
  const print = (object: ListedObject) => describeObject(exchange, objectIn(parent, object, only?.href), selection);
  for await (const page of parent.objects.query(query)) {
    yield* inPieces(page.filter(isWanted), print);
    if (listed.size > limit) return yield truncatedResponse(scope.href);
  }
}

export async function multigetReport(exchange: Exchange, scope: Scope, request: XmlElement): Promise<DavResponse> {
  const parent = scope.type === 'object' ? scope.parent : scope;
  const [reading, selection] = [readingOf(exchange, request), selectionOf(exchange, request)];
  const hrefs = new Set(childrenOf(request, 'D:href').map((href) => textOf(href).trim()));
  if (hrefs.size === 0) throw badRequest('it names no href');
  const spelled = parsePath(parent.href);
  const wanted = await mapInTurns([...hrefs], limits.objectsPerStep, yieldTurn, (href) => {
    const path = pathOf(/^(\/|https?:)/i.test(href) ? href : parent.href + href);
    const isMember = path?.area === spelled.area && path?.member === spelled.member;
    const isOwner = path?.owner === spelled.owner || path?.owner === exchange.path.owner;
    const name = (isMember && isOwner && path?.name) || '';
    // No object has an empty name.
    return { href, name: href.length > limits.hrefCharacters ? '' : name };
  });
  return multistatus(namedObjects(exchange, parent, wanted, reading, selection));
}

function pathOf(href: string): Path | undefined {
  try {
    return parsePath(href);
  } catch (error) {
    if (isProblem(error)) return undefined;
    throw error;
  }
}

/** Each href is returned in the client's spelling, by which the client finds its copy. */
export async function* namedObjects(
  exchange: Exchange,
  parent: Collection,
  wanted: readonly { readonly href: string; readonly name: string }[],
  reading: Query,
  selection: Selection,
): AsyncGenerator<string> {
  const names = wanted.map(({ name }) => name);
  let at = 0;
  for await (const page of parent.objects.get(names, reading))
    yield* inPieces(page, (object) => {
      const href = wanted[at++]?.href ?? '';
      return object ? describeObject(exchange, objectIn(parent, object, href), selection) : missingResponse(href);
    });
}
