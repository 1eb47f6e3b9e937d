/**
 * What is left of a session while its client waits: few numbers, by which another process goes on with it. So a
 * takeover ends no connection that was quiet: its front end keeps them, and gives them to the copy that serves next.
 */
import type { ViewMark } from '../../mailbox/account/folder-changes.ts';
import type { ArgumentText } from './wire/arguments.ts';

export interface FolderResumeState extends ViewMark {
  readonly readOnly: boolean;
  /** The UIDs of `$` (search/saved-result.ts). Absent: none. */
  readonly saved?: string;
}

/** What an earlier version does not know is absent while it is off, and cannot be switched on before its level. */
export interface EnabledExtensions {
  condstore: boolean;
  /** Expunged messages are told by UID. */
  qresync: boolean;
  /** Names of folders are in UTF-8. */
  utf8?: true;
  rev2?: true;
  compressed?: true;
}

/** notify/notifier.ts */
export interface NotifyResumeState {
  /** The arguments of the last NOTIFY. */
  readonly said: ArgumentText;
  /** Up to here the client was told of the messages in other folders. */
  readonly lsn: number;
  /** Of what else it knows of them. */
  readonly digest: string;
}

export interface ImapResumeState extends Readonly<EnabledExtensions> {
  /** Of the IDLE under way. */
  readonly idleTag: string | null;
  readonly folder: FolderResumeState | null;
  readonly notify?: NotifyResumeState;
  /** Absent where commands are not noted (store/messages/command-history.ts). */
  readonly commands?: {
    /** Bytes that the client has said since its login. */
    readonly position: number;
    /** Nothing that it says from here on was done before. */
    readonly lsn: number;
  };
}

/** To whoever is to go on with it. */
export interface ReportedResumeState extends ImapResumeState {
  /** Of what the client said to this session: so much is answered. */
  readonly heardBytes: number;
  /** As of `resume`, when that has not come up yet. */
  readonly invited?: number;
}

/** What the client has said, and heard, since it was at rest with the copy before. */
export interface ReplayedInput {
  readonly repeatedBytes: number;
  /** So often it was told to go on with a literal. */
  readonly invited: number;
}

export function enabledIn({ condstore, qresync, utf8, rev2, compressed }: ImapResumeState): EnabledExtensions {
  return { condstore, qresync, ...(utf8 && { utf8 }), ...(rev2 && { rev2 }), ...(compressed && { compressed }) };
}
