/**
 * The tracking logs on one host: its own, the copies that it holds, and the states of all others, so that a log is
 * missed even when all its holders are gone. A file only grows, so a copy of it is always a prefix of the original.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { mergedGaps } from '../../admin/mailflow/tracking-gaps.ts';
import type { LogChunk, LogGap, LogOffer, LogState, LogWants } from '../../admin/mailflow/tracking-methods.ts';
import { AgeLedger } from '../../base/age-ledger.ts';
import { BoundedMutex } from '../../base/async/mutex.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { ageFileOf } from '../../platform/config/age-file.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { HeldLog, readLogState } from './held-log.ts';
import { ageKey, namesIn, pruneTracking, trackingFiles, trackingLimits } from './tracking-files.ts';
import { takeNotes } from './writer-notes.ts';

const MAX_WAITING = 200;
const NO_EVENTS = { fromMs: 0, untilMs: 0, sinceMs: 0, hasPast: false, gaps: [] };

export interface TrackingStoreOptions {
  readonly host: string;
  readonly dataFolder: string;
  readonly settings: () => Pick<TransportSettings, 'maxTrackingMs' | 'maxTrackingBytes'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class TrackingStore {
  readonly #options: TrackingStoreOptions;
  readonly #mutex = new BoundedMutex('the tracking log', MAX_WAITING);
  readonly #ages: AgeLedger;
  readonly #startMs: number;
  /** By folder. */
  readonly #copies = new Map<string, HeldLog>();
  #own: HeldLog | undefined;
  /** When the own state was last saved, which shows that the disk could be written. */
  #savedMs = 0;
  #wasOff = false;
  #unprunedBytes = 0;

  constructor(options: TrackingStoreOptions) {
    this.#options = options;
    this.#ages = new AgeLedger({ ...options, file: ageFileOf(hostFiles.tracking(options.dataFolder)) });
    this.#startMs = this.#nowMs;
  }

  get #nowMs(): number {
    return Math.floor(this.#options.clock.wallMs());
  }

  /** Problem('TrackingUnreadable') */
  #run<T>(work: (own: HeldLog) => Promise<T> | T): Promise<T> {
    return this.#mutex.run(async () => {
      try {
        this.#own ??= await this.#load();
        return await work(this.#own);
      } catch (cause) {
        const message = `Cannot use the tracking log: ${messageOf(cause)}. Check the disk of that host.`;
        throw new Problem('TrackingUnreadable', message, { cause });
      }
    });
  }

  /** A log without a state gets a new id, so that a host with a new disk does not claim the old log. */
  async #load(): Promise<HeldLog> {
    const { host, dataFolder, random } = this.#options;
    await this.#ages.load();
    for (const name of await namesIn(hostFiles.trackingCopies(dataFolder))) {
      const [, id, origin] = /^([0-9a-f]+)-(.+)$/.exec(name) ?? [];
      if (id === undefined || origin === undefined) continue;
      const named = { ...NO_EVENTS, id, host: decodeURIComponent(origin) };
      const folder = this.#folderOf(named);
      this.#copies.set(folder, new HeldLog(folder, (await readLogState(folder)) ?? named));
    }
    const folder = hostFiles.tracking(dataFolder);
    const firstMs = (await trackingFiles(folder)).at(-1)?.firstMs;
    const [id, sinceMs] = [random.bytes(8).toString('hex'), firstMs ?? this.#startMs];
    const fresh = { ...NO_EVENTS, host, id, sinceMs, untilMs: this.#startMs, hasPast: sinceMs < this.#startMs };
    const saved = await readLogState(folder);
    const own = new HeldLog(folder, saved?.host === host ? saved : fresh);
    this.#savedMs = own.state.untilMs;
    await this.#review(own);
    await this.#saveOwn(own);
    return own;
  }

  #folderOf({ id, host }: Pick<LogState, 'id' | 'host'>): string {
    return join(hostFiles.trackingCopies(this.#options.dataFolder), `${id}-${encodeURIComponent(host)}`);
  }

  /** Adds the gaps since the last review to the own log, and advances its end. */
  async #review(own: HeldLog): Promise<void> {
    const [lastMs, endMs] = [own.state.untilMs, this.#nowMs];
    const crash = { startMs: lastMs - trackingLimits.unsyncedMs, endMs, serviceStartMs: this.#startMs };
    const gaps = [...(await takeNotes(own.folder, crash))];
    const isNews = gaps.some(({ reason }) => reason === 'crashed');
    const isOff = this.#options.settings().maxTrackingMs === 0;
    if (isOff || this.#wasOff) gaps.push({ reason: 'off', startMs: lastMs, endMs: endMs + trackingLimits.writerLagMs });
    const hasSwitched = isOff !== this.#wasOff;
    this.#wasOff = isOff;
    addGaps(own, gaps);
    own.change({ untilMs: Math.max(0, endMs - trackingLimits.writerLagMs) });
    if (isNews || hasSwitched || gaps.some(({ reason }) => reason === 'unwritten')) await this.#saveOwn(own);
  }

  /** Where this fails, the writers cannot even leave a note, so it counts as a gap. */
  async #saveOwn(own: HeldLog): Promise<void> {
    const endMs = this.#nowMs;
    try {
      await own.save();
      this.#savedMs = endMs;
    } catch {
      addGaps(own, [{ reason: 'unwritten', startMs: this.#savedMs, endMs }]);
    }
  }

  /** The own log, then all others. */
  logs(): Promise<readonly [HeldLog, ...HeldLog[]]> {
    return this.#run(async (own) => {
      await this.#review(own);
      return [own, ...this.#copies.values()] as const;
    });
  }

  /** Like `logs`, and checks that the disk can be written. */
  async checkedLogs(): Promise<readonly [HeldLog, ...HeldLog[]]> {
    const logs = await this.logs();
    if (Math.abs(this.#nowMs - this.#savedMs) >= trackingLimits.copyIntervalMs)
      await this.#run((own) => this.#saveOwn(own));
    return logs;
  }

  /** `unknown` names the hosts that have left before logs were copied. */
  learnHistory({
    hasPast,
    unknown,
  }: {
    readonly hasPast: boolean;
    readonly unknown: readonly string[];
  }): Promise<void> {
    return this.#run(async (own) => {
      if (hasPast) own.change({ hasPast });
      const known = new Set(this.#copies.values().map(({ state }) => state.host));
      for (const host of unknown.filter((each) => !known.has(each)))
        await this.#learn(own, { ...NO_EVENTS, id: '0', host, endedMs: this.#nowMs });
    });
  }

  /** The states that another host has sent. The first is that of its own log. */
  learn(states: readonly LogState[]): Promise<void> {
    return this.#run(async (own) => {
      for (const [index, state] of states.entries()) await this.#learn(own, state, index === 0);
    });
  }

  /** Undefined for the own log, and for one that has ended before the retention. */
  async #learn(own: HeldLog, state: LogState, isFromOrigin = false): Promise<HeldLog | undefined> {
    const folder = this.#folderOf(state);
    const known = this.#copies.get(folder);
    if (state.id === own.state.id || (known === undefined && hasExpired(state, own))) return undefined;
    const log = known ?? new HeldLog(folder, { ...state, fromMs: 0, untilMs: 0 });
    const endedMs = isFromOrigin ? undefined : (log.state.endedMs ?? state.endedMs);
    log.change({ sinceMs: state.sinceMs, hasPast: state.hasPast || log.state.hasPast, endedMs });
    addGaps(log, state.gaps);
    if (known === undefined) await log.save();
    this.#copies.set(folder, log);
    if (isFromOrigin) this.#endLogs((other) => other.host === state.host && other.id !== state.id, state.sinceMs);
    return log;
  }

  /** Ends the logs of hosts that are not among `members`, and the earlier logs of this host. */
  endLogsExcept(members: readonly string[]): Promise<void> {
    return this.#run((own) => {
      this.#endLogs(({ host }) => host === own.state.host, own.state.sinceMs);
      this.#endLogs(({ host }) => !members.includes(host), this.#nowMs);
    });
  }

  #endLogs(hasEnded: (state: LogState) => boolean, endedMs: number): void {
    for (const log of this.#copies.values())
      if (log.state.endedMs === undefined && hasEnded(log.state)) log.change({ endedMs });
  }

  offerOf(log: HeldLog): Promise<LogOffer> {
    return this.#run(async (own) => {
      const files = (await this.#filesOf(log)).map(({ name, sizeBytes, lastMs }) => {
        const ageMs = Math.floor(this.#ages.ageMs(ageKey(log === own ? undefined : log.folder, name, sizeBytes)));
        return { name, sizeBytes, lastMs, ageMs };
      });
      return { state: log.state, files };
    });
  }

  #filesOf(log: HeldLog) {
    return log.files(this.#nowMs - trackingLimits.pruneIntervalMs);
  }

  /** Says which bytes this host lacks. If it lacks none, its copy now covers the sender's period. */
  consider({ state, files }: LogOffer, sender: string): Promise<LogWants> {
    return this.#run(async (own) => {
      const isFromOrigin = sender === state.host && state.endedMs === undefined;
      const log = await this.#learn(own, state, isFromOrigin);
      if (log === undefined) return { wanted: [], untilMs: state.untilMs };
      const sizes = new Map((await this.#filesOf(log)).map(({ name, sizeBytes }) => [name, sizeBytes]));
      const wanted = files.flatMap(({ name, sizeBytes, lastMs, ageMs }) => {
        const offset = sizes.get(name) ?? 0;
        if (offset === sizeBytes) this.#ages.raise(ageKey(log.folder, name, sizeBytes), ageMs);
        const wasPruned = offset === 0 && ageMs > 0 && Math.min(lastMs, this.#nowMs - ageMs) <= log.state.fromMs;
        return offset >= sizeBytes || wasPruned ? [] : { name, offset };
      });
      const { fromMs, untilMs } = log.state;
      if (wanted.length === 0 && (isFromOrigin || state.untilMs > untilMs)) {
        log.change({
          fromMs: untilMs >= state.fromMs ? fromMs : Math.max(fromMs, state.fromMs),
          untilMs: state.untilMs,
        });
        if (untilMs === 0) await log.save();
      }
      return { wanted, untilMs: log.state.untilMs };
    });
  }

  append({ id, host, name, offset, ageMs, base64 }: LogChunk): Promise<void> {
    return this.#run(async (own) => {
      const [log, bytes] = [this.#copies.get(this.#folderOf({ id, host })), Buffer.from(base64, 'base64')];
      if (log === undefined) return;
      await log.append(name, offset, bytes);
      this.#ages.raise(ageKey(log.folder, name, offset + bytes.length), ageMs);
      this.#unprunedBytes += bytes.length;
      if (this.#unprunedBytes > trackingLimits.roundBytes) await this.#prune(own);
    });
  }

  /** Deletes the events of a copy that other hosts hold now. */
  release(log: HeldLog): Promise<void> {
    return this.#run(() => log.empty());
  }

  /** Applies the limits to all logs together, and saves their states. */
  prune(): Promise<void> {
    return this.#run((own) => this.#prune(own));
  }

  async #prune(own: HeldLog): Promise<void> {
    const { maxTrackingMs: maxAgeMs, maxTrackingBytes } = this.#options.settings();
    const bounds = { maxAgeMs, maxBytes: maxAgeMs === 0 ? 0 : maxTrackingBytes };
    const removed = await pruneTracking(own.folder, this.#ages, bounds, [...this.#copies.keys()]);
    const nowMs = this.#nowMs;
    this.#unprunedBytes = 0;
    for (const log of [own, ...this.#copies.values()]) {
      const ends = removed.flatMap(({ folder, lastMs, ageMs }) =>
        folder === log.folder ? Math.min(lastMs, nowMs - ageMs) : [],
      );
      // A clock that was ahead must not leave the start in the future.
      log.change({ fromMs: Math.ceil(Math.min(nowMs, Math.max(log.state.fromMs, ...ends))) });
      log.forgetSizes();
    }
    await this.#saveOwn(own);
    for (const log of this.#copies.values()) {
      if (!hasExpired(log.state, own) || (await trackingFiles(log.folder)).length > 0) await log.save();
      else if (this.#copies.delete(log.folder)) await rm(log.folder, { recursive: true, force: true });
    }
  }
}

function addGaps(log: HeldLog, gaps: readonly LogGap[]): void {
  if (gaps.length > 0) log.change({ gaps: mergedGaps([...log.state.gaps, ...gaps]) });
}

function hasExpired({ endedMs }: LogState, own: HeldLog): boolean {
  return endedMs !== undefined && endedMs < own.state.fromMs;
}
