/**
 * Which kinds of records a version of the software knows, and since which format level of the cluster each may be
 * written (base/format-levels.ts). A kind that is added after a release gets the next level there, and until
 * the cluster is raised to it the change that it records is refused: the other host may not know what to do with it.
 */
import { formatLevelOfKind } from './facts.ts';

export interface RecordFormats {
  /** undefined: a kind that this version does not know. */
  levelOf(kind: number): number | undefined;
}

/** As the table of kinds says (facts.ts). */
export const recordFormats: RecordFormats = { levelOf: formatLevelOfKind };
