/** A value that this browser remembers, for each user and across its tabs. */
import { ownAccountId } from '../client/jmap.ts';
import { Observable } from '../client/observable.ts';

export class Stored<T> extends Observable {
  readonly #name: string;
  readonly #initial: T;

  constructor(name: string, initial: T) {
    super();
    [this.#name, this.#initial] = [`holdfast-${name}`, initial];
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
