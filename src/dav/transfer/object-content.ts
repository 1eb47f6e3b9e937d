/** Compares an imported object with the one that the collection already has. */
import { boundaryOf, unfoldedLines } from '../../calendar/content-lines.ts';

/** Omits what export and import change: folding, order, time stamps, an empty N and time zone definitions. */
export function contentOf(text: string): string {
  const isContent = (line: string): boolean => !/^(?:DTSTAMP|REV|PRODID)[;:]|^N:;*$|^\s*$/i.test(line);
  const components = componentsOf(text).map((lines) => lines.filter(isContent).sort().join('\n'));
  return JSON.stringify(components.sort());
}

/**
 * Whether `one` is known to be an earlier version than `other`. The first property that both have with different values
 * decides. DTSTAMP comes last, because some programs set it to the time of the export.
 */
export function isOlder(one: string, other: string): boolean {
  const [own = [], others = []] = [one, other].map((text) => versionOf(componentsOf(text).flat()));
  const differences = own.map((value, at) => value - (others[at] ?? Number.NaN));
  return (differences.find((each) => Number.isFinite(each) && each !== 0) ?? 0) < 0;
}

/** A missing time is -Infinity. Times become numbers such as 20270104090000. */
function versionOf(lines: readonly string[]): number[] {
  const digitsOf = (pattern: RegExp) => lines.flatMap((line) => pattern.exec(line)?.[1]?.replace(/\D/g, '') ?? []);
  const times = [/^LAST-MODIFIED(?:;[^:]*)?:(.+)/i, /^(?:DTSTAMP|REV)(?:;[^:]*)?:(.+)/i].map((pattern) =>
    digitsOf(pattern).reduce((most, digits) => Math.max(most, Number(digits.slice(0, 14).padEnd(14, '0'))), -Infinity),
  );
  return [digitsOf(/^SEQUENCE:(\d+)/i).reduce((most, digits) => Math.max(most, Number(digits)), 0), ...times];
}

/** The lines of each event, task, journal entry or card. */
function componentsOf(text: string): string[][] {
  const components: string[][] = [];
  let lines: string[] | undefined;
  for (const { text: line } of unfoldedLines(text)) {
    const boundary = boundaryOf(line);
    if (boundary === undefined || !/^v(?:event|todo|journal|card)$/.test(boundary.name)) lines?.push(line);
    else if (boundary.isBegin) {
      lines = [];
      components.push(lines);
    } else lines = undefined;
  }
  return components;
}
