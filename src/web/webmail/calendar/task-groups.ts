/** Orders tasks by when they are due. */

const GROUPS = ['overdue', 'today', 'later', 'undated', 'done'] as const;

interface Due {
  readonly dueDay: string | null;
  readonly isDone: boolean;
  readonly title: string;
}

function groupOf({ dueDay, isDone }: Due, today: string): (typeof GROUPS)[number] {
  if (isDone || dueDay === null) return isDone ? 'done' : 'undated';
  return dueDay < today ? 'overdue' : dueDay === today ? 'today' : 'later';
}

/** Without empty groups. Completed tasks keep their order. */
export function groupTasks<T extends Due>(tasks: readonly T[], today: string) {
  const inOrder = (one: T, other: T): number =>
    (one.dueDay ?? '').localeCompare(other.dueDay ?? '') || one.title.localeCompare(other.title);
  return GROUPS.flatMap((group) => {
    const own = tasks.filter((task) => groupOf(task, today) === group);
    return own.length === 0 ? [] : { group, tasks: group === 'done' ? own : own.sort(inOrder) };
  });
}
