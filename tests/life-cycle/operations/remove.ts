/** Removal and undeletion. References to a removed mailbox stay, and work again when that GUID returns. */
import { REMOVED_MAILBOX_RETENTION_MS } from '../../../src/store/limits.ts';
import type { Operation } from '../dice.ts';
import { isNamed } from '../model.ts';

export const remove: Operation = {
  weight: 10,
  draw: (dice, model) => {
    const withAliases = model.mailboxes.filter(({ addresses }) => addresses.length > 1);
    const drawn = dice.recipient([...model.live, ...withAliases, ...model.referenced.filter(({ isLive }) => isLive)]);
    if (drawn === undefined) return undefined;
    const [{ kind }, caller, Identity] = [drawn, dice.caller(drawn.address), dice.nameOf(drawn)];
    return async (scene) => {
      const recipient = scene.model.find(caller, Identity, kind);
      const succeeds = recipient?.isFrozenFor(caller) === false && scene.model.isRemovable(recipient, caller);
      await scene.run(caller, kind === 'group' ? 'Remove-DistributionGroup' : 'Remove-Mailbox', { Identity }, succeeds);
      if (!succeeds) return;
      recipient.isLive = false;
    };
  },
};

/** By preference a mailbox whose alias has a new owner, and sometimes a live one, whose move has left data behind. */
export const undelete: Operation = {
  weight: 10,
  draw: (dice, model) => {
    const contested = model.removedMailboxes.filter(({ addresses }) =>
      addresses.slice(1).some((each) => model.ownerOf(each)),
    );
    const subject = dice.subject(contested) ?? dice.subject(dice.chance(10) ? model.mailboxes : model.removedMailboxes);
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const User = dice.chance(25) ? dice.newAddress() : undefined;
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

/** Also deletes what moves have left at their sources. */
export const purge: Operation = {
  weight: 1,
  draw:
    () =>
    async ({ world, model, transcript }) => {
      // No mail waits for that long.
      if (model.queued !== undefined) return;
      transcript.push('The retention period of removed mailboxes ends');
      for (const { store } of world.groups) {
        // The first period holds the dates of the removals, and the second one outlasts them.
        for (const _ of [1, 2]) await world.finish(store.deletedItems.timePassed(REMOVED_MAILBOX_RETENTION_MS + 1));
        await world.finish(store.deletedItems.purgeExpired());
      }
      for (const mailbox of model.removedMailboxes) mailbox.isPurged = true;
    },
};
