/** Stores a batch of imported objects in the active copy. It bypasses scheduling, so an import sends no invitations. */

import { isProblem, Problem } from '../../base/problem.ts';
import { parseCalendarObject } from '../../calendar/calendar-object.ts';
import { boundaryOf, unfoldedLines } from '../../calendar/content-lines.ts';
import type { CollectionIndex, ObjectEntry } from '../../store/collections/collection-index.ts';
import { etagOf, type NewObject } from '../../store/collections/object-message.ts';
import type { ObjectWrite } from '../../store/collections/plan-objects.ts';
import type { ImportOutcome } from '../protocol.ts';
import { checkNotEnded } from '../scheduling/client-changes.ts';
import { checkRoom } from '../scheduling/room-bookings.ts';
import { asWriter, type Handlers, type OpenCollection } from '../service/context.ts';
import { checkedCalendarObject, newObject } from '../service/new-objects.ts';
import { isMasked, textToStore } from '../service/object-view.ts';

export const importHandlers = {
  importObjects: (served, request) =>
    asWriter(served, request, async (context) => {
      const { key, mayReplace } = request;
      const collection = context.open(request.collection, 'write');
      if (request.texts.length === 0) return [];
      const index = await context.writableIndex(collection);
      const writes = new Map<string, ObjectWrite>();
      const plan = async (given: string): Promise<ImportOutcome> => {
        const object = collection.kind === 'calendar' ? parseCalendarObject(given) : undefined;
        const text = object ? textToStore(collection, given, index, index.withUid(object.uid)) : given;
        const checked = object
          ? checkedCalendarObject(collection, text === given ? object : parseCalendarObject(text), text)
          : newObject(collection, text);
        const next = { ...checked, requestKey: key };
        const previous = index.withUid(next.uid);
        if (writes.has(next.uid)) throw refusal('the file has another one with its UID');
        if (previous?.requestKey === key) return 'added';
        if (previous !== undefined && !isChange({ collection, index, mayReplace }, previous, text)) return 'unchanged';
        if (object) await checkNotEnded(context, object, previous && { index, entry: previous });
        const name = previous?.name ?? freeName(index, next, key);
        // Without its old Schedule-Tag, the object has its ETag as one.
        const { tag: _, ...scheduling } = previous?.scheduling ?? {};
        const write = { name, previous, next: previous?.scheduling ? { ...next, scheduling } : next };
        // Each booking of a room must see the earlier ones.
        if (context.owner.type === 'room') {
          await checkRoom(context, collection, write.next);
          await served.store.collections.change(index, { writes: [write] });
        } else writes.set(next.uid, write);
        return previous === undefined ? 'added' : 'updated';
      };
      const outcomes: ImportOutcome[] = [];
      for (const text of request.texts) {
        try {
          outcomes.push(await plan(text));
        } catch (error) {
          if (!isProblem(error) || error.temporary) throw error;
          outcomes.push({ refusal: error.message });
        }
        await context.slice.step();
      }
      if (writes.size > 0) await served.store.collections.change(index, { writes: [...writes.values()] });
      return outcomes;
    }),
} satisfies Partial<Handlers>;

interface Destination {
  readonly collection: OpenCollection;
  readonly index: CollectionIndex;
  readonly mayReplace: boolean;
}

/** False if the stored object has the same content. Throws a Problem if it must not be replaced. */
function isChange({ collection, index, mayReplace }: Destination, previous: ObjectEntry, text: string): boolean {
  // This comes first, since "unchanged" would confirm a guess of the private text.
  if (isMasked(collection, previous)) throw refusal('the calendar has a private event with its UID');
  const stored = index.text(previous);
  if (contentOf(stored) === contentOf(text)) return false;
  if (!mayReplace) throw refusal('the mailbox has another version of it, which is kept');
  if (sequenceOf(text) < sequenceOf(stored)) throw refusal('the calendar has a newer version of it');
  return true;
}

/** Omits what export and import change: folding, order, time stamps, an empty N and time zone definitions. */
function contentOf(text: string): string {
  const components: string[][] = [];
  let lines: string[] | undefined;
  for (const { text: line } of unfoldedLines(text)) {
    const boundary = boundaryOf(line);
    if (boundary === undefined || !/^v(?:event|todo|journal|card)$/.test(boundary.name)) {
      if (!/^(?:DTSTAMP|REV|PRODID)[;:]|^N:;*$|^\s*$/i.test(line)) lines?.push(line);
    } else if (boundary.isBegin) {
      lines = [];
      components.push(lines);
    } else lines = undefined;
  }
  return JSON.stringify(components.map((own) => own.sort().join('\n')).sort());
}

function sequenceOf(text: string): number {
  return text.matchAll(/^SEQUENCE:(\d+)/gim).reduce((highest, [, digits]) => Math.max(highest, Number(digits)), 0);
}

/** A UID may have any characters and length. */
function freeName(index: CollectionIndex, { uid, summary }: NewObject, key: string): string {
  const nameOf = (text: string): string => `${etagOf(text)}.${summary === undefined ? 'vcf' : 'ics'}`;
  return index.get(nameOf(uid)) === undefined ? nameOf(uid) : nameOf(key + uid);
}

function refusal(state: string): Problem {
  return new Problem('NotImported', `Cannot import the object: ${state}.`);
}
