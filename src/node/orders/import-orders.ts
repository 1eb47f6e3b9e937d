/**
 * Import-Mailbox and Export-Mailbox as a host's service carries them out: a thread reads the mail.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { transferMethods } from '../../admin/host-methods.ts';
import { sha256 } from '../../base/checksum.ts';
import type { AnswerOf } from '../../base/wire/method.ts';
import type { ExportOrder } from '../../transfer/export/export-thread.ts';
import type { ImportResult } from '../../transfer/import/import-mail.ts';
import type { ImportOrder, ImportPlaces } from '../../transfer/import/import-thread.ts';
import { MailboxTurns } from '../../transfer/mailbox-turns.ts';
import { ActiveCopy, type ActiveCopyParts, runMergeThread } from '../../transfer/merge/merge-threads.ts';

const FOLDER = 'import';

interface Parts extends ActiveCopyParts {
  readonly dataFolder: string;
}

type ExportResult = AnswerOf<typeof transferMethods.exportMailbox>;

export class MailboxImports {
  readonly #parts: Parts;
  readonly #turns = new MailboxTurns();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Problem('ImportBusy' | 'SourceMissing' | 'SourceRefused' | 'MailboxFull' | …) */
  run(order: ImportOrder, onProgress: (line: string) => void): Promise<ImportResult> {
    return this.#turns.take(order.target.address, () => this.#import(order, onProgress), onProgress);
  }

  async #import(order: ImportOrder, onProgress: (line: string) => void): Promise<ImportResult> {
    const copy = new ActiveCopy(this.#parts, order.storageGroup);
    const places = this.#placesOf(order);
    try {
      // What an import left whose host was stopped.
      rmSync(places.fetched, { recursive: true, force: true });
      const thread = new URL('../../transfer/import/import-thread.ts', import.meta.url);
      return (await runMergeThread(thread, { ...order, places }, copy, onProgress)) as ImportResult;
    } finally {
      copy.close();
    }
  }

  /** Problem('FolderNotEmpty' | 'MailboxNotFound' | …) */
  async export(order: ExportOrder, onProgress: (line: string) => void): Promise<ExportResult> {
    const copy = new ActiveCopy(this.#parts, order.storageGroup);
    try {
      const thread = new URL('../../transfer/export/export-thread.ts', import.meta.url);
      return (await runMergeThread(thread, order, copy, onProgress)) as ExportResult;
    } finally {
      copy.close();
    }
  }

  #placesOf({ from, target }: ImportOrder): ImportPlaces {
    const folder = join(this.#parts.dataFolder, FOLDER);
    const account = 'account' in from ? `${from.account.host}:${from.account.port} ${from.account.user}` : '';
    return {
      fetched: join(folder, `fetched-${nameOf(target.address)}`),
      readBefore: join(folder, `${nameOf(account)}.json`),
      report: join(folder, `report-${nameOf(target.address)}.txt`),
    };
  }
}

/** For a file. */
function nameOf(text: string): string {
  return sha256(Buffer.from(text)).toString('hex').slice(0, 32);
}
