/** Runs Import-Mailbox and Export-Mailbox in a host's service. A worker thread reads the mail. */
import { join } from 'node:path';
import type { transferMethods } from '../../admin/transfer-methods.ts';
import { sha256 } from '../../base/checksum.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { call, type ResponseOf } from '../../base/wire/method.ts';
import { messageMethods } from '../../copy-api/message-methods.ts';
import { freeBytesIn } from '../../platform/disk/folders.ts';
import type { ExportJob } from '../../transfer/export/export-thread.ts';
import type { DownloadsOwner } from '../../transfer/import/downloads.ts';
import type { ImportResult } from '../../transfer/import/import-mail.ts';
import type { ImportJob, ImportPlaces } from '../../transfer/import/import-thread.ts';
import { importLimits } from '../../transfer/import/limits.ts';
import { ImportQueue } from '../../transfer/import-queue.ts';
import { nameInRequests } from '../../transfer/merge/merge-mailbox.ts';
import { ActiveCopy, type ActiveCopyParts, runMergeThread } from '../../transfer/merge/merge-threads.ts';
import { DOWNLOADS_PREFIX, ImportLeftovers } from './import-leftovers.ts';

const FOLDER = 'import';
const REGISTER_TIMEOUT_MS = 3_000;

interface Parts extends ActiveCopyParts {
  readonly dataFolder: string;
  readonly logger: Logger;
}

type ExportResult = ResponseOf<typeof transferMethods.exportMailbox>;

export class MailboxImports {
  readonly #parts: Parts;
  readonly #turns = new ImportQueue();
  readonly #leftovers: ImportLeftovers;
  #isSweepPlanned = false;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#leftovers = new ImportLeftovers(join(parts.dataFolder, FOLDER), {
      wallMs: () => parts.clock.wallMs(),
      freeBytes: () => freeBytesIn(parts.dataFolder),
      isRemoved: (owner) => this.#isRemoved(owner),
    });
    this.#planSweep();
  }

  /** Problem('ImportBusy' | 'SourceMissing' | 'SourceRefused' | 'MailboxFull' | …) */
  run(request: ImportJob, onProgress: (line: string) => void): Promise<ImportResult> {
    return this.#turns.take(request.target.address, () => this.#import(request, onProgress), onProgress);
  }

  async #import(request: ImportJob, onProgress: (line: string) => void): Promise<ImportResult> {
    const copy = new ActiveCopy(this.#parts, request.storageGroup);
    const places = this.#placesOf(request);
    const thread = new URL('../../transfer/import/import-thread.ts', import.meta.url);
    const run = async () => (await runMergeThread(thread, { ...request, places }, copy, onProgress)) as ImportResult;
    const owner = { storageGroup: request.storageGroup, mailbox: nameInRequests(request.target) };
    try {
      return await ('path' in request.from ? run() : this.#leftovers.use(places.fetched, owner, run));
    } finally {
      copy.close();
      this.#planSweep();
    }
  }

  /** The sweeps end when no downloads remain. */
  #planSweep(): void {
    if (this.#isSweepPlanned) return;
    this.#isSweepPlanned = true;
    this.#parts.clock.after(importLimits.sweepEveryMs, () => void this.#sweep());
  }

  async #sweep(): Promise<void> {
    this.#isSweepPlanned = false;
    try {
      if (!(await this.#leftovers.sweep())) return;
    } catch (error) {
      this.#parts.logger.warn({ reason: messageOf(error) }, 'cannot remove the downloads of interrupted imports');
    }
    this.#planSweep();
  }

  /** The mailbox may have moved, so every storage group must deny having it. */
  async #isRemoved({ storageGroup, mailbox }: DownloadsOwner): Promise<boolean> {
    const document = (await this.#parts.register.peek({ timeoutMs: REGISTER_TIMEOUT_MS }))?.document;
    if (document === undefined) return false;
    const ownFirst = (one: string, other: string) => Number(other === storageGroup) - Number(one === storageGroup);
    const emptyQuery = { address: mailbox, afterFolderId: Number.MAX_SAFE_INTEGER, afterUid: 0 };
    for (const group of Object.keys(document.storageGroups).toSorted(ownFirst)) {
      const copy = new ActiveCopy(this.#parts, group);
      try {
        await call(copy, messageMethods.contents, emptyQuery);
        return false;
      } catch (error) {
        if (!isProblem(error)) throw error;
        if (error.code !== 'MailboxNotFound') return false;
      } finally {
        copy.close();
      }
    }
    return true;
  }

  /** Problem('FolderNotEmpty' | 'MailboxNotFound' | …) */
  async export(request: ExportJob, onProgress: (line: string) => void): Promise<ExportResult> {
    const copy = new ActiveCopy(this.#parts, request.storageGroup);
    try {
      const thread = new URL('../../transfer/export/export-thread.ts', import.meta.url);
      return (await runMergeThread(thread, request, copy, onProgress)) as ExportResult;
    } finally {
      copy.close();
    }
  }

  #placesOf({ from, target }: ImportJob): ImportPlaces {
    const folder = join(this.#parts.dataFolder, FOLDER);
    const account = 'account' in from ? `${from.account.host}:${from.account.port} ${from.account.user}` : '';
    return {
      fetched: join(folder, DOWNLOADS_PREFIX + nameOf(`${nameInRequests(target)} ${account}`)),
      importedBefore: target.guid === undefined ? undefined : join(folder, `imported-${nameOf(target.guid)}.json`),
      readBefore: join(folder, `${nameOf(account)}.json`),
      report: join(folder, `report-${nameOf(target.address)}.txt`),
    };
  }
}

/** A digest that is safe as a file name. */
function nameOf(text: string): string {
  return sha256(Buffer.from(text)).toString('hex').slice(0, 32);
}
