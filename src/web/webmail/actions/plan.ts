/** Decides which actions apply to some emails, and which patches carry them out. */
import { type EmailState, minimalPatch, type Patch } from '../client/patches.ts';
import type { Mailbox, Right } from '../client/types.ts';
import type { MailAction } from '../contracts.ts';

export interface Place {
  readonly mailboxes: readonly Mailbox[];
  /** The folder that is shown. Undefined in a search of several folders. */
  readonly folderId: string | undefined;
  /** In the user's own account, a missing Archive, Junk or Trash is created. */
  readonly isOwn: boolean;
  /** Another account has a folder that takes emails. */
  readonly hasForeignFolders?: boolean;
  /** The user has chosen messages, and not conversations. */
  readonly isPerMessage?: boolean;
}

export const targetRoles = { archive: 'archive', delete: 'trash', junk: 'junk', notJunk: 'inbox' } as const;

const marks = {
  read: { 'keywords/$seen': true },
  unread: { 'keywords/$seen': null },
  flag: { 'keywords/$flagged': true },
  unflag: { 'keywords/$flagged': null },
} as const;

export function isMark(action: MailAction): action is keyof typeof marks {
  return action in marks;
}

/** An email can be in several folders. It leaves only the one that is shown, if it is in that. */
function sources({ mailboxes, folderId = '' }: Place, { mailboxIds }: EmailState): Mailbox[] {
  return mailboxes.filter(({ id }) => (mailboxIds[folderId] ? id === folderId : mailboxIds[id]));
}

function has(right: Right, place: Place, email: EmailState): boolean {
  return sources(place, email).every(({ myRights }) => myRights[right]);
}

function isIn(role: string, place: Place, email: EmailState): boolean {
  return sources(place, email).every((mailbox) => mailbox.role === role);
}

function canFileInto(role: string, { mailboxes, isOwn }: Place): boolean {
  return mailboxes.find((mailbox) => mailbox.role === role)?.myRights.mayAddItems ?? isOwn;
}

function patchesOf(emails: readonly EmailState[], patchOf: (email: EmailState) => Patch): Map<string, Patch> {
  const entries = emails.map((email) => [email.id, minimalPatch(email, patchOf(email))] as const);
  return new Map(entries.filter(([, patch]) => Object.keys(patch).length > 0));
}

function removal(place: Place, email: EmailState): Patch {
  return Object.fromEntries(sources(place, email).map(({ id }) => [`mailboxIds/${id}`, null]));
}

/** `emails` are oldest first. One flagged or unread email marks its conversation, so only the latest is changed. */
export function planMark(action: keyof typeof marks, emails: readonly EmailState[], place: Place): Map<string, Patch> {
  const right = action === 'read' || action === 'unread' ? 'maySetSeen' : 'maySetKeywords';
  const allowed = emails.filter((email) => has(right, place, email));
  const patches = patchesOf(allowed, () => marks[action]);
  if (action === 'read' || action === 'unflag' || place.isPerMessage) return patches;
  const threads = [...Map.groupBy(allowed, ({ threadId }) => threadId).values()];
  const unmarked = threads.filter((thread) => thread.every(({ id }) => patches.has(id)));
  return new Map(unmarked.map((thread) => [thread.at(-1)!.id, marks[action]]));
}

export function planLabel(keyword: string, isOn: boolean, emails: readonly EmailState[], place: Place) {
  const allowed = emails.filter((email) => has('maySetKeywords', place, email));
  return patchesOf(allowed, () => ({ [`keywords/${keyword}`]: isOn || null }));
}

/** Moves into and out of Junk also set the keywords of RFC 8621, section 4.1.1. */
export function planMove(target: Mailbox, emails: readonly EmailState[], place: Place): Map<string, Patch> {
  const verdict = (email: EmailState): Patch => {
    if (!has('maySetKeywords', place, email) || !target.myRights.maySetKeywords || target.role === 'trash') return {};
    if (target.role === 'junk') return { 'keywords/$junk': true, 'keywords/$notjunk': null };
    return isIn('junk', place, email) ? { 'keywords/$junk': null, 'keywords/$notjunk': true } : {};
  };
  const isOutgoing = (email: EmailState): boolean => isIn('sent', place, email) || isIn('drafts', place, email);
  const received = new Set(
    emails.filter((email) => !place.isPerMessage && !isOutgoing(email)).map(({ threadId }) => threadId),
  );
  // Filing a search result leaves the user's replies in Sent and Drafts, as filing it from the inbox does.
  const moved = emails.filter(
    (email) => has('mayRemoveItems', place, email) && !(isOutgoing(email) && received.has(email.threadId)),
  );
  return patchesOf(moved, (email) => ({
    ...removal(place, email),
    [`mailboxIds/${target.id}`]: true,
    ...verdict(email),
  }));
}

/** The server refuses a new email with a keyword that the user may not set in its folder. */
export function settableKeywords(keywords: EmailState['keywords'], { myRights }: Mailbox): EmailState['keywords'] {
  const isSettable = (keyword: string) => (keyword === '$seen' ? myRights.maySetSeen : myRights.maySetKeywords);
  return Object.fromEntries(Object.entries(keywords).filter(([keyword]) => isSettable(keyword)));
}

export function deletesPermanently(emails: readonly EmailState[], place: Place): boolean {
  return !canFileInto('trash', place) || emails.every((email) => isIn('trash', place, email));
}

export function leavesNoFolder({ mailboxIds }: EmailState, patch: Patch): boolean {
  return Object.keys(mailboxIds).every((id) => patch[`mailboxIds/${id}`] === null);
}

/** An email that is also in another folder stays there. */
export function planDestroy(emails: readonly EmailState[], place: Place) {
  const allowed = emails.filter((email) => has('mayRemoveItems', place, email));
  const destroyed = allowed.filter((email) => leavesNoFolder(email, removal(place, email)));
  return {
    patches: patchesOf(allowed, (email) => removal(place, email)),
    destroyIds: new Set(destroyed.map(({ id }) => id)),
  };
}

export function canRun(action: MailAction, emails: readonly EmailState[], place: Place): boolean {
  if (isMark(action)) return planMark(action, emails, place).size > 0;
  if (action === 'copy') return place.hasForeignFolders === true && emails.length > 0;
  const movable = emails.filter((email) => has('mayRemoveItems', place, email));
  if (action === 'move' || action === 'delete') return movable.length > 0;
  if (!canFileInto(targetRoles[action], place)) return false;
  if (action === 'notJunk') return movable.some((email) => isIn('junk', place, email));
  const exempt = action === 'junk' ? ['junk', 'sent', 'drafts'] : ['archive', 'junk', 'drafts'];
  return movable.some((email) => !exempt.some((role) => isIn(role, place, email)));
}
