/** The recorded durations of test files. They decide the order and the batches of a run, and are never asserted. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** Seconds by file. */
export type Durations = Readonly<Record<string, number>>;

const PATH = new URL('../../tests/durations.json', import.meta.url);
/** Shorter files are not listed. */
const MIN_SECONDS = 2;

export function readDurations(): Durations {
  return JSON.parse(readFileSync(PATH, 'utf8')) as Durations;
}

/** Files that were not measured keep their entries. */
export function recordDurations(measured: Durations): void {
  const entries = Object.entries({ ...readDurations(), ...measured })
    .filter(([file, seconds]) => seconds >= MIN_SECONDS && existsSync(file))
    .map(([file, seconds]) => [file, Math.round(seconds)] as const)
    .toSorted(([one], [other]) => (one < other ? -1 : 1));
  writeFileSync(PATH, `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`);
}
