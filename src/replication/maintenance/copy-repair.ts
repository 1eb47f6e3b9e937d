/**
 * What another copy can mend without an administrator. A log that is damaged from its beginning is put aside and begun
 * again where the database stands; a damaged database is rebuilt from the active copy's, block by block where ours has
 * the same, with our packs and our log kept. Pages cannot be shipped one by one: two copies hold the same rows in
 * different pages.
 *
 * Nothing is touched before an active copy answers, because what is damaged here may be the last that is left. Without
 * one, a database whose log reaches back to its first record is made from that. Either way only so often in a day: a
 * disk that goes on failing is for people.
 */

import { encodeCheckedJson } from '../../base/checked-json.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Network } from '../../base/wire/network.ts';
import { type Disk, joinName } from '../../log/disk.ts';
import { LOG_FOLDER, listLogFiles } from '../../log/folder.ts';
import type { CopyHosts } from '../copy-hosts.ts';
import type { CopyStorage } from '../copy-storage.ts';
import { replicationLimits } from '../limits.ts';
import { decodeSourceFrame, type ReplicationHello } from '../protocol.ts';
import type { CopySeeding } from '../seeding/copy-seeding.ts';
import { freshQuarantine, logFileNames } from '../seeding/seed-staging.ts';
import { SEEDED_FILE } from '../seeding/seeded-marker.ts';
import { markIncomplete } from './incomplete-marker.ts';

export interface CopyDamage {
  /** `opening`: nothing is known to be damaged, the disk only did not let the files be opened. */
  readonly what: 'log' | 'database' | 'opening';
  readonly reason: string;
}

/** What cannot be opened and another copy can mend, or a later attempt, by the code of the problem. */
export const REPAIRABLE: Readonly<Record<string, CopyDamage['what']>> = {
  LogDamaged: 'log',
  LogCutImpossible: 'log',
  DatabaseUnusable: 'database',
  DatabaseDamaged: 'database',
  DiskFull: 'opening',
  DiskFailed: 'opening',
  TooManyFiles: 'opening',
};

export interface CopyRepairOptions {
  readonly host: string;
  readonly storageGroup: string;
  readonly copies: CopyHosts;
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly storage: CopyStorage;
  readonly seeding: CopySeeding;
  /** Undefined while nothing is wrong, or nothing may be done about it. */
  readonly damage: () => CopyDamage | undefined;
  /** As of a copy without a log. */
  readonly hello: () => ReplicationHello;
  /** Whether the database can be made from the log alone. */
  readonly logReachesBack: () => boolean;
  /**
   * Stops following, lets `work` close the files and change them (`isNew`: so that nothing is left of what was
   * damaged), and opens them again. Problem when the copy is active.
   */
  readonly replaceFiles: (work: () => Promise<void>, isNew: boolean) => Promise<void>;
  readonly closeFiles: () => Promise<void>;
  readonly onRepaired: (what: CopyDamage['what']) => void;
}

export class CopyRepair {
  readonly #options: CopyRepairOptions;
  #nextMs = 0;
  /** When repairs were begun, within the last period. */
  #begunMs: number[] = [];

  constructor(options: CopyRepairOptions) {
    this.#options = options;
  }

  /** False when there were so many lately that a further one would mend nothing. */
  get mayRepair(): boolean {
    const sinceMs = this.#options.clock.monotonicMs() - replicationLimits.repairPeriodMs;
    this.#begunMs = this.#begunMs.filter((atMs) => atMs > sinceMs);
    return this.#begunMs.length < replicationLimits.repairsInPeriod;
  }

  /** Looks whether there is something to mend, and mends it. Never rejects for a reason of the world. */
  async step(): Promise<void> {
    const { clock, damage, logger } = this.#options;
    const found = damage();
    if (found === undefined || clock.monotonicMs() < this.#nextMs) return;
    if (found.what === 'opening') return this.#reopen();
    if (!this.mayRepair) return;
    this.#nextMs = clock.monotonicMs() + replicationLimits.repairRetryMs;
    const source = await this.#findActive();
    const isFromLog = source === undefined && found.what === 'database' && this.#options.logReachesBack();
    if (source === undefined && !isFromLog) return;
    this.#begunMs.push(clock.monotonicMs());
    logger.warn({ ...found, source: source ?? null }, 'a damaged part of this copy is reseeded');
    try {
      await this.#mend(found, source);
      logger.warn({ what: found.what }, 'the damaged part of this copy was reseeded');
      this.#options.onRepaired(found.what);
    } catch (error) {
      if (!isProblem(error)) throw error;
      if (error.code === 'DiskFull') this.#waitForRoom();
      logger.error({ what: found.what, code: error.code, reason: error.message }, 'this copy could not be repaired');
    }
  }

  /** Nothing was wrong with the disk but that: it does not count. */
  #waitForRoom(): void {
    this.#begunMs.pop();
    this.#nextMs = this.#options.clock.monotonicMs() + replicationLimits.reopenMs;
  }

  /** It heals by itself when there is room, or the disk answers again. */
  async #reopen(): Promise<void> {
    const { clock, replaceFiles, closeFiles, logger } = this.#options;
    this.#nextMs = clock.monotonicMs() + replicationLimits.reopenMs;
    try {
      await replaceFiles(closeFiles, false);
    } catch (error) {
      if (!isProblem(error)) throw error;
      logger.warn({ code: error.code, reason: error.message }, 'this copy could not be opened again');
    }
  }

  #mend({ what, reason }: CopyDamage, source: string | undefined): Promise<void> {
    const { replaceFiles, closeFiles, storage, seeding, logger } = this.#options;
    return replaceFiles(async () => {
      if (what === 'database' && source !== undefined) {
        const order = { source, maxBytesPerSecond: null, keepLog: true };
        return seeding.receive(order, (line) => logger.info({ line }, 'rebuilding the database'));
      }
      await closeFiles();
      if (what === 'database') return storage.putDatabaseAside();
      const aside = await putLogAside(storage.disk, reason);
      logger.warn({ aside, reason }, 'the log is damaged from its beginning: it was quarantined and is fetched again');
    }, true);
  }

  /** The host whose copy answers as the active one. */
  async #findActive(): Promise<string | undefined> {
    for (const copy of this.#options.copies.others) {
      if (await this.#isActive(copy)) return copy;
    }
    return undefined;
  }

  async #isActive(host: string): Promise<boolean> {
    const { network, storageGroup, clock, hello } = this.#options;
    const response = Promise.withResolvers<boolean>();
    try {
      const channel = await network.connect(`${host}/copy/${storageGroup}`, replicationLimits.connectTimeoutMs);
      channel.onClose(() => response.resolve(false));
      channel.onFrame((frame) => response.resolve(decodeSourceFrame(frame).epoch >= hello().epoch));
      channel.send(Buffer.from(JSON.stringify(hello())));
      void sleep(clock, replicationLimits.connectTimeoutMs).then(() => response.resolve(false));
      const isActive = await response.promise;
      channel.close('that was all');
      return isActive;
    } catch (error) {
      this.#options.logger.info({ peer: host, reason: messageOf(error) }, 'the other copy cannot help now');
      return false;
    }
  }
}

/**
 * Quarantines a log that is unusable from its start, oldest file first. The copy then starts a new log at the position
 * of its database, like a seeded copy, and a marker file keeps it from being activated until it has caught up. No
 * `TransactionLog` may be open. Returns the quarantine folder.
 */
async function putLogAside(disk: Disk, reason: string): Promise<string> {
  await markIncomplete(disk, 0, reason);
  const names = (await logFileNames(disk)).sort();
  const signature = (await listLogFiles(disk, LOG_FOLDER)).find(({ header }) => header !== undefined)?.header
    ?.signature;
  if (signature !== undefined) {
    const seeded = { lsn: 0, signature: signature.toString('hex') };
    await disk.writeAtomically(SEEDED_FILE, encodeCheckedJson(seeded));
  }
  const aside = await freshQuarantine(disk, 'damaged-log');
  await disk.makeFolder(aside);
  for (const name of names) {
    await disk.rename(joinName(LOG_FOLDER, name), joinName(aside, name));
    await disk.syncFolder(aside);
    await disk.syncFolder(LOG_FOLDER);
  }
  return aside;
}
