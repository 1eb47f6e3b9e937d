/** Converts a form's input to the parameters of its command. The server validates them. */
import type { Row } from '../../admin/command.ts';
import { merge } from '../parts/saving.ts';
import type { Given } from './command-line.ts';
import { labelOf, textOf } from './labels.ts';
import { localTime, withZone } from './local-time.ts';
import type { Typed } from './route.ts';
import type { FieldSpec, Task } from './task.ts';

type Types = Readonly<Record<string, { readonly type?: string; readonly format?: string }>>;

/** Empty fields are left out. */
export function givenOf(properties: Types, typed: Typed): Given {
  const given = Object.entries(typed).filter(([name, text]) => text !== '' && Object.hasOwn(properties, name));
  return Object.fromEntries(given.map(([name, text]) => [name, parsed(properties[name], text)]));
}

export function currentText({ current }: Task, { name, column = name, kind }: FieldSpec): string {
  const text = textOf(current?.[column]);
  return kind === 'time' && text !== '' ? localTime(text) : text;
}

/**
 * Only fields that differ from the current values. A mailbox shows the limits that it inherits, and sending these back
 * would detach it from the defaults of its storage group.
 */
export function changesOf(task: Task, properties: Types, typed: Typed): Given {
  const changes = (task.fields ?? []).flatMap((field) => {
    const { name, cleared } = field;
    const text = typed[name];
    if (text === undefined || text === currentText(task, field)) return [];
    const sent = text === '' ? cleared : text;
    return sent === undefined ? [] : [[name, parsed(properties[name], sent)]];
  });
  return Object.fromEntries(changes);
}

/** Why the form cannot be sent. The server could only say that in the shell's terms, or would never learn of it. */
export function faultIn(task: Task, typed: Typed): string | undefined {
  const emptied = task.fields?.find(
    (field) =>
      typed[field.name] === '' &&
      field.cleared === undefined &&
      !['', 'true', 'false'].includes(currentText(task, field)),
  );
  if (emptied === undefined) return task.check?.(typed);
  return `Nothing was changed: “${emptied.label ?? labelOf(emptied.name, task.command)}” cannot be empty.`;
}

/**
 * The task and its input after another administrator has changed the `edited` fields to what `now` has. A list takes in
 * the entries that the other has added or removed.
 */
export function rebased(task: Task, properties: Types, typed: Typed, now: Row): { task: Task; typed: Typed } {
  const changes = changesOf(task, properties, typed);
  const edited = (task.fields ?? []).filter(({ name }) => Object.hasOwn(changes, name));
  const columns = edited.map(({ name, column = name }) => [column, now[column] ?? null]);
  const next = { ...task, current: { ...task.current, ...Object.fromEntries(columns) } };
  const texts = edited.map((field) => {
    const { name, column = name } = field;
    const own = typed[name] ?? '';
    if (![task.current?.[column], now[column]].some(Array.isArray)) return [name, own];
    const list = (text: string) => ({ items: itemsIn(text) });
    return [name, textOf(merge(list(currentText(task, field)), list(own), list(currentText(next, field))).items)];
  });
  return { task: next, typed: { ...typed, ...Object.fromEntries(texts) } };
}

function itemsIn(text: string): string[] {
  return text.split(',').flatMap((item) => item.trim() || []);
}

function parsed({ type, format }: Types[string] = {}, text: string): unknown {
  if (format === 'time-text') return withZone(text);
  if (type === 'boolean') return text === 'true';
  if (type === 'array') return itemsIn(text);
  const isNumber = (type === 'integer' || type === 'number') && /^-?\d{1,15}$/.test(text.trim());
  return isNumber ? Number(text) : text;
}
