/** Failovers, also with mail that waits in the hub's queue or in an outbox while later steps change the addresses. */
import type { Operation, Step } from '../dice.ts';
import { keepsMail, type Recipient, reachedFrom, type WaitingMail } from '../model.ts';
import { STORAGE_GROUPS } from '../world/names.ts';

export const failOver: Operation = {
  weight: 2,
  draw: (dice) => {
    const storageGroup = dice.oneOf(STORAGE_GROUPS);
    return async ({ world, transcript }) => {
      transcript.push(`${storageGroup} fails over`);
      await world.failOver(storageGroup);
    };
  },
};

export const failOverWithWaitingMail: Operation = {
  weight: 6,
  draw: (dice, { queued }) => {
    const storageGroup = dice.oneOf(STORAGE_GROUPS);
    if (queued !== undefined) return undefined;
    return async (scene) => {
      const { world, model } = scene;
      if (model.queued !== undefined) return;
      scene.transcript.push(
        `${storageGroup} is down, mail comes for every address, the hub is cut off, and the failover ends`,
      );
      world.cluster.hosted(storageGroup).stop();
      const sending = model.live.flatMap((to) =>
        to.addresses.map(async (address) => {
          const subject = await scene.sendTo(address);
          return subject === undefined ? [] : deliverOutside(storageGroup, { subject, to });
        }),
      );
      model.queued = (await world.finish(Promise.all(sending))).flat();
      world.frontEnd.cutOffHub(true);
      await world.failOver(storageGroup);
    };
  },
};

export const reconnectHub: Step = async ({ world, model, transcript }) => {
  if (model.queued === undefined) return;
  transcript.push('The hub reconnects, and delivers what has waited');
  world.frontEnd.cutOffHub(false);
  await world.deliverWaitingMail();
  for (const mail of model.queued) model.deliver(mail);
  model.queued = undefined;
};

export const reconnect: Operation = { weight: 20, draw: (_dice, { queued }) => queued && reconnectHub };

/** Delivers as far as the storage group that is online can, and returns what waits for the other one. */
function deliverOutside(offline: string, { subject, to }: WaitingMail): readonly WaitingMail[] {
  const isOnline = ({ storageGroup, kind }: Recipient): boolean => storageGroup !== offline && kind !== 'external';
  const reached = reachedFrom(to, (each) => each.isLive && !each.isClosed && isOnline(each));
  const waiting = [to, ...reached.flatMap(({ targets }) => targets)].filter((each) => !isOnline(each));
  // A purged mailbox leaves no trace, so it is known to be gone only when every storage group has said so.
  const dependsOnOffline = (each: Recipient) =>
    reachedFrom(each, () => true).some(({ storageGroup, isPurged }) => storageGroup === offline || isPurged);
  for (const each of reached.filter(({ kind }) => kind === 'mailbox')) {
    // Mail returns to a forwarder whose target is gone when the hub finally gets to it.
    if (each.forwarding?.keepsCopy === false && dependsOnOffline(each)) each.allowedMail.add(subject);
    else if (keepsMail(each)) each.mail.add(subject);
  }
  for (const each of waiting) if (each.kind === 'external') each.allowedMail.add(subject);
  return waiting.map((each) => ({ subject, to: each }));
}
