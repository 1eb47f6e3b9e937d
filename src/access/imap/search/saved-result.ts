/**
 * `$`, the result of the last search that was saved (RFC 5182). It is kept as UIDs, so no expunge has to change it: it
 * is held against the view whenever it is used.
 *
 * It is part of the state by which another copy goes on (resume-state.ts), which is told with every answer. So it is
 * short where it can be: neighbours in the folder are one range, since the UIDs between them never come back.
 */
import type { Steps } from '../../../base/async/turns.ts';
import { UidSet } from '../../../mail/uid-set.ts';
import { searchLimits } from '../../limits.ts';

const UIDS_A_STEP = 4_096;
/** Of a range with its comma. */
const LEAST_RANGE_BYTES = 2;

export class SavedResult {
  static readonly EMPTY = new SavedResult(new UidSet());

  readonly uids: UidSet;
  /** '' when it is empty. Undefined: too long to be told, and nobody can go on with the session. */
  readonly told: string | undefined;

  private constructor(uids: UidSet) {
    this.uids = uids;
    const text = uids.ranges().length * LEAST_RANGE_BYTES <= searchLimits.toldResultBytes ? uids.toString() : undefined;
    this.told = text !== undefined && text.length <= searchLimits.toldResultBytes ? text : undefined;
  }

  /** `found` ascend, and are among `view`. */
  static *of(found: Uint32Array, view: Uint32Array): Steps<SavedResult> {
    const uids = new UidSet();
    for (let at = 0, place = 0; at < found.length; place++) {
      if (place % UIDS_A_STEP === 0) yield;
      const first = found[at] ?? 0;
      if ((view[place] ?? first) < first) continue;
      for (at++; at < found.length && found[at] === view[place + 1]; at++) place++;
      uids.add(first, found[at - 1]);
    }
    return new SavedResult(uids);
  }

  static fromTold(told: string | undefined): SavedResult {
    const uids = told === undefined ? undefined : UidSet.parse(told);
    return uids === undefined ? SavedResult.EMPTY : new SavedResult(uids);
  }
}
