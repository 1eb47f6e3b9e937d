/**
 * Finds the hosts that keep the format level from rising. Only nodes announce their version in the register, and only
 * once they have joined, so every host is asked.
 */
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { membersOf } from '../../cluster/register/format-level.ts';
import { isEvicted, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostReport } from '../context.ts';

export interface HostBehind {
  readonly host: string;
  /** False if it does not answer, so that its version is unknown. */
  readonly isRunning: boolean;
}

/** In alphabetical order. A node that this host's configuration does not list yet counts as not answering. */
export function hostsBehind(document: RegisterDocument, reports: readonly HostReport[]): readonly HostBehind[] {
  const hosts = new Set([...reports.map(({ host }) => host), ...membersOf(document)]);
  return [...hosts].sort().flatMap((host) => {
    const { reachable = false, highestLevel = 0 } = reports.find((report) => report.host === host) ?? {};
    if (isEvicted(document, host) || highestLevel >= HIGHEST_LEVEL) return [];
    return { host, isRunning: reachable };
  });
}

/** The state of each host with its next step, in sentences. */
export function describeBehind(behind: readonly HostBehind[]): string {
  const sentenceOn = ({ host, isRunning }: HostBehind): string =>
    isRunning
      ? `${host} runs an earlier version. Install the new one there.`
      : `${host} does not answer. Start it, or run Set-ClusterVersion -Without ${host} if it is dead.`;
  return behind.map(sentenceOn).join(' ');
}
