/** Mail in the spam quarantine stays bound to its recipient's GUID, whatever happens to either mailbox meanwhile. */
import type { Operation } from '../dice.ts';
import { manages } from '../model.ts';
import { Mismatch } from '../scene.ts';
import { OPERATOR, SPAMMER } from '../world/names.ts';

export const holdSpam: Operation = {
  weight: 4,
  draw: (dice, model) => {
    const [address, keeper] = [dice.recipient(model.live)?.address, dice.recipient(model.mailboxes)?.address];
    if (address === undefined || keeper === undefined) return undefined;
    return async (scene) => {
      const { world, model } = scene;
      const [to, mailbox] = [model.ownerOf(address), model.find(OPERATOR, keeper, 'mailbox')];
      if (to === undefined || mailbox === undefined || model.queued !== undefined || 'customers' in world.site) return;
      if (model.quarantineMailbox === undefined)
        await scene.run(
          OPERATOR,
          'Set-ContentFilterConfig',
          { QuarantineMailbox: keeper, QuarantineRetentionPeriod: 365 },
          true,
        );
      model.quarantineMailbox ??= mailbox;
      const subject = scene.newSubject(address);
      scene.transcript.push(`The spam filter quarantines ${subject}`);
      if (await world.finish(world.frontEnd.connect('smtp').send(SPAMMER, address, subject)))
        model.quarantined.push({ subject, to, address });
    };
  },
};

export const releaseSpam: Operation = {
  weight: 4,
  draw: (dice, { quarantined: [oldest] }) => {
    if (oldest === undefined) return undefined;
    const caller = dice.caller(oldest.address);
    return async (scene) => {
      const { world, model } = scene;
      const [held] = model.quarantined;
      if (held === undefined || model.queued !== undefined) return;
      const { subject, to, address } = held;
      const rows = await scene.list('Get-QuarantineMessage', { Subject: subject });
      if (rows.length !== 1) throw new Mismatch('listing', `The spam quarantine has ${subject} ${rows.length} times`);
      const succeeds = to.isLive && manages(caller, address) && manages(caller, to.address);
      await scene.run(caller, 'Release-QuarantineMessage', { Identity: rows[0]?.['Identity'] }, succeeds);
      if (!succeeds) return;
      await world.deliverNewMail();
      model.quarantined.shift();
      model.deliver(held);
    };
  },
};
