/** Changes to one account: its lock, type, passwords and quota. */
import type { Dice, Operation, Step } from '../dice.ts';
import type { Model, Recipient } from '../model.ts';
import type { Scene } from '../scene.ts';
import { OPERATOR } from '../world/names.ts';

interface Subject {
  readonly caller: string;
  readonly Identity: string;
}

/** `mailbox`: the one that the name means when the step runs. */
type AccountStep = (scene: Scene, subject: Subject, mailbox: Recipient | undefined) => Promise<void>;

/** An operation on one of the mailboxes that `candidates` gives. */
export function onMailbox(
  weight: number,
  candidates: (model: Model) => readonly Recipient[],
  drawStep: (dice: Dice, model: Model, subject: Subject) => AccountStep,
): Operation {
  const draw = (dice: Dice, model: Model): Step | undefined => {
    const subject = dice.subject(candidates(model));
    if (subject === undefined) return undefined;
    const step = drawStep(dice, model, subject);
    return (scene) => step(scene, subject, scene.model.find(subject.caller, subject.Identity, 'mailbox'));
  };
  return { weight, draw };
}

export const anyMailbox = (model: Model): readonly Recipient[] => model.mailboxes;

/** Those with mail in an outbox are drawn more often, because a lock holds it. */
const likelySpammers = ({ mailboxes, submissions }: Model) => [
  ...mailboxes,
  ...submissions.flatMap(({ submitter }) => mailboxes.map(() => submitter)),
];

export const lock = onMailbox(6, likelySpammers, () => async (scene, { caller, Identity }, mailbox) => {
  await scene.run(caller, 'Set-Mailbox', { Identity, AccountDisabled: true }, mailbox !== undefined);
  if (mailbox !== undefined && mailbox.lockedBy !== OPERATOR) mailbox.lockedBy = caller;
});

const locked = ({ mailboxes }: Model) => mailboxes.filter(({ lockedBy }) => lockedBy !== undefined);

/** A customer cannot undo the operator's lock. */
export const unlock = onMailbox(3, locked, () => async (scene, { caller, Identity }, mailbox) => {
  const succeeds = mailbox !== undefined && !mailbox.isFrozenFor(caller);
  await scene.run(caller, 'Set-Mailbox', { Identity, AccountDisabled: false }, succeeds);
  if (succeeds) mailbox.lockedBy = undefined;
});

export const convertToShared = onMailbox(2, anyMailbox, () => async (scene, { caller, Identity }, mailbox) => {
  await scene.run(caller, 'Set-Mailbox', { Identity, Type: 'Shared' }, mailbox !== undefined);
  if (mailbox === undefined) return;
  if (!mailbox.isShared) mailbox.suspendForwarding();
  mailbox.isConverted ||= !mailbox.isShared;
  mailbox.directoryState = undefined;
  mailbox.ownAppPasswords.clear();
  Object.assign(mailbox, { isShared: true, password: undefined, appPasswords: [], recoveryCodes: undefined });
});

/** A shared mailbox is converted back, and any other gets a new password. */
export const convertToRegular = onMailbox(2, anyMailbox, (dice) => {
  const Password = `password-${dice.serial()}`;
  return async (scene, { caller, Identity }, mailbox) => {
    await scene.run(caller, 'Set-Mailbox', { Identity, Type: 'Regular', Password }, mailbox !== undefined);
    if (mailbox === undefined) return;
    mailbox.isShared = false;
    mailbox.setPassword(Password);
  };
});

export const addAppPassword = onMailbox(2, anyMailbox, (dice) => {
  const Name = `phone-${dice.serial()}`;
  return async (scene, { caller, Identity }, mailbox) => {
    const rows = await scene.run(caller, 'New-AppPassword', { Identity, Name }, mailbox?.isShared === false);
    if (rows === undefined || mailbox === undefined) return;
    const password = String(rows[0]?.['Password']);
    mailbox.appPasswords = [...mailbox.appPasswords, password];
    mailbox.everPasswords.add(password);
  };
});

export const revokeAccess = onMailbox(1, anyMailbox, () => async (scene, { caller, Identity }, mailbox) => {
  await scene.run(caller, 'Revoke-MailboxAccess', { Identity }, mailbox !== undefined);
  if (mailbox === undefined) return;
  mailbox.appPasswords = [];
  mailbox.recoveryCodes = undefined;
  mailbox.webSessions.clear();
  mailbox.readers.clear();
  mailbox.sharees.clear();
  mailbox.blockedSenders.clear();
  mailbox.script = undefined;
  mailbox.ownForwarding = undefined;
  mailbox.ownAppPasswords.clear();
  for (const each of scene.model.submissions) each.isRevoked ||= each.submitter === mailbox;
});

export const setQuota = onMailbox(1, anyMailbox, (dice) => {
  const limit = 100_000 + dice.serial();
  return async (scene, { caller, Identity }, mailbox) => {
    await scene.run(caller, 'Set-Mailbox', { Identity, MessageLimit: String(limit) }, mailbox !== undefined);
    if (mailbox !== undefined) mailbox.messageLimit = limit;
  };
});
