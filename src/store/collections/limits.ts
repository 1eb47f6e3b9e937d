/** The bounds of calendars and address books in the store. */
import { KIB, MIB } from '../../base/units.ts';

export const collectionLimits = {
  /** Calendars and address books of one mailbox. */
  collections: 200,
  objects: 50_000,
  /** The users and groups with which one collection is shared. */
  shares: 500,
  /** Clients derive an object's name from its UID, and Outlook's UIDs are long. */
  objectNameBytes: 1_024,
  /** All properties of a collection as JSON. The largest is a time zone. */
  propertyBytes: 32 * KIB,
  /** A client that is behind by more removed or replaced objects must list the collection again. */
  keptNames: 2_000,
  /** The index entries that are not stored, of all collections in a copy's process. One takes about 600 bytes. */
  cachedEntries: 100_000,
  /** Headers that are read between two chances to yield. */
  headersPerStep: 25,
  /** Stored entries that are read with one query. */
  rowsPerPage: 100,
  /** The folders that one step of the background indexing looks at (object-indexer.ts). */
  foldersPerStep: 200,
  /** Superseded messages that one change removes besides its own. */
  sweptPerChange: 100,
  /** Scheduling messages of one mailbox that no hub has accepted yet. */
  openSubmissions: 500,
  /** Further invitations reach the inbox only as mail. */
  pendingMessages: 1_000,
  /** What a restore writes in one change. */
  mergedObjects: 100,
  mergedBytes: MIB,
  /** An object's header with the longest name and UID. */
  headerBytes: 64 * KIB,
  subjectCharacters: 200,
};
