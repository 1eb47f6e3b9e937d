/** Reads the rows of a message set in pages: one query for neighbouring UIDs, and one for each scattered UID. */

import type { MessageRow } from '../../store/mail-types.ts';
import type { Account } from './account.ts';
import type { FolderView } from './folder-view.ts';
import { accountLimits } from './limits.ts';

/** `uids` are ascending and in the view. Messages that were expunged meanwhile are skipped. */
export function* messageRows(
  { messages }: Pick<Account, 'messages'>,
  view: FolderView,
  uids: Uint32Array,
): Generator<MessageRow> {
  for (let start = 0; start < uids.length; start += accountLimits.pageRows) {
    const page = readPage(messages, view, uids.subarray(start, start + accountLimits.pageRows));
    for (const row of page) if (!view.isGone(row.uid)) yield row;
  }
}

function readPage(messages: Account['messages'], view: FolderView, page: Uint32Array): readonly MessageRow[] {
  const first = page[0] ?? 0;
  const last = page.at(-1) ?? 0;
  const areNeighbours = (view.sequenceOf(last) ?? 0) - (view.sequenceOf(first) ?? 0) === page.length - 1;
  if (areNeighbours) return messages.rows(view.folder.id, first, last, page.length);
  return Array.from(page).flatMap((uid) => messages.row(view.folder.id, uid) ?? []);
}
