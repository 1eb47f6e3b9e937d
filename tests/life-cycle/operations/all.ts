/** Every operation that a sequence is drawn from. A new feature adds a line here (docs/internals/testing.md). */
export { addAppPassword, convertToRegular, convertToShared, lock, revokeAccess, setQuota, unlock } from './account.ts';
export { createGroup, createMailbox, createTwice, reuseAddress } from './create.ts';
export { grantFullAccess, grantSendAs, revokeFullAccess, revokeSendAs } from './delegate.ts';
export { failOver, failOverWithWaitingMail, reconnect } from './failover.ts';
export { limitSenders, writeToGroup } from './group-senders.ts';
export { invalidChange } from './invalid-change.ts';
export { interruptedMove, move } from './move.ts';
export { setProtocol } from './protocols.ts';
export { holdSpam, releaseSpam } from './quarantine.ts';
export { purge, remove, undelete } from './remove.ts';
export { addAlias, impersonate, removeAlias, rename } from './rename.ts';
export { backUp, emptyInbox, restore } from './restore.ts';
export { changeHold, erase } from './retention.ts';
export { blockSender } from './sender-lists.ts';
export { share } from './share.ts';
export { answer, submit } from './submit.ts';
export { addMember, forward, removeMember, stopForwarding } from './targets.ts';
export { upload } from './uploads.ts';
