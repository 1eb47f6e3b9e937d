/**
 * Tells apart the events and tasks of one folder that have the same UID. Single dates of a series belong together, but
 * an item that the user has copied and then edited is an event of its own.
 */
import { uidOfCopy } from '../../../calendar/files/ics-file.ts';
import { contentOf } from '../../../dav/transfer/object-content.ts';

export const UID_LINE = /^UID:.*(?:\r\n .*)*/gm;

/** Gives each edited copy its own UID. `formerText` is the item as 0.5.0 decoded it, which derived the same UID. */
export function withCopiesApart(
  items: readonly { readonly text: string; readonly formerText: () => string }[],
): string[] {
  if (items.length < 2) return items.map(({ text }) => text);
  const sequenceOf = (text: string): number => Number(/^SEQUENCE:(\d+)/m.exec(text)?.[1] ?? 0);
  const isWhole = (text: string): boolean =>
    text
      .split(/^BEGIN:(?:VEVENT|VTODO)/m)
      .slice(1)
      .some((part) => !/^RECURRENCE-ID/m.test(part));
  const wholes = items.map(({ text }) => text).filter(isWhole);
  const [original = ''] = wholes.toSorted((one, other) => sequenceOf(other) - sequenceOf(one));
  const originalContent = contentOf(original);
  return items.map(({ text, formerText }) => {
    const isOutdatedMeeting = /^ORGANIZER/m.test(text) && sequenceOf(text) < sequenceOf(original);
    if (!isWhole(text) || isOutdatedMeeting || contentOf(text) === originalContent) return text;
    return text.replace(UID_LINE, `UID:${uidOfCopy(formerText())}`);
  });
}
