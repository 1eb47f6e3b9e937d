/** A user gives another one rights on the inbox with IMAP's SETACL. */
import type { Operation } from '../dice.ts';
import type { Model, Recipient } from '../model.ts';
import { Mismatch } from '../scene.ts';

export const share: Operation = {
  weight: 4,
  draw: (dice, model) => {
    const { mailboxes } = model;
    const drawn = dice.recipient(mailboxes.filter(({ workingPassword }) => workingPassword !== undefined));
    // Mostly within one storage group: sharing.ts has the sequences that favour others.
    const grantee =
      drawn &&
      dice.recipient(
        mailboxes.filter(
          (each) =>
            each !== drawn &&
            ((each.storageGroup === drawn.storageGroup && canShare(model, drawn, each)) || dice.chance(20)),
        ),
      );
    if (drawn === undefined || grantee === undefined) return undefined;
    const [name, address] = [drawn.address, dice.oneOf(grantee.addresses)];
    const rights = drawn.readers.has(grantee) ? '' : 'lr';
    return async (scene) => {
      const [owner, user] = [scene.model.ownerOf(name), scene.model.ownerOf(address)];
      if (owner?.workingPassword === undefined || user?.kind !== 'mailbox' || user === owner) return;
      scene.transcript.push(`${name}> SETACL INBOX ${address} "${rights}"`);
      const session = await scene.world.finish(scene.imap.logIn(owner.address));
      const { status, line } = await scene.world.finish(session.ask(`SETACL INBOX ${address} "${rights}"`));
      session.close('done');
      const succeeds = canShare(scene.model, owner, user);
      if (succeeds !== (status === 'OK'))
        throw new Mismatch('command', `SETACL must ${succeeds ? 'succeed' : 'be refused'}: ${line}`);
      if (!succeeds) return scene.remark('refused');
      owner.readers[rights === '' ? 'delete' : 'add'](user);
      scene.model.grants.push({ user, on: owner });
    };
  },
};

/** Within one customer. Earlier rights remain when a rename separates the two. */
function canShare({ policy }: Model, owner: Recipient, user: Recipient): boolean {
  return policy.isSameCustomer(owner.domain, user.domain) || owner.readers.has(user);
}
