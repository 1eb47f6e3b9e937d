/**
 * After each step: what is listed, who receives, who can read and who can send, each as the product does it and as the
 * model says.
 */

import type { Row } from '../../src/admin/command.ts';
import type { LoginResult } from '../../src/directory/login/login-result.ts';
import { accountIdOf } from '../../src/jmap/core/protocol.ts';
import { findSenders } from '../../src/jmap/submission/senders.ts';
import { MAX_UID } from '../../src/mail/limits.ts';
import type { Account } from '../../src/mailbox/account/account.ts';
import { emailIdOf } from '../../src/mailbox/account/object-ids.ts';
import type { StorageGroup } from '../../src/store/storage-group.ts';
import {
  EVERYONE,
  hasReaders,
  holds,
  keepsMail,
  type Model,
  mayOpen,
  mayReadInbox,
  type Recipient,
  reachedFrom,
} from './model.ts';
import { checkCalendars } from './operations/calendars.ts';
import { checkSenderLists } from './operations/sender-lists.ts';
import { checkWebSessions } from './operations/sign-in.ts';
import { checkUploads } from './operations/uploads.ts';
import { checkCustomers } from './policy/customer-operations.ts';
import { checkPolicy } from './policy/probes.ts';
import { Mismatch, type Scene } from './scene.ts';
import { FRIEND, STRANGER } from './world/names.ts';

/** Whether it is worth trying that `user` opens, or sends as, `on`. */
type Suspects = (user: Recipient, on: Recipient) => boolean;

const MAX_MESSAGES = 10_000;
const subjectsByBody = new WeakMap<StorageGroup, Map<string, string | undefined>>();

/** `isThorough`: every user is tried on every mailbox. Otherwise only those near a grant are, which is much faster. */
export async function checkAll(scene: Scene, isThorough: boolean): Promise<void> {
  const { world, model } = scene;
  const suspects = isThorough ? () => true : nearGrants(model.grants);
  await checkListings(scene);
  if (model.policy.isUsed) await checkCustomers(scene);
  checkSenderLists(scene);
  checkUploads(scene);
  if (isThorough) await checkMembers(scene);
  await world.finish(Promise.all([checkLogins(scene), checkWebSessions(scene), checkReading(scene, suspects)]));
  await world.finish(checkJmapReading(scene, suspects));
  await world.finish(checkImapReading(scene, suspects));
  await world.finish(checkCalendars(scene, isThorough ? suspects : nearGrants([...model.grants, ...model.shares])));
  if (model.queued === undefined) {
    // Under a policy each message takes several rounds, and the probes already go wherever something has changed.
    const sendsToAll = isThorough || !model.policy.isUsed;
    await world.finish(Promise.all([checkSending(scene, suspects), sendsToAll && sendToAll(scene)]));
    await world.deliverNewMail();
  }
  checkInboxes(scene);
  checkSentCopies(scene);
  checkUnclaimed(scene);
  checkHolds(scene);
  checkErasures(scene);
  await checkPolicy(scene, isThorough);
}

/** The parties of each grant, and all who have ever shared an address with them. */
function nearGrants(grants: Model['grants']): Suspects {
  const isNear = (one: Recipient, other: Recipient) => !one.everAddresses.isDisjointFrom(other.everAddresses);
  return (user, on) =>
    grants.some(
      (grant) =>
        (grant.user === EVERYONE || grant.user.kind === 'group' || isNear(grant.user, user)) && isNear(grant.on, on),
    );
}

function usedAddresses({ recipients }: Model): readonly string[] {
  return [...new Set(recipients.flatMap(({ everAddresses }) => [...everAddresses]))];
}

function compare(rule: Mismatch['rule'], what: string, found: readonly string[], expected: readonly string[]): void {
  const surplus = found.filter((each, index) => !expected.includes(each) || found.indexOf(each) < index);
  const missing = expected.filter((each) => !found.includes(each));
  const faults = [...surplus.map((each) => `must not have ${each}`), ...missing.map((each) => `lacks ${each}`)];
  if (faults.length > 0) throw new Mismatch(rule, `${what} ${faults.join(', and ')}`);
}

// ── what is listed ─────────────────────────────────────────────────────────────────────────────────────────────────

async function checkListings(scene: Scene): Promise<void> {
  const { model } = scene;
  const live = [...(await scene.list('Get-Mailbox')), ...(await scene.list('Get-DistributionGroup'))];
  const names = live.flatMap((row) => [scene.labelOf(row['Guid']), ...(row['EmailAddresses'] as string[])]);
  const shared = names.find((name, index) => names.indexOf(name) < index);
  if (shared !== undefined) throw new Mismatch('unique', `Two live recipients share ${shared}`);
  const listed = live.map((row) => describeRow(scene, row));
  compare('listing', 'The list of recipients', listed, model.live.map(describe));
  const removed = await scene.list('Get-Mailbox', { SoftDeletedMailbox: true });
  const found = removed.map((row) => `${scene.labelOf(row['Guid'])} in ${storageGroupOf(row)}`);
  const expected = model.removedMailboxes.map(({ label, storageGroup }) => `${label} in ${storageGroup}`);
  compare('listing', 'The list of deleted users', found, expected);
}

/** Members are listed under their present addresses, and removed ones are not listed. */
async function checkMembers(scene: Scene): Promise<void> {
  for (const { label, address, members } of scene.model.live.filter(({ kind }) => kind === 'group')) {
    const rows = await scene.list('Get-DistributionGroupMember', { Identity: address });
    const expected = [...members].filter(({ isLive }) => isLive).map((each) => each.address);
    compare(
      'listing',
      `The member list of ${label}`,
      rows.map((row) => String(row['PrimarySmtpAddress'])),
      expected,
    );
  }
}

export function storageGroupOf(row: Row | undefined): string {
  return String(row?.['StorageGroup']).split('\\').at(-1) ?? '';
}

function describe(recipient: Recipient): string {
  const { label, address, addresses, displayName, storageGroup, isShared, lockedBy, messageLimit } = recipient;
  const isOnHold = recipient.heldMail !== undefined;
  const names = [label, address, addresses.toSorted(), displayName, storageGroup];
  return JSON.stringify([...names, { isShared, isLocked: lockedBy !== undefined, messageLimit, isOnHold }]);
}

function describeRow(scene: Scene, row: Row): string {
  const addresses = (row['EmailAddresses'] as string[]).toSorted();
  const names = [
    scene.labelOf(row['Guid']),
    row['PrimarySmtpAddress'],
    addresses,
    row['DisplayName'],
    storageGroupOf(row),
  ];
  const isShared = row['RecipientTypeDetails'] === 'SharedMailbox';
  const isOnHold = row['LitigationHoldEnabled'] === true;
  const messageLimit = Number(row['MessageLimit']) || undefined;
  return JSON.stringify([...names, { isShared, isLocked: row['AccountDisabled'] === true, messageLimit, isOnHold }]);
}

// ── who can read ───────────────────────────────────────────────────────────────────────────────────────────────────

/** Each password that a mailbox has ever had, with each address that it has ever had. */
async function checkLogins(scene: Scene): Promise<void> {
  const attempts = scene.model.recipients.flatMap((user) =>
    [...user.everAddresses].flatMap((address) =>
      [...user.everPasswords].map((password) => {
        const isRight =
          user.workingPassword !== undefined && [user.workingPassword, ...user.appPasswords].includes(password);
        return checkLogin(scene, address, password, isRight && user.addresses.includes(address) ? user : undefined);
      }),
    ),
  );
  await Promise.all(attempts);
}

async function checkLogin(scene: Scene, name: string, password: string, expected: Recipient | undefined) {
  const login = await scene.world.frontEnd.logIn(name, password);
  const account = scene.world.accountOf(login);
  const opened = account && ownerOf(scene, account, account.mailboxId);
  if (expected !== undefined && opened === expected.label) checkProtocols(scene, name, login, expected);
  if (opened === expected?.label) return account;
  throw new Mismatch(
    'reads',
    `${name} with ${password} opens ${opened ?? 'nothing'}, not ${expected?.label ?? 'nothing'}`,
  );
}

/** A delegate needs the protocol on both mailboxes, except SMTP. */
function checkProtocols({ world, model }: Scene, name: string, login: LoginResult, opened: Recipient): void {
  const user = model.ownerOf(name.split('/')[0] ?? '');
  const tried = [...new Set(model.recipients.flatMap(({ protocols }) => [...protocols.keys()]))];
  const found = tried.filter((protocol) => world.frontEnd.admits(login, protocol));
  const expected = tried.filter((protocol) =>
    (protocol === 'SMTP' ? [user] : [user, opened]).every((each) => each?.protocols.get(protocol) !== false),
  );
  compare('reads', `The list of protocols that admit ${name}`, found, expected);
}

function ownerOf(scene: Scene, account: Account, mailboxId: number): string {
  return scene.labelOf(account.store.mailboxById(mailboxId)?.guid);
}

/** A combined login name opens the mailbox, for writing only with full access. */
async function checkReading(scene: Scene, isSuspect: Suspects): Promise<void> {
  const { model } = scene;
  const attempts = model.mailboxes.flatMap((user) => {
    const { address, workingPassword: password } = user;
    if (password === undefined) return [];
    const others = model.mailboxes.filter((each) => each !== user && isSuspect(user, each));
    return others.map(async (on) => {
      const name = `${address}/${on.address}`;
      const account = await checkLogin(scene, name, password, mayOpen(model, user, on) ? on : undefined);
      const inbox = account?.findFolder('INBOX', 'r');
      if (inbox !== undefined && account?.rightsIn(inbox).includes('i') !== holds(on.delegates, user))
        throw new Mismatch('reads', `${name} has the rights ${account?.rightsIn(inbox)}`);
    });
  });
  await Promise.all(attempts);
}

/** Her own IMAP session lists and opens the inboxes that she may read, wherever they are. */
async function checkImapReading(scene: Scene, isSuspect: Suspects): Promise<void> {
  const { model } = scene;
  const attempts = model.mailboxes.map(async (user) => {
    const others = model.mailboxes.filter((on) => on !== user && isSuspect(user, on) && model.grants.length > 0);
    if (user.workingPassword === undefined || others.length === 0) return;
    const inboxOf = ({ address }: Recipient): string => `"Other Users/${address}/INBOX"`;
    const expected = others.filter((on) => mayReadInbox(model, user, on)).map(inboxOf);
    const session = await scene.imap.logIn(user.address);
    const { untagged } = await session.ask('LIST "" *');
    const listed = untagged.flatMap(({ line }) => /"Other Users\/[^/]*\/INBOX"$/.exec(line)?.[0] ?? []);
    const opened: string[] = [];
    for (const inbox of others.map(inboxOf))
      if ((await session.ask(`EXAMINE ${inbox}`)).status === 'OK') opened.push(inbox);
    session.close('done');
    compare('reads', `The folder list of ${user.label}`, listed, expected);
    compare('reads', `The list of folders that ${user.label} can open`, opened, expected);
  });
  await Promise.all(attempts);
}

/** The session lists the mailboxes that the user may read, and the ids of all others give nothing. */
async function checkJmapReading(scene: Scene, isSuspect: Suspects): Promise<void> {
  const { mailboxes } = scene.model;
  const hasJmap = ({ protocols }: Recipient): boolean => protocols.get('JMAP') !== false;
  const attempts = mailboxes.filter(hasJmap).map(async (user) => {
    const { guid, address, label } = user;
    const others = mailboxes.filter((each) => each !== user && isSuspect(user, each));
    if (user.workingPassword === undefined || others.length === 0) return;
    const readable = others.filter((on) => hasJmap(on) && mayReadInbox(scene.model, user, on));
    const expected = [user, ...readable].map((each) => each.address);
    compare('reads', `The JMAP session of ${label}`, await scene.jmap.accountNames({ guid, address }), expected);
    for (const on of others) {
      const ids = firstEmailIds(scene, on);
      const args = { accountId: accountIdOf(on), ids, properties: [] };
      const { type, list } = await scene.jmap.send({ guid, address }, 'Email/get', args);
      const found = list?.map(({ id }: { id: string }) => id) ?? [type];
      compare(
        'reads',
        `Email/get of ${label} in ${on.label}`,
        found,
        readable.includes(on) ? ids : ['accountNotFound'],
      );
    }
  });
  await Promise.all(attempts);
}

/** Of the oldest message in the inbox, if it has any. */
function firstEmailIds({ world }: Scene, { storageGroup, address }: Recipient): string[] {
  const { store } = world.cluster.hosted(storageGroup);
  const inbox = store.folderByName(store.mailboxByAddress(address)?.id ?? 0, 'INBOX');
  return store.messages(inbox?.id ?? 0, 1, MAX_UID, 1).map(({ bodyId }) => emailIdOf(store, bodyId));
}

// ── who can send ───────────────────────────────────────────────────────────────────────────────────────────────────

async function checkSending({ world, model }: Scene, isSuspect: Suspects): Promise<void> {
  const attempts = model.mailboxes.map(async (user) => {
    if (user.workingPassword === undefined) return;
    const client = world.frontEnd.connect('submission');
    await client.logIn(user.address, user.workingPassword);
    const owners = model.recipients.filter((each) => each === user || isSuspect(user, each));
    const found: string[] = [];
    for (const address of new Set(owners.flatMap(({ everAddresses }) => [...everAddresses])))
      if (await client.from(address)) found.push(address);
    const permitted = model.live.filter(
      (each) => each === user || holds(each.senders, user) || holds(each.representatives, user),
    );
    const expected = permitted.flatMap((each) => each.addresses);
    compare('sends', `The list of addresses that ${user.label} can send from`, found, expected);
    const { senders } = await findSenders(world.cluster.finders, user.guid);
    const identities = new Set(senders.flatMap(({ address, others }) => [address, ...others]));
    // An LDAP alias is offered only once a hub has recorded it.
    for (const { directoryAlias = '' } of permitted) identities.delete(directoryAlias);
    compare('sends', `The list of JMAP identities of ${user.label}`, [...identities], expected);
  });
  await Promise.all(attempts);
}

// ── who receives ───────────────────────────────────────────────────────────────────────────────────────────────────

/** One message to each address that has ever had an owner. `mayDefer`: the hub need not accept it now. */
export async function sendToAll(scene: Scene, mayDefer = false): Promise<void> {
  const attempts = usedAddresses(scene.model).map(async (address) => {
    const to = scene.model.ownerOf(address);
    const subject = await scene.sendTo(address);
    const isWanted = to !== undefined && hasReaders(to);
    if (subject === undefined && isWanted && !mayDefer) throw new Mismatch('receives', `Mail to ${address} is refused`);
    if (subject === undefined) return;
    if (to === undefined) throw new Mismatch('receives', `Mail to ${address} is accepted, which nobody has`);
    scene.model.deliver({ subject, to });
    const keepers = reachedFrom(to).filter(keepsMail);
    if (keepers.every((each) => scene.model.mayBounce(each))) scene.model.unclaimed.push(subject);
  });
  await Promise.all(attempts);
}

function checkInboxes({ world, model }: Scene): void {
  for (const { subject, to } of model.undeliverable) for (const each of reachedFrom(to)) each.allowedMail.add(subject);
  for (const mailbox of model.mailboxes)
    checkMail(mailbox, subjectsIn(world.cluster.hosted(mailbox.storageGroup).store, mailbox.address));
  // Each storage group sends its own copy to an external address.
  checkMail(model.friend, [...new Set(world.frontEnd.left.get(FRIEND)?.flatMap((bytes) => subjectOf(bytes) ?? []))]);
}

function checkSentCopies({ world, model }: Scene): void {
  for (const { label, address, storageGroup, sentCopies } of model.mailboxes) {
    const { store } = world.cluster.hosted(storageGroup);
    const sent = store.folderByName(store.mailboxByAddress(address)?.id ?? 0, 'Sent');
    const rows = store.messages(sent?.id ?? 0, 1, MAX_UID, MAX_MESSAGES);
    const found = rows.flatMap(({ bodyId }) => subjectOf(store.body(bodyId)) ?? []);
    compare('sends', `The Sent folder of ${label}`, found, [...sentCopies]);
  }
}

function checkUnclaimed({ world, model }: Scene): void {
  const unseen = model.unclaimed.splice(0).filter((subject) => !model.mailboxes.some(({ mail }) => mail.has(subject)));
  const bounces = world.frontEnd.left.get(STRANGER) ?? [];
  const lost = unseen.find(
    (subject) => bounces.findLast((each) => subjectOf(each) === bounceOf(subject)) === undefined,
  );
  if (lost !== undefined) throw new Mismatch('receives', `${lost} was accepted, and has neither arrived nor bounced`);
}

/** What it was allowed to get, and has got, must stay from then on. */
function checkMail({ label, mail, allowedMail }: Recipient, found: readonly string[]): void {
  for (const subject of found) if (allowedMail.has(subject)) mail.add(subject);
  if (found.length !== mail.size || new Set(found).intersection(mail).size !== mail.size)
    compare('receives', `The inbox of ${label}`, found, [...mail]);
}

export function subjectsIn(store: StorageGroup, address: string, read = subjectOf): readonly string[] {
  const known = subjectsByBody.get(store) ?? new Map<string, string | undefined>();
  subjectsByBody.set(store, known);
  const inbox = store.folderByName(store.mailboxByAddress(address)?.id ?? 0, 'INBOX');
  return store.messages(inbox?.id ?? 0, 1, MAX_UID, MAX_MESSAGES).flatMap(({ bodyId }) => {
    const key = `${read.name} ${bodyId}`;
    if (!known.has(key)) known.set(key, read(store.body(bodyId)));
    return known.get(key) ?? [];
  });
}

/** Undefined for mail that no step has sent, such as a notice to the owner. */
export function subjectOf(message: Buffer): string | undefined {
  const text = message.toString('latin1');
  const subject = /^Subject: (?:\[\w+\]\s+)*(mail-\S+)/m.exec(text)?.[1];
  return subject !== undefined && text.includes('multipart/report') ? bounceOf(subject) : subject;
}

export function bounceOf(subject: string): string {
  return `the bounce of ${subject}`;
}

// ── what is kept and what is erased ────────────────────────────────────────────────────────────────────────────────

function checkHolds({ world, model }: Scene): void {
  for (const { label, guid, storageGroup, heldMail } of model.mailboxes) {
    if (heldMail === undefined) continue;
    const { store } = world.cluster.hosted(storageGroup);
    const items = store.deletedItems.list(store.recipients.withGuid(guid)?.id ?? 0, MAX_MESSAGES);
    const [lost] = heldMail.difference(new Set(items.map(({ bodyId }) => subjectOf(store.body(bodyId)))));
    if (lost !== undefined) throw new Mismatch('hold', `${label} is on hold, and has lost ${lost}`);
  }
}

/** A storage group that has only purged the mailbox still has its bytes, and would not wipe them. */
function checkErasures({ world, model }: Scene): void {
  for (const { label, guid } of model.recipients.filter(({ isErased }) => isErased)) {
    const left = world.groups.find(
      ({ store }) =>
        store.recipients.sending.find(guid) !== undefined ||
        /purged|rights/.test(store.deletedItems.erasure.presenceOf(guid)),
    );
    if (left !== undefined) throw new Mismatch('erasure', `${label} is erased, and ${left.name} still has its data`);
  }
}
