import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { execute } from '../../admin/registry.ts';
import { countNames, exchangeRecords, MAX_RECORDS, type ReportRecord } from '../../admin/report/records.ts';
import { BackedUpCluster } from '../../admin/testing/backed-up-cluster.ts';
import { GROUP, IDENTITY } from '../../admin/testing/fake-cluster.ts';
import { silentLogger as logger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { DAY_MS, GIB, HOUR_MS, MIB } from '../../base/units.ts';
import { MAX_PAST_FAILOVERS } from '../../cluster/limits.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { RoleTraffic } from '../../processes/common/role-traffic.ts';
import { MailCounter } from './mail-counter.ts';
import { RecordKeeper } from './record-keeper.ts';
import { reportTasks } from './report-tasks.ts';

const [A, B, HUB] = ['mbx01-node1', 'mbx01-node2', 'hub1'];
const DOWN = new Problem('Unreachable', 'It is down.');

/** The hosts' real records and tasks, with a manual clock. Every host can send mail. */
class Site extends BackedUpCluster {
  readonly clock = new ManualClock({ wallMs: Date.parse('2026-11-28') });
  readonly folder = mkdtempSync(join(tmpdir(), 'holdfast-report-'));
  readonly hosts = new Map<string, { keeper: RecordKeeper; tasks: ReturnType<typeof reportTasks> }>();
  readonly mail: { to: string | null; subject: string }[] = [];
  readonly refusing = new Set<string | null>();
  freeBytes = 100 * GIB;
  isGroupDown = false;

  constructor(t: TestContext) {
    super();
    t.mock.method(Date, 'now', () => this.clock.wallMs());
    t.after(async () => {
      for (const { keeper } of this.hosts.values()) await keeper.stop();
      rmSync(this.folder, { recursive: true, maxRetries: 5 });
    });
    for (const host of [A, B, HUB]) this.start(host, true);
  }

  start(host: string, isNew = false): void {
    const dataFolder = join(this.folder, host);
    if (isNew) rmSync(dataFolder, { recursive: true, force: true });
    mkdirSync(dataFolder, { recursive: true });
    const others = () => [A, B, HUB].filter((other) => other !== host);
    const common = { host, dataFolder, clock: this.clock, logger };
    const keeper = new RecordKeeper({ ...common, others, ask: (to, body) => this.askHost(to, exchangeRecords, body) });
    const send = async (to: string | null, { subject }: { subject: string }): Promise<void> => {
      if (this.refusing.has(to)) throw DOWN;
      this.mail.push({ to, subject });
    };
    this.silentHosts.delete(host);
    this.hosts.set(host, { keeper, tasks: reportTasks({ ...common, keeper, context: () => this, send }) });
  }

  async stop(host: string): Promise<void> {
    this.silentHosts.add(host);
    await this.hosts.get(host)?.keeper.stop();
    this.hosts.delete(host);
  }

  /** A hub that has handled `counts` since its start. */
  hub(counts: { received: number; junk?: number }): MailCounter {
    const dataFolder = join(this.folder, HUB);
    return new MailCounter({ host: HUB, dataFolder, read: () => ({ ...counts }), clock: this.clock, logger });
  }

  /** Jumps to `time`, and polls the register for a few minutes. */
  async at(time: string): Promise<void> {
    const laterMs = Date.parse(`${time}Z`) - this.clock.wallMs();
    if (laterMs > 0) this.clock.skip(laterMs);
    else this.clock.jumpWall(laterMs);
    for (const pauseMs of [0, 20_000, 70_000, 70_000]) {
      await this.clock.advance(pauseMs);
      for (const { tasks } of this.hosts.values()) for (const task of tasks) await task.seen(this.document());
    }
  }

  failOver(unservedMs?: number): void {
    const epoch = (this.takeOvers.at(-1)?.epoch ?? 1) + 1;
    const facts = { storageGroup: GROUP, epoch, from: A, to: B, atMs: this.clock.wallMs() + epoch, silentMs: 0 };
    const failover = { ...facts, how: 'in-sync' as const, ...(unservedMs && { unservedMs }) };
    this.takeOvers = [...this.takeOvers, failover].slice(-MAX_PAST_FAILOVERS);
  }

  async run(command: string, parameters: object = {}) {
    return (await execute(this, { command, parameters }, 'Server Administrator')).rows;
  }

  /** A line for each row. `!` marks those that are incomplete. */
  async report(Month?: string): Promise<string> {
    const rows = await this.run('Get-MonthlyReport', Month ? { Month } : {});
    return rows.map((row) => `${row['IsComplete'] ? '' : '!'}${[row['Item'], row['Value']].join(': ')}\n`).join('');
  }

  override async hostReports() {
    return (await super.hostReports()).map((report) => ({ ...report, roles: [...report.roles, 'access'] }));
  }

  override async copyReports() {
    const room = { freeBytes: this.freeBytes, isLogFull: false, isShort: false };
    return (await super.copyReports()).map(({ upkeep, ...rest }) => ({
      ...rest,
      upkeep: upkeep ? { ...upkeep, room } : null,
    }));
  }

  override async answerCopy(group: string, method: string, body: object): Promise<unknown> {
    if (this.isGroupDown) throw DOWN;
    return await super.answerCopy(group, method, body);
  }

  override async answerHost(host: string, method: string, body: object): Promise<unknown> {
    const answer = await super.answerHost(host, method, body);
    return method === exchangeRecords.name ? this.hosts.get(host)?.keeper.handler.carryOut(body, undefined) : answer;
  }
}

function hasLines(report: string, ...lines: readonly string[]): void {
  for (const line of lines) assert.ok(`\n${report}`.includes(`\n${line}`), `${line}\nis not in:\n${report}`);
}

function mailbox(name: string, usedBytes: number, created: string) {
  const quota = {
    usedBytes,
    usedMessages: 1,
    retentionMs: 0,
    warningBytes: 9 * GIB,
    storageBytes: 10 * GIB,
    messages: 9,
  };
  return {
    guid: name.repeat(32),
    address: `${name}@example.test`,
    displayName: '',
    createdMs: Date.parse(created),
    quota,
  };
}

/** A site that has recorded all of December. */
async function afterDecember(t: TestContext): Promise<Site> {
  const site = new Site(t);
  await site.at('2026-11-28T00:00');
  await site.at('2026-12-01T00:00');
  await site.hub({ received: 1 }).stop();
  await site.at('2027-01-01T00:00');
  assert.deepEqual(site.mail, [], 'two days of November are no month, and December is not due yet');
  return site;
}

test('report: a month with restarts, a replaced host and many failovers: has each figure once', async (t) => {
  const site = new Site(t).withArchive();
  site.mailboxes.push(mailbox('a', GIB, '2026-01-01'), mailbox('b', 0, '2026-11-01'));
  const first = { received: 100, junk: 0 };
  const hub = site.hub(first);
  await site.at('2026-11-28T00:00');
  await site.at('2026-12-01T00:00');
  Object.assign(first, { received: 1_300, junk: 7 });
  await hub.stop();
  await site.clock.advance(1);
  const second = { received: 30 };
  const restarted = site.hub(second);
  for (let day = 10; day < 25; day++) {
    site.failOver(2_000);
    await site.at(`2026-12-${day}T12:00`);
  }
  site.withArchive({ drill: { atMs: Date.parse('2026-12-25'), seconds: 1, lsn: 0, failure: 'differs' } });
  site.failoverTests = [{ server: 'mbx01', atMs: Date.parse('2026-12-26'), events: [] }];
  site.mailboxes[1] = mailbox('b', 2 * GIB + 512 * MIB, '2026-11-01');
  site.freeBytes = 80 * GIB;
  await site.at('2027-01-01T00:00');
  second.received = 999;
  await restarted.stop();
  await site.at('2027-01-01T00:10');
  await site.stop(A);
  writeFileSync(hostFiles.reportRecords(join(site.folder, A)), '[{');
  site.start(A);
  await site.stop(HUB);
  site.start(HUB, true);
  await site.at('2027-01-01T00:20');
  await site.stop(B);
  site.start(B, true);
  const report = await site.report();
  assert.doesNotMatch(report, /^!/m);
  hasLines(
    report,
    'Messages received: 1,230\n',
    'Marked as junk: 7\n',
    `${IDENTITY}: 3.5 GB, 2.5 GB more in the month\n`,
    `${A}: 80.0 GB, 20.0 GB less in the month. At this rate the disk is full in 2027-05\n`,
    'Failovers: 15\n',
    `Downtime of ${IDENTITY}: 30.0 s\n`,
    `Restore of ${IDENTITY}: 2026-11-21 00:00 UTC. The one at 2026-12-25 00:00 UTC failed\n`,
    'Test-Failover of mbx01: 2026-12-26 00:00 UTC\n',
    'b@example.test: 2.5 GB\na@example.test: 1.0 GB\nNo login for 90 days: 1\na@example.test: no login recorded\n',
  );
  hasLines(
    await site.report('2026-11'),
    '!Period: Recording began at 2026-11-28',
    '!Messages received: at least 100\n',
  );
  hasLines(await site.report('2027-01'), '!Period: The month is not over', '!Messages received: at least 969\n');
  assert.doesNotMatch(await site.report('2026-10'), /received|Failovers/);
  await assert.rejects(site.report('2027-02'), /2027-02 has not begun/);
});

test('report: a killed hub, a silent host or storage group, a burst of failovers: each is named', async (t) => {
  const site = new Site(t).withArchive({ drill: null });
  await site.at('2026-11-28T00:00');
  await site.at('2026-12-10T08:00');
  const counts = { ...Object.fromEntries(countNames.map((name) => [name, 0])), received: 5 };
  const [atMs, untilMs] = [Date.parse('2026-12-02'), Date.parse('2026-12-10T07:00Z')];
  const killed = { kind: 'mail', host: HUB, atMs, untilMs, isClosed: false, counts } as ReportRecord;
  await site.hosts.get(HUB)?.keeper.add([killed]);
  await site.hub({ received: 2 }).stop();
  for (let count = 0; count < 20; count++) site.failOver(count === 19 ? undefined : 1_000);
  await site.at('2026-12-20T00:00');
  await site.stop(HUB);
  site.isGroupDown = true;
  await site.at('2027-01-01T00:00');
  hasLines(
    await site.report(),
    '!Mail: The hub of hub1 ended abruptly between 2026-12-10 07:00 UTC and 2026-12-10 08:02 UTC',
    '!Mail: Any mail that hub1 handled between 2026-12-10 08:02 UTC and 2027-01-01 00:00 UTC is not counted',
    '!Failovers: From 2026-12-01 00:00 UTC to 2026-12-10 08:02 UTC there may have been more',
    `!Mailboxes: ${IDENTITY} is left out. It is down.`,
    "!Logins: A host's logins are missing",
    '!Messages received: at least 7\n',
    `!${IDENTITY}: 0 B at 2026-12-10 08:00 UTC, not measured since`,
    `!${A}: 100.0 GB, 0 B more from 2026-12-10`,
    `!Downtime of ${IDENTITY}: at least 11.0 s`,
    `!Restore of ${IDENTITY}: none recorded, as far as is known`,
    '!All mailboxes: at least 0\n',
  );
  assert.ok(site.progress.includes('Warning: the report for 2026-12 is incomplete.'));
});

test('report: the oldest records had to go: the report says since when it has all', async (t) => {
  const site = await afterDecember(t);
  const atMs = Date.parse('2026-12-15');
  const flood = Array.from(
    { length: MAX_RECORDS },
    (_, index) => ({ kind: 'size', atMs, subject: `${index}`, bytes: 0 }) as const,
  );
  await site.hosts.get(HUB)?.keeper.add(flood);
  hasLines(await site.report(), '!Period: Recording began at 2026-12-15', '!Messages received: at least 0');
});

test('report: mail: the postmaster gets it once, whichever host is first, and after waiting for a dead one', async (t) => {
  const site = await afterDecember(t);
  await site.stop(HUB);
  await site.at('2027-01-01T01:00');
  assert.deepEqual(site.mail, []);
  await site.at('2027-01-01T02:10');
  site.start(HUB);
  await site.at('2027-01-01T03:00');
  await site.at('2027-01-20T00:00');
  assert.deepEqual(site.mail, [{ to: null, subject: 'Holdfast mbx01: report for 2026-12 (incomplete)' }]);
  await site.at('2026-12-22T00:00');
  await site.at('2027-02-01T00:00');
  await site.at('2027-02-01T01:00');
  assert.deepEqual(site.mail.slice(1), [{ to: null, subject: 'Holdfast mbx01: report for 2027-01' }]);
});

test("report: mail: one recipient fails, and one has become a customer's: the others get it once", async (t) => {
  const site = await afterDecember(t);
  await site.run('Set-AlertSettings', { ReportRecipients: ['a@far.test', 'b@far.test', 'c@firm.test'] });
  site.described = { ...site.described, domainCustomers: { 'firm.test': 'firm' } };
  await assert.rejects(site.run('Set-AlertSettings', { ReportRecipients: ['d@Firm.test'] }), /is a customer's/);
  site.refusing.add('a@far.test');
  await site.at('2027-01-01T01:00');
  site.refusing.clear();
  await site.stop(HUB);
  site.start(HUB);
  await site.at('2027-01-01T02:00');
  assert.deepEqual(
    site.mail.map(({ to }) => to),
    ['b@far.test', 'a@far.test'],
  );
  const [settings] = await site.run('Get-AlertSettings');
  assert.equal(settings?.['LastReportSent'], '2026-12, so far only to b@far.test, a@far.test');
});

test('report: mail: none while it is off, from a host with a wrong clock, or for a month without records', async (t) => {
  const site = await afterDecember(t);
  await site.run('Set-AlertSettings', { MonthlyReport: false });
  await site.at('2027-01-01T01:00');
  await site.run('Set-AlertSettings', { MonthlyReport: true });
  site.clocksAheadMs = { [A]: -DAY_MS, [B]: HOUR_MS };
  await site.at('2027-01-02T00:00');
  site.clocksAheadMs = {};
  await site.at('2027-06-01T01:00');
  assert.deepEqual(site.mail, []);
});

test('report: below the format level: nothing is recorded or asked, and the command says why', async (t) => {
  const site = new Site(t);
  site.formatLevel = 9;
  await site.at('2026-11-28T00:00');
  assert.deepEqual([site.asked, await site.hosts.get(HUB)?.keeper.all()], [[], []]);
  await assert.rejects(site.report(), /needs format level 10/);
});

test('report: an idle cluster: sends no request for it, and lists no mailboxes', async (t) => {
  const site = await afterDecember(t);
  await site.at('2027-01-01T01:00');
  site.asked.length = 0;
  await site.at('2027-01-09T00:00');
  assert.deepEqual(site.asked, []);
});

test('report: a message whose recipients get different replies: counts once, and a deferred one not at all', () => {
  const traffic = new RoleTraffic();
  const track = traffic.countingRejections(() => undefined);
  const event = { kind: 'RECEIVE', sender: '', recipients: [], sizeBytes: 10 } as const;
  for (const kind of ['RECEIVE', 'REJECT', 'RECEIVE'] as const) track({ ...event, id: 'one', kind });
  track({ ...event, id: 'two', kind: 'DEFER' });
  track({ ...event, id: 'three', login: 'anna@example.test', sizeBytes: 5 });
  const expected = { received: 1, receivedBytes: 10, submitted: 1, submittedBytes: 5, sent: 0, rejected: 1 };
  assert.deepEqual(traffic.volume, expected);
});

test('report: an administrator of some domains: is refused', async (t) => {
  const site = await afterDecember(t);
  site.caller = { name: 'carla', domains: ['example.test'] };
  await assert.rejects(site.report(), /Get-MonthlyReport/);
});
