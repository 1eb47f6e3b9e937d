/**
 * The last logins of each account at this front end. They are not stored in a storage group, because a login would then
 * wait for a commit, and fail when none is possible. The list is saved every minute. The service collects it
 * more often, and copies it to other hosts (service/tracking/kept-logins.ts).
 */

import { readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { LastLogin, RecordedLogin } from '../../admin/recipients/sign-in/login-methods.ts';
import { Coalescer } from '../../base/async/coalescer.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isMissing, messageOf } from '../../base/problem.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { replaceFileOnPool } from '../../platform/disk/synced-files.ts';
import { LoginTable } from '../common/login-table.ts';

const SAVE_MS = 60_000;

interface LastLoginsOptions {
  readonly path: string;
  /** The files of processes that no longer run. They are deleted once their logins are saved in `path`. */
  readonly inherited?: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
}

export class LastLogins extends LoginTable {
  readonly #options: LastLoginsOptions;
  #isSaveDue = false;
  readonly #saver = new Coalescer(() => this.#write());

  constructor(options: LastLoginsOptions) {
    super();
    this.#options = options;
    const { path, inherited = [], logger } = options;
    const logins = [path, ...inherited].flatMap((each) => load(each, logger));
    if (inherited.length > 0) logins.sort(([, one], [, other]) => one.atMs - other.atMs);
    for (const [address, login] of logins) super.merge([{ ...login, address }]);
  }

  note(account: string, from: string, how: Omit<LastLogin, 'atMs' | 'from'> = {}): void {
    this.merge([{ atMs: Math.floor(this.#options.clock.wallMs()), from, ...how, address: canonicalAddress(account) }]);
  }

  override merge(logins: readonly RecordedLogin[]): readonly RecordedLogin[] {
    if (!this.#isSaveDue) this.#options.clock.after(SAVE_MS, () => void this.save());
    this.#isSaveDue = true;
    return super.merge(logins);
  }

  /** Never rejects. */
  save(): Promise<void> {
    return this.#isSaveDue ? this.#saver.run() : this.#saver.idle;
  }

  async #write(): Promise<void> {
    const { path, inherited = [], logger } = this.#options;
    this.#isSaveDue = false;
    const pairs = [...this.all()].flatMap(({ address, ...login }) => (login.isErasure ? [] : [[address, login]]));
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
