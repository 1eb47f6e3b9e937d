/** How an IMAP command is defined. Each command has a file in commands/, and dispatch.ts lists them. */
import { INBOX } from '../../mail/mailbox-name.ts';
import type { SessionLimits } from '../limits.ts';
import type { SessionContext } from './session-context.ts';
import type { ArgumentReader } from './wire/arguments.ts';

/** The tagged OK. */
export interface Completion {
  readonly text?: string;
  readonly code?: string;
  /** 'idle' defers the tagged OK until the client sends DONE. The other two take effect after the OK. */
  readonly next?: 'idle' | 'logout' | 'compress';
  /** The command has not run. The session continues with it in this storage group. */
  readonly moveTo?: string;
}

/** Which changes by other sessions may be sent before the tagged response (RFC 3501 5.2, 7.4.1). */
export type Announcement = 'all' | 'withoutExpunge' | 'nothing';

export interface CommandDefinition {
  readonly name: string;
  readonly needsSelected: boolean;
  readonly announcement: Announcement;
  /** Parses all arguments or throws ImapSyntaxError. */
  readonly prepare: (args: ArgumentReader, limits: SessionLimits) => PreparedCommand;
}

interface PreparedCommand {
  /** The command runs in the storage group that has this folder. If undefined, it runs wherever the session is. */
  readonly folderName: string | undefined;
  readonly run: (session: SessionContext, wasDone: boolean) => Promise<Completion>;
}

interface CommandParts<Arguments> {
  readonly name: string;
  readonly needsSelected?: boolean;
  readonly announcement?: Announcement;
  readonly parse: (args: ArgumentReader, limits: SessionLimits) => Arguments;
  readonly folderName?: (args: Arguments) => string;
  readonly run: (session: SessionContext, args: Arguments) => Promise<Completion> | Completion;
  /** Replaces `run` if the previous copy executed the command (replayed-commands.ts). The default is a plain OK. */
  readonly done?: (session: SessionContext, args: Arguments) => Completion;
}

export function defineCommand<Arguments>(parts: CommandParts<Arguments>): CommandDefinition {
  return {
    name: parts.name,
    needsSelected: parts.needsSelected ?? false,
    announcement: parts.announcement ?? 'all',
    prepare: (args, limits) => {
      const parsed = parts.parse(args, limits);
      args.end();
      return {
        folderName: parts.folderName?.(parsed),
        run: async (session, wasDone) => (wasDone ? (parts.done?.(session, parsed) ?? {}) : parts.run(session, parsed)),
      };
    },
  };
}

/** The `folderName` of a command that concerns the user's own mailbox. */
export function ownMailbox(): string {
  return INBOX;
}

/** For commands without arguments. */
export function nothing(): undefined {
  return undefined;
}
