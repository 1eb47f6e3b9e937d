/** A user's block list belongs to the mailbox, whatever happens to its addresses and its storage group. */

import { Mismatch, type Scene } from '../scene.ts';
import { anyMailbox, onMailbox } from './account.ts';

export const blockSender = onMailbox(1, anyMailbox, (dice) => {
  const Block = `spam-${dice.serial()}.test`;
  return async (scene, { caller, Identity }, mailbox) => {
    const succeeds = mailbox !== undefined;
    await scene.run(caller, 'Set-SenderFilterConfig', { Mailbox: Identity, Block }, succeeds);
    if (succeeds) mailbox.blockedSenders.add(Block);
  };
});

export function checkSenderLists({ world, model }: Scene): void {
  for (const { label, address, storageGroup, blockedSenders } of model.mailboxes) {
    const { store } = world.cluster.hosted(storageGroup);
    const found = store.settings.of(store.mailboxByAddress(address)?.id ?? 0).senderLists?.blocked ?? [];
    if (blockedSenders.symmetricDifference(new Set(found)).size > 0)
      throw new Mismatch(
        'listing',
        `${label} blocks [${found.join()}], and must block [${[...blockedSenders].join()}]`,
      );
  }
}
