/**
 * Typed access to the arrays behind ical.js's components (jCal, RFC 7265). Reading them directly avoids its Time and
 * Timezone classes, which are slow and treat a TZID without VTIMEZONE as floating.
 */
import type ICAL from 'ical.js';
import { Problem } from '../base/problem.ts';

export type Parameters = Record<string, string | string[]>;
export type JcalProperty = [name: string, parameters: Parameters, type: string, ...values: unknown[]];
export type Jcal = [name: string, properties: JcalProperty[], components: Jcal[]];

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
