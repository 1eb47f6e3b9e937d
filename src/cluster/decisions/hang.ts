/**
 * A copy that hangs (case 21): its process stands still, or its disk does. Its host lives and renews the lease, so
 * nobody else would ever move. Nobody is answered wrongly, and nobody is answered. The host watches the process from
 * outside (base/watchdog.ts), counts a hung copy as failed, and gives its storage group up where another copy may lead.
 */
import { describeStall, type Stall } from '../../base/watchdog.ts';
import type { CopyView } from '../copy-control.ts';
import type { StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import { hasPossibleSuccessor } from './failover.ts';

/** Whoever lets a dead host be waited for longer (Set-Cluster -TakeoverTime) has slow machines. */
export function hangLimitMs({ hangMs, graceMs }: Pick<ClusterTiming, 'hangMs' | 'graceMs'>): number {
  return Math.max(hangMs, 2 * graceMs);
}

/** What a copy last said of itself, with what its watchdog knows better. `folder`: where it lies. */
export function watchedView(view: CopyView, stall: Stall | undefined, folder: string): CopyView {
  if (stall === undefined) return view;
  const reason = describeStall(stall, folder);
  const stalled = { ...view, stall: { reason, isHung: stall.isHung } };
  return stall.isHung ? { ...stalled, state: 'failed', failedMessage: reason, mayTakeOver: false } : stalled;
}

/** Where nobody else may lead it is kept: it serves again the moment that its disk answers. */
export function decideHang(view: CopyView, group: StorageGroupRecord, copy: string): 'keep' | 'give-up' {
  return view.stall?.isHung === true && hasPossibleSuccessor(group, copy) ? 'give-up' : 'keep';
}
