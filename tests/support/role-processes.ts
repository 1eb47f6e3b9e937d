/** The processes of one host, by their roles. Linux. */
import { readdirSync, readFileSync } from 'node:fs';

export type Role = 'host' | 'copy' | 'hub' | 'access' | 'share' | 'jobs' | 'keeper';

/**
 * `group`: the process group of the host, which is the id of its service. `storageGroup` selects among its copies.
 * Undefined: none runs now.
 */
export function processOf(group: number, role: Role, storageGroup?: string): number | undefined {
  return processesOf(group, role, storageGroup)[0];
}

export function processesOf(group: number, role: Role, storageGroup?: string): readonly number[] {
  const isIt = (id: string): boolean => {
    try {
      const stat = readFileSync(`/proc/${id}/stat`, 'latin1');
      const [, , memberOf] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      const words = readFileSync(`/proc/${id}/cmdline`, 'utf8').split('\0');
      const [ownRole, args = ''] = words.slice(words.findIndex((word) => /main\.[jt]s$/.test(word)) + 1);
      const isWanted = storageGroup === undefined || args.includes(`"storageGroup":${JSON.stringify(storageGroup)}`);
      return Number(memberOf) === group && ownRole === role && isWanted;
    } catch {
      return false; // it has ended
    }
  };
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && isIt(name))
    .map(Number);
}

/** SIGSTOP. Returns what lets it go on, if its service has not ended it by then. */
export function stopProcess(group: number, role: Role): () => void {
  const id = processOf(group, role);
  if (id === undefined) throw new Error(`the host ${group} has no process ${role}`);
  process.kill(id, 'SIGSTOP');
  return () => void (processOf(group, role) === id && process.kill(id, 'SIGCONT'));
}
