/**
 * Keeps a delivered message as a deleted item that only administrators see: purged mail that arrives late, and what a
 * mailbox on hold discards or passes on. The copy never enters a mail folder, where a client would notice its UID.
 */
import { sha256 } from '../../base/checksum.ts';
import { HIDDEN_FOLDER } from '../../mail/collection-names.ts';
import { type Delivery, deliveryLimits } from '../../mail/transit/delivery.ts';
import type { ServerFolders } from '../collections/server-folders.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { Fact } from '../facts.ts';
import { mailboxesServed } from '../idempotency/known-delivery.ts';
import { CHANGE_SLICE_MESSAGES } from '../limits.ts';
import type { Mailbox } from '../mail-types.ts';
import { planHiddenRemoval } from '../messages/plan-messages.ts';
import { checkUidsLeft } from '../messages/quota.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Fate, Landing } from '../rules/plan-actions.ts';

const NOTHING: Fate = { filed: [], redirects: [], marks: [], notes: [] };

/** What one mailbox gets. */
export interface Share {
  readonly mailbox: Mailbox;
  readonly fate: Fate;
  /** The reference by which a returned delivery finds the mailbox again. */
  readonly recipient: string;
  /** The recipient's address as it appears in the envelope. */
  readonly name: string;
  /** The trace fields that precede the message. */
  readonly fields: Buffer;
}

/** No script runs, and no forwarding. */
export function purgedFate(state: PlanContext, { mailbox, forwarding }: Landing, folders: ServerFolders): Fate {
  const hiddenIn = folders.find(state, mailbox.id, HIDDEN_FOLDER);
  return { ...NOTHING, hiddenIn, discardedBy: 'Search-Mailbox', ...(forwarding && { forwarding: 'stopped' }) };
}

/** Adds a copy if the mailbox is on hold, and would otherwise keep nothing of a message that it accepts. */
export function keptUnderHold(state: PlanContext, landing: Landing, given: Fate, folders: ServerFolders): Fate {
  const { mailbox } = landing;
  // Without a script's verdict, `given` describes a copy that the forwarding does not keep.
  const fate: Fate = landing.forwarding === 'only' && !given.forwarding ? { ...NOTHING, forwarding: 'only' } : given;
  const isKept = fate.filed.some((each) => each.folder.mailboxId === mailbox.id);
  if (isKept || fate.rejection !== undefined || !state.queries.settings.isOnHold(mailbox.id)) return given;
  const notes = [...fate.notes, 'the hold keeps a copy'];
  return { ...fate, notes, hiddenIn: folders.find(state, mailbox.id, HIDDEN_FOLDER) };
}

/**
 * The copies have their own delivery id. A retry adds none, and forwarded mail that comes back undeliverable still
 * reaches the inbox. `bodyIds` is the number of ids that the facts use, from `bodyId` on.
 */
export function planHiddenCopies(state: PlanContext, delivery: Delivery, shares: readonly Share[], bodyId: number) {
  const { acceptedMs, sender, trace, structure, bytes } = delivery;
  const deliveryId = sha256(delivery.deliveryId, Buffer.from('hidden')).subarray(0, deliveryLimits.idBytes);
  const served = mailboxesServed(state.queries.delivery(deliveryId), acceptedMs);
  const copies = shares.flatMap(({ fate: { hiddenIn: folder }, ...share }) =>
    folder === undefined || served.has(share.mailbox.id) ? [] : { folder, ...share },
  );
  if (copies.length === 0) return { facts: [], bodyIds: 0 };
  const targets = copies.map(({ folder, mailbox, recipient, fields }, index) => {
    checkUidsLeft(folder, 1);
    const head = { bodyId: bodyId + 1 + index, fields };
    return { head, mailboxId: mailbox.id, folderId: folder.id, uid: folder.uidNext, recipient };
  });
  // The folder still has a message if a log has ended between a copy's two records.
  const removals = copies.map(({ folder }) => {
    const left = folder.messageCount === 0 ? [] : state.queries.firstUids(folder.id, CHANGE_SLICE_MESSAGES);
    return planHiddenRemoval(state, folder, runsOf([...left, folder.uidNext]));
  });
  const message = { deliveryId, acceptedMs, sender, trace, structure, bytes, internalDateMs: acceptedMs };
  const facts: Fact[] = [{ type: 'MessageDelivered', ...message, targets, bodyId }, ...removals];
  return { facts, bodyIds: 1 + targets.length };
}
