/**
 * Tunes V8's garbage collection for processes that carry mail. By default V8 scans the whole heap after every 30 MB of
 * new buffers, which was a quarter of all work for 50 KB messages. Here buffers count as heap, and V8 waits until the
 * total has grown by half. A factor of 4 instead of 1.5 was no faster, and doubled the memory for 1 MB messages.
 */
import { setFlagsFromString } from 'node:v8';

/** The first V8 that has the flags. An earlier one would only complain of them. */
const FIRST_V8 = 14;
const FLAGS = [
  '--external-memory-accounted-in-global-limit',
  '--external-memory-max-growing-factor=1.5',
  // Nobody is served while V8 moves old objects together. Its own 4 and 12 MB at a time take 9 ms and more.
  '--compaction-max-evacuated-bytes-mb=1',
  '--compaction-max-evacuated-bytes-mb-for-reduce-memory=2',
];

/**
 * By how much a heap may grow beyond what is alive, in percent. V8's own is 300 where the machine has much memory: 135
 * MB of a copy. A hub's objects live as long as a message waits, so many grow old, and it would collect too often.
 */
const HEAP_GROWTH = { copy: 50, access: 50, hub: 150 };

/** To be called early, once. */
export function tuneGarbageCollection(role: keyof typeof HEAP_GROWTH): void {
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH[role]}`);
  if (Number.parseInt(process.versions.v8, 10) < FIRST_V8) return;
  for (const flag of FLAGS) setFlagsFromString(flag);
}
