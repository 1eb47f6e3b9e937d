/**
 * Decides whether a copy is fit and allowed to be active. failover.ts decides whether it becomes the owner.
 *
 * An in-sync copy must reach the hint (C10, case 10). If its log ends earlier, its disk has lost acknowledged records,
 * and activating it would spread that loss to all copies.
 */
import type { CopyView } from '../copy-control.ts';
import type { ClusteredMailboxServerRecord, StorageGroupRecord } from '../register/register-document.ts';

export interface MountFacts {
  readonly copy: string;
  readonly group: StorageGroupRecord;
  readonly server: ClusteredMailboxServerRecord | undefined;
  readonly view: CopyView | undefined;
  readonly lack?: string | undefined;
  /** `unread`: a witness log counts, and may supply what the copy lacks. `claimed`: it has done so (K4). */
  readonly witnessLog?: 'unread' | 'claimed' | undefined;
}

export type MountObstacle =
  | 'stopped'
  | 'dismounted'
  | 'suspended'
  | 'not-ready'
  | 'failed'
  | 'seeding'
  | 'not-verified'
  | 'behind-hint'
  | 'behind-peer'
  | 'restored';

export interface MayNotMount {
  readonly obstacle: MountObstacle;
  readonly reason: string;
  /** The obstacle will not clear by itself, so another copy should become active if one can. */
  readonly isLasting: boolean;
}

export function mountObstacle(facts: MountFacts): MayNotMount | undefined {
  const behindPeer = facts.lack === undefined ? undefined : lasting('behind-peer', facts.lack);
  return administrativeObstacle(facts) ?? copyUnfit(facts.view) ?? behindHint(facts) ?? behindPeer;
}

function administrativeObstacle({ copy, group, server }: MountFacts): MayNotMount | undefined {
  if (server?.stopped !== undefined) return obstacle('stopped', `the server was stopped: ${server.stopped.reason}`);
  if (!group.mounted) return obstacle('dismounted', 'an administrator dismounted it');
  const comment = group.active === copy ? undefined : group.suspended[copy];
  return comment === undefined ? undefined : obstacle('suspended', `the copy on ${copy} is suspended: ${comment}`);
}

/** The obstacles that even manual activation does not override, because the copy cannot serve at all. */
export function copyUnfit(view: CopyView | undefined): MayNotMount | undefined {
  if (view === undefined || view.state === 'starting' || view.state === 'stopped') {
    return obstacle('not-ready', 'the copy is starting');
  }
  if (view.state === 'failed')
    return lasting('failed', `the copy failed: ${view.failedMessage ?? 'no reason is known'}`);
  if (view.seeding) return lasting('seeding', 'the copy is being seeded');
  return view.mayTakeOver ? undefined : obstacle('not-verified', "the copy's log is not verified yet");
}

function behindHint({ copy, group, view, witnessLog }: MountFacts): MayNotMount | undefined {
  if (view?.restored === true) {
    return lasting(
      'restored',
      'the copy comes from a backup and may lack what was acknowledged; bring back a copy that has it, or accept the loss with Restore-StorageGroupCopy',
    );
  }
  if (group.sharedStorage || view === undefined) return undefined;
  const isInSync = group.inSync.includes(copy);
  // Every active copy wrote a record, and every copy that joined the in-sync set held it. So an empty log means a new
  // disk and not a small loss, whatever the mount dial tolerates.
  if (view.durableLsn === 0 && group.epoch > 0 && !(isInSync && group.inSync.length === 1)) {
    return lasting(
      'behind-hint',
      'the log here is empty, but records were acknowledged; it is filled from another copy',
    );
  }
  const mustReachHint = witnessLog === 'claimed' || (isInSync && witnessLog !== 'unread');
  if (!mustReachHint) return undefined;
  if (view.durableLsn >= group.hint.lsn) return undefined;
  return lasting(
    'behind-hint',
    `the log here ends at ${view.durableLsn}, but ${group.hint.lsn} was acknowledged; bring back a copy that has it, or accept the loss with Restore-StorageGroupCopy`,
  );
}

function obstacle(name: MountObstacle, reason: string): MayNotMount {
  return { obstacle: name, reason, isLasting: false };
}

function lasting(name: MountObstacle, reason: string): MayNotMount {
  return { obstacle: name, reason, isLasting: true };
}
