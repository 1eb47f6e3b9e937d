/**
 * A task is a command with its object filled in and a few labelled fields: "Reset password" is Set-Mailbox with one
 * field. Tasks are plain data (tasks/), and one dialog runs them all.
 */
import type { Row } from '../../admin/command.ts';
import type { Given } from './command-line.ts';
import { textOf } from './labels.ts';
import type { Typed } from './route.ts';

export interface FieldSpec {
  /** The parameter. */
  readonly name: string;
  /** The property that holds the parameter's current value, if it has another name. */
  readonly column?: string;
  readonly label?: string;
  readonly help?: string;
  readonly isRequired?: boolean;
  /** Labels by value. */
  readonly choices?: Typed;
  /** The label of the empty choice. Without it a selection has none, and a boolean is a check box. */
  readonly unset?: string | undefined;
  /** What is looked up on the server while the administrator types. */
  readonly suggests?: 'users' | 'groups';
  /** What is sent when the field is cleared, such as `none`. */
  readonly cleared?: string;
  /** The title of a collapsible section. It starts open if one of its fields has a value. */
  readonly section?: string;
  /** Offers a random password. */
  readonly generates?: boolean;
  /** `time` is in the browser's time zone; `lines` is edited in a text area, which keeps line breaks. */
  readonly kind?: 'time' | 'lines';
}

/** A user or group as its page has loaded it with `command`. */
export interface ShownRecipient {
  readonly command: string;
  readonly row: Row;
}

export interface TaskResult {
  readonly rows: readonly Row[];
  /** The command's last lines of progress, and its warnings. */
  readonly lines: readonly string[];
}

export interface Task {
  /** The text of the button that starts the task. */
  readonly label: string;
  /** The dialog's title. The default is the label. */
  readonly title?: string;
  /** The name of the object, shown below the title. */
  readonly subject?: string;
  readonly intro?: string;
  readonly command: string;
  readonly fixed?: Given;
  readonly fields?: readonly FieldSpec[];
  /** Filled in, and sent even when it is left as it is. */
  readonly initial?: Typed;
  /** The object as the page shows it. Its values fill the fields, and only changed fields are sent. */
  readonly current?: Row;
  /** Set if the task was started on the page of a user or group. */
  readonly recipient?: ShownRecipient;
  /** The text of the dialog's button. The default is Save. */
  readonly submit?: string;
  readonly isDestructive?: boolean;
  /** Says what is wrong with a combination of fields. */
  readonly check?: (typed: Typed) => string | undefined;
  /** Shown on success. `row`: the first that the command returned, or an empty one. */
  readonly done: string | ((row: Row, result: TaskResult) => string);
  /** For a command that returns a test result: the reason why `row` is a failure, if it is one. */
  readonly failure?: (row: Row) => string | undefined;
  /** The page to open on success. */
  readonly next?: (given: Given, row: Row) => string;
}

export function choicesOf(values: readonly string[]): Typed {
  return Object.fromEntries(values.map((value) => [value, value]));
}

/** For a task on the object that `row` shows. */
export function onObject(row: Row): { readonly subject: string; readonly fixed: Given } {
  return { subject: textOf(row['Identity']), fixed: { Identity: row['Identity'] } };
}
