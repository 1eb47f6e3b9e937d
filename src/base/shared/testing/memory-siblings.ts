/** The shared state of sibling processes, within one process. */
import { BoundedMap } from '../../bounded-map.ts';
import type { Clock } from '../../clock.ts';
import { Counts } from '../counts.ts';
import type { SharedMap, SharedState } from '../shared-state.ts';

/** Each call of the result stands for another process. */
export function memorySiblings(clock: Clock): () => SharedState {
  const tables: Map<string, number>[] = [];
  const maps = new Map<string, SharedMap<unknown>>();
  return () => {
    const own = new Map<string, number>();
    tables.push(own);
    const sum = (key: string): number =>
      tables.reduce((total, table) => total + (table === own ? 0 : (table.get(key) ?? 0)), 0);
    return {
      key: Buffer.alloc(32),
      counts: (name) =>
        new Counts({ clock, publish: (key, count) => own.set(name + key, count), sum: (key) => sum(name + key) }),
      map: <Value>(name: string, capacity: number) => {
        if (!maps.has(name)) maps.set(name, new BoundedMap(capacity));
        return maps.get(name) as SharedMap<Value>;
      },
    };
  };
}
