/**
 * The due times of many items, in a binary heap, so that polling is cheap while nothing is due. A rescheduled or
 * deleted item leaves a stale entry, which is skipped when it reaches the top.
 */
interface Entry {
  readonly id: number;
  readonly atMs: number;
}

export class TimerQueue {
  readonly #heap: Entry[] = [];
  /** The current entry of each id. */
  readonly #entries = new Map<number, Entry>();

  get size(): number {
    return this.#entries.size;
  }

  /** Replaces the item's due time, if it has one. */
  set(id: number, atMs: number): void {
    const entry = { id, atMs };
    this.#entries.set(id, entry);
    this.#rise(entry, this.#heap.push(entry) - 1);
  }

  delete(id: number): void {
    this.#entries.delete(id);
  }

  /** Removes and yields all items that are due, earliest first. */
  *due(nowMs: number): Generator<number> {
    for (let first = this.#heap[0]; first !== undefined && first.atMs <= nowMs; first = this.#heap[0]) {
      this.#removeFirst();
      if (this.#entries.get(first.id) !== first) continue;
      this.#entries.delete(first.id);
      yield first.id;
    }
  }

  #rise(entry: Entry, from: number): void {
    let index = from;
    while (index > 0) {
      const above = (index - 1) >> 1;
      const parent = this.#heap[above];
      if (parent === undefined || parent.atMs <= entry.atMs) break;
      this.#heap[index] = parent;
      index = above;
    }
    this.#heap[index] = entry;
  }

  #removeFirst(): void {
    const last = this.#heap.pop();
    if (last === undefined || this.#heap.length === 0) return;
    let index = 0;
    for (;;) {
      const left = 2 * index + 1;
      const isRight = (this.#heap[left + 1]?.atMs ?? Infinity) < (this.#heap[left]?.atMs ?? Infinity);
      const below = isRight ? left + 1 : left;
      const child = this.#heap[below];
      if (child === undefined || child.atMs >= last.atMs) break;
      this.#heap[index] = child;
      index = below;
    }
    this.#heap[index] = last;
  }
}
