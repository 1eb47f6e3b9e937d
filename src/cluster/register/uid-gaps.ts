/**
 * How far a takeover with a loss moves UIDs on (C6), in steps: one for each epoch that the successor's log does not
 * know. A missed epoch may itself have begun with a gap of many steps, and its UIDs lie behind that. Only the register
 * can tell the successor of it, so each loss on record lists the gaps of those before it.
 */
import { epochOf } from '../../base/lsn.ts';
import { MAX_UID_GAPS } from '../limits.ts';
import type { LossyFailover, UidGap } from './register-document.ts';

/** Further back than this no copy is made active in earnest; the bound keeps a folder's UIDs from being used up. */
const MAX_STEPS = 1_000;

/** For a log that ends under `logEpoch`, and goes on under `epoch` after `loss`. */
export function gapSteps({ earlierGaps = [] }: LossyFailover, epoch: number, logEpoch: number): number {
  const missed = earlierGaps.filter((gap) => gap.epoch > logEpoch);
  return Math.min(MAX_STEPS, epoch - logEpoch + missed.reduce((sum, { steps }) => sum + steps, 0));
}

/** What the loss after `last` lists. The two oldest become one: the gap of a copy that missed so many is too wide. */
export function gapsUpTo(last: LossyFailover): readonly UidGap[] {
  const { epoch, lastKept, earlierGaps = [] } = last;
  const gaps = [...earlierGaps, { epoch, steps: gapSteps(last, epoch, epochOf(lastKept.lsn)) }];
  const [first, second, ...rest] = gaps;
  if (gaps.length <= MAX_UID_GAPS || first === undefined || second === undefined) return gaps;
  return [{ epoch: second.epoch, steps: Math.min(MAX_STEPS, first.steps + second.steps) }, ...rest];
}
