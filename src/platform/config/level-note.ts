/**
 * The cluster's format level as a host last saw it in the register. With it a host starts without a majority of the
 * votes, and its processes, which do not read the register, refuse hosts of an earlier version.
 */
import { readFileSync } from 'node:fs';
import { isMissing } from '../../base/problem.ts';
import { replaceFile } from '../disk/synced-files.ts';
import { hostFiles } from './cluster-files.ts';

/** For a new host. A running service updates the note with its other local settings. */
export function writeLevelNote(dataFolder: string, level: number): void {
  replaceFile(hostFiles.formatLevel(dataFolder), `${JSON.stringify({ level })}\n`);
}

/** Undefined if the host has never read the register, or only as version 0.1.0. */
export function readLevelNote(dataFolder: string): number | undefined {
  try {
    return (JSON.parse(readFileSync(hostFiles.formatLevel(dataFolder), 'utf8')) as { level?: number }).level;
  } catch (error) {
    if (isMissing(error) || error instanceof SyntaxError) return undefined;
    throw error;
  }
}
