/** Rows as a table. Every value is rendered as text, never as HTML. On a narrow screen each row becomes a card. */
import type { ComponentChildren } from 'preact';
import type { Row } from '../../../admin/command.ts';
import { labelOf, shownValue, textOf } from '../labels.ts';
import { addressOf } from '../route.ts';
import { commandCalled, useSession } from '../session.ts';
import type { Task } from '../task.ts';
import { TaskButton } from './page.tsx';
import { State } from './status.tsx';

export interface ColumnSpec {
  readonly name: string;
  readonly label?: string;
  readonly cell?: (row: Row) => ComponentChildren;
  /** Replaces the label in the table's head. */
  readonly head?: (label: string, rows: readonly Row[]) => ComponentChildren;
  /** Set on the column by which the rows are sorted. */
  readonly order?: 'ascending' | 'descending' | undefined;
}

export interface TableSpec {
  /** A name stands for a property that is shown as it is. */
  readonly columns: readonly (string | ColumnSpec)[];
  /** The buttons of a row. */
  readonly tasks?: (row: Row) => readonly Task[];
}

/** A column whose cells lead to the page of the object that the property `key` names. */
export function linked(name: string, page: string, key = 'Identity'): ColumnSpec {
  return { name, cell: (row) => <a href={addressOf(page, textOf(row[key]))}>{textOf(row[name])}</a> };
}

export function stated(name: string): ColumnSpec {
  return { name, cell: (row) => <State state={textOf(row[name])} /> };
}

export function specsOf(columns: TableSpec['columns']): readonly ColumnSpec[] {
  return columns.map((column) => (typeof column === 'string' ? { name: column } : column));
}

/** `command`: the one that returned the rows. */
export function Table({ command, rows, columns, tasks }: TableSpec & { command: string; rows: readonly Row[] }) {
  const types = commandCalled(useSession(), command)?.columns;
  const shown = specsOf(columns).map(({ name, label = labelOf(name, command), cell, ...rest }) => {
    const type = types?.find((column) => column.name === name)?.type;
    return { ...rest, name, label, type, cell: cell ?? ((row: Row) => shownValue(row[name], type)) };
  });
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a table that scrolls must be reachable by keyboard
    <div class="wide" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {shown.map(({ name, label, type, head, order }) => (
              <th key={name} scope="col" class={type} aria-sort={order}>
                {head?.(label, rows) ?? label}
              </th>
            ))}
            {tasks && (
              <th scope="col">
                <span class="unseen">Actions</span>
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={index}>
              {shown.map(({ name, label, type, cell }) => (
                <td key={name} class={type} data-label={label}>
                  <div>{cell(row)}</div>
                </td>
              ))}
              {tasks && (
                <td>
                  <div class="actions">
                    {tasks(row).map((task, place) => (
                      <TaskButton key={place} task={task} kind="small" />
                    ))}
                  </div>
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
