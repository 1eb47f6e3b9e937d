/**
 * Applies the webmail's changes to events. A changed event carries the key of its request, because the page may repeat
 * the request at another front end after a room's reply has rewritten the event.
 */
import { isProblem, Problem } from '../../../../base/problem.ts';
import type { RequestOf } from '../../../../base/wire/method.ts';
import type { CalendarObject } from '../../../../calendar/calendar-object.ts';
import { blankEvent, deleteOccurrences, type Editor, editEvent } from '../../../../calendar/editing/edit-event.ts';
import { invalidEvent, replaceProperties } from '../../../../calendar/editing/event-times.ts';
import { isSuspended, resume } from '../../../../calendar/editing/split-series.ts';
import { jcalOf, textOf } from '../../../../calendar/jcal.ts';
import type { DavMethods, WriteResult } from '../../../../dav/protocol.ts';
import type { Visit } from '../action.ts';
import { targetOf } from './dav-user.ts';
import type { EventRequest } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';
import { eventGone, findEvent, ownerOf, versionOf } from './read-events.ts';

const LAST_CHANGE = 'x-holdfast-change';
const EVENTS = { component: 'VEVENT', blank: blankEvent };

type Change = Pick<EventRequest<'save'>, 'collection' | 'name' | 'key' | 'version' | 'zone'> &
  Pick<RequestOf<DavMethods['put']>, 'remindsOwner' | 'continues'>;
/** Returns the new text, or undefined to delete the event. */
type Edit = (object: CalendarObject, editor: Editor) => string | undefined;

export function noteChange({ root }: CalendarObject, key: string): void {
  replaceProperties(jcalOf(root), [LAST_CHANGE], [LAST_CHANGE, {}, 'unknown', key]);
}

function writtenVersion(result: WriteResult): string {
  if ('etag' in result) return versionOf(result);
  throw new Problem('EventExists', 'Cannot save the event: that calendar has it already. Choose another calendar.');
}

/** Returns the new version, or undefined if the event no longer exists. Problem('EventChanged') */
export async function rewrite(
  visit: Visit,
  { collection, name, key, version, zone, remindsOwner, continues }: Change,
  edit: Edit,
  kind = EVENTS,
) {
  const { dav, clock } = visit;
  const target = targetOf(visit, collection);
  const editor = { owner: await ownerOf(dav, target), viewerZone: zone, nowMs: clock.wallMs() };
  for (let attempt = 0; attempt < limits.writeAttempts; attempt++) {
    const stored = await findEvent(dav, target, name, kind.component);
    if (stored === undefined && version !== null) return undefined;
    const object = stored?.object ?? kind.blank(name.replace(/\.ics$/, ''), editor.nowMs);
    if (stored && textOf(jcalOf(object.root), LAST_CHANGE) === key) return versionOf(stored);
    if (stored && version !== null && versionOf(stored) !== version) {
      // An attendee's copy does not keep the property. A write that matches no ETag succeeds only as a repetition.
      const repeated = { ...target, name, key, text: stored.text ?? '', ifMatch: [] };
      return writtenVersion(await dav.call('put', repeated).catch(changedElsewhere));
    }
    noteChange(object, key);
    const addresses = [...editor.owner.addresses, ...(stored?.self ? [stored.self] : [])];
    const text = edit(object, { ...editor, owner: { ...editor.owner, addresses } });
    const request = { ...target, name, key, ...(stored ? { ifMatch: [stored.etag] } : { ifNoneMatch: ['*'] }) };
    try {
      if (text !== undefined)
        return writtenVersion(await dav.call('put', { ...request, text, remindsOwner, continues }));
      await dav.call('remove', request);
      return undefined;
    } catch (error) {
      if (!isProblem(error, 'PreconditionFailed') && !isProblem(error, 'ObjectNotFound')) throw error;
    }
  }
  return changedElsewhere();
}

function changedElsewhere(cause?: unknown): never {
  if (cause !== undefined && !isProblem(cause, 'PreconditionFailed')) throw cause;
  throw new Problem('EventChanged', 'Cannot change the event: it has been changed elsewhere. Check it and try again.');
}

export async function saveEvent(visit: Visit, request: EventRequest<'save'>): Promise<{ readonly version: string }> {
  const { name, key, changes, moveTo } = request;
  if (request.version === null && changes.time === undefined) throw invalidEvent('it has no time. Enter one');
  const target = targetOf(visit, request.collection);
  const scope = request.scope === 'occurrence' ? request.scope : 'series';
  const version = await rewrite(visit, request, (object, editor) => {
    // The page may have been closed while a series was being split.
    if (isSuspended(object)) resume(object);
    return editEvent(object, { ...request, scope }, changes, editor);
  });
  if (moveTo === undefined) return { version: version ?? eventGone() };
  const to = { collection: { ...target.collection, name: moveTo }, name, mayOverwrite: false };
  if (version !== undefined)
    return { version: writtenVersion(await visit.dav.call('move', { ...target, name, key, to })) };
  // An earlier attempt may have moved it.
  const moved = await findEvent(visit.dav, { ...target, collection: to.collection }, name);
  return moved && textOf(jcalOf(moved.object.root), LAST_CHANGE) === key ? { version: versionOf(moved) } : eventGone();
}

export async function deleteEvent(visit: Visit, request: EventRequest<'remove'>): Promise<void> {
  const { collection, name, key, scope, recurrenceIdMs } = request;
  const isOne = scope === 'occurrence' && recurrenceIdMs !== undefined;
  // A room's manager cannot rewrite a private booking, but she can decline one of its occurrences for the room.
  if (isOne && (await findEvent(visit.dav, targetOf(visit, collection), name))?.isMasked)
    return await answerEvent(visit, { collection, name, key, recurrenceIdMs, answer: 'DECLINED' });
  await rewrite(visit, request, (object, editor) => deleteOccurrences(object, request, editor));
}

export async function answerEvent(visit: Visit, { collection, name, ...given }: EventRequest<'respond'>) {
  const target = targetOf(visit, collection);
  const { object } = (await findEvent(visit.dav, target, name)) ?? eventGone();
  await visit.dav.call('respond', { user: target.user, owner: target.owner, uid: object.uid, ...given });
}
