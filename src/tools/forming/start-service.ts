/**
 * The service of a host that was just made. Where the package has one for this folder, systemd runs it from now on,
 * also after a restart. Elsewhere it runs below this command, as `holdfast host` does, and ends with it.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { closeSync, existsSync, lchownSync, openSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { hostFiles } from '../../host/config/cluster-files.ts';
import { SERVICE_DATA_FOLDER } from '../../host/config/default-data-folder.ts';
import { lockFolder } from '../../host/disk/folder-lock.ts';
import { lastWords } from '../demo/processes.ts';

const PROGRAM = fileURLToPath(new URL('../../main.ts', import.meta.url));
const SERVICE = 'holdfast';

export interface StartedService {
  /** It ends with this command. */
  readonly isBelow: boolean;
  /** Rejects when it ends before it should. */
  readonly failed: Promise<never>;
  /** Resolves at once where somebody else keeps it running. */
  readonly ended: Promise<void>;
  stop(): Promise<void>;
}

/** Of a host's folder. One that runs already is left alone. Problem('ServiceNotStarted') */
export async function startService(dataFolder: string): Promise<StartedService> {
  if (isRunning(dataFolder)) return keptBySomebody(async () => undefined);
  if (dataFolder !== SERVICE_DATA_FOLDER || !existsSync('/run/systemd/system')) return below(dataFolder);
  giveToOwner(dataFolder);
  await systemctl('start');
  return keptBySomebody(() => systemctl('stop'));
}

function isRunning(dataFolder: string): boolean {
  try {
    lockFolder(dataFolder).release();
    return false;
  } catch (error) {
    if (isProblem(error, 'DataFolderInUse')) return true;
    throw error;
  }
}

function keptBySomebody(stop: () => Promise<void>): StartedService {
  return { isBelow: false, failed: new Promise(() => undefined), ended: Promise.resolve(), stop };
}

/** Made by root, used by the service's user, to whom the folder belongs. */
function giveToOwner(folder: string): void {
  const { uid, gid } = statSync(folder);
  for (const entry of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
    lchownSync(join(folder, entry), uid, gid);
}

async function systemctl(verb: 'start' | 'stop'): Promise<void> {
  try {
    await promisify(execFile)('systemctl', [verb, SERVICE]);
  } catch (error) {
    throw new Problem(
      'ServiceNotStarted',
      `Cannot ${verb} the service ${SERVICE}: ${messageOf(error).trim().split('\n').at(-1)}. Run the command as root; it goes on where it was.`,
      { cause: error },
    );
  }
}

/** A signal to this command is one to the host. */
function below(dataFolder: string): StartedService {
  const log = openSync(hostFiles.log(dataFolder), 'a', 0o600);
  const child = spawn(process.execPath, [PROGRAM, 'host', '--data', dataFolder], { stdio: ['ignore', log, log] });
  closeSync(log);
  let isInterrupted = false;
  const interrupt = (): void => {
    isInterrupted = true;
    child.kill('SIGTERM');
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, interrupt);
  const ended = endOf(child);
  const failed = ended.then((): never => {
    if (isInterrupted) throw new Problem('Interrupted', 'Joining was interrupted: give the command again to go on.');
    throw new Problem(
      'HostStopped',
      `Cannot start this host: ${lastWords(dataFolder)}. Mend that, then give the command again. Its log is ${hostFiles.log(dataFolder)}.`,
    );
  });
  return {
    isBelow: true,
    failed,
    ended,
    stop: async () => {
      child.kill('SIGTERM');
      await ended;
    },
  };
}

function endOf(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.once('exit', () => resolve());
    child.once('error', () => resolve());
  });
}
