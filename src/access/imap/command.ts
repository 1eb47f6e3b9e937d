/**
 * The shape of a command: its name, where it may be said, what it takes, what it does. One file under commands/ holds
 * each; dispatch.ts is the list of them.
 */
import type { Clock } from '../../base/clock.ts';
import { FIRST_LEVEL } from '../../base/format-levels.ts';
import type { Logger } from '../../base/logger.ts';
import type { Account, MailQueries } from '../../mailbox/account/account.ts';
import type { TimeSlice } from '../../mailbox/account/time-slice.ts';
import type { IdempotencyKey } from '../../store/messages/command-memory.ts';
import type { SessionLimits } from '../limits.ts';
import type { KnownStructures } from './fetch/known-structures.ts';
import type { Notifier } from './notify/notifier.ts';
import type { Output } from './output.ts';
import type { RecentRegistry } from './recent.ts';
import type { SelectedFolder } from './selected-folder.ts';
import type { EnabledExtensions } from './session-at-rest.ts';
import type { Upload } from './upload.ts';
import type { ArgumentReader } from './wire/arguments.ts';

/** What a command sees of its session. */
export interface SessionContext {
  readonly account: Account;
  /** These two are the account's. */
  readonly store: MailQueries;
  readonly slice: TimeSlice;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: SessionLimits;
  readonly recent: RecentRegistry;
  readonly structures: KnownStructures;
  readonly enabled: EnabledExtensions;
  /** Those of earlier versions do not. */
  readonly frontCompresses: boolean;
  readonly notifier: Notifier;
  readonly out: Output;
  readonly upload: Pick<Upload, 'withFile'>;
  /** Of the command under way. */
  readonly tag: string;
  /** By it the store knows the command under way when it is said again. Undefined: it is never said again. */
  readonly once: IdempotencyKey | undefined;
  /** Commands behind the one under way were said to another copy, which may have done them. */
  readonly isLate: boolean;
  readonly selected: SelectedFolder | undefined;
  /** Leaves the folder that was selected, if any, and enters this one. */
  select(folder: SelectedFolder | undefined): void;
  /** Like `selected`, where the command's states say that there is one. */
  selectedFolder(): SelectedFolder;
}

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
  /** Reads all arguments; SyntaxFault when they are wrong. What comes back carries the command out. */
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
  /** In place of `run`, where another copy has done it (said-again.ts). Absent: a plain OK. */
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
