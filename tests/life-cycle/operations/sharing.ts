/** Administrators share an inbox, or grant read-only access to a mailbox: to a user, a group or Default. */
import type { Operation } from '../dice.ts';
import { EVERYONE, type Grantee, type Model, type Recipient } from '../model.ts';
import type { Scene } from '../scene.ts';
import { anyMailbox, onMailbox } from './account.ts';

interface Right {
  readonly holders: 'readers' | 'viewers';
  readonly noun: string;
  readonly path: string;
  readonly role: string;
}

const INBOX: Right = { holders: 'readers', noun: 'MailboxFolderPermission', path: ':/Inbox', role: 'Reviewer' };
const MAILBOX: Right = { holders: 'viewers', noun: 'MailboxPermission', path: '', role: 'ReadPermission' };

export const shareInbox = grant(10, INBOX);
export const unshareInbox = revoke(3, INBOX);
export const grantReading = grant(6, MAILBOX);
export const revokeReading = revoke(2, MAILBOX);

function granteeOf({ model }: Scene, caller: string, name: string): Grantee | undefined {
  return name === EVERYONE ? name : model.find(caller, name);
}

/** A folder is not shared with another customer, but an entry outlasts the rename that separates the two. */
function mayGet({ policy }: Model, right: Right, on: Recipient, user: Grantee): boolean {
  if (user === EVERYONE) return true;
  const isColleague = policy.isSameCustomer(user.domain, on.domain) || on.readers.has(user);
  return user !== on && !user.isShared && (right === MAILBOX || isColleague);
}

function grant(weight: number, right: Right): Operation {
  return onMailbox(weight, anyMailbox, (dice, model, subject) => {
    const User = dice.chance(20) ? EVERYONE : dice.other(subject, model.live);
    return async (scene, { caller, Identity }, on) => {
      scene.world.showCustomersToCopies();
      const user = granteeOf(scene, caller, User);
      const succeeds = on?.isFrozenFor(caller) === false && user !== undefined && mayGet(scene.model, right, on, user);
      const parameters = { Identity: Identity + right.path, User, AccessRights: right.role };
      await scene.run(caller, `Add-${right.noun}`, parameters, succeeds);
      if (!succeeds) return;
      on[right.holders].add(user);
      if (right === MAILBOX && user !== EVERYONE) on.delegates.delete(user);
      scene.model.grants.push({ user, on });
    };
  });
}

function revoke(weight: number, right: Right): Operation {
  const candidates = ({ mailboxes }: Model) => mailboxes.filter((each) => each[right.holders].size > 0);
  return onMailbox(weight, candidates, (dice, model, subject) => {
    const holders = model.find(subject.caller, subject.Identity)?.[right.holders];
    const named = model.live.filter((each) => holders?.has(each));
    const User = holders?.has(EVERYONE) && dice.chance(60) ? EVERYONE : dice.other(subject, named);
    return async (scene, { caller, Identity }, on) => {
      const user = granteeOf(scene, caller, User);
      // A removed grantee is still listed, by its GUID.
      if (user === undefined && User.startsWith('#')) return;
      const succeeds = user !== undefined && on?.[right.holders].has(user) === true;
      const parameters = {
        Identity: Identity + right.path,
        User,
        ...(right === MAILBOX && { AccessRights: right.role }),
      };
      await scene.run(caller, `Remove-${right.noun}`, parameters, succeeds);
      if (succeeds) on[right.holders].delete(user);
    };
  });
}
