/** Plans what Search-Mailbox -DeleteContent does with its matches in one folder. */
import { PENDING_FOLDER } from '../../mail/collection-names.ts';
import { runsOf } from '../database/uid-ranges.ts';
import type { Fact } from '../facts.ts';
import type { MessageRow } from '../mail-types.ts';
import { planHiddenRemoval } from '../messages/plan-messages.ts';
import type { PlanContext } from '../plan-context.ts';
import { planHiding } from '../retention/plan-retention.ts';
import { planObjects } from '../submissions/object-list.ts';
import { failed, openSubmissions, SUBMISSION, type Submissions } from '../submissions/submissions.ts';

const PURGED = '550 5.7.1 An administrator deleted the message while it was waiting';

export interface Matches {
  readonly mailboxId: number;
  readonly folderId: number;
  /** The UIDs of messages and of deleted items, ascending. */
  readonly uids: readonly number[];
}

type Content = Pick<MessageRow, 'bodyId' | 'sizeBytes' | 'internalDateMs'>;

/** The submissions end first: if the log ends after that, the message is still there for the next attempt. */
export function planPurgeOf(state: PlanContext, matches: Matches, submissions: Pick<Submissions, 'findBody'>): Fact[] {
  const { queries, mailboxState } = state;
  const { mailboxId, folderId, uids } = matches;
  const folder = queries.folderById(folderId);
  const messages = folder?.mailboxId === mailboxId ? uids.flatMap((uid) => queries.message(folderId, uid) ?? []) : [];
  const items = uids.flatMap((uid) => mailboxState.deletedItem(mailboxId, folderId, uid) ?? []);
  const contents = [...messages, ...items];
  const stopped = openSubmissions(queries, mailboxId)
    .filter((each) => each.replies === undefined && contents.some(({ sizeBytes }) => sizeBytes === each.sizeBytes))
    .filter((each) => contents.map(({ bodyId }) => bodyId).includes(submissions.findBody(mailboxId, each) ?? 0))
    .map((each) => failed({ ...each, ...(each.release && { mayHaveArrived: true }) }, PURGED));
  const ranges = runsOf(messages.map(({ uid }) => uid));
  return [
    ...planObjects(queries, mailboxId, SUBMISSION, stopped),
    ...planPendingRemoval(state, mailboxId, contents),
    ...queries.lessons.planRemoval(
      mailboxId,
      contents.map(({ bodyId }) => bodyId),
    ),
    ...planHiding(items),
    ...(folder === undefined || ranges.length === 0 ? [] : [planHiddenRemoval(state, folder, ranges)]),
  ];
}

/** An invitation that has not reached the calendar yet. It has its own body id, so its content identifies it. */
function planPendingRemoval({ queries }: PlanContext, mailboxId: number, purged: readonly Content[]): Fact[] {
  const folder = queries.folderByName(mailboxId, PENDING_FOLDER);
  if (folder === undefined || folder.messageCount === 0) return [];
  const keyOf = ({ bodyId, sizeBytes, internalDateMs }: Content): string =>
    [sizeBytes, internalDateMs, queries.contents(bodyId)?.checksum].join();
  const keys = new Set(purged.map(keyOf));
  const pending = queries.messages(folder.id, 1, folder.uidNext, folder.messageCount);
  const ranges = runsOf(pending.filter((row) => keys.has(keyOf(row))).map(({ uid }) => uid));
  return ranges.length === 0 ? [] : [{ type: 'MessagesExpunged', folderId: folder.id, ranges }];
}
