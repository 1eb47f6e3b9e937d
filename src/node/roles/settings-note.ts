/**
 * What administrators set for all front ends stands in the register, which the processes of the roles do not read. The
 * host's service notes it in small files whenever it looks at the register, as it does for postmaster.
 */
import { existsSync, readFileSync } from 'node:fs';
import type { Clock } from '../../base/clock.ts';
import { replaceFile } from '../../host/disk/synced-files.ts';

const FRESH_MS = 1_000;

/** By reader, on the monotonic clock: until when this process goes by what it has read. */
const freshUntilMs = new Map<() => unknown, number>();

/** Undefined: nothing was set. */
export function noteSettings(path: string, settings: object | undefined): void {
  const text = `${JSON.stringify(settings ?? {})}\n`;
  if (text !== readText(path)) replaceFile(path, text);
}

function readText(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : '{}\n';
}

/** The file is ours, whole or not there. It may be asked for with every message, and is read once a second at most. */
export function notedSettings<T extends object>(
  path: string,
  byDefault: T,
  clock: Pick<Clock, 'monotonicMs'>,
): () => T {
  let settings = byDefault;
  const read = (): T => {
    const nowMs = clock.monotonicMs();
    if (nowMs >= (freshUntilMs.get(read) ?? nowMs)) {
      freshUntilMs.set(read, nowMs + FRESH_MS);
      settings = { ...byDefault, ...(JSON.parse(readText(path)) as Partial<T>) };
    }
    return settings;
  };
  return read;
}

/** For a command that returns only when its change holds. */
export function rereadSettings(): void {
  freshUntilMs.clear();
}
