/**
 * User sessions on the self-service page. They share only their format with administrators' sessions, so neither is
 * accepted as the other. Each is watched like an IMAP session, and ends with its account. They are in the memory of one
 * process, so users log in again at another front end or after a restart.
 */
import type { Cancel, Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';
import type { LoginResult } from '../../../directory/login/authentication.ts';
import type { OwnMailbox } from '../../../directory/own-mailbox.ts';
import { keyOfSession, newSession } from '../sessions.ts';
import { selfServiceLimits as limits } from './limits.ts';

export interface SessionUser {
  /** As at the login. It is for the log: the mailbox is not found by it. */
  readonly address: string;
  readonly mailbox: OwnMailbox;
  readonly login: LoginResult;
  /** The name by which a directory has accepted the user. Absent: the password is stored here. */
  readonly directoryName?: string | undefined;
}

interface Session {
  readonly person: SessionUser;
  readonly release: readonly Cancel[];
  cancelIdle: Cancel;
}

export class UserSessions {
  readonly #clock: Clock;
  readonly #random: Random;
  /** Oldest first. */
  readonly #sessions = new Map<string, Session>();

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  /** Returns the secret. `watch` calls `end` when the account has changed. */
  begin(person: SessionUser, watch: (end: () => void) => Cancel): string {
    const secret = newSession(this.#random);
    const key = keyOfSession(secret);
    const end = (): void => this.#end(key);
    const { guid } = person.mailbox.owner;
    const own = [...this.#sessions].filter(([, each]) => each.person.mailbox.owner.guid === guid);
    if (own.length >= limits.sessionsOfMailbox) this.#end(own[0]?.[0]);
    else if (this.#sessions.size >= limits.sessions) this.#end(this.#sessions.keys().next().value);
    const release = [watch(end), this.#clock.after(limits.sessionMs, end)];
    this.#sessions.set(key, { person, release, cancelIdle: this.#clock.after(limits.idleMs, end) });
    return secret;
  }

  /** For a request. Undefined: it is none, or has ended. */
  use(secret: string): SessionUser | undefined {
    const key = keyOfSession(secret);
    const session = this.#sessions.get(key);
    if (session === undefined) return undefined;
    session.cancelIdle();
    session.cancelIdle = this.#clock.after(limits.idleMs, () => this.#end(key));
    return session.person;
  }

  end(secret: string): void {
    this.#end(keyOfSession(secret));
  }

  endAll(): void {
    for (const key of this.#sessions.keys()) this.#end(key);
  }

  #end(key = ''): void {
    const session = this.#sessions.get(key);
    if (session === undefined) return;
    this.#sessions.delete(key);
    for (const cancel of [...session.release, session.cancelIdle]) cancel();
  }
}
