/** What the calendar remembers in this browser, for each user and across its tabs. */
import { ownAccountId } from '../client/jmap.ts';
import { Observable } from '../client/observable.ts';
import { type Collection, idOf } from '../collections/collections.ts';

export class Stored<T> extends Observable {
  readonly #name: string;
  readonly #initial: T;

  constructor(name: string, initial: T) {
    super();
    [this.#name, this.#initial] = [`holdfast-calendar-${name}`, initial];
    addEventListener('storage', ({ key }) => key?.startsWith(this.#name) && this.notify());
  }

  get value(): T {
    return (JSON.parse(localStorage.getItem(`${this.#name}-${ownAccountId()}`) ?? 'null') as T | null) ?? this.#initial;
  }

  set(value: T): void {
    localStorage.setItem(`${this.#name}-${ownAccountId()}`, JSON.stringify(value));
    this.notify();
  }
}

export const shownCalendars = new Stored<Readonly<Record<string, boolean>>>('shown', {});

/** A shared calendar is hidden at first: a user may have access to dozens of rooms. */
export function isShown(calendar: Collection): boolean {
  return shownCalendars.value[idOf(calendar)] ?? calendar.isOwn;
}

export function setShown(calendar: Collection, isOn: boolean): void {
  shownCalendars.set({ ...shownCalendars.value, [idOf(calendar)]: isOn });
}
