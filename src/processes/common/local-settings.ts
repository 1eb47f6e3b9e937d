/**
 * Settings, administrators and postmaster stand in the register, which the processes of the roles do not read. The
 * host's service notes them in small files whenever it looks there. So they hold also while too few votes answer, and
 * after a restart. The files are ours, and whole or not there.
 */

import { existsSync, readFileSync } from 'node:fs';
import { present } from '../../base/assert.ts';
import { Coalescer } from '../../base/async/coalescer.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { administratorsOf } from '../../cluster/register/administrators.ts';
import { configuredPostmaster } from '../../cluster/register/configuration-changes.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { PostmasterSetting } from '../../directory/configured-postmaster.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { replaceFileOnPool } from '../../platform/disk/synced-files.ts';
import type { Administrators } from '../../web/server/sessions.ts';

const FRESH_MS = 1_000;
/** A look at the register ends within this time. One that began before a change may end after it. */
const MAX_POLL_MS = 2_500;

/** The service's end. It syncs on libuv's pool: a slow disk must not cost a lease. */
export class LocalSettingsWriter {
  readonly #options: {
    readonly dataFolder: string;
    readonly clock: Pick<Clock, 'monotonicMs'>;
    readonly logger: Logger;
  };
  #latest: { readonly document: RegisterDocument; readonly seenMs: number } | undefined;
  readonly #writer = new Coalescer(() =>
    this.#write(present(this.#latest, 'A document was seen').document).catch((error: unknown) =>
      this.#options.logger.warn({ reason: messageOf(error) }, 'settings cannot be saved on this host'),
    ),
  );

  constructor(dataFolder: string, clock: Pick<Clock, 'monotonicMs'>, logger: Logger) {
    this.#options = { dataFolder, clock, logger };
  }

  /** Resolves when what was seen so far is noted, or the log says why not. */
  get written(): Promise<void> {
    return this.#writer.idle;
  }

  seen(document: RegisterDocument): void {
    const { clock } = this.#options;
    const [latest, seenMs] = [this.#latest, clock.monotonicMs()];
    if (latest !== undefined && document.version < latest.document.version && seenMs - latest.seenMs < MAX_POLL_MS)
      return;
    this.#latest = { document, seenMs };
    void this.#writer.run();
  }

  async #write(document: RegisterDocument): Promise<void> {
    const { dataFolder } = this.#options;
    const { address = '', guid } = configuredPostmaster(document) ?? {};
    const [postmaster, lines] = [hostFiles.postmaster(dataFolder), `${address}\n${guid ? `${guid}\n` : ''}`];
    if (lines !== readText(postmaster, '\n')) await replaceFileOnPool(postmaster, lines);
    const { transport = {}, imap = {}, pop = {}, manageSieve = {}, internet = {}, administrators = {} } = document;
    const { selfService = {}, archive = {}, domainAdministrators = {}, domainLimits = {} } = document;
    const formatLevel = { level: formatLevelOf(document) };
    const settings = { transport, formatLevel, imap, pop, manageSieve, selfService, internet, archive, domainLimits };
    // In this order a binding holds from the first file on.
    const notes = { ...settings, alertSettings: document.alerts ?? {}, domainAdministrators, administrators };
    for (const name of Object.keys(notes) as (keyof typeof notes)[]) {
      const [path, text] = [hostFiles[name](dataFolder), `${JSON.stringify(notes[name])}\n`];
      if (text !== readText(path)) await replaceFileOnPool(path, text);
    }
  }
}

function readText(path: string, absent = '{}\n'): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : absent;
}

/** Undefined: nobody was named. */
export function readPostmaster(path: string): PostmasterSetting | undefined {
  const [address, guid] = readText(path, '').trim().split('\n');
  return address ? { address, ...(guid && { guid }) } : undefined;
}

/** They are small, and read with each request of somebody who came by name. */
export function cachedAdministrators(dataFolder: string): Administrators {
  const read = (path: string) => JSON.parse(readText(path)) as Administrators;
  return administratorsOf({
    administrators: read(hostFiles.administrators(dataFolder)),
    domainAdministrators: read(hostFiles.domainAdministrators(dataFolder)),
  });
}

/** By reader, on the monotonic clock: until when this process goes by what it has read. */
const freshUntilMs = new Map<() => unknown, number>();

/** They may be asked for with every message, and are read once a second at most. */
export function localSettings<T extends object>(
  path: string,
  byDefault: T,
  clock: Pick<Clock, 'monotonicMs'>,
): () => T {
  let settings = byDefault;
  const read = (): T => {
    const nowMs = clock.monotonicMs();
    if (nowMs >= (freshUntilMs.get(read) ?? nowMs)) {
      freshUntilMs.set(read, nowMs + FRESH_MS);
      settings = { ...byDefault, ...(JSON.parse(readText(path)) as Partial<T>) };
    }
    return settings;
  };
  return read;
}

/** For a command that returns only when its change holds. */
export function rereadSettings(): void {
  freshUntilMs.clear();
}
