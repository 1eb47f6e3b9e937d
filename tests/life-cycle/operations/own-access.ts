/**
 * What users make in their own sessions, and what suspends it: resets, conversions and the directory. The usual checks
 * try every app password. A user's redirect acts only on the probes of `checkOwnForwardings` for her mailbox.
 */
import { ownerMethods } from '../../../src/copy-api/accounts/owner-methods.ts';
import { subjectsIn } from '../checks.ts';
import type { Operation } from '../dice.ts';
import { keepsMail, type Model, type OwnForwarding, type Recipient, reachedFrom } from '../model.ts';
import { Mismatch, type Scene } from '../scene.ts';
import { CUSTOMERS, FRIEND, OPERATOR, STRANGER } from '../world/names.ts';
import { anyMailbox, onMailbox } from './account.ts';

/** Those who have made something, or are in the directory, are drawn more often. */
const makers = ({ mailboxes }: Model) =>
  mailboxes.flatMap((each) =>
    Array<Recipient>(each.ownForwarding || each.directoryState || each.ownAppPasswords.size > 0 ? 5 : 1).fill(each),
  );
const users = (model: Model) => makers(model).filter(canUseSettings);
const probePrefix = ({ guid }: Recipient): string => `own-${guid}`;

function canUseSettings(user: Recipient | undefined): user is Recipient {
  return user?.workingPassword !== undefined && user.recoveryCodes === undefined;
}

async function settingsOf({ world }: Scene, user: Recipient) {
  const settings = await world.finish(world.frontEnd.openSettings(user.address, user.password ?? ''));
  if (settings === undefined) throw new Mismatch('reads', `${user.label} cannot open the settings`);
  return settings;
}

export const addOwnAppPassword = onMailbox(3, users, (dice) => {
  const name = `own-${dice.serial()}`;
  return async (scene, _subject, user) => {
    if (!canUseSettings(user)) return;
    scene.transcript.push(`${user.label} creates the app password ${name}`);
    const settings = await settingsOf(scene, user);
    const { password } = await scene.world.finish(settings.change(ownerMethods.addAppPassword, { name }));
    user.appPasswords = [...user.appPasswords, password];
    user.ownAppPasswords.set(password, name);
    user.everPasswords.add(password);
  };
});

/** By the form for rules, or by ManageSieve. Only a connected hub can tell who has an address. */
export const setOwnForwarding = onMailbox(8, users, (dice, model) => {
  const address = (dice.chance(55) ? dice.anyOf(dice.anyOf(model.live)?.addresses ?? []) : undefined) ?? FRIEND;
  const [usesForm, asksCopy] = [dice.chance(40), dice.chance(40)];
  return async (scene, _subject, user) => {
    const { world, model, transcript } = scene;
    if (model.quarantineMailbox !== undefined) return;
    world.showCustomersToCopies();
    const to = address === FRIEND ? model.friend : model.ownerOf(address);
    if (!canUseSettings(user) || to === undefined || to === user || model.queued !== undefined) return;
    transcript.push(`${user.label} forwards to ${address} by ${usesForm ? 'the form' : 'ManageSieve'}`);
    const { scripts } = await scene.open(user);
    await world.finish(scripts.change(() => []));
    if (usesForm) {
      const conditions = [{ field: 'subject', test: 'contains', text: probePrefix(user) }] as const;
      const rule = { name: '', isOn: true, needsAll: true, conditions, folder: null, marksRead: false, flags: false };
      const settings = await settingsOf(scene, user);
      await world.finish(settings.change(ownerMethods.setSimpleRules, { rules: [{ ...rule, forwardTo: [address] }] }));
    } else {
      const action = `redirect ${asksCopy ? ':copy ' : ''}"${address}";`;
      await world.finish(
        scripts.put('own', `require "copy"; if header :contains "subject" "${probePrefix(user)}" { ${action} }`),
      );
      await world.finish(scripts.activate('own'));
    }
    const keepsCopy = usesForm || asksCopy;
    user.ownForwarding = { to, address, keepsCopy, isSuspended: false };
  };
});

const forwarders = ({ mailboxes }: Model) => mailboxes.filter(({ ownForwarding }) => ownForwarding !== undefined);

/** Neither lifts a suspension, nor passes the mail to the address's new owner. */
export const editOwnScripts = onMailbox(2, forwarders, () => async (scene, _subject, user) => {
  if (!canUseSettings(user)) return;
  scene.transcript.push(`${user.label} turns her script off, renames it and turns it on`);
  const { scripts } = await scene.open(user);
  const { name } = scripts.list().find(({ isActive }) => isActive) ?? {};
  if (name === undefined) return;
  await scene.world.finish(scripts.activate(undefined));
  await scene.world.finish(scripts.rename(name, `${name}+`));
  await scene.world.finish(scripts.activate(`${name}+`));
});

export const resetPassword = onMailbox(5, makers, (dice) => {
  const Password = dice.chance(70) ? `password-${dice.serial()}` : undefined;
  return async (scene, { caller, Identity }, mailbox) => {
    if (Password === undefined) {
      await scene.run(caller, 'Suspend-MailboxAccess', { Identity }, mailbox !== undefined);
      mailbox?.reset();
    } else if (await scene.run(caller, 'Set-Mailbox', { Identity, Password }, mailbox?.isShared === false))
      mailbox?.setPassword(Password);
  };
});

/** The user confirms the first that her settings list, which must be all that the model has suspended. */
export const confirmOwnAccess = onMailbox(3, makers, () => async (scene, _subject, user) => {
  if (!canUseSettings(user)) return;
  const { world, transcript } = scene;
  const settings = await settingsOf(scene, user);
  const listed = await world.finish(settings.read(ownerMethods.suspended, {}));
  const passwords = [...user.ownAppPasswords].filter(([password]) => !user.appPasswords.includes(password));
  const { ownForwarding: forwarding } = user;
  const expected = [...passwords.map(([, name]) => name), ...(forwarding?.isSuspended ? [forwarding.address] : [])];
  const found = listed.map(({ name }) => name);
  // The mark of a directory that has enabled her again stays until it is asked.
  const shown = found.filter((name) => name !== forwarding?.address || forwarding.isSuspended);
  if (String(shown.toSorted()) !== String(expected.toSorted()))
    throw new Mismatch('listing', `${user.label} is asked to confirm [${found.join()}], not [${expected.join()}]`);
  const [first] = listed;
  if (first === undefined) return;
  transcript.push(`${user.label} confirms ${first.name}`);
  await world.finish(settings.change(ownerMethods.confirm, { kind: first.kind, name: first.name }));
  user.appPasswords = [
    ...user.appPasswords,
    ...passwords.flatMap(([password, name]) => (name === first.name ? password : [])),
  ];
  if (first.kind === 'Redirect' && forwarding) forwarding.isSuspended = false;
});

export const resumeAccess = onMailbox(1, anyMailbox, () => async (scene, { caller, Identity }, mailbox) => {
  await scene.run(caller, 'Resume-MailboxAccess', { Identity }, mailbox !== undefined);
  if (mailbox === undefined) return;
  mailbox.appPasswords = [...new Set([...mailbox.appPasswords, ...mailbox.ownAppPasswords.keys()])];
  if (mailbox.ownForwarding) mailbox.ownForwarding.isSuspended = false;
});

export const resumeMessages: Operation = {
  weight: 2,
  draw: (_dice, { submissions }) =>
    submissions.some(({ isRevoked }) => isRevoked)
      ? async (scene) => {
          for (const Sender of CUSTOMERS) await scene.run(OPERATOR, 'Resume-Message', { Sender }, true);
          for (const each of scene.model.submissions) each.isRevoked = false;
        }
      : undefined,
};

/** The directory takes over the user's password, and her first login binds the mailbox to her entry. */
export const joinDirectory = onMailbox(3, users, () => async (scene, { caller, Identity }, user) => {
  if (!canUseSettings(user) || user.directoryState !== undefined) return;
  await scene.run(caller, 'Set-Mailbox', { Identity, RemovePassword: true }, true);
  user.directoryState = 'enabled';
  user.reset();
  await scene.open(user);
});

const inDirectory = (model: Model) => makers(model).filter(({ directoryState }) => directoryState !== undefined);

export const switchInDirectory = onMailbox(8, inDirectory, () => async ({ model, transcript }, _subject, user) => {
  if (user?.directoryState === undefined || model.isDirectoryAway || model.queued !== undefined) return;
  user.directoryState = user.directoryState === 'enabled' ? 'disabled' : 'enabled';
  transcript.push(`The LDAP directory has ${user.label} ${user.directoryState}`);
});

export const switchDirectoryOutage: Operation = {
  weight: 2,
  draw: (_dice, model) =>
    inDirectory(model).length === 0
      ? undefined
      : async ({ model: now, transcript }) => {
          now.isDirectoryAway = !now.isDirectoryAway;
          transcript.push(`The LDAP directory is ${now.isDirectoryAway ? 'unreachable' : 'back'}`);
        },
};

/** Sends a probe to each mailbox whose user forwards. Under an administrator's forwarding her rules may not run. */
export async function checkOwnForwardings(scene: Scene): Promise<void> {
  const { world, model } = scene;
  for (const user of model.mailboxes) {
    if (user.ownForwarding === undefined || user.forwarding !== undefined) continue;
    const subject = `${probePrefix(user)}-${scene.newSerial()}`;
    if (!(await world.finish(world.frontEnd.connect('smtp').send(STRANGER, user.address, subject))))
      throw new Mismatch('receives', `A probe for ${user.label} is refused`);
    await world.deliverNewMail();
    const found = model.mailboxes.filter(({ storageGroup, address }) =>
      subjectsIn(world.cluster.hosted(storageGroup).store, address, subjectOfProbe).includes(subject),
    );
    if (world.frontEnd.left.get(FRIEND)?.some((bytes) => subjectOfProbe(bytes) === subject)) found.push(model.friend);
    const { must, may } = expectedOf(user, user.ownForwarding);
    const [lacking] = must.filter((each) => !found.includes(each));
    const [surplus] = found.filter((each) => !must.includes(each) && !may.includes(each));
    if (lacking !== undefined) throw new Mismatch('receives', `${lacking.label} lacks the mail of ${user.label}`);
    if (surplus !== undefined) throw new Mismatch('receives', `${surplus.label} gets the mail of ${user.label}`);
  }
}

function subjectOfProbe(message: Buffer): string | undefined {
  return /^Subject: (own-\S+)/m.exec(message.toString('latin1'))?.[1];
}

/** Beyond a target that passes the mail on, the other checks decide who must get it. */
function expectedOf(user: Recipient, forwarding: OwnForwarding) {
  const { to, keepsCopy, isSuspended } = forwarding;
  const isStopped = user.leavesFirm(forwarding) && (isSuspended || user.directoryState === 'disabled');
  const isLocked = user.lockedBy !== undefined && to.kind === 'external';
  if (isStopped || isLocked || !to.isLive) return { must: [user], may: [] };
  const own = keepsCopy ? [user] : [];
  if (to.kind !== 'group' && to.forwarding === undefined) return { must: [to, ...own], may: [] };
  return { must: own, may: [user, ...reachedFrom(to).filter(keepsMail)] };
}
