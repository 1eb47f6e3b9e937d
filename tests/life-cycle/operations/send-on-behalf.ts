/** Send on Behalf, and the copies of a delegate's mail in the Sent folder of its author. */
import { subjectOf } from '../checks.ts';
import type { Operation } from '../dice.ts';
import { holds, type Model, manages, type Recipient } from '../model.ts';
import { Mismatch } from '../scene.ts';
import { FRIEND } from '../world/names.ts';
import { anyMailbox, onMailbox } from './account.ts';

export const grantSendOnBehalf = onMailbox(4, anyMailbox, (dice, model, subject) => {
  const [name, replaces] = [dice.other(subject, model.live), dice.chance(30)];
  return async (scene, { caller, Identity }, mailbox) => {
    const user = scene.model.find(caller, name);
    // A removed grantee is still listed, by its GUID.
    if (user === undefined && name.startsWith('#')) return;
    const succeeds =
      mailbox !== undefined &&
      user !== undefined &&
      (mailbox.representatives.has(user) || !mailbox.isFrozenFor(caller));
    const parameter = replaces ? 'GrantSendOnBehalfTo' : 'AddSendOnBehalfTo';
    await scene.run(caller, 'Set-Mailbox', { Identity, [parameter]: [name] }, succeeds);
    if (!succeeds) return;
    // A customer's administrator does not replace the users of another customer.
    for (const each of replaces ? mailbox.representatives : [])
      if (manages(caller, each.address)) mailbox.representatives.delete(each);
    mailbox.representatives.add(user);
    scene.model.grants.push({ user, on: mailbox });
  };
});

const represented = ({ mailboxes }: Model) => mailboxes.filter(({ representatives }) => representatives.size > 0);

export const revokeSendOnBehalf = onMailbox(1, represented, (dice, model, subject) => {
  const holders = model.find(subject.caller, subject.Identity)?.representatives;
  const name = dice.other(
    subject,
    model.live.filter((each) => holders?.has(each)),
  );
  return async (scene, { caller, Identity }, mailbox) => {
    const user = scene.model.find(caller, name);
    if (user === undefined && name.startsWith('#')) return;
    const succeeds = user !== undefined && mailbox?.representatives.has(user) === true;
    await scene.run(caller, 'Set-Mailbox', { Identity, RemoveSendOnBehalfTo: [name] }, succeeds);
    if (succeeds) mailbox.representatives.delete(user);
  };
});

const delegating = ({ mailboxes }: Model) =>
  mailboxes.filter((each) => each.senders.size + each.representatives.size > 0);

export const setSentCopies = onMailbox(6, delegating, (dice) => {
  const copies = { sentAs: dice.chance(70), sentOnBehalf: dice.chance(70) };
  const settings = {
    MessageCopyForSentAsEnabled: copies.sentAs,
    MessageCopyForSendOnBehalfEnabled: copies.sentOnBehalf,
  };
  return async (scene, { caller, Identity }, mailbox) => {
    const succeeds = mailbox !== undefined;
    await scene.run(caller, 'Set-Mailbox', { Identity, ...settings }, succeeds);
    if (succeeds) mailbox.copies = copies;
  };
});

function maySendFor(user: Recipient, author: Recipient): boolean {
  const hasRight = holds(author.senders, user) || holds(author.representatives, user);
  return hasRight && user !== author && user.workingPassword !== undefined;
}

export const sendForAnother: Operation = {
  weight: 8,
  draw: (dice, model) => {
    const drawn = dice.recipient(delegating(model));
    const delegate = drawn && dice.recipient(model.mailboxes.filter((each) => maySendFor(each, drawn)));
    if (drawn === undefined || delegate === undefined) return undefined;
    const [login, from] = [dice.oneOf(delegate.addresses), dice.oneOf(drawn.addresses)];
    return async (scene) => {
      const { world, model } = scene;
      const [user, author] = [model.ownerOf(login), model.ownerOf(from)];
      // Under a policy, rules may reject or copy the message. The probes cover that.
      if (model.queued !== undefined || model.policy.isUsed || !user || !author || !maySendFor(user, author)) return;
      const subject = scene.newSubject(FRIEND);
      scene.transcript.push(`${login}> submits ${subject} from ${from}`);
      const client = world.frontEnd.connect('submission');
      await world.finish(client.logIn(login, user.workingPassword ?? ''));
      if (!(await world.finish(client.send(from, FRIEND, subject))))
        throw new Mismatch('sends', `${subject} is refused`);
      await world.deliverNewMail();
      model.friend.mail.add(subject);
      author.noteSentBy(user, subject);
      const left = world.frontEnd.left.get(FRIEND)?.find((each) => subjectOf(each) === subject);
      const sender = /^Sender: <(.*)>\r$/m.exec(String(left))?.[1];
      if (sender !== (holds(author.senders, user) ? undefined : user.address))
        throw new Mismatch('sends', `The Sender field of ${subject} is ${sender ?? 'missing'}`);
    };
  },
};
