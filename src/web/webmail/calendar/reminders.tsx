/** Shows the due alarms of the user in every view, and as the browser's notifications. */

import { useEffect } from 'preact/hooks';
import { Icon } from '../../parts/icon.tsx';
import { t } from '../../parts/texts/calendar.ts';
import { useObserved } from '../client/observable.ts';
import { collections, labelOf } from '../collections/collections.ts';
import { askPermission, permission, showNotification } from '../ui/notifications.ts';
import { Stored } from '../ui/stored.ts';
import { useNow } from '../ui/use-now.ts';
import { useRefresh } from '../ui/use-refresh.ts';
import { titleOf } from './commands.tsx';
import { addDays, dayOf, daysFrom, MINUTE_MS } from './dates.ts';
import { openDetails } from './details.tsx';
import { DISMISSED, dueReminders, type Handled, rings, withRecord } from './due-reminders.ts';
import { type CalendarEvent, useEvents } from './events.ts';
import { spanText } from './format.ts';
import { calendarLimits as limits } from './limits.ts';
import { isShown, shownCalendars } from './preferences.ts';

type Reminder = ReturnType<typeof dueReminders<CalendarEvent>>[number];

const handled = new Stored<Handled>('calendar-reminders', {});

function record({ id, expiresMs }: Reminder, change: Partial<Handled[string]>): void {
  handled.set(withRecord(handled.value, id, { expiresMs, ...change }, Date.now()));
}

function factsOf(event: CalendarEvent): string[] {
  return [event.calendar.isOwn ? '' : labelOf(event.calendar), spanText(event), event.location].filter(Boolean);
}

/** Two tabs may both get here before either has recorded it. The tag then makes them one notification. */
function notify(reminder: Reminder): void {
  const { id, event } = reminder;
  record(reminder, { notifiedMs: Date.now() });
  showNotification(titleOf(event), { body: factsOf(event).join('\n'), tag: id });
}

function snooze(reminder: Reminder): void {
  const snoozeMs = limits.snoozeMinutes * MINUTE_MS;
  const hiddenUntilMs = Date.now() + snoozeMs;
  record(reminder, { hiddenUntilMs, expiresMs: Math.max(reminder.expiresMs, hiddenUntilMs + snoozeMs) });
}

export function Reminders() {
  const nowMs = useNow();
  useRefresh('HoldfastCollections', async () => {
    await collections.refresh();
    if (collections.error !== undefined) throw collections.error;
  });
  useObserved(shownCalendars);
  const calendars = useObserved(collections)
    .ofKind('calendar')
    .filter((each) => rings(each, isShown(each)));
  const { events, hasFailed } = useEvents(calendars, daysFrom(addDays(dayOf(nowMs), -1), limits.reminderDays + 2));
  // No event announces the changes in a shared calendar.
  const mustPoll = hasFailed || calendars.some(({ isOwn }) => !isOwn);
  useEffect(() => {
    const timer = mustPoll ? setInterval(() => void collections.refresh(), limits.reminderPollMs) : undefined;
    return () => clearInterval(timer);
  }, [mustPoll]);
  const due = dueReminders(events, useObserved(handled).value, nowMs);
  useEffect(() => {
    if (permission.value === 'granted') for (const reminder of due) if (!reminder.isNotified) notify(reminder);
  });
  return (
    <section class="reminders" aria-label={t.reminders} aria-live="polite">
      {due.slice(0, limits.shownReminders).map((reminder) => (
        <div key={reminder.id} class="reminder">
          <Icon name="bell" />
          <button type="button" class="bare" onClick={() => openDetails(reminder.event)}>
            {titleOf(reminder.event)}
          </button>
          <p class="quiet">{factsOf(reminder.event).join(' · ')}</p>
          <div class="actions">
            <button type="button" class="small" onClick={() => snooze(reminder)}>
              {t.snooze(limits.snoozeMinutes)}
            </button>
            <button type="button" class="small" onClick={() => record(reminder, DISMISSED)}>
              {t.dismiss}
            </button>
          </div>
        </div>
      ))}
    </section>
  );
}

export function NotificationSwitch() {
  if (useObserved(permission).value !== 'default') return null;
  return (
    <button type="button" class="bare allow-notifications" onClick={() => void askPermission()}>
      <Icon name="bell" /> {t.allowNotifications}
    </button>
  );
}
