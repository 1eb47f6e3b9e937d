/** Loads the tasks of calendars, for their list and for the reminders. */
import { t } from '../../../parts/texts/tasks.ts';
import type { OutputOf } from '../../../self-service/server.ts';
import { callAction } from '../../client/actions.ts';
import { errorText } from '../../client/responses.ts';
import { type Collection, idOf, labelOf, refOf } from '../../collections/collections.ts';
import { browserZone } from '../dates.ts';
import type { Task } from '../task-commands.tsx';

/** By list, the latest response. */
const known = new Map<string, OutputOf<'tasks'> & { readonly syncToken: string }>();

/** One list at a time, because the server limits a user's concurrent requests. One that fails hides no other. */
export async function loadTasks(lists: readonly Collection[], signal: AbortSignal) {
  const [tasks, faults]: [Task[], string[]] = [[], []];
  let hasFailed = false;
  for (const calendar of lists) {
    const [id, { syncToken }] = [idOf(calendar), calendar];
    try {
      const request = { collection: refOf(calendar), zone: browserZone() };
      if (known.get(id)?.syncToken !== syncToken)
        known.set(id, { ...(await callAction('tasks', request, { signal, mayBeSlow: true })), syncToken });
      if (!known.get(id)?.isComplete) faults.push(`${labelOf(calendar)}: ${t.incomplete}`);
    } catch (error) {
      hasFailed = true;
      faults.push(`${labelOf(calendar)}: ${errorText(error)}`);
    }
    tasks.push(...(known.get(id)?.tasks ?? []).map((task) => ({ ...task, calendar })));
  }
  return { tasks, faults, hasFailed };
}
