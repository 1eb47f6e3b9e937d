/**
 * MODSEQs (RFC 7162), and which of its extensions a client has switched on. A client that never heard of them gets the
 * answers that it always got; once it uses one, every change that it is told of says its UID and its MODSEQ, until it
 * disconnects.
 */
import type { MessageRow } from '../../../store/mail-store.ts';
import type { SessionContext } from '../command.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { untagged } from '../wire/print.ts';
import { SyntaxFault } from '../wire/token.ts';

export interface EnabledExtensions {
  condstore: boolean;
  /** Expunged messages are told by UID. */
  qresync: boolean;
}

/**
 * Between two lines of an answer. The first command that uses MODSEQs in an open folder brings the point from which to
 * catch up (RFC 7162 3.1). It lies before what is still to be told: a client that is cut off now would miss that.
 */
export function enableCondstore({ enabled, selected, store, out }: SessionContext): void {
  if (enabled.condstore) return;
  enabled.condstore = true;
  const folder = selected && store.folderById(selected.folder.id);
  if (selected === undefined || folder === undefined) return;
  out.text(untagged('OK', 'Highest', `HIGHESTMODSEQ ${Math.min(selected.toldModseq, folder.highestModseq)}`));
}

/** The grammar allows 63 bits; ours are safe integers, and none is above. */
const MODSEQ = /^\d{1,19}$/;

export function readModseq(args: ArgumentReader): number {
  const word = args.word();
  if (!MODSEQ.test(word)) throw new SyntaxFault('A MODSEQ is missing');
  return Math.min(Number(word), Number.MAX_SAFE_INTEGER);
}

export function printModseq({ modseq }: Pick<MessageRow, 'modseq'>): string {
  return `MODSEQ (${modseq})`;
}
