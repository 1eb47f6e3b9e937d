/** Repairs the calendar part of a mail like an imported file, because the same programs write both. */
import { isProblem } from '../../base/problem.ts';
import { type CalendarObject, parseCalendarObject } from '../calendar-object.ts';
import { calendarLimits } from '../limits.ts';
import { type Block, readBlocks } from './ics-blocks.ts';
import { completeOverrides, FileZoneTable, isFromOutlook } from './ics-objects.ts';

/** Throws the Problem of `parseCalendarObject` for the text as it is, if no repair helps. */
export function parseMessageObject(text: string): CalendarObject {
  return parseCalendarObject(repairMessage(text), { allowMethod: true });
}

/** Returns the text as it is if it needs no repair, or if none helps. */
export function repairMessage(text: string): string {
  const read = text.length <= calendarLimits.objectBytes ? readMessage(text) : undefined;
  const repaired = read?.zones.print(read.blocks, { header: read.header });
  // Line repair is a heuristic, so a valid message keeps its text unless that text would be misread.
  if (!read || !repaired || (!read.isCompleted && !repaired.isRewritten && isValid(text))) return text;
  if (isValid(repaired.text)) return repaired.text;
  const withOwnZones = read.zones.print(read.blocks, { ...read, prefersOwnZones: true }).text;
  return isValid(withOwnZones) ? withOwnZones : text;
}

function isValid(text: string): boolean {
  try {
    parseCalendarObject(text, { allowMethod: true });
    return true;
  } catch (error) {
    if (isProblem(error)) return false;
    throw error;
  }
}

/** Undefined if a component is incomplete, or if there are several VCALENDARs: no part of a message may be lost. */
function readMessage(text: string) {
  const zones = new FileZoneTable();
  const [header, blocks]: [string[], Block[]] = [[], []];
  for (const event of readBlocks(text)) {
    if (event.kind === 'progress') continue;
    if (event.kind === 'header') {
      zones.addHeader(event);
      if (/^(VERSION|PRODID|METHOD)[;:]/i.test(event.line)) header.push(event.line.trimEnd());
    } else if (event.block.name === 'vtimezone') zones.add(event.block);
    else if (event.block.fault !== undefined || event.block.calendar !== 1) return undefined;
    else if (!event.block.name.startsWith('x-')) blocks.push(event.block);
  }
  if (blocks.length > calendarLimits.components || !/^END:VCALENDAR/im.test(text)) return undefined;
  blocks.sort((one, other) => Number(one.keys.has('recurrence-id')) - Number(other.keys.has('recurrence-id')));
  return { zones, header, blocks, isCompleted: header.some(isFromOutlook) && completeOverrides(blocks) };
}
