/** Move-Mailbox changes nothing but the storage group. */
import { moveMethods } from '../../../src/copy-api/mailboxes/move-methods.ts';
import { sendToAll } from '../checks.ts';
import type { Dice, Operation } from '../dice.ts';
import type { Model } from '../model.ts';
import { OPERATOR, STORAGE_GROUPS } from '../world/names.ts';

export const move: Operation = {
  weight: 7,
  draw: (dice, model) => {
    const [parameters, Force] = [drawMove(dice, model), dice.chance(70)];
    if (parameters === undefined) return undefined;
    return async (scene) => {
      const mailbox = scene.model.find(OPERATOR, parameters.Identity[0], 'mailbox');
      if (mailbox?.storageGroup === parameters.TargetDatabase) return;
      const rows = await scene.run(
        OPERATOR,
        'Move-Mailbox',
        { ...parameters, ...(Force && { Force }) },
        mailbox !== undefined,
      );
      if (rows === undefined || mailbox === undefined) return;
      mailbox.storageGroup = parameters.TargetDatabase;
      mailbox.hasMoved = true;
    };
  },
};

/** The host crashes in the middle. Until the command is repeated, mail comes and others want the address. */
export const interruptedMove: Operation = {
  weight: 2,
  draw: (dice, model) => {
    const parameters = drawMove(dice, model);
    if (parameters === undefined) return undefined;
    const { leaveMailbox, arriveMailbox } = moveMethods;
    const crashAt = dice.oneOf([leaveMailbox, arriveMailbox, arriveMailbox]).name;
    const [StorageGroup, failing] = [dice.oneOf(STORAGE_GROUPS), dice.chance(60) && dice.oneOf(STORAGE_GROUPS)];
    return async (scene) => {
      const { world, model } = scene;
      const mailbox = model.find(OPERATOR, parameters.Identity[0], 'mailbox');
      if (mailbox === undefined || mailbox.storageGroup === parameters.TargetDatabase) return;
      world.cluster.crashesMoveAt = crashAt;
      await scene.run(OPERATOR, 'Move-Mailbox', { ...parameters, Force: true }, false);
      world.cluster.crashesMoveAt = undefined;
      scene.remark(`its host crashes before ${crashAt}${failing ? `, and ${failing} fails over` : ''}`);
      if (failing) await world.failOver(failing);
      await scene.run(OPERATOR, 'New-Mailbox', { Identity: mailbox.addresses.at(-1), StorageGroup }, false);
      await scene.run(OPERATOR, 'Connect-Mailbox', { Identity: mailbox.label }, false);
      if (model.queued === undefined) await world.finish(sendToAll(scene, true));
      await world.deliverNewMail();
      await scene.run(
        OPERATOR,
        'Move-Mailbox',
        { Identity: [mailbox.label], TargetDatabase: parameters.TargetDatabase, Force: true },
        true,
      );
      mailbox.storageGroup = parameters.TargetDatabase;
      mailbox.hasMoved = true;
      await scene.list('Retry-Queue');
      await world.deliverWaitingMail();
    };
  },
};

function drawMove(dice: Dice, { mailboxes }: Model) {
  const mailbox = dice.recipient(mailboxes);
  if (mailbox === undefined) return undefined;
  const TargetDatabase = dice.oneOf(STORAGE_GROUPS.filter((each) => each !== mailbox.storageGroup));
  return { Identity: [dice.nameOf(mailbox)] as const, TargetDatabase };
}
