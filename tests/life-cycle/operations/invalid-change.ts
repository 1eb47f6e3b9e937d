/** Set-Mailbox with one invalid parameter among valid ones. It must fail, and the checks must find nothing changed. */
import { FRIEND } from '../world/names.ts';
import { anyMailbox, onMailbox } from './account.ts';

export const invalidChange = onMailbox(3, anyMailbox, (dice, model, { caller, Identity }) => {
  const valid = Object.entries({
    AccountDisabled: dice.chance(70),
    DisplayName: 'Changed',
    MessageLimit: '99999',
    ForwardingAddress: FRIEND,
    ...dice.oneOf([{ Type: 'Shared' }, { Password: 'never-set' }, { RemovePassword: true }]),
  }).filter(() => dice.chance(60));
  const taken = dice.oneOf(dice.oneOf(model.live).addresses);
  const invalid: Record<string, unknown> = dice.oneOf([
    { AddEmailAddress: [taken] },
    { PrimarySmtpAddress: taken },
    { AddEmailAddress: ['anna@not-accepted.test'] },
    { RemoveEmailAddress: ['nobody@a.test'] },
    { ForwardingAddress: 'nobody' },
    { ForwardingAddress: model.find(caller, Identity)?.label ?? 'nobody' },
  ]);
  return async (scene, _subject, mailbox) => {
    const isTaken = (scene.model.ownerOf(taken) ?? mailbox) !== mailbox;
    const target = scene.model.find(caller, String(invalid['ForwardingAddress'])) ?? mailbox;
    // Without some earlier step the parameter may be valid.
    if ((Object.values(invalid).flat().includes(taken) && !isTaken) || target !== mailbox) return;
    await scene.run(caller, 'Set-Mailbox', { Identity, ...Object.fromEntries(valid), ...invalid }, false);
  };
});
