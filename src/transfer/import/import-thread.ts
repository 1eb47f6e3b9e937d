/** The thread of Import-Mailbox: finds the messages in local files or on another server, and merges them. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { workerData } from 'node:worker_threads';
import type { transferMethods } from '../../admin/transfer-methods.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import type { RequestOf } from '../../base/wire/method.ts';
import { DEFAULT_UIDL_FORMAT, parseUidlFormat } from '../../mail/uidl-format.ts';
import { runThread } from '../merge/merge-thread.ts';
import { ReadBefore } from './content-cache.ts';
import { MailSearch } from './found-mail.ts';
import { filesAsSource } from './ids/file-ids.ts';
import { Downloads } from './imap/downloads.ts';
import { ImportedBefore } from './import-history.ts';
import { type ImportResult, importMail, type OldMail, type OldMessage } from './import-mail.ts';
import { importLimits } from './limits.ts';
import { directoryAddresses } from './outlook/directory-addresses.ts';
import { progressLine } from './progress-line.ts';

export type ImportJob = RequestOf<typeof transferMethods.importMailbox>;

/** The paths of an import's downloads, caches and history, and of a report that is too long for the response. */
export interface ImportPlaces {
  readonly fetched: string;
  readonly readBefore: string;
  readonly importedBefore: string | undefined;
  readonly report: string;
}

await runThread(async (port, onProgress) => {
  const {
    from,
    target,
    places,
    ids: wishes,
    x500Addresses = [],
  } = workerData as ImportJob & { readonly places: ImportPlaces };
  const pop3 = {
    format: parseUidlFormat(wishes?.uidlFormat ?? DEFAULT_UIDL_FORMAT),
    reusesXUidl: wishes?.reusesXUidl === true,
  };
  const into = { ...target, mirrors: wishes?.mirrors };
  const before = new ImportedBefore(places.importedBefore);
  const merge = <M extends OldMessage>(source: OldMail<M>): Promise<ImportResult> => {
    const startMs = performance.now();
    const describe = (brought: number, missing: number): string =>
      progressLine(brought, missing, performance.now() - startMs);
    return importMail(source, into, { ...port, describe }, onProgress, before);
  };
  if ('path' in from) {
    const found = findMail(from.path, onProgress);
    const { collections, outlookFiles } = found;
    let result = await merge(filesAsSource(found, pop3));
    if (collections.length > 0) {
      const { importCollections } = await import('./import-collections.ts');
      result = await importCollections(collections, target, port, result);
    }
    if (outlookFiles.length > 0) {
      const { importOutlookFiles } = await import('./outlook/import-outlook.ts');
      const known = [...(await directoryAddresses(port)), ...x500Addresses];
      const run = { target, port, before, onProgress, x500Addresses: known, mirrors: into.mirrors };
      result = await importOutlookFiles(outlookFiles, { ...run, monotonicMs: () => performance.now() }, result);
    }
    return withShortReport(result, places.report);
  }
  // An import from files does not need the IMAP client.
  const { ImapMail } = await import('./imap/imap-mail.ts');
  const downloads = new Downloads(places.fetched);
  const mail = new ImapMail(from.account, { downloads, readBefore: new ReadBefore(places.readBefore) });
  try {
    await mail.open(onProgress);
    return withShortReport(await merge(mail.asSource(pop3.format)), places.report);
  } catch (error) {
    if (!isProblem(error) || downloads.count === 0 || error.code === 'MailboxNotFound') throw error;
    const days = importLimits.downloadsKeptMs / DAY_MS;
    const kept = `This host keeps the ${downloads.count} downloaded messages for ${days} days, and will not download them again.`;
    throw new Problem(error.code, `${error.message} ${kept}`, { temporary: error.temporary });
  } finally {
    mail.close();
  }
});

function findMail(path: string, onProgress: (line: string) => void): MailSearch {
  let files = 0;
  const search = new MailSearch(() => {
    files += 1;
    if (files % importLimits.progressFiles === 0) onProgress(`${files} files read`);
  });
  search.search(path);
  return search;
}

function withShortReport(result: ImportResult, path: string): ImportResult {
  const { report } = result;
  rmSync(path, { force: true });
  if (report.length <= importLimits.reportedLines) return result;
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, report.map(({ place, why }) => `${place}: ${why}\n`).join(''), { mode: 0o600 });
  const whole = { place: path, why: `this file has all ${report.length} lines of the report`, count: 0 };
  return { ...result, report: [...report.slice(0, importLimits.reportedLines - 1), whole] };
}
