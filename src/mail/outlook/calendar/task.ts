/** An Outlook task as a VTODO (MS-OXOTASK 2.2.2). */
import { HOUR_MS } from '../../../base/units.ts';
import { type Conversion, type OutlookItem, subjectOf } from '../item.ts';
import {
  categoriesLine,
  classLine,
  dayOfMidnight,
  derivedUid,
  listedNames,
  plainTextOf,
  unlessDamaged,
} from '../objects/common-fields.ts';
import { component, dateText, dateTimeText, line, textLine, utcLine } from '../objects/content-lines.ts';
import { objectLimits as limits } from '../objects/limits.ts';
import type { Properties, PropertyKey } from '../properties.ts';
import { alarmOf, calendarText, fileSpaceIn, priorityLine, stampLine } from './event.ts';
import { fileLines } from './files.ts';
import { keys, taskKeys } from './keys.ts';
import { readTaskPattern } from './pattern.ts';
import { firstOccurrenceDay, ruleLine } from './rule.ts';

const [IN_PROGRESS, COMPLETE] = [1, 2];
const ASSIGNED_TO_ANOTHER = 1;

export function taskText(item: OutlookItem, conversion: Conversion): string {
  const { properties } = item;
  const [title, dueMs] = [subjectOf(properties), dayOf(properties, taskKeys.due)];
  const isComplete = properties.flag(taskKeys.isComplete) || properties.number(taskKeys.status) === COMPLETE;
  const description = textLine(
    'DESCRIPTION',
    plainTextOf(item, conversion, limits.textCharacters),
    limits.textCharacters,
  );
  const reminderMs = properties.flag(keys.hasReminder) ? properties.timeMs(keys.reminderTime) : undefined;
  if (properties.number(taskKeys.ownership) === ASSIGNED_TO_ANOTHER)
    conversion.remark(`its assignment to ${listedNames([properties.text(taskKeys.owner) ?? ''])} is left out`);
  const lines = [
    // Outlook leaves a copy behind for each completed date of a series.
    line(
      'UID',
      derivedUid(properties, () => [subjectOf(properties), dueMs]),
    ),
    stampLine(properties),
    textLine('SUMMARY', title),
    description,
    ...dateLines(properties, isComplete, conversion),
    ...progressLines(properties, isComplete),
    classLine(properties),
    priorityLine(properties),
    categoriesLine(properties),
  ];
  const budget = { bytes: fileSpaceIn(limits.calendarBytes - Buffer.byteLength(lines.join(''))) };
  const alarm =
    reminderMs === undefined ? '' : alarmOf(line('TRIGGER', `${dateTimeText(reminderMs)}Z`, { VALUE: 'DATE-TIME' }));
  return calendarText(undefined, [component('VTODO', [...lines, ...fileLines(item, budget, conversion), alarm])]);
}

function dayOf(properties: Properties, key: PropertyKey): number | undefined {
  const ms = properties.timeMs(key);
  return ms === undefined ? undefined : dayOfMidnight(ms);
}

function dateLines(properties: Properties, isComplete: boolean, conversion: Conversion): string[] {
  const [statedMs, dueMs] = [dayOf(properties, taskKeys.start), dayOf(properties, taskKeys.due)];
  const startMs = statedMs !== undefined && statedMs > (dueMs ?? statedMs) ? undefined : statedMs;
  const series = isComplete ? undefined : seriesOf(properties, [startMs, dueMs], conversion);
  const dateLine = (name: string, ms: number | undefined) =>
    ms === undefined ? '' : line(name, dateText(ms), { VALUE: 'DATE' });
  return [dateLine('DTSTART', series?.firstDayMs ?? startMs), dateLine('DUE', dueMs), series?.rule ?? ''];
}

/** The task's dates are those of its current occurrence. The rule continues from the one that fits the pattern. */
function seriesOf(properties: Properties, daysMs: readonly (number | undefined)[], conversion: Conversion) {
  const bytes = properties.bytes(taskKeys.pattern);
  if (!bytes?.length || !properties.flag(taskKeys.recurs) || properties.flag(taskKeys.isLastOccurrence))
    return undefined;
  const pattern = unlessDamaged(conversion, 'its repetition', () => readTaskPattern(bytes));
  const leaveOut = (reason: string): undefined => {
    conversion.remark(`its repetition is left out, because ${reason}`);
  };
  if (pattern === undefined) return undefined;
  if (pattern.isSliding) return leaveOut('its next date depends on the day of completion');
  if (!pattern.isGregorian) return leaveOut('it follows a calendar other than the Gregorian');
  const firstDayMs = daysMs.find((ms) => ms !== undefined && firstOccurrenceDay(pattern, ms) === ms);
  if (firstDayMs === undefined) return leaveOut('its dates do not fit the pattern');
  const end =
    pattern.lastDayMs === undefined ? undefined : `UNTIL=${dateText(Math.max(pattern.lastDayMs, firstDayMs))}`;
  return { firstDayMs, rule: ruleLine(pattern, firstDayMs, end) };
}

function progressLines(properties: Properties, isComplete: boolean): string[] {
  const percent = isComplete ? 100 : Math.round(100 * (properties.number(taskKeys.progress) ?? 0));
  const isBegun = properties.number(taskKeys.status) === IN_PROGRESS || percent > 0;
  const completedMs = isComplete ? dayOf(properties, taskKeys.completed) : undefined;
  return [
    line('STATUS', isComplete ? 'COMPLETED' : isBegun ? 'IN-PROCESS' : 'NEEDS-ACTION'),
    percent > 0 && percent <= 100 ? line('PERCENT-COMPLETE', percent) : '',
    // Outlook has only the day, and noon in UTC is on that day almost everywhere.
    completedMs === undefined ? '' : utcLine('COMPLETED', completedMs + 12 * HOUR_MS),
  ];
}
