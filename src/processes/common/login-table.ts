/**
 * The recent logins of each account. Merging is idempotent and takes logins in any order, so tables converge by passing
 * their changes on: from the front ends to their service, and from host to host.
 */
import { randomUUID } from 'node:crypto';
import {
  DELEGATE_SUFFIX,
  isSameKind,
  type LastLogin,
  type LoginAccount,
  type RecordedLogin,
  recentLogins,
} from '../../admin/recipients/sign-in/login-methods.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { canonicalAddress } from '../../mail/address.ts';

/** For all accounts together. The least recently active accounts are evicted first. */
export const MAX_LOGINS = 200_000;
/** A page ends with the account that reaches this number of logins. */
const PAGE_LOGINS = 500;

/** How far a reader has got. A table that has restarted has another `run`, and is read from its beginning. */
export interface LoginCursor {
  readonly run: string;
  readonly version: number;
}

export interface LoginChanges {
  readonly logins: readonly RecordedLogin[];
  readonly cursor: LoginCursor;
  readonly hasMore: boolean;
}

interface Account {
  /** Newest first. */
  readonly logins: readonly RecordedLogin[];
  readonly version: number;
}

export class LoginTable {
  readonly run: string = randomUUID();
  /** By GUID, or by address for logins without one, in the order of their versions. */
  readonly #accounts = new BoundedMap<string, Account>(MAX_LOGINS, {
    weightOf: ({ logins }) => logins.length,
    onEvict: (key, { logins }) => this.#unindex(key, logins),
  });
  /** The key of the account that was last merged under each primary address. */
  readonly #keys = new Map<string, string>();
  #version = 0;

  /** Returns the logins that were new. */
  merge(logins: readonly RecordedLogin[]): readonly RecordedLogin[] {
    return [...Map.groupBy(logins, ({ guid, address }) => guid ?? address)].flatMap(([key, given]) => {
      const earlier = this.#accounts.get(key)?.logins ?? [];
      const unknown = given.filter(
        (login) => !earlier.some((each) => each.atMs === login.atMs && isSameKind(each, login)),
      );
      if (unknown.length === 0) return [];
      const all = [...unknown, ...earlier];
      const erasedMs = Math.max(-1, ...all.flatMap(({ atMs, isErasure }) => (isErasure ? atMs : [])));
      const kept = recentLogins(all.filter(({ atMs, isErasure }) => isErasure || atMs > erasedMs));
      const added = kept.filter((login) => unknown.includes(login));
      if (added.length > 0) this.#replace(key, earlier, kept);
      return added;
    });
  }

  #replace(key: string, earlier: readonly RecordedLogin[], logins: readonly RecordedLogin[]): void {
    this.#unindex(key, earlier);
    if (logins[0]?.address) this.#keys.set(logins[0].address, key);
    this.#accounts.set(key, { logins, version: ++this.#version });
  }

  #unindex(key: string, logins: readonly RecordedLogin[]): void {
    for (const { address } of logins) if (this.#keys.get(address) === key) this.#keys.delete(address);
  }

  /** The accounts that have changed since `cursor`, each with all its logins. */
  changes(cursor: LoginCursor | undefined): LoginChanges {
    const logins: RecordedLogin[] = [];
    let version = cursor?.run === this.run ? cursor.version : 0;
    if (version < this.#version)
      for (const account of this.#accounts.values()) {
        if (account.version <= version) continue;
        version = account.version;
        if (logins.push(...account.logins) >= PAGE_LOGINS) break;
      }
    return { logins, cursor: { run: this.run, version }, hasMore: version < this.#version };
  }

  /** The least recently active account is first, and its oldest login. */
  *all(): Generator<RecordedLogin> {
    for (const { logins } of this.#accounts.values().toArray()) yield* logins.toReversed();
  }

  erasureOf(guid: string): RecordedLogin | undefined {
    return this.#accounts.get(guid)?.logins.find(({ isErasure }) => isErasure);
  }

  recent({ guid }: LoginAccount): readonly LastLogin[] {
    return this.#accounts.get(guid)?.logins.filter(({ isErasure }) => !isErasure) ?? [];
  }

  /** Implements `lastLoginsMethod`. */
  of(names: readonly string[]): readonly (LastLogin | null)[] {
    return names.map((given) => {
      const isDelegate = given.endsWith(DELEGATE_SUFFIX);
      const name = isDelegate ? given.slice(0, -DELEGATE_SUFFIX.length) : given;
      const logins = this.recent({ guid: this.#keys.get(canonicalAddress(name)) ?? name, addresses: [] });
      return logins.find(({ delegate }) => isDelegate === (delegate !== undefined)) ?? null;
    });
  }
}
