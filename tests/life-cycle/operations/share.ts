/** A user gives another one rights on the inbox, as IMAP's SETACL does. */
import { present } from '../../../src/base/assert.ts';
import type { Operation } from '../dice.ts';
import type { Model, Recipient } from '../model.ts';
import { Mismatch } from '../scene.ts';

export const share: Operation = {
  weight: 4,
  draw: (dice, model) => {
    const { mailboxes } = model;
    const drawn = dice.recipient(mailboxes.filter(({ workingPassword }) => workingPassword !== undefined));
    const grantee =
      drawn &&
      dice.recipient(mailboxes.filter((each) => each !== drawn && (canShare(model, drawn, each) || dice.chance(20))));
    if (drawn === undefined || grantee === undefined) return undefined;
    const [name, address] = [drawn.address, dice.oneOf(grantee.addresses)];
    const rights = drawn.readers.has(grantee) ? '' : 'lr';
    return async (scene) => {
      const [owner, user] = [scene.model.ownerOf(name), scene.model.ownerOf(address)];
      if (owner?.workingPassword === undefined || user?.kind !== 'mailbox' || user === owner) return;
      scene.transcript.push(`${name}> SETACL INBOX ${address} "${rights}"`);
      const account = await scene.open(owner);
      const inbox = present(account.findFolder('INBOX', 'a'), 'The owner has all rights');
      const found = account.findGrantee(address);
      const named = found && account.mayGrantTo(inbox, found) ? found : undefined;
      const isKnown = canShare(scene.model, owner, user);
      if (isKnown !== (named !== undefined))
        throw new Mismatch('command', `SETACL must ${isKnown ? 'succeed' : 'be refused'}`);
      if (named === undefined) return scene.remark('refused');
      await scene.world.finish(account.setRights(inbox, { ...named, rights }));
      owner.readers[rights === '' ? 'delete' : 'add'](user);
      scene.model.grants.push({ user, on: owner });
    };
  },
};

/** Within one storage group and one customer. Earlier rights remain when a rename separates the two. */
function canShare({ policy }: Model, owner: Recipient, user: Recipient): boolean {
  const isSameCustomer = policy.isSameCustomer(owner.domain, user.domain);
  return owner.storageGroup === user.storageGroup && (isSameCustomer || owner.readers.has(user));
}
