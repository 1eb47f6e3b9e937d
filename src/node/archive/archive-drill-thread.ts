/** The thread in which the active copy's process makes a drill of the archive (transfer/restore/archive-drill.ts). */
import { workerData } from 'node:worker_threads';
import { type ArchiveAccess, openForRestore } from '../../host/archive/open-archive.ts';
import { runThread } from '../../transfer/merge/merge-thread.ts';
import { drillArchive } from '../../transfer/restore/archive-drill.ts';

export interface DrillOrder {
  readonly access: ArchiveAccess;
  readonly history: string;
  readonly signature: string;
  /** The active copy's folder. */
  readonly root: string;
}

await runThread(async (_port, onProgress) => {
  const { access, history, signature, root } = workerData as DrillOrder;
  return { lsn: await drillArchive(openForRestore(access).below(history), { signature, root, onProgress }) };
});
