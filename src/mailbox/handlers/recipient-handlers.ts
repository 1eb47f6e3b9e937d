/** Handles the requests about mailboxes (copy-api/recipients/recipient-methods.ts). */

import { Problem } from '../../base/problem.ts';
import { encodeBody, handler } from '../../base/wire/method.ts';
import {
  addressFieldOf,
  type ChangeParts,
  changeMailbox,
  PINNED_METHODS,
  pinnedRequest,
} from '../../copy-api/accounts/mailbox-change.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { importedSchemeOf, splitImported } from '../../directory/login/imported-credential.ts';
import { parseAddress } from '../../mail/address.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { Mailbox } from '../../store/mail-types.ts';
import { ALL_MAILBOXES } from '../../store/mailbox-state.ts';
import type { MailboxChange } from '../../store/recipients/plan-change.ts';
import {
  type CopyHandler,
  type CopyStore,
  committed,
  given,
  mailboxAt,
  noMailbox,
  resolvedMailbox,
  type Served,
} from '../committed.ts';
import { admit, changeWithin, domainUseHandler } from './domain-limit-handlers.ts';
import { describeHandler, listedAsRemoved, shownNames } from './listed-mailboxes.ts';
import { refuseQuarantineAddress, refuseQuarantineRemoval } from './quarantine-handlers.ts';

export const recipientHandlers: readonly CopyHandler[] = [
  describeHandler,
  domainUseHandler,
  committed(changeMailbox, async (store, { guid, address, parts }, { site }) => {
    const mailbox = resolvedMailbox(store, guid, address);
    const leavesDomain = domainOf(parts.names?.change.address ?? address) !== domainOf(address);
    if (leavesDomain) refuseQuarantineAddress(store, mailbox, parts.names?.change.address ?? address, site);
    await changeWithin(store, mailbox, (leavesDomain ? parts.names : parts.limits)?.room, { ...changeOf(parts), site });
  }),
  committed(recipientMethods.senders, (store, { address }) => {
    const mailbox = store.mailboxByAddress(address);
    if (mailbox === undefined) return { found: null };
    const { sendOnBehalf, copiesSentAs, copiesSentOnBehalf } = store.settings.of(mailbox.id);
    const copies = { copiesSentAs: copiesSentAs || undefined, copiesSentOnBehalf: copiesSentOnBehalf || undefined };
    return { found: { guid: mailbox.guid, senders: store.recipients.senders(mailbox.id), sendOnBehalf, ...copies } };
  }),
  committed(recipientMethods.changeSendOnBehalf, (store, { address, ...sendOnBehalf }) =>
    store.recipients.change(mailboxAt(store, address).id, { sendOnBehalf }),
  ),
  committed(recipientMethods.setSenders, (store, { address, senders }) =>
    store.recipients.setSenders(mailboxAt(store, address).id, senders),
  ),
  committed(recipientMethods.createMailbox, async (store, { room, quotaBytes, ...mailbox }) => {
    checkAddress(mailbox.address);
    const made = await admit(store, { ...mailbox, room, quotaBytes }, () => store.createMailbox(mailbox));
    return { ...shownNames(made), importedScheme: importedSchemeOf(made.credential) };
  }),
  committed(recipientMethods.createSharedMailbox, async (store, { room, isRoom, ...names }) => {
    checkAddress(names.address);
    const made = await admit(store, { ...names, room }, () => store.recipients.access.createShared(names, isRoom));
    return { ...shownNames(made), isShared: true, ...(isRoom && { isRoom }) };
  }),
  committed(recipientMethods.setCredential, async (store, { address, credential }, { source }) => {
    await store.setCredential(mailboxAt(store, address).id, credential, source);
  }),
  committed(recipientMethods.importCredential, async (store, { guid, address, credential }, { site }) => {
    const mailbox = resolvedMailbox(store, guid, address);
    const holder = store.recipients.identities.holderOf(mailbox.address);
    const before = splitImported(mailbox.credential);
    const isFree = holder?.identity === null && !holder.isLocal;
    const isSet = before === undefined ? isFree : before.hash !== splitImported(credential)?.hash;
    if (!isSet) return { isSet };
    await store.recipients.change(mailbox.id, { credential, site });
    return { isSet, hasSuspended: store.recipients.suspensions.of(mailbox.id).length > 0 || undefined };
  }),
  committed(recipientMethods.renameMailbox, async (store, { address, change, room }) => {
    await changeWithin(store, mailboxAt(store, address), room, { names: given(change) });
  }),
  committed(recipientMethods.forwardMailbox, async (store, { address, elsewhere = [], ...change }, { source }) => {
    await store.recipients.forward(mailboxAt(store, address).id, { ...given(change), elsewhere }, source);
  }),
  committed(recipientMethods.removeMailbox, async (store, { address, domainIds }) => {
    const mailbox = mailboxAt(store, address);
    refuseQuarantineRemoval(store, mailbox);
    if (domainIds !== undefined) await recordDomainIds(store, mailbox, domainIds);
    await store.recipients.remove(mailbox.id);
  }),
  committed(recipientMethods.removedMailboxes, (store) =>
    store.recipients.removed().map((each) => listedAsRemoved(store, each)),
  ),
  // A move that cannot be finished is undone by this method too.
  committed(recipientMethods.connectMailbox, async (store, { guid, address, room }, { site }) => {
    const all = [...store.recipients.removed(), ...store.departing.all()];
    const removed = all.find((mailbox) => mailbox.guid === guid) ?? noMailbox(guid);
    refuseQuarantineAddress(store, removed, address ?? removed.address, site);
    const { storageBytes } = store.settings.limits(removed.id);
    // A removed mailbox cannot be given a quota, so an unlimited one gets the default if the domain limits its space.
    const quotaBytes = storageBytes === UNLIMITED && room?.limits.spaceBytes !== undefined ? null : storageBytes;
    const newcomer = {
      address: address ?? removed.address,
      room,
      quotaBytes,
      usedBytes: store.settings.usedBytes(removed.id),
    };
    return {
      address: (await admit(store, newcomer, () => store.recipients.bringBack(removed.id, address))).address,
    };
  }),
  committed(recipientMethods.lockAccount, async (store, { address, ...lock }) => {
    await store.recipients.change(mailboxAt(store, address).id, lock);
  }),
  committed(recipientMethods.limitedAccounts, (store) => ({ addresses: store.recipients.limitedAddresses() })),
  committed(recipientMethods.unbindMailbox, async (store, { address }) => {
    await store.recipients.identities.unbind(address);
  }),
  committed(recipientMethods.setSettings, async (store, { address, settings }) => {
    await store.settings.set(mailboxAt(store, address).id, given(settings));
  }),
  committed(recipientMethods.setProtocols, async (store, { guid, address, settings }) => {
    await store.recipients.change(resolvedMailbox(store, guid, address).id, { settings: given(settings) });
  }),
  committed(recipientMethods.limits, (store, { address }) => store.settings.limits(idOrAll(store, address))),
  committed(recipientMethods.setLimits, async (store, { address, limits, room }) => {
    if (address !== null && room !== undefined)
      await changeWithin(store, mailboxAt(store, address), room, { limits: given(limits) });
    else await store.settings.setLimits(idOrAll(store, address), given(limits));
  }),
];

/** Handles a pinned request with the one of `handlers` that it wraps, if that method may be pinned. */
export function pinnedHandler(handlers: readonly CopyHandler[]): CopyHandler {
  const allowed = handlers.filter(({ method }) => PINNED_METHODS.includes(method));
  return handler(pinnedRequest, async ({ guid, method: name, question }, served: Served) => {
    const wrapped = allowed.find(({ method }) => method.name === name);
    if (wrapped === undefined) throw new Problem('UnknownMethod', `Cannot answer ${name} for a mailbox's GUID.`);
    const field = addressFieldOf(question);
    const { address } = resolvedMailbox(served.store, guid, String(question[field]));
    const current = wrapped.method.request.decode(encodeBody({ ...question, [field]: address }));
    return Buffer.from(wrapped.method.response.encode(await wrapped.carryOut(current, served)));
  });
}

function changeOf({
  lock,
  unlock,
  type,
  credential,
  limits,
  settings,
  senders,
  sendOnBehalf,
  profile,
  forwarding,
  unbind,
  names,
}: ChangeParts): MailboxChange {
  return {
    isLocked: (lock ?? unlock)?.isLocked,
    isByCustomer: (lock ?? unlock)?.isByCustomer,
    isShared: type?.isShared,
    isRoom: type?.isRoom,
    credential: credential?.credential,
    limits: limits && given(limits.limits),
    settings: settings && given(settings.settings),
    senders: senders && given(senders.settings),
    sendOnBehalf,
    profile,
    forwarding: forwarding && given(forwarding),
    unbinds: unbind && true,
    names: names && given(names.change),
  };
}

/** A removed mailbox can outlive its domains, whose names may then pass to other customers. */
function recordDomainIds(
  store: CopyStore,
  { id, address }: Mailbox,
  current: Readonly<Record<string, string>>,
): Promise<void> {
  const domains = new Set([address, ...store.recipients.addressesOf(id)].map(domainOf));
  const ids = Object.entries(current).filter(([domain]) => domains.has(domain));
  return store.settings.set(id, { domainIds: ids.length === 0 ? null : Object.fromEntries(ids) });
}

function checkAddress(address: string): void {
  if (parseAddress(address) === undefined)
    throw new Problem('AddressInvalid', `Cannot create a mailbox: ${JSON.stringify(address)} is not a valid address`);
}

function idOrAll(store: CopyStore, address: string | null): number {
  return address === null ? ALL_MAILBOXES : mailboxAt(store, address).id;
}
