import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { SystemdWatchdog, unitLimits } from './systemd-watchdog.ts';

const NOTIFY_SOCKET = '/run/systemd/notify';

function serviceWith(environment: NodeJS.ProcessEnv, failures = 0) {
  const clock = new ManualClock();
  const sent: string[] = [];
  let attempts = 0;
  const notify = async (assignments: readonly string[]): Promise<void> => {
    if (attempts++ < failures) throw new Error('no memory');
    sent.push(assignments.join(' '));
  };
  const watchdog = new SystemdWatchdog({ clock, logger: silentLogger, environment, notify });
  const sentWithin = async (durationMs: number): Promise<readonly string[]> => {
    await clock.advance(durationMs);
    return sent.splice(0);
  };
  return { watchdog, sentWithin };
}

const watched = (seconds: number) => serviceWith({ NOTIFY_SOCKET, WATCHDOG_USEC: `${seconds}000000` });
const alive = (seconds: number) => `WATCHDOG_USEC=${seconds}000000 WATCHDOG=1`;

test('systemd: a start: the period is long until the register is read, and then that of the unit', async () => {
  const { watchdog, sentWithin } = watched(20);
  assert.deepEqual(await sentWithin(1), [alive(300)]);
  watchdog.ready();
  assert.deepEqual(await sentWithin(1), [`READY=1 ${alive(300)}`]);
  watchdog.seen({});
  assert.deepEqual(await sentWithin(4_001), [alive(20), alive(20)]);
  watchdog.stopping();
  assert.deepEqual(await sentWithin(1), []);
});

test('systemd: the register is never read: the long period ends', async () => {
  assert.equal((await watched(20).sentWithin(unitLimits.startMs + 4_000)).at(-1), alive(20));
});

test('systemd: ten times the takeover time: the period and the stop grow, and a raised period stays', async () => {
  for (const [configured, expected] of [
    [5, 50],
    [20, 200],
    [120, 200],
    [900, 900],
  ] as const) {
    const { watchdog, sentWithin } = watched(configured);
    watchdog.seen({ takeoverMs: 19_000 });
    watchdog.stopping();
    assert.deepEqual(await sentWithin(1), [`EXTEND_TIMEOUT_USEC=600000000 ${alive(expected)}`]);
  }
});

test('systemd: no watchdog for this process: only the end of the start is sent, also after a failure', async () => {
  for (const other of [{}, { WATCHDOG_USEC: '20000000', WATCHDOG_PID: String(process.pid + 1) }]) {
    const { watchdog, sentWithin } = serviceWith({ NOTIFY_SOCKET, ...other }, 1);
    watchdog.ready();
    assert.deepEqual(await sentWithin(60_000), ['READY=1']);
  }
});

test('systemd: it does not listen: nothing is sent', async () => {
  const { watchdog, sentWithin } = serviceWith({});
  watchdog.ready();
  assert.deepEqual(await sentWithin(60_000), []);
});

test('systemd: the packaged unit: has the limits that the service extends', () => {
  const unit = readFileSync(new URL('../../../packaging/holdfast.service', import.meta.url), 'utf8');
  const msOf = (name: string): number => 1_000 * Number(new RegExp(`^${name}=(\\d+)$`, 'm').exec(unit)?.[1]);
  const limits = { startMs: msOf('TimeoutStartSec'), watchdogMs: msOf('WatchdogSec'), stopMs: msOf('TimeoutStopSec') };
  assert.deepEqual(limits, unitLimits);
});
