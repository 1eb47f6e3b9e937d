/** What an action of the users' page is given. An entrance is one that needs no session. */
import type { LastLogin, LoginAccount } from '../../../admin/recipients/login-methods.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Random } from '../../../base/random.ts';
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
import type { UserLogins } from './user-logins.ts';
import type { SessionUser } from './user-sessions.ts';

export interface ActionParts {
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
  /** One answer for each host with front ends; undefined: that one has not answered. */
  readonly recentLogins: (account: LoginAccount) => Promise<readonly (readonly LastLogin[] | undefined)[]>;
}

export interface Visit extends ActionParts, SessionUser {
  readonly place: BrowserPlace;
  /** Into the host's log, with who has done it and from where. */
  readonly log: (what: string, fields?: object) => void;
  readonly logOut: () => Promise<void>;
}

export const action = declaring<Visit>();
export const entrance = declaring<ActionParts & Pick<Visit, 'place' | 'log'>>();
