/** Finds what would keep a new host from serving here, and reports all of it before anything is changed. */
import { execFile } from 'node:child_process';
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { errorCode, messageOf, Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { mayChangeAddresses } from '../../platform/network/floating-addresses/address-program.ts';
import { isSystemService } from './start-service.ts';

const ASK_TIMEOUT_MS = 2_000;

export interface HostNeeds {
  readonly dataFolder: string;
  readonly address: string;
  readonly ports: readonly number[];
  /** Whether the host will add a floating address to its network card. */
  readonly movesAddress: boolean;
}

/** Each message describes an obstacle and what to do about it. */
export async function obstaclesTo({ dataFolder, address, ports, movesAddress }: HostNeeds): Promise<readonly string[]> {
  const ofPorts = await Promise.all(ports.map((port) => portObstacle(address, port)));
  const ofAddress =
    movesAddress && !isSystemService(dataFolder) && !mayChangeAddresses()
      ? 'the floating address needs the program ip and the right CAP_NET_ADMIN. Run this as root'
      : undefined;
  const all = [folderObstacle(dataFolder), ...ofPorts, ofAddress, clockObstacle(Date.now())];
  return [...new Set(all)].filter((obstacle) => obstacle !== undefined);
}

/** Problem('MachineUnfit') if there are any obstacles. */
export function refuseObstacles(cannot: string, obstacles: readonly string[]): void {
  if (obstacles.length === 0) return;
  const list = obstacles.length === 1 ? obstacles : obstacles.map((each, index) => `(${index + 1}) ${each}`);
  throw new Problem('MachineUnfit', `${cannot}: ${list.join('. ')}. Nothing was changed.`);
}

/** The folder itself, or its nearest parent that exists. */
export function nearestExisting(folder: string): string {
  return existsSync(folder) ? folder : nearestExisting(dirname(folder));
}

function folderObstacle(dataFolder: string): string | undefined {
  if (isSystemService(dataFolder) && process.getuid?.() !== 0) return 'starting the service needs root. Use sudo';
  const folder = nearestExisting(dataFolder);
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
    return undefined;
  } catch {
    return `${folder} is not writable. Run this as its owner, or give another folder with --data`;
  }
}

function portObstacle(address: string, port: number): Promise<string | undefined> {
  const known: Readonly<Record<string, string>> = {
    EADDRINUSE: `port ${port} is in use. Stop the program that "ss -ltnp" shows there`,
    EACCES: 'ports below 1024 need root. Use sudo',
    EADDRNOTAVAIL: `this machine does not have the address ${address}. Give one of its own with --address`,
  };
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error) => resolve(known[errorCode(error) ?? ''] ?? `port ${port}: ${messageOf(error)}`));
    server.listen({ host: address, port, exclusive: true }, () => server.close(() => resolve(undefined)));
  });
}

/** Compares the clock with the program's build time, the only reference that is available without a network. */
export function clockObstacle(nowMs: number, builtMs = statSync(fileURLToPath(import.meta.url)).mtimeMs) {
  if (nowMs > builtMs - DAY_MS) return undefined;
  const [now, built] = [nowMs, builtMs].map((timeMs) => new Date(timeMs).toISOString().slice(0, 10));
  return `the clock shows ${now}, but this program was built on ${built}. Set the clock, and enable NTP`;
}

/** Also false if systemd cannot tell. */
export async function isClockUnsynchronised(): Promise<boolean> {
  const words = ['show', '--property=NTPSynchronized', '--value'];
  return await promisify(execFile)('timedatectl', words, { timeout: ASK_TIMEOUT_MS }).then(
    ({ stdout }) => stdout.trim() === 'no',
    () => false,
  );
}
