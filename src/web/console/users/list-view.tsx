/** The filter and the order of the user list. The server applies both, so they hold over all pages. */
import { useState } from 'preact/hooks';
import type { Given } from '../command-line.ts';
import type { ColumnSpec } from '../parts/table.tsx';
import type { Typed } from '../route.ts';

const FILTERS: readonly (readonly [key: string, label: string, parameters: Given])[] = [
  ['', 'All users', {}],
  ['full', 'Full or nearly full', { Filter: 'Full' }],
  ['locked', 'Locked accounts', { Filter: 'Locked' }],
  ['forwarding', 'With forwarding', { Filter: 'Forwarding' }],
  ...[30, 90, 365].map(
    (days) => [`inactive${days}`, `Inactive for ${days} days`, { Filter: 'Inactive', InactiveDays: days }] as const,
  ),
];
/** The largest mailboxes and the worst states are the interesting ones. */
const DESCENDING_FIRST = ['TotalItemSize', 'Status'];

/** `columns` are named after values of -SortBy. `initial` is from the address, and may hold anything. */
export function useListView(columns: readonly ColumnSpec[], initial: Typed) {
  const [query, setQuery] = useState(initial);
  const [filter = '', , filtering] = FILTERS.find(([key]) => key === query['filter']) ?? [];
  const sortBy = columns.find(({ name }) => name === query['sort'])?.name ?? 'Name';
  const order = query['order'] === 'descending' ? 'descending' : 'ascending';
  const sort = (name: string): void => {
    const descends = name === sortBy ? order === 'ascending' : DESCENDING_FIRST.includes(name);
    setQuery({ ...query, sort: name, order: descends ? 'descending' : '' });
  };
  const sortable = (column: ColumnSpec): ColumnSpec => ({
    ...column,
    order: column.name === sortBy ? order : undefined,
    head: (label) => (
      <button type="button" class="sort" onClick={() => sort(column.name)}>
        {label}
      </button>
    ),
  });
  const tools = (
    <select
      aria-label="Filter"
      value={filter}
      onChange={(event) => setQuery({ ...query, filter: event.currentTarget.value })}
    >
      {FILTERS.map(([key, label]) => (
        <option key={key} value={key}>
          {label}
        </option>
      ))}
    </select>
  );
  const sorting = { ...(sortBy !== 'Name' && { SortBy: sortBy }), ...(order === 'descending' && { Descending: true }) };
  return { filter, query, tools, parameters: { ...filtering, ...sorting }, columns: columns.map(sortable) };
}
