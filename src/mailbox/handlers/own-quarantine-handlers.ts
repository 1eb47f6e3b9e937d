/**
 * Handles a user's requests about her spam in the quarantine (copy-api/mailboxes/own-quarantine-methods.ts). Each
 * request checks anew what she may see, and no response names another recipient.
 */
import { Problem } from '../../base/problem.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import {
  ownQuarantineMethods as methods,
  type OwnHeldMessage,
  type QuarantineRecipient,
} from '../../copy-api/mailboxes/own-quarantine-methods.ts';
import { isOnlySpam } from '../../mail/quarantine/envelope.ts';
import { inertField } from '../../mail/quarantine/inert-text.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { junkReasonOf } from '../../mail/transit/junk-reason.ts';
import { guidIn } from '../../mail/transit/recipient-reference.ts';
import type { HeldMessage } from '../../store/spam-quarantine/spam-quarantine.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt, type Served } from '../committed.ts';
import { ageLimitOf, contentFilterOf, previewOf, settle } from './quarantine-handlers.ts';

const RELEASED = { kind: 'QUEUE', detail: 'released from the spam quarantine by its recipient' } as const;

/** It runs in the user's own storage group, for her session. */
export const quarantineScopeHandler = committed(methods.scope, (store, { address }) => {
  const { wasUsed, mailbox: quarantine } = contentFilterOf(store);
  if (!wasUsed) return null;
  // Until the upgrade is finished, administrators can still decide against the feature.
  if (!store.spamQuarantine.isOpenToUsers)
    throw new Problem('FormatLevelTooLow', 'Cannot show the quarantine: the upgrade of the cluster is not finished.');
  const mailbox = mailboxAt(store, address);
  const recipient = { guid: mailbox.guid, purges: store.discovery.purgesOf(mailbox) };
  return { recipient, mailbox: quarantine?.guid ?? null };
});

export const ownQuarantineHandlers: readonly CopyHandler[] = [
  committed(methods.list, (store, { recipient, search }, served) =>
    inQuarantines(store, async () => {
      const found: OwnHeldMessage[] = [];
      for (const { id } of store.spamQuarantine.mailboxes())
        found.push(...(await newestIn(served, id, recipient, search)));
      return found;
    }),
  ),
  committed(methods.preview, (store, { recipient, id }, served) =>
    inQuarantines(store, async () => {
      const held = await findOwn(served, recipient, id);
      if (held === undefined) return [];
      const { attachments, lines } = previewOf(store, held);
      return [{ attachments, lines }];
    }),
  ),
  committed(methods.release, (store, { recipient, id }, served) =>
    inQuarantines(store, async () => {
      const held = await findOwn(served, recipient, id);
      const own = held && referencesOf(held, recipient.guid);
      const released = own ? await settle(served, store.spamQuarantine.release(id, own), RELEASED) : [];
      return released.length === 0 ? [] : [id];
    }),
  ),
];

/** A mailbox that arrives or leaves during the request does not count as searched. */
async function inQuarantines<T>(store: CopyStore, find: () => Promise<T[]>) {
  const guids = (): string[] => Array.from(store.spamQuarantine.mailboxes(), ({ guid }) => guid);
  const before = guids();
  const found = await find();
  return { searched: guids().filter((guid) => before.includes(guid)), found };
}

async function newestIn(served: Served, mailboxId: number, recipient: QuarantineRecipient, search: string) {
  const { store, searchTurns } = served;
  const words = foldForSearch(search).split(/\s+/);
  const found: OwnHeldMessage[] = [];
  for await (const held of store.spamQuarantine.heldFor(
    mailboxId,
    recipient.guid,
    searchTurns.begin(store.discovery),
  )) {
    const message = describe(store, held);
    const text = foldForSearch(`${message.from} ${message.subject}`);
    if (words.every((word) => text.includes(word)) && (await isShownTo(served, recipient, held))) found.push(message);
    if (found.length > directoryLimits.ownQuarantined) break;
  }
  return found;
}

async function findOwn(served: Served, recipient: QuarantineRecipient, id: string): Promise<HeldMessage | undefined> {
  const find = () => served.store.spamQuarantine.find(id);
  const held = find();
  // The message may have left while it was searched for the text of a purge.
  return held && (await isShownTo(served, recipient, held)) ? find() : undefined;
}

/**
 * Mail to a group is held for the group. Nothing records who its members were then, and the group may yet refuse the
 * sender, so only administrators release it.
 */
async function isShownTo(served: Served, { guid, purges }: QuarantineRecipient, held: HeldMessage): Promise<boolean> {
  if (referencesOf(held, guid).length === 0 || !isOnlySpam(held.envelope, decodeTrace(held.trace))) return false;
  return !(await served.store.spamQuarantine.isPurged(held, purges, served.searchTurns));
}

function referencesOf({ recipients }: HeldMessage, guid: string): string[] {
  return recipients.map(({ reference }) => reference).filter((reference) => guidIn(reference) === guid);
}

function describe(store: CopyStore, held: HeldMessage): OwnHeldMessage {
  const { id, acceptedMs, row, sender, trace } = held;
  const { subject, from } = store.structure(row.bodyId).envelope;
  const author = from.find(({ host }) => host !== null);
  // The address comes first, so that a long name cannot push it out of sight.
  const address = author ? `${author.mailbox}@${author.host}` : sender;
  return {
    id,
    acceptedMs,
    expiresMs: acceptedMs + ageLimitOf(store, held),
    from: inertField(author?.name ? `${address} (${author.name})` : address),
    subject: inertField(subject),
    reason: junkReasonOf(decodeTrace(trace).spam),
  };
}
