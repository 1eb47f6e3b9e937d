/**
 * Sessions of administrators who have logged in by name. A session is a bearer secret like the token, but expires. Its
 * account is looked up on each request, so a removal or a new password or role takes effect at once. Sessions are in
 * the memory of one process, so administrators log in again at another host or after a restart.
 */

import { createHash } from 'node:crypto';
import type { CommandCaller } from '../../admin/context.ts';
import type { Permission } from '../../admin/permissions.ts';
import { permissionOf } from '../../admin/security/administrators.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { HOUR_MS } from '../../base/units.ts';
import type { AdministratorRecord } from '../../cluster/register/document-records.ts';
import { member } from '../../cluster/register/register-document.ts';

export const sessionLimits = {
  lengthMs: 12 * HOUR_MS,
  /** The total for all administrators. The oldest session is evicted first. */
  count: 1_000,
};

export type Administrators = Readonly<Record<string, AdministratorRecord>>;

/** The authenticated caller of an HTTP request. */
export interface ApiCaller extends CommandCaller {
  readonly permission: Permission;
  /** For the audit log. */
  readonly address?: string;
  readonly isBrowser?: boolean;
  /** Read-only commands with the same id share one read of the register (service/commands/register-view.ts). */
  readonly pageLoad?: string;
}

export interface NewSession {
  /** The bearer token for further requests. */
  readonly session: string;
  readonly name: string;
  readonly permission: Permission;
  readonly lengthMs: number;
}

interface Session {
  readonly name: string;
  /** The credential at login. A new password ends the session, unless it was set through this session. */
  readonly credential: string;
  readonly endsMs: number;
}

export interface SessionsOptions {
  readonly administrators: () => Administrators;
  readonly clock: Clock;
  readonly random: Random;
}

export class Sessions {
  readonly #options: SessionsOptions;
  readonly #sessions = new BoundedMap<string, Session>(sessionLimits.count);

  constructor(options: SessionsOptions) {
    this.#options = options;
  }

  /** The caller must have authenticated the administrator. */
  begin(name: string, { credential, role }: AdministratorRecord): NewSession {
    const { clock, random } = this.#options;
    const session = newSession(random);
    this.#sessions.set(keyOfSession(session), {
      name,
      credential,
      endsMs: clock.monotonicMs() + sessionLimits.lengthMs,
    });
    return { session, name, permission: permissionOf[role], lengthMs: sessionLimits.lengthMs };
  }

  /** Returns undefined if the session is unknown or has ended. */
  callerOf(session: string): ApiCaller | undefined {
    const key = keyOfSession(session);
    const known = this.#sessions.get(key);
    if (known === undefined) return undefined;
    const record = member(this.#options.administrators(), known.name);
    const isGood = record?.credential === known.credential || record?.keptSession === key;
    if (record !== undefined && isGood && this.#options.clock.monotonicMs() < known.endsMs)
      return {
        name: known.name,
        permission: permissionOf[record.role],
        session: key,
        ...(record.domains && { domains: record.domains }),
      };
    this.#sessions.delete(key);
    return undefined;
  }

  end(session: string): void {
    this.#sessions.delete(keyOfSession(session));
  }
}

function newSession(random: Random): string {
  return random.bytes(32).toString('base64url');
}

/** Sessions are stored by the hash of their secret, so that lookup times do not reveal a partly correct guess. */
function keyOfSession(session: string): string {
  return createHash('sha256').update(session).digest('base64');
}
