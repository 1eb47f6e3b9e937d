/** Decides which new messages are announced, and whether the automatic reply is being sent. */
import type { EmailState } from '../client/patches.ts';
import type { Mailbox } from '../client/types.ts';

const SILENT_ROLES = ['junk', 'trash', 'sent', 'drafts', 'archive'];

/** Mail that a rule has filed counts, unless the rule has marked it as read. */
export function isWorthNotice({ keywords, mailboxIds }: EmailState, mailboxes: readonly Mailbox[]): boolean {
  const isWatched = ({ id, role }: Mailbox): boolean => mailboxIds[id] === true && !SILENT_ROLES.includes(role ?? '');
  return !keywords['$seen'] && !keywords['$draft'] && mailboxes.some(isWatched);
}

export function isReplying(absence: { isOn: boolean; fromMs: number | null; untilMs: number | null }, nowMs: number) {
  return absence.isOn && (absence.fromMs ?? nowMs) <= nowMs && nowMs < (absence.untilMs ?? Infinity);
}
