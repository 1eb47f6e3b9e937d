/**
 * A host's history of overviews, for plots: an hour by the minute, a day by five minutes, a month by two hours. The
 * current point of each is updated with every reading, so a restart loses only its own duration. It also keeps more
 * failovers than the register does, and has them when the register is unavailable.
 */

import * as v from 'valibot';
import { sum } from '../../base/sum.ts';
import { HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import type { CommitTimeFacts } from '../../replication/active/commit-times.ts';
import type { FailoverSummary } from '../cluster/failover-summaries.ts';
import type { ClusterOverview } from './cluster-overview.ts';

/** What is plotted, and how the readings of one point become one number. */
const measures = {
  /** Messages per minute, over all hubs. */
  messages: 'mean',
  sent: 'mean',
  rejected: 'mean',
  /** From the last byte of a message to its reply. */
  replyMs: 'mean',
  /** The time until a change is committed on every required disk. */
  commitMs: 'mean',
  /** The messages in the hubs' queues. */
  waiting: 'most',
  outgoing: 'most',
  sessions: 'most',
  /** The lag of the slowest copy, in log files. Standby copies are ignored, since they lag on purpose. */
  behind: 'most',
  /** The minimum over all hosts. */
  freeBytes: 'least',
  freeMemoryBytes: 'least',
} as const;

export type Measure = keyof typeof measures;
export type Reading = Readonly<Record<Measure, number | null>>;

export const periods = {
  hour: { stepMs: 60_000, points: 60 },
  day: { stepMs: 5 * MINUTE_MS, points: 288 },
  month: { stepMs: 2 * HOUR_MS, points: 360 },
} as const;

export type Period = keyof typeof periods;

const value = v.nullable(v.number());
const pointSchema = v.object({
  atMs: v.number(),
  /** The number of readings in this point. */
  count: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
  values: v.object({
    messages: value,
    replyMs: value,
    /** The optional ones are absent in old files. */
    sent: v.optional(value, null),
    rejected: v.optional(value, null),
    commitMs: v.optional(value, null),
    waiting: value,
    outgoing: v.optional(value, null),
    sessions: value,
    behind: value,
    freeBytes: value,
    freeMemoryBytes: v.optional(value, null),
  }),
});

export type HistoryPoint = Readonly<v.InferOutput<typeof pointSchema>>;

const MAX_TAKEOVERS = 100;

const takeOverSchema = v.object({
  storageGroup: v.string(),
  epoch: v.number(),
  atMs: v.number(),
  from: v.nullable(v.string()),
  to: v.string(),
  noticed: v.string(),
  decided: v.string(),
  lost: v.string(),
  unservedMs: value,
});

export const historySchema = v.object({
  hour: v.pipe(v.array(pointSchema), v.maxLength(periods.hour.points)),
  day: v.pipe(v.array(pointSchema), v.maxLength(periods.day.points)),
  month: v.pipe(v.array(pointSchema), v.maxLength(periods.month.points)),
  /** Absent in old files. */
  takeOvers: v.optional(v.pipe(v.array(takeOverSchema), v.maxLength(MAX_TAKEOVERS)), []),
});

export type History = Readonly<Record<Period, readonly HistoryPoint[]>> & {
  readonly takeOvers: readonly FailoverSummary[];
};

export const noHistory: History = { hour: [], day: [], month: [], takeOvers: [] };

/** Merges the failovers of an overview into `known`. The order is the register's, because clocks may disagree. */
export function mergeFailovers(
  known: readonly FailoverSummary[],
  told: readonly FailoverSummary[],
): readonly FailoverSummary[] {
  const isTold = ({ storageGroup, epoch }: FailoverSummary): boolean =>
    told.some((each) => each.storageGroup === storageGroup && each.epoch === epoch);
  return [...told, ...known.filter((each) => !isTold(each))].slice(0, MAX_TAKEOVERS);
}

/** Points are kept in the order of their last reading, and expire by their number. So no date removes any. */
export function withReading(history: History, atMs: number, reading: Reading): History {
  const grown = (period: Period): readonly HistoryPoint[] => {
    const { stepMs, points } = periods[period];
    const slotMs = Math.floor(atMs / stepMs) * stepMs;
    const before = history[period].find((point) => point.atMs === slotMs);
    const others = history[period].filter((point) => point !== before);
    const values = before === undefined ? reading : joined(before, reading);
    return [...others, { atMs: slotMs, count: (before?.count ?? 0) + 1, values }].slice(-points);
  };
  return { ...history, hour: grown('hour'), day: grown('day'), month: grown('month') };
}

/** For plots: in the order of time, and without points that the clock has not reached. */
export function historyUntil(history: History, nowMs: number): History {
  const past = (period: Period): readonly HistoryPoint[] =>
    history[period].filter(({ atMs }) => atMs <= nowMs).sort((one, other) => one.atMs - other.atMs);
  return { ...history, hour: past('hour'), day: past('day'), month: past('month') };
}

function joined({ values, count }: HistoryPoint, reading: Reading): Reading {
  const entries = Object.entries(measures).map(([name, how]) => {
    const [before, now] = [values[name as Measure], reading[name as Measure]];
    if (before === null || now === null) return [name, before ?? now];
    const mean = (before * count + now) / (count + 1);
    return [name, { mean, most: Math.max(before, now), least: Math.min(before, now) }[how]];
  });
  return Object.fromEntries(entries) as Reading;
}

/** The front ends' counters since their processes started. */
interface Counted {
  readonly messages: number;
  readonly sent: number;
  readonly rejected: number;
  readonly replies: number;
  readonly replySeconds: number;
}

/** Turns overviews into readings. The front ends' counters are compared with those of the previous overview. */
export class OverviewSampler {
  #atMs: number | undefined;
  #counted: ReadonlyMap<string, Counted> = new Map();
  #committed: ReadonlyMap<string, CommitTimeFacts> = new Map();

  read(picture: ClusterOverview): Reading {
    const { atMs } = picture;
    const counted = countedIn(picture);
    const grown = [...counted].flatMap(([host, now]) => {
      const before = this.#counted.get(host);
      return before === undefined ? [] : [increase(before, now)];
    });
    const minutes = (atMs - (this.#atMs ?? atMs)) / MINUTE_MS;
    this.#atMs = atMs;
    this.#counted = counted;
    const replies = sum(grown.map((each) => each.replies));
    const copies = picture.groups.flatMap((group) => group.copies).filter(({ isStandby }) => !isStandby);
    const traffic = picture.hosts.flatMap(({ doors: frontEnds }) =>
      frontEnds.flatMap((frontEnd) => frontEnd.traffic ?? []),
    );
    const perMinute = (name: keyof Counted): number | null =>
      grown.length === 0 || minutes <= 0 ? null : sum(grown.map((each) => each[name])) / minutes;
    return {
      messages: perMinute('messages'),
      sent: perMinute('sent'),
      rejected: perMinute('rejected'),
      replyMs: replies === 0 ? null : (1_000 * sum(grown.map((each) => each.replySeconds))) / replies,
      commitMs: this.#readCommits(picture),
      waiting:
        traffic.length === 0 ? null : sum(traffic.flatMap(({ queues }) => queues.map((queue) => queue.messages))),
      outgoing: extreme(
        (...counts) => sum(counts),
        picture.groups.map((group) => group.outgoingMessages),
      ),
      sessions: traffic.length === 0 ? null : sum(traffic.map(({ sessions }) => sessions)),
      behind: extreme(Math.max, copies.map(lag)),
      freeBytes: extreme(
        Math.min,
        picture.hosts.map((host) => host.freeBytes),
      ),
      freeMemoryBytes: extreme(
        Math.min,
        picture.hosts.map((host) => host.freeMemoryBytes),
      ),
    };
  }

  /** Covers the changes that were timed since the previous overview. */
  #readCommits({ groups }: ClusterOverview): number | null {
    const before = this.#committed;
    this.#committed = new Map(groups.flatMap(({ name, commitTimes }) => (commitTimes ? [[name, commitTimes]] : [])));
    const grown = [...this.#committed].flatMap(([name, now]) => {
      const { count, sumMs } = before.get(name) ?? now;
      // A copy that became active meanwhile has counted from zero.
      return now.count < count ? [now] : [{ count: now.count - count, sumMs: now.sumMs - sumMs }];
    });
    const count = sum(grown.map((each) => each.count));
    return count === 0 ? null : sum(grown.map((each) => each.sumMs)) / count;
  }
}

function countedIn({ hosts }: ClusterOverview): ReadonlyMap<string, Counted> {
  return new Map(
    hosts.flatMap(({ name, doors: frontEnds }) => {
      const traffic = frontEnds.find(({ role }) => role === 'hub')?.traffic;
      if (traffic === undefined || traffic === null) return [];
      const { messages, replyTimes, sent, rejected } = traffic;
      const counted = {
        messages: messages.accepted,
        sent,
        rejected,
        replies: sum(Object.values(messages)),
        replySeconds: replyTimes.sumSeconds,
      };
      return [[name, counted] as const];
    }),
  );
}

/** A restarted process counts from zero. */
function increase(before: Counted, now: Counted): Counted {
  if (
    now.replies < before.replies ||
    now.messages < before.messages ||
    now.sent < before.sent ||
    now.rejected < before.rejected
  )
    return now;
  return {
    messages: now.messages - before.messages,
    sent: now.sent - before.sent,
    rejected: now.rejected - before.rejected,
    replies: now.replies - before.replies,
    replySeconds: now.replySeconds - before.replySeconds,
  };
}

function lag({ copyQueueLength, replayQueueLength }: ClusterOverview['groups'][number]['copies'][number]) {
  return copyQueueLength === null ? null : copyQueueLength + (replayQueueLength ?? 0);
}

function extreme(choose: (...values: number[]) => number, values: readonly (number | null)[]): number | null {
  const known = values.filter((each) => each !== null);
  return known.length === 0 ? null : choose(...known);
}
