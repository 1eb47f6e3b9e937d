/**
 * Handles the requests that write or delete objects. Each runs alone in its mailbox, so its conditions hold when it is
 * recorded. An object keeps the key of its last request, by which a retry after a failover recognises its own write.
 */

import { present } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { parsePacked } from '../../calendar/scheduling/packed-attendees.ts';
import { folderNameOf, isScheduled, isUrlName } from '../../mail/collection-names.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import { collectionLimits } from '../../store/collections/limits.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { Conditions, DavMethods, ListedObject, WriteResult } from '../protocol.ts';
import { endWithCalendar, planPut, planRemoval } from '../scheduling/client-changes.ts';
import { checkRoom } from '../scheduling/room-bookings.ts';
import { copyTakenBy, takeOver, wasMovedFrom } from '../scheduling/taken-copies.ts';
import {
  asWriter,
  type Handlers,
  isDefault,
  type MailboxContext,
  notPermitted,
  type OpenCollection,
  openMailbox,
} from '../service/context.ts';
import { newObject } from '../service/new-objects.ts';
import { isMasked, listedObject, textToStore } from '../service/object-view.ts';

export const writeHandlers = {
  put: (served, request) =>
    asWriter(served, request, async (context) => {
      const { name, key } = request;
      const collection = context.open(request.collection, 'write');
      const index = await context.writableIndex(collection);
      const previous = index.get(name);
      if (previous?.requestKey === key) return resultOf(previous, request.text, request.ifMatch === undefined);
      checkWrite(collection, name, previous, request);
      const stored = previous ? index.text(previous) : await sourceOfAlarms(context, request);
      const text = textToStore(collection, request.text, stored);
      const object = isScheduled(collection) ? parsePacked(text) : undefined;
      const isCurrent = request.ifMatch?.includes(previous?.etag ?? '') === true;
      const source = isCurrent || request.ifScheduleTagMatch !== undefined ? 'stored' : undefined;
      const write = { context, collection, key, isCurrent, source, ownMail: request.ownMail } as const;
      const taken = object && !previous ? await copyTakenBy(write, object, request.mayMove === true) : undefined;
      if (object && taken) {
        await takeOver(write, { index, name }, taken, object);
        return resultOf(present(index.get(name), 'It was just written'), request.text, true);
      }
      const plain = object ? undefined : newObject(collection, text);
      // Parsing the largest object takes as long as a turn may, and so does storing it.
      await context.slice.step();
      const conflict = uidConflict(index, name, (object ?? present(plain, 'It is not scheduled')).uid);
      if (conflict !== undefined) return conflict;
      const { next, mails } = object
        ? await planPut(write, previous && { index, entry: previous }, object, text)
        : { next: present(plain, 'It is not scheduled'), mails: [] };
      const writes = [{ name, previous, next: { ...next, requestKey: key } }];
      await served.store.collections.change(index, { writes, mails });
      return resultOf(present(index.get(name), 'It was just written'), request.text, previous === undefined);
    }),

  remove: (served, request) =>
    asWriter(served, request, async (context) => {
      const { name } = request;
      const collection = context.open(request.collection, 'write');
      const index = await context.index(collection);
      const previous = index?.get(name);
      if (index === undefined || previous === undefined)
        return request.isRetry || (await wasMovedFrom(context, collection, name)) ? undefined : objectNotFound();
      // A room's manager can end a private booking, which she knows only by its masked ETag.
      if (context.owner.type === 'room' && context.isManager && isMasked(collection, previous))
        checkConditions(listedObject(collection, previous), request);
      else checkWrite(collection, name, previous, request);
      const write = { context, collection, key: request.key, ownMail: request.ownMail };
      const mails = isScheduled(collection)
        ? await planRemoval(write, { index, entry: previous }, request.isSilent)
        : [];
      await served.store.collections.change(index, { writes: [{ name, previous, next: undefined }], mails });
    }),

  move: (served, request) =>
    asWriter(served, request, async (context) => {
      const { name, to, key } = request;
      const [from, target] = [context.open(request.collection, 'write'), context.open(to.collection, 'write')];
      const isRename = folderNameOf(from) === folderNameOf(target);
      if (from.kind !== target.kind || (isRename && name === to.name)) throw notPermitted();
      const [source, index] = [await context.writableIndex(from), await context.writableIndex(target)];
      const [moved, replaced] = [source.get(name), index.get(to.name)];
      const { collections } = served.store;
      const removal = { name, previous: moved, next: undefined };
      // After a crash or failover between the two changes, the object is in both collections until the retry.
      if (replaced?.requestKey !== key) {
        if (moved === undefined) return objectNotFound();
        checkWrite(from, name, moved, request);
        const mayOverwrite = to.mayOverwrite === 'identical' ? replaced?.etag === moved.etag : to.mayOverwrite;
        checkWrite(target, to.name, replaced, mayOverwrite ? {} : { ifNoneMatch: ['*'] });
        const next = { ...newObject(target, source.text(moved)), requestKey: key, scheduling: moved.scheduling };
        const conflict = uidConflict(index, to.name, next.uid);
        if (conflict !== undefined && !(isRename && replaced === undefined)) return conflict;
        await checkRoom(context, target, next);
        const written = { name: to.name, previous: replaced, next };
        await collections.change(index, { writes: isRename ? [written, removal] : [written] });
      }
      const entry = present(index.get(to.name), 'It was just written');
      // Before a retry, another client may have written the old name.
      if (!isRename && moved?.etag === entry.etag)
        await collections.change(source, { writes: [removal], news: 'nothing' });
      return resultOf(entry, index.text(entry), replaced === undefined || replaced.requestKey === key);
    }),

  async deleteCollection(served, request) {
    const context = openMailbox(served, request);
    await served.writers.run(context.mailbox.id, async () => {
      if (request.isRetry && context.isManager && context.find(request.collection) === undefined) return;
      const { folder } = context.open(request.collection, 'manage');
      if (folder === undefined || isDefault(request.collection))
        throw new Problem('default-calendar-needed', 'Cannot delete the collection: it is the default one. Empty it.');
      if (isScheduled(request.collection)) await endWithCalendar(context, folder);
      await served.store.collections.delete(folder);
    });
  },
} satisfies Partial<Handlers>;

/** The text from which a new object takes the alarms of other users. An alarm that names no user is the owner's. */
async function sourceOfAlarms(
  context: MailboxContext,
  { text, remindsOwner, continues }: RequestOf<DavMethods['put']>,
) {
  if (continues === undefined) return remindsOwner ? text : undefined;
  const collection = context.open(continues.collection, 'write');
  const index = await context.index(collection);
  const entry = index?.get(continues.name);
  return entry && !isMasked(collection, entry) ? index?.text(entry) : undefined;
}

/** RFC 9110 13.2.2, RFC 6638 8.3 */
function checkWrite(
  collection: OpenCollection,
  name: string,
  previous: ObjectEntry | undefined,
  conditions: Conditions,
): void {
  if (!isUrlName(name, collectionLimits.objectNameBytes))
    throw new Problem(
      'ObjectNameInvalid',
      `Cannot use this name: it has a slash, a control character or over ${collectionLimits.objectNameBytes} bytes.`,
    );
  // This comes first, because a condition would confirm a guess of the private text.
  if (previous !== undefined && isMasked(collection, previous))
    throw new Problem('NotPermitted', "Cannot change the event: it is private. Ask the calendar's owner.");
  checkConditions(previous && { etag: previous.etag, scheduleTag: previous.scheduling?.['tag'] }, conditions);
}

function checkConditions(
  previous: Pick<ListedObject, 'etag' | 'scheduleTag'> | undefined,
  { ifMatch, ifNoneMatch, ifScheduleTagMatch }: Conditions,
): void {
  const matches = (etags: readonly string[]): boolean =>
    previous !== undefined && (etags.includes('*') || etags.includes(previous.etag));
  const isTagStale =
    ifScheduleTagMatch !== undefined && ifScheduleTagMatch !== (previous?.scheduleTag ?? previous?.etag);
  if ((ifMatch && !matches(ifMatch)) || (ifNoneMatch && matches(ifNoneMatch)) || isTagStale)
    throw new Problem('PreconditionFailed', 'Cannot change the object: another client has changed it. Load it again.');
}

/** No two objects have one UID, and an object keeps its UID (RFC 4791 5.3.2.1, RFC 6352 6.3.2.1). */
function uidConflict(index: CollectionIndex, name: string, uid: string): WriteResult | undefined {
  const previous = index.get(name);
  const other = previous === undefined ? index.withUid(uid) : previous.uid === uid ? undefined : previous;
  return other && { conflictsWith: other.name };
}

function resultOf({ etag, scheduling }: ObjectEntry, clientText: string, isCreated: boolean): WriteResult {
  return { isCreated, etag, scheduleTag: scheduling?.['tag'], isRewritten: etag !== etagOf(clientText) };
}

function objectNotFound(): never {
  throw new Problem('ObjectNotFound', 'Cannot find the object: it does not exist.');
}
