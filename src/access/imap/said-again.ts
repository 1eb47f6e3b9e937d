/**
 * Commands that a client said to another copy, which may have done them before it died. Most can be done again. Of the
 * others the store knows whether they were done, and what their answer was (store/command-memory.ts).
 */
import { isProblem } from '../../base/problem.ts';
import type { Once } from '../../store/command-memory.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { CommandDefinition } from './command.ts';
import { isRepeatable } from './dispatch.ts';

/**
 * `run` answers what was done before, too. `done`: all that is left to say is OK. `unknown`: the client has to look.
 */
export type SaidAgain = 'run' | 'done' | 'unknown';

export function saidAgain(store: MailStore, definition: CommandDefinition, once: Once | undefined): SaidAgain {
  if (isRepeatable(definition)) return 'run';
  if (once === undefined) return 'unknown';
  try {
    return store.answerTo(once)?.pairs.length === 0 ? 'done' : 'run';
  } catch (error) {
    if (isProblem(error, 'CommandForgotten')) return 'unknown';
    throw error;
  }
}

/** A command that was done and is refused now, because others have changed something since: NO would be wrong. */
export function isDone(store: MailStore, once: Once | undefined, error: unknown): boolean {
  if (isProblem(error, 'CommandForgotten') || isProblem(error, 'CommandDone')) return true;
  return once?.saidSinceLsn !== undefined && store.answerTo(once) !== undefined;
}
