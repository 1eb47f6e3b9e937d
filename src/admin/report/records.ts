/**
 * The records from which the monthly report is built, and the request by which hosts exchange them. Records with the
 * same key describe the same thing, and the one of the highest rank is kept. So they can arrive in any order and any
 * number of times, and nothing counts twice. They name no user.
 */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { sum } from '../../base/sum.ts';
import { commandHosts } from '../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, text } from '../../base/wire/schemas.ts';
import { MAX_PAST_FAILOVERS } from '../../cluster/limits.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { monthOf } from './months.ts';

/** Beyond this the oldest records are dropped. Two nodes write about ten a month. */
export const MAX_RECORDS = 5_000;

const volumeNames = ['received', 'receivedBytes', 'submitted', 'submittedBytes', 'sent', 'rejected'] as const;
const spamNames = ['clean', 'junk', 'quarantined', 'discarded', 'refused', 'unjudged', 'viruses'] as const;
export const countNames = [...volumeNames, ...spamNames];
export type MailCounts = Readonly<Record<(typeof countNames)[number], number>>;

const name = text(1_000);
/** Up to the largest time that a Date can hold. */
const time = v.pipe(count, v.maxValue(8.64e15));

const recordSchema = v.variant('kind', [
  /** From then on every hub counts. */
  v.object({ kind: v.literal('start'), atMs: time }),
  /** What one hub process counted in one month. Unless it is closed, there may have been more after `untilMs`. */
  v.object({
    kind: v.literal('mail'),
    atMs: time,
    host: name,
    untilMs: time,
    isClosed: v.boolean(),
    counts: v.object(v.entriesFromList(countNames, count)),
  }),
  /** `followsGap`: it was the oldest that the register had room for, so the one before it may be unrecorded. */
  v.object({
    kind: v.literal('failover'),
    atMs: time,
    storageGroup: name,
    epoch: count,
    from: v.nullable(name),
    to: name,
    isPlanned: v.boolean(),
    isLossy: v.boolean(),
    unservedMs: v.nullable(count),
    followsGap: v.boolean(),
  }),
  /** A month's first measurement of a storage group's mailboxes, or of the free space of a copy's disk. */
  v.object({ kind: v.picklist(['size', 'free']), atMs: time, subject: name, bytes: count }),
  /** A month's last passed or failed drill of a storage group's archive, or Test-Failover of a server. */
  v.object({ kind: v.picklist(['archive', 'test']), atMs: time, subject: name, hasPassed: v.boolean() }),
]);

export const recordsSchema = list(recordSchema, MAX_RECORDS);
export type ReportRecord = Checked<typeof recordSchema>;
export type RecordOf<Kind> = ReportRecord & { readonly kind: Kind };

/** The host keeps `records`. With `wantsAll` it responds with all that it has. */
export const exchangeRecords = defineMethod('exchange-report-records', {
  callers: commandHosts,
  timeoutMs: 10_000,
  level: neededLevel.monthlyReport,
  request: v.object({ records: recordsSchema, wantsAll: v.boolean() }),
  response: recordsSchema,
});

function keyAndRank(record: ReportRecord): readonly [key: string, rank: number] {
  const { kind, atMs } = record;
  switch (kind) {
    case 'start':
      return [kind, -atMs];
    case 'mail':
      return [`${kind} ${atMs} ${record.host}`, sum(Object.values(record.counts)) + Number(record.isClosed)];
    case 'failover': {
      const rank = 2 * Number(record.unservedMs !== null) + Number(!record.followsGap);
      return [`${kind} ${atMs} ${record.epoch} ${record.storageGroup}`, rank];
    }
    case 'size':
    case 'free':
      return [`${kind} ${monthOf(atMs)} ${record.subject}`, -atMs];
    case 'archive':
    case 'test':
      return [`${kind} ${monthOf(atMs)} ${record.hasPassed} ${record.subject}`, atMs];
  }
}

/** The oldest first. Records expire by their number, so a wrong clock removes none. */
export function mergeRecords(records: readonly ReportRecord[], most = MAX_RECORDS): readonly ReportRecord[] {
  const best = new Map<string, { record: ReportRecord; rank: number }>();
  for (const record of records) {
    const [key, rank] = keyAndRank(record);
    if (rank > (best.get(key)?.rank ?? Number.NEGATIVE_INFINITY)) best.set(key, { record, rank });
  }
  return Array.from(best.values(), ({ record }) => record)
    .sort((one, other) => one.atMs - other.atMs)
    .slice(-most);
}

export function ofKind<Kind extends ReportRecord['kind']>(records: readonly ReportRecord[], kind: Kind) {
  return records.filter((record): record is RecordOf<Kind> => record.kind === kind);
}

/** Since when the merged records have everything. Infinite if recording has not begun. */
export function recordedSinceMs(records: readonly ReportRecord[]): number {
  const first = records.length < MAX_RECORDS ? ofKind(records, 'start')[0] : records[0];
  return first?.atMs ?? Number.POSITIVE_INFINITY;
}

/** The register has only the last few failovers and tests. */
export function recordsInRegister({ takeOvers = [], failoverTests = [] }: RegisterDocument): readonly ReportRecord[] {
  const failovers = takeOvers.map((each, index): ReportRecord => {
    const { atMs, storageGroup, epoch, from, to, unservedMs = null } = each;
    const [isPlanned, isLossy] = [each.how === 'move', each.missingGenerations !== undefined];
    const followsGap = index === 0 && takeOvers.length === MAX_PAST_FAILOVERS;
    return { kind: 'failover', atMs, storageGroup, epoch, from, to, isPlanned, isLossy, unservedMs, followsGap };
  });
  const tests = failoverTests.map(({ atMs, server: subject, events, failure }): ReportRecord => {
    const hasPassed = failure === undefined && events.every(({ lost, doubled }) => lost + doubled === 0);
    return { kind: 'test', atMs, subject, hasPassed };
  });
  return [...failovers, ...tests];
}
