/** Move-Mailbox changes nothing but the storage group, and with -Force it ends folder rights. */
import type { Operation } from '../dice.ts';
import type { Model, Recipient } from '../model.ts';
import { OPERATOR, STORAGE_GROUPS } from '../world/names.ts';

export const move: Operation = {
  weight: 7,
  draw: (dice, model) => {
    const drawn = dice.anyOf(model.mailboxes);
    if (drawn === undefined) return undefined;
    const TargetDatabase = dice.oneOf(STORAGE_GROUPS.filter((each) => each !== drawn.storageGroup));
    const [name, Force] = [dice.nameOf(drawn), dice.chance(70)];
    return async (scene) => {
      const mailbox = scene.model.find(OPERATOR, name, 'mailbox');
      if (mailbox?.storageGroup === TargetDatabase) return;
      const ties = mailbox === undefined ? [] : tiesOf(scene.model, mailbox);
      const isFree = Force || ties.length === 0 || (ties.every(({ isLive }) => !isLive) && 'either');
      const parameters = { Identity: [name], TargetDatabase, ...(Force && { Force }) };
      const rows = await scene.run(OPERATOR, 'Move-Mailbox', parameters, mailbox !== undefined && isFree);
      if (rows === undefined || mailbox === undefined) return;
      mailbox.storageGroup = TargetDatabase;
      mailbox.readers.clear();
      for (const each of ties) each.readers.delete(mailbox);
    };
  },
};

/** Those with whom it shares folders, in either direction. */
function tiesOf({ recipients }: Model, mailbox: Recipient): readonly Recipient[] {
  return recipients.filter((each) => each.readers.has(mailbox) || mailbox.readers.has(each));
}
