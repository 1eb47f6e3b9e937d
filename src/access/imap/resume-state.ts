/**
 * The small state from which another copy resumes an IMAP session. The front end keeps it and passes it to the next
 * active copy, so a failover closes no connection that is between two responses.
 */
import type { ViewMark } from '../../mailbox/account/folder-changes.ts';
import type { EncodedCommand } from './remote/protocol.ts';
import type { ArgumentText } from './wire/arguments.ts';

export interface FolderResumeState extends ViewMark {
  readonly readOnly: boolean;
  /** The UIDs of `$` (search/saved-result.ts). Absent if there are none. */
  readonly saved?: string;
}

/** The optional flags are absent while off. */
export interface EnabledExtensions {
  condstore: boolean;
  /** Expunges are reported by UID. */
  qresync: boolean;
  /** Folder names are in UTF-8. */
  utf8?: true;
  rev2?: true;
  compressed?: true;
}

export interface NotifyResumeState {
  /** The arguments of the last NOTIFY. */
  readonly said: ArgumentText;
  /** Message events in other folders have been reported up to this LSN. */
  readonly lsn: number;
  /** A digest of the client's other knowledge of those folders (notify/outline.ts). */
  readonly digest: string;
}

export interface ImapResumeState extends Readonly<EnabledExtensions> {
  /** The tag of the IDLE in progress. */
  readonly idleTag: string | null;
  readonly folder: FolderResumeState | null;
  readonly notify?: NotifyResumeState;
  /** Identifies replayed commands in the store's history (store/idempotency/command-history.ts). */
  readonly commands: {
    /** The number of bytes that the client has sent since its login. */
    readonly position: number;
    /** No command after `position` was executed before this LSN. */
    readonly lsn: number;
  };
  /** The SELECT or EXAMINE for which the session has come from another storage group. It has not been executed. */
  readonly pending?: EncodedCommand;
}

/** The state as it is sent to the front end. ResumeState in sessions/session-protocol.ts explains the fields. */
export interface ReportedResumeState extends ImapResumeState {
  readonly heardBytes: number;
  readonly invited?: number;
  readonly moveTo?: string;
}

/** The input that is replayed from the previous copy. SessionLink explains the fields. */
export interface ReplayedInput {
  readonly repeatedBytes: number;
  readonly invited: number;
}

export function enabledIn({ condstore, qresync, utf8, rev2, compressed }: ImapResumeState): EnabledExtensions {
  return { condstore, qresync, ...(utf8 && { utf8 }), ...(rev2 && { rev2 }), ...(compressed && { compressed }) };
}

/**
 * The state for another storage group, in which these LSNs mean nothing. A client that watches folders by NOTIFY then
 * gets NOTIFICATIONOVERFLOW, because no outline has the empty digest.
 */
export function withoutLsns(state: ReportedResumeState): ReportedResumeState {
  const notify = state.notify && { notify: { ...state.notify, lsn: 0, digest: '' } };
  return { ...state, ...notify, commands: { ...state.commands, lsn: 0 } };
}
