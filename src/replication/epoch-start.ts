/**
 * The first record of an epoch (C6): it names the end of the epoch before, by which copies recognise where their logs
 * part, and leaves a gap of UIDs where records may be missing. A gap does not protect the UIDs of records that are
 * here and that a missed epoch has gone on without: those are put aside first (C14).
 */
import type { Clock } from '../base/clock.ts';
import type { ActivationGrant } from '../cluster/copy-control.ts';
import { epochOf } from '../log/lsn.ts';
import { encodeFact } from '../store/facts.ts';
import type { CopyFiles } from './copy-files.ts';
import { QUARANTINE } from './passive/divergent-tails.ts';

/** How many positions UIDNEXT moves on for each epoch that may be missing: more than a folder gets in one. */
const UIDS_PER_EPOCH = 1_000_000;
/** Further back than this no copy is made active in earnest; the bound keeps a folder's UIDs from being used up. */
const MAX_MISSING_EPOCHS = 1_000;

export interface EpochStart {
  readonly epoch: number;
  /** Whether the takeover may have left records behind. */
  readonly isLossy: boolean;
  readonly log: { readonly endLsn: number; readonly chain: number };
  readonly host: string;
  readonly incarnation: number;
  readonly clock: Clock;
}

/** Mail in what is cut off comes back from quarantine, under new UIDs. What is applied was committed, and stays. */
export async function cutAtSwitchPoint(files: CopyFiles, { lossy }: ActivationGrant): Promise<void> {
  const point = lossy?.switchPoint;
  if (lossy === null || point === undefined || point.epoch <= files.log.epoch) return;
  await files.log.durable(files.endLsn);
  // This log may have left the point's epoch earlier than the point.
  const before = files.log.epochEnds.findLast(({ epoch }) => epoch <= epochOf(point.lsn));
  const lsn = Math.max(Math.min(before?.lastLsn ?? 0, point.lsn), files.appliedLsn);
  if (lsn === 0 || lsn >= files.endLsn) return;
  await files.endAt(lsn, { folder: `${QUARANTINE}/before-epoch-${lossy.epoch}`, returns: true });
}

/** The gap grows with the number of epochs that this log does not know: each may have begun with a gap of its own. */
export function epochStart(start: EpochStart): { kind: number; payload: Buffer } {
  const { epoch, isLossy, log, host, incarnation, clock } = start;
  const missingEpochs = Math.min(epoch - epochOf(log.endLsn), MAX_MISSING_EPOCHS);
  return encodeFact({
    type: 'EpochStarted',
    epoch,
    previousEndLsn: log.endLsn,
    previousChain: log.chain,
    host,
    incarnation,
    timeMs: clock.wallMs(),
    uidJump: isLossy ? missingEpochs * UIDS_PER_EPOCH : 0,
  });
}
