/** The limits of transport rules. Customers write them, and they run on the thread that receives everybody's mail. */
import { MIB } from '../../base/units.ts';

export const ruleLimits = {
  /** For the organisation, and for each domain. */
  rules: 100,
  nameCharacters: 64,
  /** Words, patterns or addresses in one condition. */
  values: 100,
  valueCharacters: 128,
  copyTargets: 10,
  disclaimerCharacters: 5_000,
  /** A message with a larger text, or with more alternatives, gets its disclaimer as a separate part. */
  editedPartBytes: MIB,
  editedParts: 4,
};
