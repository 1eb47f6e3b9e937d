/** Lists and changes the tasks of a calendar. */
import { setImmediate } from 'node:timers/promises';
import { parseCalendarObject } from '../../../../calendar/calendar-object.ts';
import { knownZone } from '../../../../calendar/editing/event-times.ts';
import { standingOf } from '../../../../calendar/editing/read-event.ts';
import { blankTask, editTask, readTask } from '../../../../calendar/editing/tasks.ts';
import { jcalOf } from '../../../../calendar/jcal.ts';
import type { Zone } from '../../../../calendar/zones.ts';
import type { ListedObject } from '../../../../dav/protocol.ts';
import type { Visit } from '../action.ts';
import { targetOf } from './dav-user.ts';
import type { EventRequest } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';
import { eventGone, findEvent, ownerOf, versionOf } from './read-events.ts';
import { rewrite } from './write-events.ts';

const TASKS = { component: 'VTODO', blank: blankTask };

function describe(listed: ListedObject, zone: Zone) {
  const { name, modifiedMs, isMasked = false } = listed;
  const task = readTask(parseCalendarObject(listed.text ?? ''), zone);
  const texts = {
    title: task.title.slice(0, limits.taskCharacters),
    notes: task.notes.slice(0, limits.taskCharacters),
  };
  /** `isCut`: a form must not write these texts back. */
  const isCut = texts.title !== task.title || texts.notes !== task.notes;
  return { ...task, ...texts, isCut, name, version: versionOf(listed), modifiedMs, isMasked };
}

type ListedTask = ReturnType<typeof describe> & { readonly isAssigned: boolean };

/** Whether the owner is an attendee of the task, so that only its organiser changes its dates. */
function isAssigned({ text = '', self }: ListedObject, addresses: readonly string[]): boolean {
  const components = /^ORGANIZER/im.test(text) ? parseCalendarObject(text).components : [];
  return components.some((each) => standingOf(jcalOf(each), self === undefined ? addresses : [self]).isInvitation);
}

/** The most recently changed come first. `isComplete` is false if open tasks may be missing. */
export async function listTasks(visit: Visit, { collection, zone }: EventRequest<'listTasks'>) {
  const calendarFilter = { name: 'VCALENDAR', comps: [{ name: 'VTODO' }] };
  const [found, viewerZone] = [new Map<string, ListedTask>(), knownZone(zone)];
  const { addresses } = await ownerOf(visit.dav, targetOf(visit, collection));
  for await (const page of visit.dav.query({ ...targetOf(visit, collection), calendarFilter, data: {} })) {
    for (const listed of page) {
      await setImmediate();
      found.set(listed.name, { ...describe(listed, viewerZone), isAssigned: isAssigned(listed, addresses) });
    }
    if (found.size > limits.objects) break;
  }
  const all = [...found.values()].sort((one, other) => other.modifiedMs - one.modifiedMs);
  const { open = [], done = [] } = Object.groupBy(all, ({ isDone }) => (isDone ? 'done' : 'open'));
  return {
    tasks: [...open.slice(0, limits.openTasks), ...done.slice(0, limits.doneTasks)],
    isComplete: all.length <= limits.objects && open.length <= limits.openTasks,
  };
}

export async function taskDetails(visit: Visit, { collection, name, zone }: EventRequest<'readTask'>) {
  const stored = await findEvent(visit.dav, targetOf(visit, collection), name, TASKS.component);
  return describe(stored ?? eventGone(), knownZone(zone));
}

export async function saveTask(visit: Visit, request: EventRequest<'saveTask'>): Promise<{ readonly version: string }> {
  const zone = knownZone(request.zone);
  const version = await rewrite(
    visit,
    request,
    (task, { nowMs }) => editTask(task, request.changes, zone, nowMs),
    TASKS,
  );
  return { version: version ?? eventGone() };
}

export async function deleteTask(visit: Visit, request: EventRequest<'removeTask'>): Promise<void> {
  await rewrite(visit, request, () => undefined, TASKS);
}
