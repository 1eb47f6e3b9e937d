/** The last takeovers, then lines over an hour, a day or a month, of what the host that serves the page remembers. */
import { useEffect, useState } from 'preact/hooks';
import type { TakeOverStory } from '../admin/past-takeovers.ts';
import type { HistoryPoint, Measure, Period } from '../admin/picture/history.ts';
import { CommandTable } from './objects.tsx';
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
const [WIDTH, HEIGHT] = [600, 100];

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
          {Object.keys(plots).map((name) => (
            <Plot key={name} measure={name as Measure} period={period} points={points} />
          ))}
        </div>
      )}
    </>
  );
}

interface PlotProps {
  readonly measure: Measure;
  readonly period: Period;
  readonly points: readonly HistoryPoint[];
}

function Plot({ measure, period, points }: PlotProps) {
  const { title, show } = plots[measure];
  const known = points.flatMap(({ atMs, values }) => {
    const value = values[measure];
    return value === null ? [] : [{ atMs, value }];
  });
  const last = known.at(-1);
  const most = Math.max(...known.map(({ value }) => value));
  const toMs = points.at(-1)?.atMs ?? 0;
  // Where no mail has come since, nobody knows how long it would take now.
  const when = toMs - (last?.atMs ?? 0) > periods[period].gapMs ? 'last' : 'now';
  const story = last === undefined ? 'nothing known' : `${when} ${show(last.value)}, at most ${show(most)}`;
  return (
    <figure>
      <figcaption>
        {title}
        <span class="quiet">{story}</span>
      </figcaption>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={`${title}: ${story}`}>
        <path d={pathOf(known, { ...periods[period], toMs, most })} />
      </svg>
    </figure>
  );
}

/** Where nobody looked, the line has a gap. */
export function pathOf(
  points: readonly { readonly atMs: number; readonly value: number }[],
  { lengthMs, gapMs, toMs, most }: { lengthMs: number; gapMs: number; toMs: number; most: number },
): string {
  const steps = points.map(({ atMs, value }, index) => {
    const x = WIDTH - ((toMs - atMs) / lengthMs) * WIDTH;
    const y = HEIGHT - (value / Math.max(most, 1)) * HEIGHT;
    const before = points[index - 1];
    const isNew = before === undefined || atMs - before.atMs > gapMs;
    // One that stands alone is a dot: a line without length, with round ends.
    const place = `${x.toFixed(1)} ${y.toFixed(1)}`;
    return isNew ? `M${place}L${place}` : `L${place}`;
  });
  return steps.join('');
}

function count(value: number): string {
  return value < 10 && !Number.isInteger(value) ? value.toFixed(1) : String(Math.round(value));
}
