/** Lets only one job process of a host run at a time: two imports into one mailbox would add messages twice. */
import { rmSync } from 'node:fs';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { lockHolder } from '../../platform/disk/folder-lock.ts';
import { isZombie } from '../../platform/process/thread-effort.ts';
import { type TakeFolderOptions, takeFolder } from '../common/exclusive-folder.ts';

/** Waits for the previous job process to exit, or kills it. Problem('DataFolderInUse') */
export async function excludePredecessor(options: Omit<TakeFolderOptions, 'folder'>): Promise<void> {
  const folder = hostFiles.jobs(options.dataFolder);
  try {
    // A killed process keeps its lock while one thread is blocked on a hung share, but it runs no more code.
    const holder = lockHolder(folder);
    if (holder !== undefined && isZombie(holder)) rmSync(folder, { recursive: true });
    await takeFolder({ ...options, folder });
  } catch (error) {
    if (isProblem(error, 'DataFolderInUse')) {
      const state = `the previous one (process ${lockHolder(folder)}) does not exit, probably because a disk or share hangs`;
      throw new Problem(error.code, `Cannot start a job process: ${state}. Check the path of its last job.`);
    }
    // Jobs must run on a full or read-only disk too: they free space, and move mailboxes away.
    options.logger.warn({ reason: messageOf(error) }, 'the job process runs without its lock');
  }
}
