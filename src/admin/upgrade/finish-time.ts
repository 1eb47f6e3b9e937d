/**
 * Decides when a rolling upgrade finishes by itself. Raising the level cannot be undone, so one wrong clock must not
 * shorten the wait: it begins by the latest of the hosts' clocks, and ends by the earliest.
 */
import { DAY_MS } from '../../base/units.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostReport } from '../context.ts';
import { hostsBehind } from './hosts-behind.ts';

/** How long every host must have run the new version. Until then any of them can be downgraded. */
export const TRIAL_MS = DAY_MS;

export type UpgradeStep = { readonly do: 'wait' | 'raise' } | { readonly do: 'record'; readonly readyMs?: number };

/** `nowMs` is this host's wall clock. */
export function nextStep(document: RegisterDocument, reports: readonly HostReport[], nowMs: number): UpgradeStep {
  const { readyMs, isHeld = false } = document.upgrade ?? {};
  const behind = hostsBehind(document, reports);
  // A host that is restarted or cut off only delays the end. A downgraded one starts the wait again.
  if (behind.length > 0)
    return { do: readyMs !== undefined && behind.some(({ isRunning }) => isRunning) ? 'record' : 'wait' };
  const clocksMs = reports.map(({ clockAheadMs = 0 }) => Math.round(nowMs + clockAheadMs));
  const latestMs = Math.max(...clocksMs);
  // A time in the future came from a clock that has been corrected since.
  if (readyMs === undefined || readyMs > latestMs) return { do: 'record', readyMs: latestMs };
  return { do: !isHeld && Math.min(...clocksMs) >= readyMs + TRIAL_MS ? 'raise' : 'wait' };
}

/** Undefined if the upgrade is held, or not every host runs the new version. */
export function finishMsOf({ upgrade }: RegisterDocument): number | undefined {
  return upgrade?.readyMs === undefined || upgrade.isHeld === true ? undefined : upgrade.readyMs + TRIAL_MS;
}
