/** The test runner: no file is left out, the machine is not overloaded, and no failure is missed. */
import assert from 'node:assert/strict';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { readDurations } from '../../scripts/test-runner/durations.ts';
import { QUICK_GROUPS, type TestGroup, testGroups } from '../../scripts/test-runner/groups.ts';
import { type Job, planJobs, select } from '../../scripts/test-runner/plan.ts';
import { runJob } from '../../scripts/test-runner/run-job.ts';
import { type Start, schedule } from '../../scripts/test-runner/scheduler.ts';
import type { WorkerEvent } from '../../scripts/test-runner/worker.ts';

const jobsOf = (...names: string[]) => planJobs(names.flatMap(select), readDurations());
const filesOf = (...names: string[]) => jobsOf(...names).flatMap(({ files }) => files);

function job(group: Partial<TestGroup>, ...files: string[]): Job {
  return { group: { name: '', files, testTimeoutMinutes: 5, ...group }, files, isSampled: false, expectedSeconds: 1 };
}

test('test plan: every test file: is in a group', () => {
  const planned = new Set(filesOf(...testGroups.map(({ name }) => name)));
  assert.deepEqual(planned, new Set(globSync('{src,tests,scripts,bench}/**/*.test.{ts,tsx}')));
});

test('test plan: npm test and the rest: together are all, and only sampled files run twice', () => {
  const [quick, rest] = [new Set(filesOf(...QUICK_GROUPS)), new Set(filesOf('rest'))];
  assert.deepEqual([...quick.union(rest)].sort(), filesOf('all').sort());
  const twice = quick.intersection(rest);
  assert.ok(twice.has('src/mail/message/corpus.test.ts') && !twice.has('tests/readme/readme.test.ts'));
  assert.ok(jobsOf(...QUICK_GROUPS).every(({ group }) => !group.needsPeers));
});

test('test plan: files that share a cluster: are one job, and the longest job is first', () => {
  const [dkim = '', s3 = '', scram = ''] = ['dkim', 's3', 'scram'].map((name) => `tests/peers/${name}.test.ts`);
  const plan = (seconds: number) =>
    planJobs([dkim, s3, scram, dkim].flatMap(select), { [dkim]: 2, [s3]: seconds, [scram]: 2 }).map(
      ({ files }) => files,
    );
  assert.deepEqual(plan(3), [[dkim, scram], [s3]]);
  assert.deepEqual(plan(5), [[s3], [dkim, scram]]);
});

/** What is running on two cores after each start. Jobs finish in the order in which they started. */
async function scheduleOf(...jobs: Job[]): Promise<readonly string[]> {
  const running = new Set<Start>();
  const states: string[] = [];
  const label = (start: Start) => `${start.job.files[0]}${start.portRange ?? ''}${start.isLowPriority ? '-low' : ''}`;
  await schedule(jobs, 2, async (start) => {
    states.push([...running.add(start)].map(label).join(' '));
    await setImmediate();
    running.delete(start);
  });
  return states;
}

test('scheduler: two cores: two clusters with their own ports, and low priority only beside both', async () => {
  const cpu = ['x', 'y', 'z'].map((name) => job({ isCpuOnly: true }, name));
  const clusters = ['A', 'B', 'C'].map((name) => job({}, name));
  assert.deepEqual(await scheduleOf(...cpu, ...clusters), ['A0', 'A0 B1', 'A0 B1 x-low', 'B1 x-low C0', 'C0 y', 'y z']);
});

test('scheduler: a job with real timeouts: waits for a core', async () => {
  const jobs = [job({ isCpuOnly: true, usesRealTime: true }, 'x'), job({}, 'A'), job({}, 'B')];
  assert.deepEqual(await scheduleOf(...jobs), ['A0', 'A0 B1', 'B1 x']);
});

test('scheduler: an exclusive job: runs alone', async () => {
  const alone = (name: string) => job({ isExclusive: true }, name);
  const jobs = [alone('A'), job({}, 'B'), alone('C'), job({ isCpuOnly: true }, 'x')];
  assert.deepEqual(await scheduleOf(...jobs), ['A0', 'B0', 'B0 x', 'C0']);
});

async function runSources(t: TestContext, group: Partial<TestGroup>, ...sources: string[]) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-runner-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const files = sources.map((source, index) => {
    const file = join(folder, `${index}.mjs`);
    writeFileSync(file, `import { after, before, test } from 'node:test';\n${source}`);
    return file;
  });
  const events: WorkerEvent[] = [];
  const { ok } = await runJob({ job: job(group, ...files), isLowPriority: false }, (event) => events.push(event));
  return { ok, events };
}

const PASSES = "test('passes', () => {});";

for (const [name, source, group] of [
  ['a test throws', "test('x', () => { throw 1; });"],
  ['a file cannot be loaded', "throw new Error('x');"],
  ['a final hook throws', "after(() => { throw new Error('x'); });"],
  ['a promise is rejected after its test', "test('x', () => void setImmediate(() => Promise.reject(new Error('x'))));"],
  ['the process exits with 0', "test('x', () => new Promise(() => setImmediate(() => process.exit(0))));"],
  ['a test hangs', "test('x', () => new Promise(() => setInterval(() => {}, 99)));", { testTimeoutMinutes: 0.01 }],
  ['no test matches the pattern', PASSES, { namePattern: 'other' }],
] as const) {
  test(`test job: ${name}: it fails`, async (t) => {
    assert.equal((await runSources(t, { isCpuOnly: true, ...group }, PASSES, source)).ok, false);
  });
}

test('test job: the caller has proxy variables: the tests do not see them', async (t) => {
  const environment = {
    HTTPS_PROXY: '127.0.0.1:1',
    http_proxy: '127.0.0.1:1',
    ALL_PROXY: '127.0.0.1:1',
    no_proxy: '*',
  };
  const source = `test('x', () => { if (${JSON.stringify(Object.keys(environment))}.some((name) => process.env[name])) throw 1; });`;
  assert.ok((await runSources(t, { environment }, source)).ok);
});

test("test job: two files: each is reported, with its child processes' CPU time", async (t) => {
  const spin = "execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 3e5);'])";
  const spawns = `import { execFileSync } from 'node:child_process'; test('spawns', () => void ${spin});`;
  const { ok, events } = await runSources(t, {}, `${PASSES} test('x', { skip: 'why' });`, spawns);
  assert.ok(ok);
  assert.partialDeepStrictEqual(events, [{ kind: 'passed' }, { kind: 'skipped', detail: 'why' }, { kind: 'passed' }]);
  const files = events.filter((event) => event.kind === 'file');
  assert.deepEqual(
    files.map(({ file }) => basename(file)),
    ['0.mjs', '1.mjs'],
  );
  if (process.platform === 'linux') assert.ok(Number(files[1]?.cpuSeconds) >= 0.25);
});
