/**
 * A Map that evicts its oldest entries when it exceeds a capacity. `set` makes an entry the newest, and `get` does not.
 * For least-recently-used eviction, set the entry again after a hit.
 */
interface Options<Key, Value> {
  /** The share of the capacity that a value takes; 1 by default. It must not change while the value is in the map. */
  readonly weightOf?: (value: Value) => number;
  /** Called for entries that the map evicts, not for those that the caller deletes or replaces. */
  readonly onEvict?: (key: Key, value: Value) => void;
}

export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #capacity: number;
  readonly #options: Options<Key, Value>;
  #weight = 0;

  constructor(capacity: number, options: Options<Key, Value> = {}) {
    super();
    this.#capacity = capacity;
    this.#options = options;
  }

  override set(key: Key, value: Value): this {
    this.delete(key);
    super.set(key, value);
    this.#weight += this.#weightOf(value);
    if (this.#weight > this.#capacity) this.#evict();
    return this;
  }

  override delete(key: Key): boolean {
    if (this.has(key)) this.#weight -= this.#weightOf(this.get(key) as Value);
    return super.delete(key);
  }

  override clear(): void {
    this.#weight = 0;
    super.clear();
  }

  #evict(): void {
    for (const [key, value] of this) {
      if (this.#weight <= this.#capacity) return;
      this.delete(key);
      this.#options.onEvict?.(key, value);
    }
  }

  #weightOf(value: Value): number {
    return this.#options.weightOf?.(value) ?? 1;
  }
}
