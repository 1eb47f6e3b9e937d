/** The archive settings that a copy receives, and the archive status that it reports. */

import type { SeedFromArchive } from '../seeding/seed-gathering.ts';
import type { Archive } from './archive.ts';
import type { ArchiveLimits } from './limits.ts';

/** The archive's settings. The same object is used for as long as they do not change. */
export interface ArchiveSetup {
  /** The id of this cluster's history. */
  readonly history: string;
  /** The folder of that history. Throws if the settings cannot be used here. */
  readonly open: () => Archive;
  /** Stages a seed from the archive (`gatherFromArchive`). If absent, this copy is not seeded from the archive. */
  readonly gather?: (seed: SeedFromArchive) => Promise<void>;
  readonly keepMs: number;
  /**
   * Restores the storage group from the archive and compares it with this copy. Resolves with the record at which they
   * are equal. Problem('DrillFailed') if the archive is at fault. Absent: this copy makes no drills.
   */
  readonly drill?: (subject: DrillSubject, onProgress: (line: string) => void) => Promise<number>;
  readonly limits?: ArchiveLimits;
}

export interface DrillSubject {
  readonly storageGroup: string;
  readonly signature: string;
  /** The restore must reach this record: it was committed when the drill began. */
  readonly committedLsn: number;
}

export interface DrillResult {
  readonly atMs: number;
  readonly seconds: number;
  /** The last record that the drill restored; 0 if it failed. */
  readonly lsn: number;
  readonly failure: string | null;
}

/** A copy's archive status. The active copy's is authoritative, because only it takes bases and runs drills. */
export interface ArchiveFacts {
  readonly history: string;
  /** The archive has the log up to this record; null while that is not known. */
  readonly archivedLsn: number | null;
  /** The age of the oldest committed record that is not known to be in the archive; 0 without one. */
  readonly behindSeconds: number;
  /** Whether the bases and drills were read since the activation. Until then the next three fields are meaningless. */
  readonly isSurveyed: boolean;
  /** The base from which a restore would begin now. Null if nothing can be restored yet. */
  readonly base: { readonly takenMs: number; readonly lsn: number } | null;
  /** The earliest time that can be restored. */
  readonly earliestMs: number | null;
  readonly drill: DrillResult | null;
  /** Long work that is under way, with its last line of progress (base/byte-progress.ts). */
  readonly work: { readonly what: 'base' | 'drill'; readonly progress: string } | null;
  /** Why the last attempt to send the log, to take a base or to remove old objects failed. */
  readonly failure: string | null;
  /** For how long every such attempt has failed; 0 without a failure. */
  readonly failingSeconds: number;
  /** For how long this copy has been the active one, with these settings; 0 on a passive one. */
  readonly activeSeconds: number;
}
