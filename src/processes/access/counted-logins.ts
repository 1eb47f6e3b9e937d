/** Counts a front end's logins for monitoring, and records them for the owners of the accounts. */
import type { Authenticator, LoginRequest, LoginResult, Logins } from '../../directory/login/authentication.ts';
import type { LoginExchange, LoginStep } from '../../directory/login/scram-logins.ts';
import type { RoleTraffic } from '../common/role-traffic.ts';
import type { LastLogins } from './last-logins.ts';
import type { OpenSessions } from './open-sessions.ts';

export interface LoginCounts {
  readonly authenticator: Authenticator;
  readonly traffic: RoleTraffic;
  readonly lastLogins: LastLogins;
  readonly sessions: OpenSessions;
}

interface LoginOrigin {
  readonly from: string;
  readonly protocol: string;
  /** The passkey's name, if one was used. */
  readonly passkey?: string | undefined;
}

export function countLogin(counts: LoginCounts, result: LoginResult, { from, ...way }: LoginOrigin): void {
  const { authenticator, traffic, lastLogins } = counts;
  counts.sessions.noteLogin(result, { from, ...way });
  traffic.loggedIn(result.outcome);
  if (result.outcome !== 'ok') return;
  const { address, delegate, appPassword } = result;
  const [own, opened] = authenticator.heldBy(result);
  lastLogins.note((delegate ?? result).address, from, { ...way, guid: own?.guid, appPassword });
  if (delegate !== undefined)
    lastLogins.note(address, from, { ...way, guid: opened?.guid, delegate: delegate.address });
}

export function countedLogins(counts: LoginCounts, protocol: string): Logins {
  const { authenticator } = counts;
  const counted = <T extends LoginStep>(step: T, from: string): T => {
    if (step.outcome !== 'challenge') countLogin(counts, step, { from, protocol });
    return step;
  };
  const { scram } = authenticator;
  const begin = (remoteAddress: string): LoginExchange => {
    const exchange = scram.begin(remoteAddress);
    return { next: async (message) => counted(await exchange.next(message), remoteAddress) };
  };
  const verify = async (request: LoginRequest): Promise<LoginResult> =>
    counted(await authenticator.verify(request), request.remoteAddress);
  return Object.assign(verify, {
    addresses: (login: LoginResult) => authenticator.addresses(login),
    scram: { isOffered: () => scram.isOffered(), begin },
    watch: counts.sessions.watch.bind(counts.sessions),
  });
}
