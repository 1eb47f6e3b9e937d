/**
 * The key of an archive is made by the shell, where the administrator is: the service may run on another machine, as
 * another user and in a sandbox. The file is on disk before the cluster hears of the key.
 */
import { lstatSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { isProblem } from '../../base/problem.ts';
import { makeKeyFile, readKeyFile } from '../../platform/archive/key-file.ts';
import { machineRandom } from '../../platform/process/machine.ts';
import { keyFileText, newKey } from '../../replication/archive/archive-key.ts';
import { escapeControl } from './format.ts';

export interface KeyFileUse {
  readonly path: string;
  /** Nothing will be encrypted, so no file is made. */
  readonly isTrial: boolean;
  readonly tell: (text: string) => void;
}

/** `use` gets the text of the file. Problem('ArchiveKeyInvalid' | 'ArchiveKeyUnwritten'), and those of `use` */
export async function withKeyFile<T>(given: KeyFileUse, use: (text: string) => Promise<T>): Promise<T> {
  const path = resolve(given.path);
  if (isThere(path)) return await use(keyFileText(await readKeyFile(path)));
  const text = keyFileText(newKey(machineRandom));
  if (given.isTrial) return await use(text);
  await makeKeyFile(path, text);
  const advice = 'Keep a copy away from the cluster: without it, nothing can be restored from the archive';
  given.tell(`A new key is in ${escapeControl(path)}. ${advice}.\n`);
  try {
    return await use(text);
  } catch (error) {
    // It would pass for the key of the archive that there is. After any other failure it may be in use.
    if (!isProblem(error, 'ArchiveEnabled')) throw error;
    await rm(path);
    given.tell('The new key was not used, and its file is deleted.\n');
    throw error;
  }
}

/** What cannot be looked at counts as there: reading it tells why. */
function isThere(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch {
    return true;
  }
}
