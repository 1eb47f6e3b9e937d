/**
 * Tracks a session's position in the client's input across failovers. It knows which commands are replayed from the
 * previous copy, and builds the state from which the next copy can resume (resume-state.ts).
 */

import type { MailQueries } from '../../mailbox/account/mail-queries.ts';
import { commandId } from '../../store/idempotency/command-history.ts';
import type { IdempotencyKey } from '../../store/mail-types.ts';
import type { ImapResumeState, ReplayedInput, ReportedResumeState } from './resume-state.ts';
import type { SessionContext } from './session-context.ts';

/** The session's state between two commands, or when a whole command has been read. */
interface Snapshot extends Pick<SessionContext, 'enabled' | 'selected' | 'notifier'> {
  readonly idleTag: string | undefined;
}

export class Continuity {
  readonly #store: MailQueries;
  readonly #connectionId: Buffer;
  readonly #input: { readonly pendingBytes: number };
  #receivedBytes = 0;
  /** The input position and LSN at which this session was resumed. */
  #before: ImapResumeState['commands'] = { position: 0, lsn: 0 };
  #repeatedBytes = 0;
  /** The previous copy has already sent the continuation request for this many literals. */
  #invited = 0;
  /** The state that the front end holds. Output without a state clears it. */
  #reportedState: ReportedResumeState | undefined;

  constructor(store: MailQueries, connectionId: Buffer, input: { readonly pendingBytes: number }) {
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

  /** Whether the previous copy was sent all of the current command. It cannot have executed a partial one. */
  get isReplayed(): boolean {
    return this.#consumedBytes <= this.#repeatedBytes;
  }

  /** Whether the previous copy was also sent input after the current command. */
  get hasMoreToReplay(): boolean {
    return this.#consumedBytes < this.#repeatedBytes;
  }

  /** The current command's key, derived from the connection and the command's position in its input. */
  get once(): IdempotencyKey {
    const id = commandId(this.#connectionId, this.#position);
    return this.isReplayed ? { id, saidSinceLsn: this.#before.lsn } : { id };
  }

  /** Undefined if the selected folder's state cannot be resumed. */
  stateOf({ enabled, idleTag, selected, notifier }: Snapshot): ReportedResumeState | undefined {
    const notify = notifier.resumeState();
    const folder = selected?.resumeState();
    if (selected !== undefined && folder === undefined) return undefined;
    // Commands that are still to be replayed may have been executed at any time since the earlier state's LSN.
    const lsn = this.hasMoreToReplay ? this.#before.lsn : this.#store.commandsRecordedAt;
    return {
      ...enabled,
      idleTag: idleTag ?? null,
      folder: folder ?? null,
      ...(notify !== undefined && { notify }),
      commands: { position: this.#position, lsn },
      ...(this.#invited > 0 && { invited: this.#invited }),
      heardBytes: this.#consumedBytes,
    };
  }

  /** Call this for all output, with the resume state that accompanies it, if any. */
  onSent(state: ReportedResumeState | undefined): void {
    this.#reportedState = state;
  }

  get isStateReported(): boolean {
    return this.#reportedState !== undefined;
  }

  /** Returns false if the previous copy has already sent the `+` for this literal. */
  needsContinuation(): boolean {
    if (this.#invited === 0) return true;
    this.#invited -= 1;
    return false;
  }

  /** The last reported state, with one more continuation request counted. */
  stateAfterContinuation(): ReportedResumeState | undefined {
    return this.#reportedState && { ...this.#reportedState, invited: (this.#reportedState.invited ?? 0) + 1 };
  }

  get #position(): number {
    return this.#before.position + this.#consumedBytes;
  }

  /** Includes the command that is being executed. */
  get #consumedBytes(): number {
    return this.#receivedBytes - this.#input.pendingBytes;
  }
}
