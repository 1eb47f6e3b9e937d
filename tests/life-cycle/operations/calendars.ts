/** Events and contacts survive whatever mail survives, and a calendar is seen and written only as it is shared. */
import { runToEnd } from '../../../src/base/async/turns.ts';
import { isProblem } from '../../../src/base/problem.ts';
import { SHARE_LEVELS, type ShareLevel } from '../../../src/dav/protocol.ts';
import { cardText, eventText } from '../../../src/dav/testing/dav-world.ts';
import { DEFAULT_ADDRESS_BOOK, DEFAULT_CALENDAR } from '../../../src/mail/collection-names.ts';
import { SHARE_ROLES } from '../../../src/mail/share-levels.ts';
import { holds, type Model, mayOpen, type Recipient } from '../model.ts';
import { Mismatch, type Scene } from '../scene.ts';
import { anyMailbox, onMailbox } from './account.ts';

/** An object's name tells what it is, and is its UID and its summary too. */
const collectionOf = (name: string) => (name.startsWith('card') ? DEFAULT_ADDRESS_BOOK : DEFAULT_CALENDAR);
const isPrivate = (name: string): boolean => name.startsWith('private');

function textOf(name: string): string {
  if (name.startsWith('card')) return cardText(name, name);
  return eventText(name, `SUMMARY:${name}`, ...(isPrivate(name) ? ['CLASS:PRIVATE'] : []));
}

const accessOf = ({ guid, address }: Recipient, on: Recipient) => ({ user: { guid, address }, owner: on.guid });

async function write(scene: Scene, mailbox: Recipient, serial: number): Promise<void> {
  scene.transcript.push(`${mailbox.address} stores an event, a private event and a contact`);
  for (const name of ['event', 'private', 'card'].map((kind) => `${kind}-${serial}`)) {
    const request = { ...accessOf(mailbox, mailbox), collection: collectionOf(name), name, text: textOf(name) };
    await scene.world.finish(scene.world.dav.call('put', request));
    mailbox.objects.add(name);
  }
}

/** A mailbox that has objects loses them, so that a restore has something to do. */
export const changeObjects = onMailbox(3, anyMailbox, (dice) => {
  const serial = dice.serial();
  return async (scene, _names, mailbox) => {
    if (mailbox === undefined) return;
    if (mailbox.objects.size === 0) return await write(scene, mailbox, serial);
    scene.transcript.push(`${mailbox.address} deletes all events and contacts`);
    for (const name of mailbox.objects) {
      const request = { ...accessOf(mailbox, mailbox), collection: collectionOf(name), name };
      await scene.world.finish(scene.world.dav.call('remove', request));
    }
    mailbox.objects.clear();
  };
});

export const shareCalendar = onMailbox(5, anyMailbox, (dice, model, subject) => {
  const [User, level, serial] = [dice.other(subject, model.live), dice.oneOf(SHARE_LEVELS), dice.serial()];
  return async (scene, { caller, Identity }, mailbox) => {
    const user = scene.model.find(caller, User);
    const succeeds =
      mailbox?.isFrozenFor(caller) === false &&
      user !== undefined &&
      scene.model.policy.isSameCustomer(user.domain, mailbox.domain) &&
      user !== mailbox &&
      !user.isShared;
    if (succeeds && mailbox.objects.size === 0) await write(scene, mailbox, serial);
    const parameters = { Identity: `${Identity}:\\Calendar`, User, AccessRights: SHARE_ROLES[level] };
    await scene.run(caller, 'Add-MailboxFolderPermission', parameters, succeeds);
    if (!succeeds) return;
    mailbox.sharees.set(user, level);
    scene.model.shares.push({ user, on: mailbox });
  };
});

export const endShare = onMailbox(
  2,
  ({ mailboxes }) => mailboxes.filter(({ sharees }) => sharees.size > 0),
  (dice, model, subject) => {
    const sharees = model.find(subject.caller, subject.Identity)?.sharees;
    const User = dice.other(
      subject,
      model.live.filter((each) => sharees?.has(each)),
    );
    return async (scene, { caller, Identity }, mailbox) => {
      const user = scene.model.find(caller, User);
      // A removed grantee is still listed, by its GUID.
      if (user === undefined && User.startsWith('#')) return;
      const succeeds = user !== undefined && mailbox?.sharees.has(user) === true;
      await scene.run(caller, 'Remove-MailboxFolderPermission', { Identity: `${Identity}:/Calendar`, User }, succeeds);
      if (succeeds) mailbox.sharees.delete(user);
    };
  },
);

/** Every owner has the objects, byte for byte. `isSuspect`: whether it is worth trying a user on a mailbox. */
export async function checkCalendars(scene: Scene, isSuspect: (user: Recipient, on: Recipient) => boolean) {
  const { mailboxes } = scene.model;
  for (const on of mailboxes) checkObjects(scene, on);
  const attempts = mailboxes.flatMap((on) => {
    const users = on.objects.size === 0 ? [] : mailboxes.filter((user) => user !== on && isSuspect(user, on));
    return users.map((user) => checkAccess(scene, user, on));
  });
  await Promise.all(attempts);
}

function checkObjects({ world }: Scene, { storageGroup, guid, label, objects }: Recipient): void {
  const { collections, recipients } = world.cluster.hosted(storageGroup).store;
  const found = collections.of(recipients.withGuid(guid)?.id ?? 0).flatMap(({ folder }) => {
    const index = runToEnd(collections.index(folder));
    return [...index.entries()].map((entry) =>
      index.text(entry) === textOf(entry.name) ? entry.name : 'a changed one',
    );
  });
  const [has, needs] = [found.sort().join(), [...objects].sort().join()];
  if (has !== needs) throw new Mismatch('calendar', `${label} has the objects [${has}], not [${needs}]`);
}

function levelOf(model: Model, user: Recipient, on: Recipient): ShareLevel | undefined {
  if (holds(on.delegates, user)) return 'write';
  const held = [...on.sharees].flatMap(([sharee, level]) => (holds(new Set([sharee]), user) ? level : []));
  const levels = model.policy.isSameCustomer(user.domain, on.domain) ? held : [];
  if (mayOpen(model, user, on)) levels.push('read');
  return SHARE_LEVELS.findLast((level) => levels.includes(level));
}

/** Deleting an object that does not exist shows the right to write, and changes nothing. */
async function checkAccess({ world, model }: Scene, user: Recipient, on: Recipient): Promise<void> {
  const access = { ...accessOf(user, on), collection: DEFAULT_CALENDAR };
  const target = { ...access, user: await world.dav.withGroups(access.user) };
  const refusal = (error: unknown): string => (isProblem(error) ? error.code : String(error));
  const found = await Promise.all([
    world.dav.call('query', { ...target, data: {} }).then(({ objects }) => {
      const seen = objects.map(({ name, text }) => (text?.includes(`SUMMARY:${name}`) ? name : `the time of ${name}`));
      return seen.sort().join();
    }, refusal),
    world.dav.call('remove', { ...target, name: 'absent' }).then(() => 'a deletion', refusal),
  ]);
  const level = levelOf(model, user, on);
  const seesPrivate = on.isShared && !on.isConverted && holds(on.delegates, user);
  const isMasked = (name: string): boolean => level === 'freeBusy' || (isPrivate(name) && !seesPrivate);
  const events = [...on.objects].filter((name) => collectionOf(name) === DEFAULT_CALENDAR);
  const seen = events.map((name) => (isMasked(name) ? `the time of ${name}` : name));
  const expected =
    level === undefined
      ? ['CollectionNotFound', 'CollectionNotFound']
      : [seen.sort().join(), level === 'write' ? 'ObjectNotFound' : 'NotPermitted'];
  if (found.join('; ') !== expected.join('; '))
    throw new Mismatch(
      'calendar',
      `In the calendar of ${on.label}, ${user.label} gets "${found.join('; ')}", not "${expected.join('; ')}"`,
    );
}
