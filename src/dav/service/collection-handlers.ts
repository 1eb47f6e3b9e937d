/** Handles the requests that list, create, change and share calendars and address books. */

import { Problem } from '../../base/problem.ts';
import { contactLimits } from '../../contacts/limits.ts';
import { displayNameOf } from '../../mail/collection-names.ts';
import { EVERYONE_GUID, levelOfRights, SHARE_RIGHTS } from '../../mail/share-levels.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import { EMPTY_TOKEN } from '../../store/collections/sync-state.ts';
import { davLimits } from '../limits.ts';
import type { ListedCollection } from '../protocol.ts';
import type { Handlers } from './context.ts';
import {
  asWriter,
  checkExpected,
  isDefault,
  isSameCustomer,
  MailboxContext,
  notPermitted,
  type OpenCollection,
  openMailbox,
  principalOf,
} from './context.ts';
import { tokenFor } from './object-view.ts';
import { personalProperties } from './personal-objects.ts';

export const collectionHandlers = {
  principal(served, { user, address }) {
    const mailbox =
      served.store.mailboxByAddress(address) ?? served.store.recipients.directoryAliases.ownersOf(address)[0];
    return mailbox && isSameCustomer(served, user.address, mailbox.address) ? principalOf(served.store, mailbox) : null;
  },

  async home(served, request) {
    const context = openMailbox(served, request);
    if (context.role === 'stranger')
      throw new Problem('MailboxNotFound', 'Cannot open the mailbox: it does not exist, or you have no access to it.');
    const home = { principal: context.owner, collections: listed(context) };
    if (context.role !== 'owner') return home;
    const { usedBytes, storageBytes } = served.store.settings.quota(context.mailbox.id);
    const availableBytes = storageBytes === UNLIMITED ? null : Math.max(0, storageBytes - usedBytes);
    const personal = request.personal && (await personalProperties(context, request.personal));
    return { ...home, quota: { usedBytes, availableBytes }, personal };
  },

  async shared(served, { user }) {
    const { store } = served;
    const ownerIds = [user.guid, ...(user.groups?.guids ?? []), EVERYONE_GUID].flatMap((guid) => [
      ...store.collections.grantedTo(guid).map(({ folder }) => folder.mailboxId),
      ...store.recipients.access.openTo(guid),
      ...store.recipients.access.readableBy(guid),
    ]);
    const found: ListedCollection[] = [];
    for (const id of new Set(ownerIds)) {
      const mailbox = store.mailboxById(id);
      if (mailbox === undefined || mailbox.guid === user.guid || found.length >= davLimits.sharedCollections) continue;
      const context = new MailboxContext(served, user, mailbox);
      found.push(...listed(context));
      await context.slice.step();
    }
    return found;
  },

  async createCollection(served, { collection, properties, isRetry, ...access }) {
    const context = openMailbox(served, access);
    if (!context.isManager || collection.kind === 'scheduling') throw notPermitted();
    await served.writers.run(context.mailbox.id, async () => {
      const existing = context.find(collection);
      if (existing === undefined) await served.store.collections.create(context.mailbox.id, collection, properties);
      else if (!isRetry || isDefault(collection))
        throw new Problem('CollectionExists', 'Cannot create the collection: it exists. Choose another name.');
      // A crash or failover may have ended the first attempt between creating the folder and setting its properties.
      else if (Object.keys(existing.properties).length === 0)
        await served.store.collections.setProperties(await context.folderOf(existing), properties);
    });
  },

  changeCollection: (served, request) =>
    asWriter(served, request, async (context) => {
      const collection = context.open(request.collection, 'manage');
      checkExpected(visibleProperties(collection), request.expected);
      await served.store.collections.setProperties(await context.folderOf(collection), request.properties);
    }),

  shares(served, request) {
    const { folder } = openMailbox(served, request).open(request.collection, 'manage');
    const grants = folder === undefined ? [] : served.store.collections.grants(folder);
    return grants.map(({ guid, address, rights }) => ({ guid, address, level: levelOfRights(rights) }));
  },

  async share(served, { grantee: { guid, address, level }, ...target }) {
    const context = openMailbox(served, target);
    const collection = context.open(target.collection, 'manage');
    const refuse = (state: string): never => {
      throw new Problem('ShareInvalid', `Cannot share with ${address}: ${state}.`);
    };
    if (level !== null) {
      if (collection.kind === 'scheduling') throw notPermitted();
      if (collection.kind === 'addressBook' && level === 'freeBusy') refuse('an address book has no free/busy time');
      if (guid === context.mailbox.guid) refuse('that is the owner. Name another user');
      if (guid !== EVERYONE_GUID && !isSameCustomer(served, context.mailbox.address, address))
        refuse('there is no such user. Check the address');
    }
    const grant = { guid, address: level === null ? '' : address, rights: level === null ? '' : SHARE_RIGHTS[level] };
    await served.store.collections.grant(await context.folderOf(collection), grant);
  },
} satisfies Partial<Handlers>;

function listed(context: MailboxContext): ListedCollection[] {
  return context.collections().map((collection) => {
    const { kind, name, folder, access } = collection;
    const syncToken = tokenFor(collection, folder ? context.store.collections.syncToken(folder) : EMPTY_TOKEN);
    return {
      kind,
      name,
      owner: context.owner,
      properties: visibleProperties(collection),
      access,
      privateEvents: collection.masked === 'none' ? 'see' : context.role === 'delegate' ? 'create' : 'none',
      syncToken,
      cardBytes: kind === 'addressBook' ? contactLimits.cardBytes : undefined,
    };
  });
}

function visibleProperties(collection: OpenCollection): ListedCollection['properties'] {
  const { properties, access, alarms } = collection;
  // Apple's Calendar would add the owner's default alarms to every event.
  const shown = Object.entries(properties).filter(
    ([key]) => !alarms?.user || !/\}(default-alarm-|calendar-alarm$)/.test(key),
  );
  const all = { displayName: displayNameOf(collection, undefined), ...Object.fromEntries(shown) };
  if (access !== 'freeBusy') return all;
  return Object.fromEntries(
    Object.entries(all).filter(([key]) => ['displayName', 'colour', 'components'].includes(key)),
  );
}
