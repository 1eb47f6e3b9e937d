/** The thread of Export-Mailbox: writes a mailbox of the cluster to files on this host. */
import { rmSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import type { transferMethods } from '../../admin/transfer-methods.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { freshFolder } from '../../platform/disk/folders.ts';
import { progressLine } from '../import/progress-line.ts';
import { nameInRequests } from '../merge/merge-mailbox.ts';
import { runThread } from '../merge/merge-thread.ts';
import { ownerOf, ownerRequests } from '../merge/owner-requests.ts';
import { liveCollections, writeCollections } from './collection-files.ts';
import { writeExportedFiles } from './exported-files.ts';
import { filesOf, foldersOf, messagesOf } from './mailbox-reader.ts';
import { type MailboxWriter, MaildirWriter } from './maildir-writer.ts';
import { MboxWriter } from './mbox-writer.ts';

export type ExportJob = RequestOf<typeof transferMethods.exportMailbox>;

await runThread(async (port, onProgress) => {
  const { path, format, ...mailbox } = workerData as ExportJob;
  const address = nameInRequests(mailbox);
  const target = freshFolder(path);
  try {
    const folders = await foldersOf(port, address);
    const files = await filesOf(port, address);
    const total = folders.reduce((sum, { messages }) => sum + messages, 0);
    const writer: MailboxWriter = new (format === 'Mbox' ? MboxWriter : MaildirWriter)(target.temporary);
    const startMs = performance.now();
    for (const { id, name, ids } of folders) {
      const folder = writer.folder(name, ids);
      for await (const page of messagesOf(port, id)) {
        for (const message of page) folder.add(message);
        const { messages } = writer.written;
        onProgress(progressLine(messages, Math.max(messages, total), performance.now() - startMs));
      }
      folder.close();
    }
    if (folders.length > 0) writer.subscribe(folders.map(({ name }) => name));
    if (format !== 'Mbox') writeExportedFiles(target.temporary, files);
    const collections = await liveCollections(ownerRequests(port, ownerOf(mailbox)));
    const objects = await writeCollections(target.temporary, collections);
    target.finish();
    return { ...writer.written, ...objects };
  } finally {
    rmSync(target.temporary, { recursive: true, force: true });
  }
});
