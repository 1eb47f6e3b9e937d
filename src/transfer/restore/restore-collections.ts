/**
 * Merges the calendars and address books of a backup into a live mailbox (store/collections/old-objects.ts). Shares,
 * the scheduling inbox and unprocessed invitations are left out.
 */

import { runToEnd } from '../../base/async/turns.ts';
import { call } from '../../base/wire/method.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { type CollectionName, collectionOf, displayNameOf, RESTORED_PREFIX } from '../../mail/collection-names.ts';
import type { Packs } from '../../store/bodies/packs.ts';
import { CollectionIndex } from '../../store/collections/collection-index.ts';
import { propertiesOf } from '../../store/collections/collections.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import { batchesOf, type MergeOutcome } from '../../store/collections/old-objects.ts';
import type { DataSource } from '../../store/data/data-kind.ts';
import type { CollectionProperties, Mailbox } from '../../store/mail-types.ts';
import { StoredMessages } from '../../store/messages/stored-messages.ts';
import { type MergePort, type MergeTarget, nameInRequests, withRetries } from '../merge/merge-mailbox.ts';
import type { IsPurged } from './purged-contents.ts';

interface Place {
  readonly collection: CollectionName;
  readonly properties: CollectionProperties;
}

/** Problem('MailboxFull' | 'TooManyCollections' | …): what was restored until then stays. */
export async function restoreCollections(
  source: DataSource & { readonly packs: Packs; readonly mailbox: Mailbox; readonly isPurged: IsPurged },
  target: MergeTarget,
  port: MergePort,
): Promise<Record<MergeOutcome | 'purged', number>> {
  const { queries } = source;
  const stored = new StoredMessages(queries, source.packs);
  const saved = queries.folders(source.mailbox.id).flatMap((folder) => {
    const collection = collectionOf(folder.name);
    if (collection === undefined || collection.kind === 'scheduling') return [];
    const index = runToEnd(new CollectionIndex({ queries, body: stored.body.bind(stored) }, folder.id).catchUp());
    return { collection, properties: propertiesOf(source.mailboxState, folder), index };
  });
  const isForeign = source.mailbox.guid !== target.guid;
  const counts = { written: 0, exists: 0, collides: 0, purged: 0 };
  for (const { index, ...place } of saved) {
    const request = { address: nameInRequests(target), isForeign, ...placeBelow(target.targetFolder, place) };
    const isCopy = (uid: string): boolean => saved.some((other) => other.index !== index && other.index.withUid(uid));
    const wanted = [];
    for (const entry of index.entries())
      if (!(await source.isPurged(entry.bodyId, entry.revision, false))) wanted.push(entry);
    counts.purged += index.size - wanted.length;
    for (const batch of wanted.length === 0 ? [[]] : batchesOf(wanted)) {
      const objects = batch.map(({ bodyId, uid }) => ({
        message: stored.body(bodyId).toString(),
        isCopy: isCopy(uid),
      }));
      const send = () => call(port, messageMethods.restoreObjects, { ...request, objects });
      for (const outcome of await withRetries(port.rest, send)) counts[outcome]++;
    }
  }
  return counts;
}

/** A target folder gets separate collections, whose events do not count as busy time a second time. */
function placeBelow(targetFolder: string | null, place: Place): Place {
  if (targetFolder === null) return place;
  const { collection, properties } = place;
  const displayName = `${targetFolder}/${displayNameOf(collection, properties['displayName'])}`;
  return {
    collection: { ...collection, name: RESTORED_PREFIX + etagOf(`${targetFolder}/${collection.name}`) },
    properties: { ...properties, displayName, ...(collection.kind === 'calendar' && { transparent: 'true' }) },
  };
}
