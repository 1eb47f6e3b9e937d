/** Outgoing mail that waits for a slow server. A lock holds it, and its bounce belongs to the GUID that sent it. */
import { bounceOf, subjectOf } from '../checks.ts';
import type { Operation, Step } from '../dice.ts';
import { holds } from '../model.ts';
import { Mismatch } from '../scene.ts';
import { OPERATOR, PARTNER } from '../world/names.ts';

export const submit: Operation = {
  weight: 5,
  draw: (dice, model) => {
    const drawn = dice.recipient(model.mailboxes.filter(({ workingPassword }) => workingPassword !== undefined));
    if (drawn === undefined || model.queued !== undefined) return undefined;
    const senders = model.live.filter((each) => each === drawn || each.senders.has(drawn));
    const [login, from] = [dice.oneOf(drawn.addresses), dice.oneOf(dice.oneOf(senders).addresses)];
    return async (scene) => {
      const { world, model } = scene;
      const [submitter, sender] = [model.ownerOf(login), model.ownerOf(from)];
      if (submitter?.workingPassword === undefined || model.queued !== undefined) return;
      if (sender === undefined || (sender !== submitter && !sender.senders.has(submitter))) return;
      const subject = scene.newSubject(PARTNER);
      scene.transcript.push(`${login}> submits ${subject} from ${from}, and the other server defers it`);
      const client = world.frontEnd.connect('submission');
      await world.finish(client.logIn(login, submitter.workingPassword));
      if (!(await world.finish(client.send(from, PARTNER, subject))))
        throw new Mismatch('sends', `${subject} is refused`);
      await world.deliverNewMail();
      sender.noteSentBy(submitter, subject);
      model.submissions.push({ subject, submitter, sender });
    };
  },
};

export const answer: Operation = {
  weight: 2,
  draw: (dice, { submissions }) =>
    submissions.length === 0 ? undefined : answerWith(dice.chance(75) ? 'refused' : 'delivered'),
};

export function answerWith(outcome: 'refused' | 'delivered'): Step {
  return async (scene) => {
    const { world, model } = scene;
    if (model.queued !== undefined || model.submissions.length === 0) return;
    world.frontEnd.partnerOutcome = outcome;
    await scene.run(OPERATOR, 'Retry-Queue', {}, true);
    scene.remark(`mail to ${PARTNER} is ${outcome} now`);
    await world.deliverWaitingMail();
    world.frontEnd.partnerOutcome = 'deferred';
    const left = new Set(world.frontEnd.left.get(PARTNER)?.map(subjectOf));
    for (const { subject, submitter, sender, isRevoked } of model.submissions) {
      const [hasLeft, isHeld] = [
        left.has(subject),
        submitter.lockedBy !== undefined || submitter.isPurged || isRevoked,
      ];
      if (hasLeft && isHeld)
        throw new Mismatch(
          'held mail',
          `${subject} has left, although ${submitter.label} is locked, purged or revoked`,
        );
      if (!hasLeft && !isHeld) throw new Mismatch('held mail', `${subject} is held without a lock`);
      if (hasLeft && outcome === 'refused')
        model.whileOpen(
          ({ senders }) => holds(senders, submitter),
          () => model.deliver({ subject: bounceOf(subject), to: sender }),
        );
    }
    model.submissions = model.submissions.filter(({ subject }) => !left.has(subject));
  };
}
