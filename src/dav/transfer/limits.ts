/** The bounds of imports of calendars and contacts. */
import { KIB, MIB } from '../../base/units.ts';

export const transferLimits = {
  fileBytes: 50 * MIB,
  /** A request to the copy ends with the object that exceeds this, or after `davLimits.importedObjects`. */
  batchBytes: MIB / 2,
  /** The format is detected in the start of a file. */
  detectedBytes: 64 * KIB,
  /** Skips, and warnings, that a report lists. It counts all of them. */
  listedRemarks: 1_000,
  remarkCharacters: 300,
};
