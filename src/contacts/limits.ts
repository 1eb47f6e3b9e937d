/** The limits of vCards, address book queries and contact files. */
import { KIB, MIB } from '../base/units.ts';

export const contactLimits = {
  /** Phones upload a photo as it was taken, and Base64 adds a third. */
  cardBytes: 8 * MIB,
  /** A card without its photos, logos and sounds. */
  textBytes: MIB,
  /** A group in Apple's Contacts has one property for each member. */
  cardProperties: 20_000,
  propertyParameters: 100,
  uidCharacters: 1_000,
  /** The property filters, parameter filters and text matches of one query, together. */
  filterTests: 64,
  filterTextCharacters: 1_000,
  nameCharacters: 200,
  requestedProperties: 200,
  /** A card in a file may be larger than a stored one, because its photo can be left out. */
  fileCardBytes: 16 * MIB,
  fileCardLines: 240_000,
  fileLinesPerStep: 2_000,
  /** Google writes a few columns for each phone number of the contact that has most of them. */
  csvColumns: 1_000,
  csvRowCharacters: 256 * KIB,
  /** Rows, such as headings, above the row that names the columns. */
  csvRowsAboveHeader: 20,
  csvHeaderCharacters: 64 * KIB,
} as const;
