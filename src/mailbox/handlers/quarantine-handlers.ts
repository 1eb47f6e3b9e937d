/**
 * Handles the requests about the spam quarantine (copy-api/mailboxes/quarantine-methods.ts), and protects its mailbox.
 */
import { Problem } from '../../base/problem.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { type QuarantinedMessage, quarantineMethods } from '../../copy-api/mailboxes/quarantine-methods.ts';
import { belongsToCustomer } from '../../mail/customers.ts';
import { type ContentFilterConfig, contentFilterPart } from '../../mail/policy/content-filter.ts';
import { policySettingName } from '../../mail/policy/policy-part.ts';
import { inertField, inertLine, inertPreview } from '../../mail/quarantine/inert-text.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import { type RecipientOutcome, trackOutcomes } from '../../mail/transit/tracking.ts';
import type { Mailbox } from '../../store/mail-types.ts';
import type { HeldMessage } from '../../store/spam-quarantine/spam-quarantine.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt, type Served } from '../committed.ts';

const OUTCOMES = {
  release: { kind: 'QUEUE', detail: 'released from the spam quarantine' },
  delete: { kind: 'FAIL', detail: 'deleted from the spam quarantine' },
} as const;

export const quarantineHandlers: readonly CopyHandler[] = [
  committed(quarantineMethods.mailboxes, (store) =>
    [...store.spamQuarantine.mailboxes()].map(({ guid, address }) => ({ guid, address })),
  ),
  committed(quarantineMethods.setUp, (store, { guid, ageLimitMs }) =>
    store.settings.set(mailboxAt(store, guid).id, { quarantineAgeLimitMs: ageLimitMs }),
  ),
  committed(quarantineMethods.page, (store, { guid, beforeUid }) => {
    const page = store.spamQuarantine.page(mailboxAt(store, guid).id, directoryLimits.quarantinedAPage, beforeUid);
    return { ...page, messages: page.messages.map((held) => describe(store, held)) };
  }),
  committed(quarantineMethods.find, (store, id) => {
    const held = store.spamQuarantine.find(id);
    return held === undefined ? [] : [describe(store, held)];
  }),
  committed(quarantineMethods.preview, (store, id) => {
    const held = store.spamQuarantine.find(id);
    return held === undefined ? null : previewOf(store, held);
  }),
  committed(quarantineMethods.settle, (store, { id, action, recipients }, served) =>
    settle(served, store.spamQuarantine[action](id, recipients), OUTCOMES[action]),
  ),
];

/** Tracks a release or a deletion once it is committed, and returns the recipients that it has settled. */
export async function settle(
  { store, track }: Served,
  change: Promise<HeldMessage | undefined>,
  outcome: Omit<RecipientOutcome, 'recipient'>,
): Promise<string[]> {
  const held = await change;
  if (held === undefined) return [];
  await store.settled();
  const settled = held.recipients.map(({ reference }) => reference);
  trackOutcomes(
    track,
    held,
    settled.map((recipient) => ({ recipient, ...outcome })),
  );
  return settled;
}

export function previewOf(store: CopyStore, { row }: HeldMessage) {
  const subarray = (start: number, end: number): Buffer => store.body(row.bodyId, start, end);
  return inertPreview({ length: row.sizeBytes, subarray }, store.structure(row.bodyId));
}

export function ageLimitOf(store: CopyStore, { folder }: HeldMessage): number {
  return store.settings.of(folder.mailboxId).quarantineAgeLimitMs ?? 0;
}

export function contentFilterOf(store: CopyStore): ContentFilterConfig {
  const [setting] = store.outbox.settings.policy(policySettingName(contentFilterPart.name));
  return setting === undefined ? contentFilterPart.empty : JSON.parse(setting.value);
}

function describe(store: CopyStore, held: HeldMessage): QuarantinedMessage {
  const { type, reason, sizeBytes, isOutgoing } = held.envelope;
  const { subject, messageId } = store.structure(held.row.bodyId).envelope;
  return {
    id: held.id,
    acceptedMs: held.acceptedMs,
    sender: inertLine(held.sender),
    recipients: held.recipients.map(({ reference }) => reference),
    isOutgoing,
    type,
    reason: inertLine(reason),
    subject: inertField(subject),
    messageId: inertField(messageId),
    sizeBytes,
    ageLimitMs: ageLimitOf(store, held),
  };
}

function isInUse(store: CopyStore, { id, guid }: Mailbox): boolean {
  if (store.settings.of(id).quarantineAgeLimitMs === undefined) return false;
  if (contentFilterOf(store).mailbox?.guid === guid) return true;
  const { messages, next } = store.spamQuarantine.page(id, directoryLimits.quarantinedAPage);
  return messages.length > 0 || next !== null;
}

/** Problem('QuarantineInUse') */
export function refuseQuarantineRemoval(store: CopyStore, mailbox: Mailbox): void {
  if (!isInUse(store, mailbox)) return;
  throw new Problem(
    'QuarantineInUse',
    `Cannot remove ${mailbox.address}: it holds the spam quarantine. Choose another mailbox with Set-ContentFilterConfig -QuarantineMailbox. Then release or delete its messages, or let them expire.`,
  );
}

/** An earlier quarantine mailbox counts too, because of its deleted items. Problem('QuarantineInUse') */
export function refuseQuarantineAddress(
  store: CopyStore,
  mailbox: Pick<Mailbox, 'id'>,
  address: string,
  site?: MailSite,
): void {
  if (!belongsToCustomer(site?.customers?.() ?? {}, address)) return;
  if (store.settings.of(mailbox.id).quarantineAgeLimitMs === undefined) return;
  throw new Problem(
    'QuarantineInUse',
    `Cannot use ${address}: the mailbox has held the spam quarantine, which that domain's administrator could then read. Choose another domain.`,
  );
}
