/**
 * Commands that a client said to another copy, which may have done them before it died. Most can be done again. Of the
 * others the store knows whether they were done, and what their answer was (store/messages/command-history.ts).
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

/**
 * `run` answers what was done before, too. `done`: all that is left to say is OK. `unknown`: the client has to look.
 */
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
  if (once === undefined) return 'unknown';
  try {
    return store.responseTo(once)?.pairs.length === 0 ? 'done' : 'run';
  } catch (error) {
    if (isProblem(error, 'CommandForgotten')) return 'unknown';
    throw error;
  }
}

/**
 * The commands behind it may have been done, too. Then it would remove what they have left: a folder that got its name
 * after the DELETE was refused, a message that got its flag after the EXPUNGE.
 */
function mayRemoveMore({ store, selected, once }: SessionContext, definition: CommandDefinition): boolean {
  if (definition === deleteFolder) return true;
  if (selected === undefined || ![close, expunge, uidExpunge].includes(definition)) return false;
  const sinceModseq = once?.saidSinceLsn ?? 0;
  const changed = store.changes.messages(selected.folder.id, { afterUid: 0, sinceModseq }, accountLimits.pageRows);
  return changed.length >= accountLimits.pageRows || changed.some(({ flags }) => (flags & FLAG_DELETED) !== 0);
}

/** A command that was done and is refused now, because others have changed something since: NO would be wrong. */
export function wasAlreadyExecuted({ store, once }: SessionContext, error: unknown): boolean {
  if (isProblem(error, 'CommandForgotten') || isProblem(error, 'CommandDone')) return true;
  return once?.saidSinceLsn !== undefined && store.responseTo(once) !== undefined;
}
