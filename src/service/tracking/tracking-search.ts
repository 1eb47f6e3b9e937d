/**
 * Searches the tracking logs on a host. An index would cost every delivery, and searches are rare, so the files are
 * scanned. Parsing each line would take several seconds for a million: a regular expression on the raw bytes finds the
 * lines that may match, and only these are parsed and compared exactly.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventWithin } from '../../admin/hosting/confined-tracking.ts';
import { type Condition, conditionsOf, withAddress } from '../../admin/mailflow/tracking-conditions.ts';
import type { FoundEvent, FoundEvents, LoggedEvent, TrackingQuery } from '../../admin/mailflow/tracking-methods.ts';
import { isMissing } from '../../base/problem.ts';
import { domainsAt } from '../../mail/domains.ts';
import { acceptedMsOf } from '../../mail/transit/tracking.ts';
import { trackingFiles, trackingLimits } from './tracking-files.ts';

/** The offset of the time in a line, after `{"atMs":`. */
const TIME_AT = 8;

export interface SearchedLog {
  readonly folder: string;
  /** The host that has recorded the events. */
  readonly host: string;
}

/** The newest `limit` events that match, newest first. */
export async function searchTracking(logs: readonly SearchedLog[], query: TrackingQuery): Promise<FoundEvents> {
  const { startMs = 0, endMs = Number.POSITIVE_INFINITY, limit } = query;
  const conditions = conditionsWithin(query);
  let found: readonly FoundEvent[] = [];
  const listed = logs.map(async (log) => (await trackingFiles(log.folder)).map((file) => ({ ...file, ...log })));
  for (const file of (await Promise.all(listed)).flat().sort((one, other) => other.lastMs - one.lastMs)) {
    const oldestMs = found[limit]?.atMs ?? startMs;
    if (file.lastMs < oldestMs || file.firstMs > endMs) continue;
    const events = eventsIn(textOf(join(file.folder, file.name)), conditions, oldestMs, endMs)
      .take(limit + 1)
      .map(({ event, start }) => ({ ...event, host: file.host, place: `${file.name} ${start}` }));
    found = [...found, ...events].sort((one, other) => other.atMs - one.atMs).slice(0, limit + 1);
  }
  let leftBytes = trackingLimits.answerBytes;
  const events = found.slice(0, limit).filter((event) => {
    leftBytes -= JSON.stringify(event).length;
    return leftBytes >= 0;
  });
  return { events, isCut: events.length < found.length };
}

/** Decodes each byte as one character. The file may have been pruned meanwhile. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    if (isMissing(error)) return '';
    throw error;
  }
}

/** Newest first. */
function* eventsIn(text: string, conditions: readonly Condition[], oldestMs: number, newestMs: number) {
  const [first, ...others] = conditions;
  const patterns = others.map(({ pattern }) => new RegExp(pattern));
  for (const start of linesWith(text, first?.pattern ?? '"atMs"').reverse()) {
    const atMs = Number.parseInt(text.slice(start + TIME_AT, start + 3 * TIME_AT), 10);
    if (atMs < oldestMs) return;
    const line = text.slice(start, text.indexOf('\n', start));
    if (atMs > newestMs || !patterns.every((each) => each.test(line))) continue;
    const event = parsed(line);
    if (event !== undefined && conditions.every(({ passes }) => passes(event))) yield { event, start };
  }
}

/**
 * The start offsets of the matching lines. An unterminated last line is skipped: it is still being written, or was cut
 * off by a crash.
 */
function linesWith(text: string, source: string): number[] {
  const pattern = new RegExp(source, 'g');
  const starts: number[] = [];
  while (pattern.test(text)) {
    const end = text.indexOf('\n', pattern.lastIndex);
    if (end === -1) break;
    starts.push(text.lastIndexOf('\n', pattern.lastIndex - 1) + 1);
    pattern.lastIndex = end;
  }
  return starts;
}

/** Undefined if the line is not an event, as can happen after a power loss. */
function parsed(line: string): LoggedEvent | undefined {
  try {
    return JSON.parse(Buffer.from(line, 'latin1').toString()) as LoggedEvent;
  } catch {
    return undefined;
  }
}

/** Restricts a search to its domains. Otherwise it would reveal that an outside address received the same message. */
function conditionsWithin(query: TrackingQuery): readonly Condition[] {
  const { domains, addedMs, ids } = query;
  const conditions = conditionsOf(query);
  if (domains === undefined || ids !== undefined) return conditions;
  const { pattern } = withAddress(
    '',
    domains.map((domain) => `@${domain}`),
    () => [],
  );
  const passes = (event: LoggedEvent): boolean => {
    const seen = eventWithin(domainsAt(domains, addedMs, acceptedMsOf(event.id)), event);
    return seen !== undefined && conditions.every((condition) => condition.passes(seen));
  };
  return [...conditions.map((condition) => ({ ...condition, passes: () => true })), { pattern, passes }];
}
