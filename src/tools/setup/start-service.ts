/**
 * Starts the service of a new host. If the package has a unit for this folder, systemd runs it, also after a reboot.
 * Otherwise it runs under this command, like `holdfast host`, and ends with it.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { closeSync, existsSync, lchownSync, mkdirSync, openSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { SERVICE_DATA_FOLDER } from '../../platform/config/default-data-folder.ts';
import { PROGRAM_NAME } from '../../platform/config/program-name.ts';
import { lockFolder } from '../../platform/disk/folder-lock.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { UNIT_NAME as SERVICE } from '../../platform/process/systemd-unit.ts';
import { exitReason } from '../demo/processes.ts';
import { usageError } from './arguments.ts';

const PROGRAM = fileURLToPath(new URL('../../main.ts', import.meta.url));
const ADDRESS_DROP_IN = `/etc/systemd/system/${SERVICE}.service.d/address.conf`;

export interface StartedService {
  readonly dataFolder: string;
  /** The service is a child of this command, and ends with it. */
  readonly isBelow: boolean;
  /** Rejects if the service exits prematurely. */
  readonly failed: Promise<never>;
  /** Resolves at once if a service manager keeps it running. */
  readonly ended: Promise<void>;
  stop(): Promise<void>;
}

/** `given` is the value of --data. Problem('ArgumentInvalid') */
export function dataFolderFrom(given: unknown, usage: string): string {
  const folder = given ?? (existsSync(SERVICE_DATA_FOLDER) ? SERVICE_DATA_FOLDER : undefined);
  if (typeof folder === 'string' && folder !== '') return resolve(folder);
  throw usageError('--data is missing; it names a new folder for the data of this machine', usage);
}

export function isSystemService(dataFolder: string): boolean {
  return dataFolder === SERVICE_DATA_FOLDER && existsSync('/run/systemd/system');
}

/**
 * Starts the service of a host's folder, unless it is already running. `movesAddress` says whether it will add a
 * floating address. Problem('ServiceNotStarted')
 */
export async function startService(dataFolder: string, movesAddress: boolean): Promise<StartedService> {
  if (isRunning(dataFolder)) return keptBySomebody(dataFolder, async () => undefined);
  // The entry point of the container image waits for this file, then starts the service (packaging/holdfast.sh).
  const startFile = process.env['HOLDFAST_START_FILE'];
  if (startFile && dataFolder === SERVICE_DATA_FOLDER) {
    replaceFile(startFile, '');
    return keptBySomebody(dataFolder, async () => undefined);
  }
  if (!isSystemService(dataFolder)) return below(dataFolder);
  giveToOwner(dataFolder);
  if (movesAddress) await allowAddresses();
  // A package that was installed into an image, where systemd did not run, has left the unit disabled.
  await systemctl('enable', '--quiet', SERVICE);
  await systemctl('start', SERVICE);
  return keptBySomebody(dataFolder, () => systemctl('stop', SERVICE));
}

/**
 * Runs `work` while the service runs. A service that is a child of this command then keeps running until the command is
 * stopped. If `work` fails, it is stopped, unless the cluster `mayNeed` it.
 */
export async function keepRunning(
  service: StartedService,
  work: () => Promise<void>,
  print: (line: string) => void,
  mayNeed = (): boolean => false,
): Promise<void> {
  const later = `${PROGRAM_NAME} host --data ${service.dataFolder}`;
  const stay = async (): Promise<void> => {
    if (service.isBelow) print(`It runs until this command is stopped. Later start it with: ${later}`);
    await service.ended;
  };
  try {
    await Promise.race([work(), service.failed]);
  } catch (error) {
    if (!service.isBelow || isProblem(error, 'Interrupted') || isProblem(error, 'HostStopped')) throw error;
    if (mayNeed()) {
      print(messageOf(error));
      print('The cluster may need this host, so it keeps running. To continue, run the same command beside this one');
      await stay();
    } else await service.stop();
    throw error;
  }
  await stay();
}

async function allowAddresses(): Promise<void> {
  if (!existsSync(ADDRESS_DROP_IN)) {
    mkdirSync(dirname(ADDRESS_DROP_IN), { recursive: true });
    replaceFile(ADDRESS_DROP_IN, '[Service]\nAmbientCapabilities=CAP_NET_ADMIN\n', 0o644);
  }
  await systemctl('daemon-reload');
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

function keptBySomebody(dataFolder: string, stop: () => Promise<void>): StartedService {
  return { dataFolder, isBelow: false, failed: new Promise(() => undefined), ended: Promise.resolve(), stop };
}

/** Root has created the files, but the service's user, who owns the folder, must use them. */
function giveToOwner(folder: string): void {
  const { uid, gid } = statSync(folder);
  for (const entry of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
    lchownSync(join(folder, entry), uid, gid);
}

export async function systemctl(verb: string, ...words: readonly string[]): Promise<void> {
  try {
    await promisify(execFile)('systemctl', [verb, ...words]);
  } catch (error) {
    // The first line is Node's, and repeats the command.
    const [first = '', reason = first] = messageOf(error).trim().split('\n');
    const unit = words.at(-1) ?? SERVICE;
    const next =
      process.getuid?.() === 0
        ? `See "journalctl -u ${unit}", fix the cause and run the command again`
        : 'Run the command as root';
    throw new Problem(
      'ServiceNotStarted',
      `Cannot ${verb} the service ${unit}: ${reason.replace(/\.$/, '')}. ${next}; it resumes where it stopped.`,
      { cause: error },
    );
  }
}

/** Starts the service as a child process, and forwards this command's signals to it. */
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
    if (isInterrupted) throw new Problem('Interrupted', 'The command was interrupted: run it again to continue.');
    throw new Problem(
      'HostStopped',
      `Cannot start this host: ${exitReason(dataFolder)}. Fix that, then run the command again. Its log is ${hostFiles.log(dataFolder)}.`,
    );
  });
  return {
    dataFolder,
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
  return new Promise((ended) => {
    child.once('exit', () => ended());
    child.once('error', () => ended());
  });
}
