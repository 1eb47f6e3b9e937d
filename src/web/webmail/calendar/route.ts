/** The calendar's URLs: `#calendar?view=week&date=2027-03-28`. */

export const VIEWS = ['day', 'week', 'month', 'agenda'] as const;
export type View = (typeof VIEWS)[number];

/** The defaults are the view that was used last, and today. */
export interface CalendarRoute {
  readonly view?: View | undefined;
  /** `YYYY-MM-DD` */
  readonly date?: string | undefined;
}

export function calendarUrl({ view, date }: CalendarRoute): string {
  const query = new URLSearchParams({ ...(view && { view }), ...(date && { date }) }).toString();
  return query === '' ? '#calendar' : `#calendar?${query}`;
}
