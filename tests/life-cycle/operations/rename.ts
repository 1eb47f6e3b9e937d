/** Addresses and display names of mailboxes and groups. */
import type { Dice, Operation, Step } from '../dice.ts';
import { type Model, manages, type Recipient } from '../model.ts';
import { ADDRESSES } from '../world/names.ts';

interface Renaming {
  readonly parameters: Record<string, unknown>;
  readonly isValid: (recipient: Recipient, caller: string, model: Model) => boolean;
  readonly apply: (recipient: Recipient) => void;
}

/** The old primary address stays as an alias, or is given up in the same command. */
export const rename = renaming(5, (dice, { address: old }) => {
  const address = dice.newAddress(old);
  const dropped = dice.chance(60) ? [old] : [];
  return {
    parameters: { PrimarySmtpAddress: address, ...(dropped.length > 0 && { RemoveEmailAddress: dropped }) },
    isValid: (recipient, caller, model) =>
      model.isAvailable(caller, address, recipient) &&
      !model.policy.isExposedByRename(recipient, address) &&
      !(recipient.isFrozenFor(caller) && (address !== recipient.address || dropped.length > 0)) &&
      dropped.every((each) => each !== address && recipient.addresses.includes(each) && manages(caller, each)),
    apply: (recipient) =>
      recipient.setAddresses([address, ...recipient.addresses].filter((each) => !dropped.includes(each))),
  };
});

export const addAlias = renaming(4, (dice, { address }) => {
  const alias = dice.newAddress(address);
  return {
    parameters: { AddEmailAddress: [alias] },
    isValid: (recipient, caller, model) => model.isAvailable(caller, alias, recipient),
    apply: (recipient) => recipient.setAddresses([...recipient.addresses, alias]),
  };
});

export const removeAlias = renaming(3, (dice, { addresses }) => {
  const alias = dice.anyOf(addresses.slice(1));
  if (alias === undefined) return undefined;
  return {
    parameters: { RemoveEmailAddress: [alias] },
    isValid: (recipient, caller) =>
      recipient.addresses.indexOf(alias) > 0 && manages(caller, alias) && !recipient.isFrozenFor(caller),
    apply: (recipient) => recipient.setAddresses(recipient.addresses.filter((each) => each !== alias)),
  };
});

/** The display name is an address, mostly somebody's alias. */
export const impersonate = renaming(5, (dice, _recipient, { live }) => {
  const victim = dice.recipient(live.filter(({ addresses }) => addresses.length > 1));
  const name = dice.oneOf(victim !== undefined && dice.chance(70) ? victim.addresses.slice(1) : ADDRESSES);
  return {
    parameters: { DisplayName: name },
    isValid: () => true,
    apply: (recipient) => {
      recipient.displayName = name;
    },
  };
});

function renaming(
  weight: number,
  drawChange: (dice: Dice, of: Recipient, model: Model) => Renaming | undefined,
): Operation {
  const draw = (dice: Dice, model: Model): Step | undefined => {
    const drawn = dice.recipient([...model.live, ...model.referenced.filter(({ isLive }) => isLive)]);
    const change = drawn && drawChange(dice, drawn, model);
    if (drawn === undefined || change === undefined) return undefined;
    const [{ kind }, caller, Identity] = [drawn, dice.caller(drawn.address), dice.nameOf(drawn)];
    const command = kind === 'group' ? 'Set-DistributionGroup' : 'Set-Mailbox';
    return async (scene) => {
      const recipient = scene.model.find(caller, Identity, kind);
      const succeeds = recipient !== undefined && change.isValid(recipient, caller, scene.model);
      await scene.run(caller, command, { Identity, ...change.parameters }, succeeds);
      if (succeeds) change.apply(recipient);
    };
  };
  return { weight, draw };
}
