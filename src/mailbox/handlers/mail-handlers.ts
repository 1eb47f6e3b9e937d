/** Handles the requests of hubs and front ends (copy-api/mailflow/mail-methods.ts). */

import { sha256 } from '../../base/checksum.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { handler, type ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { isRehashOf } from '../../directory/login/imported-credential.ts';
import { BEFORE_KEYS, joinCredential, splitCredential } from '../../directory/login/login-keys.ts';
import { EVERYONE_GUID } from '../../mail/share-levels.ts';
import { disabledProtocolsOf } from '../../settings/protocol-settings.ts';
import type { Mailbox } from '../../store/mail-types.ts';
import { type CopyHandler, type CopyStore, committed, type Served } from '../committed.ts';
import { admitRenamed } from './domain-limit-handlers.ts';
import { isProviderOnly, liveSessions, needsSecondFactor } from './sign-in/sign-in-state.ts';

export const mailHandlers: readonly CopyHandler[] = [
  committed(mailMethods.resolve, (store, { addresses }) => ({
    known: addresses.map((address) => mailboxNamed(store, address) !== undefined),
  })),
  committed(mailMethods.confirmAddresses, ({ recipients }) => ({ isWhole: !recipients.expectsAny() })),
  // A login waits for the changes of its own mailbox only.
  handler(mailMethods.credential, async ({ address, userGuid }, { store }: Served) => {
    const mailbox = mailboxNamed(store, address);
    const found = mailbox === undefined ? null : credentialOf(store, mailbox, userGuid);
    await store.settled(mailbox?.id);
    return { found };
  }),
  committed(mailMethods.loginKeys, ({ recipients }) => ({
    isComplete: !recipients.all.hasPasswordWithout(BEFORE_KEYS),
  })),
  committed(mailMethods.setLoginKeys, async (store, { address, phc, keys }) => {
    const mailbox = store.mailboxByAddress(address);
    // If the password has changed meanwhile, these keys belong to the old one.
    if (mailbox?.credential && splitCredential(mailbox.credential).phc === phc)
      await store.setCredential(mailbox.id, joinCredential({ phc, keys: keys ?? undefined }));
  }),
  committed(mailMethods.rehash, async (store, { address, phc }) => {
    const mailbox = store.mailboxByAddress(address);
    // Without a source, the change sends the owner no notice.
    if (mailbox !== undefined && isRehashOf(mailbox.credential, phc)) await store.setCredential(mailbox.id, phc);
  }),
  committed(mailMethods.accounts, (store, { mailboxIds, userGuids = [] }) => {
    const { recipients } = store;
    const members = userGuids.flatMap((guid, index) =>
      guid && recipients.isGroup(mailboxIds[index] ?? 0) ? guid : [],
    );
    const parents = members.length === 0 ? [] : recipients.references.parents(members);
    const accounts = mailboxIds.map((id, index) => {
      const userGuid = userGuids[index];
      return typeof userGuid === 'string' ? openToDelegate(store, id, userGuid, parents) : openAccount(store, id);
    });
    return { version: recipients.accountsVersion(), accounts };
  }),
  committed(mailMethods.changedAccounts, ({ recipients }, { sinceVersion }) => ({
    version: recipients.accountsVersion(),
    mailboxIds: recipients.accountsChangedSince(sinceVersion) ?? null,
  })),
  committed(mailMethods.holders, (store, { identity, addresses }) => ({
    isKept: true,
    own: (identity === null ? undefined : store.recipients.identities.addressOf(identity)) ?? null,
    holders: addresses.flatMap((each) => holderOf(store, each)),
  })),
  committed(mailMethods.setDirectoryAliases, ({ recipients }, { address, aliases }) =>
    recipients.directoryAliases.set(address, aliases),
  ),
  committed(mailMethods.aliasedMailboxes, ({ recipients: { directoryAliases } }, { afterId }) =>
    directoryAliases
      .after(afterId, directoryLimits.usersAtOnce)
      .map(({ id, address }) => ({ id, address, aliases: directoryAliases.of(id) })),
  ),
  committed(mailMethods.changeIdentity, async (store, { change, address, identity, room }) => {
    const { identities } = store.recipients;
    const renamed = room && store.mailboxByAddress(identities.addressOf(identity) ?? '');
    await admitRenamed(store, renamed, { address, room }, () => identities[change](address, identity));
  }),
  committed(mailMethods.unboundMailboxes, async ({ recipients: { identities } }, { afterId }) => ({
    mailboxes: await identities.unbound(afterId, directoryLimits.usersAtOnce),
  })),
];

function holderOf(store: CopyStore, address: string) {
  const { identities, directoryAliases } = store.recipients;
  const [holder, mailbox] = [identities.holderOf(address), store.mailboxByAddress(address)];
  const aliases = mailbox && directoryAliases.of(mailbox.id);
  return holder === undefined ? [] : { ...holder, ...(aliases && { aliases }) };
}

/** Yields many times. A client that applies the changes pushed meanwhile ends up with the current list. */
export async function listAddresses({ recipients }: CopyStore, known: { readonly digest: string }) {
  const addresses: string[] = [];
  for await (const { mailboxes } of recipients.all.byId(0, directoryLimits.namesATurn))
    for (const mailbox of mailboxes) addresses.push(...recipients.listEntries(mailbox));
  const digest = digestOf(addresses);
  return { digest, addresses: digest === known.digest ? null : addresses };
}

function credentialOf(store: CopyStore, mailbox: Mailbox, userGuid: string | undefined) {
  const { recipients, settings } = store;
  const { id, guid, address, credential } = mailbox;
  const { generation, lockedMs } = recipients.account(id);
  const others = recipients.addressesOf(id);
  const access = {
    guid,
    isShared: recipients.access.isShared(id),
    appPasswords: recipients.access.validAppPasswords(id).map(({ name, hash }) => ({ name, hash })),
    isOpen: userGuid !== undefined && recipients.access.isDelegate(id, userGuid),
    ...(userGuid !== undefined && hasHolders(store, id) && { hasHolders: true }),
    generation,
    ...protocolsField(settings, id),
    ...(needsSecondFactor(store, id) && { needsSecondFactor: true }),
    ...(isProviderOnly(store, mailbox) && { isProviderOnly: true }),
  };
  return {
    mailboxId: id,
    address,
    phc: credential,
    ...(lockedMs !== null && { isLocked: true }),
    ...(others.length > 0 && { others }),
    access,
  };
}

function hasHolders({ recipients: { access } }: CopyStore, mailboxId: number): boolean {
  return access.readers(mailboxId).length > 0 || access.isDelegate(mailboxId, EVERYONE_GUID);
}

function protocolsField(settings: CopyStore['settings'], mailboxId: number) {
  const disabledProtocols = disabledProtocolsOf(settings.of(mailboxId));
  return disabledProtocols.length > 0 && { disabledProtocols };
}

type Parents = ReturnType<CopyStore['recipients']['references']['parents']>;
type OpenAccount = ResponseOf<typeof mailMethods.accounts>['accounts'][number];

/** The owner's password and lock do not affect a delegate: the mailbox of a former user is locked. */
function openToDelegate(store: CopyStore, mailboxId: number, userGuid: string, parents: Parents): OpenAccount {
  const mailbox = store.mailboxById(mailboxId);
  const { recipients } = store;
  const isOpen = recipients.isGroup(mailboxId)
    ? parents.some(({ member, group }) => member === userGuid && group.id === mailboxId)
    : recipients.access.isDelegate(mailboxId, userGuid);
  if (mailbox === undefined || !(isOpen || recipients.access.readers(mailboxId).includes(userGuid))) return null;
  const protocols = protocolsField(store.settings, mailboxId);
  return { guid: mailbox.guid, phc: null, generation: 0, ...protocols, ...(!isOpen && { isReadOnly: true }) };
}

/** Null if the mailbox allows no login: it is missing, locked or shared. */
export function openAccount(store: CopyStore, mailboxId: number): OpenAccount {
  const mailbox = store.mailboxById(mailboxId);
  const { generation, lockedMs } = store.recipients.account(mailboxId);
  if (mailbox === undefined || lockedMs !== null || store.recipients.access.isShared(mailboxId)) return null;
  // Omit the SCRAM keys, which a login may add without a change of password.
  const phc = mailbox.credential === null ? null : splitCredential(mailbox.credential).phc;
  const appPasswords = store.recipients.access.validAppPasswords(mailboxId).map(({ hash }) => hash);
  const webSessions = liveSessions(store, mailbox).map(({ hash }) => hash);
  return {
    guid: mailbox.guid,
    phc,
    generation,
    appPasswords,
    ...protocolsField(store.settings, mailboxId),
    ...(needsSecondFactor(store, mailboxId) && { needsSecondFactor: true }),
    ...(webSessions.length > 0 && { webSessions }),
  };
}

/** Problem('Busy') for a mailbox that is being moved here, which must not be reported as unknown. */
export function mailboxNamed(store: CopyStore, address: string): Mailbox | undefined {
  const mailbox = store.mailboxByAddress(address);
  if (mailbox !== undefined || !store.recipients.isExpected(address)) return mailbox;
  throw temporaryProblem('Busy', `Cannot look up ${address}: the mailbox is being moved here.`);
}

/** The list's order follows from the log, so its digest is the same on every copy. */
function digestOf(addresses: readonly string[]): string {
  return sha256(Buffer.from(addresses.join('\n'))).toString('base64url');
}
