/** Executes a client's command in the storage group that has the folder which it names. */
import type { CommandDefinition, Completion } from './command.ts';
import { examine } from './commands/examine.ts';
import { select } from './commands/select.ts';
import { isRepeatable } from './dispatch.ts';
import { closeFolder } from './select-folder.ts';
import { enableCondstore } from './selected-folder.ts';
import type { SessionContext } from './session-context.ts';
import type { ArgumentReader } from './wire/arguments.ts';
import { type Command, ImapSyntaxError } from './wire/token.ts';

interface Execution {
  readonly command: Command;
  readonly definition: CommandDefinition;
  readonly args: ArgumentReader;
  /** The previous copy has executed the command (replayed-commands.ts). */
  readonly wasDone: boolean;
}

/**
 * SELECT and EXAMINE take the session to the folder, so that the commands after them run there as any others do. Other
 * commands are only sent there, and the selected folder stays open here.
 */
export async function execute(session: SessionContext, execution: Execution): Promise<Completion> {
  const { command, definition, args, wasDone } = execution;
  const { folderName, run } = definition.prepare(args, session.limits);
  if (definition.needsSelected && session.selected === undefined) throw new ImapSyntaxError('Select a folder first');
  const place = folderName === undefined || wasDone ? undefined : await session.remote.placeOf(folderName);
  if (place === undefined) return await run(session, wasDone);
  if (definition === select || definition === examine) {
    closeFolder(session);
    const moveTo = await session.remote.locate(place);
    return moveTo === null ? await run(session, false) : { moveTo };
  }
  const { output, code, condstore } = await session.remote.run(place, command, session.once, isRepeatable(definition));
  if (condstore) enableCondstore(session);
  session.out.bytes(Buffer.from(output, 'latin1'));
  return code === undefined ? {} : { code };
}
