/**
 * Runs Restore-Mailbox in a host's service. A worker thread reads the backup or the archive, and the service relays its
 * requests to the active copy. A host runs one restore at a time, since each may need the space of a whole copy.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { transferMethods } from '../../admin/transfer-methods.ts';
import { temporaryProblem } from '../../base/problem.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { requireArchive } from '../../cluster/register/archive-record.ts';
import { renewedAccessOf } from '../../platform/archive/archive-access.ts';
import type { MergeResult } from '../../transfer/merge/merge-mailbox.ts';
import { ActiveCopy, type ActiveCopyParts, runMergeThread } from '../../transfer/merge/merge-threads.ts';
import type { RecoveryJob } from '../../transfer/restore/recovery-thread.ts';

const FOLDER = 'recovery';
const REGISTER_TIMEOUT_MS = 3_000;

type MailboxRestoreRequest = RequestOf<typeof transferMethods.restoreMailbox>;

interface Parts extends ActiveCopyParts {
  readonly dataFolder: string;
}

export class MailboxRestores {
  readonly #parts: Parts;
  #isBusy = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Problem('RestoreBusy' | 'BackupMissing' | 'BackupDamaged' | 'MailboxNotFound' | 'MailboxFull' | …) */
  async run(
    request: MailboxRestoreRequest,
    onProgress: (line: string) => void,
  ): Promise<MergeResult & { lsn: number }> {
    if (this.#isBusy) {
      throw temporaryProblem(
        'RestoreBusy',
        'Cannot restore a mailbox: another one is being restored here. Wait for it.',
      );
    }
    this.#isBusy = true;
    const folder = join(this.#parts.dataFolder, FOLDER);
    const copy = new ActiveCopy(this.#parts, request.storageGroup);
    try {
      // Remove the files of a restore that was interrupted by a stop of the host.
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder, { mode: 0o700 });
      const workerData: RecoveryJob = { ...request, from: await this.#sourceOf(request), to: join(folder, 'copy') };
      const thread = new URL('../../transfer/restore/recovery-thread.ts', import.meta.url);
      return (await runMergeThread(thread, workerData, copy, onProgress)) as MergeResult & { lsn: number };
    } finally {
      copy.close();
      rmSync(folder, { recursive: true, force: true });
      this.#isBusy = false;
    }
  }

  async #sourceOf({ path }: MailboxRestoreRequest): Promise<RecoveryJob['from']> {
    const { register, dataFolder } = this.#parts;
    if (path !== null) return path;
    const document = (await register.peek({ timeoutMs: REGISTER_TIMEOUT_MS }))?.document;
    if (document === undefined)
      throw temporaryProblem('NoQuorum', 'Cannot restore a mailbox: the cluster register cannot be read. Try again.');
    const record = requireArchive(document, 'restore a mailbox without -Path');
    return { access: renewedAccessOf(record, dataFolder), history: record.history };
  }
}
