/** The thread behind Export-Mailbox: it writes a mailbox of the cluster into files of this host. */
import { rmSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { progressLine } from '../import/progress-line.ts';
import { freshFolder } from '../restore/assemble-copy.ts';
import { MaildirWriter } from '../restore/maildir-writer.ts';
import { MboxWriter } from '../restore/mbox-writer.ts';
import { runThread } from '../restore/merge-thread.ts';
import { foldersOf, messagesOf } from './mailbox-reader.ts';

export interface ExportOrder {
  readonly address: string;
  /** An absolute path: not there, or an empty folder. */
  readonly path: string;
  /** Absent: a Maildir. */
  readonly format?: 'Maildir' | 'Mbox';
}

await runThread(async (port, onProgress) => {
  const { address, path, format } = workerData as ExportOrder;
  const target = freshFolder(path);
  try {
    const folders = await foldersOf(port, address);
    const total = folders.reduce((sum, { messages }) => sum + messages, 0);
    const writer = new (format === 'Mbox' ? MboxWriter : MaildirWriter)(target.temporary);
    const startMs = performance.now();
    for (const { id, name } of folders) {
      const folder = writer.folder(name);
      for await (const page of messagesOf(port, id)) {
        for (const message of page) folder.add(message);
        const { messages } = writer.written;
        onProgress(progressLine(messages, Math.max(messages, total), performance.now() - startMs));
      }
      folder.close();
    }
    writer.subscribe(folders.map(({ name }) => name));
    target.finish();
    return writer.written;
  } finally {
    rmSync(target.temporary, { recursive: true, force: true });
  }
});
