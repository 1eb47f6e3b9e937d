/** The file in a host's data folder in which an age ledger (base/age-ledger.ts) survives restarts. */
import { readFile } from 'node:fs/promises';
import type { AgeFile } from '../../base/age-ledger.ts';
import { isMissing } from '../../base/problem.ts';
import { replaceFileOnPool } from '../disk/synced-files.ts';

/** `subject`: the path of what ages. The file stands beside it, so that nobody takes it for one of the items. */
export function ageFileOf(subject: string): AgeFile {
  const path = `${subject}-ages.json`;
  return {
    read: () => readFile(path).catch((error: unknown) => (isMissing(error) ? undefined : Promise.reject(error))),
    write: (bytes) => replaceFileOnPool(path, bytes),
  };
}
