/** A calendar object resource (RFC 4791 4.1): one event, task or journal entry with its overrides. */
import ICAL from 'ical.js';
import { type Packer, parseJcal, printJcal } from './content-lines.ts';
import {
  type Jcal,
  jcalOf,
  keywordOf,
  packedIn,
  parameterOf,
  propertiesOf,
  propertyOf,
  refusal,
  textOf,
} from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { Series } from './series.ts';
import { resolveZone } from './zones.ts';

const COMPONENT_TYPES = ['VEVENT', 'VTODO', 'VJOURNAL'] as const;
export type ComponentType = (typeof COMPONENT_TYPES)[number];

export interface CalendarObject {
  readonly root: ICAL.Component;
  readonly uid: string;
  readonly componentType: ComponentType;
  /** In upper case. */
  readonly method?: string | undefined;
  /** Absent for a user who is invited to single occurrences only. */
  readonly master?: ICAL.Component | undefined;
  readonly overrides: readonly ICAL.Component[];
  /** The master and the overrides, in the order of the text. */
  readonly components: readonly ICAL.Component[];
}

const notOneResource = (state: string) => refusal(state, 'valid-calendar-object-resource');
/** Properties that may occur only once. If one occurred twice, programs would disagree about the event. */
const SINGLE_PROPERTIES = ['uid', 'dtstart', 'dtend', 'due', 'duration', 'recurrence-id', 'organizer'];

function checkComponent(component: Jcal, method: string | undefined): void {
  const name = component[0].toUpperCase();
  const repeated = SINGLE_PROPERTIES.find((property) => propertiesOf(component, property).length > 1);
  if (repeated !== undefined) throw refusal(`a ${name} has more than one ${repeated.toUpperCase()}`);
  const counts = propertiesOf(component, 'attendee').map((property) => packedIn(property)?.lines.length ?? 1);
  if (counts.reduce((sum, count) => sum + count, 0) > calendarLimits.attendees)
    throw refusal(`it has more than ${calendarLimits.attendees} attendees`, 'max-attendees-per-instance');
  if (propertiesOf(component, 'rrule').length > calendarLimits.rules)
    throw refusal(`it has more than ${calendarLimits.rules} RRULEs`, 'max-instances');
  // Replies and cancellations need not repeat the time (RFC 5546 3.2).
  const needsStart = name === 'VEVENT' && [undefined, 'PUBLISH', 'REQUEST'].includes(method);
  if (needsStart && !propertyOf(component, 'dtstart') && !propertyOf(component, 'recurrence-id'))
    throw refusal('a VEVENT has no DTSTART');
}

function checkTimes(object: CalendarObject): void {
  const tzids = new Set<string>();
  let dates = 0;
  const visit = ([, properties, children]: Jcal): void => {
    for (const property of properties) {
      const tzid = parameterOf(property, 'tzid');
      if (tzid !== undefined) tzids.add(tzid);
      if (tzid !== undefined || property[0] === 'rdate' || property[0] === 'exdate') dates += property.length - 3;
    }
    for (const child of children) visit(child);
  };
  visit(jcalOf(object.root));
  if (dates > calendarLimits.dates)
    throw refusal(`it has more than ${calendarLimits.dates} dates and times`, 'max-instances');
  if (tzids.size > calendarLimits.zones) throw refusal(`it uses more than ${calendarLimits.zones} time zones`);
  for (const tzid of tzids) resolveZone(tzid, object.root);
  const ids = new Set(new Series(object).overrideIds.values());
  if (ids.size < object.overrides.length) throw notOneResource('two components have the same RECURRENCE-ID');
}

function componentTypeOf(components: readonly ICAL.Component[]): ComponentType {
  const [name, other] = new Set(components.map((component) => component.name.toUpperCase()));
  if (name === undefined) throw notOneResource('it has no event, task or journal entry');
  if (other !== undefined) throw notOneResource(`it has both a ${name} and a ${other}`);
  const type = COMPONENT_TYPES.find((candidate) => candidate === name);
  if (type === undefined) throw refusal(`a calendar cannot hold a ${name}`, 'supported-calendar-component');
  return type;
}

function uidOf(components: readonly ICAL.Component[]): string {
  const uids = new Set(components.map((component) => textOf(jcalOf(component), 'uid') ?? ''));
  const [uid = ''] = uids;
  if (uids.has('')) throw refusal('a component has no UID');
  if (uids.size > 1) throw notOneResource('its components have different UIDs');
  if (uid.length <= calendarLimits.uidCharacters) return uid;
  throw refusal(`its UID has more than ${calendarLimits.uidCharacters} characters`);
}

/**
 * Throws a Problem whose code is the CalDAV precondition. `allowMethod` is for scheduling messages, which are not
 * stored as they are: their control characters become spaces.
 */
export function parseCalendarObject(
  text: string,
  { allowMethod = false, packer }: { allowMethod?: boolean; packer?: Packer } = {},
): CalendarObject {
  const calendar = parseJcal(text, allowMethod, packer);
  if (keywordOf(calendar, 'version') === '1.0') throw refusal('it is vCalendar 1.0, not iCalendar 2.0');
  const method = keywordOf(calendar, 'method');
  if (method !== undefined && !allowMethod) throw notOneResource('a stored object must not have a METHOD');
  const root = new ICAL.Component(calendar);
  const components = root.getAllSubcomponents().filter(({ name }) => name !== 'vtimezone' && !name.startsWith('x-'));
  if (components.length > calendarLimits.components)
    throw refusal(`it has more than ${calendarLimits.components} components`, 'max-instances');
  const [componentType, uid] = [componentTypeOf(components), uidOf(components)];
  for (const component of components) checkComponent(jcalOf(component), method);
  const overrides = components.filter((component) => component.hasProperty('recurrence-id'));
  const [master, second] = components.filter((component) => !component.hasProperty('recurrence-id'));
  if (second !== undefined) throw notOneResource('two components have the same UID and no RECURRENCE-ID');
  const object = { root, uid, componentType, method, master, overrides, components };
  checkTimes(object);
  return object;
}

export function printCalendar(root: ICAL.Component): string {
  return printJcal(jcalOf(root));
}
