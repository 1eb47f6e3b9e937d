/**
 * Decides whether a storage group moves back to its preferred node after a failover. It does so only if an
 * administrator has enabled it: a move pauses clients, and a node that has failed once is more likely to fail again.
 *
 *   prevent     the default: it stays where it is
 *   immediate   as soon as the preferred copy has been in sync for a while without a break
 *   window      the same, within certain hours of the day (UTC)
 *
 * The order of `copies` gives the preference. A storage group that an administrator moved stays there. A failback loses
 * nothing: only an in-sync copy is a target, so in async there is none.
 *
 * A node in maintenance is never a target. Whatever the policy, it moves away what it still serves, which happens if no
 * other copy could take over or Start-NodeMaintenance was interrupted.
 */

import { HOUR_MS } from '../../base/units.ts';
import { hostOf } from '../copy-name.ts';
import { LEAVE_MAINTENANCE_AFTER_MS } from '../limits.ts';
import { isInMaintenance } from '../register/configuration/node-maintenance.ts';
import {
  activatesItself,
  type FailbackPolicy,
  isWanted,
  member,
  type RegisterDocument,
  type StorageGroupRecord,
  serverOf,
} from '../register/register-document.ts';

export interface FailbackFacts {
  readonly document: RegisterDocument;
  readonly storageGroup: string;
  /** The active copy. */
  readonly copy: string;
  /** For how long a copy has been in sync without a break; 0 for one that is not. */
  readonly inSyncForMs: (copy: string) => number;
  readonly wallMs: number;
}

export type FailbackDecision =
  { readonly kind: 'stay'; readonly reason: string } | { readonly kind: 'move'; readonly target: string };

export function decideFailback(facts: FailbackFacts, policy: { readonly failbackAfterMs: number }): FailbackDecision {
  const group = member(facts.document.storageGroups, facts.storageGroup);
  if (group === undefined || group.active !== facts.copy) return stay('it is not active here');
  const server = serverOf(facts.document, facts.storageGroup)?.record;
  if (isInMaintenance(facts.document, facts.copy)) return decideLeaving(facts, group);
  const failback = server?.failback ?? { policy: 'prevent' };
  if (server === undefined || failback.policy === 'prevent') return stay('failback is prevented');
  if (!group.mounted || server.stopped !== undefined) return stay('it is dismounted or its server is stopped');
  if (server.lastMove?.to === hostOf(facts.copy)) return stay('an administrator moved it here');
  if (!isWithin(failback, facts.wallMs)) return stay('it is outside the failback window');
  const [target] = fitAmong(facts.document, group, group.copies.slice(0, group.copies.indexOf(facts.copy)));
  if (target === undefined) return stay('no preferred copy is in sync');
  const waitedMs = facts.inSyncForMs(target);
  return waitedMs < policy.failbackAfterMs
    ? stay(`${target} has been in sync for ${Math.floor(waitedMs / 1_000)} s only`)
    : { kind: 'move', target };
}

function stay(reason: string): FailbackDecision {
  return { kind: 'stay', reason };
}

/** A node that clients cannot reach is no target, because it would hand the group back (ownership/reachability.ts). */
function decideLeaving(
  { document, storageGroup, inSyncForMs }: FailbackFacts,
  group: StorageGroupRecord,
): FailbackDecision {
  if (!isWanted(document, storageGroup)) return stay('it is dismounted or its server is stopped');
  const target = fitAmong(document, group, group.copies).find(
    (copy) =>
      member(document.nodes, hostOf(copy))?.door === undefined && inSyncForMs(copy) >= LEAVE_MAINTENANCE_AFTER_MS,
  );
  return target === undefined ? stay('no other node has been in sync for long enough') : { kind: 'move', target };
}

function fitAmong(document: RegisterDocument, group: StorageGroupRecord, copies: readonly string[]): readonly string[] {
  return copies.filter(
    (copy) =>
      group.inSync.includes(copy) &&
      !Object.hasOwn(group.suspended, copy) &&
      activatesItself(group, copy) &&
      !isInMaintenance(document, copy),
  );
}

/** From `fromHour` up to but excluding `toHour`. The window spans midnight if `fromHour` is the later one. */
function isWithin(failback: FailbackPolicy, wallMs: number): boolean {
  if (failback.policy !== 'window') return true;
  const hour = Math.floor(wallMs / HOUR_MS) % 24;
  const { fromHour, toHour } = failback;
  return fromHour <= toHour ? hour >= fromHour && hour < toHour : hour >= fromHour || hour < toHour;
}

/** Since when each copy has been in sync, as one host has seen it. */
export class InSyncWatch {
  readonly #sinceMs = new Map<string, number>();

  observe(inSync: readonly string[], nowMs: number): void {
    for (const host of this.#sinceMs.keys()) if (!inSync.includes(host)) this.#sinceMs.delete(host);
    for (const host of inSync) if (!this.#sinceMs.has(host)) this.#sinceMs.set(host, nowMs);
  }

  forMs(host: string, nowMs: number): number {
    return nowMs - (this.#sinceMs.get(host) ?? nowMs);
  }
}
