/**
 * An IMAP client that appends, lists, flags, moves and expunges messages, and creates folders. It keeps its connections
 * open, so failovers hit some while idle and some in the middle of a command. Each operation ends with OK, NO or no
 * response, and the checkers hold the server to the first two.
 */
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { Network } from '../../base/wire/network.ts';
import { copyEndpoint } from '../../copy-api/copy-protocol.ts';
import { FLAG_FLAGGED } from '../../mail/flags.ts';
import { directLine, type ImapLine, type Reply } from './imap-connection.ts';
import { type SeenFolder, seenMessage } from './observed-mail.ts';
import { logIn } from './simulated-access.ts';

/** Longer than a failover. */
const RESPONSE_TIMEOUT_MS = 8_000;
const CONNECT_TIMEOUT_MS = 1_000;

/** `not-done`: the operation certainly had no effect. */
export type SessionResponse<T = unknown> =
  { readonly kind: 'answered'; readonly value: T } | { readonly kind: 'not-done' | 'unknown' };

export interface MailProgramOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly storageGroup: string;
  readonly mailboxId: () => number;
  /** The host of the access role to go to. */
  readonly access: () => string;
}

export class MailProgram {
  /** Operations that have begun and not ended. */
  underWay = 0;
  readonly #options: MailProgramOptions;
  /** Idle connections, by destination. */
  readonly #free = new Map<string, ImapLine[]>();

  constructor(options: MailProgramOptions) {
    this.#options = options;
  }

  /** The value is missing if another copy has already returned the message from its quarantine. */
  append(folder: string, bytes: Buffer): Promise<SessionResponse<{ uidValidity: number; uid: number } | undefined>> {
    return this.#with(undefined, async (line) => {
      const reply = await line.ask(`APPEND "${folder}" {${bytes.length}+}\r\n${bytes.toString('latin1')}`);
      const [, uidValidity, uid] = /\[APPENDUID (\d+) (\d+)\]/.exec(reply.line) ?? [];
      return answerOf(reply, uid === undefined ? undefined : { uidValidity: Number(uidValidity), uid: Number(uid) });
    });
  }

  /** With `copy`, it asks the copy on that host, active or not, like an access role that has missed a failover. */
  list(name: string, copy?: string): Promise<SessionResponse<SeenFolder>> {
    return this.#with(copy, async (line) => {
      const opened = await line.ask(`EXAMINE "${name}"`);
      if (opened.status !== 'OK') return { kind: 'not-done' };
      const uidValidity = Number(/\[UIDVALIDITY (\d+)\]/.exec(textOf(opened))?.[1]);
      const reply = await line.ask('UID FETCH 1:* (FLAGS BODY.PEEK[])');
      const messages = reply.untagged.flatMap(({ line: text, literal }) => {
        const flags = text.includes('\\Flagged') ? FLAG_FLAGGED : 0;
        const uid = Number(/UID (\d+)/.exec(text)?.[1]);
        return literal === undefined ? [] : [seenMessage({ uid, flags }, Buffer.from(literal, 'latin1'))];
      });
      return answerOf(reply, { name, uidValidity, messages });
    });
  }

  createFolder(name: string): Promise<SessionResponse> {
    return this.#with(undefined, async (line) => answerOf(await line.ask(`CREATE "${name}"`), undefined));
  }

  /** Here and in the next two methods, the value says whether the message was there. */
  flag(folder: string, uid: number): Promise<SessionResponse<boolean>> {
    return this.#inFolder(folder, async (line) => {
      const reply = await line.ask(`UID STORE ${uid} +FLAGS (\\Flagged)`);
      return answerOf(reply, shows(reply, uid));
    });
  }

  move(folder: string, uid: number, target: string): Promise<SessionResponse<boolean>> {
    return this.#inFolder(folder, async (line) => {
      const reply = await line.ask(`UID MOVE ${uid} "${target}"`);
      return answerOf(reply, textOf(reply).includes('[COPYUID '));
    });
  }

  /** Both commands are pipelined, so a failover may come before, between or after them. */
  expunge(folder: string, uid: number): Promise<SessionResponse<boolean>> {
    return this.#inFolder(folder, async (line) => {
      const marked = line.ask(`UID STORE ${uid} +FLAGS (\\Deleted)`);
      return answerOf(await line.ask(`UID EXPUNGE ${uid}`), shows(await marked, uid));
    });
  }

  #inFolder<T>(folder: string, work: (line: ImapLine) => Promise<SessionResponse<T>>): Promise<SessionResponse<T>> {
    return this.#with(undefined, async (line) =>
      (await line.ask(`SELECT "${folder}"`)).status === 'OK' ? work(line) : { kind: 'not-done' },
    );
  }

  async #with<T>(
    copy: string | undefined,
    work: (line: ImapLine) => Promise<SessionResponse<T>>,
  ): Promise<SessionResponse<T>> {
    const access = this.#options.access();
    const place = copy === undefined ? access : copyEndpoint(copy, this.#options.storageGroup);
    this.underWay += 1;
    try {
      const line = this.#takeFree(place) ?? (await this.#connect(place, copy !== undefined));
      if (line === undefined || (await line.ready).status !== 'OK') return { kind: 'not-done' };
      const response = await work(line);
      this.#free.set(place, [...(this.#free.get(place) ?? []), line]);
      return response;
    } finally {
      this.underWay -= 1;
    }
  }

  #takeFree(place: string): ImapLine | undefined {
    const [line, ...others] = (this.#free.get(place) ?? []).filter(({ isClosed }) => !isClosed);
    this.#free.set(place, others);
    return line;
  }

  async #connect(place: string, isCopy: boolean): Promise<ImapLine | undefined> {
    const { network, clock } = this.#options;
    const mailboxId = this.#options.mailboxId();
    try {
      if (!isCopy) return await logIn(place, { network, clock, mailboxId, timeoutMs: RESPONSE_TIMEOUT_MS });
      const channel = await network.connect(place, CONNECT_TIMEOUT_MS);
      // These sessions only read, so they can share one mark.
      return directLine(channel, { clock, timeoutMs: RESPONSE_TIMEOUT_MS, mailboxId, restMark: '0'.repeat(32) });
    } catch (error) {
      if (!isProblem(error)) throw error;
      return undefined;
    }
  }
}

function answerOf<T>({ status }: Reply, value: T): SessionResponse<T> {
  return status === 'OK' ? { kind: 'answered', value } : { kind: status === 'NO' ? 'not-done' : 'unknown' };
}

function textOf({ untagged }: Reply): string {
  return untagged.map(({ line }) => line).join('\n');
}

function shows(reply: Reply, uid: number): boolean {
  return reply.status === 'OK' && !reply.line.includes('[EXPUNGEISSUED]') && textOf(reply).includes(`(UID ${uid} `);
}
