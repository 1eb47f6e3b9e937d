/**
 * Which hosts need what of a copy (base/callers.ts). Whoever reaches a copy's port
 * reaches all mail and every password behind it.
 */
import type { CallerRole } from '../base/callers.ts';
import { copyMethods, IMAP_SERVICE, LANES_SERVICE, MAIL_SERVICE, REPAIR_SERVICE } from './copy-protocol.ts';

/** Hosts on which administrators' commands are carried out. A host that runs nothing but its vote is none of them. */
export const commandHosts: readonly CallerRole[] = ['mailbox', 'hub', 'access'];
const otherCopies: readonly CallerRole[] = ['mailbox'];

/** By the service that the first frame of a channel names. */
export const copyServiceCallers: Readonly<Record<string, readonly CallerRole[]>> = {
  [MAIL_SERVICE]: commandHosts,
  [IMAP_SERVICE]: ['access'],
  [LANES_SERVICE]: ['access'],
  replication: otherCopies,
  seed: otherCopies,
  [REPAIR_SERVICE]: otherCopies,
};

/** By the method of the mail service. */
export const copyMethodCallers: Readonly<
  Record<(typeof copyMethods)[keyof typeof copyMethods], readonly CallerRole[]>
> = {
  // A node brings back what its quarantine holds.
  [copyMethods.deliver]: ['hub', 'mailbox'],
  [copyMethods.announce]: ['hub', 'mailbox'],
  [copyMethods.messagePiece]: [],
  [copyMethods.returnMessage]: otherCopies,
  [copyMethods.exportMessages]: otherCopies,
  [copyMethods.describeMailbox]: otherCopies,
  [copyMethods.giveMessages]: otherCopies,
  [copyMethods.giveOutline]: otherCopies,
  [copyMethods.giveItems]: otherCopies,
  [copyMethods.giveDeliveries]: otherCopies,
  [copyMethods.leaveMailbox]: otherCopies,
  [copyMethods.prepareMailbox]: otherCopies,
  [copyMethods.takeMessages]: otherCopies,
  [copyMethods.takeOutline]: otherCopies,
  [copyMethods.takeItems]: otherCopies,
  [copyMethods.takeDeliveries]: otherCopies,
  [copyMethods.expectMailbox]: otherCopies,
  [copyMethods.arriveMailbox]: otherCopies,
  [copyMethods.resolve]: ['hub'],
  [copyMethods.room]: ['hub'],
  [copyMethods.mailboxes]: ['hub'],
  // The hash of a password: where clients log in, and where commands look whether there
  // is one. A node has it in its copy anyway.
  [copyMethods.credential]: commandHosts,
  [copyMethods.loginKeys]: ['hub', 'access'],
  [copyMethods.setLoginKeys]: ['hub', 'access'],
  [copyMethods.createMailbox]: commandHosts,
  [copyMethods.listMailboxes]: commandHosts,
  [copyMethods.setCredential]: commandHosts,
  [copyMethods.renameMailbox]: commandHosts,
  [copyMethods.removeMailbox]: commandHosts,
  [copyMethods.removedMailboxes]: commandHosts,
  [copyMethods.connectMailbox]: commandHosts,
  [copyMethods.forwardMailbox]: commandHosts,
  [copyMethods.groups]: commandHosts,
  [copyMethods.groupMembers]: commandHosts,
  [copyMethods.createGroup]: commandHosts,
  [copyMethods.changeMembers]: commandHosts,
  [copyMethods.removeGroup]: commandHosts,
  [copyMethods.limits]: commandHosts,
  [copyMethods.setLimits]: commandHosts,
  [copyMethods.deletedItems]: commandHosts,
  [copyMethods.restoreItems]: commandHosts,
  [copyMethods.contents]: commandHosts,
  [copyMethods.importMessages]: commandHosts,
  [copyMethods.subscribe]: commandHosts,
  [copyMethods.wayOut]: ['hub'],
  // With the passwords of the servers that take it on.
  [copyMethods.takeOutgoing]: ['hub'],
  [copyMethods.outgoingContents]: ['hub'],
  [copyMethods.outgoingResults]: ['hub'],
  [copyMethods.outgoingQueues]: commandHosts,
  [copyMethods.outgoingMessages]: commandHosts,
  [copyMethods.changeOutgoing]: commandHosts,
  // A node has the mail in its copies.
  [copyMethods.exportOutgoing]: otherCopies,
  [copyMethods.holdQueue]: commandHosts,
  [copyMethods.sendConnectors]: commandHosts,
  [copyMethods.setSendConnector]: commandHosts,
  [copyMethods.dkimKeys]: commandHosts,
  [copyMethods.setDkimKey]: commandHosts,
  [copyMethods.sendingTimes]: commandHosts,
  [copyMethods.setSendingTimes]: commandHosts,
  // A node has them in its copies.
  [copyMethods.sendingSettings]: otherCopies,
  [copyMethods.adoptSendingSettings]: otherCopies,
  [copyMethods.senders]: commandHosts,
  [copyMethods.setSenders]: commandHosts,
  // With the password that reads the directory: doors look people up there, and so do commands.
  [copyMethods.peopleSettings]: commandHosts,
  [copyMethods.setPeopleSettings]: commandHosts,
  [copyMethods.ping]: commandHosts,
  [copyMethods.copyState]: [],
  [copyMethods.takesEverything]: [],
  [copyMethods.roomChanged]: [],
  [copyMethods.loginSeen]: ['access'],
};
