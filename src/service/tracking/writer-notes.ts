/**
 * How the writers of a tracking log tell the service about events that they have lost. The notes are empty files in the
 * log's folder: they outlast their process, and a full disk mostly accepts them.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogGap } from '../../admin/mailflow/tracking-methods.ts';
import { errorCode, isMissing } from '../../base/problem.ts';
import { namesIn } from './tracking-files.ts';

const NOTE = /^(open|lost)-(\d+)-(\d+)$/;

/** Exists from a writer's first event until it closes. */
export function openNote(firstMs: number): string {
  return `open-${firstMs}-${process.pid}`;
}

export function lostNote(startMs: number, endMs: number): string {
  return `lost-${startMs}-${endMs}`;
}

interface Crash {
  /** The period in which a writer that has disappeared may have lost events. */
  readonly startMs: number;
  readonly endMs: number;
  /** Writers that began before this time belong to an earlier service, and their process ids may be in use again. */
  readonly serviceStartMs: number;
}

/** Returns the gaps that the notes tell of, and deletes these notes. */
export async function takeNotes(folder: string, { startMs, endMs, serviceStartMs }: Crash): Promise<readonly LogGap[]> {
  const gaps: LogGap[] = [];
  for (const name of await namesIn(folder)) {
    const [, kind, one, other] = NOTE.exec(name) ?? [];
    const [first, second] = [Number(one), Number(other)];
    if (kind === undefined || (kind === 'open' && first >= serviceStartMs && isRunning(second))) continue;
    // A writer that has closed since the folder was listed has removed its note.
    if (
      !(await rm(join(folder, name)).then(
        () => true,
        (error: unknown) => !isMissing(error),
      ))
    )
      continue;
    if (kind === 'lost') gaps.push({ reason: 'unwritten', startMs: first, endMs: second });
    else gaps.push({ reason: 'crashed', startMs: Math.min(Math.max(first, startMs), endMs), endMs });
  }
  return gaps;
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return errorCode(error) !== 'ESRCH';
  }
}
