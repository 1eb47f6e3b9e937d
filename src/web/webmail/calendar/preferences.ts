/** What the calendar remembers in this browser, for each user and across its tabs. */

import { type Collection, idOf } from '../collections/collections.ts';
import { Stored } from '../ui/stored.ts';

export const shownCalendars = new Stored<Readonly<Record<string, boolean>>>('calendar-shown', {});

/** A shared calendar is hidden at first: a user may have access to dozens of rooms. */
export function isShown(calendar: Collection): boolean {
  return shownCalendars.value[idOf(calendar)] ?? calendar.isOwn;
}

export function setShown(calendar: Collection, isOn: boolean): void {
  shownCalendars.set({ ...shownCalendars.value, [idOf(calendar)]: isOn });
}
