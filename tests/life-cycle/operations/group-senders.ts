/** Groups that limit their senders, and users who write to groups. */
import { bounceOf } from '../checks.ts';
import type { Operation } from '../dice.ts';
import { hasReaders, holds, type Recipient, reachedFrom } from '../model.ts';
import { Mismatch } from '../scene.ts';
import { targetsNamed } from './targets.ts';

export const limitSenders: Operation = {
  weight: 4,
  draw: (dice, model) => {
    const groups = model.live.filter(({ kind }) => kind === 'group');
    const subject = dice.subject(groups);
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const users = dice.chance(40) ? [dice.other(subject, model.mailboxes)] : [];
    const lists = dice.chance(60) ? [dice.chance(50) ? Identity : dice.other(subject, groups)] : [];
    const requiresLogin = dice.chance(30);
    return async (scene) => {
      const { model } = scene;
      const group = model.find(caller, Identity, 'group');
      const named = [
        ...users.map((each) => model.find(caller, each, 'mailbox')),
        ...lists.map((each) => model.find(caller, each, 'group')),
      ];
      const accepted = named.filter((each) => each !== undefined);
      // A name that means nobody may still be that of a stored entry.
      if (accepted.length < named.length || targetsNamed(model, caller, users) === undefined) return;
      const parameters = {
        Identity,
        RequireSenderAuthenticationEnabled: requiresLogin,
        AcceptMessagesOnlyFrom: users,
        AcceptMessagesOnlyFromDLMembers: lists,
      };
      await scene.run(caller, 'Set-DistributionGroup', parameters, group !== undefined);
      if (group === undefined) return;
      group.acceptedSenders = new Set(accepted);
      group.isClosed = requiresLogin || accepted.length > 0;
    };
  },
};

export const writeToGroup: Operation = {
  weight: 8,
  draw: (dice, model) => {
    const login = dice.recipient(model.mailboxes)?.address;
    const leadsToClosed = (from: Recipient) =>
      reachedFrom(from, ({ isLive }) => isLive).some(({ isClosed }) => isClosed);
    const address = dice.recipient(model.live.filter(leadsToClosed))?.address;
    if (login === undefined || address === undefined) return undefined;
    return async (scene) => {
      const { world, model } = scene;
      const [user, to] = [model.ownerOf(login), model.ownerOf(address)];
      if (user?.workingPassword === undefined || to === undefined || model.queued !== undefined) return;
      const subject = scene.newSubject(address);
      scene.transcript.push(`${login}> submits ${subject}`);
      const client = world.frontEnd.connect('submission');
      await world.finish(client.logIn(login, user.workingPassword));
      const isAccepted = await world.finish(client.send(login, address, subject));
      await world.deliverNewMail();
      const accepts = ({ acceptedSenders }: Recipient) => acceptedSenders.size === 0 || holds(acceptedSenders, user);
      model.whileOpen(accepts, () => {
        if (!isAccepted && hasReaders(to)) throw new Mismatch('receives', `${subject} is refused`);
        model.deliver({ subject, to });
      });
      // A group in another storage group bounces what it cannot deliver.
      for (const each of reachedFrom(user, ({ isLive }) => isLive)) each.allowedMail.add(bounceOf(subject));
    };
  },
};
