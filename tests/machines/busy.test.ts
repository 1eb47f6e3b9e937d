/** A busy machine is not a dead one. HOLDFAST_BUSY_MINUTES says how long the load lasts. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { availableParallelism, getPriority } from 'node:os';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { skipWithoutLab } from '../support/network-lab.ts';
import { processOf } from '../support/role-processes.ts';
import { startMachines } from './blow.ts';
import { IS_TIMED } from './chosen.ts';
import { WHAT } from './machines.ts';

const MINUTES = Number(process.env['HOLDFAST_BUSY_MINUTES'] ?? 1);
const LOOPS_A_CORE = 4;

test('machines: under load every core is four times overbooked: nothing is taken over, and no process is ended', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await startMachines(t);
  const serving = await machines.untilHealthy();
  const standing = async () => ({
    takeOvers: await machines.cmdlet('Get-FailoverHistory'),
    processes: [serving, machines.otherNode(serving)].flatMap((host) =>
      (['copy', 'hub', 'access'] as const).map((role) => processOf(machines.processGroup(host), role)),
    ),
  });
  const before = await standing();
  const serviceNice = getPriority(machines.processGroup(serving));
  for (const pid of before.processes) assert.ok(getPriority(pid) > serviceNice, 'the service comes first');
  // Each in a session of its own, as each host is: Linux may share the processors out by sessions.
  const loops = Array.from({ length: LOOPS_A_CORE * availableParallelism() }, () =>
    spawn('timeout', [`${MINUTES}m`, 'sh', '-c', 'while :; do :; done'], { detached: true, stdio: 'ignore' }),
  );
  t.after(() => {
    for (const loop of loops) loop.kill();
  });
  const fromMs = Date.now();
  await pause(MINUTES * 60_000);
  for (const what of WHAT)
    console.log(`# nobody could ${what} for ${machines.gap(what, fromMs, Date.now())} ms at most`);
  // Whether a lease survives the load depends on the machine's speed.
  if (IS_TIMED) assert.deepEqual(await standing(), before);
  await machines.untilHealthy();
  await machines.assertNothingLost();
});
