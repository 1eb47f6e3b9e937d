/**
 * MODSEQs (RFC 7162). They appear in responses only after the client has used one. From then on, every reported change
 * includes its UID and MODSEQ, until the client disconnects.
 */
import type { MessageRow } from '../../../store/mail-store.ts';
import type { SessionContext } from '../session-context.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { untagged } from '../wire/print.ts';

/**
 * Between two lines of an answer. The first command that uses MODSEQs in an open folder brings the point from which to
 * catch up (RFC 7162 3.1). It lies before what is still to be told: a client that is cut off now would miss that.
 */
export function enableCondstore({ enabled, selected, store, out }: SessionContext): void {
  if (enabled.condstore) return;
  enabled.condstore = true;
  const folder = selected && store.folderById(selected.folder.id);
  if (selected === undefined || folder === undefined) return;
  out.text(
    untagged('OK', 'Highest mod-sequence', `HIGHESTMODSEQ ${Math.min(selected.reportedModseq, folder.highestModseq)}`),
  );
}

export function readModseq(args: ArgumentReader): number {
  return args.number64();
}

export function printModseq({ modseq }: Pick<MessageRow, 'modseq'>): string {
  return `MODSEQ (${modseq})`;
}
