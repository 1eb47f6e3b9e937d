/** Decides who is reminded, and which reminders are due. */
import type { Collection } from '../collections/collections.ts';
import { DAY_MS, MINUTE_MS } from './dates.ts';
import type { CalendarEvent } from './events.ts';
import { calendarLimits as limits } from './limits.ts';
import type { Task } from './task-commands.tsx';

/** What has happened to a reminder, by its id. It stays a day beyond `expiresMs`: the event may get longer. */
export type Handled = Readonly<
  Record<string, { readonly expiresMs: number; readonly hiddenUntilMs?: number; readonly notifiedMs?: number }>
>;

export const DISMISSED = { hiddenUntilMs: Number.MAX_SAFE_INTEGER };

/** A reminder stays until its event has ended, but at least this long. */
const LEAST_SHOWN_MS = 15 * MINUTE_MS;

/**
 * An editor's alarms are her own, so they ring wherever she can set one. The managers of a shared mailbox have its
 * alarms in common, and each gets them while she shows the calendar.
 */
export function rings({ isOwn, access }: Pick<Collection, 'isOwn' | 'access'>, isShown: boolean): boolean {
  return isOwn || access === 'write' || (access === 'manage' && isShown);
}

/**
 * Whether the owner also gets the reminder of a new event. By default she does in her main calendar, but not in one
 * that she keeps for a team. Undefined if there is no such choice.
 */
export function ownerIsReminded(calendar: Pick<Collection, 'access' | 'name' | 'isRoom'>, chosen: boolean | undefined) {
  return calendar.access === 'write' && !calendar.isRoom ? (chosen ?? calendar.name === 'default') : undefined;
}

/**
 * A task as `dueReminders` reads it. Without a reminder it rings when it is due, but not for an editor, to whom it does
 * not belong.
 */
export function taskAlarms(
  { isDone, reminderMs, alarmsMs, dueAlarmMs }: Pick<Task, 'isDone' | 'reminderMs' | 'alarmsMs' | 'dueAlarmMs'>,
  access: Collection['access'],
) {
  const ringsWhenDue = reminderMs === null && dueAlarmMs !== null && access !== 'write';
  const own = isDone ? [] : ringsWhenDue ? [dueAlarmMs] : alarmsMs;
  const endMs = Math.max(dueAlarmMs ?? 0, ...own) + limits.taskReminderDays * DAY_MS;
  return { state: 'confirmed', startMs: dueAlarmMs ?? 0, endMs, alarmsMs: own } as const;
}

/** For each event its latest alarm. The id has the event's start, so an event that is moved rings again. */
export function dueReminders<T extends Pick<CalendarEvent, 'id' | 'state' | 'startMs' | 'endMs' | 'alarmsMs'>>(
  events: readonly T[],
  handled: Handled,
  nowMs: number,
) {
  return events.flatMap((event) => {
    const alarmMs = Math.max(...event.alarmsMs.filter((ms) => ms <= nowMs));
    if (!Number.isFinite(alarmMs) || event.state === 'declined' || event.state === 'cancelled') return [];
    const id = [event.id, event.startMs, alarmMs].join();
    const { hiddenUntilMs = alarmMs, notifiedMs = Number.NEGATIVE_INFINITY, expiresMs: keptMs = 0 } = handled[id] ?? {};
    const expiresMs = Math.max(event.endMs, alarmMs + LEAST_SHOWN_MS, keptMs);
    return nowMs < hiddenUntilMs || nowMs >= expiresMs
      ? []
      : { id, event, expiresMs, isNotified: notifiedMs >= hiddenUntilMs };
  });
}

export function withRecord(handled: Handled, id: string, record: Handled[string], nowMs: number): Handled {
  const kept = Object.entries(handled).filter(([, { expiresMs }]) => expiresMs + DAY_MS > nowMs);
  return { ...Object.fromEntries(kept), [id]: { ...handled[id], ...record } };
}
