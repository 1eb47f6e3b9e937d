/**
 * An attendee's own title, place and notes. They replace the organiser's in her copy, and an internal property keeps
 * what the organiser has sent: her replies carry that text, and an update shows by it whether the field has changed.
 */
import { type Jcal, propertyOf, TEXT_FIELDS, textOf } from '../jcal.ts';
import type { Meeting } from './meeting.ts';
import { INTERNAL, pick, setText, snapshotOf, tidyText } from './parts.ts';
import { forgetLostWarning, withoutWarnings } from './warnings.ts';

type Field = (typeof FIELDS)[number];

const FIELDS = Object.values(TEXT_FIELDS).map((names) => ({
  name: names[0],
  names,
  sent: `${INTERNAL}sent-${names[0]}`,
}));

const shownText = (part: Jcal, { name }: Field): string => textOf(part, name) ?? '';
const plainText = (part: Jcal, field: Field): string => shownText(withoutWarnings(part), field);
const sentText = (part: Jcal, field: Field): string => textOf(part, field.sent) ?? plainText(part, field);
const isOwn = (part: Jcal, { sent }: Field): boolean => propertyOf(part, sent) !== undefined;
const isSame = (one: string, other: string): boolean => tidyText(one) === tidyText(other);

/** Replaces the properties with these names by those of `source`. */
function copyProperties(source: Jcal, part: Jcal, names: readonly string[]): void {
  const copies = pick(source, ([name]) => names.includes(name))[1];
  part[1] = [...part[1].filter(([name]) => !names.includes(name)), ...copies];
}

/** A copy as the organiser has sent it: without her own texts, warnings and alarms. */
export function asSent(part: Jcal): Jcal {
  const copy = withoutWarnings(part);
  restoreSentTexts(copy);
  return copy;
}

export function restoreSentTexts(part: Jcal): void {
  for (const { name, names, sent } of FIELDS) {
    const text = textOf(part, sent);
    if (text === undefined) continue;
    part[1] = part[1].filter(([each]) => each !== sent && !names.some((one) => one === each));
    if (text !== '') setText(part, name, text);
  }
}

/** The fields that her client has changed. It may still show a warning that the server has removed since. */
function editedFields(earlier: Jcal, given: Jcal): Field[] {
  return FIELDS.filter((field) =>
    [shownText, plainText].every((read) => !isSame(read(given, field), shownText(earlier, field))),
  );
}

export function hasEditedTexts(earlier: Jcal, given: Jcal): boolean {
  return editedFields(earlier, given).length > 0;
}

/** Whether `given` has the organiser's texts where she has her own, as the invitation's mail does. */
export function undoesOwnTexts(earlier: Jcal, given: Jcal): boolean {
  const edited = editedFields(earlier, given);
  return edited.length > 0 && edited.every((field) => isSame(plainText(given, field), sentText(earlier, field)));
}

/** Gives `part`, which has the stored texts, those that her client has written. */
export function takeOwnTexts(part: Jcal, given: Jcal): void {
  const edited = editedFields(part, given);
  for (const field of FIELDS) {
    const [before, after] = [shownText(part, field), shownText(given, field)];
    // Clients trim and wrap text, so white space alone is an edit only in her own.
    const isRespaced = before !== after && isSame(before, after) && isOwn(part, field);
    if (!edited.includes(field) && !isRespaced) continue;
    const sent = sentText(part, field);
    copyProperties(given, part, field.names);
    forgetLostWarning(part, field.name, before);
    part[1] = part[1].filter(([name]) => name !== field.sent);
    if (!isSame(plainText(part, field), sent)) setText(part, field.sent, sent);
  }
}

/**
 * Gives a part from the organiser the attendee's own texts, where the organiser has not changed the field. `earlier`:
 * her version of that part, and then her series, which also covers an occurrence that has returned to its text.
 */
export function keepOwnTexts(part: Jcal, earlier: readonly (Jcal | undefined)[]): void {
  for (const field of FIELDS) {
    if (!earlier.some((each) => each && isOwn(each, field))) continue;
    const source = earlier.find((each) => each && isSame(sentText(each, field), sentText(part, field)));
    if (source && isOwn(source, field)) copyProperties(withoutWarnings(source), part, [...field.names, field.sent]);
  }
}

/** The same for a whole meeting that replaces her copy. Returns true if that has changed it. */
export function keepAllOwnTexts(meeting: Meeting, stored: Meeting): boolean {
  const before = snapshotOf(meeting.parts.values());
  for (const [id, part] of meeting.parts) keepOwnTexts(part, [stored.parts.get(id), stored.master]);
  for (const [id, earlier] of stored.parts) {
    const part = !meeting.parts.has(id) && hasOwnTexts(earlier, stored.master) ? meeting.at(id) : undefined;
    if (part === undefined) continue;
    restoreSentTexts(part);
    keepOwnTexts(part, [earlier, stored.master]);
    meeting.parts.set(id, part);
  }
  return snapshotOf(meeting.parts.values()) !== before;
}

/** Whether she has given an occurrence other texts than she has given its series. */
export function hasOwnTexts(override: Jcal, master: Jcal | undefined): boolean {
  return FIELDS.some((field) => {
    if (isOwn(override, field)) return !master || plainText(override, field) !== plainText(master, field);
    return master && isOwn(master, field) && isSame(sentText(override, field), sentText(master, field));
  });
}
