/** The test runner: no file is left out, the machine is not overloaded, and no failure is missed. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { readDurations } from '../../scripts/test-runner/durations.ts';
import { CORE_FILES, QUICK_GROUPS, type TestGroup } from '../../scripts/test-runner/groups.ts';
import { readHistory } from '../../scripts/test-runner/history.ts';
import { type Job, planJobs, quickPart, select } from '../../scripts/test-runner/plan.ts';
import { describeNotRun } from '../../scripts/test-runner/report.ts';
import { runJob } from '../../scripts/test-runner/run-job.ts';
import { type Start, schedule } from '../../scripts/test-runner/scheduler.ts';
import { fitsBudget, planByPriority } from '../../scripts/test-runner/time-budget.ts';
import type { WorkerEvent } from '../../scripts/test-runner/worker.ts';

const durations = readDurations();
const filesOf = (jobs: readonly Pick<Job, 'files'>[]) => jobs.flatMap(({ files }) => files);
const quick = QUICK_GROUPS.flatMap(select).map((selection) => quickPart(selection, durations));
const rest = select('rest');

function job(group: Partial<TestGroup>, ...files: string[]): Job {
  const wholeGroup = { name: '', files, testTimeoutMinutes: 5, ...group };
  return { group: wholeGroup, files, isSampled: false, expectedSeconds: 1, isExclusive: false };
}

function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-runner-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('test plan: every test file: is in `all` or in `kernel`, once', () => {
  const planned = filesOf(planJobs([...select('all'), ...select('kernel')], durations));
  assert.deepEqual(planned.sort(), globSync('{src,tests,scripts,bench}/**/*.test.{ts,tsx}').sort());
});

test('test plan: npm test and the rest: together are all, and only sampled files run twice', () => {
  const [first, second] = [new Set(filesOf(quick)), new Set(filesOf(rest))];
  assert.deepEqual([...first.union(second)].sort(), filesOf(select('all')).sort());
  const twice = first.intersection(second);
  assert.ok(twice.has('src/mail/message/corpus.test.ts') && !twice.has('tests/readme/readme.test.ts'));
  assert.ok(quick.every(({ group }) => !group.needsPeers));
});

test('test plan: a high recorded cost: moves a file out of npm test, and a higher one also a sampled file', () => {
  const kept = ['tests/tidy/layers.test.ts', 'tests/readme/readme.test.ts'];
  const files = ['tests/scenarios/moves.test.ts', 'src/mail/message/corpus.test.ts', ...kept];
  const quickAt = (seconds: number) =>
    filesOf(files.flatMap(select).map((selection) => quickPart(selection, { [selection.files[0]!]: seconds })));
  assert.deepEqual([quickAt(1), quickAt(10), quickAt(60)], [files, files.slice(1), kept]);
});

test('test plan: each job of the pool: is recorded below ten minutes, so that it often fits into a CI run', () => {
  const tooLong = planJobs(rest, durations).filter(({ expectedSeconds }) => expectedSeconds >= 600);
  assert.deepEqual(filesOf(tooLong), []);
});

const planFor = (commit: string, ...changed: string[]) =>
  planByPriority(rest, durations, { commit, changedFiles: new Set(changed) });

test('time budget: the order: is the core, changed files, affected files, and then all others', () => {
  const core = globSync(CORE_FILES);
  for (const pattern of CORE_FILES) assert.ok(globSync(pattern).length > 0, pattern);
  const changed = ['tests/long/join.test.ts', 'tests/peers/webmail/list.ts', 'tests/system/failover-features/audit.ts'];
  const files = filesOf(planFor('a', ...changed));
  assert.deepEqual(new Set(files.slice(0, core.length)), new Set(core));
  const [first, ...next] = files.slice(core.length, core.length + 3);
  assert.deepEqual(
    [first, next.sort()],
    [changed[0], ['tests/peers/webmail.test.ts', 'tests/system/shared-failover.test.ts']],
  );
  assert.deepEqual(files.sort(), filesOf(rest).sort());
});

test('time budget: other commits: get other orders, in which every file is soon early', () => {
  assert.deepEqual(filesOf(planFor('a')), filesOf(planFor('a')));
  const plans = Array.from({ length: 20 }, (_, commit) => planFor(String(commit)));
  const early = plans.flatMap((jobs) => filesOf(jobs.slice(0, jobs.length * 0.6)));
  assert.deepEqual(new Set(early), new Set(filesOf(rest)));
});

test('time budget: time runs out: the core still runs, a short job fills the end, and the others are named', async () => {
  const lasting = (expectedSeconds: number, file: string): Job => ({ ...job({}, file), expectedSeconds });
  const jobs = [lasting(30, 'a/1.test.ts'), lasting(40, 'a/2.test.ts'), lasting(20, 'a/3.test.ts')];
  jobs.push(lasting(20, 'b/4.test.ts'), lasting(99, 'tests/checks/lint.test.ts'), lasting(1, 'a/5.test.ts'));
  const notRun = new Set(jobs);
  let secondsLeft = 60;
  const run = async (start: Start): Promise<void> => {
    await setImmediate();
    notRun.delete(start.job);
    secondsLeft -= start.job.expectedSeconds;
  };
  await schedule(jobs, 1, run, (each) => fitsBudget(each, secondsLeft));
  assert.deepEqual(describeNotRun([...notRun]).slice(1, -1), ['  a: 2, 5', '  b: 4']);
});

test('history: recent commits: are the newest five, and those of the four hours before the newest', (t) => {
  const folder = temporaryFolder(t);
  assert.deepEqual(readHistory(folder), { commit: '', changedFiles: new Set() });
  const git = (words: string[], env = {}) =>
    execFileSync('git', words, { cwd: folder, env: { PATH: process.env['PATH'], ...env }, stdio: 'pipe' });
  const commitAt = (hour: number): void => {
    writeFileSync(join(folder, String(hour)), '');
    git(['add', '.']);
    const date = { GIT_COMMITTER_DATE: `${1e9 + hour * 3_600} +0000` };
    git(['-c', 'user.name=Test', '-c', 'user.email=test@example.test', 'commit', '-m', 'Change'], date);
  };
  const changedHours = () => [...readHistory(folder).changedFiles].map(Number);
  git(['init']);
  for (const hour of [0, 1, 2, 2.5, 3, 4, 5]) commitAt(hour);
  assert.deepEqual(changedHours(), [5, 4, 3, 2.5, 2, 1]);
  commitAt(99);
  assert.deepEqual(changedHours(), [99, 5, 4, 3, 2.5]);
  assert.equal(readHistory(folder).commit, git(['rev-parse', 'HEAD']).toString().trim());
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
  const run = async (start: Start): Promise<void> => {
    states.push([...running.add(start)].map(label).join(' '));
    await setImmediate();
    running.delete(start);
  };
  await schedule(jobs, 2, run, () => true);
  return states;
}

test('scheduler: two cores: two clusters with their own ports, and low priority only beside both', async () => {
  const cpu = ['x', 'y', 'z'].map((name) => job({ isCpuOnly: true }, name));
  const clusters = ['A', 'B', 'C'].map((name) => job({}, name));
  assert.deepEqual(await scheduleOf(...clusters, ...cpu), ['A0', 'A0 B1', 'A0 B1 x-low', 'B1 x-low C0', 'C0 y', 'y z']);
});

test('scheduler: a CPU-only job before clusters: gets a core in its turn', async () => {
  const jobs = [job({ isCpuOnly: true }, 'x'), job({}, 'A'), job({}, 'B')];
  assert.deepEqual(await scheduleOf(...jobs), ['x', 'x A0', 'A0 B1']);
});

test('scheduler: a job with real timeouts: waits for a core', async () => {
  const jobs = [job({}, 'A'), job({}, 'B'), job({ isCpuOnly: true, usesRealTime: true }, 'x')];
  assert.deepEqual(await scheduleOf(...jobs), ['A0', 'A0 B1', 'B1 x']);
});

test('scheduler: two jobs with one lock: run one after the other, and a later job uses the free core', async () => {
  const jobs = [job({ lock: 'packages' }, 'A'), job({ lock: 'packages' }, 'B'), job({}, 'C')];
  assert.deepEqual(await scheduleOf(...jobs), ['A0', 'A0 C1', 'C1 B0']);
});

test('scheduler: an exclusive job: runs alone, and later jobs do not overtake it', async () => {
  const alone = (name: string) => ({ ...job({}, name), isExclusive: true });
  const jobs = [alone('A'), job({}, 'B'), alone('C'), job({ isCpuOnly: true }, 'x')];
  assert.deepEqual(await scheduleOf(...jobs), ['A0', 'B0', 'C0', 'x']);
});

async function runSources(t: TestContext, group: Partial<TestGroup>, ...sources: string[]) {
  const folder = temporaryFolder(t);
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
] as const) {
  test(`test job: ${name}: it fails`, async (t) => {
    assert.equal((await runSources(t, { isCpuOnly: true, ...group }, PASSES, source)).ok, false);
  });
}

test('test job: a timer outlives the last test: it fails, and names the file that has set the timer', async (t) => {
  const leaks = "test('leaks', () => void setTimeout(() => {}, 1e6));";
  const { ok, events } = await runSources(t, { testTimeoutMinutes: 1 }, leaks, PASSES);
  const failures = events.flatMap((event) => (event.kind === 'failed' ? `${event.name} ${event.detail}` : []));
  assert.equal(ok, false);
  assert.match(failures.join(), /^the process outlives its last test.*set by \S+\/0\.mjs\.$/s);
});

test("test job: a child process outlives the last test and holds the job's output: the job ends, and fails", async (t) => {
  const child = "spawn(process.execPath, ['-e', 'setInterval(() => {}, 99)'], { stdio: 'inherit' })";
  const leaks = `import { spawn } from 'node:child_process'; test('leaks', () => void ${child});`;
  assert.equal((await runSources(t, { testTimeoutMinutes: 1 }, leaks)).ok, false);
});

test('test job: a final hook takes longer than an exit may: it passes', async (t) => {
  const slowHook = 'after(() => new Promise((resolve) => setTimeout(resolve, 1_500)));';
  assert.ok((await runSources(t, { testTimeoutMinutes: 1 }, PASSES, slowHook + PASSES)).ok);
});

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
