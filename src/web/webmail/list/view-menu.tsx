/** How this browser shows lists, and the menu that changes it. Each folder has its own order. */
import { t } from '../../parts/texts/list.ts';
import { useObserved } from '../client/observable.ts';
import { limits } from '../limits.ts';
import { useNotificationSwitch } from '../notices/new-mail.ts';
import { MenuButton, type MenuItem } from '../ui/controls.tsx';
import { Stored } from '../ui/stored.ts';
import type { ListWindow } from './list-window.ts';
import type { Scope } from './search.ts';
import { NEWEST_FIRST, SORT_FIELDS, type Sorting } from './sorting.ts';

export const listOptions = new Stored('list', {
  isThreaded: true,
  isCompact: false,
  sortings: [] as (readonly [place: string, Sorting])[],
});

const placeOf = ({ isSearch, keyword, folderId }: Scope): string => (isSearch ? '' : (keyword ?? folderId ?? ''));

export function sortingOf(scope: Scope): Sorting {
  return listOptions.value.sortings.find(([place]) => place === placeOf(scope))?.[1] ?? NEWEST_FIRST;
}

function sortItems({ scope, cache, view: { sorting } }: ListWindow): MenuItem[] {
  const choice = (group: string, label: string, isChecked: boolean, chosen: Sorting): MenuItem => {
    const onClick = (): void => {
      const others = listOptions.value.sortings.filter(([place]) => place !== placeOf(scope));
      const sortings = [[placeOf(scope), chosen] as const, ...others].slice(0, limits.sortedFolders);
      listOptions.set({ ...listOptions.value, sortings });
    };
    return { group, label, isChecked, role: 'menuitemradio', onClick };
  };
  const isOutgoing = ['sent', 'drafts'].includes(cache.mailbox(scope.folderId)?.role ?? '');
  const fields = SORT_FIELDS.filter((field) => field !== (isOutgoing ? 'from' : 'to'));
  const isText = ['from', 'to', 'subject'].includes(sorting.field);
  const orders = isText ? t.byText : sorting.field === 'size' ? t.bySize : t.byDate;
  return [
    ...fields.map((field) => choice(t.sortBy, t.sorts[field], field === sorting.field, { field, isReversed: false })),
    ...orders.map((label, at) =>
      choice(t.order, label, sorting.isReversed === (at === 1), { ...sorting, isReversed: at === 1 }),
    ),
  ];
}

export function ViewMenu({ list }: { list: ListWindow }) {
  const options = useObserved(listOptions).value;
  const toggle = (label: string, name: 'isThreaded' | 'isCompact') => ({
    label,
    isChecked: options[name],
    onClick: () => listOptions.set({ ...options, [name]: !options[name] }),
  });
  const switches = [toggle(t.asConversations, 'isThreaded'), toggle(t.compact, 'isCompact'), useNotificationSwitch()];
  const items = switches.map((item): MenuItem => ({ ...item, group: t.show, role: 'menuitemcheckbox' }));
  return <MenuButton icon="sort" label={t.view} items={[...sortItems(list), ...items]} />;
}
