/**
 * Lists and finds mailboxes for commands (copy-api/recipients/recipient-methods.ts). Scans of all mailboxes yield to
 * other work, and responses are paged.
 */

import type { RequestOf, ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits as limits } from '../../copy-api/limits.ts';
import { foldedName, isUniqueName, namesOf } from '../../copy-api/recipients/mailbox-names.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { importedSchemeOf } from '../../directory/login/imported-credential.ts';
import { addressKeys } from '../../mail/address.ts';
import { isInDomains } from '../../mail/domains.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import type { Mailbox } from '../../store/mail-types.ts';
import type { RemovedMailbox } from '../../store/recipients/mailbox-rows.ts';
import { type CopyHandler, type CopyStore, committed, mailboxAt } from '../committed.ts';
import { mailboxesOfDomains } from './domain-limit-handlers.ts';

type ListedMailbox = ResponseOf<typeof recipientMethods.mailbox>;

export const listingHandlers: readonly CopyHandler[] = [
  committed(recipientMethods.mailboxPage, pageOf),
  committed(recipientMethods.namedMailboxes, (store, { names }) => called(store, names)),
];

export const describeHandler = committed(recipientMethods.mailbox, (store, { address }) =>
  listed(store, mailboxAt(store, address)),
);

async function pageOf(store: CopyStore, request: RequestOf<typeof recipientMethods.mailboxPage>) {
  const { after, limit, isBrief, domains } = request;
  const { all } = store.recipients;
  const total =
    domains === undefined ? all.count() : (await Array.fromAsync(mailboxesOfDomains(store, domains))).length;
  const groupIds = store.recipients.groupIds();
  const mailboxes: ListedMailbox[] = [];
  const rows = Math.min(limit, isBrief ? limits.namesATurn : limits.describedATurn);
  for await (const stretch of all.byAddress(after, rows)) {
    for (const mailbox of stretch.mailboxes)
      if (!groupIds.has(mailbox.id) && isInDomains(domains, mailbox.address))
        mailboxes.push(isBrief ? briefly(store, mailbox) : listed(store, mailbox));
    if (mailboxes.length >= limit) return { mailboxes, next: stretch.next ?? null, total };
  }
  return { mailboxes, next: null, total };
}

/** Addresses and GUIDs are unique and have indexes. Any other name requires a scan of all mailboxes. */
async function called(store: CopyStore, names: readonly string[]): Promise<ListedMailbox[]> {
  const found = new Map<number, ListedMailbox>();
  const take = (mailbox: Mailbox): void => {
    if (!store.recipients.isGroup(mailbox.id)) found.set(mailbox.id, listed(store, mailbox));
  };
  const open = new Set<string>();
  for (const name of names) {
    if (isUniqueName(name)) ownersOf(store, name.trim()).forEach(take);
    else open.add(foldedName(name));
  }
  if (open.size === 0) return [...found.values()];
  for await (const { mailboxes } of store.recipients.all.byId(0, limits.namesATurn))
    for (const mailbox of mailboxes) if (namesOf(mailbox).some((name) => open.has(name))) take(mailbox);
  return [...found.values()];
}

function ownersOf(store: CopyStore, name: string): readonly Mailbox[] {
  if (name.includes('@')) {
    const holders = addressKeys(name).flatMap((key) => store.mailboxByAddress(key) ?? []);
    return holders.length > 0 ? holders : store.recipients.directoryAliases.ownersOf(name);
  }
  const mailbox = store.recipients.withGuid(foldedName(name));
  return mailbox === undefined ? [] : [mailbox];
}

/** The fields that may be shown, which never include the credential. */
export function shownNames({ guid, address, displayName, createdMs }: ListedMailbox): ListedMailbox {
  return { guid, address, displayName, createdMs };
}

function briefly(store: CopyStore, mailbox: Mailbox): ListedMailbox {
  return { ...shownNames(mailbox), otherAddresses: store.recipients.addressesOf(mailbox.id) };
}

export function listed(store: CopyStore, mailbox: Mailbox): ListedMailbox {
  const { lockedMs } = store.recipients.account(mailbox.id);
  const { recipientIds = [], elsewhere = [], keepsCopy = false } = store.recipients.recipients(mailbox.id) ?? {};
  const to = [...recipientIds.flatMap((id) => store.mailboxById(id)?.address ?? []), ...elsewhere][0];
  // The sender lists can be long, and publications have secrets. Both have their own request.
  const {
    senderLists: _,
    publications: _secrets,
    directoryAliases,
    sendOnBehalf,
    ...settings
  } = store.settings.of(mailbox.id);
  const importedScheme = importedSchemeOf(mailbox.credential);
  const profile = store.recipients.profiles.of(mailbox.id);
  return {
    ...briefly(store, mailbox),
    ...(directoryAliases && { directoryAliases }),
    ...(profile && { profile }),
    ...(sendOnBehalf && { sendOnBehalf }),
    ...(importedScheme !== undefined && { importedScheme }),
    ...(lockedMs !== null && { lockedMs }),
    ...(store.recipients.isLockedByOperator(mailbox.id) && { isLockedByOperator: true }),
    ...typeOf(store, mailbox),
    quota: store.settings.quota(mailbox.id),
    settings,
    forwarding: to === undefined ? null : { to: addressIn(to), keepsCopy, guid: guidIn(to) },
  };
}

export function listedAsRemoved(store: CopyStore, mailbox: RemovedMailbox) {
  const otherAddresses = store.recipients.addressesOf(mailbox.id);
  const aliases = otherAddresses.length > 0 && { otherAddresses };
  const { domainIds } = store.settings.of(mailbox.id);
  return {
    ...shownNames(mailbox),
    ...aliases,
    ...(domainIds && { domainIds }),
    removedMs: mailbox.removedMs,
    importedScheme: importedSchemeOf(mailbox.credential),
    ...typeOf(store, mailbox),
  };
}

function typeOf(store: CopyStore, { id }: Mailbox): Pick<ListedMailbox, 'isShared' | 'isRoom'> {
  if (!store.recipients.access.isShared(id)) return {};
  return { isShared: true, ...(store.settings.of(id).isRoom && { isRoom: true }) };
}
