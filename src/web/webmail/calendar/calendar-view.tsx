/** The calendar: its sidebar, its toolbar and the view that the URL selects. */
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../../parts/texts/calendar.ts';
import { t as common } from '../../parts/texts/common.ts';
import { useObserved } from '../client/observable.ts';
import { errorText } from '../client/responses.ts';
import { collections, idOf, labelOf, useCollections } from '../collections/collections.ts';
import { SectionFrame } from '../section-frame.tsx';
import { listShortcuts } from '../shortcut-help.tsx';
import { IconButton } from '../ui/controls.tsx';
import { Pending } from '../ui/placeholder.tsx';
import { navigateTo } from '../ui/routes.ts';
import { useShortcuts } from '../ui/shortcuts.ts';
import { undo } from '../ui/toasts.tsx';
import { CalendarList } from './calendar-list.tsx';
import { dayOf, isDay, minutesOf, timeOn } from './dates.ts';
import { createEvent } from './editor.tsx';
import { useEvents, useNow } from './events.ts';
import { firstWeekday, formats, spanText } from './format.ts';
import { newSpanAt, preview } from './gestures.ts';
import { isShown, Stored, shownCalendars } from './preferences.ts';
import { NotificationSwitch } from './reminders.tsx';
import { calendarUrl, daysOf, pageFrom, parseCalendarRoute, VIEWS, type View } from './route.ts';
import { AgendaView, HoursView, MonthView, type ViewProps } from './views.tsx';

const lastView = new Stored<View>('view', innerWidth < 600 ? 'agenda' : 'week');

const showHelp = (): void =>
  listShortcuts({
    c: t.newEvent,
    t: t.today,
    'j k': t.nextPrevious,
    'd w m a': VIEWS.map((view) => t.views[view]).join(', '),
    'Shift+↑↓←→': t.moveByKeys,
    'Alt+Shift+↑↓←→': t.resizeByKeys,
    Del: t.deleteEvent,
    z: common.undo,
  });

function headingOf(view: View, date: string, days: readonly string[]): string {
  if (view === 'day' || view === 'month') return formats[view === 'day' ? 'date' : 'month'].format(timeOn(date));
  return formats.days.formatRange(timeOn(days[0]!), timeOn(days.at(-1)!));
}

export function CalendarView({ address }: { address: string }) {
  const nowMs = useNow();
  const route = parseCalendarRoute(address);
  const { view = lastView.value, date = dayOf(nowMs) } = route;
  const days = daysOf(view, date, firstWeekday);
  const heading = headingOf(view, date, days);
  const go = (to: typeof route): void => navigateTo(calendarUrl({ ...route, view, ...to }));
  const turn = (step: number) => () => go({ date: pageFrom(view, date, step) });
  const today = (): void => go({ date: undefined });
  const create = (): void =>
    createEvent(newSpanAt(date, date === dayOf(nowMs) ? Math.ceil(minutesOf(Date.now()) / 30) * 30 : 9 * 60));
  const viewKeys = Object.fromEntries(VIEWS.map((each) => [each[0]!, () => go({ view: each })]));
  useShortcuts({ ...viewKeys, c: create, t: today, j: turn(1), k: turn(-1), z: () => undo(), '?': showHelp });
  useLayoutEffect(() => lastView.set(view), [view]);
  useCollections();
  const sidebar = () => (
    <>
      <GoToDate date={date} onChange={(day) => go({ date: day })} />
      <CalendarList />
      <NotificationSwitch />
    </>
  );
  const primary = { icon: 'plus', label: t.newEvent, onClick: create } as const;
  return (
    <SectionFrame
      section="calendar"
      title={heading}
      primary={primary}
      sidebarLabel={t.calendars}
      sidebar={sidebar}
      onShortcuts={showHelp}
    >
      <main class="calendar">
        <div class="calendar-bar">
          <button type="button" onClick={today}>
            {t.today}
          </button>
          <IconButton icon="chevron" label={t.previous} onClick={turn(-1)} />
          <IconButton icon="chevron" label={t.next} onClick={turn(1)} />
          <h1 aria-live="polite">{heading}</h1>
          <div class="view-switch">
            {VIEWS.map((each) => (
              <a
                key={each}
                href={calendarUrl({ ...route, view: each })}
                aria-current={each === view ? 'true' : undefined}
              >
                {t.views[each]}
              </a>
            ))}
          </div>
        </div>
        <Content view={view} date={date} days={days} nowMs={nowMs} />
        <KeyboardHint />
      </main>
    </SectionFrame>
  );
}

function GoToDate({ date, onChange }: { date: string; onChange: (day: string) => void }) {
  const input = useRef<HTMLInputElement>(null);
  // As a controlled field it would lose a half-typed date at each tick of the clock.
  useLayoutEffect(() => {
    if (input.current!.value !== date) input.current!.value = date;
  }, [date]);
  const onInput = ({ currentTarget: { value } }: { currentTarget: HTMLInputElement }) =>
    isDay(value) && onChange(value);
  return <input class="go-to-date" type="date" aria-label={t.goToDate} ref={input} onInput={onInput} />;
}

function Content({ view, ...props }: Omit<ViewProps, 'events'> & { view: View }) {
  useObserved(shownCalendars);
  const { events, isLoading, faulty } = useEvents(collections.ofKind('calendar').filter(isShown), props.days);
  if (collections.all === undefined)
    return <Pending error={collections.error} onRetry={() => void collections.refresh()} />;
  const Shown = view === 'month' ? MonthView : view === 'agenda' ? AgendaView : HoursView;
  return (
    <div class="calendar-content" aria-busy={isLoading}>
      {faulty.map(({ calendar, error }) => (
        <p key={idOf(calendar)} class="notice weak" role="status">
          {labelOf(calendar)}: {error === undefined ? t.incomplete : errorText(error)}
        </p>
      ))}
      <Shown key={view} {...props} events={events} isLoading={isLoading} />
    </div>
  );
}

function KeyboardHint() {
  const span = useObserved(preview).value;
  return (
    <p class="activity" aria-live="assertive">
      {span?.by === 'keys' && <span>{t.confirmByKeys(spanText(span))}</span>}
    </p>
  );
}
