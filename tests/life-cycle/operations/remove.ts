/** Removal and undeletion. References to a removed mailbox stay, and work again when that GUID returns. */
import type { Operation } from '../dice.ts';
import { isNamed } from '../model.ts';

export const remove: Operation = {
  weight: 10,
  draw: (dice, model) => {
    const drawn = dice.anyOf([...model.live, ...model.submissions.map(({ submitter }) => submitter)]);
    if (drawn === undefined) return undefined;
    const [{ kind }, caller, Identity] = [drawn, dice.caller(drawn.address), dice.nameOf(drawn)];
    return async (scene) => {
      const recipient = scene.model.find(caller, Identity, kind);
      await scene.run(
        caller,
        kind === 'group' ? 'Remove-DistributionGroup' : 'Remove-Mailbox',
        { Identity },
        recipient !== undefined,
      );
      if (recipient === undefined) return;
      recipient.isLive = false;
      for (const each of scene.model.submissions) each.isOrphaned ||= each.submitter === recipient;
    };
  },
};

/** Sometimes it names a live mailbox, whose move may have left data behind. */
export const undelete: Operation = {
  weight: 7,
  draw: (dice, model) => {
    const subject = dice.subject(dice.chance(10) ? model.mailboxes : model.removedMailboxes);
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const User = dice.chance(35) ? dice.newAddress() : undefined;
    return async (scene) => {
      const { model } = scene;
      const [mailbox, second] = model.removedMailboxes.filter((each) => isNamed(each, caller, Identity));
      // A primary address may win over an alias, but two removed mailboxes need a GUID to tell them apart.
      if (second !== undefined) return;
      const succeeds = mailbox !== undefined && model.isAvailable(caller, User ?? mailbox.address);
      await scene.run(caller, 'Connect-Mailbox', { Identity, ...(User && { User }) }, succeeds);
      if (!succeeds) return;
      mailbox.setAddresses(User ? [User] : mailbox.addresses.filter((each) => model.ownerOf(each) === undefined));
      mailbox.isLive = true;
    };
  },
};
