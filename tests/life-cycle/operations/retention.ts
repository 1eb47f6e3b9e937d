/** Litigation hold and erasure. Only the operator can do either, and a hold prevents an erasure. */
import type { Operation } from '../dice.ts';
import { isNamed } from '../model.ts';
import { OPERATOR } from '../world/names.ts';
import { anyMailbox, onMailbox } from './account.ts';
import { emptyInboxOf } from './restore.ts';

/** With a retention of 0, only the hold keeps deleted mail. */
export const changeHold = onMailbox(4, anyMailbox, (dice) => {
  const change = { LitigationHoldEnabled: dice.chance(80), ...(dice.chance(70) && { RetainDeletedItemsFor: '0' }) };
  const deletes = dice.chance(70);
  return async (scene, { caller, Identity }, mailbox) => {
    const succeeds = mailbox !== undefined && caller === OPERATOR;
    await scene.run(caller, 'Set-Mailbox', { Identity, ...change }, succeeds);
    if (succeeds) mailbox.heldMail = change.LitigationHoldEnabled ? new Set(mailbox.heldMail) : undefined;
    if (succeeds && deletes) await emptyInboxOf(mailbox.address)(scene);
  };
});

/** By preference one that has moved. A GUID also finds a mailbox that is purged or erased already. */
export const erase: Operation = {
  weight: 5,
  draw: (dice, { recipients }) => {
    const subject =
      dice.subject(recipients.filter(({ hasMoved, isErased }) => hasMoved && !isErased)) ??
      dice.subject(recipients.filter(({ kind }) => kind === 'mailbox'));
    if (subject === undefined) return undefined;
    const [caller, { Identity }] = [dice.chance(70) ? OPERATOR : subject.caller, subject];
    return async (scene) => {
      const { model } = scene;
      const named = model.recipients.filter((each) => each.kind === 'mailbox' && isNamed(each, caller, Identity));
      const [mailbox, ...others] = named.filter(({ isPurged, label }) => !isPurged || label === Identity);
      // Among removed mailboxes, a primary address may win over an alias.
      if (others.length > 0 && !named.some(({ isLive }) => isLive)) return;
      const succeeds =
        caller === OPERATOR && mailbox !== undefined && others.length === 0 && model.isRemovable(mailbox);
      await scene.run(caller, 'Remove-Mailbox', { Identity, Permanent: true }, succeeds);
      if (succeeds) Object.assign(mailbox, { isLive: false, isPurged: true, isErased: true });
    };
  },
};
