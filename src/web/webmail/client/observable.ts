/** State that lives outside of components, and the hook that renders a component again when it changes. */
import { useLayoutEffect, useState } from 'preact/hooks';

export class Observable {
  readonly #listeners = new Set<() => void>();
  version = 0;

  /** Returns the function that unsubscribes. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  notify(): void {
    this.version++;
    for (const listener of this.#listeners) listener();
  }

  nextChange(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    return promise.finally(this.subscribe(resolve));
  }
}

export class Value<T> extends Observable {
  value: T;

  constructor(value: T) {
    super();
    this.value = value;
  }

  set(value: T): void {
    if (value === this.value) return;
    this.value = value;
    this.notify();
  }
}

export function useObserved<T extends Observable>(source: T): T {
  const [, render] = useState({});
  const { version } = source;
  useLayoutEffect(() => {
    // A child's effect runs before this one, and may have changed the source.
    if (source.version !== version) render({});
    return source.subscribe(() => render({}));
  }, [source]);
  return source;
}
