/** What `restore-cluster` needs of the place that it restores from: an archive, or a folder of backups. */
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { ClusterDescription } from '../../service/description/cluster-description.ts';
import type { RestoredLog } from '../../service/restore/restored-epoch.ts';

export type Print = (line: string) => void;

export interface SourceOptions {
  /** Absent: as late as possible. */
  readonly untilMs: number | undefined;
  /** Less than was asked for will do. */
  readonly isPartial: boolean;
}

export interface FetchedGroup {
  /** Absent: nothing of it can be restored. */
  readonly log?: RestoredLog;
  /** That log's signature. */
  readonly signature?: string;
  /** It has nothing that happened later. */
  readonly reachedMs: number;
  /** How far it came, for the report. */
  readonly reached: string;
  /** Why that is less than was asked for. */
  readonly shortfall: string | null;
  /** What was done without, at no loss. */
  readonly damage: readonly string[];
}

export interface RestoreSource {
  readonly origin: string;
  /** In force at the time that is wanted. */
  readonly description: ClusterDescription;
  readonly warnings: readonly string[];
  /** As for restoredEpoch. */
  readonly registers: readonly RegisterDocument[];
  readonly unknownEpochs: number;
  /** That the restored cluster goes on with. */
  readonly archive: ArchiveRecord | undefined;
  /** In hex: the keys that open the secrets of `description` and `archive`. */
  readonly keys: readonly string[];
  /** Into `to`, where an earlier attempt may have left something. */
  fetch(storageGroup: string, to: string, onProgress: Print): Promise<FetchedGroup>;
}

export const PARTIAL_HINT = 'With --partial, what can be restored is restored.';

export function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function nothingRestored(why: string): FetchedGroup {
  return { reachedMs: 0, reached: 'EMPTY: its mailboxes and their mail are missing', shortfall: why, damage: [] };
}
