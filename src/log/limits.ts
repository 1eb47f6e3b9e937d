/** Every bound of the log, in one place. Sizes in bytes. */
import { KIB, MIB } from '../base/units.ts';

/** The default is Exchange 2007's 1 MB, small enough to ship whole. */
export const DEFAULT_FILE_SIZE_BYTES = MIB;

/** One record's payload at most: a message of the largest size that transport accepts, with its facts around it. */
export const MAX_PAYLOAD_BYTES = 160 * MIB;

/** What may wait for the group commit before `append` refuses with `LogBusy`; more than one largest record. */
export const MAX_QUEUED_BYTES = 256 * MIB;

/** One write of the group commit takes whole records up to this size, or one bigger record alone. */
export const MAX_BATCH_BYTES = 4 * MIB;

/** A batch of this share of a file is handed over during a write. A smaller one waits, to share an fdatasync. */
export const AHEAD_PART_OF_FILE = 0.5;

/** Writes handed to the device and not yet durable. */
export const MAX_WRITES_UNDER_WAY = 4;

/** A reader takes this much of a file at once; one bigger record is read alone. */
export const READ_CHUNK_BYTES = 256 * KIB;

/** Space set aside for a clean stop on a full disk. */
export const RESERVE_FILES = 2;

/** Next files that are made before they are needed: at full speed one is used up faster than one is made. */
export const FILES_AHEAD = 3;

/** Files that are written to, or were, and have not durably got their names yet; the next one waits. */
export const MAX_UNNAMED_FILES = 16;

/** Between two rounds of giving files their names, each with two syncs of the folder. */
export const NAMING_PAUSE_MS = 100;

/** Truncated files that share one sync of the folder. */
export const MAX_RETIRED_AT_ONCE = 128;

/**
 * Truncated files that are kept for reuse. Many are truncated at once, after a checkpoint or a backup. With only 32
 * kept, 40 % of the next files had to be created, and zeros cost as much to write as records.
 */
export const RECYCLED_FILES = 96;

/** Under heavy load more are kept: as many as are used during this many free-space checks, up to the maximum. */
export const RECYCLED_FOR_CHECKS = 3;
export const MAX_RECYCLED_FILES = 512;

/** The factor by which that number shrinks at each check, when fewer are used. */
export const RECYCLED_DECAY = 0.9;

/**
 * How many times the length of the searched bytes the search behind a bad record may checksum. Honest bytes need less
 * than twice; only a message built to look like thousands of records comes here, and then the answer is "damage".
 */
export const MAX_EVIDENCE_FACTOR = 16;
