/**
 * Sessions of administrators who have logged in by name. A session is a secret like the token, shown in the same
 * header, and ends by itself. What its owner may do is looked up at each request: whoever is removed, or gets another
 * password or role, has that at once and not with his next login.
 *
 * They are in the memory of one process. At another host, and after a restart, people log in again.
 */

import { createHash } from 'node:crypto';
import type { Permission } from '../../admin/command.ts';
import type { CommandCaller } from '../../admin/context.ts';
import { permissionOf } from '../../admin/security/administrators.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import type { Random } from '../../base/random.ts';
import { HOUR_MS } from '../../base/units.ts';
import type { AdministratorRecord } from '../../cluster/register/administrators.ts';
import { member } from '../../cluster/register/register-document.ts';

export const sessionLimits = {
  /** A working day. */
  lengthMs: 12 * HOUR_MS,
  /** Of all administrators; the oldest go first. */
  count: 1_000,
};

export type Administrators = Readonly<Record<string, AdministratorRecord>>;

/** Who asks for something over HTTP. */
export interface ApiCaller extends CommandCaller {
  readonly permission: Permission;
  /** For the audit log. */
  readonly address?: string;
  readonly isBrowser?: boolean;
}

export interface NewSession {
  /** Shown as a bearer token from now on. */
  readonly session: string;
  readonly name: string;
  readonly permission: Permission;
  readonly lengthMs: number;
}

interface Session {
  readonly name: string;
  /** It ends with the password that it began with, unless its owner sets another one by it. */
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
  /** Oldest first. */
  readonly #sessions = new BoundedMap<string, Session>(sessionLimits.count);

  constructor(options: SessionsOptions) {
    this.#options = options;
  }

  /** For somebody who has just proved who he is. */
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

  /** undefined: it is none, or has ended. */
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

export function newSession(random: Random): string {
  return random.bytes(32).toString('base64url');
}

/** Sessions are kept by the hash of the secret, so that no comparison tells how much of it was right. */
export function keyOfSession(session: string): string {
  return createHash('sha256').update(session).digest('base64');
}
