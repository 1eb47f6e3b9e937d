/**
 * The register's record of the archive: its location, and this cluster's history. The register is also stored on a
 * witness's share, so the secrets are sealed with a key that only the hosts have.
 */
import { Problem } from '../../base/problem.ts';

export interface ArchiveRecord {
  /** `s3://bucket/path`, or a folder that every node reaches under this path. */
  readonly to: string;
  readonly endpoint?: string;
  readonly region?: string;
  readonly accessKeyId?: string;
  readonly sealedSecret?: string;
  /** The session token of temporary credentials. */
  readonly sealedToken?: string;
  /** The archive's key, as hex digits before it was sealed. */
  readonly sealedKey: string;
  /** The folder of the archive that only this cluster writes to. */
  readonly history: string;
  /** For how long every point in time can be restored. */
  readonly keepMs: number;
  /** The interval between two drills; a week if absent. */
  readonly drillIntervalMs?: number;
  /** When this history began. */
  readonly sinceMs: number;
  /** The history that this cluster was restored from. */
  readonly parent?: string;
}

/** What a copy has fetched from the archive before a forced activation. It is kept for the loss report. */
export interface ArchiveFetch {
  /** The end of the copy's log before and after the fetch. */
  readonly fromLsn: number;
  readonly throughLsn: number;
  /** When the fetch began. A restore to this time ends with all that the archive had. */
  readonly atMs?: number;
  /** Why the archive may have more than was fetched. */
  readonly shortfall?: string;
  /** The archive was not read: the copy comes from a backup, or the administrator has declined. */
  readonly skipped?: 'backup' | 'declined';
}

/** `action` is for the error message. Problem('ArchiveDisabled') */
export function requireArchive({ archive }: { readonly archive?: ArchiveRecord }, action: string): ArchiveRecord {
  if (archive !== undefined) return archive;
  throw new Problem('ArchiveDisabled', `Cannot ${action}: no archive is enabled. Enable-Archive sets one up.`);
}
