/** Every bound of maintenance, in one place. Sizes in bytes. */
import { KIB, MIB } from '../../base/units.ts';

/** A pack is read in pieces of this size: long enough that the disk streams, short enough for a small process. */
export const READ_BYTES = 4 * MIB;

/** The largest gap of unreferenced bytes between two bodies that one read covers. */
export const GAP_BYTES = 64 * KIB;

/**
 * Body rows per query. Each query is a short read transaction, because a long one keeps the WAL file from restarting.
 */
export const PLACES_AT_ONCE = 2_000;

/** Rows whose checksums are compared in one step. */
export const ROWS_AT_ONCE = 2_000;

/** Pages of the database that are read at once. */
export const PAGES_AT_ONCE = 1_024;

/** Errors of SQLite's own check that are kept; one damaged page can cause many. */
export const MAX_DATABASE_ERRORS = 100;

/**
 * How many times the length of a damaged range the search for the next whole entry may checksum (see log/limits.ts).
 */
export const MAX_SEARCH_FACTOR = 16;

/** How often the damaged key ranges of one table are bisected before the rest of the table is given up. */
export const MAX_SALVAGE_PROBES = 4_000;

/** The missing files that are reported for one gap in a log. */
export const MAX_MISSING_FILES = 100;

/** A log folder that changes while it is checked is listed again this often. */
export const MAX_LISTINGS = 16;

/** The part of a long body that is moved in one step while the copy serves. */
export const MOVED_AT_ONCE_BYTES = 256 * KIB;
/** Read ahead into the system's memory, so that no step of the serving thread waits for the disk. */
export const WARMED_BYTES = 2 * MIB;
/** A run that lacks space waits this long for a checkpoint to delete the packs that it has emptied. */
export const SPACE_WAIT_MS = 15_000;
export const SPACE_CHECK_MS = 250;
/** Free pages of the database released in one step. */
export const VACUUMED_PAGES = 32;
/** A pack is emptied if less than this share of it is referenced. */
export const EMPTIED_BELOW_SHARE = 0.75;
/** The share of free pages that is kept, because new messages will use them. */
export const FREE_PAGES_SHARE = 0.05;

/** Pages of the database that are wiped with one commit, while changes wait. */
export const WIPED_PAGES = 1_024;
/** A wipe that has failed is tried again after this time. */
export const WIPE_RETRY_MS = 60_000;
