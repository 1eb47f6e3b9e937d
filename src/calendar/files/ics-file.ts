/** Whole calendars as .ics files: import cuts one into objects, and export joins objects into one. */
import { hash } from 'node:crypto';
import { isProblem, Problem } from '../../base/problem.ts';
import { type ComponentType, parseCalendarObject } from '../calendar-object.ts';
import {
  boundaryOf,
  CALENDAR_HEADER,
  foldLine,
  parseProperty,
  printProperties,
  propertyLine,
  unfoldedLines,
} from '../content-lines.ts';
import { type JcalProperty, parameterOf } from '../jcal.ts';
import { calendarLimits } from '../limits.ts';
import { withOwnAlarms } from '../user-alarms.ts';
import { ianaNameOf } from '../zones.ts';
import { type Block, readBlocks } from './ics-blocks.ts';
import { completeOverrides, FileZoneTable, isFromOutlook, valueIn } from './ics-objects.ts';

export interface CalendarDetails {
  readonly name?: string | undefined;
  /** As #RRGGBB. */
  readonly colour?: string | undefined;
  /** Outlook marks its main calendar, which it names after the owner. */
  readonly isPrimary?: boolean;
}

export type ImportItem =
  /** Yielded once, before the first object. */
  | ({ kind: 'calendar' } & CalendarDetails)
  | { kind: 'object'; uid: string; componentType: ComponentType; text: string; line: number; summary: string }
  /** A warning describes a part that is left out of an object, or a time that may be misread. */
  | { kind: 'skipped' | 'warning'; line: number; summary: string; reason: string }
  /** Ends a step, so that the caller can let other work run. */
  | { kind: 'progress' };

const keyOf = (block: Block, name: string): string => valueIn(block.keys.get(name));
const summaryOf = (block: Block): string => keyOf(block, 'summary').slice(0, calendarLimits.nameCharacters);

function skipped(block: Block, reason: string, kind: 'skipped' | 'warning' = 'skipped'): ImportItem {
  return { kind, line: block.line, summary: summaryOf(block), reason };
}

/** Exporters stamp each file with the time of the export, which must not change the UID. */
function withDerivedUid(block: Block): Block {
  const own = block.keys.get('uid');
  const lines = block.lines.filter((line) => line !== own);
  const content = [block.name, own, ...lines.filter((line) => !/^DTSTAMP[;:]/i.test(line))].join('\n');
  const uid = `UID:import-${hash('sha256', content).slice(0, 40)}`;
  return { ...block, lines: [uid, ...lines], keys: new Map(block.keys).set('uid', uid) };
}

/** The UID that the first event or task of `text` gets if another one in its file has the same. */
export function uidOfCopy(text: string): string {
  for (const event of readBlocks(text))
    if (event.kind === 'block' && event.block.name !== 'vtimezone') return keyOf(withDerivedUid(event.block), 'uid');
  return '';
}

/** What tells two events apart. The copies of one meeting may differ in more, and must not book its room twice. */
function essenceOf(block: Block): string {
  const isMeeting = block.lines.some((line) => /^ORGANIZER[;:]/i.test(line));
  const details = isMeeting
    ? []
    : block.lines.filter((line) => /^(DTEND|DUE|RRULE|LOCATION|DESCRIPTION)[;:]/i.test(line));
  return JSON.stringify([keyOf(block, 'dtstart'), keyOf(block, 'summary'), details.sort()]);
}

/** The file's components by UID and RECURRENCE-ID, and its zones. */
class Contents {
  readonly objects = new Map<string, Map<string, Block>>();
  readonly zones = new FileZoneTable();

  /** Returns the block that this one makes redundant, which may be itself. */
  add(given: Block): Block | undefined {
    const block = keyOf(given, 'uid').trim() === '' ? withDerivedUid(given) : given;
    const [uid, id] = [keyOf(block, 'uid'), block.keys.get('recurrence-id') ?? ''];
    const parts = this.objects.get(uid) ?? new Map<string, Block>();
    this.objects.set(uid, parts);
    const rival = parts.get(id);
    const lead = rival ? Number(keyOf(block, 'sequence')) - Number(keyOf(rival, 'sequence')) : 1;
    if (lead > 0) parts.set(id, block);
    if (rival === undefined || lead > 0) return rival;
    // Some exporters give all their events one UID, and a copy of an event can keep it.
    const isSame = essenceOf(block) === essenceOf(rival);
    return lead === 0 && id === '' && !isSame ? this.add(withDerivedUid(block)) : block;
  }
}

/** The line numbers in an error refer to the assembled object and would mislead, so they are left out. */
function reasonOf({ message }: Problem): string {
  const state = /^Cannot [^:]*: (.*)\. [^.]*\.$/s.exec(message)?.[1] ?? message;
  return state.replace(/line \d+/, 'a line');
}

/** The object and the warnings about its times, or why it is skipped. */
function assemble(
  contents: Contents,
  blocks: readonly Block[],
  lead: Block,
  prefersOwnZones = false,
): [ImportItem, ...ImportItem[]] {
  const { text, doubts } = contents.zones.print(blocks, { prefersOwnZones });
  try {
    const { uid, componentType } = parseCalendarObject(text);
    const warnings = doubts.map((doubt) => skipped(lead, doubt, 'warning'));
    return [{ kind: 'object', uid, componentType, text, line: lead.line, summary: summaryOf(lead) }, ...warnings];
  } catch (error) {
    if (!isProblem(error)) throw error;
    // A broken VTIMEZONE must not spoil the events in a zone that we know.
    const mayBeZone = !prefersOwnZones && text.includes('BEGIN:VTIMEZONE');
    return mayBeZone ? assemble(contents, blocks, lead, true) : [skipped(lead, reasonOf(error))];
  }
}

/** If the complete object is invalid, the components that are valid on their own are tried again. */
function* importObject(contents: Contents, parts: Map<string, Block>): Generator<ImportItem> {
  const blocks = [...new Set([parts.get('') ?? [], ...parts.values()].flat())];
  const [lead] = blocks;
  if (lead === undefined) return;
  const characters = blocks.reduce((sum, block) => sum + block.characters, 0);
  if (characters > calendarLimits.objectBytes || blocks.length > calendarLimits.components)
    return yield skipped(lead, 'the series and its changed occurrences are too large');
  const whole = assemble(contents, blocks, lead);
  if (whole[0].kind === 'object' || blocks.length === 1) return yield* whole;
  const valid: Block[] = [];
  for (const block of blocks) {
    const item = block.name === lead.name ? assemble(contents, [block], block)[0] : skipped(block, 'its UID is taken');
    if (item.kind === 'object') valid.push(block);
    yield item.kind === 'object' ? { kind: 'progress' } : item;
  }
  if (valid[0] !== undefined) yield* assemble(contents, valid, valid[0]);
}

function readDetails(line: string): CalendarDetails {
  if (/^X-PRIMARY-CALENDAR:TRUE/i.test(line)) return { isPrimary: true };
  const isName = /^(X-WR-CALNAME|NAME)[;:]/i.test(line);
  if (!isName && !/^(X-APPLE-CALENDAR-|X-OUTLOOK-)?COLOR[;:]/i.test(line)) return {};
  const value = valueIn(line).trim();
  const name = value.replace(/\\(.)/g, (_, escaped: string) => (/n/i.test(escaped) ? ' ' : escaped));
  if (isName) return name === '' ? {} : { name: name.slice(0, calendarLimits.nameCharacters).toWellFormed() };
  return /^#[\da-f]{6}([\da-f]{2})?$/i.test(value) ? { colour: value.slice(0, 7).toUpperCase() } : {};
}

function* collect(contents: Contents, block: Block): Generator<ImportItem> {
  if (block.name === 'vtimezone') return contents.zones.add(block);
  if (!/^v(event|todo|journal)$/.test(block.name))
    return yield skipped(block, `a calendar cannot hold a ${block.name.toUpperCase()}`);
  if (block.fault !== undefined) return yield skipped(block, block.fault);
  if (block.hasLostLine) yield skipped(block, 'a damaged X- property is left out', 'warning');
  const redundant = contents.add(block);
  if (redundant !== undefined) yield skipped(redundant, 'the file has it twice, or has a newer version of it');
}

/** Each step is short. Throws a Problem before the first object if the file is too large or is not iCalendar. */
export function* splitCalendarFile(text: string): Generator<ImportItem> {
  const refuse = (code: string, state: string) => new Problem(code, `Cannot import the file: ${state}.`);
  const tooLarge = () => refuse('max-resource-size', 'it is too large. Export the calendar in parts');
  if (text.length > calendarLimits.fileCharacters) throw tooLarge();
  const contents = new Contents();
  let details: CalendarDetails = {};
  let [count, isOutlook] = [0, false];
  for (const event of readBlocks(text)) {
    if (event.kind === 'progress') yield event;
    else if (event.kind === 'block') {
      if (++count > calendarLimits.fileComponents) throw tooLarge();
      yield* collect(contents, event.block);
    } else if (/^VERSION:1\.0/i.test(event.line))
      throw refuse('valid-calendar-data', 'it is vCalendar 1.0. Export the calendar as iCalendar (.ics)');
    else {
      isOutlook ||= isFromOutlook(event.line);
      contents.zones.addHeader(event);
      details = { ...readDetails(event.line), ...details };
    }
  }
  if (count === 0 && !/BEGIN:VCALENDAR/i.test(text))
    throw refuse('valid-calendar-data', 'it has no VCALENDAR. Export the calendar as iCalendar (.ics)');
  yield { kind: 'calendar', ...details };
  for (const parts of contents.objects.values()) {
    if (isOutlook) completeOverrides([...parts.values()]);
    yield* importObject(contents, parts);
  }
}

/** The unfolded lines of each component in a stored object. */
function componentLines(text: string): string[][] {
  const components: string[][] = [];
  let depth = 0;
  for (const { text: line } of unfoldedLines(text)) {
    const boundary = boundaryOf(line);
    if (boundary?.isBegin && ++depth === 2) components.push([]);
    if (depth > 1 && line.trim() !== '') components.at(-1)?.push(line);
    if (boundary?.isBegin === false) depth--;
  }
  return components;
}

const isZone = (lines: readonly string[]): boolean => boundaryOf(lines[0] ?? '')?.name === 'vtimezone';

function withRenamedZone(line: string, names: ReadonlyMap<string, string>): string {
  const property = names.size > 0 && /^(TZID[;:]|[^:]*;TZID=)/i.test(line) ? parseProperty(line) : undefined;
  if (property === undefined) return line;
  const [name, parameters, type, ...values] = property;
  const tzid = names.get(name === 'tzid' ? String(values[0]) : (parameterOf(property, 'tzid') ?? ''));
  if (tzid === undefined) return line;
  return propertyLine(name === 'tzid' ? [name, {}, 'text', tzid] : [name, { ...parameters, tzid }, type, ...values]);
}

/** Writes each VTIMEZONE once. Different zones with one name, such as "Customized Time Zone", are told apart. */
class Exporter {
  readonly #firstDigests = new Map<string, string>();
  readonly #written = new Set<string>();

  print(text: string): string {
    const names = new Map<string, string>();
    const kept = componentLines(text).filter((lines) => !isZone(lines) || this.#isNew(lines, names));
    return kept.flatMap((lines) => lines.map((line) => foldLine(withRenamedZone(line, names)))).join('');
  }

  #isNew(zone: readonly string[], names: Map<string, string>): boolean {
    const tzid = valueIn(zone.find((line) => /^TZID[;:]/i.test(line)));
    const digest = ianaNameOf(tzid) ?? hash('sha256', zone.join('\n')).slice(0, 8);
    if (!this.#firstDigests.has(tzid)) this.#firstDigests.set(tzid, digest);
    if (this.#firstDigests.get(tzid) !== digest) names.set(tzid, `${tzid} ${digest}`);
    const name = names.get(tzid) ?? tzid;
    const isNew = !this.#written.has(name);
    this.#written.add(name);
    return isNew;
  }
}

/** Yields the file in pieces: a header, one piece for each stored object, and the end. */
export async function* joinCalendar(
  objects: AsyncIterable<string> | Iterable<string>,
  { name, colour }: CalendarDetails = {},
  furtherHeader: readonly JcalProperty[] = [],
): AsyncGenerator<string> {
  const header = [...CALENDAR_HEADER, ...furtherHeader];
  if (name) header.push(['x-wr-calname', {}, 'unknown', name.replace(/[\\;,]/g, '\\$&').replaceAll('\n', '\\n')]);
  if (colour) header.push(['x-apple-calendar-color', {}, 'unknown', colour]);
  yield `BEGIN:VCALENDAR\r\n${printProperties(header)}`;
  const exporter = new Exporter();
  for await (const text of objects) yield exporter.print(withOwnAlarms(text, undefined));
  yield 'END:VCALENDAR\r\n';
}
