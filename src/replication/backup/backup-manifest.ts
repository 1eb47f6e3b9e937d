/**
 * The manifest that describes a backup, and the choice of the backups that a restore needs.
 *
 *   full         the database as of one commit, its packs, and the log from there to the backup's end
 *   incremental  the log from the end of the backup before it (its base); bodies are in the records
 *
 * The manifest is written last, with its own checksum. A backup without one is unfinished, and is ignored. A chain
 * value in the manifest proves that an incremental backup continues the history of its base.
 */
import * as v from 'valibot';
import { sha256 } from '../../base/checksum.ts';
import { formatLsn } from '../../base/lsn.ts';
import { Problem } from '../../base/problem.ts';
import type { Checked } from '../../base/wire/method.ts';
import { count, list, matching } from '../../base/wire/schemas.ts';

export const BACKUP_FORMAT = 1;
export const MANIFEST_NAME = 'manifest.json';

export type BackupType = 'Full' | 'Incremental';

const MAX_FILES = 1_000_000;

/** The names are used as paths, so only those of a backup's files are accepted. */
const fileSchema = v.object({
  name: matching(/^(database\.sqlite|packs\/\d{8,16}\.pack|log\/E00[0-9a-f]{8}\.log)$/),
  sizeBytes: count,
  sha256: matching(/^[0-9a-f]{64}$/),
});

const manifestSchema = v.object({
  format: count,
  /** Name of the backup's folder. */
  id: matching(/^[0-9A-Za-z][0-9A-Za-z-]{0,99}$/),
  type: v.picklist(['Full', 'Incremental']),
  storageGroup: v.string(),
  /** The log stream's signature, in hex. */
  signature: v.string(),
  /** The host whose copy was backed up. */
  host: v.string(),
  takenMs: count,
  /** The backup that this one continues; null for a full one. */
  baseId: v.nullable(v.string()),
  /** The LSN of the database in a full backup, or the end of the base in an incremental one. */
  startLsn: count,
  endLsn: count,
  /** crc of the record `endLsn`. */
  endChain: count,
  files: list(fileSchema, MAX_FILES),
});

export type BackupFile = Checked<typeof fileSchema>;
export type BackupManifest = Checked<typeof manifestSchema>;

export function encodeManifest(manifest: BackupManifest): Buffer {
  const text = JSON.stringify(manifest);
  return Buffer.from(`${text}\n${sha256(Buffer.from(text)).toString('hex')}\n`);
}

/** Problem('BackupDamaged') */
export function decodeManifest(bytes: Buffer, place: string): BackupManifest {
  const damaged = (why: string): Problem =>
    new Problem('BackupDamaged', `Cannot use the backup ${place}: its manifest ${why}. Use another backup.`);
  const [text = '', checksum] = bytes.toString('utf8').split('\n');
  if (sha256(Buffer.from(text)).toString('hex') !== checksum) throw damaged('is damaged');
  const value = JSON.parse(text) as Partial<BackupManifest>;
  if (value.format !== BACKUP_FORMAT) throw damaged(`has format ${String(value.format)}, this version reads 1`);
  if (!v.is(manifestSchema, value) || (value.baseId === null) !== (value.type === 'Full')) throw damaged('is invalid');
  return value;
}

/** The full backup that `last` goes back to, and everything between, oldest first; undefined when a link is missing. */
export function chainTo(last: BackupManifest, all: readonly BackupManifest[]): readonly BackupManifest[] | undefined {
  const chain = [last];
  for (let first = last; first.baseId !== null;) {
    const base = all.find(({ id, signature }) => id === first.baseId && signature === first.signature);
    if (base === undefined || base.endLsn !== first.startLsn || chain.length > all.length) return undefined;
    chain.unshift(base);
    first = base;
  }
  return chain;
}

/** The base for an incremental backup of this log: the backup that reaches furthest and whose chain is complete. */
export function baseFor(signature: string, all: readonly BackupManifest[]): BackupManifest | undefined {
  const usable = all.filter((each) => each.signature === signature && chainTo(each, all) !== undefined);
  return usable.reduce<BackupManifest | undefined>(
    (best, each) => (best === undefined || each.endLsn >= best.endLsn ? each : best),
    undefined,
  );
}

/**
 * The backups to restore `untilLsn` from (undefined: the latest), oldest first: the newest full one that is not beyond
 * it, and as few incremental ones as possible after it. Problem('BackupMissing')
 */
export function planRestore(all: readonly BackupManifest[], untilLsn?: number): readonly BackupManifest[] {
  const reaching = all
    .filter((each) => untilLsn === undefined || each.endLsn >= untilLsn)
    .map((each) => chainTo(each, all))
    .filter((chain) => chain !== undefined)
    .filter(([full]) => full !== undefined && (untilLsn === undefined || full.startLsn <= untilLsn));
  const endOf = (chain: readonly BackupManifest[]): number => chain.at(-1)?.endLsn ?? 0;
  const rank = (chain: readonly BackupManifest[]): number =>
    untilLsn === undefined ? endOf(chain) : (chain[0]?.startLsn ?? 0);
  const best = reaching.reduce<readonly BackupManifest[] | undefined>(
    (chosen, chain) =>
      chosen === undefined ||
      rank(chain) > rank(chosen) ||
      (rank(chain) === rank(chosen) && chain.length < chosen.length)
        ? chain
        : chosen,
    undefined,
  );
  if (best !== undefined) return best;
  const wanted = untilLsn === undefined ? '' : ` that holds ${formatLsn(untilLsn)}`;
  throw new Problem(
    'BackupMissing',
    `Cannot restore: there is no complete backup${wanted}, together with the backups that it is based on. Check the folder of the full backup.`,
  );
}
