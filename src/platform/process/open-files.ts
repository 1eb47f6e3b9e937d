/** Reads the limit on this process's file descriptors. Node has raised the soft limit to the hard one at its start. */
import { existsSync, readFileSync } from 'node:fs';

const LIMITS = '/proc/self/limits';

/** Undefined if there is none, or the system is not Linux. */
export function openFilesLimit(): number | undefined {
  const [, digits] = /^Max open files +(\d+)/m.exec(existsSync(LIMITS) ? readFileSync(LIMITS, 'latin1') : '') ?? [];
  return digits === undefined ? undefined : Number(digits);
}
