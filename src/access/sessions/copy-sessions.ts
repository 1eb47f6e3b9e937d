/**
 * Hosts the sessions of all protocols in a copy's process. Each session has a channel to a front end, whose frames
 * carry the client's bytes. When the copy stops serving, all sessions close at once so that they move to the new active
 * copy: the front end resumes those that have a resume state, and the other clients reconnect.
 */

import * as v from 'valibot';
import { present } from '../../base/assert.ts';
import { Mutex } from '../../base/async/mutex.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { KIB } from '../../base/units.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { count, mailAddress } from '../../base/wire/schemas.ts';
import { type CopyHello, mailboxGuid } from '../../copy-api/copy-protocol.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { Account, type AccountOptions } from '../../mailbox/account/account.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import { SessionScheduler } from '../../mailbox/account/session-scheduler.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { ResponseBatcher } from './response-batcher.ts';
import type { Session, SessionLink, SessionProtocol } from './session-protocol.ts';

/** A visitor's mailbox is in another storage group. */
const userSchema = v.union([
  v.object({
    mailboxId: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
    guid: v.optional(v.string()),
    isDelegate: v.optional(v.boolean()),
    delegateGuid: v.optional(v.string()),
    isReadOnly: v.optional(v.boolean()),
  }),
  v.object({ visitor: v.strictObject({ guid: mailboxGuid, address: mailAddress }) }),
]);

/** The channel carries the requests of the user's session in another storage group. */
const requestsSchema = v.object({ isForRequests: v.literal(true), groups: v.array(mailboxGuid) });

const sessionSchema = v.object({
  /** Whether the front end passes requests on to other storage groups. */
  routes: v.optional(v.boolean()),
  tag: v.pipe(v.string(), v.minLength(1), v.maxLength(1_024)),
  /** Marks a frame that starts with a resume state. */
  restMark: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
  resume: v.optional(v.unknown()),
  repeatedBytes: v.optional(count, 0),
  /** See SessionLink. */
  invited: count,
});

/** The channel is paused when more input than this waits for a busy session. */
const MAX_WAITING_BYTES = 256 * KIB;

export interface CopySessionsOptions extends Pick<AccountOptions, 'clock' | 'searchReader' | 'customers'> {
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
}

export class CopySessions {
  /** The scheduler is shared with JMAP requests. */
  readonly turns: SessionScheduler;
  readonly #options: CopySessionsOptions;
  readonly #protocols: readonly SessionProtocol[];
  readonly #open = new Set<Channel>();
  /** The sessions that wait for a channel to their front end, by `restMark`. They get none if they end first. */
  readonly #asking = new Map<string, (channel: Channel | undefined) => void>();
  #store: MailStore | undefined;

  constructor(options: CopySessionsOptions, protocols: readonly SessionProtocol[]) {
    this.#options = options;
    this.#protocols = protocols;
    this.turns = new SessionScheduler({ ...options, sliceMs: accountLimits.sliceMs });
  }

  /** New sessions use `store`. Sessions on the previous store are closed. */
  serve(store: MailStore | undefined): void {
    if (this.#store === store) return;
    this.#store = store;
    for (const protocol of this.#protocols) protocol.serve?.(store);
    for (const channel of this.#open) channel.close('this copy no longer serves');
  }

  /** Problem('NotActive' | 'Malformed' | 'MailboxNotFound') */
  join(channel: Channel, hello: CopyHello): void {
    const store = this.#store;
    const found = this.#protocols.find(({ front }) => front.service === hello.service);
    const protocol = present(found, 'The listener routes only supported protocols here');
    if (store === undefined) throw temporaryProblem('NotActive', 'Cannot open a session: this copy is not active');
    if (typeof hello['requestsOf'] === 'string') return this.#giveChannel(hello['requestsOf'], channel);
    const account = this.#accountOf(store, hello);
    if (account === undefined) {
      if (hello['resume'] !== undefined) channel.send(Buffer.from(protocol.front.farewell('The mailbox was removed')));
      throw new Problem('MailboxNotFound', 'Cannot open a session: the mailbox was removed');
    }
    if (v.is(requestsSchema, hello) && protocol.serveRequests !== undefined) {
      account.groups = hello.groups;
      this.#open.add(channel);
      protocol.serveRequests(channel, account, () => this.#open.delete(channel));
    } else this.#begin(protocol, channel, hello, account);
  }

  /** The mailbox may have been removed since the login, and its id reused after data loss or a restore. */
  #accountOf(store: MailStore, hello: CopyHello): Account | undefined {
    const user = parsedHello(userSchema, hello);
    if ('mailboxId' in user) {
      const mailbox = store.mailboxById(user.mailboxId);
      if (mailbox === undefined || mailbox.guid !== (user.guid ?? mailbox.guid)) return undefined;
      if (store.folderByName(user.mailboxId, INBOX) === undefined) return undefined;
    }
    return new Account({ ...this.#options, ...user, store, turns: this.turns });
  }

  #giveChannel(restMark: string, channel: Channel): void {
    const take = this.#asking.get(restMark);
    if (take === undefined) channel.close('the session has ended');
    else take(channel);
  }

  #begin(protocol: SessionProtocol, channel: Channel, hello: CopyHello, account: Account): void {
    const fields = parsedHello(sessionSchema, hello);
    const { session, begun } = protocol.open({ account, hello, ...this.#linkOver(channel, fields) });
    // An inbox is deleted only together with its mailbox.
    const inbox = this.#store?.folderByName(account.mailboxId, INBOX);
    const forget =
      inbox &&
      account.store.listen(inbox.id, ({ type }) => {
        if (type === 'deleted') void session.bye('The mailbox was removed');
      });
    this.#open.add(channel);
    const input = new SessionInput(session, channel);
    channel.onFrame((frame) => input.push(frame));
    channel.onClose(() => {
      forget?.();
      this.#asking.get(fields.restMark)?.(undefined);
      this.#open.delete(channel);
      session.disconnected();
    });
    begun.catch((error: unknown) => {
      this.#options.logger.error({ service: hello.service, reason: messageOf(error) }, 'a session failed');
      channel.close('internal error');
    });
  }

  #linkOver(
    channel: Channel,
    { tag, restMark, repeatedBytes, invited, routes }: v.InferOutput<typeof sessionSchema>,
  ): Omit<SessionLink, 'account' | 'hello'> {
    const responses = new ResponseBatcher({ channel, yieldTurn: this.#options.yieldTurn, restMark });
    const connect: SessionLink['connect'] = (handlers) =>
      new Promise((resolve, reject) => {
        this.#asking.set(restMark, (given) => {
          this.#asking.delete(restMark);
          if (given === undefined) reject(temporaryProblem('NotActive', 'Cannot ask the front end: it is gone.'));
          else resolve(new Rpc(given, { clock: this.#options.clock, handlers }));
        });
        if (this.#open.has(channel)) responses.askForChannel();
        else this.#asking.get(restMark)?.(undefined);
      });
    return {
      connect: routes === true ? connect : undefined,
      tag,
      repeatedBytes,
      invited,
      send: (parts, taken, rest) => {
        responses.send(parts, taken, rest);
        return channel.drained();
      },
      close: () => {
        responses.flush();
        channel.close('the session ended');
      },
      onRest: (rest) => responses.sendState(rest),
      // `Buffer.from` would pin 64 KiB of Node's shared pool for as long as the session lasts.
      connectionId: Buffer.alloc(restMark.length / 2, restMark, 'hex'),
    };
  }
}

function parsedHello<T>(schema: v.GenericSchema<unknown, T>, hello: CopyHello): T {
  const parsed = v.safeParse(schema, hello);
  if (!parsed.success) throw new Problem('Malformed', 'Cannot open a session: the hello does not name a mailbox');
  return parsed.output;
}

/** Feeds a session one chunk at a time, and pauses the client while the session has a backlog. */
class SessionInput {
  readonly #session: Session;
  readonly #channel: Channel;
  #waitingBytes = 0;
  #isPaused = false;
  readonly #mutex = new Mutex();

  constructor(session: Session, channel: Channel) {
    this.#session = session;
    this.#channel = channel;
  }

  push(bytes: Buffer): void {
    this.#waitingBytes += bytes.length;
    this.#pause(this.#waitingBytes > MAX_WAITING_BYTES);
    const fed = this.#mutex.run(() => this.#session.feed(bytes));
    void fed.then(() => {
      this.#waitingBytes -= bytes.length;
      // Left to the garbage collector, the frames of one upload would take up to 40 MB.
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
