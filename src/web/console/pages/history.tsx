/** The last failovers and their tests, and plots of what the host that serves the console has recorded. */
import { useEffect, useState } from 'preact/hooks';
import type { HistoryPoint, Measure, Period } from '../../../admin/monitoring/history.ts';
import { Fault, PageHead, Panel } from '../../parts/layout.tsx';
import { size } from '../../parts/sizes.ts';
import { useIsVisible } from '../page-visibility.ts';
import { List } from '../parts/list.tsx';
import type { PageProps } from '../parts/page.tsx';
import { Plot } from '../parts/plot.tsx';
import { errorMessageOf } from '../server.ts';
import { useSession } from '../session.ts';
import { Failovers } from './failovers.tsx';

const periods: Readonly<Record<Period, { readonly title: string; readonly lengthMs: number; readonly gapMs: number }>> =
  {
    hour: { title: 'Last hour', lengthMs: 3_600_000, gapMs: 150_000 },
    day: { title: 'Last day', lengthMs: 86_400_000, gapMs: 750_000 },
    month: { title: 'Last month', lengthMs: 30 * 86_400_000, gapMs: 18_000_000 },
  };

type PlotSpecs = Readonly<
  Partial<Record<Measure, { readonly title: string; readonly show: (value: number) => string }>>
>;

const mailPlots: PlotSpecs = {
  messages: { title: 'Received', show: count },
  sent: { title: 'Sent to other servers', show: count },
  rejected: { title: 'Rejected', show: count },
};

const performancePlots: PlotSpecs = {
  messages: { title: 'Messages per minute', show: count },
  replyMs: { title: 'SMTP response time', show: (value) => `${count(value)} ms` },
  commitMs: { title: 'Commit time', show: (value) => `${count(value)} ms` },
  waiting: { title: 'Queued for local delivery', show: count },
  outgoing: { title: 'Queued for other domains', show: count },
  sessions: { title: 'Connected mail clients', show: count },
  behind: { title: 'Replication lag (log files)', show: count },
  freeBytes: { title: 'Lowest free disk space', show: size },
  freeMemoryBytes: { title: 'Lowest free memory', show: size },
};

const REFRESH_MS = 60_000;

export function HistoryPage({ picture }: PageProps) {
  return (
    <>
      <PageHead title="History" />
      <Failovers latest={picture?.takeOvers[0]} />
      <Panel title="Failover tests">
        <List
          isPlain
          command="Get-FailoverTest"
          empty="No failover has been tested yet."
          columns={['Time', 'Event', 'From', 'To', 'LongestSendMs', 'LongestReadMs', 'Lost', 'Error']}
        />
      </Panel>
      <Plots heading="Performance" plots={performancePlots} />
    </>
  );
}

export function MailPlots() {
  return <Plots heading="Mail per minute" plots={mailPlots} />;
}

function Plots({ heading, plots }: { heading: string; plots: PlotSpecs }) {
  const { server } = useSession();
  const [period, setPeriod] = useState<Period>('hour');
  const [points, setPoints] = useState<readonly HistoryPoint[]>();
  const [fault, setFault] = useState('');
  const isSeen = useIsVisible();
  useEffect(() => {
    if (!isSeen) return undefined;
    let isOver = false;
    const show = (told: readonly HistoryPoint[]): void => {
      if (isOver) return;
      setPoints(told);
      setFault('');
    };
    const load = (): void =>
      void server.history(period).then(show, (error: unknown) => setFault(errorMessageOf(error)));
    load();
    const timer = setInterval(load, REFRESH_MS);
    return () => {
      isOver = true;
      clearInterval(timer);
    };
  }, [server, period, isSeen]);
  return (
    <Panel title={heading}>
      <fieldset class="periods inset">
        <legend class="unseen">Period</legend>
        {Object.entries(periods).map(([name, { title }]) => (
          <label key={name}>
            <input type="radio" name="period" checked={name === period} onChange={() => setPeriod(name as Period)} />
            {title}
          </label>
        ))}
      </fieldset>
      <Fault text={fault} />
      {points?.length === 0 && <p class="empty">No data yet. The first sample is taken within a minute.</p>}
      {points !== undefined && points.length > 0 && (
        <div class="plots">
          {Object.entries(plots).map(([name, plot]) => (
            <Plot key={name} measure={name as Measure} {...plot} period={periods[period]} points={points} />
          ))}
        </div>
      )}
    </Panel>
  );
}

function count(value: number): string {
  return value < 10 && !Number.isInteger(value) ? value.toFixed(1) : String(Math.round(value));
}
