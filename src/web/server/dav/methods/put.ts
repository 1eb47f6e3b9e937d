/** PUT (RFC 4791 5.3.2, RFC 6352 6.3.2), and the response to any write of an object. */
import { isProblem, Problem } from '../../../../base/problem.ts';
import { putFromClient } from '../../../../dav/front/editor-meetings.ts';
import type { WriteResult } from '../../../../dav/protocol.ts';
import { conditionsOf, type DavResponse, type Exchange, headerOf, quotedTag, readData } from '../exchange.ts';
import { badRequest, Refusal } from '../refusals.ts';
import { parentHref, targetAt } from '../resources.ts';
import { encoded, type Path } from '../urls.ts';
import { hrefElement } from '../xml.ts';

export async function put(exchange: Exchange): Promise<DavResponse> {
  const { path, dav } = exchange;
  const name = newName(path);
  if (headerOf(exchange, 'content-range') !== undefined) throw badRequest('an object cannot be written in parts');
  const text = await readData(exchange, path.area === 'addressbooks' ? 'address' : 'calendar');
  const request = { ...targetAt(exchange, path), ...conditionsOf(exchange), name, text, mayMove: true };
  const { status, etag, scheduleTag, isRewritten } = await written(
    path,
    putFromClient(dav, request, exchange.clock.wallMs()),
  );
  return {
    status,
    headers: { etag: isRewritten ? undefined : quotedTag(etag), 'schedule-tag': quotedTag(scheduleTag) },
  };
}

/** The name of an object that is to be written at the path. */
export function newName({ name }: Path): string {
  if (name === undefined)
    throw new Problem('MethodNotAllowed', 'Cannot write an object here. Put it into a calendar or an address book.');
  if (name.includes('/')) throw parentMissing();
  return name;
}

function parentMissing(): Problem {
  return new Problem('ParentMissing', 'Cannot write the object: its collection does not exist, or you have no access.');
}

/** Waits for a write to `path`. A missing collection is 409 (RFC 4918 9.7.1). */
export async function written(path: Path, write: Promise<WriteResult>) {
  const result = await write.catch((error: unknown) => {
    throw isProblem(error, 'CollectionNotFound') ? parentMissing() : error;
  });
  if (!('conflictsWith' in result)) return { ...result, status: result.isCreated ? 201 : 204 };
  const isOwn = result.conflictsWith === path.name;
  const state = isOwn ? 'the object of that name has another UID' : 'another object has its UID';
  const xml = hrefElement(parentHref(path) + encoded(result.conflictsWith));
  throw new Refusal('no-uid-conflict', `Cannot write the object: ${state}.`, { status: 409, xml });
}
