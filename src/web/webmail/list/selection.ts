/** The selected rows. It holds their keys, so it survives changes of the list. */

export interface Selection {
  /** Everything is selected, including rows that are not loaded, and `ids` are the exceptions. */
  readonly isAll: boolean;
  readonly ids: ReadonlySet<string>;
}

export const NONE: Selection = { isAll: false, ids: new Set() };
export const ALL: Selection = { isAll: true, ids: new Set() };

export function isSelected({ isAll, ids }: Selection, key: string): boolean {
  return ids.has(key) !== isAll;
}

export function withSelected(selection: Selection, keys: readonly string[], isOn: boolean): Selection {
  const ids = new Set(selection.ids);
  for (const id of keys) {
    if (isOn === selection.isAll) ids.delete(id);
    else ids.add(id);
  }
  return { ...selection, ids };
}

export function selectedCount({ isAll, ids }: Selection, total: number): number {
  return isAll ? Math.max(0, total - ids.size) : ids.size;
}
