/** Opens a folder for SELECT and EXAMINE, and sends their responses (RFC 3501 6.3.1, RFC 9051 6.3.2). */
import { FLAG_SEEN } from '../../mail/flags.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import type { Folder } from '../../store/mail-types.ts';
import { hasAny } from '../../store/sharing/rights.ts';
import type { Completion } from './command.ts';
import { type SelectArguments, sendChanges } from './resync.ts';
import { SelectedFolder } from './selected-folder.ts';
import type { SessionContext } from './session-context.ts';
import { existingFolder, sendListed } from './syntax/folder-name.ts';
import { mailboxIdCode } from './syntax/object-ids.ts';
import { untagged } from './wire/print.ts';
import { ImapSyntaxError } from './wire/token.ts';

/** A failure leaves no folder selected, as the RFC requires. */
export async function selectFolder(
  session: SessionContext,
  args: SelectArguments,
  isExamine: boolean,
): Promise<Completion> {
  const { name, condstore, known } = args;
  const { enabled } = session;
  if (known !== undefined && !enabled.qresync) throw new ImapSyntaxError('QRESYNC was not enabled');
  closeFolder(session);
  const folder = existingFolder(session, name, { needs: 'r' });
  const rights = session.account.rightsIn(folder);
  // Without any right to change the folder, it is READ-ONLY (RFC 4314 5.2).
  const readOnly = isExamine || !hasAny(rights, 'istwe');
  if (condstore) enabled.condstore = true;
  const selected = new SelectedFolder(session, { folder, readOnly });
  session.select(selected);
  const { out } = session;
  selected.announcedFlags.sendFlags();
  out.text(untagged(String(selected.uids.length), 'EXISTS'));
  if (enabled.rev2) sendListed(session, folder, name);
  else out.text(untagged(String(selected.recentCount), 'RECENT'));
  selected.announcedFlags.sendPermanentFlags();
  out.text(untagged('OK', 'UIDs are valid', `UIDVALIDITY ${folder.uidValidity}`));
  out.text(untagged('OK', 'Predicted next UID', `UIDNEXT ${folder.uidNext}`));
  out.text(untagged('OK', 'Highest mod-sequence', `HIGHESTMODSEQ ${folder.highestModseq}`));
  out.text(untagged('OK', 'Mailbox ID', mailboxIdCode(session.store, folder)));
  if (isNearlyFull(session, folder)) out.text(untagged('NO', 'The mailbox is nearly full', 'OVERQUOTA'));
  const unseen = enabled.rev2 ? undefined : await firstUnseen(session, folder, selected);
  if (unseen !== undefined) out.text(untagged('OK', 'First unseen', `UNSEEN ${unseen}`));
  if (known !== undefined) await sendChanges(session, { folder, selected }, known);
  return { code: readOnly ? 'READ-ONLY' : 'READ-WRITE' };
}

/** CLOSED tells the client that the following responses concern the new folder (RFC 7162 3.2.11). */
export function closeFolder(session: SessionContext): void {
  if (session.selected !== undefined && (session.enabled.qresync || session.enabled.rev2))
    session.out.text(untagged('OK', 'Previous folder closed', 'CLOSED'));
  session.select(undefined);
}

/** Whether the mailbox has reached its warning quota (RFC 9208 5.3). */
function isNearlyFull(session: SessionContext, folder: Folder): boolean {
  const { usedBytes, warningBytes } = session.store.settings.quota(folder.mailboxId);
  return usedBytes >= warningBytes;
}

/** Scans a bounded number of rows from the start. The response is optional, so giving up is allowed. */
async function firstUnseen(
  session: SessionContext,
  folder: Folder,
  selected: SelectedFolder,
): Promise<number | undefined> {
  const { messages } = session.account;
  if (folder.unseenCount === 0 && messages.readerIn(folder.mailboxId) === undefined) return undefined;
  const { pageRows } = accountLimits;
  const { firstUnseenRows } = session.limits;
  const last = selected.uids.at(-1) ?? 0;
  let first = 1;
  for (let looked = 0; looked < firstUnseenRows; looked += pageRows) {
    const rows = messages.rows(folder.id, first, last, pageRows);
    const unseen = rows.find((row) => (row.flags & FLAG_SEEN) === 0);
    if (unseen !== undefined) return selected.sequenceOf(unseen.uid);
    if (rows.length < pageRows) return undefined;
    first = (rows.at(-1)?.uid ?? last) + 1;
    await session.slice.step();
  }
  return undefined;
}
