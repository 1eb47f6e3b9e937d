/** The selected users, their check boxes, and the bar with the actions on them. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Row } from '../../../admin/command.ts';
import { BusyButton } from '../../parts/focus.tsx';
import { textOf } from '../labels.ts';
import type { Matches } from '../parts/list.tsx';
import { Warnings } from '../parts/notices.tsx';
import type { ColumnSpec } from '../parts/table.tsx';
import { errorMessageOf } from '../server.ts';
import type { BulkAction } from './bulk-actions.ts';
import { BulkDialog } from './bulk-dialog.tsx';

interface Selection {
  /** By GUID. */
  readonly users: ReadonlyMap<unknown, Row>;
  readonly set: (users: readonly Row[], isSelected: boolean) => void;
  readonly clear: () => void;
}

export function useSelection(): Selection {
  const [users, setUsers] = useState<Selection['users']>(new Map());
  const set: Selection['set'] = (changed, isSelected) =>
    setUsers((before) => {
      const next = new Map(before);
      for (const user of changed) {
        if (isSelected) next.set(user['Guid'], user);
        else next.delete(user['Guid']);
      }
      return next;
    });
  return { users, set, clear: () => setUsers(new Map()) };
}

/** While the list loads, its rows are about to be replaced, so a click could select the wrong user. */
export function selectionColumn({ users, set }: Selection, isLoading: boolean): ColumnSpec {
  const box = (label: string, rows: readonly Row[]) => {
    const count = rows.filter((row) => users.has(row['Guid'])).length;
    return (
      <input
        type="checkbox"
        aria-label={label}
        disabled={isLoading}
        checked={count === rows.length}
        indeterminate={count > 0 && count < rows.length}
        onChange={(event) => set(rows, event.currentTarget.checked)}
      />
    );
  };
  return {
    name: 'Guid',
    label: 'Selection',
    head: (label, rows) => (
      <>
        <span class="unseen">{label}</span>
        {box('Select this page', rows)}
      </>
    ),
    cell: (user) => box(`Select ${textOf(user['Identity'])}`, [user]),
  };
}

interface BarProps {
  readonly selection: Selection;
  readonly matches: Matches;
  readonly actions: readonly BulkAction[];
}

/** Give it a new key for each search and filter. That clears the selection, so that it includes no hidden users. */
export function SelectionBar({ selection, matches, actions }: BarProps) {
  const [job, setJob] = useState<{ action: BulkAction; users: readonly Row[] }>();
  const [isReading, setIsReading] = useState(false);
  const [warnings, setWarnings] = useState<readonly string[]>();
  const isCurrent = useRef(true);
  useLayoutEffect(() => {
    selection.clear();
    return () => {
      isCurrent.current = false;
    };
  }, []);
  const selectAll = async (): Promise<void> => {
    setIsReading(true);
    try {
      const all = await matches.readAll();
      if (!isCurrent.current) return;
      selection.clear();
      selection.set(all.rows, true);
      setWarnings(all.warnings);
    } catch (error) {
      setWarnings([errorMessageOf(error)]);
    }
    setIsReading(false);
  };
  const isIdle = isReading || selection.users.size === 0;
  return (
    <div class="tools selection">
      <div class="actions">
        <span aria-live="polite">{isReading ? 'Selecting…' : `${selection.users.size} selected`}</span>
        <BusyButton
          class="small"
          isBusy={isReading || matches.isLoading || matches.total === 0}
          onClick={() => void selectAll()}
        >
          {`Select all ${matches.total}`}
        </BusyButton>
        <BusyButton class="small" isBusy={isIdle} onClick={selection.clear}>
          Clear selection
        </BusyButton>
      </div>
      <div class="actions">
        {actions.map((action) => (
          <BusyButton
            key={action.label}
            class={action.isDestructive ? 'small danger' : 'small'}
            aria-label={`${action.label}: selected users`}
            isBusy={isIdle}
            onClick={() => setJob({ action, users: [...selection.users.values()] })}
          >
            {action.label}
          </BusyButton>
        ))}
      </div>
      <Warnings lines={warnings} />
      {job && (
        <BulkDialog {...job} onChanged={(users) => selection.set(users, false)} onClose={() => setJob(undefined)} />
      )}
    </div>
  );
}
