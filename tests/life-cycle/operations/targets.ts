/** Group members and forwarding targets. */
import type { Operation } from '../dice.ts';
import { type Model, manages, type Recipient, reachedFrom } from '../model.ts';
import { FRIEND } from '../world/names.ts';

export const addMember: Operation = {
  weight: 5,
  draw: (dice, model) => {
    const subject = dice.subject(model.live.filter(({ kind }) => kind === 'group'));
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const Member = [dice.chance(model.policy.isUsed ? 25 : 10) ? FRIEND : dice.other(subject, model.live)];
    return async (scene) => {
      const group = scene.model.find(caller, Identity, 'group');
      const named = targetsNamed(scene.model, caller, Member);
      if (named === undefined) return;
      const succeeds = group !== undefined && areValidTargets(group, named);
      if (await scene.run(caller, 'Add-DistributionGroupMember', { Identity, Member }, succeeds))
        for (const member of named) if (member !== undefined) group?.members.add(member);
    };
  },
};

export const removeMember: Operation = {
  weight: 2,
  draw: (dice, model) => {
    const subject = dice.subject(model.live.filter(({ members }) => members.size > 0));
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const members = model.find(caller, Identity)?.members ?? new Set();
    const Member = [
      dice.other(
        subject,
        model.live.filter((each) => members.has(each)),
      ),
    ];
    return async (scene) => {
      const group = scene.model.find(caller, Identity, 'group');
      const [member] = targetsNamed(scene.model, caller, Member) ?? [];
      // Which removed member a former address stands for is not defined.
      if (member === undefined) return;
      const isMember = group?.members.has(member) === true;
      if (await scene.run(caller, 'Remove-DistributionGroupMember', { Identity, Member }, isMember))
        group?.members.delete(member);
    };
  },
};

export const forward: Operation = {
  weight: 6,
  draw: (dice, model) => {
    const subject = dice.subject(model.mailboxes);
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const ForwardingAddress = dice.chance(model.policy.isUsed ? 25 : 10) ? FRIEND : dice.other(subject, model.live);
    const keepsCopy = dice.chance(40);
    return async (scene) => {
      const mailbox = scene.model.find(caller, Identity, 'mailbox');
      const named = targetsNamed(scene.model, caller, [ForwardingAddress]);
      if (named === undefined) return;
      const parameters = { Identity, ForwardingAddress, DeliverToMailboxAndForward: keepsCopy };
      const rows = await scene.run(
        caller,
        'Set-Mailbox',
        parameters,
        mailbox?.isFrozenFor(caller) === false && areValidTargets(mailbox, named),
      );
      if (rows && mailbox && named[0]) mailbox.forwarding = { to: named[0], keepsCopy };
    };
  },
};

export const stopForwarding: Operation = {
  weight: 1,
  draw: (dice, model) => {
    const subject = dice.subject(model.mailboxes.filter(({ forwarding }) => forwarding !== undefined));
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    return async (scene) => {
      const mailbox = scene.model.find(caller, Identity, 'mailbox');
      await scene.run(caller, 'Set-Mailbox', { Identity, ForwardingAddress: 'none' }, mailbox !== undefined);
      if (mailbox !== undefined) mailbox.forwarding = undefined;
    };
  },
};

/**
 * Undefined, and the step is left out, if a customer names another customer's address. That is stored as text, like any
 * external address, and follows the address on purpose.
 */
export function targetsNamed(model: Model, caller: string, names: readonly string[]) {
  if (names.some((name) => name.includes('@') && name !== FRIEND && !manages(caller, name))) return undefined;
  return names.map((name) => (name === FRIEND ? model.friend : model.find(caller, name)));
}

/** All exist, none is named twice or is a member already, and none closes a loop. */
export function areValidTargets(source: Recipient, named: readonly (Recipient | undefined)[]): boolean {
  const targets = [...new Set(named)].filter((each) => each !== undefined).filter((each) => !source.members.has(each));
  // A removed mailbox counts, because it may come back.
  const counts = ({ isLive, isPurged, kind }: Recipient): boolean => isLive || (kind === 'mailbox' && !isPurged);
  return targets.length === named.length && !targets.some((each) => reachedFrom(each, counts).includes(source));
}
