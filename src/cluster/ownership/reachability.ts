/**
 * Decides whether clients would reach a storage group better on another host. They reach a copy only through open front
 * ends that are connected to it. If another host's copy has a better front end than the active copy, the storage group
 * moves there. The move loses nothing: the two copies reach each other, and the target gets the whole log first.
 */

import { addressOwners } from '../addresses/address-owners.ts';
import { holdersOf } from '../addresses/address-shares.ts';
import { isBetterFrontEnd } from '../addresses/front-end-state.ts';
import type { CopyView } from '../copy-control.ts';
import { hostOf } from '../copy-name.ts';
import { isInMaintenance } from '../register/configuration/node-maintenance.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { activatesItself, member, type RegisterDocument } from '../register/register-document.ts';

/** The state of the best front end that is connected to a copy. `hosts` are the hosts that have front ends. */
export function reachOf(
  document: RegisterDocument,
  view: Partial<Pick<CopyView, 'doors'>> | undefined,
  hosts: readonly string[],
): FrontEndState {
  // Only a running process reports its front ends.
  if (view !== undefined && view.doors === undefined) return 'open';
  const states = (view?.doors ?? [])
    .filter((host) => hosts.includes(host))
    .map((host) => member(document.nodes, host)?.door ?? 'open');
  return states.reduce<FrontEndState>((best, state) => (isBetterFrontEnd(state, best) ? state : best), 'closed');
}

/**
 * Whether the clients of some floating address would not come to `copy`, to which the front ends of `connected` are
 * connected. The host that serves takes the addresses from a holder that is cut off from it (address-holder.ts). While
 * its own front end is closed it cannot, so the storage group must move to a host that can, or that the holders reach.
 */
export function strandsHolder(
  document: RegisterDocument,
  { storageGroup, copy }: { readonly storageGroup: string; readonly copy: string },
  connected: readonly string[],
): boolean {
  const isClosed = (host: string): boolean => member(document.nodes, host)?.door === 'closed';
  const active = member(document.storageGroups, storageGroup)?.active ?? undefined;
  if (active === undefined || !isClosed(hostOf(active))) return false;
  if (connected.includes(hostOf(copy)) && !isClosed(hostOf(copy))) return false;
  // The addresses of a closed holder are about to move anyway.
  return addressOwners(document)
    .flatMap(([, owner]) => (owner.storageGroups.includes(storageGroup) ? holdersOf(owner) : []))
    .some((holder) => !isClosed(holder) && !connected.includes(holder));
}

/** The copies that could serve instead, in order of preference. A node in maintenance is better than an outage. */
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

/** For a successor that is not in sync. A move waits for the rest of the log, and no client is served meanwhile. */
export function isCloseBehind({ state, initializing, copyQueueLength }: CopyView): boolean {
  return state === 'passive' && !initializing && copyQueueLength <= 1;
}

/** The first successor that clients reach better than the active copy. */
export function betterReached(here: FrontEndState, heirs: ReadonlyMap<string, FrontEndState>): string | undefined {
  return [...heirs].find(([, there]) => isBetterFrontEnd(there, here))?.[0];
}
