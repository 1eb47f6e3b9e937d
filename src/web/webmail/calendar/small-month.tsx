/** The sidebar's month, which marks the days that are shown and leads to others. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { t } from '../../parts/texts/calendar.ts';
import { IconButton } from '../ui/controls.tsx';
import { addDays, daysFrom, monthStart, timeOn, weekNumber, weekStart } from './dates.ts';
import { firstWeekday, formats } from './format.ts';

interface Props {
  readonly date: string;
  readonly today: string;
  readonly shown: readonly string[];
  readonly onChoose: (day: string) => void;
}

const KEY_DAYS: Readonly<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 };
/** Always six, so that the lists below do not move. */
const WEEKS = 6;

export function SmallMonth({ date, today, shown, onChoose }: Props) {
  // The only day that is a tab stop. It decides the month.
  const [cursor, setCursor] = useState(date);
  const [table, wantsFocus] = [useRef<HTMLTableElement>(null), useRef(false)];
  useLayoutEffect(() => setCursor(date), [date]);
  useLayoutEffect(() => {
    if (wantsFocus.current) table.current?.querySelector<HTMLElement>('[tabindex="0"]')?.focus();
    wantsFocus.current = false;
  });
  const onKeyDown = (event: KeyboardEvent): void => {
    const days = KEY_DAYS[event.key];
    if (days === undefined) return;
    event.preventDefault();
    wantsFocus.current = true;
    setCursor(addDays(cursor, days));
  };
  const first = weekStart(monthStart(cursor), firstWeekday);
  const weeks = Array.from({ length: WEEKS }, (_, at) => daysFrom(addDays(first, 7 * at), 7));
  const title = formats.month.format(timeOn(cursor));
  const cell = (day: string) => (
    <td key={day} data-shown={shown.includes(day)}>
      <button
        type="button"
        tabIndex={day === cursor ? 0 : -1}
        aria-label={formats.fullDate.format(timeOn(day))}
        aria-current={day === today ? 'date' : undefined}
        data-outside={day.slice(0, 7) !== cursor.slice(0, 7)}
        onClick={() => onChoose(day)}
        onKeyDown={onKeyDown}
      >
        {Number(day.slice(8))}
      </button>
    </td>
  );
  return (
    <div class="small-month">
      <div>
        <strong aria-live="polite">{title}</strong>
        <IconButton icon="chevron" label={t.previousMonth} onClick={() => setCursor(monthStart(cursor, -1))} />
        <IconButton icon="chevron" label={t.nextMonth} onClick={() => setCursor(monthStart(cursor, 1))} />
      </div>
      <table ref={table} aria-label={title}>
        <tr>
          <th scope="col">{t.shortWeek}</th>
          {weeks[0]!.map((day) => (
            <th key={day} scope="col">
              {formats.weekday.format(timeOn(day)).slice(0, 2)}
            </th>
          ))}
        </tr>
        {weeks.map((week) => (
          <tr key={week[0]}>
            <th scope="row">{weekNumber(week[0]!)}</th>
            {week.map(cell)}
          </tr>
        ))}
      </table>
    </div>
  );
}
