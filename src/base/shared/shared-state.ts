/**
 * The state that the access processes of one host have in common, so that it does not matter which of these siblings
 * gets a connection. All operations are synchronous. Monotonic times may be stored, because siblings share that clock.
 */
import { BoundedMap } from '../bounded-map.ts';
import { Counts } from './counts.ts';

/** Like a BoundedMap, but values are copied as by `structuredClone`. If two processes delete a key, one gets true. */
export interface SharedMap<Value> {
  readonly size: number;
  has(key: string): boolean;
  get(key: string): Value | undefined;
  set(key: string, value: Value): void;
  delete(key: string): boolean;
}

/** Within a process, no key may be counted through two `Counts` of one name. */
export interface SharedState {
  /** The counts of a process end with it. */
  counts(name: string): Counts;
  /** The entries outlive the process that set them. */
  map<Value>(name: string, capacity: number, weightOf?: (value: Value) => number): SharedMap<Value>;
  /** A random key that only the siblings and their service know. Absent without siblings. */
  readonly key?: Buffer;
}

export interface SharingOptions {
  /** If absent, `unshared`. */
  readonly sharedState?: SharedState | undefined;
}

/** For a process without siblings. */
export const unshared: SharedState = {
  counts: () => new Counts(),
  map: (_name, capacity, weightOf) => new BoundedMap(capacity, weightOf && { weightOf }),
};
