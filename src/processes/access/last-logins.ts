/**
 * The last logins of each account at this front end. They are not stored in a storage group, because a login would then
 * wait for a commit, and fail when none is possible. The list is saved every minute, so a crash loses the latest.
 */

import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { type LastLogin, type LoginAccount, recentLogins } from '../../admin/recipients/sign-in/login-methods.ts';
import { Coalescer } from '../../base/async/coalescer.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isMissing, messageOf } from '../../base/problem.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { replaceFileOnPool } from '../../platform/disk/synced-files.ts';

const SAVE_MS = 60_000;
/** For all accounts together. The least recently active accounts are evicted first. */
export const MAX_LOGINS = 200_000;

interface LastLoginsOptions {
  readonly path: string;
  /** The files of processes that no longer run. They are deleted once their logins are saved in `path`. */
  readonly inherited?: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

type RecordedLogin = LastLogin & { readonly address: string };

export class LastLogins {
  readonly #options: LastLoginsOptions;
  /** By GUID, or by address for logins without one. The oldest account is first, and in each list the newest login. */
  readonly #logins = new BoundedMap<string, readonly RecordedLogin[]>(MAX_LOGINS, {
    weightOf: (logins) => logins.length,
    onEvict: (key, logins) => this.#unindex(key, logins),
  });
  /** The key of the account that logged in last under each primary address. */
  readonly #keys = new Map<string, string>();
  #isSaveDue = false;
  readonly #saver = new Coalescer(() => this.#write());

  constructor(options: LastLoginsOptions) {
    this.#options = options;
    const { path, inherited = [], logger } = options;
    const logins = [path, ...inherited].flatMap((each) => load(each, logger));
    if (inherited.length > 0) logins.sort(([, one], [, other]) => one.atMs - other.atMs);
    for (const [address, login] of logins) this.#add(address, login);
  }

  note(account: string, from: string, how: Omit<LastLogin, 'atMs' | 'from'> = {}): void {
    const { clock } = this.#options;
    this.#add(canonicalAddress(account), { atMs: Math.floor(clock.wallMs()), from, ...how });
    if (!this.#isSaveDue) clock.after(SAVE_MS, () => void this.save());
    this.#isSaveDue = true;
  }

  #add(address: string, login: LastLogin): void {
    const key = login.guid ?? address;
    const earlier = this.#logins.get(key) ?? [];
    this.#unindex(key, earlier);
    this.#keys.set(address, key);
    this.#logins.set(key, recentLogins([{ ...login, address }, ...earlier]));
  }

  #unindex(key: string, logins: readonly RecordedLogin[]): void {
    for (const { address } of logins) if (this.#keys.get(address) === key) this.#keys.delete(address);
  }

  recent({ guid }: LoginAccount): readonly LastLogin[] {
    return this.#logins.get(guid) ?? [];
  }

  /** The latest login for each of `names`, which are GUIDs or addresses. */
  of(names: readonly string[]): readonly (LastLogin | null)[] {
    return names.map((name) => this.#logins.get(this.#keys.get(canonicalAddress(name)) ?? name)?.[0] ?? null);
  }

  /** Never rejects. */
  save(): Promise<void> {
    return this.#isSaveDue ? this.#saver.run() : this.#saver.idle;
  }

  async #write(): Promise<void> {
    const { path, inherited = [], logger } = this.#options;
    this.#isSaveDue = false;
    const pairs = [...this.#logins.values()].flatMap((all) =>
      all.toReversed().map(({ address, ...login }) => [address, login]),
    );
    await replaceFileOnPool(path, JSON.stringify(pairs))
      .then(() => Promise.all(inherited.map((each) => rm(each, { force: true }))))
      .catch((error: unknown) => logger.warn({ reason: messageOf(error) }, 'the last logins cannot be saved'));
  }
}

function load(path: string, logger: Logger): readonly [string, LastLogin][] {
  try {
    return [...(JSON.parse(readFileSync(path, 'utf8')) as [string, LastLogin][])];
  } catch (error) {
    if (!isMissing(error)) logger.warn({ path, reason: messageOf(error) }, 'the last logins cannot be read');
    return [];
  }
}
