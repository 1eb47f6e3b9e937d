/** Stores a batch of imported objects in the active copy. An import sends no mail. */

import { isProblem, Problem } from '../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../../calendar/calendar-object.ts';
import { hasDerivedUid } from '../../contacts/imported-file.ts';
import { isScheduled } from '../../mail/collection-names.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import { etagOf, type NewObject } from '../../store/collections/object-message.ts';
import type { ObjectWrite } from '../../store/collections/plan-objects.ts';
import type { ImportOutcome } from '../protocol.ts';
import { checkNotEnded } from '../scheduling/client-changes.ts';
import { ImportedMeetings, type PlannedImport } from '../scheduling/imported-meetings.ts';
import { checkRoom } from '../scheduling/room-bookings.ts';
import { asWriter, type Handlers, type MailboxContext, type OpenCollection, openMailbox } from '../service/context.ts';
import { checkedCalendarObject, newObject } from '../service/new-objects.ts';
import { isMasked, textToStore } from '../service/object-view.ts';
import { contentOf, isOlder } from '../transfer/object-content.ts';

export const importHandlers = {
  async importObjects(served, request) {
    const unlocked = openMailbox(served, request);
    const isMigration = request.isMigration === true && unlocked.role === 'owner' && isScheduled(request.collection);
    const meetings = isMigration ? new ImportedMeetings() : undefined;
    await meetings?.prepare(unlocked, unlocked.open(request.collection, 'write'), request.texts);
    return await asWriter(served, request, async (context) => {
      const collection = context.open(request.collection, 'write');
      if (request.texts.length === 0) return [];
      const index = await context.writableIndex(collection);
      const batch: Batch = { ...request, context, collection, index, meetings, writes: new Map() };
      const outcomes: ImportOutcome[] = [];
      for (const text of request.texts) {
        try {
          outcomes.push(await importOne(batch, text));
        } catch (error) {
          if (!isProblem(error) || error.temporary) throw error;
          outcomes.push({ refusal: error.message });
        }
        await context.slice.step();
      }
      if (batch.writes.size > 0) await served.store.collections.change(index, { writes: [...batch.writes.values()] });
      return outcomes;
    });
  },
} satisfies Partial<Handlers>;

interface Batch {
  readonly context: MailboxContext;
  readonly collection: OpenCollection;
  readonly index: CollectionIndex;
  readonly key: string;
  readonly mayReplace: boolean;
  readonly meetings: ImportedMeetings | undefined;
  /** By UID. They are stored together. */
  readonly writes: Map<string, ObjectWrite>;
}

async function importOne(batch: Batch, given: string): Promise<ImportOutcome> {
  const { context, collection, index, key, meetings, writes } = batch;
  const object = collection.kind === 'calendar' ? parseCalendarObject(given) : undefined;
  const earlier = object && index.withUid(object.uid);
  const text = object ? textToStore(collection, given, earlier && index.text(earlier)) : given;
  const checked = object
    ? checkedCalendarObject(collection, text === given ? object : parseCalendarObject(text), text)
    : newObject(collection, text);
  const previous = index.withUid(checked.uid);
  if (writes.has(checked.uid)) throw refusal('the file has another one with its UID');
  const planned = (await meetings?.plan(context, collection, text)) ?? (await planPlain(batch, checked, object));
  if (planned.next !== undefined) {
    // The key lets a retry recognise the objects that the first attempt has added.
    const next = { ...planned.next, requestKey: planned.outcome === 'unchanged' ? previous?.requestKey : key };
    const write = {
      name: previous?.name ?? freeName(index, next, key),
      previous,
      next,
      keepsPrevious: batch.mayReplace,
    };
    // Each booking of a room must see the earlier ones.
    if (context.owner.type === 'room') {
      await checkRoom(context, collection, next);
      await context.store.collections.change(index, { writes: [write] });
    } else writes.set(next.uid, write);
  }
  const outcome = previous?.requestKey === key ? 'added' : planned.outcome;
  const { warnings } = planned;
  return warnings.length === 0 ? outcome : { outcome, warnings };
}

async function planPlain(batch: Batch, next: NewObject, object: CalendarObject | undefined): Promise<PlannedImport> {
  const { context, index, key } = batch;
  const previous = index.withUid(next.uid);
  if (previous !== undefined && (previous.requestKey === key || !isChange(batch, previous, next.text)))
    return { outcome: 'unchanged', next: undefined, warnings: [] };
  if (object) await checkNotEnded(context, object, previous && { index, entry: previous });
  // Without the old Schedule-Tag, the object's ETag serves as its tag. Without `asImported`, a room answers this
  // version by mail.
  const { tag: _tag, asImported: _asImported, ...scheduling } = previous?.scheduling ?? {};
  const outcome = previous === undefined ? 'added' : 'updated';
  return { outcome, next: previous?.scheduling ? { ...next, scheduling } : next, warnings: [] };
}

/** False if the stored object has the same content. Throws a Problem if it must not be replaced. */
function isChange({ collection, index, mayReplace }: Batch, previous: ObjectEntry, text: string): boolean {
  // This comes first, since "unchanged" would confirm a guess of the private text.
  if (isMasked(collection, previous)) throw refusal('the calendar has a private event with its UID');
  const stored = index.text(previous);
  if (contentOf(stored) === contentOf(text)) return false;
  if (!mayReplace) throw refusal('the mailbox has another version of it, which is kept');
  // Many contact files have no time stamps. A card that began as this very text has been edited since.
  if (previous.name === cardName(text) || hasDerivedUid(text, previous.uid))
    throw refusal('it was imported before and has been edited since. The edited version is kept');
  const place = collection.kind === 'calendar' ? 'calendar' : 'address book';
  if (isOlder(text, stored)) throw refusal(`the ${place} has a newer version of it`);
  return true;
}

/** An imported card is named after its first text, so that a later import can recognise that text. */
function cardName(text: string): string {
  return `${etagOf(text)}.vcf`;
}

/** The name is a hash, because a UID may have any characters and length. */
function freeName(index: CollectionIndex, { uid, summary, text }: NewObject, key: string): string {
  const nameOf = (salt: string): string =>
    summary === undefined ? cardName(salt + text) : `${etagOf(salt + uid)}.ics`;
  return nameOf(index.get(nameOf('')) === undefined ? '' : key);
}

function refusal(state: string): Problem {
  return new Problem('NotImported', `Cannot import the object: ${state}.`);
}
