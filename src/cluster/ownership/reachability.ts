/**
 * Serving means that people reach it. A copy is reached through the front ends that are connected to it, and by people
 * only through those of them that are open. Where a front end is better connected to the copy of another host than to
 * the one that serves, the storage group moves there. What nobody could do better stays. It is always a move that loses
 * nothing: the target gets everything first, and both copies reach each other.
 */

import { type FrontEndState, isBetterFrontEnd } from '../addresses/front-end-state.ts';
import type { CopyView } from '../copy-control.ts';
import { hostOf } from '../copy-name.ts';
import { isInMaintenance } from '../register/node-maintenance.ts';
import { activatesItself, member, type RegisterDocument } from '../register/register-document.ts';

/**
 * How people come to a copy, by the best of the front ends that are connected to it; `hosts`: those that have front
 * ends.
 */
export function reachOf(
  document: RegisterDocument,
  view: Partial<Pick<CopyView, 'doors'>> | undefined,
  hosts: readonly string[],
): FrontEndState {
  // A copy of an earlier version does not say it.
  if (view !== undefined && view.doors === undefined) return 'open';
  const states = (view?.doors ?? [])
    .filter((host) => hosts.includes(host))
    .map((host) => member(document.nodes, host)?.door ?? 'open');
  return states.reduce<FrontEndState>((best, state) => (isBetterFrontEnd(state, best) ? state : best), 'closed');
}

/** Copies that could serve instead, in the order of preference. A node in maintenance is better than no way in. */
export function successorsOf(document: RegisterDocument, storageGroup: string): readonly string[] {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || !group.mounted) return [];
  const { active, copies, inSync, mode, suspended } = group;
  const isLate = (copy: string): number => Number(isInMaintenance(document, copy));
  return copies
    .toSorted((one, other) => isLate(one) - isLate(other))
    .filter(
      (copy) =>
        copy !== active &&
        hostOf(copy) !== hostOf(active ?? copy) &&
        (inSync.includes(copy) || mode === 'async') &&
        !Object.hasOwn(suspended, copy) &&
        activatesItself(group, copy),
    );
}

/** Of an heir that is not in sync. A move waits for the rest of the log, and nobody is served meanwhile. */
export function isCloseBehind({ state, initializing, copyQueueLength }: CopyView): boolean {
  return state === 'passive' && !initializing && copyQueueLength <= 1;
}

/** The first heir that people reach better than the copy that serves. */
export function betterReached(here: FrontEndState, heirs: ReadonlyMap<string, FrontEndState>): string | undefined {
  return [...heirs].find(([, there]) => isBetterFrontEnd(there, here))?.[0];
}
