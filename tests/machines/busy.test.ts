/** A busy machine is not a dead one. HOLDFAST_BUSY_MINUTES says how long the other programs run. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { availableParallelism, getPriority } from 'node:os';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { skipWithoutLab } from '../support/network-lab.ts';
import { processOf } from '../support/role-processes.ts';
import { startMachines } from './blow.ts';
import { IS_TIMED } from './chosen.ts';
import { type Machines, WHAT } from './machines.ts';

const MINUTES = Number(process.env['HOLDFAST_BUSY_MINUTES'] ?? 1);
const PHASE_MS = MINUTES * 30_000;
const LOOPS_A_CORE = 4;
const SAMPLE_MS = 5_000;
const PROMPT_MS = 1_000;

/**
 * The client does not wait for responses. If a host's share of the processors is too small for that load, its backlog
 * grows from the start, and it may lose its lease (docs/failures/overload.md).
 */
function keepsUp({ attempts }: Machines, fromMs: number): boolean {
  const first = attempts.filter(({ startMs }) => startMs >= fromMs && startMs < fromMs + SAMPLE_MS);
  const prompt = first.filter(({ startMs, endMs }) => endMs - startMs < PROMPT_MS);
  return prompt.length > first.length / 2;
}

test('machines: every core is four times overbooked: no process is ended, and a host that keeps up is not taken over', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await startMachines(t);
  const serving = await machines.untilHealthy();
  const processes = () =>
    [serving, machines.otherNode(serving)].flatMap((host) =>
      (['copy', 'hub', 'access'] as const).map((role) => processOf(machines.processGroup(host), role)),
    );
  const before = processes();
  const serviceNice = getPriority(machines.processGroup(serving));
  for (const pid of before) assert.ok(getPriority(pid) > serviceNice, 'the service comes first');
  const goOn = await machines.rest();
  // Each in a session of its own, as each host is: Linux may share the processors out by sessions.
  const loops = Array.from({ length: LOOPS_A_CORE * availableParallelism() }, () =>
    spawn('timeout', [`${MINUTES}m`, 'sh', '-c', 'while :; do :; done'], { detached: true, stdio: 'ignore' }),
  );
  t.after(() => {
    for (const loop of loops) loop.kill();
  });
  await pause(PHASE_MS);
  const fromMs = Date.now();
  goOn();
  await pause(PHASE_MS);
  for (const what of WHAT)
    console.log(`# nobody could ${what} for ${machines.gap(what, fromMs, Date.now())} ms at most`);
  await machines.untilHealthy();
  const isOverloaded = !keepsUp(machines, fromMs);
  const takeOvers = await machines.cmdlet('Get-FailoverHistory');
  console.log(`# the host ${isOverloaded ? 'fell behind' : 'kept up'}, and ${takeOvers.length} failovers followed`);
  if (IS_TIMED) {
    assert.deepEqual(processes(), before);
    const needless = takeOvers.filter(({ Time }) => !isOverloaded || Date.parse(String(Time)) < fromMs);
    assert.deepEqual(needless, []);
  }
  await machines.assertNothingLost();
});
