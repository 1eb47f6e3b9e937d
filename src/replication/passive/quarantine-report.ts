/** Lists the records of quarantined tails and what became of each, for Get-QuarantinedChange. It changes nothing. */

import type { Disk } from '../../log/disk.ts';
import type { DivergentTail, TailMessage, TailMessageState } from '../../store/delivery/divergent-tail.ts';
import type { TailChange } from '../../store/delivery/tail-changes.ts';
import type { Queries } from '../../store/queries.ts';
import { listTails, type Tail } from '../divergent-tails.ts';
import { replicationLimits } from '../limits.ts';
import { keyOf } from './mail-return.ts';

export interface QuarantinedChange {
  readonly folder: string;
  readonly lsn: number;
  readonly type: string;
  readonly mailbox: string | null;
  readonly mailFolder: string | null;
  readonly what: string;
  readonly state: 'There' | 'Removed' | 'TooOld' | 'Waiting' | 'Aside' | 'Lost';
}

interface TailSource {
  readonly disk: Disk;
  readonly survey: (tail: Tail) => Promise<DivergentTail>;
  readonly query: <T>(read: (queries: Queries) => T) => Promise<T>;
  readonly progress: ReadonlyMap<string, { seen: ReadonlySet<string>; refusals: ReadonlyMap<string, string> }>;
}

/** Returns at most `replicationLimits.listedChanges` rows. Problem('CopyNotOpen' | …) */
export async function listQuarantinedChanges(source: TailSource): Promise<readonly QuarantinedChange[]> {
  const rows: QuarantinedChange[] = [];
  for (const tail of await listTails(source.disk)) {
    const found = await source.survey(tail);
    const messages: QuarantinedChange[] = [];
    for (const message of found.messages) messages.push(await messageRow(source, tail, found, message));
    rows.push(...[...messages, ...(await changeRows(source, tail, found))].sort((one, other) => one.lsn - other.lsn));
    if (rows.length >= replicationLimits.listedChanges) break;
  }
  return rows.slice(0, replicationLimits.listedChanges);
}

async function messageRow(
  source: TailSource,
  tail: Tail,
  found: DivergentTail,
  message: TailMessage,
): Promise<QuarantinedChange> {
  const { lsn, sender, recipients, sizeBytes, folderId } = message;
  const progress = source.progress.get(tail.folder);
  const isSeen = tail.settled !== undefined || progress?.seen.has(keyOf(message)) === true;
  return await source.query((queries) => {
    const known = found.stateOf(message, queries);
    const state = isPremature(known, tail, queries) ? 'missing' : known.state;
    const place = folderId === undefined ? undefined : found.placeOf(folderId, queries);
    const refusal = progress?.refusals.get(keyOf(message));
    const from = folderId === undefined ? `a message from <${sender}> was delivered` : 'a message was added';
    return {
      folder: tail.folder,
      lsn,
      type: folderId === undefined ? 'MessageDelivered' : 'MessagesAppended',
      mailbox: place?.address ?? recipients.join(', '),
      mailFolder: place?.folderName ?? null,
      what: `${from}, ${sizeBytes} bytes${refusal === undefined ? '' : `; not taken: ${refusal}`}`,
      state: state === 'missing' && !tail.returns ? 'Aside' : messageState(state, isSeen),
    };
  });
}

function changeRows(source: TailSource, { folder }: Tail, found: DivergentTail): Promise<readonly QuarantinedChange[]> {
  return source.query((queries) => found.changes.map((change) => ({ folder, ...changeRow(found, change, queries) })));
}

function changeRow(
  found: DivergentTail,
  { lsn, type, mailboxId, folderId, what }: TailChange,
  queries: Queries,
): Omit<QuarantinedChange, 'folder'> {
  const place = folderId === undefined ? undefined : found.placeOf(folderId, queries);
  const address = place?.address ?? (mailboxId === undefined ? undefined : found.addressOf(mailboxId, queries));
  return { lsn, type, mailbox: address ?? null, mailFolder: place?.folderName ?? null, what, state: 'Lost' };
}

/** Until the database has replayed up to the tail, a missing folder does not mean that the folder was deleted. */
export function isPremature({ state }: TailMessageState, { behindLsn }: Tail, { tally }: Queries): boolean {
  return state === 'placeless' && tally.appliedLsn < behindLsn;
}

function messageState(state: TailMessageState['state'], isSeen: boolean): QuarantinedChange['state'] {
  if (state === 'removed') return 'Removed';
  if (state === 'too-old') return 'TooOld';
  if (state === 'placeless') return 'Lost';
  return state === 'there' || isSeen ? 'There' : 'Waiting';
}
