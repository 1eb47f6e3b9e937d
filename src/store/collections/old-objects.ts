/**
 * Puts objects from a backup or from the deleted items back into a collection. Each is written again with its text
 * unchanged, except for a meeting whose deletion has told the other parties. Nothing is replaced: an object whose UID
 * is in use stays out, and so does a booking for a time at which its room is taken.
 */

import type { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import { runInTurns, type Steps } from '../../base/async/turns.ts';
import { type CollectionName, isRestoredCopy, isScheduled } from '../../mail/collection-names.ts';
import { decodeEncodedWords } from '../../mail/message/encoding/encoded-word.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import type { ChangePort } from '../change-port.ts';
import type { Collection, CollectionProperties, Folder } from '../mail-types.ts';
import type { CollectionIndex } from './collection-index.ts';
import { collectionLimits as limits } from './limits.ts';
import { etagOf, type NewObject, parseObjectHeader } from './object-message.ts';
import type { CollectionChange, ObjectWrite, SchedulingMail } from './plan-objects.ts';

export interface CollectionParts {
  readonly port: ChangePort;
  readonly collections: CollectionWriter;
}

/** The members of `Collections` through which objects are restored. That class calls this file, and documents them. */
interface CollectionWriter {
  readonly writers: KeyedSemaphore<number>;
  readonly collides: ((roomId: number, calendar: CollectionName, object: NewObject) => Promise<boolean>) | undefined;
  readonly planReturn: ((returning: ReturningObject) => Promise<PlannedObject | 'ended' | undefined>) | undefined;
  of(mailboxId: number): Collection[];
  find(mailboxId: number, name: CollectionName): Collection | undefined;
  create(mailboxId: number, name: CollectionName, properties?: CollectionProperties): Promise<Collection>;
  index(folder: Folder): Steps<CollectionIndex>;
  properties(folder: Folder): CollectionProperties;
  change(index: CollectionIndex, change: CollectionChange): Promise<void>;
}

export interface ObjectMerge {
  readonly collection: CollectionName;
  /** They are used only if the collection has to be created. */
  readonly properties: CollectionProperties;
  /** The objects were another mailbox's, whose address in a meeting is now a former one. */
  readonly isForeign?: boolean | undefined;
  /** They were chosen from the deleted items, and do not come from a backup. */
  readonly isUndeleted?: boolean | undefined;
  /** One batch. `isCopy`: the object may exist in another collection too. Otherwise it counts as moved there. */
  readonly objects: readonly { readonly message: string; readonly isCopy: boolean }[];
}

export interface ReturningObject {
  readonly mailboxId: number;
  readonly calendar: CollectionName;
  readonly object: NewObject;
  readonly isUndeleted: boolean;
}

export interface PlannedObject {
  readonly next: NewObject;
  readonly mails: readonly SchedulingMail[];
}

/** `exists`: its UID is in use, or it is a booking that has ended. `collides`: the room is taken. */
export type MergeOutcome = 'written' | 'exists' | 'collides';

/**
 * Returns an outcome for each object. Without objects it only creates the collection.
 * Problem('MailboxFull' | 'CollectionFull' | 'TooManyCollections' | 'MailboxNotFound')
 */
export function mergeObjects(parts: CollectionParts, mailboxId: number, merge: ObjectMerge): Promise<MergeOutcome[]> {
  const { collections, port } = parts;
  return collections.writers.run(mailboxId, async () => {
    const all = await indexesOf(parts, mailboxId, merge.collection);
    const own = all.find(({ folderId }) => folderId === collections.find(mailboxId, merge.collection)?.folder.id);
    const writes = new Map<string, ObjectWrite & { readonly next: NewObject; readonly at: number }>();
    const added = new Set<string>();
    const outcomes = merge.objects.map(({ message, isCopy }, at): MergeOutcome => {
      const object = objectIn(message);
      if (object === undefined || object.isDeleted || added.has(object.uid)) return 'exists';
      if ((isCopy ? [own] : all).some((index) => index?.withUid(object.uid))) return 'exists';
      let { name } = object;
      while (writes.has(name) || own?.get(name)) name = `${etagOf(name)}.${object.summary ? 'ics' : 'vcf'}`;
      added.add(object.uid);
      const { self, ...others } = object.scheduling ?? {};
      const scheduling = { ...others, ...(self && { formerSelf: self }) };
      const next = merge.isForeign && object.scheduling ? { ...object, scheduling } : object;
      writes.set(name, { name, previous: undefined, next, at });
      return 'written';
    });
    if (writes.size === 0 && outcomes.length > 0) return outcomes;
    const { folder } = await collections.create(mailboxId, merge.collection, merge.properties);
    const index = await runInTurns(collections.index(folder), () => port.yieldTurn());
    const { collection: calendar, isUndeleted = false } = merge;
    const together: ObjectWrite[] = [];
    for (const write of writes.values()) {
      const returning = { mailboxId, calendar, object: write.next, isUndeleted };
      const planned = isScheduled(calendar) ? await collections.planReturn?.(returning) : undefined;
      if (planned === 'ended') {
        outcomes[write.at] = 'exists';
        continue;
      }
      const { next = write.next, mails } = planned ?? {};
      // Each booking must see the earlier ones.
      if (planned === undefined && !isRoom(parts, mailboxId)) together.push(write);
      else if (isRoom(parts, mailboxId) && (await collections.collides?.(mailboxId, calendar, next)))
        outcomes[write.at] = 'collides';
      else await collections.change(index, { writes: [{ ...write, next }], mails, news: 'return' });
    }
    if (together.length > 0) await collections.change(index, { writes: together, news: 'return' });
    return outcomes;
  });
}

export function isRoom({ port }: CollectionParts, mailboxId: number): boolean {
  return port.state().queries.settings.of(mailboxId).isRoom === true;
}

/** The indexes of the collections in which an object that belongs to `home` may be now. */
export async function indexesOf({ collections, port }: CollectionParts, mailboxId: number, home: CollectionName) {
  const indexes: CollectionIndex[] = [];
  const isRelated = (each: CollectionName): boolean =>
    each.kind === home.kind && (each.name === home.name || !(isRestoredCopy(each) || isRestoredCopy(home)));
  for (const { folder } of collections.of(mailboxId).filter(isRelated))
    indexes.push(await runInTurns(collections.index(folder), () => port.yieldTurn()));
  return indexes;
}

/** Undefined for a message that is no object. */
export function objectIn(message: string): (NewObject & { readonly name: string }) | undefined {
  const end = message.indexOf('\r\n\r\n') + 4;
  const head = Buffer.from(message.slice(0, end));
  const header = parseObjectHeader(head);
  const subject = decodeEncodedWords(parseMessage(head).envelope.subject ?? '');
  return header && { ...header, subject, text: message.slice(end) };
}

export function* batchesOf<T extends { readonly sizeBytes: number }>(messages: readonly T[]): Generator<T[]> {
  let [batch, sizeBytes]: [T[], number] = [[], 0];
  for (const message of messages) {
    if (
      batch.length >= limits.mergedObjects ||
      (batch.length > 0 && sizeBytes + message.sizeBytes > limits.mergedBytes)
    ) {
      yield batch;
      [batch, sizeBytes] = [[], 0];
    }
    batch.push(message);
    sizeBytes += message.sizeBytes;
  }
  if (batch.length > 0) yield batch;
}
