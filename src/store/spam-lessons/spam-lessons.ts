/**
 * The messages that users have filed into or out of Junk, from which each hub trains its filter at its own pace
 * (transport/filter/spam-trainer.ts). A lesson is logged with its move, so it survives a failover. It only refers to
 * the message, and ends when that is purged, erased or no longer kept as a deleted item.
 */
import { Problem } from '../../base/problem.ts';
import type { ChangePort } from '../change-port.ts';
import type { FactOf } from '../facts.ts';
import type { Folder } from '../mail-types.ts';
import type { Queries } from '../queries.ts';
import type { LessonPosition, LessonRow } from './lesson-rows.ts';

export interface Lesson extends LessonPosition {
  readonly isSpam: boolean;
  /** Null if the message is gone, or its mailbox is no longer in use here. */
  readonly message: { readonly address: string; readonly sizeBytes: number } | null;
}

/** Mail clients that ignore special-use attributes create their own folders with these names. */
const JUNK_NAME = /^(junk|spam|junk e-?mail)$/i;
const TRASH_NAME = /^(trash|deleted (items|messages))$/i;
const BEGINNING: LessonPosition = { lsn: 0, bodyId: 0 };

export class SpamLessons {
  readonly #port: Pick<ChangePort, 'state'>;

  constructor(port: Pick<ChangePort, 'state'>) {
    this.#port = port;
  }

  /** The next page. A position beyond the log is from an earlier storage group of this name, and is ignored. */
  after(position: LessonPosition = BEGINNING): Lesson[] {
    const { queries, tally } = this.#port.state();
    return queries.lessons.after(position.lsn > tally.appliedLsn ? BEGINNING : position).map((row) => {
      return { lsn: row.lsn, bodyId: row.bodyId, isSpam: row.isSpam, message: messageOf(queries, row) };
    });
  }

  /** A hub may read no other message than that of a lesson. Problem('LessonNotFound') */
  checkReadable(bodyId: number): void {
    const { queries } = this.#port.state();
    const row = queries.lessons.of(bodyId);
    if (row === undefined || messageOf(queries, row) === null)
      throw new Problem('LessonNotFound', `Cannot read message ${bodyId} for the spam filter: it has no lesson.`);
  }
}

function messageOf(queries: Queries, { mailboxId, bodyId }: LessonRow): Lesson['message'] {
  const address = queries.mailboxById(mailboxId)?.address;
  const sizeBytes = address === undefined ? undefined : queries.contents(bodyId)?.sizeBytes;
  return address === undefined || sizeBytes === undefined ? null : { address, sizeBytes };
}

/**
 * For `uids` of `source`, which a user copies or moves to `target`. The fact must precede that of the move: a move that
 * is in the log is not repeated after a failover. Moving spam to Trash does not mark it as ham.
 */
export function planLessons(
  queries: Queries,
  { source, target, uids }: { readonly source: Folder; readonly target: Folder; readonly uids: readonly number[] },
): FactOf<'LessonsSet'>[] {
  const [from, to] = [kindOf(queries, source), kindOf(queries, target)];
  if (to !== (from === 'junk' ? 'other' : 'junk')) return [];
  const bodyIds = uids.flatMap((uid) => queries.message(source.id, uid)?.bodyId ?? []);
  return queries.lessons.plan(target.mailboxId, to === 'junk', bodyIds);
}

/** A subfolder has the kind of its top-level folder. */
function kindOf(queries: Queries, folder: Folder): 'junk' | 'trash' | 'other' {
  const [name = ''] = folder.name.split('/');
  const top = name === folder.name ? folder : queries.folderByName(folder.mailboxId, name);
  const use = folder.specialUse ?? top?.specialUse;
  if (use === '\\Junk' || JUNK_NAME.test(name)) return 'junk';
  return use === '\\Trash' || TRASH_NAME.test(name) ? 'trash' : 'other';
}
