/**
 * The service's handle on a hub or access process. It queries the process's status, its disk, and whether it can read
 * in a storage group, which is what `Online` means. The service probes continuously and keeps the times itself, so it
 * knows how long clients have not been served here, even across restarts of the process.
 */

import type { FrontEndProbe, FrontEndReport, FrontEndTraffic } from '../../admin/context.ts';
import { LAST_LOGINS_MS, type LoginAccount, type RecordedLogin } from '../../admin/recipients/sign-in/login-methods.ts';
import { PROCESS_TICK_MS } from '../../base/async/ticks.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { describeStall, PROBE_TIMEOUT_MS, type Stall, type Watchdog } from '../../base/watchdog.ts';
import { callsOver } from '../../base/wire/calls.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { IpcChannel } from '../../platform/network/channels/ipc-channel.ts';
import { roleMemory } from '../../platform/process/role-memory.ts';
import type { ReadRequest, RoleNotices, RoleReport, RoleRequests } from '../../processes/common/lifeline.ts';
import type { LoginCursor } from '../../processes/common/login-table.ts';
import { addTraffic } from './merged-reports.ts';
import { RoleProcess, type RoleProcessOptions } from './role-process.ts';

/** Added to a read's limit, so that the process can report why the read did not finish. */
const RESPONSE_MARGIN_MS = 250;

/** A pulse, the periodic sign of life that a process sends, is overdue at this age. */
const OVERDUE_MS = 1.5 * PROCESS_TICK_MS;
/** A process hangs only some time after its last pulse. Up to this much of that time is added to the limit. */
const AFTER_PULSE_MS = 300;

type FrontEndCalls = ReturnType<typeof callsOver<RoleRequests & RoleNotices>>;

export interface FrontEndProcessOptions extends Pick<RoleProcessOptions, 'environment'> {
  readonly role: FrontEndReport['role'];
  readonly dataFolder: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called before the process is restarted. */
  readonly onEnded?: () => void;
}

export class FrontEndProcess {
  readonly role: FrontEndReport['role'];
  readonly process: RoleProcess;
  readonly #options: FrontEndProcessOptions;
  #running: { readonly calls: FrontEndCalls; readonly watchdog: Watchdog; hasResponded: boolean } | undefined;
  /** Why the previous process exited, until the current one responds. */
  #failure: string | undefined;
  /** For each storage group, the monotonic time of the last successful read, or when it was first probed. */
  readonly #readMs = new Map<string, number>();
  /** As of the last report, and of the last restart. */
  #traffic: FrontEndTraffic | undefined;
  #earlierTraffic: FrontEndTraffic | undefined;

  constructor(options: FrontEndProcessOptions) {
    const { role, dataFolder, clock, logger } = options;
    this.role = role;
    this.#options = options;
    this.process = new RoleProcess({
      name: role,
      memory: roleMemory[role],
      environment: options.environment,
      args: () => [role, '--data', dataFolder],
      clock,
      logger,
      onStarted: (child, watchdog) => {
        const rpc = new Rpc(new IpcChannel(child, role), { clock });
        this.#running = { calls: callsOver(() => rpc), watchdog, hasResponded: false };
      },
      onEnded: async () => {
        this.#running = undefined;
        this.#failure = this.process.exitReason;
        if (role === 'access') this.#earlierTraffic = this.#traffic &&= { ...this.#traffic, sessions: 0 };
        options.onEnded?.();
      },
    });
  }

  /** Whether the current process has finished its start. */
  get hasResponded(): boolean {
    return this.#running?.hasResponded === true;
  }

  get stall(): Stall | undefined {
    return this.#running?.watchdog.stall;
  }

  /** Includes the earlier runs of an access process. Monitoring would take a sum that falls for a restart from zero. */
  get traffic(): FrontEndTraffic | undefined {
    return this.#traffic;
  }

  /** What is wrong with its process or its disk, as seen from outside. */
  get fault(): string | undefined {
    const { stall } = this;
    return stall === undefined ? this.#failure : describeStall(stall, this.#options.dataFolder);
  }

  /** Whether the process responds within `limitMs`. This is called several times a second. */
  async isResponsive(limitMs: number): Promise<boolean> {
    // A process sends pulses from its start, long before it serves.
    const pulseAgeMs = this.#running?.hasResponded === true ? this.#running.watchdog.heartbeatAgeMs : undefined;
    const timeoutMs = livenessTimeoutMs(pulseAgeMs, limitMs);
    return timeoutMs === undefined || (await this.#ask((calls) => calls.question('isThere', timeoutMs)())) === true;
  }

  /** Undefined if the process does not respond within `limitMs`. */
  async report(limitMs: number): Promise<RoleReport | undefined> {
    const report = await this.#ask((calls) => calls.question('report', limitMs)());
    if (report === undefined) return undefined;
    this.#traffic = this.#earlierTraffic ? addTraffic(report.traffic, this.#earlierTraffic) : report.traffic;
    return report;
  }

  /** Dropped while the process is not running. It gets the current state when it starts. */
  notify<Name extends keyof RoleNotices>(name: Name, ...args: Parameters<(RoleRequests & RoleNotices)[Name]>): void {
    this.#running?.calls.notice(name)(...args);
  }

  /** A process that does not respond reads the settings within a second after it continues. */
  rereadSettings(limitMs: number): Promise<void> {
    return this.#ask((calls) => calls.question('rereadSettings', limitMs)());
  }

  lastLogins(addresses: readonly string[], limitMs: number) {
    return this.#ask((calls) => calls.question('lastLogins', limitMs)(addresses));
  }

  recentLogins(account: LoginAccount, limitMs: number) {
    return this.#ask((calls) => calls.question('recentLogins', limitMs)(account));
  }

  loginChanges(cursor: LoginCursor | undefined) {
    return this.#ask((calls) => calls.question('loginChanges', LAST_LOGINS_MS)(cursor ?? null));
  }

  forgetLogins(erasures: readonly RecordedLogin[]): void {
    this.notify('onErased', erasures);
  }

  openSessions(guid: string, limitMs: number) {
    return this.#ask((calls) => calls.question('openSessions', limitMs)(guid));
  }

  testAlert(limitMs: number) {
    return this.#ask((calls) => calls.question('testAlert', limitMs)());
  }

  /** Unlike the other requests, it rejects with the process's Problem. */
  async mailReport(limitMs: number, ...request: Parameters<RoleRequests['mailReport']>): Promise<boolean> {
    return (await this.#running?.calls.question('mailReport', limitMs)(...request)) === true;
  }

  /** Reads in a storage group now. With `needsDisk`, the probe also fails unless the process's own disk syncs. */
  async read(request: ReadRequest, needsDisk: boolean): Promise<FrontEndProbe> {
    const { storageGroup, limitMs } = request;
    const [response, diskFault] = await Promise.all([
      this.#ask(async (calls) => (await calls.question('read', limitMs + RESPONSE_MARGIN_MS)(request)) ?? null),
      needsDisk ? this.#diskFault(limitMs) : null,
    ]);
    const fault = response === undefined ? (this.fault ?? 'its process does not answer') : (response ?? diskFault);
    if (fault === null) this.#readMs.delete(storageGroup);
    return { ...this.lastRead(storageGroup), fault };
  }

  async #diskFault(usualMs: number): Promise<string | null> {
    const limitMs = scaledMs(this.#options.clock, usualMs);
    const probed = this.#running?.watchdog.probe().then(() => true);
    const hasEnded = await withTimeout(this.#options.clock, limitMs, probed);
    return this.fault ?? (hasEnded === true ? null : `the disk of its queue has not synced within ${limitMs} ms`);
  }

  /** Reports the time since the last read, without reading. */
  lastRead(storageGroup: string): FrontEndProbe {
    const nowMs = this.#options.clock.monotonicMs();
    if (!this.#readMs.has(storageGroup)) this.#readMs.set(storageGroup, nowMs);
    const unreadMs = Math.round(nowMs - (this.#readMs.get(storageGroup) ?? nowMs));
    return { role: this.role, storageGroup, fault: null, unreadMs };
  }

  /** Forgets all other storage groups. Their time restarts when they should be online again. */
  keepOnly(storageGroups: readonly string[]): void {
    for (const known of this.#readMs.keys()) if (!storageGroups.includes(known)) this.#readMs.delete(known);
  }

  /** Undefined if the process does not respond. */
  async #ask<T>(ask: (calls: FrontEndCalls) => Promise<T>): Promise<T | undefined> {
    const running = this.#running;
    if (running === undefined) return undefined;
    const { calls, watchdog } = running;
    try {
      const response = await ask(calls);
      // Disk probes begin only after the first response, so that a slow start is not blamed on the disk.
      if (this.role === 'hub') watchdog.probeWith(calls.question('probe', PROBE_TIMEOUT_MS));
      running.hasResponded = true;
      this.#failure = undefined;
      return response;
    } catch (error) {
      if (!isProblem(error)) throw error;
      return undefined;
    }
  }
}

/**
 * The timeout of a request that tests a process; undefined if a recent pulse makes it needless. The limit counts from
 * the last pulse. But a pulse is also old when the service itself was stalled, so most of the limit always remains.
 */
export function livenessTimeoutMs(pulseAgeMs: number | undefined, limitMs: number): number | undefined {
  if (pulseAgeMs === undefined) return limitMs;
  if (pulseAgeMs < OVERDUE_MS) return undefined;
  return limitMs + AFTER_PULSE_MS - Math.min(pulseAgeMs, 2 * PROCESS_TICK_MS);
}
