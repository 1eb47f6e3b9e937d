/**
 * Notifies systemd's watchdog (`WatchdogSec=` of systemd.service(5)), which restarts a host whose service hangs. Mail
 * does not wait for that: a hung service renews no lease, so its storage groups fail over.
 *
 * Node cannot write to the datagram socket of sd_notify(3), so systemd's own program does.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';

/** Within systemd's limit: on a busy machine one may come late. */
const NOTICES_IN_LIMIT = 5;
const MICROSECONDS_A_MS = 1_000;

/** For as long as the process lives. Where systemd has not asked for it, nothing. */
export function notifySystemd(clock: Clock, logger: Logger): void {
  const { WATCHDOG_USEC: limit, WATCHDOG_PID: watched = String(process.pid) } = process.env;
  const limitMs = Math.floor(Number(limit) / MICROSECONDS_A_MS);
  if (!(limitMs > 0) || Number(watched) !== process.pid) return;
  runPeriodically({ clock, logger, name: "systemd's watchdog", intervalMs: limitMs / NOTICES_IN_LIMIT }, async () => {
    await promisify(execFile)('systemd-notify', ['WATCHDOG=1'], { timeout: limitMs });
  });
}
