/** Decides how many access processes a host runs. */
import { availableParallelism, totalmem } from 'node:os';
import { GIB } from '../../base/units.ts';
import { MAX_ACCESS_PROCESSES } from '../config/config.ts';
import { CAN_SHARE_PORTS } from '../network/shared-ports.ts';

/** More would mostly wait for the copies, and each polls them and reads its siblings' counts. */
const MAX_DEFAULT = 8;
/** The machine's memory for each process. An idle one takes about a tenth of this. */
const MEMORY_BYTES = GIB;
/** Set by the demo, whose hosts share one machine. */
export const ACCESS_PROCESSES_VARIABLE = 'HOLDFAST_ACCESS_PROCESSES';

export interface MachineSize {
  readonly cores: number;
  readonly memoryBytes: number;
}

/** Within the limits of the process's cgroup. */
export function machineSize(): MachineSize {
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
  return { cores: availableParallelism(), memoryBytes };
}

/** `hosts` share the machine. The memory is rounded, because the kernel reports a little less than is installed. */
export function defaultAccessProcesses({ cores, memoryBytes }: MachineSize, hosts = 1): number {
  const fitting = Math.min(cores, Math.round(memoryBytes / MEMORY_BYTES));
  return Math.max(1, Math.min(Math.floor(fitting / hosts), MAX_DEFAULT));
}

export function accessProcessCount(configured: number | undefined): number {
  if (!CAN_SHARE_PORTS) return 1;
  const given = Number(process.env[ACCESS_PROCESSES_VARIABLE]);
  const isGiven = Number.isInteger(given) && given >= 1 && given <= MAX_ACCESS_PROCESSES;
  return configured ?? (isGiven ? given : defaultAccessProcesses(machineSize()));
}
