/** Authenticates the requests of HTTP protocols such as JMAP by their Authorization header. */
import type { Cancel } from '../../../base/clock.ts';
import type { LoginResult } from '../../../directory/login/authentication.ts';
import type { LoginProtocol } from '../../../settings/protocol-settings.ts';
import type { UserLoginsOptions } from './user-logins.ts';
import type { UserSessions } from './user-sessions.ts';

export interface HttpUser {
  readonly outcome: 'ok';
  readonly guid: string;
  /** The current primary address. */
  readonly address: string;
  readonly storageGroup: string;
  readonly mailboxId: number;
  /** For a long response. Calls `end` when the credentials may have ended, or the mailbox has moved. */
  readonly watch: (end: () => void) => Cancel;
}

/** The HTTP status is 401 for `wrong`, 403 for `disabled` and 503 for `unavailable`. */
export type HttpLogin = HttpUser | { readonly outcome: 'wrong' | 'disabled' | 'unavailable' };

export type Authenticate = (
  authorization: string | undefined,
  remoteAddress: string,
  protocol: LoginProtocol,
) => Promise<HttpLogin>;

export function httpLogins(options: UserLoginsOptions, sessions: UserSessions): Authenticate {
  const { authenticator } = options;
  const verify = async (authorization: string, remoteAddress: string): Promise<LoginResult> => {
    const [scheme = '', value = ''] = authorization.split(' ');
    if (scheme.toLowerCase() !== 'basic') return sessions.use(value)?.login ?? { outcome: 'wrong' };
    const [user = '', ...rest] = Buffer.from(value, 'base64').toString().split(':');
    return await authenticator.verify({ user, password: rest.join(':'), remoteAddress });
  };
  return async (authorization, remoteAddress, protocol) => {
    const login = authenticator.forProtocol(await verify(authorization ?? '', remoteAddress), protocol);
    if (login.outcome !== 'ok') return login;
    if (login.guid === undefined || login.delegate !== undefined) return { outcome: 'wrong' };
    return { ...login, guid: login.guid, watch: (end) => options.watch(login, end) };
  };
}
