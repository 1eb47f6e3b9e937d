/**
 * A role process has its folder to itself. When a host's service is killed, its role processes end by themselves,
 * but a new service may be quicker: two processes on one log would destroy it. So each takes the folder's lock
 * before it opens anything, and waits for the one that is still to go. One that hangs, or was stopped, never hears
 * that its service is gone; after a while it is killed. It serves nobody: the new service holds the lock of the
 * data folder, so the old service is dead.
 */
import { readFileSync } from 'node:fs';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { type FolderLock, lockFolder, lockHolder } from '../../platform/disk/folder-lock.ts';

const RETRY_MS = 50;
const KILL_AFTER_MS = 3_000;
/** Then this process ends and says who holds the folder; it is started again. */
const LIMIT_MS = 20_000;

export interface TakeFolderOptions {
  readonly folder: string;
  readonly dataFolder: string;
  /** Other hosts lock it, too: who does is no process of this machine. */
  readonly isShared?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The lock goes with the process. Problem('DataFolderInUse' | 'DiskFull' | 'DiskFailed' | ...) */
export async function takeFolder(options: TakeFolderOptions): Promise<FolderLock> {
  const { folder, dataFolder, isShared = false, clock, logger } = options;
  const startedMs = clock.monotonicMs();
  let isKilled = false;
  for (;;) {
    try {
      return lockFolder(folder);
    } catch (error) {
      const waitedMs = clock.monotonicMs() - startedMs;
      if (!isProblem(error, 'DataFolderInUse') || waitedMs > LIMIT_MS) throw error;
      if (waitedMs > KILL_AFTER_MS && !isKilled && !isShared) isKilled = killLeftOver(folder, dataFolder, logger);
    }
    await sleep(clock, RETRY_MS);
  }
}

/** Only a process of the same role and data folder; an administrator's tool may have the lock, too. */
function killLeftOver(folder: string, dataFolder: string, logger: Logger): boolean {
  const processId = lockHolder(folder);
  if (processId === undefined || processId === process.pid || !isSameRole(processId, dataFolder)) return false;
  logger.warn({ processId, folder }, 'a process of the previous service did not exit: it is killed');
  try {
    process.kill(processId, 'SIGKILL');
  } catch {
    return false; // it has ended by itself
  }
  return true;
}

/** By their command lines (Linux): program, role, and what follows, which names the data folder. */
function isSameRole(processId: number, dataFolder: string): boolean {
  try {
    const words = readFileSync(`/proc/${processId}/cmdline`, 'utf8').split('\0');
    const [, program = '', role = ''] = process.argv;
    const at = words.indexOf(program);
    return at > 0 && words[at + 1] === role && words.slice(at + 2).some((word) => word.includes(dataFolder));
  } catch {
    return false; // it is gone, or this is no Linux
  }
}
