/**
 * Gives a host's service a higher CPU priority than its role processes. The service renews the host's leases. On a
 * saturated machine it would otherwise queue for a processor behind every busy thread of those processes.
 */
import { getPriority, setPriority } from 'node:os';
import { tellsEffort, threadsOf } from './thread-effort.ts';

/** The difference of the nice values. Linux gives the service three times the share of another thread. */
export const SERVICE_LEAD = 5;
const HIGHEST_NICE = 19;

/** Needs root, or the unit's LimitNICE. Otherwise the service keeps its priority, and its processes go below that. */
export function raiseOwnPriority(): void {
  setNice(process.pid, getPriority() - SERVICE_LEAD);
}

export function lowerPriorityOf(processId: number): void {
  setNice(processId, Math.min(getPriority() + SERVICE_LEAD, HIGHEST_NICE));
}

/** On Linux each thread has its own nice value, which the threads that it starts inherit. */
function setNice(processId: number, nice: number): void {
  try {
    setPriority(processId, nice);
    for (const { id } of tellsEffort ? threadsOf(processId) : []) setPriority(id, nice);
  } catch {
    return; // the system forbids the change, or the process has ended already
  }
}
