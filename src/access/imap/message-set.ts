/** Parses a command's message set, and resolves it against the session's view of the folder. */
import { parseSequenceSet, resolve, type SequenceRange } from '../../mail/uid-set.ts';
import type { SelectedFolder } from './selected-folder.ts';
import type { ArgumentReader } from './wire/arguments.ts';
import { ImapSyntaxError } from './wire/token.ts';

export type Numbering = 'sequence' | 'uid';

export interface MessageSet {
  readonly numbering: Numbering;
  readonly ranges: readonly SequenceRange[];
  /** `$` (RFC 5182), which has no ranges. */
  readonly isSaved?: true;
}

export function readMessageSet(args: ArgumentReader, numbering: Numbering): MessageSet {
  if (args.accepts('$')) return { numbering, ranges: [], isSaved: true };
  const ranges = parseSequenceSet(args.word());
  if (ranges === undefined) throw new ImapSyntaxError('Invalid message set');
  return { numbering, ranges };
}

/**
 * Returns ascending UIDs of messages in the client's view. An unknown UID is ignored. An unknown sequence number is an
 * error (RFC 3501 9, seq-number), except in an empty folder, where clients commonly send `1:*`.
 */
export function resolveMessages(folder: SelectedFolder, set: MessageSet): Uint32Array {
  const { uids } = folder;
  if (set.isSaved) return Uint32Array.from(folder.saved.uids.select(uids));
  if (set.numbering === 'uid') return Uint32Array.from(resolve(set.ranges, uids.at(-1) ?? 0).select(uids));
  const asked = resolve(set.ranges, uids.length).ranges();
  if (uids.length > 0 && (asked.at(-1)?.last ?? 0) > uids.length) throw new ImapSyntaxError('No such message');
  const [only] = asked;
  if (only !== undefined && asked.length === 1) return uids.subarray(only.first - 1, only.last);
  return Uint32Array.from(asked.flatMap(({ first, last }) => Array.from(uids.subarray(first - 1, last))));
}
