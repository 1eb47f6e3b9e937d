/**
 * How a form saves an object that another tab or device can change too. It sends the version that it has read. If the
 * server has a later one, nothing is saved: the form takes in the other changes, keeps the user's, and asks her to save
 * again.
 */
import { Refusal } from './request.ts';
import { t } from './texts/saving.ts';

/** An object as the server has it, in the shape of the form's values. */
export interface Stored<T> {
  /** Undefined if the object is new or has been deleted. */
  readonly value: T | undefined;
  readonly version: string | null | undefined;
}

export interface Store<T, S extends Stored<T>> {
  readonly read: () => Promise<S>;
  /** It must send the version of `base`. */
  readonly write: (value: T, base: S) => Promise<unknown>;
  /** The texts of those fields whose values are not fit to be quoted to the user. */
  readonly textsOf?: (value: T) => Partial<Record<keyof T, string>>;
}

/** Its message is for the user. */
export class Conflict extends Refusal {
  constructor(message: string) {
    super(409, message);
  }
}

const ATTEMPTS = 4;
const QUOTED_CHARACTERS = 500;
const GONE = ['ObjectNotFound', 'EventNotFound'];
const OUTDATED = [...GONE, 'PreconditionFailed', 'EventChanged', 'stateMismatch'];

/** An action's refusal has a `code`, and the webmail's errors have a `type`. */
function isAmong(codes: readonly string[], error: unknown): boolean {
  const { code, type } = Object(error) as { code?: string; type?: string };
  return codes.includes(code ?? type ?? '');
}

/** For `Store.read`: resolves with undefined if the object has been deleted. */
export function unlessGone<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => (isAmong(GONE, error) ? undefined : Promise.reject(error)));
}

/** Before it throws a Conflict, it gives `rebase` the version to send next. `rebase` may throw its own Conflict. */
export async function saveOver<T extends object, S extends Stored<T>>(
  first: S,
  own: T,
  store: Store<T, S>,
  rebase: (current: S) => void,
): Promise<void> {
  let base = first;
  for (let attempt = 1; ; attempt++) {
    try {
      return void (await store.write(own, base));
    } catch (error) {
      if (!isAmong(OUTDATED, error)) throw error;
      const current = await store.read();
      // The response to an earlier attempt may have been lost.
      if (isSame(current.value, own)) return;
      if (!isSame(current.value, base.value)) {
        rebase(current);
        throw new Conflict(conflictText(base.value, own, current.value, store));
      }
      // A version may cover more than the form shows. A change to the rest is no reason to ask the user.
      if (attempt === ATTEMPTS || current.version === base.version) throw error;
      base = current;
    }
  }
}

/** It quotes the texts that the next save will replace, because the form cannot show them. */
function conflictText<T extends object>(
  base: T | undefined,
  own: T,
  other: T | undefined,
  { textsOf }: Pick<Store<T, Stored<T>>, 'textsOf'>,
): string {
  if (other === undefined) return t.deleted;
  const [merged, texts] = [merge(base, own, other), { ...other, ...textsOf?.(other) }];
  const replaced = keysOf(other)
    .filter((key) => !isSame(other[key], base?.[key]) && !isSame(other[key], merged[key]))
    .map((key): unknown => texts[key])
    .filter((text) => typeof text === 'string' && text.trim() !== '') as string[];
  const short = (text: string) => (text.length > QUOTED_CHARACTERS ? `${text.slice(0, QUOTED_CHARACTERS)}…` : text);
  return replaced.length === 0 ? t.changed : `${t.changed} ${t.replaces(replaced.map(short))}`;
}

/** Applies the user's changes of `base` to another version. Lists are merged by entry. In other fields hers stay. */
export function merge<T extends object>(base: T | undefined, own: T, other: T | undefined): T {
  if (other === undefined) return own;
  const fields = keysOf({ ...own, ...other }).map((key) => {
    const [before, mine, theirs] = [base?.[key], own[key], other[key]];
    if (isSame(mine, before)) return [key, theirs];
    const isList = Array.isArray(before) && Array.isArray(mine) && Array.isArray(theirs);
    return [key, isList ? mergeLists(before, mine, theirs) : mine];
  });
  return Object.fromEntries(fields) as T;
}

function mergeLists(base: readonly unknown[], own: readonly unknown[], other: readonly unknown[]): unknown[] {
  const [before, mine, theirs] = [new Set(base.map(print)), new Set(own.map(print)), new Set(other.map(print))];
  return [
    ...own.filter((entry) => theirs.has(print(entry)) || !before.has(print(entry))),
    ...other.filter((entry) => !mine.has(print(entry)) && !before.has(print(entry))),
  ];
}

/** The fields of `own` that differ from `base`. */
export function changedFields<T extends object>(base: T | undefined, own: T): Partial<T> {
  const changed = keysOf(own).filter((key) => !isSame(own[key], base?.[key]));
  return Object.fromEntries(changed.map((key) => [key, own[key]])) as Partial<T>;
}

/** Compares JSON data. The order of keys does not count. */
export function isSame(one: unknown, other: unknown): boolean {
  return print(one) === print(other);
}

function print(data: unknown): string | undefined {
  return JSON.stringify(data, (_key, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)))
      : value,
  );
}

function keysOf<T extends object>(value: T): (keyof T)[] {
  return Object.keys(value) as (keyof T)[];
}
