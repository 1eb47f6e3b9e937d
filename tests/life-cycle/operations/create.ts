/** New mailboxes and groups. The dice prefer an address that somebody had before. */
import type { Row } from '../../../src/admin/command.ts';
import { storageGroupOf } from '../checks.ts';
import type { Dice, Operation, Step } from '../dice.ts';
import { Recipient } from '../model.ts';
import type { Scene } from '../scene.ts';
import { OPERATOR, STORAGE_GROUPS } from '../world/names.ts';
import { areValidTargets, targetsNamed } from './targets.ts';

export const createMailbox: Operation = {
  weight: 6,
  draw: (dice) => drawMailbox(dice, dice.newAddress()),
};

/** A newcomer gets an alias of a removed mailbox, or a former address of a recipient that something refers to. */
export const reuseAddress: Operation = {
  weight: 25,
  draw: (dice, model) => {
    const former = model.referenced.flatMap(({ everAddresses }) => [...everAddresses]);
    const aliases = model.removedMailboxes.flatMap(({ addresses }) => addresses.slice(1));
    const [alias, other] = [aliases, former].map((addresses) =>
      dice.anyOf(addresses.filter((each) => !model.ownerOf(each))),
    );
    const address = alias ?? other;
    return address === undefined ? undefined : drawMailbox(dice, address);
  },
};

function drawMailbox(dice: Dice, address: string): Step {
  const { caller, serial, place } = drawPlace(dice, address);
  const kind = dice.chance(15) ? { Shared: true } : { Password: `password-${serial}` };
  return async (scene) => {
    const rows = await scene.run(
      caller,
      'New-Mailbox',
      { ...place, ...kind },
      scene.model.isAvailable(caller, address),
    );
    if (rows === undefined) return;
    const mailbox = add(scene, new Recipient(`#${serial}`, 'mailbox'), address, rows);
    if (kind.Password === undefined) mailbox.isShared = true;
    else mailbox.setPassword(kind.Password);
  };
}

/** Two administrators want one address at the same moment, in different storage groups. */
export const createTwice: Operation = {
  weight: 1,
  draw: (dice) => {
    const Identity = dice.newAddress();
    const rivals = STORAGE_GROUPS.map((StorageGroup) => ({ StorageGroup, label: `#${dice.serial()}` }));
    return async (scene) => {
      const succeeds = scene.model.ownerOf(Identity) === undefined && 'either';
      scene.transcript.push('The next two commands run at the same time');
      const running = rivals.map(({ StorageGroup }) =>
        scene.run(OPERATOR, 'New-Mailbox', { Identity, StorageGroup, Shared: true }, succeeds),
      );
      for (const [index, rows] of (await Promise.all(running)).entries())
        if (rows !== undefined)
          add(scene, new Recipient(rivals[index]?.label ?? '', 'mailbox'), Identity, rows).isShared = true;
    };
  },
};

export const createGroup: Operation = {
  weight: 5,
  draw: (dice, model) => {
    const { caller, serial, place } = drawPlace(dice, dice.newAddress());
    const Members = [...new Set([1, 2].map(() => dice.other({ caller, ...place }, model.live)))];
    return async (scene) => {
      const group = new Recipient(`#${serial}`, 'group');
      const members = targetsNamed(scene.model, caller, Members);
      if (members === undefined) return;
      const succeeds = scene.model.isAvailable(caller, place.Identity) && areValidTargets(group, members);
      const rows = await scene.run(caller, 'New-DistributionGroup', { ...place, Members }, succeeds);
      if (rows === undefined) return;
      add(scene, group, place.Identity, rows);
      for (const member of members) if (member !== undefined) group.members.add(member);
    };
  },
};

/** A customer cannot choose the storage group. */
function drawPlace(dice: Dice, Identity: string) {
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
