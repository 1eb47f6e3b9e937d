/**
 * One logged-in IMAP client (RFC 3501: authenticated and selected state), beside the data it works on. Bytes come in
 * through `feed`, bytes go out through `send`; commands are carried out one after the other, in the order they came.
 *
 * Whatever the session does, answering a command or telling an idle client what happened, it does in a *turn*; turns
 * follow one another and never overlap, so that no code here has to think of two things at once. A turn that fails for
 * a reason that is the client's becomes NO or BAD; one that fails because this copy no longer serves ends the
 * connection without a word, since any word would be a guess.
 */

import { assert } from '../../base/assert.ts';
import { Mutex } from '../../base/async/mutex.ts';
import type { BufferPool } from '../../base/buffer-pool.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Account, MailQueries } from '../../mailbox/account/account.ts';
import { viewAt } from '../../mailbox/account/folder-changes.ts';
import type { TimeSlice } from '../../mailbox/account/time-slice.ts';
import type { IdempotencyKey } from '../../store/messages/command-memory.ts';
import { type SessionLimits, sessionLimits } from '../limits.ts';
import { capabilitiesAfterLogin } from './capability.ts';
import type { Completion, SessionContext } from './command.ts';
import { Continuity } from './continuity.ts';
import { findCommand } from './dispatch.ts';
import { type Reply, replyFor } from './errors.ts';
import type { KnownStructures } from './fetch/known-structures.ts';
import { tellNews } from './news.ts';
import { Notifier } from './notify/notifier.ts';
import { Output, SessionEnded } from './output.ts';
import type { RecentRegistry } from './recent.ts';
import { isDone, mayRemoveMore, saidAgain } from './said-again.ts';
import { SelectedFolder } from './selected-folder.ts';
import {
  type EnabledExtensions,
  enabledIn,
  type SaidBefore,
  type SessionAtRest,
  type ToldAtRest,
} from './session-at-rest.ts';
import { Silence } from './silence.ts';
import { Upload } from './upload.ts';
import type { UploadRoom } from './upload-room.ts';
import { ArgumentReader } from './wire/arguments.ts';
import { CommandReader, type ReaderEvent } from './wire/command-reader.ts';
import { tagged, untagged } from './wire/print.ts';
import { type Command, SyntaxFault } from './wire/token.ts';

export interface ImapSessionOptions {
  readonly account: Account;
  /** One each for all sessions on this store. */
  readonly recent: RecentRegistry;
  readonly structures: KnownStructures;
  /**
   * Takes bytes for the client, which stand behind each other. Resolves when there is room, or the client is gone.
   * They stay as they are, until `taken` is called if that is done. `rest`: as soon as the client has them, another
   * process can go on by it (`resume`).
   */
  readonly send: (parts: readonly Buffer[], taken: () => void, rest?: ToldAtRest) => Promise<void>;
  /** For long answers, one for all sessions of the process; absent: new memory each time. */
  readonly answerMemory?: BufferPool;
  /** Called once, when everything that is to be sent has been given to `send`. */
  readonly close: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits?: SessionLimits;
  /** One for all sessions of the process. */
  readonly uploads: UploadRoom;
  /** Told by and by, when nothing more is said. */
  readonly onRest?: (state: ToldAtRest) => void;
  /** 16 bytes of the client's connection, the same for the sessions that go on with it. Absent: none will. */
  readonly connectionId?: Buffer;
  readonly frontCompresses?: boolean;
}

export class ImapSession implements SessionContext {
  readonly account: Account;
  readonly store: MailQueries;
  readonly recent: RecentRegistry;
  readonly structures: KnownStructures;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: SessionLimits;
  readonly out: Output;
  readonly slice: TimeSlice;
  readonly upload: Upload;
  readonly enabled: EnabledExtensions = { condstore: false, qresync: false };
  readonly frontCompresses: boolean;
  readonly notifier: Notifier = new Notifier(this, () => this.#wake());
  readonly #close: () => void;
  readonly #reader: CommandReader;
  #tag = '';
  #selected: SelectedFolder | undefined;
  readonly #mutex = new Mutex();
  #openTurns = 0;
  #isClosed = false;
  /** Tag of the IDLE under way. */
  #idleTag: string | undefined;
  #wakeIsDue = false;
  #heardBytes = 0;
  /** In a row. */
  #badCommands = 0;
  #cancelRest: Cancel = () => undefined;
  readonly #onRest: ImapSessionOptions['onRest'];
  readonly #continuity: Continuity;
  /** Of both sides. */
  readonly #silence: Silence;
  /** Of the client. */
  readonly #inactivity: Silence;

  constructor(options: ImapSessionOptions) {
    const { account } = options;
    this.account = account;
    this.store = account.store;
    this.slice = account.slice;
    this.recent = options.recent;
    this.structures = options.structures;
    this.clock = options.clock;
    this.logger = options.logger;
    this.limits = options.limits ?? sessionLimits;
    this.frontCompresses = options.frontCompresses ?? false;
    this.#close = options.close;
    this.#onRest = options.onRest;
    this.#continuity = new Continuity(account.store, options.connectionId);
    const evict = (): void => void this.bye('Nothing more came of the message');
    this.upload = new Upload(options.uploads, { mailboxId: account.mailboxId, evict });
    this.#reader = new CommandReader(this.limits.command);
    this.out = new Output({
      account,
      send: (parts, taken, rest) => {
        this.#silence.broken();
        this.#continuity.heard(rest);
        return options.send(parts, taken, rest);
      },
      memory: options.answerMemory,
      highWaterBytes: this.limits.outputBytes,
      isClosed: () => this.#isClosed,
    });
    this.#silence = new Silence(options.clock, this.limits.signOfLifeMs, () => this.#giveSignOfLife());
    this.#inactivity = new Silence(options.clock, this.limits.inactivityMs, () => this.#onInactivity());
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get tag(): string {
    return this.#tag;
  }

  get selected(): SelectedFolder | undefined {
    return this.#selected;
  }

  get once(): IdempotencyKey | undefined {
    return this.#continuity.once(this.#answeredBytes);
  }

  get isLate(): boolean {
    return this.#continuity.wasMoreSaid(this.#answeredBytes);
  }

  selectedFolder(): SelectedFolder {
    assert(this.#selected !== undefined, 'The command table says that a folder is selected');
    return this.#selected;
  }

  select(folder: SelectedFolder | undefined): void {
    this.#selected?.leave();
    this.#selected = folder;
    folder?.onChange(() => this.#wake());
  }

  /** Answers the login that led here: `tag` is the one of the LOGIN or AUTHENTICATE. */
  start(tag: string): Promise<void> {
    return this.#turn(async () => {
      this.out.text(tagged(tag, 'OK', 'Logged in', `CAPABILITY ${capabilitiesAfterLogin(this)}`));
      await this.#endAnswer();
    });
  }

  /**
   * In place of `start`: the client notices nothing. Where that cannot be it hears BYE, and comes again.
   * `said`: so much of what comes next was said to another copy, which may have carried it out.
   */
  resume(state: SessionAtRest, said?: SaidBefore): Promise<void> {
    const { idleTag, folder: known } = state;
    this.#continuity.goOn(state, said);
    return this.#turn(async () => {
      Object.assign(this.enabled, enabledIn(state));
      if (state.notify !== undefined) this.notifier.goOn(state.notify);
      if (known !== null) {
        const folder = this.store.folderById(known.id);
        const view = folder && viewAt(this.store, folder, known);
        if (folder === undefined || view === undefined) return this.#bye('The folder is another one now');
        this.select(new SelectedFolder(this, { folder, readOnly: known.readOnly, saved: known.saved, known: view }));
        if (this.selectedFolder().isLost) return this.#bye('The selected folder was deleted');
      }
      // The front end waits for a word: half a command that it has said again gets no answer.
      this.#idleTag = idleTag ?? undefined;
      if (this.#isListening) await this.#tellUnasked();
      await this.out.flush();
      this.#tellRest();
    });
  }

  /**
   * Resolves when the commands in `bytes` are answered; until then the caller reads nothing more from the client. After
   * it nobody looks at `bytes`: the beginning of a command that they end with is copied.
   */
  feed(bytes: Buffer): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    this.#inactivity.broken();
    this.#silence.broken();
    this.upload.heard();
    this.#heardBytes += bytes.length;
    this.#reader.push(bytes);
    if (this.#openTurns > 0 && this.#reader.pendingBytes > this.limits.pendingInputBytes) this.#end();
    return this.#turn(() => this.#pump());
  }

  /** The client is gone: nothing more is sent, and the folder is left. */
  disconnected(): void {
    this.#end();
  }

  /**
   * Ends the session from our side, behind the command that is under way: before a move, or at the end of the service.
   */
  bye(text: string): Promise<void> {
    return this.#turn(() => this.#bye(text));
  }

  #turn(work: () => Promise<void>): Promise<void> {
    this.#openTurns++;
    return this.#mutex.run(async () => {
      try {
        this.slice.begin();
        if (this.slice.isOver()) await this.slice.step();
        if (!this.#isClosed) await work();
      } catch (error) {
        this.#fail(error);
      } finally {
        this.#openTurns--;
        this.#restSoon();
      }
    });
  }

  /** For who has heard something that did not say it. */
  #restSoon(): void {
    if (this.#onRest === undefined) return;
    this.#cancelRest();
    if (this.#isClosed || this.#continuity.isTold) return;
    this.#cancelRest = this.clock.after(this.limits.restMs, () => {
      if (this.#openTurns === 0 && this.#reader.isAtRest && !this.#continuity.isTold) this.#tellRest();
    });
  }

  #tellRest(): void {
    const rest = this.#isClosed ? undefined : this.#rest();
    if (rest === undefined) return;
    this.#continuity.heard(rest);
    this.#onRest?.(rest);
  }

  /** Between two commands, when all that was said of the first one has left or leaves now. */
  #rest(): ToldAtRest | undefined {
    if (this.#onRest === undefined) return undefined;
    const { enabled, selected, notifier } = this;
    const moment = { enabled, idleTag: this.#idleTag, selected, notify: notifier.atRest() };
    return this.#continuity.stateOf({ ...moment, heardBytes: this.#answeredBytes });
  }

  /** While a command is carried out, it counts. */
  get #answeredBytes(): number {
    return this.#heardBytes - this.#reader.pendingBytes;
  }

  #fail(error: unknown): void {
    if (!(error instanceof SessionEnded) && !isProblem(error, 'NotActive')) this.#logFailure(error, 'session');
    this.#end();
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#inactivity.stop();
    this.#cancelRest();
    this.#silence.stop();
    this.upload.close();
    this.select(undefined);
    this.notifier.leave();
    this.#close();
  }

  async #pump(): Promise<void> {
    while (!this.#isClosed) {
      // Short commands that came together are one stretch of work, too.
      if (this.slice.isOver()) await this.slice.step();
      if (this.#idleTag === undefined) {
        const event = this.#reader.next();
        // What NOTIFY asks for may have had to wait for this command.
        if (event === undefined) return this.#wake();
        await this.#onEvent(event);
      } else if (!(await this.#onIdleLine(this.#idleTag))) return;
    }
  }

  async #onEvent(event: ReaderEvent): Promise<void> {
    this.out.beginAnswer();
    switch (event.type) {
      case 'command':
        await this.#onCommand(event.command);
        return this.upload.end();
      case 'continuation':
        this.#reader.acceptLiteral(await this.upload.announce(event.sizeBytes));
        return this.#invite();
      case 'upload':
        return this.#reader.acceptLiteral(await this.upload.announce(event.sizeBytes));
      case 'piece':
        return this.upload.add(event.bytes);
      case 'refused':
        this.upload.end();
        if (event.fatal) return this.#bye(event.text);
        return this.#refuse(event.tag ?? '*', event);
    }
  }

  async #invite(): Promise<void> {
    if (!this.#continuity.mustInvite()) return;
    this.out.text('+ Go on\r\n');
    await this.out.flush(this.#continuity.invited());
  }

  async #onCommand(command: Command): Promise<void> {
    // SELECT and EXAMINE leave the folder, and tell the client its new UIDVALIDITY if it has one.
    const leavesFolder = command.name === 'SELECT' || command.name === 'EXAMINE';
    if (!leavesFolder && this.#selected?.isLost === true) return this.#bye('The selected folder was deleted');
    try {
      const completion = await this.#carryOut(command);
      this.#badCommands = 0;
      await this.#complete(command, completion);
    } catch (error) {
      const reply = replyFor(error);
      if (reply === 'close') throw error;
      if (isDone(this.store, this.once, error)) return this.#endUnsure(command.name);
      if (reply === 'internal') this.#logFailure(error, command.name);
      await this.#refuse(command.tag, reply === 'internal' ? internalError : reply);
    }
  }

  async #carryOut(command: Command): Promise<Completion> {
    this.#tag = command.tag;
    const args = new ArgumentReader(command.arguments, this.enabled.utf8);
    const definition = findCommand(command.name, args);
    if (definition === undefined || definition.level > this.store.formatLevel) throw new SyntaxFault('Unknown command');
    const how = this.#continuity.wasSaidBefore(this.#answeredBytes)
      ? saidAgain(this.store, definition, this.once)
      : 'run';
    if (how === 'unknown' || (how === 'run' && this.isLate && mayRemoveMore(this, definition))) {
      await this.#endUnsure(definition.name);
      throw new SessionEnded('The client has to look');
    }
    const run = definition.prepare(args, this.limits);
    if (definition.needsSelected && this.#selected === undefined) throw new SyntaxFault('Select a folder first');
    const completion = await run(this, how === 'done');
    if (definition.announcement !== 'nothing') await tellNews(this, definition.announcement === 'all');
    return { text: `${definition.name} completed`, ...completion };
  }

  #endUnsure(name: string): Promise<void> {
    return this.#bye(`Nobody knows whether this ${name} was done. Look, and do it again if not`);
  }

  async #complete(command: Command, completion: Completion): Promise<void> {
    if (completion.next === 'idle') return this.#beginIdle(command.tag);
    if (completion.next === 'compress') return this.#beginCompression(command.tag);
    this.out.text(tagged(command.tag, 'OK', completion.text ?? '', completion.code));
    if (completion.next !== 'logout') return this.#endAnswer();
    // The front end would go on with a session that ends at rest.
    await this.out.flush();
    this.#end();
  }

  async #refuse(tag: string, reply: Reply): Promise<void> {
    this.out.text(tagged(tag, reply.status, reply.text, reply.code));
    if (reply.status === 'BAD' && ++this.#badCommands >= this.limits.badCommands) {
      return this.#bye('Too many bad commands');
    }
    await this.#endAnswer();
  }

  /** What the client has said already behind the command, it says again to whoever goes on. */
  #endAnswer(): Promise<void> {
    return this.out.flush(this.#reader.isBetweenCommands ? this.#rest() : undefined);
  }

  async #bye(text: string): Promise<void> {
    this.out.text(untagged('BYE', text));
    await this.out.flush();
    this.#end();
  }

  /** RFC 4978 3: what the client said behind COMPRESS has passed the front end as it was. */
  async #beginCompression(tag: string): Promise<void> {
    if (!this.#reader.isAtRest || this.#rest() === undefined)
      return this.#refuse(tag, { status: 'BAD', code: undefined, text: 'Wait for the answer to COMPRESS' });
    this.enabled.compressed = true;
    this.out.text(tagged(tag, 'OK', 'DEFLATE active'));
    await this.#endAnswer();
    // So that no further answer gets into the same frame.
    this.#tellRest();
  }

  /** IDLE (RFC 2177): from here on, changes are told as they come. */
  async #beginIdle(tag: string): Promise<void> {
    this.#idleTag = tag;
    this.out.text('+ Idling\r\n');
    await this.#endAnswer();
  }

  /** Not within a command, nor before those that were said to another copy, whose numbers an expunge would change. */
  get #isListening(): boolean {
    if (this.#idleTag !== undefined) return true;
    return this.notifier.isOn && this.#reader.isBetweenCommands && !this.#continuity.wasMoreSaid(this.#answeredBytes);
  }

  #tellUnasked(): Promise<void> {
    return tellNews(this, this.#idleTag === undefined ? 'unasked' : true);
  }

  /** Events of one moment are told together: the turn begins when the code that caused them is done. */
  #wake(): void {
    if (this.#wakeIsDue || !this.#isListening) return;
    this.#wakeIsDue = true;
    void this.#turn(async () => {
      this.#wakeIsDue = false;
      if (!this.#isListening) return;
      if (this.#selected?.isLost === true) return this.#bye('The selected folder was deleted');
      const digest = this.notifier.atRest()?.digest;
      await this.#tellUnasked();
      if (this.out.pendingBytes === 0 && digest !== this.notifier.atRest()?.digest) this.#tellRest();
      await this.#endAnswer();
    });
  }

  /** False when more bytes are needed. */
  async #onIdleLine(tag: string): Promise<boolean> {
    const line = this.#reader.nextRawLine(this.limits.idleLineBytes);
    if (line === undefined) return false;
    this.#idleTag = undefined;
    if (line === 'tooLong') {
      await this.#bye('Line is too long');
    } else if (line.toString('latin1').toUpperCase() !== 'DONE') {
      await this.#refuse(tag, { status: 'BAD', code: undefined, text: 'DONE ends IDLE' });
    } else {
      await tellNews(this, true);
      this.out.text(tagged(tag, 'OK', 'IDLE completed'));
      await this.#endAnswer();
    }
    return true;
  }

  #onInactivity(): void {
    // A command that takes so long because the client reads so slowly is no inactivity.
    if (this.#openTurns === 0) void this.bye('Nothing was heard for too long');
  }

  /** An untagged OK may come at any time (RFC 3501 7.1), but between answers and never inside of one. */
  #giveSignOfLife(): void {
    const line = untagged('OK', 'Still here');
    if (this.#openTurns > 0) this.out.interject(line).catch((error: unknown) => this.#fail(error));
    else if (this.#isListening) {
      void this.#turn(async () => {
        this.out.text(line);
        await this.out.flush();
      });
    }
  }

  #logFailure(error: unknown, during: string): void {
    const stack = error instanceof Error ? error.stack : undefined;
    this.logger.error({ mailboxId: this.account.mailboxId, during, reason: messageOf(error), stack }, 'imap.failed');
  }
}

const internalError: Reply = { status: 'NO', code: 'SERVERBUG', text: 'Internal error' };
