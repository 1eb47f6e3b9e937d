/** The values of a task's form, and the changes that the server gets. */
import type { InputOf, OutputOf } from '../../../self-service/server.ts';
import { addDays, daysBetween, instantIn, isDay, wallTimeIn } from '../dates.ts';

type Fields = Pick<OutputOf<'tasks'>['tasks'][number], 'title' | 'notes' | 'dueDay' | 'reminderMs'>;

/** `reminder` is `YYYY-MM-DDTHH:MM` in the browser's zone. It is undefined until the user changes it. */
type TaskDraft = Record<'title' | 'notes' | 'dueDay', string> & { reminder: string | undefined };

export function taskDraftOf(task: Fields | undefined): TaskDraft {
  return { title: task?.title ?? '', notes: task?.notes ?? '', dueDay: task?.dueDay ?? '', reminder: undefined };
}

/** Empty if there is none. A reminder that the user has not changed moves with the due date. */
export function reminderOf(task: Fields | undefined, { reminder, dueDay }: TaskDraft, zone: string): string {
  if (reminder !== undefined || task === undefined || task.reminderMs === null) return reminder ?? '';
  const stored = wallTimeIn(zone, task.reminderMs);
  const days = task.dueDay !== null && isDay(dueDay) ? daysBetween(task.dueDay, dueDay) : 0;
  return addDays(stored.slice(0, 10), days) + stored.slice(10);
}

export function taskChangesOf(
  task: Fields | undefined,
  draft: TaskDraft,
  zone: string,
): InputOf<'save-task'>['changes'] {
  const before = taskDraftOf(task);
  const [reminder, isMoved] = [reminderOf(task, draft, zone), draft.dueDay !== before.dueDay];
  // Another program's reminder may depend on the due date, so the time that the form shows is sent with a new one.
  const setsReminder = reminder !== reminderOf(task, before, zone) || (isMoved && reminder !== '');
  return {
    ...(draft.title !== before.title && { title: draft.title }),
    ...(draft.notes !== before.notes && { notes: draft.notes }),
    ...(isMoved && { dueDay: draft.dueDay || null }),
    ...(setsReminder && { reminderMs: reminder === '' ? null : instantIn(zone, reminder) }),
  };
}
