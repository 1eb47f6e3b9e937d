/**
 * The kinds of records that this version knows, and the format level from which each may be written
 * (base/format-levels.ts). A new kind is refused until the cluster has its level: other hosts may not understand it.
 */
import { formatLevelOfKind } from './facts.ts';

export interface RecordFormats {
  /** Undefined for a kind that this version does not know. */
  levelOf(kind: number): number | undefined;
}

export const recordFormats: RecordFormats = { levelOf: formatLevelOfKind };
