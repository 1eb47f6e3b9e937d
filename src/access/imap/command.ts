/**
 * The shape of a command: its name, where it may be said, what it takes, what it does. One file under commands/ holds
 * each; dispatch.ts is the list of them.
 */
import { FIRST_LEVEL } from '../../base/format-levels.ts';
import type { SessionLimits } from '../limits.ts';
import type { SessionContext } from './session-context.ts';
import type { ArgumentReader } from './wire/arguments.ts';

/** The tagged OK. */
export interface Completion {
  readonly text?: string;
  readonly code?: string;
  /** 'idle': the tagged OK comes when the client says DONE. The others happen to the connection behind it. */
  readonly next?: 'idle' | 'logout' | 'compress';
}

/** What of the changes that others made may be told before the tagged reply (RFC 3501 5.2, 7.4.1). */
export type Announcement = 'all' | 'withoutExpunge' | 'nothing';

export interface CommandDefinition {
  readonly name: string;
  /** Below this format level it is unknown, as it is to a copy that may take over then. */
  readonly level: number;
  /** Needs a folder selected. */
  readonly needsSelected: boolean;
  readonly announcement: Announcement;
  /** Reads all arguments; ImapSyntaxError when they are wrong. What comes back carries the command out. */
  readonly prepare: (
    args: ArgumentReader,
    limits: SessionLimits,
  ) => (session: SessionContext, wasDone: boolean) => Promise<Completion>;
}

interface CommandParts<Arguments> {
  readonly name: string;
  readonly level?: number;
  readonly needsSelected?: boolean;
  readonly announcement?: Announcement;
  readonly parse: (args: ArgumentReader, limits: SessionLimits) => Arguments;
  readonly run: (session: SessionContext, args: Arguments) => Promise<Completion> | Completion;
  /** In place of `run`, where another copy has done it (replayed-commands.ts). Absent: a plain OK. */
  readonly done?: (session: SessionContext, args: Arguments) => Completion;
}

export function defineCommand<Arguments>(parts: CommandParts<Arguments>): CommandDefinition {
  return {
    name: parts.name,
    level: parts.level ?? FIRST_LEVEL,
    needsSelected: parts.needsSelected ?? false,
    announcement: parts.announcement ?? 'all',
    prepare: (args, limits) => {
      const parsed = parts.parse(args, limits);
      args.end();
      return async (session, wasDone) => (wasDone ? (parts.done?.(session, parsed) ?? {}) : parts.run(session, parsed));
    },
  };
}

/** For commands without arguments. */
export function nothing(): undefined {
  return undefined;
}
