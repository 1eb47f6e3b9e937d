/**
 * Typed access to the arrays behind ical.js's components (jCal, RFC 7265). Reading them directly avoids its Time and
 * Timezone classes, which are slow and treat a TZID without VTIMEZONE as floating.
 */
import type ICAL from 'ical.js';
import { Problem } from '../base/problem.ts';

export type Parameters = Record<string, string | string[]>;
export type JcalProperty = [name: string, parameters: Parameters, type: string, ...values: unknown[]];
export type Jcal = [name: string, properties: JcalProperty[], components: Jcal[]];

/** An ATTENDEE line that many objects share, so it must not be changed. */
export interface PackedLine {
  readonly property: JcalProperty;
  readonly address: string;
  /** Folded, with its CRLF. */
  readonly text: string;
  /** The line as other parties get it, if that differs. */
  readonly shown?: PackedLine | undefined;
}

/** Consecutive ATTENDEE lines that one property stands for (scheduling/packed-attendees.ts). */
export class PackedLines {
  readonly lines: readonly PackedLine[];
  readonly text: string;

  constructor(lines: readonly PackedLine[], text = lines.map((line) => line.text).join('')) {
    this.lines = lines;
    this.text = text;
  }

  asProperty(): JcalProperty {
    return ['attendee', {}, 'cal-address', '', this];
  }

  /** The same lines in their order, with a property of its own for each one that is wanted. */
  unpack(isWanted: (address: string) => boolean): JcalProperty[] {
    const pieces: JcalProperty[] = [];
    let [first, start, at, end] = [0, 0, 0, 0];
    const rest = () =>
      at > first ? [new PackedLines(this.lines.slice(first, at), this.text.slice(start, end)).asProperty()] : [];
    for (const { address, property, text } of this.lines) {
      if (isWanted(address)) {
        pieces.push(...rest(), deepCopy(property));
        [first, start] = [at + 1, end + text.length];
      }
      at += 1;
      end += text.length;
    }
    return first === 0 ? [this.asProperty()] : [...pieces, ...rest()];
  }

  toJSON(): string {
    return this.text;
  }
}

export function packedIn(property: JcalProperty): PackedLines | undefined {
  return property[4] instanceof PackedLines ? property[4] : undefined;
}

/** Packed lines are not copied. */
export function deepCopy<T>(value: T): T {
  if (Array.isArray(value)) return value.map(deepCopy) as T;
  if (typeof value !== 'object' || value === null || value instanceof PackedLines) return value;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, deepCopy(each)])) as T;
}

export function jcalOf(component: ICAL.Component): Jcal {
  return component.jCal as Jcal;
}

export function propertyOf(component: Jcal, name: string): JcalProperty | undefined {
  return component[1].find((property) => property[0] === name);
}

export function propertiesOf(component: Jcal, name: string): JcalProperty[] {
  return component[1].filter((property) => property[0] === name);
}

export function textOf(component: Jcal, name: string): string | undefined {
  const property = propertyOf(component, name);
  return property && String(property[3]);
}

/** The property of each text that a user writes, and those in which some clients repeat its value. */
export const TEXT_FIELDS = {
  title: ['summary'],
  location: ['location', 'geo', 'x-apple-structured-location'],
  notes: ['description', 'x-alt-desc'],
} as const;

/** An enumerated value such as STATUS, in upper case. */
export function keywordOf(component: Jcal, name: string): string | undefined {
  return textOf(component, name)?.trim().toUpperCase();
}

export function parameterOf(property: JcalProperty | undefined, name: string): string | undefined {
  return property && Object.hasOwn(property[1], name) ? String(property[1][name]) : undefined;
}

/** `code` is the CalDAV precondition (RFC 4791 5.3.2.1). */
export function refusal(state: string, code = 'valid-calendar-data'): Problem {
  return new Problem(code, `Cannot accept the calendar data: ${state}. Correct it and try again.`);
}
