/** The status that a copy reports to the cluster service, which decides from it which copy may be activated. */
import { epochOf } from '../base/lsn.ts';
import type { CopyView } from '../cluster/copy-control.ts';
import type { CopyFiles } from './copy-files.ts';
import type { CopyHistory } from './history/copy-history.ts';
import type { Follower } from './passive/follower.ts';

export interface CopySituation {
  readonly state: CopyView['state'];
  readonly files: CopyFiles;
  readonly history: Pick<CopyHistory, 'verifiedEpoch' | 'fork'>;
  readonly follower: Pick<Follower, 'state' | 'applyFailure' | 'hold' | 'sourceMayLive'> | undefined;
  /** Why the copy cannot be opened. */
  readonly failure: string | null;
  readonly witness?: { readonly fault: string | undefined; readonly nextAttemptMs: number | undefined } | undefined;
  readonly jobFailures: readonly string[];
  readonly isSuspended: boolean;
  readonly isSeeding: boolean;
  readonly isDatabaseDamaged: boolean;
  /** Present if an automatic reseed is due or running. */
  readonly autoReseed: { readonly failure: string | null } | undefined;
}

export function viewOf(situation: CopySituation): CopyView {
  const { state, files, history, failure, isSuspended, isSeeding, isDatabaseDamaged } = situation;
  const follower = situation.follower?.state;
  const applyFailure = situation.follower?.applyFailure ?? null;
  const progress = follower?.progress ?? null;
  const isPassive = state === 'passive';
  const { generation, epochSeen, endLsn, durableLsn } = files;
  const { autoReseed, witness, jobFailures } = situation;
  const followerFailure = autoReseed === undefined ? (follower?.failure ?? null) : autoReseed.failure;
  const failedMessage = failure ?? applyFailure ?? (isPassive ? (files.epochs.failure ?? followerFailure) : null);
  const hold = isPassive ? (situation.follower?.hold ?? null) : null;
  return {
    state: failedMessage !== null && isPassive ? 'failed' : state,
    epochSeen,
    endLsn,
    durableLsn,
    restored: files.isRestored,
    ...(files.isRestoredToPoint && { isRestoredToPoint: true }),
    logEpoch: epochOf(files.endLsn),
    verifiedEpoch: history.verifiedEpoch,
    ...(history.fork && { fork: history.fork }),
    ...(witness?.fault !== undefined && { witnessFault: witness.fault }),
    ...(witness?.nextAttemptMs !== undefined && { witnessAttemptMs: witness.nextAttemptMs }),
    ...(jobFailures.length > 0 && { jobFailures }),
    generation,
    copyQueueLength: isPassive && progress !== null ? Math.max(0, progress.generation - generation) : 0,
    replayQueueLength: isPassive ? Math.max(0, generation - files.appliedGeneration) : 0,
    failedMessage: failedMessage ?? hold,
    seeding: isSeeding,
    resynchronizing: isPassive && follower?.resynchronizing === true,
    initializing:
      state === 'starting' ||
      (isPassive && !isSuspended && !isSeeding && hold === null && follower?.following !== true),
    sourceMayLive: isPassive && situation.follower?.sourceMayLive === true,
    mayTakeOver:
      (isPassive || state === 'active') &&
      !isSeeding &&
      failure === null &&
      applyFailure === null &&
      !isDatabaseDamaged &&
      files.isComplete,
  };
}
