/** What the active copy answers to commands about its mailboxes (copy-api/people-methods.ts). */

import { Problem } from '../base/problem.ts';
import { peopleMethods } from '../copy-api/people-methods.ts';
import { parseAddress } from '../mail/address.ts';
import { UNLIMITED } from '../settings/setting.ts';
import { ALL_MAILBOXES } from '../store/mailbox-keeping.ts';
import { type CopyAnswer, type CopyStore, committed, given, mailboxAt, noMailbox } from './committed.ts';
import { describeAnswer, shownNames, typeOf } from './listed-mailboxes.ts';
import { admit, admitRenamed, domainUseAnswer, setLimitsWithin } from './within-room.ts';

export const peopleAnswers: readonly CopyAnswer[] = [
  describeAnswer,
  domainUseAnswer,
  committed(peopleMethods.createMailbox, async (store, { room, quotaBytes, ...mailbox }) => {
    checkAddress(mailbox.address);
    return shownNames(await admit(store, { ...mailbox, room, quotaBytes }, () => store.createMailbox(mailbox)));
  }),
  committed(peopleMethods.createSharedMailbox, async (store, { room, ...names }) => {
    checkAddress(names.address);
    const made = await admit(store, { ...names, room }, () => store.people.access.createShared(names));
    return { ...shownNames(made), isShared: true };
  }),
  committed(peopleMethods.setCredential, async (store, { address, credential }) => {
    await store.setCredential(mailboxAt(store, address).id, credential);
  }),
  committed(peopleMethods.renameMailbox, async (store, { address, change, room }) => {
    const mailbox = mailboxAt(store, address);
    const rename = () => store.people.rename(mailbox.id, given(change));
    await admitRenamed(store, mailbox, { address: change.address ?? mailbox.address, room }, rename);
  }),
  committed(peopleMethods.forwardMailbox, async (store, { address, elsewhere = [], ...change }) => {
    await store.people.forward(mailboxAt(store, address).id, { ...given(change), elsewhere });
  }),
  committed(peopleMethods.removeMailbox, async (store, { address }) => {
    await store.people.remove(mailboxAt(store, address).id);
  }),
  committed(peopleMethods.removedMailboxes, (store) =>
    store.people
      .removed()
      .map((mailbox) => ({ ...shownNames(mailbox), removedMs: mailbox.removedMs, ...typeOf(store, mailbox) })),
  ),
  committed(peopleMethods.connectMailbox, async (store, { guid, address, room }) => {
    const removed = store.people.removed().find((mailbox) => mailbox.guid === guid) ?? noMailbox(guid);
    const { storageBytes } = store.settings.limits(removed.id);
    // Nobody can give a quota to one that is removed.
    const quotaBytes = storageBytes === UNLIMITED && room?.limits.spaceBytes !== undefined ? null : storageBytes;
    const newcomer = { address: address ?? removed.address, room, quotaBytes };
    return { address: (await admit(store, newcomer, () => store.people.bringBack(removed.id, address))).address };
  }),
  committed(peopleMethods.lockAccount, async (store, { address, isLocked }) => {
    await store.people.setLocked(mailboxAt(store, address).id, isLocked);
  }),
  committed(peopleMethods.limitedAccounts, (store) => ({ addresses: store.people.limitedAddresses() })),
  committed(peopleMethods.unbindMailbox, async (store, { address }) => {
    await store.people.identities.unbind(address);
  }),
  committed(peopleMethods.setSettings, async (store, { address, settings }) => {
    await store.settings.set(mailboxAt(store, address).id, given(settings));
  }),
  committed(peopleMethods.limits, (store, { address }) => store.settings.limits(idOrAll(store, address))),
  committed(peopleMethods.setLimits, async (store, { address, limits, room }) => {
    if (address !== null && room !== undefined) await setLimitsWithin(store, address, room, given(limits));
    else await store.settings.setLimits(idOrAll(store, address), given(limits));
  }),
];

function checkAddress(address: string): void {
  if (parseAddress(address) === undefined)
    throw new Problem('AddressInvalid', `Cannot create a mailbox: ${JSON.stringify(address)} is no address`);
}

function idOrAll(store: CopyStore, address: string | null): number {
  return address === null ? ALL_MAILBOXES : mailboxAt(store, address).id;
}
