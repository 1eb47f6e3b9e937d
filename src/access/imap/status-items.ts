/** The items of STATUS (RFC 3501 6.3.10), for STATUS itself and for LIST ... RETURN (STATUS (...)) (RFC 5819). */

import type { Folder } from '../../store/mail-types.ts';
import { appendLimitBytes } from '../limits.ts';
import { enableCondstore } from './selected-folder.ts';
import type { SessionContext } from './session-context.ts';
import { printFolderName } from './syntax/folder-name.ts';
import { printMailboxId } from './syntax/object-ids.ts';
import type { ArgumentReader } from './wire/arguments.ts';
import { ImapSyntaxError } from './wire/token.ts';

type Item = (folder: Folder, session: SessionContext) => number | string;

const items = new Map<string, Item>([
  ['MESSAGES', (folder) => folder.messageCount],
  ['RECENT', countRecent],
  ['UIDNEXT', (folder) => folder.uidNext],
  ['UIDVALIDITY', (folder) => folder.uidValidity],
  ['UNSEEN', (folder) => folder.unseenCount],
  ['HIGHESTMODSEQ', highestModseq], // RFC 7162 3.1.2.2
  ['SIZE', (folder) => folder.sizeBytes], // RFC 8438
  ['DELETED', (folder, session) => session.store.deletedSum(folder.id).messages], // RFC 9208 4.1.4
  ['DELETED-STORAGE', (folder, session) => session.store.deletedSum(folder.id).sizeBytes],
  ['APPENDLIMIT', () => appendLimitBytes], // RFC 7889
  ['MAILBOXID', (folder, { store }) => printMailboxId(store, folder)], // RFC 8474
]);

/** STATUS is frequent and recent messages are rare, so the UIDs are listed only if there may be some. */
function countRecent(folder: Folder, { recent, store }: SessionContext): number {
  return recent.isAllTold(folder) ? 0 : recent.count(folder, store.uids(folder.id));
}

/** Requesting this item enables CONDSTORE. */
function highestModseq({ highestModseq: highest }: Folder, session: SessionContext): number {
  enableCondstore(session);
  return highest;
}

/** Returns the item names without duplicates. */
export function readStatusItems(args: ArgumentReader): readonly string[] {
  const names = new Set(args.list(() => args.keyword()));
  for (const name of names) if (!items.has(name)) throw new ImapSyntaxError('Unknown status item');
  if (names.size === 0) throw new ImapSyntaxError('Status items are missing');
  return [...names];
}

export async function printStatus(session: SessionContext, found: Folder, names: readonly string[]): Promise<string> {
  const folder = names.includes('UNSEEN') ? await session.account.messages.counted(found) : found;
  const values = names.map((name) => `${name} ${items.get(name)?.(folder, session) ?? 0}`);
  return `* STATUS ${printFolderName(session, session.account.nameOf(found))} (${values.join(' ')})\r\n`;
}
