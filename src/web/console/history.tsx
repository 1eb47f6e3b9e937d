/** The last takeovers, then lines over an hour, a day or a month, of what the host that serves the page remembers. */
import { useEffect, useState } from 'preact/hooks';
import type { TakeOverStory } from '../../admin/cluster/past-takeovers.ts';
import type { HistoryPoint, Measure, Period } from '../../admin/watching/history.ts';
import { CommandTable } from './objects.tsx';
import { Plot } from './plot.tsx';
import { useIsSeen } from './seen.ts';
import { type Command, type Server, sentenceOf } from './server.ts';
import { TakeOvers } from './takeovers.tsx';
import { size } from './words.ts';

const periods: Readonly<Record<Period, { readonly title: string; readonly lengthMs: number; readonly gapMs: number }>> =
  {
    hour: { title: 'An hour', lengthMs: 3_600_000, gapMs: 150_000 },
    day: { title: 'A day', lengthMs: 86_400_000, gapMs: 750_000 },
    month: { title: 'A month', lengthMs: 30 * 86_400_000, gapMs: 18_000_000 },
  };

const plots: Readonly<Record<Measure, { readonly title: string; readonly show: (value: number) => string }>> = {
  messages: { title: 'Messages taken a minute', show: count },
  replyMs: { title: 'Time until a sender hears OK', show: (value) => `${count(value)} ms` },
  commitMs: { title: 'Time until a change is on every disk', show: (value) => `${count(value)} ms` },
  waiting: { title: 'Messages that wait for a copy', show: count },
  outgoing: { title: 'Messages that wait for other servers', show: count },
  sessions: { title: 'Mail programs connected', show: count },
  behind: { title: 'Log files that a copy is behind', show: count },
  freeBytes: { title: 'Free disk, where it is least', show: size },
  freeMemoryBytes: { title: 'Free memory, where it is least', show: size },
};

const REFRESH_MS = 60_000;

interface HistoryProps {
  readonly server: Server;
  readonly latest: TakeOverStory | undefined;
  /** The command that shows tests of a takeover; undefined until the host has named it. */
  readonly tests: Command | undefined;
}

export function History({ server, latest, tests }: HistoryProps) {
  const [period, setPeriod] = useState<Period>('hour');
  const [points, setPoints] = useState<readonly HistoryPoint[]>();
  const [fault, setFault] = useState('');
  const isSeen = useIsSeen();
  useEffect(() => {
    if (!isSeen) return undefined;
    let isOver = false;
    const show = (told: readonly HistoryPoint[]): void => {
      if (isOver) return;
      setPoints(told);
      setFault('');
    };
    const load = (): void => void server.history(period).then(show, (error: unknown) => setFault(sentenceOf(error)));
    load();
    const timer = setInterval(load, REFRESH_MS);
    return () => {
      isOver = true;
      clearInterval(timer);
    };
  }, [server, period, isSeen]);
  return (
    <>
      <TakeOvers server={server} latest={latest} />
      {tests !== undefined && (
        <CommandTable title="Tests of a takeover" server={server} command={tests} parameters={undefined} />
      )}
      <h2>History</h2>
      <fieldset class="periods">
        <legend>How far back</legend>
        {Object.entries(periods).map(([name, { title }]) => (
          <label key={name}>
            <input type="radio" name="period" checked={name === period} onChange={() => setPeriod(name as Period)} />
            {title}
          </label>
        ))}
      </fieldset>
      {fault !== '' && <p role="alert">{fault}</p>}
      {points?.length === 0 && <p>Nothing is known yet. The first point comes within a minute.</p>}
      {points !== undefined && points.length > 0 && (
        <div class="plots">
          {Object.entries(plots).map(([name, plot]) => (
            <Plot key={name} measure={name as Measure} {...plot} period={periods[period]} points={points} />
          ))}
        </div>
      )}
    </>
  );
}

function count(value: number): string {
  return value < 10 && !Number.isInteger(value) ? value.toFixed(1) : String(Math.round(value));
}
