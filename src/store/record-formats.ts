/**
 * The kinds of records that this version knows, and the format level from which each may be written
 * (base/format-levels.ts). A kind that is added after a release gets the next level. It is refused until the cluster
 * has that level, because other hosts may not understand it.
 */
import { formatLevelOfKind } from './facts.ts';

export interface RecordFormats {
  /** Undefined for a kind that this version does not know. */
  levelOf(kind: number): number | undefined;
}

export const recordFormats: RecordFormats = { levelOf: formatLevelOfKind };
