/**
 * Import-Mailbox and Export-Mailbox as a host's service carries them out: a thread reads the mail.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { sha256 } from '../../base/checksum.ts';
import type { ExportOrder } from '../export/export-thread.ts';
import type { ImportOrder, ImportPlaces, ImportResult } from '../import/import-thread.ts';
import { MailboxTurns } from './mailbox-turns.ts';
import { ActiveCopy, type ActiveCopyParts, runMergeThread } from './merge-threads.ts';

export interface MailboxImportOrder extends ImportOrder {
  readonly storageGroup: string;
}

export interface MailboxExportOrder extends ExportOrder {
  readonly storageGroup: string;
}

const FOLDER = 'import';

interface Parts extends ActiveCopyParts {
  readonly dataFolder: string;
}

export class MailboxImports {
  readonly #parts: Parts;
  readonly #turns = new MailboxTurns();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Problem('ImportBusy' | 'SourceMissing' | 'SourceRefused' | 'MailboxFull' | …) */
  run(order: MailboxImportOrder, onProgress: (line: string) => void): Promise<ImportResult> {
    return this.#turns.take(order.target.address, () => this.#import(order, onProgress), onProgress);
  }

  async #import(
    { storageGroup, ...order }: MailboxImportOrder,
    onProgress: (line: string) => void,
  ): Promise<ImportResult> {
    const copy = new ActiveCopy(this.#parts, storageGroup);
    const places = this.#placesOf(order);
    try {
      // What an import left whose host was stopped.
      rmSync(places.fetched, { recursive: true, force: true });
      const thread = new URL('../import/import-thread.ts', import.meta.url);
      return (await runMergeThread(thread, { ...order, places }, copy, onProgress)) as ImportResult;
    } finally {
      copy.close();
    }
  }

  /** Problem('FolderNotEmpty' | 'MailboxNotFound' | …) */
  async export({ storageGroup, ...order }: MailboxExportOrder, onProgress: (line: string) => void): Promise<unknown> {
    const copy = new ActiveCopy(this.#parts, storageGroup);
    try {
      return await runMergeThread(new URL('../export/export-thread.ts', import.meta.url), order, copy, onProgress);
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
    };
  }
}

/** For a file. */
function nameOf(text: string): string {
  return sha256(Buffer.from(text)).toString('hex').slice(0, 32);
}
