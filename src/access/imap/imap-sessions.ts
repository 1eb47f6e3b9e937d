/**
 * The IMAP sessions of a copy's process. Each is joined to a client through the access role: the channel's frames are
 * the client's bytes and ours. When the copy stops serving, all of them end at once, so that they are led to the copy
 * that serves now: those at rest by their front end, which was told how to go on, and the others by their clients.
 */
import * as v from 'valibot';
import type { Logger } from '../../base/logger.ts';
import type { OpenNamelessFile } from '../../base/nameless-file.ts';
import { messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { ReusedBlocks } from '../../base/reused-blocks.ts';
import type { Channel } from '../../base/wire/network.ts';
import type { CopyHello } from '../../copy-api/copy-protocol.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { Account, type AccountOptions } from '../../mailbox/account/account.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import { SessionTurns } from '../../mailbox/account/session-turns.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { sessionLimits } from '../limits.ts';
import { KnownStructures } from './fetch/known-structures.ts';
import { GatheredAnswers } from './gathered-answers.ts';
import { RecentRegistry } from './recent.ts';
import { ImapSession, type ImapSessionOptions } from './session.ts';
import { UploadRoom } from './upload-room.ts';

const number = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const tag = v.pipe(v.string(), v.minLength(1), v.maxLength(1_024));

const sessionAtRest = v.strictObject({
  condstore: v.boolean(),
  qresync: v.boolean(),
  idleTag: v.nullable(tag),
  folder: v.nullable(
    v.strictObject({
      id: number,
      uidValidity: number,
      readOnly: v.boolean(),
      modseq: number,
      lastUid: number,
      count: number,
      uidTotal: number,
    }),
  ),
  commands: v.exactOptional(v.strictObject({ position: number, lsn: number })),
});

const helloSchema = v.looseObject({
  mailboxId: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
  tag,
  /**
   * A frame that begins so is none of the client's bytes: it tells how to go on. Absent: the front end cannot use it.
   */
  restMark: v.optional(v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/))),
  resume: v.optional(sessionAtRest),
  /** The client said so much of what comes first to another copy, which may have carried it out. */
  repeatedBytes: v.optional(number, 0),
  /**
   * So often the client was told to go on with a literal in it. Absent: an earlier front end, which takes an answer and
   * how to go on behind it as two frames.
   */
  invited: v.optional(number),
});

/** Bytes of a client that wait while its session works. */
const MAX_WAITING_BYTES = 256 * 1024;

/** Room for what gathers before it leaves, and for a message, or a piece of one, behind it. */
const ANSWER_BLOCK_BYTES = sessionLimits.outputBytes + sessionLimits.bodyPieceBytes + 16 * 1024;
/** Of all sessions. */
const MAX_FREE_ANSWER_BLOCKS = 8;

export interface ImapSessionsOptions extends Pick<AccountOptions, 'clock' | 'searchReader' | 'teacher'> {
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
  /** For what comes of long messages. */
  readonly openFile: OpenNamelessFile;
}

export class ImapSessions {
  readonly #options: Omit<ImapSessionsOptions, 'openFile'>;
  readonly #open = new Set<Channel>();
  readonly #turns: SessionTurns;
  readonly #uploads: UploadRoom;
  readonly #answerMemory = new ReusedBlocks(ANSWER_BLOCK_BYTES, MAX_FREE_ANSWER_BLOCKS);
  #serving: (Pick<ImapSessionOptions, 'recent' | 'structures'> & { readonly store: MailStore }) | undefined;

  constructor({ openFile, ...options }: ImapSessionsOptions) {
    this.#options = options;
    this.#turns = new SessionTurns({ ...options, sliceMs: accountLimits.sliceMs });
    this.#uploads = new UploadRoom(options.clock, openFile);
  }

  /** From now on sessions work on `store`; those on another one end. */
  serve(store: MailStore | undefined): void {
    if (this.#serving?.store === store) return;
    this.#serving = store && {
      store,
      recent: new RecentRegistry({ ...this.#options, store }),
      structures: new KnownStructures(),
    };
    store?.toldMessages.begin().catch((error: unknown) => {
      // The copy that leads next begins with it; what comes until then counts as told.
      this.#options.logger.warn({ reason: messageOf(error) }, 'imap: it was not noted from when on messages are new');
    });
    for (const channel of this.#open) channel.close('this copy no longer serves');
  }

  /** Problem('NotActive' | 'Malformed') */
  join(channel: Channel, hello: CopyHello): void {
    const serving = this.#serving;
    if (serving === undefined)
      throw temporaryProblem('NotActive', 'Cannot open an IMAP session: this copy is not active');
    const parsed = v.safeParse(helloSchema, hello);
    if (!parsed.success)
      throw new Problem('Malformed', 'Cannot open an IMAP session: the hello does not name a mailbox');
    const { mailboxId, restMark, resume, repeatedBytes, invited } = parsed.output;
    const inbox = serving.store.folderByName(mailboxId, INBOX);
    // Between the login and now the mailbox may have been removed.
    if (inbox === undefined || serving.store.mailboxById(mailboxId) === undefined) {
      if (resume !== undefined) channel.send(Buffer.from('* BYE The mailbox was removed\r\n'));
      throw new Problem('MailboxNotFound', 'Cannot open an IMAP session: the mailbox was removed');
    }
    // An inbox goes with its mailbox only.
    const forget = serving.store.listen(inbox.id, ({ type }) => {
      if (type === 'deleted') void session.bye('The mailbox was removed');
    });
    const { yieldTurn } = this.#options;
    const answers = new GatheredAnswers({ channel, yieldTurn, restMark: restMark ?? '' });
    const session = new ImapSession({
      ...this.#options,
      ...serving,
      account: new Account({ ...this.#options, store: serving.store, mailboxId, turns: this.#turns }),
      uploads: this.#uploads,
      answerMemory: this.#answerMemory,
      send: (parts, taken, rest) => {
        const isEarlierFrontEnd = invited === undefined;
        answers.send(parts, taken, isEarlierFrontEnd ? undefined : rest);
        if (rest !== undefined && isEarlierFrontEnd && rest.invited === undefined) answers.tellRest(rest);
        return channel.drained();
      },
      close: () => {
        answers.leave();
        channel.close('the session ended');
      },
      ...(restMark === undefined
        ? {}
        : {
            onRest: (state) => answers.tellRest(state),
            connectionId: Buffer.from(restMark, 'hex'),
          }),
    });
    this.#open.add(channel);
    const input = new SessionInput(session, channel);
    channel.onFrame((frame) => input.push(frame));
    channel.onClose(() => {
      forget();
      this.#open.delete(channel);
      session.disconnected();
    });
    const begun =
      resume === undefined
        ? session.start(parsed.output.tag)
        : session.resume(resume, { repeatedBytes, invited: invited ?? 0 });
    begun.catch((error: unknown) => {
      this.#options.logger.error({ reason: messageOf(error) }, 'an IMAP session failed');
      channel.close('internal error');
    });
  }
}

/** One chunk after the other: while a session has enough to do, its client is made to wait. */
class SessionInput {
  readonly #session: ImapSession;
  readonly #channel: Channel;
  #waitingBytes = 0;
  #isPaused = false;
  #last: Promise<void> = Promise.resolve();

  constructor(session: ImapSession, channel: Channel) {
    this.#session = session;
    this.#channel = channel;
  }

  push(bytes: Buffer): void {
    this.#waitingBytes += bytes.length;
    this.#pause(this.#waitingBytes > MAX_WAITING_BYTES);
    this.#last = this.#last.then(async () => {
      await this.#session.feed(bytes);
      this.#waitingBytes -= bytes.length;
      // As garbage, the frames of one upload would take up to 40 MB.
      this.#channel.giveBack?.(bytes);
      this.#pause(this.#waitingBytes > MAX_WAITING_BYTES);
    });
  }

  #pause(isPaused: boolean): void {
    if (this.#isPaused === isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#channel.pause?.();
    else this.#channel.resume?.();
  }
}
