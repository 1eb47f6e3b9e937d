/** CPU time and memory of a set of processes, by role. `all` is the server's sum, without the generator. */
import {
  endedChildrenSeconds,
  type ProcessFacts,
  processorSeconds,
  proportionalBytes,
  sharedStateBytes,
} from '../processes.ts';

export type ByRole = (role: string) => number;

export type Processes = () => readonly ProcessFacts[];

function byRole(processes: readonly ProcessFacts[], read: (pid: number) => number): ByRole {
  const sums = new Map<string, number>();
  for (const { role, pid } of processes) {
    const value = read(pid);
    for (const name of role === 'generator' ? [role] : [role, 'all']) sums.set(name, (sums.get(name) ?? 0) + value);
  }
  return (role) => sums.get(role) ?? 0;
}

/** PSS in bytes, and the files in memory through which access processes share their state. */
export function memoryOf(processes: Processes): ByRole {
  const counted = new Set<string>();
  return byRole(processes(), (pid) => proportionalBytes(pid) + sharedStateBytes(pid, counted));
}

/** Returns a function that gives the CPU seconds since this call. A process that ends counts for its parent's role. */
export function watchProcessors(processes: Processes): () => ByRole {
  const look = () => byRole(processes(), (pid) => processorSeconds(pid) + endedChildrenSeconds(pid));
  const before = look();
  return () => {
    const after = look();
    return (role) => after(role) - before(role);
  };
}
