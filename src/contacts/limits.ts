/** The limits of vCards, address book queries and contact files. */
import { KIB, MIB } from '../base/units.ts';

export const contactLimits = {
  cardBytes: MIB,
  /** A group in Apple's Contacts has one property for each member. */
  cardProperties: 20_000,
  propertyParameters: 100,
  uidCharacters: 1_000,
  /** The property filters, parameter filters and text matches of one query, together. */
  filterTests: 64,
  filterTextCharacters: 1_000,
  nameCharacters: 200,
  requestedProperties: 200,
  /** Google writes a few columns for each phone number of the contact that has most of them. */
  csvColumns: 1_000,
  /** Titles and the like above the row that names the columns. */
  csvRowsAboveHeader: 20,
  csvHeaderCharacters: 64 * KIB,
} as const;
