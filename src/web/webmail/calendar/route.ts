/** The calendar's URLs, such as `#calendar?view=week&date=2027-03-28`, and the days that each shows. */
import { limits as webmailLimits } from '../limits.ts';
import { addDays, daysBetween, daysFrom, isDay, monthStart, weekStart } from './dates.ts';
import { calendarLimits as limits } from './limits.ts';

export const VIEWS = ['day', 'week', 'month', 'agenda', 'tasks'] as const;
export type View = (typeof VIEWS)[number];

/** The defaults are the view that was used last, and today. */
interface CalendarRoute {
  readonly view?: View | undefined;
  /** `YYYY-MM-DD` */
  readonly date?: string | undefined;
  /** Its results cover the view. */
  readonly search?: string | undefined;
}

export function calendarUrl({ view, date, search }: CalendarRoute): string {
  const query = new URLSearchParams({
    ...(view && { view }),
    ...(date && { date }),
    ...(search && { search }),
  }).toString();
  return query === '' ? '#calendar' : `#calendar?${query}`;
}

export function parseCalendarRoute(hash: string): CalendarRoute {
  const values = new URLSearchParams(hash.slice('#calendar'.length));
  const date = values.get('date') ?? '';
  const search = values.get('search')?.slice(0, webmailLimits.searchCharacters);
  const view = VIEWS.find((each) => each === values.get('view'));
  return { view, date: isDay(date) ? date : undefined, ...(search && { search }) };
}

export function daysOf(view: View, date: string, firstWeekday: number): string[] {
  if (view === 'day' || view === 'tasks') return [date];
  if (view === 'agenda') return daysFrom(date, limits.agendaDays);
  if (view === 'week') return daysFrom(weekStart(date, firstWeekday), 7);
  const first = weekStart(monthStart(date), firstWeekday);
  return daysFrom(first, Math.ceil(daysBetween(first, monthStart(date, 1)) / 7) * 7);
}

export function pageFrom(view: View, date: string, step: number): string {
  if (view === 'month') return monthStart(date, step);
  return addDays(date, step * { day: 1, week: 7, agenda: limits.agendaDays, tasks: 0 }[view]);
}
