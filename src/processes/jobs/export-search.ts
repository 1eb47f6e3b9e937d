/** Runs a Search-Mailbox that writes its matches to a folder of this host. */
import { rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { MailboxSearch, type SearchPort } from '../../admin/search/mailbox-search.ts';
import type { exportSearchMethod, SearchResult } from '../../admin/search/search-order.ts';
import { sleep } from '../../base/clock.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { call, type RequestOf } from '../../base/wire/method.ts';
import { freshFolder } from '../../platform/disk/folders.ts';
import { MatchFiles } from '../../transfer/export/match-files.ts';
import { ActiveCopy, type ActiveCopyParts } from '../../transfer/merge/merge-threads.ts';

/** A search outlives the shell that started it, and a second one would delete its files. */
const foldersInUse = new Set<string>();

/** Problem('FolderNotEmpty' | 'FileUnwritable') */
export async function exportSearch(
  parts: ActiveCopyParts,
  { order, path }: RequestOf<typeof exportSearchMethod>,
  onProgress: (line: string) => void,
): Promise<SearchResult> {
  const copies = new Map<string, ActiveCopy>();
  const ask: SearchPort['ask'] = (storageGroup, method, request) => {
    const copy = copies.get(storageGroup) ?? new ActiveCopy(parts, storageGroup);
    copies.set(storageGroup, copy);
    return call(copy, method, request);
  };
  const pause = (delayMs: number) => sleep(parts.clock, delayMs);
  const unfinished = `${resolve(path)}.unfinished`;
  if (foldersInUse.has(unfinished))
    throw new Problem(
      'FolderNotEmpty',
      `Cannot export to ${path}: another search is writing there. Wait for it, or name a new folder.`,
    );
  foldersInUse.add(unfinished);
  try {
    // freshFolder would block the process while it removes the files of an earlier attempt.
    await rm(unfinished, { recursive: true, force: true });
    const target = freshFolder(path);
    const writer = new MatchFiles(target.temporary);
    const result = await new MailboxSearch(order, { ask, pause, onProgress, writer }).run();
    await writer.finish();
    target.finish();
    return result;
  } catch (cause) {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause;
    const next = `Remove ${unfinished} if it exists, and name a folder that is writable and has enough space`;
    throw new Problem('FileUnwritable', `Cannot export to ${path}: ${messageOf(cause)}. ${next}.`, { cause });
  } finally {
    foldersInUse.delete(unfinished);
    for (const copy of copies.values()) copy.close();
  }
}
