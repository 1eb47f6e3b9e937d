/** The parameters that the searches of logs, queues and mailboxes share. */

import { present } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { adminLimits } from '../limits.ts';
import { parseDay, parseDuration, parseTime } from './quantities.ts';
import { lineOfText, resultSize, TIME_FORMAT } from './schemas.ts';

/** A bare day means its start or end in UTC. A duration counts back from now. */
function timeOf(text: string, side: 'start' | 'end', nowMs: number): number | undefined {
  const dayMs = parseDay(text);
  if (dayMs !== undefined) return side === 'start' ? dayMs : dayMs + DAY_MS - 1;
  const agoMs = /[a-z]$/i.test(text) ? parseDuration(text, DAY_MS) : undefined;
  return agoMs === undefined ? parseTime(text) : nowMs - agoMs;
}

export function periodBound(description: string) {
  const forms = "a time with its zone such as '2026-12-24 18:00+01:00', a day in UTC, or a time ago such as 2h or 7d";
  return lineOfText(40)
    .refine((text) => timeOf(text, 'start', 0) !== undefined, `${forms} is expected`)
    .meta({ format: TIME_FORMAT })
    .describe(`${description}: ${forms}.`)
    .optional();
}

/** Problem('ParameterInvalid') */
export function periodOf(start: string | undefined, end: string | undefined): { startMs?: number; endMs?: number } {
  const read = (text: string, side: 'start' | 'end') => present(timeOf(text, side, Date.now()), 'It was validated');
  const period = {
    ...(start !== undefined && { startMs: read(start, 'start') }),
    ...(end !== undefined && { endMs: read(end, 'end') }),
  };
  if ((period.startMs ?? -Infinity) <= (period.endMs ?? Infinity)) return period;
  throw new Problem('ParameterInvalid', 'Cannot search: the period ends before it starts. Swap the two times.');
}

/** For mail/search/sender-filter.ts. A name or a wildcard is refused, because it would silently match nothing. */
export function senderOrDomain(description: string) {
  return lineOfText(adminLimits.addressCharacters)
    .refine(
      (text) => /^(?:[^\s@<>,;*]*@|(?=.*\.))[^\s@<>,;*]+$/.test(text),
      'one address or domain is expected, such as anna@example.org or example.org',
    )
    .describe(description)
    .optional();
}

export const logResultSize = resultSize(
  'The maximum number of entries. The newest are shown.',
  adminLimits.maxLogEntries,
);

export function olderNotShown(limit: number): string {
  return `Not shown: older entries, because the list is cut at ${limit}. Narrow the search, or raise -ResultSize.`;
}
