/** Handles the requests that publish a calendar, and those with which a front end reads it for a subscriber. */
import { hash, timingSafeEqual } from 'node:crypto';
import type { Steps } from '../../base/async/turns.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { parseCalendarObject } from '../../calendar/calendar-object.ts';
import { type PublishedView, printPublished } from '../../calendar/files/published-event.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import { davLimits } from '../limits.ts';
import type { Target } from '../protocol.ts';
import { asWriter, type Handlers, MailboxContext, openMailbox, type Served } from '../service/context.ts';
import { publishingLimits as limits } from './limits.ts';
import type { PublishedKey } from './published-path.ts';

export const publicationHandlers = {
  publication(served, request) {
    const context = openMailbox(served, request);
    return publicationOf(context, ownCalendar(context, request).name);
  },

  // The writer lock prevents the calendar from being deleted meanwhile.
  publish: (served, { change, source, ...target }) =>
    asWriter(served, target, async (context) => {
      const { name: calendar } = ownCalendar(context, target);
      const { collections } = served.store;
      if (change === null) await collections.unpublish(context.mailbox.id, calendar);
      else await collections.publish(context.mailbox.id, { calendar, ...change }, source);
      return publicationOf(context, calendar);
    }),

  publishedState(served, key) {
    const found = openPublished(served, key);
    if (found === undefined) return null;
    const { context, collection, publication, dayMs } = found;
    const { store, mailbox, owner } = context;
    const { displayName, colour, zoneName } = collection.properties;
    const name = displayName ?? (collection.name === 'default' ? owner.name || owner.address : collection.name);
    const header = { name, colour: /^#[\da-f]{6}/i.exec(colour ?? '')?.[0], zoneName };
    const token = collection.folder && store.collections.syncToken(collection.folder);
    // The day decides which events of a large calendar are nearest.
    const version = hash('sha256', JSON.stringify([publication, header, owner, token, dayMs])).slice(0, 32);
    const holder = store.recipients.identities.holderOf(mailbox.address);
    const isOfDirectory = holder?.isLocal === false && holder.identity !== null;
    return { ...header, version, detail: publication.detail, ...(isOfDirectory && { directoryUser: owner.address }) };
  },

  async publishedPage(served, { after, detail, ...key }) {
    const found = openPublished(served, key);
    if (found === undefined) return null;
    const { context, collection, publication, dayMs: nowMs } = found;
    // Otherwise the front end would cache these events under the wrong level of detail.
    if (detail !== publication.detail)
      throw new Problem('PublicationChanged', 'Cannot read the calendar: its level of detail has changed. Try again.');
    const salt = publication.secret;
    const index = await context.index(collection);
    const events: { id: string; text: string }[] = [];
    if (index === undefined) return { events, next: null };
    const nearest = await context.slice.through(nearestEvents(index, detail, nowMs));
    const endMs = served.clock.monotonicMs() + davLimits.pageMs;
    let characters = 0;
    for (const entry of nearest) {
      if (entry.messageUid <= after) continue;
      // The event has changed. The front end continues from here, and gets its new version at the end.
      if (!index.isCurrent(entry)) return { events, next: entry.messageUid };
      const ownAddresses = [context.owner.address, ...context.owner.aliases, entry.scheduling?.['self'] ?? []].flat();
      const text = publishedText(index, entry, { detail, salt, nowMs, ownAddresses });
      if (text !== undefined) events.push({ id: hash('sha256', entry.uid, 'base64'), text });
      characters += text?.length ?? 0;
      if (characters >= davLimits.pageBytes || served.clock.monotonicMs() >= endMs)
        return { events, next: entry.messageUid };
      if (!context.slice.isOver()) continue;
      await context.slice.step();
      await context.index(collection);
    }
    return { events, next: null };
  },
} satisfies Partial<Handlers>;

/** Not even the delegates of a shared mailbox may publish: the URL would outlast their access. */
function ownCalendar(context: MailboxContext, target: Target) {
  const collection = context.open(target.collection);
  if (context.role !== 'owner')
    throw new Problem(
      'NotPermitted',
      'Cannot publish the calendar: it is not yours. Ask its owner or an administrator.',
    );
  if (collection.kind !== 'calendar')
    throw new Problem('NotPermitted', 'Cannot publish the collection: it is not a calendar. Choose a calendar.');
  return { ...collection, name: collection.name.normalize('NFC') };
}

function publicationOf({ store, mailbox }: MailboxContext, calendar: string) {
  return store.settings.of(mailbox.id).publications?.find((each) => each.calendar === calendar) ?? null;
}

/** `timingSafeEqual` needs secrets of equal length, which the request's schema ensures. */
function openPublished(served: Served, { owner, secret }: PublishedKey) {
  const { recipients, settings } = served.store;
  const mailbox = recipients.withGuid(owner);
  if (mailbox === undefined || recipients.account(mailbox.id).lockedMs !== null) return undefined;
  const { publications = [] } = settings.of(mailbox.id);
  const [publication] = publications.filter((each) => timingSafeEqual(Buffer.from(each.secret), Buffer.from(secret)));
  if (publication === undefined) return undefined;
  const context = new MailboxContext(served, mailbox, mailbox);
  const collection = context.find({ kind: 'calendar', name: publication.calendar });
  return collection && { context, collection, publication, dayMs: Math.floor(served.clock.wallMs() / DAY_MS) * DAY_MS };
}

/**
 * Selects the events nearest to `nowMs` that fit the limits, in the order in which they were written. It uses only the
 * index, and reads no event's text.
 */
function* nearestEvents(index: CollectionIndex, detail: PublishedView['detail'], nowMs: number): Steps<ObjectEntry[]> {
  const ranked: { entry: ObjectEntry; distanceMs: number }[] = [];
  for (const entry of index.entries()) {
    const { summary } = entry;
    if (summary?.component === 'VEVENT' && !(detail === 'freeBusy' && summary.isFree))
      ranked.push({ entry, distanceMs: Math.max(0, summary.startMs - nowMs, nowMs - summary.endMs) });
    yield;
  }
  const nearest: ObjectEntry[] = [];
  let leftBytes = limits.storedBytes;
  for (const { entry } of ranked.sort((one, other) => one.distanceMs - other.distanceMs)) {
    if (entry.sizeBytes > leftBytes) continue;
    leftBytes -= entry.sizeBytes;
    if (nearest.push(entry) === limits.events) break;
  }
  return nearest.sort((one, other) => one.messageUid - other.messageUid);
}

/**
 * Skips an event that cannot be parsed, so that the rest is still published. A damaged body fails the whole file,
 * because subscribers would otherwise drop the event.
 */
function publishedText(index: CollectionIndex, entry: ObjectEntry, view: Omit<PublishedView, 'modifiedMs'>) {
  try {
    const object = parseCalendarObject(index.text(entry), { allowMethod: true });
    return printPublished(object, { ...view, modifiedMs: entry.revision });
  } catch (error) {
    // The parsers' codes are in lower case.
    if (isProblem(error) && /^[a-z]/.test(error.code)) return undefined;
    throw error;
  }
}
