/** The context that an action of the users' page receives. An entrance is an action that needs no session. */
import type { LastLogin, LoginAccount } from '../../../admin/recipients/sign-in/login-methods.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';
import type { CopyFinder } from '../../../copy-api/client/copy-finder.ts';
import type { AddressList } from '../../../dav/directory/address-list.ts';
import type { DavClient } from '../../../dav/front/dav-client.ts';
import type { WebSessions } from '../../../directory/sign-in/web-sessions.ts';
import type { AccountPolicy } from '../../../settings/account-policy.ts';
import type { SelfServiceSettings } from '../../../settings/self-service-settings.ts';
import { declaring } from '../declare-action.ts';
import type { PublicSite } from '../public/public-routes.ts';
import type { SecurityKeys } from '../security-keys.ts';
import type { BrowserPlace } from '../session-routes.ts';
import type { OpenIdClient } from './openid-client.ts';
import type { SessionUser } from './session-user.ts';
import type { UserLogins } from './user-logins.ts';

export interface ActionParts {
  readonly finders: readonly CopyFinder[];
  readonly logins: UserLogins;
  readonly webSessions: WebSessions;
  readonly openId: OpenIdClient;
  readonly dav: DavClient;
  readonly addressList: AddressList;
  readonly accountPolicy: () => AccountPolicy;
  readonly clock: Clock;
  readonly random: Random;
  readonly keys: SecurityKeys;
  readonly site: PublicSite;
  readonly settings: () => SelfServiceSettings;
  /** One result for each host with front ends. It is undefined for a host that has not responded. */
  readonly recentLogins: (account: LoginAccount) => Promise<readonly (readonly LastLogin[] | undefined)[]>;
}

export interface Visit extends ActionParts, SessionUser {
  readonly place: BrowserPlace;
  /** Writes to the host's log, with the user and the remote address. */
  readonly log: (what: string, fields?: object) => void;
}

export const action = declaring<Visit>();
export const entrance = declaring<ActionParts & Pick<Visit, 'place' | 'log'>>();
