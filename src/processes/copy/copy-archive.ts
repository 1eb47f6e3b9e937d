/** Reads the archive settings in a copy's process, from the file in which the service caches them from the register. */
import { Mutex } from '../../base/async/mutex.ts';
import { Problem } from '../../base/problem.ts';
import { mapArchiveSecrets } from '../../cluster/credentials/sealed-fields.ts';
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import { renewedAccessOf } from '../../platform/archive/archive-access.ts';
import { type ArchiveAccess, openForRestore, openForSending } from '../../platform/archive/open-archive.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { openSetting } from '../../platform/config/sealed-setting.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { startThread, threadLimits } from '../../platform/process/threads.ts';
import type { ArchiveSetup } from '../../replication/archive/archive-facts.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { gatherFromArchive } from '../../replication/archive/reading/seed-from-archive.ts';
import { resultOf } from '../../transfer/merge/thread-result.ts';
import { localSettings } from '../common/local-settings.ts';
import type { DrillOrder } from './archive-drill-thread.ts';

/** `root` is the copy's folder. */
export function notedArchive(dataFolder: string, root: string): () => ArchiveSetup | undefined {
  const noted = localSettings<Partial<ArchiveRecord>>(hostFiles.archive(dataFolder), {}, machineClock);
  let known: KnownArchive | undefined;
  const drills = new Mutex();
  const setupOf = ({ history, keepMs, drillIntervalMs }: ArchiveRecord, access: () => ArchiveAccess): ArchiveSetup => ({
    history,
    keepMs,
    ...(drillIntervalMs !== undefined && { limits: { ...archiveLimits, drillIntervalMs } }),
    open: () => openForSending(access()).below(history),
    gather: (seed) => {
      const onProgress = (line: string): void => {
        seed.checkStopped();
        seed.onProgress(line);
      };
      return gatherFromArchive(openForRestore(access(), onProgress).below(history), seed);
    },
    // Drills are serialised: one that began before a failover or a change of settings may still be using the folder.
    drill: (subject, onProgress) =>
      drills.run(() => runDrill({ ...subject, access: access(), history, root }, onProgress)),
  });
  return () => {
    const settings = noted();
    if (settings.history === undefined) return undefined;
    const [record, sealed] = [settings as ArchiveRecord, JSON.stringify(settings)];
    if (sealed === known?.sealed) return known.setup;
    const meaning = meaningOf(record, dataFolder);
    if (meaning === known?.meaning) return Object.assign(known, { sealed, record }).setup;
    const access = (): ArchiveAccess => renewedAccessOf(latest.record, dataFolder);
    const latest: KnownArchive = { sealed, meaning, record, setup: setupOf(record, access) };
    known = latest;
    return latest.setup;
  };
}

interface KnownArchive {
  /** The record as JSON. */
  sealed: string;
  readonly meaning: string;
  record: ArchiveRecord;
  readonly setup: ArchiveSetup;
}

/**
 * A form of the record for comparisons, which stays the same when the secrets are resealed with another key. A secret
 * that cannot be decrypted is reported by the setup.
 */
function meaningOf(record: ArchiveRecord, dataFolder: string): string {
  const lasting = withoutTemporaryCredentials(record);
  try {
    return JSON.stringify(mapArchiveSecrets(lasting, (sealed) => openSetting(dataFolder, sealed)));
  } catch {
    return JSON.stringify(lasting);
  }
}

/**
 * A changed setup aborts the base that is in progress. Renewed credentials must not do that, since the store reads them
 * itself.
 */
function withoutTemporaryCredentials(settings: Partial<ArchiveRecord>): Partial<ArchiveRecord> {
  const { accessKeyId: _id, sealedSecret: _secret, sealedToken, ...lasting } = settings;
  return sealedToken === undefined ? settings : lasting;
}

async function runDrill(workerData: DrillOrder, onProgress: (line: string) => void): Promise<number> {
  const file = new URL('./archive-drill-thread.ts', import.meta.url);
  const thread = startThread(file, { name: 'drill', limitMs: threadLimits.backgroundMs, workerData });
  const failed = (reason: string): Problem => new Problem('DrillEnded', `Cannot test the archive: ${reason}.`);
  return ((await resultOf(thread, { onProgress, failed })) as { lsn: number }).lsn;
}
