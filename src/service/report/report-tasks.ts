/** A host's work for the monthly report. The polls of the register drive it, so it has no timer. */
import { gatherFacts } from '../../admin/cluster-facts.ts';
import type { AdminContext, HostReport } from '../../admin/context.ts';
import type { RaisedAlert } from '../../admin/monitoring/alerts.ts';
import { storageGroupsOf } from '../../admin/objects.ts';
import { gatherReportFacts, measure } from '../../admin/report/gather.ts';
import { monthBefore, monthOf, spanOf } from '../../admin/report/months.ts';
import { ofKind, recordedSinceMs, recordsInRegister } from '../../admin/report/records.ts';
import { reportLines, reportText } from '../../admin/report/report-lines.ts';
import { type ReconciledWork, Reconciler } from '../../base/async/reconciler.ts';
import type { Clock } from '../../base/clock.ts';
import { neededLevel } from '../../base/format-levels.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import { customersOf } from '../../cluster/register/configuration/customers.ts';
import { next } from '../../cluster/register/failover/changes.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { belongsToCustomer } from '../../mail/customers.ts';
import type { RecordKeeper } from './record-keeper.ts';

const limits = {
  /** By then every hub has closed the month, and the disks are measured. */
  mailAfterMs: HOUR_MS,
  /** The mail waits this long for a host or a storage group that does not answer. */
  patienceMs: HOUR_MS,
  /** A month of which less was recorded is not mailed. */
  leastRecordedMs: 7 * DAY_MS,
  /** A host whose clock is further off might act for the wrong month. */
  clockErrorMs: 30 * MINUTE_MS,
};

const pauses = (afterChangeMs: number, longestRetryMs: number, recheckMs = longestRetryMs) => {
  return { afterChangeMs, firstRetryMs: 5_000, longestRetryMs, recheckMs };
};

export interface ReportTasksOptions {
  readonly host: string;
  readonly keeper: RecordKeeper;
  readonly context: () => AdminContext;
  /** `to` is null for the operator's postmaster. */
  readonly send: (to: string | null, report: RaisedAlert) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function reportTasks(options: ReportTasksOptions): readonly Reconciler<RegisterDocument>[] {
  const { keeper, clock } = options;
  const nowMs = (): number => Math.floor(clock.wallMs());
  const work: readonly ReconciledWork<RegisterDocument>[] = [
    {
      name: 'failovers of the report',
      pauses: pauses(0, MINUTE_MS, Number.POSITIVE_INFINITY),
      stateOf: ({ takeOvers, failoverTests }) => JSON.stringify([takeOvers, failoverTests?.at(-1)?.atMs]),
      run: (document) =>
        keeper.add([{ kind: 'start', atMs: nowMs() }, ...recordsInRegister(document)]).then(() => true),
    },
    {
      name: 'records of the report',
      pauses: pauses(5_000, MINUTE_MS),
      stateOf: () => '',
      run: () => keeper.share().then(() => true),
    },
    {
      name: 'measurements of the report',
      pauses: pauses(10_000, 10 * MINUTE_MS),
      stateOf: () => monthOf(nowMs()),
      run: () => recordMeasurements(options, nowMs()),
    },
    reportMail(options),
  ];
  return work.map(({ stateOf, ...rest }) => {
    const atLevel: typeof stateOf = (document) =>
      formatLevelOf(document) < neededLevel.monthlyReport ? undefined : stateOf(document);
    return new Reconciler(options, { ...rest, stateOf: atLevel });
  });
}

/** The first reachable host that can send mail does the work, unless most clocks disagree with its own. */
function isInCharge(host: string, reports: readonly HostReport[]): boolean {
  const reached = reports.filter(({ reachable }) => reachable);
  const isRight = ({ clockAheadMs: own = 0 }: HostReport): boolean =>
    2 * reached.filter(({ clockAheadMs = 0 }) => Math.abs(clockAheadMs - own) < limits.clockErrorMs).length >
    reached.length;
  const able = reached.filter((report) => report.roles.includes('access') && isRight(report));
  return able.map((report) => report.host).sort()[0] === host;
}

/** A storage group's mailboxes are listed once a month. */
async function recordMeasurements({ host, keeper, context }: ReportTasksOptions, nowMs: number): Promise<boolean> {
  const asking = context();
  if (!isInCharge(host, await asking.hostReports())) return true;
  const facts = await gatherFacts(asking);
  const sizes = ofKind(await keeper.all(), 'size').filter(({ atMs }) => monthOf(atMs) === monthOf(nowMs));
  const due = storageGroupsOf(facts.document).filter(({ name }) => !sizes.some(({ subject }) => subject === name));
  const { measured, silent } = await measure(asking, facts, due, nowMs);
  await keeper.add(measured);
  return silent.length === 0;
}

function reportMail(options: ReportTasksOptions): ReconciledWork<RegisterDocument> {
  const { host, keeper, clock } = options;
  const dueMonth = (): string => monthBefore(clock.wallMs() - limits.mailAfterMs);
  let waiting = { month: '', untilMs: 0 };
  return {
    name: 'mail of the report',
    pauses: pauses(10_000, 4 * HOUR_MS),
    stateOf: ({ alerts: { isReportOff, reportSent: sent, reportMail: to } = {} }) => {
      const month = dueMonth();
      const isSent = sent !== undefined && (sent.month > month || (sent.month === month && sent.to === null));
      return isReportOff || isSent ? undefined : JSON.stringify([month, to]);
    },
    run: async (document) => {
      const [month, context, records] = [dueMonth(), options.context(), await keeper.all()];
      const isRecorded = recordedSinceMs(records) <= spanOf(month).endMs - limits.leastRecordedMs;
      if (!isRecorded || !records.some(({ atMs }) => monthOf(atMs) === month)) return true;
      if (!isInCharge(host, await context.hostReports())) return false;
      if (waiting.month !== month) waiting = { month, untilMs: clock.monotonicMs() + limits.patienceMs };
      const facts = await gatherReportFacts(context, Math.floor(clock.wallMs()));
      const isAnySilent = facts.silentHosts.length + facts.silentGroups.length > 0;
      if (isAnySilent && clock.monotonicMs() < waiting.untilMs) return false;
      const lines = reportLines(facts, month);
      const name = ['Holdfast', ...Object.keys(document.clusteredMailboxServers)].join(' ');
      const subject = `${name}: report for ${month}${lines.every(({ isComplete }) => isComplete) ? '' : ' (incomplete)'}`;
      const text = `${reportText(lines)}\nSet-AlertSettings -MonthlyReport:false stops this mail.\n`;
      return await sendToAll(options, month, { subject, text, atMs: facts.nowMs, key: `report ${month}` });
    },
  };
}

/** The register notes each recipient that has the report, so that no host sends it there again. */
async function sendToAll({ context, send, logger }: ReportTasksOptions, month: string, report: RaisedAlert) {
  const document = await context().register();
  const { isReportOff, reportMail: recipients, reportSent: sent } = document.alerts ?? {};
  const served = sent?.month === month ? sent.to : [];
  if (isReportOff || served === null) return true;
  const done = served.filter((address) => recipients?.includes(address));
  const note = (to: readonly string[] | null) =>
    context().changeRegister((current) => ({
      ...next(current),
      alerts: { ...current.alerts, reportSent: { month, to } },
    }));
  let hasFailed = false;
  for (const to of recipients?.filter((address) => !done.includes(address)) ?? [null]) {
    try {
      // The address's domain may have been given to a customer since it was set.
      if (to !== null && belongsToCustomer(customersOf(document), to)) throw new Error("the address is a customer's");
      await send(to, report);
      logger.info({ month, to }, 'the monthly report was sent');
    } catch (error) {
      logger.error({ month, to, reason: messageOf(error) }, 'the monthly report could not be sent');
      hasFailed = true;
      continue;
    }
    if (to === null) continue;
    done.push(to);
    await note([...done]);
  }
  if (!hasFailed) await note(null);
  return !hasFailed;
}
