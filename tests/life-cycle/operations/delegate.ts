/** Full access and Send As, which administrators grant. */

import type { Operation } from '../dice.ts';
import type { Model, Recipient } from '../model.ts';

type Right = 'delegates' | 'senders';

export const grantFullAccess = permission(4, 'Add-MailboxPermission', 'delegates', true);
export const revokeFullAccess = permission(1, 'Remove-MailboxPermission', 'delegates', false);
export const grantSendAs = permission(4, 'Add-ADPermission', 'senders', true);
export const revokeSendAs = permission(1, 'Remove-ADPermission', 'senders', false);

function permission(weight: number, command: string, right: Right, isGranted: boolean): Operation {
  // One can send as a group, but not open it.
  const kind = right === 'delegates' ? 'mailbox' : undefined;
  const draw: Operation['draw'] = (dice, model: Model) => {
    const subject = dice.subject(
      model.live.filter((each) => (isGranted ? (kind ?? each.kind) === each.kind : each[right].size > 0)),
    );
    if (subject === undefined) return undefined;
    const { caller, Identity } = subject;
    const holders = model.find(caller, Identity)?.[right];
    const User = dice.other(
      subject,
      model.live.filter((each) => isGranted || holders?.has(each)),
    );
    return async (scene) => {
      const [on, user] = [scene.model.find(caller, Identity, kind), scene.model.find(caller, User)];
      // A removed grantee is still listed, by its GUID.
      if (user === undefined && User.startsWith('#')) return;
      const succeeds =
        on !== undefined &&
        user !== undefined &&
        isValid(right, isGranted, on, user) &&
        !(isGranted && on.isFrozenFor(caller));
      await scene.run(caller, command, { Identity, User }, succeeds);
      if (!succeeds) return;
      on[right][isGranted ? 'add' : 'delete'](user);
      if (right === 'delegates') on.viewers.delete(user);
      scene.model.grants.push({ user, on });
    };
  };
  return { weight, draw };
}

function isValid(right: Right, isGranted: boolean, on: Recipient, user: Recipient): boolean {
  if (!isGranted) return on[right].has(user) || (right === 'delegates' && on.viewers.has(user));
  return right === 'senders' ? !on.senders.has(user) : user !== on && !user.isShared;
}
