/**
 * Handles commands that are replayed after a failover, and that the previous copy may have executed. Most are safe to
 * repeat. For the others, the store remembers whether they ran and their result (store/idempotency/command-history.ts).
 */
import { isProblem } from '../../base/problem.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import type { CommandDefinition } from './command.ts';
import { close } from './commands/close.ts';
import { deleteFolder } from './commands/delete.ts';
import { expunge, uidExpunge } from './commands/expunge.ts';
import { isRepeatable } from './dispatch.ts';
import type { SessionContext } from './session-context.ts';

/** 'run': execute it; the store returns a remembered result. 'done': just send OK. 'unknown': send BYE. */
export type ReplayAction = 'run' | 'done' | 'unknown';

export function replayActionFor(
  session: SessionContext,
  definition: CommandDefinition,
  isReplayed: boolean,
): ReplayAction {
  const action = isReplayed ? lookUp(session, definition) : 'run';
  return action === 'run' && session.hasMoreToReplay && mayRemoveMore(session, definition) ? 'unknown' : action;
}

function lookUp({ store, once }: SessionContext, definition: CommandDefinition): ReplayAction {
  if (isRepeatable(definition)) return 'run';
  try {
    return store.responseTo(once)?.pairs.length === 0 ? 'done' : 'run';
  } catch (error) {
    if (isProblem(error, 'CommandForgotten')) return 'unknown';
    throw error;
  }
}

/**
 * Later commands may have been executed too, and a replay could remove what they created: a folder that got this name
 * after the DELETE was refused, or a message that was marked \Deleted after the EXPUNGE.
 */
function mayRemoveMore({ account, selected, once }: SessionContext, definition: CommandDefinition): boolean {
  if (definition === deleteFolder) return true;
  if (selected === undefined || ![close, expunge, uidExpunge].includes(definition)) return false;
  const sinceModseq = once.saidSinceLsn ?? 0;
  const changed = account.messages.changed(selected.folder.id, { afterUid: 0, sinceModseq }, accountLimits.pageRows);
  return changed.length >= accountLimits.pageRows || changed.some(({ flags }) => (flags & FLAG_DELETED) !== 0);
}

/** Whether a failed command may have succeeded on the previous copy, in which case NO would be wrong. */
export function wasAlreadyExecuted({ store, once }: SessionContext, error: unknown): boolean {
  if (isProblem(error, 'CommandForgotten') || isProblem(error, 'CommandDone')) return true;
  return once.saidSinceLsn !== undefined && store.responseTo(once) !== undefined;
}
