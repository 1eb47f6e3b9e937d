/** Decides which periods a search of the tracking logs could not read, from what the hosts report about their logs. */
import { abbreviatedList } from '../../base/problem.ts';
import { isoTime } from '../objects.ts';
import { type LogGap, type LogState, MAX_GAPS, type TrackingQuery } from './tracking-methods.ts';

/** A warning lists this many periods, newest first, and then the span of the rest. */
const NAMED_PERIODS = 3;
const NAMED_HOSTS = 5;

interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

type HostGap = Period & { readonly host: string; readonly reason: LogGap['reason'] | 'ended' };

export interface SearchedHosts {
  /** By host that has answered: its own log, then those that it knows. Undefined from the last release. */
  readonly logs: ReadonlyMap<string, readonly LogState[] | undefined>;
  /** By host that has not answered: a sentence that says why. */
  readonly faults: ReadonlyMap<string, string>;
}

/** Sorts the gaps and joins those that touch. Beyond the limit, the oldest become one. */
export function mergedGaps(gaps: readonly LogGap[]): readonly LogGap[] {
  const merged: LogGap[] = [];
  const join = (one: LogGap, other: LogGap): LogGap => ({ ...one, endMs: Math.max(one.endMs, other.endMs) });
  for (const gap of gaps.toSorted((one, other) => one.startMs - other.startMs)) {
    const at = merged.findLastIndex(({ reason, endMs }) => reason === gap.reason && endMs >= gap.startMs);
    if (at === -1) merged.push(gap);
    else merged[at] = join(merged[at] as LogGap, gap);
  }
  return merged.length <= MAX_GAPS ? merged : [merged.splice(0, merged.length - MAX_GAPS + 1).reduce(join), ...merged];
}

/** One warning for each part of the period that may have events which the search has not seen. */
export function unreadPeriods(hosts: SearchedHosts, period: Pick<TrackingQuery, keyof Period>): readonly string[] {
  const reported = [...hosts.logs.values()].flatMap((states) => states ?? []);
  const logs = [...Map.groupBy(reported, ({ id, host }) => `${id} ${host}`).values()].map(combined);
  const horizon = horizonOf(logs, period.startMs);
  const { startMs = 0, endMs = Number.POSITIVE_INFINITY } = period;
  const currentOf = (host: string): LogState | undefined =>
    logs.filter((log) => log.host === host).sort((one, other) => other.sinceMs - one.sinceMs)[0];
  const answering = new Set([...hosts.logs.values()].map((states) => states?.[0]?.id));
  const isEnded = (log: LogState) =>
    !answering.has(log.id) && !(hosts.faults.has(log.host) && currentOf(log.host) === log);
  const gaps = logs
    .flatMap((log): HostGap[] => [
      ...log.gaps.map((gap) => ({ ...gap, host: log.host })),
      ...(isEnded(log) ? [tailOf(log)] : []),
    ])
    .map((gap) => ({ ...gap, startMs: Math.max(gap.startMs, horizon.ms) }))
    .filter((gap) => gap.endMs >= Math.max(startMs, gap.startMs) && gap.startMs <= endMs);
  return [
    ...[...hosts.faults].flatMap(([host, fault]) => silentHost(host, fault, currentOf(host), endMs)),
    ...[...Map.groupBy(gaps, ({ reason, host }) => (reason === 'off' ? reason : `${reason} ${host}`)).values()].map(
      gapWarning,
    ),
    ...horizon.warnings,
    ...outdatedHosts(hosts),
  ];
}

/** What the holders of one log have together: the period that reaches furthest, and those that join it. */
function combined(states: readonly LogState[]): LogState {
  const sorted = states.toSorted((one, other) => other.untilMs - one.untilMs);
  const furthest = sorted[0] as LogState;
  return {
    ...furthest,
    fromMs: sorted.reduce((ms, { fromMs, untilMs }) => (untilMs >= ms ? Math.min(ms, fromMs) : ms), furthest.fromMs),
    endedMs: sorted.find(({ endedMs }) => endedMs !== undefined)?.endedMs,
    gaps: mergedGaps(sorted.flatMap(({ gaps }) => gaps)),
  };
}

function tailOf({ host, sinceMs, untilMs, endedMs = Number.POSITIVE_INFINITY }: LogState): HostGap {
  return { host, reason: 'ended', startMs: Math.max(sinceMs, untilMs), endMs: endedMs };
}

/** The time before which the logs are incomplete. A search without a start begins with the cluster's first mail. */
function horizonOf(logs: readonly LogState[], startMs: number | undefined): { ms: number; warnings: string[] } {
  const prunedMs = Math.max(0, ...logs.map(({ fromMs }) => fromMs));
  const firstMs =
    logs
      .map(({ sinceMs }) => sinceMs)
      .filter(Boolean)
      .sort((one, other) => one - other)[0] ?? 0;
  const ms = Math.max(prunedMs, firstMs);
  const mayHaveOlderMail = prunedMs > 0 || logs.some(({ hasPast }) => hasPast);
  if ((startMs ?? (mayHaveOlderMail ? 0 : ms)) >= ms) return { ms, warnings: [] };
  const why =
    prunedMs < firstMs ? 'when tracking began' : 'as far as the age and size limits of the log have removed them';
  return { ms, warnings: [`Not shown: events before ${isoTime(ms)}, ${why}.`] };
}

function silentHost(host: string, fault: string, log: LogState | undefined, endMs: number): readonly string[] {
  if (log === undefined || log.untilMs === 0)
    return [`Not shown: the tracking log of ${host}, of which no complete copy was found. ${fault}`];
  if (log.untilMs > endMs) return [];
  return [`Not shown: any events of ${host} since ${isoTime(log.untilMs)}. ${fault} Earlier ones come from a copy.`];
}

function gapWarning(gaps: readonly HostGap[]): string {
  const { host, reason } = gaps[0] as HostGap;
  const periods = mergedGaps(gaps.map((gap) => ({ ...gap, reason: 'off' }))).toReversed();
  const named = periods.slice(0, NAMED_PERIODS).map(periodText);
  const rest = periods.slice(NAMED_PERIODS);
  const span = { startMs: rest.at(-1)?.startMs ?? 0, endMs: rest[0]?.endMs ?? 0 };
  const when = [...named, ...(rest.length > 0 ? [`at times ${periodText(span)}`] : [])].join(', and ');
  return {
    off: `Not shown: events ${when}, because tracking was off.`,
    unwritten: `Not shown: events of ${host} ${when} that it could not write to its disk.`,
    crashed: `Not shown: any events that ${host} lost in a crash ${when}.`,
    ended: `Not shown: any events of ${host} ${when}. It left the cluster or lost its data before they were copied.`,
  }[reason];
}

function periodText({ startMs, endMs }: Period): string {
  return Number.isFinite(endMs) ? `from ${isoTime(startMs)} to ${isoTime(endMs)}` : `since ${isoTime(startMs)}`;
}

function outdatedHosts({ logs }: SearchedHosts): readonly string[] {
  const hosts = [...logs].flatMap(([host, states]) => (states === undefined ? host : []));
  if (hosts.length === 0) return [];
  return [
    `Warning: gaps in the tracking log of ${abbreviatedList(hosts, NAMED_HOSTS)} are not reported until the upgrade.`,
  ];
}
