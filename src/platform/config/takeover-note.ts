/**
 * The takeover time as a host last saw it in the register. A starting service and the shell need it for their timeouts
 * before they can read the register. It is only a hint: no lease depends on it.
 */
import { readFileSync } from 'node:fs';
import { MAX_GRACE_MS, usualTimes } from '../../cluster/timing.ts';
import { replaceFile } from '../disk/synced-files.ts';
import { hostFiles } from './cluster-files.ts';

/** Assumed by a program that has no note, and so cannot know whether the cluster's machines are slow. */
export const UNKNOWN_TAKEOVER_MS = 20_000;

export function takeoverNote(takeoverMs = usualTimes.graceMs): { readonly takeoverMs: number } {
  return { takeoverMs };
}

/** For a new host. A running service updates the note with its other local settings. */
export function writeTakeoverNote(dataFolder: string, takeoverMs: number | undefined): void {
  replaceFile(hostFiles.takeoverTime(dataFolder), `${JSON.stringify(takeoverNote(takeoverMs))}\n`);
}

/** Undefined if the note is missing or unusable. */
export function readTakeoverNote(dataFolder: string): number | undefined {
  try {
    const { takeoverMs } = JSON.parse(readFileSync(hostFiles.takeoverTime(dataFolder), 'utf8')) as Record<
      string,
      unknown
    >;
    return typeof takeoverMs === 'number' && takeoverMs > 0 && takeoverMs <= MAX_GRACE_MS ? takeoverMs : undefined;
  } catch {
    return undefined; // the next poll of the register writes it again
  }
}
