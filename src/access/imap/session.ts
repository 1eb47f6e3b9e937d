/**
 * The protocol loop of one logged-in IMAP client (RFC 3501: authenticated and selected state), in the active copy's
 * process. It reads commands from `feed`, executes them in order, and writes the responses to `send`.
 *
 * Each command or update for an idle client runs in a *turn*, and turns never overlap. A client's error becomes NO or
 * BAD. If the copy no longer serves, the outcome is unknown, so the connection closes without a response.
 */

import { present } from '../../base/assert.ts';
import { Mutex } from '../../base/async/mutex.ts';
import type { BufferPool } from '../../base/buffer-pool.ts';
import type { Cancel } from '../../base/clock.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { sessionLimits } from '../limits.ts';
import type { SessionLink } from '../sessions/session-protocol.ts';
import { capabilitiesAfterLogin } from './capability.ts';
import type { Completion } from './command.ts';
import { Continuity } from './continuity.ts';
import { findCommand } from './dispatch.ts';
import { internalError, type Reply, replyFor } from './errors.ts';
import { execute } from './execute.ts';
import { InactivityTimer } from './inactivity-timer.ts';
import { Output, SessionEnded } from './output.ts';
import { decodeCommand, encodeCommand } from './remote/protocol.ts';
import { replayActionFor, wasAlreadyExecuted } from './replayed-commands.ts';
import { type ImapResumeState, type ReplayedInput, type ReportedResumeState, withoutLsns } from './resume-state.ts';
import { SessionContext, type SessionContextOptions } from './session-context.ts';
import { sendUpdates } from './updates.ts';
import { Upload } from './upload.ts';
import type { UploadSpace } from './upload-space.ts';
import { ArgumentReader } from './wire/arguments.ts';
import { CommandReader, type ReaderEvent } from './wire/command-reader.ts';
import { tagged, untagged } from './wire/print.ts';
import { type Command, ImapSyntaxError } from './wire/token.ts';

type Link = Pick<SessionLink<ReportedResumeState>, 'send' | 'close' | 'onRest' | 'connectionId' | 'connect'>;

export interface ImapSessionOptions extends SessionContextOptions, Link {
  /** Shared by all sessions of the process, as `responseMemory` is. */
  readonly uploads: UploadSpace;
  /** Buffers for long responses. Without it, each response allocates new memory. */
  readonly responseMemory?: BufferPool;
}

export class ImapSession {
  readonly #link: Link;
  readonly #context: SessionContext;
  readonly #reader: CommandReader;
  readonly #out: Output;
  readonly #upload: Upload;
  readonly #continuity: Continuity;
  readonly #keepAliveTimer: InactivityTimer;
  readonly #logoutTimer: InactivityTimer;
  readonly #mutex = new Mutex();
  #openTurns = 0;
  #isClosed = false;
  /** Defined during an IDLE. */
  #idleTag: string | undefined;
  #wakeIsDue = false;
  #consecutiveBadCommands = 0;
  #cancelStateReport: Cancel = () => undefined;

  constructor(options: ImapSessionOptions) {
    const { account, clock, limits = sessionLimits } = options;
    this.#link = options;
    this.#reader = new CommandReader(limits.command);
    this.#continuity = new Continuity(account.store, options.connectionId, this.#reader);
    const evict = (): void => void this.bye('The message upload timed out');
    this.#upload = new Upload(options.uploads, { mailboxId: account.mailboxId, evict });
    this.#out = new Output({
      account,
      send: (parts, taken, state) => {
        this.#keepAliveTimer.reset();
        this.#continuity.onSent(state);
        return options.send(parts, taken, state);
      },
      memory: options.responseMemory,
      highWaterBytes: limits.outputBytes,
      isClosed: () => this.#isClosed,
    });
    const parts = { out: this.#out, upload: this.#upload, continuity: this.#continuity };
    this.#context = new SessionContext(options, { ...parts, connect: options.connect, onChange: () => this.#wake() });
    this.#keepAliveTimer = new InactivityTimer(clock, limits.signOfLifeMs, () => this.#sendKeepAlive());
    this.#logoutTimer = new InactivityTimer(clock, limits.inactivityMs, () => this.#onInactivity());
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Responds to the LOGIN or AUTHENTICATE with this tag. */
  start(tag: string): Promise<void> {
    return this.#turn(async () => {
      this.#out.text(tagged(tag, 'OK', 'Logged in', `CAPABILITY ${capabilitiesAfterLogin(this.#context)}`));
      await this.#endResponse();
    });
  }

  /** Replaces `start` after a failover. If the state cannot be restored, the client gets BYE and reconnects. */
  resume(state: ImapResumeState, replayed?: ReplayedInput): Promise<void> {
    this.#continuity.resume(state, replayed);
    return this.#turn(async () => {
      if (!(await this.#context.restore(state))) return this.#bye('The selected folder has changed, log in again');
      if (this.#context.selected?.isLost === true) return this.#bye('The selected folder was deleted');
      this.#idleTag = state.idleTag ?? undefined;
      if (state.pending !== undefined) await this.#onCommand(decodeCommand(state.pending));
      else if (this.#acceptsUpdates) await this.#sendUnsolicited();
      await this.#out.flush();
      // The front end waits for a first frame, and a replayed partial command produces none.
      this.#reportState();
    });
  }

  /** Resolves when the commands in `bytes` are done. Only then may the caller feed more, or reuse `bytes`. */
  feed(bytes: Buffer): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.#logoutTimer.reset();
    this.#keepAliveTimer.reset();
    this.#upload.onActivity();
    this.#continuity.onReceived(bytes.length);
    this.#reader.push(bytes);
    if (this.#openTurns > 0 && this.#reader.pendingBytes > this.#context.limits.pendingInputBytes) this.#end();
    return this.#turn(() => this.#pump());
  }

  disconnected(): void {
    this.#end();
  }

  /** Closes the session after the current command, for example before a move or at shutdown. */
  bye(text: string): Promise<void> {
    return this.#turn(() => this.#bye(text));
  }

  async #turn(work: () => Promise<void>): Promise<void> {
    this.#openTurns++;
    await this.#mutex.run(async () => {
      try {
        this.#context.slice.begin();
        if (this.#context.slice.isOver()) await this.#context.slice.step();
        if (!this.#isClosed) await work();
      } catch (error) {
        this.#fail(error);
      } finally {
        this.#openTurns--;
        this.#scheduleStateReport();
      }
    });
  }

  /** If the last output carried no resume state, reports one after a short silence. */
  #scheduleStateReport(): void {
    this.#cancelStateReport();
    if (this.#isClosed || this.#continuity.isStateReported) return;
    this.#cancelStateReport = this.#context.clock.after(this.#context.limits.restMs, () => {
      if (this.#openTurns === 0 && this.#reader.isEmpty && !this.#continuity.isStateReported) this.#reportState();
    });
  }

  #reportState(): void {
    const state = this.#isClosed ? undefined : this.#resumeState();
    if (state === undefined) return;
    this.#continuity.onSent(state);
    this.#link.onRest(state);
  }

  /** Valid only between two commands, when the first one's output has been sent or is sent with this state. */
  #resumeState(): ReportedResumeState | undefined {
    const { enabled, selected, notifier } = this.#context;
    return this.#continuity.stateOf({ enabled, selected, notifier, idleTag: this.#idleTag });
  }

  #fail(error: unknown): void {
    const isExpected = error instanceof SessionEnded || isProblem(error, 'NotActive') || this.#isClosed;
    if (!isExpected) this.#logFailure(error, 'session');
    this.#end();
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#logoutTimer.stop();
    this.#cancelStateReport();
    this.#keepAliveTimer.stop();
    this.#upload.close();
    this.#context.select(undefined);
    this.#context.notifier.leave();
    this.#link.close();
  }

  async #pump(): Promise<void> {
    while (!this.#isClosed) {
      // Pipelined short commands share one time slice.
      if (this.#context.slice.isOver()) await this.#context.slice.step();
      if (this.#idleTag === undefined) {
        const event = this.#reader.next();
        // NOTIFY events may have been held back during the command.
        if (event === undefined) return this.#wake();
        await this.#onEvent(event);
      } else if (!(await this.#onIdleLine(this.#idleTag))) return;
    }
  }

  async #onEvent(event: ReaderEvent): Promise<void> {
    this.#out.beginResponse();
    switch (event.type) {
      case 'command':
        await this.#onCommand(event.command);
        this.#context.remote.release();
        return this.#upload.end();
      case 'continuation':
        this.#reader.acceptLiteral(await this.#upload.announce(event.sizeBytes));
        return this.#sendContinuation();
      case 'upload':
        return this.#reader.acceptLiteral(await this.#upload.announce(event.sizeBytes));
      case 'piece':
        return this.#upload.add(event.bytes);
      case 'refused':
        this.#upload.end();
        if (event.fatal) return this.#bye(event.text);
        return this.#refuse(event.tag ?? '*', event);
    }
  }

  async #sendContinuation(): Promise<void> {
    if (!this.#continuity.needsContinuation()) return;
    this.#out.text('+ Go on\r\n');
    await this.#out.flush(this.#continuity.stateAfterContinuation());
  }

  async #onCommand(command: Command): Promise<void> {
    if (this.#context.dependsOnGroups) await this.#context.remote.updateGroups();
    // SELECT and EXAMINE leave the folder, and report its new UIDVALIDITY if it has one.
    const leavesFolder = command.name === 'SELECT' || command.name === 'EXAMINE';
    if (!leavesFolder && this.#context.selected?.isLost === true) return this.#bye('The selected folder was deleted');
    try {
      const completion = await this.#execute(command);
      this.#consecutiveBadCommands = 0;
      await this.#complete(command, completion);
    } catch (error) {
      const reply = replyFor(error);
      if (reply === 'close') throw error;
      if (wasAlreadyExecuted(this.#context, error)) return this.#endWithUnknownOutcome(command.name);
      if (reply === 'internal') this.#logFailure(error, command.name);
      await this.#refuse(command.tag, reply === 'internal' ? internalError : reply);
    }
  }

  async #execute(command: Command): Promise<Completion> {
    const context = this.#context;
    context.tag = command.tag;
    const args = new ArgumentReader(command.arguments, context.enabled.utf8);
    const definition = findCommand(command.name, args);
    if (definition === undefined) throw new ImapSyntaxError('Unknown command');
    const action = replayActionFor(context, definition, this.#continuity.isReplayed);
    if (action === 'unknown') {
      await this.#endWithUnknownOutcome(definition.name);
      throw new SessionEnded('The outcome of the command is unknown');
    }
    const completion = await execute(context, { command, definition, args, wasDone: action === 'done' });
    if (definition.announcement !== 'nothing') await sendUpdates(context, definition.announcement === 'all');
    return { text: `${definition.name} completed`, ...completion };
  }

  #endWithUnknownOutcome(name: string): Promise<void> {
    return this.#bye(`The outcome of this ${name} is unknown. Check, and repeat it if necessary`);
  }

  async #complete(command: Command, completion: Completion): Promise<void> {
    if (completion.moveTo !== undefined) return this.#move(completion.moveTo, command);
    if (completion.next === 'idle') return this.#beginIdle(command.tag);
    if (completion.next === 'compress') return this.#beginCompression(command.tag);
    this.#out.text(tagged(command.tag, 'OK', completion.text ?? '', completion.code));
    if (completion.next !== 'logout') return this.#endResponse();
    // Send no resume state, or the front end would resume the session.
    await this.#out.flush();
    this.#end();
  }

  /** The front end resumes the session in another storage group, which begins with this command. */
  async #move(moveTo: string, command: Command): Promise<void> {
    await this.#out.flush();
    const state = present(this.#resumeState(), 'A session without a selected folder can be resumed');
    this.#link.onRest({ ...withoutLsns(state), moveTo, pending: encodeCommand(command) });
    this.#end();
  }

  async #refuse(tag: string, reply: Reply): Promise<void> {
    this.#out.text(tagged(tag, reply.status, reply.text, reply.code));
    if (reply.status === 'BAD' && ++this.#consecutiveBadCommands >= this.#context.limits.badCommands) {
      return this.#bye('Too many bad commands');
    }
    await this.#endResponse();
  }

  /** Attaches the resume state. The front end replays any input after this command to the next copy. */
  #endResponse(): Promise<void> {
    return this.#out.flush(this.#reader.isBetweenCommands ? this.#resumeState() : undefined);
  }

  async #bye(text: string): Promise<void> {
    this.#out.text(untagged('BYE', text));
    await this.#out.flush();
    this.#end();
  }

  /** Input pipelined after COMPRESS has passed the front end without being inflated, so it is refused (RFC 4978 3). */
  async #beginCompression(tag: string): Promise<void> {
    if (!this.#reader.isEmpty || this.#resumeState() === undefined)
      return this.#refuse(tag, { status: 'BAD', code: undefined, text: 'Wait for the response to COMPRESS' });
    this.#context.enabled.compressed = true;
    this.#out.text(tagged(tag, 'OK', 'DEFLATE active'));
    await this.#endResponse();
    // This ends the frame, so that no later response shares it.
    this.#reportState();
  }

  /** From here on, changes are sent as they happen (RFC 2177). */
  async #beginIdle(tag: string): Promise<void> {
    this.#idleTag = tag;
    this.#out.text('+ Idling\r\n');
    await this.#endResponse();
  }

  /** False within a command, and before replayed commands, whose sequence numbers an EXPUNGE would change. */
  get #acceptsUpdates(): boolean {
    if (this.#idleTag !== undefined) return true;
    return this.#context.notifier.isOn && this.#reader.isBetweenCommands && !this.#continuity.hasMoreToReplay;
  }

  #sendUnsolicited(): Promise<void> {
    return sendUpdates(this.#context, this.#idleTag === undefined ? 'unasked' : true);
  }

  /** Simultaneous events are sent together, because the turn starts after the code that caused them has finished. */
  #wake(): void {
    if (this.#wakeIsDue || !this.#acceptsUpdates) return;
    this.#wakeIsDue = true;
    void this.#turn(async () => {
      this.#wakeIsDue = false;
      if (!this.#acceptsUpdates) return;
      if (this.#context.dependsOnGroups) await this.#context.remote.updateGroups();
      if (this.#context.selected?.isLost === true) return this.#bye('The selected folder was deleted');
      const digest = this.#context.notifier.resumeState()?.digest;
      await this.#sendUnsolicited();
      if (this.#out.pendingBytes === 0 && digest !== this.#context.notifier.resumeState()?.digest) this.#reportState();
      await this.#endResponse();
    });
  }

  /** Returns false if more bytes are needed. */
  async #onIdleLine(tag: string): Promise<boolean> {
    const line = this.#reader.nextRawLine(this.#context.limits.idleLineBytes);
    if (line === undefined) return false;
    this.#idleTag = undefined;
    if (line === 'tooLong') {
      await this.#bye('Line is too long');
    } else if (line.toString('latin1').toUpperCase() !== 'DONE') {
      await this.#refuse(tag, { status: 'BAD', code: undefined, text: 'Expected DONE to end IDLE' });
    } else {
      await sendUpdates(this.#context, true);
      this.#out.text(tagged(tag, 'OK', 'IDLE completed'));
      await this.#endResponse();
    }
    return true;
  }

  #onInactivity(): void {
    // A client that is slowly reading a long response is not inactive.
    if (this.#openTurns === 0) void this.bye('Disconnected for inactivity');
  }

  /** An untagged OK is allowed at any time (RFC 3501 7.1), but never inside another response. */
  #sendKeepAlive(): void {
    const line = untagged('OK', 'Still here');
    if (this.#openTurns > 0) this.#out.interject(line).catch((error: unknown) => this.#fail(error));
    else if (this.#acceptsUpdates) {
      void this.#turn(async () => {
        this.#out.text(line);
        await this.#out.flush();
      });
    }
  }

  #logFailure(error: unknown, during: string): void {
    const stack = error instanceof Error ? error.stack : undefined;
    const { logger, account } = this.#context;
    logger.error({ mailboxId: account.mailboxId, during, reason: messageOf(error), stack }, 'imap.failed');
  }
}
