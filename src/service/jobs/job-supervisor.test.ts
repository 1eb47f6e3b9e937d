/** The supervisor with real job processes. The register never responds, so a job that needs a copy keeps running. */
import assert from 'node:assert/strict';
import { ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { present } from '../../base/assert.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { FOLDER_LOCK_NAME, lockFolder } from '../../platform/disk/folder-lock.ts';
import { isZombie } from '../../platform/process/thread-effort.ts';
import { formClusterIn } from '../formation/form-cluster.ts';
import { JobSupervisor } from './job-supervisor.ts';
import { jobLimits } from './limits.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-jobs-'));
after(() => rmSync(folder, { recursive: true }));
await formClusterIn(folder, {
  clusterName: 'test',
  server: 'mbx01',
  storageGroups: ['First'],
  mode: 'sync',
  basePort: 41_000,
  acceptedDomains: ['example.test'],
  allowPlaintextLogin: true,
  witness: 'share',
  hosts: [1, 2].map((n) => ({ name: `node${n}`, address: `127.0.9.${n}`, roles: ['mailbox', 'hub', 'access'] })),
});
const dataFolder = clusterFiles.host(folder, 'node1');

function openSupervisor(t: TestContext) {
  const clock = new ManualClock();
  let onRead = (): void => undefined;
  const wait = (): Promise<never> => new Promise(() => onRead());
  const register = { peek: wait, change: wait };
  const jobs = new JobSupervisor({ config: loadConfig(dataFolder), dataFolder, register, clock, logger: silentLogger });
  t.after(() => jobs.stop());
  /** Resolves when the job is running. `failed` resolves when it has failed because its process is in `state`. */
  const startEndless = async (state: string) => {
    const request = { storageGroup: 'First', messageId: '1', path: join(folder, 'message') };
    const failed = assert.rejects(jobs.run('exportMessage', request, { action: 'export', advice: 'Try again' }), {
      code: 'JobFailed',
      message: `Cannot export: the job process on node1 ${state}. Try again.`,
    });
    await new Promise<void>((resolve) => {
      onRead = resolve;
    });
    return { failed, pid: present(jobs.pid, 'A job has a process') };
  };
  const runShort = async (): Promise<void> => {
    const path = mkdtempSync(join(folder, 'unused-'));
    await jobs.removeFolder(path);
    assert.equal(existsSync(path), false);
  };
  /** The watchdog does not count time that is skipped. */
  const skip = (ms: number): Promise<void> => {
    clock.skip(ms);
    return clock.advance(0);
  };
  return { jobs, clock, startEndless, runShort, skip };
}

test('job process: started by a job, shared by later ones, and stopped only after a time without any', async (t) => {
  const { jobs, startEndless, runShort, skip } = openSupervisor(t);
  assert.deepEqual([await jobs.turns(), jobs.pid], [undefined, undefined]);
  await runShort();
  const first = jobs.pid;
  assert.equal(typeof (await jobs.turns())?.longestMs, 'number');
  await skip(jobLimits.idleMs - 1);
  await runShort();
  assert.equal(jobs.pid, first);
  await skip(jobLimits.idleMs);
  assert.equal(jobs.pid, undefined);

  await runShort();
  const { failed, pid } = await startEndless('was stopped with the host');
  await runShort();
  await skip(jobLimits.idleMs);
  assert.equal(jobs.pid, pid);
  await jobs.stop();
  await failed;
  await assert.rejects(runShort(), { code: 'JobFailed' });
  assert.equal(jobs.pid, undefined);
});

test('job process: it hangs: it is killed, its job fails, and only the next job starts another', async (t) => {
  const { jobs, clock, startEndless, runShort } = openSupervisor(t);
  const { failed, pid } = await startEndless('hung and was killed');
  process.kill(pid, 'SIGSTOP');
  while (jobs.pid !== undefined) await clock.advance(100).then(() => nextTurn());
  await failed;
  await clock.advance(jobLimits.idleMs / 2);
  assert.equal(jobs.pid, undefined);
  await runShort();
});

test('job process: that of an earlier service is still there: it is killed before a job runs', async (t) => {
  const earlier = openSupervisor(t);
  const { failed, pid } = await earlier.startEndless('has exited (SIGKILL)');
  process.kill(pid, 'SIGSTOP');
  await openSupervisor(t).runShort();
  await failed;
});

test('job process: killed ones are blocked and cannot exit: their jobs fail, and only a few are started', async (t) => {
  const { jobs, clock, runShort } = openSupervisor(t);
  const kill = t.mock.method(ChildProcess.prototype, 'kill', () => true);
  const pids: number[] = [];
  try {
    while (pids.length < jobLimits.blockedProcesses) {
      const failed = assert.rejects(runShort(), /hung and was killed/);
      const pid = present(jobs.pid, 'A job has a process');
      process.kill(pid, 'SIGSTOP');
      pids.push(pid);
      while (kill.mock.callCount() < pids.length) await clock.advance(100).then(() => nextTurn());
      await failed;
    }
    await assert.rejects(runShort(), /earlier ones are blocked/);
  } finally {
    kill.mock.restore();
    for (const pid of pids) process.kill(pid, 'SIGKILL');
  }
  while (jobs.pid !== undefined) await nextTurn();
  await runShort();
});

test('job process: the previous one is a zombie that still holds the lock: jobs run', async (t) => {
  // The shell becomes `cat`, which does not reap the child.
  const parent = spawn('/bin/sh', ['-c', 'sleep 600 & echo $!; exec cat']);
  t.after(() => parent.stdin.end());
  const pid = Number(await once(parent.stdout, 'data'));
  parent.stdin.write('\n');
  await once(parent.stdout, 'data');
  process.kill(pid, 'SIGKILL');
  while (!isZombie(pid)) await nextTurn();
  const locks = hostFiles.jobs(dataFolder);
  const lock = lockFolder(locks);
  t.after(() => lock.release());
  writeFileSync(join(locks, `${FOLDER_LOCK_NAME}.pid`), `${pid}\n`);
  await openSupervisor(t).runShort();
});

test('job process: the folder of its lock cannot be created, as on a full disk: jobs run', async (t) => {
  const locks = hostFiles.jobs(dataFolder);
  rmSync(locks, { recursive: true, force: true });
  symlinkSync(join(folder, 'missing'), locks);
  t.after(() => rmSync(locks));
  await openSupervisor(t).runShort();
});
