/** Validates a client's text, and derives what the store keeps beside it. */
import { Problem } from '../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../../calendar/calendar-object.ts';
import { jcalOf, keywordOf, textOf } from '../../calendar/jcal.ts';
import { summarise } from '../../calendar/summary.ts';
import { parseCard } from '../../contacts/card.ts';
import { contactOf, displayName } from '../../contacts/contact.ts';
import type { NewObject } from '../../store/collections/object-message.ts';
import { notPermitted, type OpenCollection } from './context.ts';

/** Problem('NotPermitted'), or one whose code is the precondition that the text fails. */
export function newObject(collection: OpenCollection, text: string): NewObject {
  if (collection.kind === 'scheduling') throw notPermitted();
  if (collection.kind === 'calendar') return checkedCalendarObject(collection, parseCalendarObject(text), text);
  const card = parseCard(text);
  return { text, uid: card.uid, subject: displayName(contactOf(card)) };
}

export function checkedCalendarObject(collection: OpenCollection, object: CalendarObject, text: string): NewObject {
  const components = collection.properties['components']?.split(',');
  if (components?.includes(object.componentType) === false)
    throw new Problem(
      'supported-calendar-component',
      `Cannot store the ${object.componentType}: this calendar holds ${components.join(' and ')}. Use another one.`,
    );
  const described = calendarObjectOf(object, text);
  if (collection.masked !== 'none' && described.summary?.isPrivate)
    throw new Problem('NotPermitted', "Cannot store the event: only the calendar's owner can make one private.");
  return described;
}

export function calendarObjectOf(object: CalendarObject, text: string): NewObject {
  const { uid, ...summary } = summarise(object);
  const parts = object.components.map(jcalOf);
  const isFree =
    object.componentType !== 'VEVENT' ||
    parts.every((part) => keywordOf(part, 'transp') === 'TRANSPARENT' || keywordOf(part, 'status') === 'CANCELLED');
  const main = object.master ? jcalOf(object.master) : parts[0];
  const subject = (main && textOf(main, 'summary')) ?? '';
  return { text, uid, subject, summary: { ...summary, isFree } };
}
