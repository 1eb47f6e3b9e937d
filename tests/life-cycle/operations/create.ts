/** New mailboxes and groups. The dice prefer an address that somebody had before. */
import type { Row } from '../../../src/admin/command.ts';
import { storageGroupOf } from '../checks.ts';
import type { Dice, Operation } from '../dice.ts';
import { Recipient } from '../model.ts';
import type { Scene } from '../scene.ts';
import { OPERATOR, STORAGE_GROUPS } from '../world/names.ts';
import { expectTargets, targetsNamed } from './targets.ts';

export const createMailbox: Operation = {
  weight: 12,
  draw: (dice) => {
    const { caller, serial, place } = drawPlace(dice);
    const kind = dice.chance(15) ? { Shared: true } : { Password: `password-${serial}` };
    return async (scene) => {
      const isFree = scene.model.isAvailable(caller, place.Identity);
      const rows = await scene.run(caller, 'New-Mailbox', { ...place, ...kind }, isFree);
      if (rows === undefined) return;
      const mailbox = add(scene, new Recipient(`#${serial}`, 'mailbox'), place.Identity, rows);
      if (kind.Password === undefined) mailbox.isShared = true;
      else mailbox.setPassword(kind.Password);
    };
  },
};

export const createGroup: Operation = {
  weight: 5,
  draw: (dice, model) => {
    const { caller, serial, place } = drawPlace(dice);
    const Members = [1, 2].map(() => dice.other({ caller, ...place }, model.live));
    return async (scene) => {
      const group = new Recipient(`#${serial}`, 'group');
      const members = targetsNamed(scene.model, caller, Members);
      if (members === undefined) return;
      const succeeds = scene.model.isAvailable(caller, place.Identity) && expectTargets(caller, group, members);
      const rows = await scene.run(caller, 'New-DistributionGroup', { ...place, Members }, succeeds);
      if (rows === undefined) return;
      add(scene, group, place.Identity, rows);
      for (const member of members) if (member !== undefined) group.members.add(member);
    };
  },
};

/** A customer cannot choose the storage group. */
function drawPlace(dice: Dice) {
  const Identity = dice.newAddress();
  const caller = dice.chance(50) ? OPERATOR : dice.caller(Identity);
  const place = { Identity, ...(caller === OPERATOR && { StorageGroup: dice.oneOf(STORAGE_GROUPS) }) };
  return { caller, serial: dice.serial(), place };
}

function add(scene: Scene, recipient: Recipient, address: string, [row]: readonly Row[]): Recipient {
  recipient.guid = String(row?.['Guid']);
  recipient.storageGroup = storageGroupOf(row);
  recipient.setAddresses([address]);
  scene.model.recipients.push(recipient);
  scene.remark(`${recipient.label} in ${recipient.storageGroup}`);
  return recipient;
}
