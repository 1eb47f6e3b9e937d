/** Lowers the CPU priority of a detached child process, and so of everything that it starts. */
import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';

/** About a tenth of the normal share. The lowest priority would starve a test until its timeouts expire. */
const NICE = 10;

/** Returns false if the child has exited, its priority is lower already, or the system has no autogroups. */
export function lowerPriority(pid: number): boolean {
  try {
    setPriority(pid, NICE);
    // With autogroups, Linux compares nice values only within a session, and a detached child has its own: sched(7).
    writeFileSync(`/proc/${pid}/autogroup`, String(NICE));
    return true;
  } catch {
    return false;
  }
}
