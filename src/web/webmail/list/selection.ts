/** The selected conversations. It holds thread ids, so it survives changes of the list. */

export interface Selection {
  /** Everything is selected, including rows that are not loaded, and `ids` are the exceptions. */
  readonly isAll: boolean;
  readonly ids: ReadonlySet<string>;
}

export const NONE: Selection = { isAll: false, ids: new Set() };
export const ALL: Selection = { isAll: true, ids: new Set() };

export function isSelected({ isAll, ids }: Selection, threadId: string): boolean {
  return ids.has(threadId) !== isAll;
}

export function withSelected(selection: Selection, threadIds: readonly string[], isOn: boolean): Selection {
  const ids = new Set(selection.ids);
  for (const id of threadIds) {
    if (isOn === selection.isAll) ids.delete(id);
    else ids.add(id);
  }
  return { ...selection, ids };
}

export function selectedCount({ isAll, ids }: Selection, total: number): number {
  return isAll ? Math.max(0, total - ids.size) : ids.size;
}
