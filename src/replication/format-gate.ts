/**
 * Ensures that no record is written that a member cannot read (C11). The active copy refuses a change that the
 * cluster's format level does not allow. A passive copy refuses a record of an unknown kind before logging it, because
 * its acknowledgement would claim that it could take over with that record.
 */
import { Problem, temporaryProblem } from '../base/problem.ts';
import type { FormatRange } from '../cluster/register/document-records.ts';
import { reads } from '../cluster/register/format-level.ts';
import type { RecordFormats } from '../store/record-formats.ts';

/** For a copy's process that was started from other files than its service. Problem('FormatLevelUnreadable') */
export function checkReads(range: FormatRange, level: number): void {
  if (reads(range, level)) return;
  throw new Problem(
    'FormatLevelUnreadable',
    `Cannot activate this copy: the cluster writes at format level ${level}, and this version reads ${range.lowest} to ${range.highest}. Restart this host's service with the version that is installed.`,
  );
}

/** Problem('FormatLevelTooLow') */
export function checkMayWrite(kinds: readonly number[], formats: RecordFormats, level: number): void {
  for (const kind of kinds) {
    const needed = formats.levelOf(kind);
    if (needed !== undefined && needed <= level) continue;
    throw temporaryProblem(
      'FormatLevelTooLow',
      `Cannot accept a change: it needs format level ${needed ?? 'of a newer version'}, and the cluster writes at ${level}. When every host is updated, run Set-ClusterVersion.`,
    );
  }
}

/** Problem('UnknownRecordKind') */
export function checkIsKnown(kind: number, formats: RecordFormats): void {
  if (formats.levelOf(kind) !== undefined) return;
  throw new Problem(
    'UnknownRecordKind',
    `Cannot accept a record of kind ${kind} from the active copy: this version does not know it. Update this host.`,
  );
}
