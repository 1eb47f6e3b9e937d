/**
 * The sessions that are open at this front end, for Get-MailboxAccess. Every protocol watches its login's account for
 * as long as the session lasts, so the watch marks the session's start and end.
 */
import { mergeSessions, type OpenSession } from '../../admin/recipients/access/session-methods.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Authenticator } from '../../directory/login/authentication.ts';
import type { LoginResult } from '../../directory/login/login-result.ts';

type Login = Omit<OpenSession, 'connections'> & { readonly mailboxGuid: string };

export class OpenSessions {
  readonly #authenticator: Pick<Authenticator, 'watch' | 'heldBy'>;
  readonly #clock: Pick<Clock, 'wallMs'>;
  readonly #accepted = new WeakMap<LoginResult, Login>();
  /** In the order of their start. The front end's connection limits bound it. */
  readonly #open = new Set<Login>();

  constructor(authenticator: Pick<Authenticator, 'watch' | 'heldBy'>, clock: Pick<Clock, 'wallMs'>) {
    this.#authenticator = authenticator;
    this.#clock = clock;
  }

  /** Remembers how a login was made, in case it becomes a session. */
  noteLogin(result: LoginResult, way: Pick<OpenSession, 'protocol' | 'from' | 'passkey'>): void {
    if (result.outcome !== 'ok') return;
    const { address: mailbox, delegate, appPassword } = result;
    const [own, opened = own] = this.#authenticator.heldBy(result);
    const guids = { userGuid: own?.guid ?? '', mailboxGuid: opened?.guid ?? '' };
    const [user, sinceMs] = [delegate?.address ?? mailbox, Math.floor(this.#clock.wallMs())];
    this.#accepted.set(result, { ...way, ...guids, user, mailbox, appPassword, sinceMs });
  }

  /** Works like Authenticator.watch, and lists the session until the watch ends. */
  watch(result: LoginResult, end: () => void): Cancel {
    const login = this.#accepted.get(result);
    if (login === undefined) return this.#authenticator.watch(result, end);
    const close = (then: () => void) => (): void => {
      this.#open.delete(login);
      then();
    };
    this.#open.add(login);
    return close(this.#authenticator.watch(result, close(end)));
  }

  of(guid: string): readonly OpenSession[] {
    const logins = [...this.#open].filter(({ userGuid, mailboxGuid }) => guid === userGuid || guid === mailboxGuid);
    return mergeSessions(logins.map((login) => ({ ...login, connections: 1 })));
  }
}
