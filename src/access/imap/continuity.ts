/**
 * How a session stands to the one before it, with which another copy has died, and to the one that may come after it:
 * what of a client's words was said before, and by what state they go on (resume-state.ts).
 */
import type { MailQueries } from '../../mailbox/account/account.ts';
import { commandId, type IdempotencyKey } from '../../store/messages/command-history.ts';
import type { ImapResumeState, ReplayedInput, ReportedResumeState } from './resume-state.ts';
import type { SessionContext } from './session-context.ts';

/** The session's state between two commands, or when a whole command has been read. */
interface Snapshot extends Pick<SessionContext, 'enabled' | 'selected' | 'notifier'> {
  readonly idleTag: string | undefined;
}

export class Continuity {
  readonly #store: MailQueries;
  readonly #connectionId: Buffer | undefined;
  readonly #input: { readonly pendingBytes: number };
  #receivedBytes = 0;
  /** Of the client, when this session began. */
  #before: ImapResumeState['commands'];
  #repeatedBytes = 0;
  /** By the copy before: so many literals come without being asked for. */
  #invited = 0;
  /** What the front end goes by, as long as the client hears nothing more. */
  #reportedState: ReportedResumeState | undefined;

  constructor(store: MailQueries, connectionId: Buffer | undefined, input: { readonly pendingBytes: number }) {
    this.#store = store;
    this.#connectionId = connectionId;
    this.#input = input;
  }

  onReceived(bytes: number): void {
    this.#receivedBytes += bytes;
  }

  resume({ commands }: ImapResumeState, said: ReplayedInput | undefined): void {
    this.#before = commands;
    this.#repeatedBytes = said?.repeatedBytes ?? 0;
    this.#invited = said?.invited ?? 0;
  }

  /** All of the command that ends there, to another copy. Only what came whole can have been carried out. */
  get isReplayed(): boolean {
    return this.#consumedBytes <= this.#repeatedBytes;
  }

  /** Behind that place, to another copy. */
  get hasMoreToReplay(): boolean {
    return this.#consumedBytes < this.#repeatedBytes;
  }

  /** Of the command that ends there. */
  get once(): IdempotencyKey | undefined {
    if (this.#connectionId === undefined || this.#store.commandsRecordedAt === undefined) return undefined;
    const id = commandId(this.#connectionId, this.#position);
    if (!this.isReplayed) return { id };
    return this.#before && { id, saidSinceLsn: this.#before.lsn };
  }

  /** Undefined: nobody can go on in the selected folder. */
  stateOf({ enabled, idleTag, selected, notifier }: Snapshot): ReportedResumeState | undefined {
    const notify = notifier.resumeState();
    const folder = selected?.resumeState();
    if (selected !== undefined && folder === undefined) return undefined;
    const notedAt = this.#connectionId && this.#store.commandsRecordedAt;
    // What is still to be heard again may have been done since the rest before.
    const lsn = notedAt !== undefined && this.hasMoreToReplay ? this.#before?.lsn : notedAt;
    return {
      ...enabled,
      idleTag: idleTag ?? null,
      folder: folder ?? null,
      ...(notify !== undefined && { notify }),
      ...(lsn !== undefined && { commands: { position: this.#position, lsn } }),
      ...(this.#invited > 0 && { invited: this.#invited }),
      heardBytes: this.#consumedBytes,
    };
  }

  /** The client hears something. `state`: by it somebody can go on behind that; absent: nobody can. */
  onSent(state: ReportedResumeState | undefined): void {
    this.#reportedState = state;
  }

  get isStateReported(): boolean {
    return this.#reportedState !== undefined;
  }

  /** False: the copy before has asked the client to go on with this literal. */
  needsContinuation(): boolean {
    if (this.#invited === 0) return true;
    this.#invited -= 1;
    return false;
  }

  /** The state as it was, for a client that is asked to go on with a literal. */
  stateAfterContinuation(): ReportedResumeState | undefined {
    return this.#reportedState && { ...this.#reportedState, invited: (this.#reportedState.invited ?? 0) + 1 };
  }

  get #position(): number {
    return (this.#before?.position ?? 0) + this.#consumedBytes;
  }

  /** Includes the command that is being executed. */
  get #consumedBytes(): number {
    return this.#receivedBytes - this.#input.pendingBytes;
  }
}
