/**
 * Imports the .ics, .vcf and .csv files that Import-Mailbox has found. Only a meeting is ever replaced.
 * A calendar with a name of its own, and an address book of Export-Mailbox, go into the collection with that name.
 */
import { randomUUID } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { errorCode, isProblem, messageOf } from '../../base/problem.ts';
import type { CalendarDetails } from '../../calendar/files/ics-file.ts';
import { derivedUid, type FileRemark, reasonOf } from '../../contacts/imported-file.ts';
import { davMethods, type Target } from '../../dav/protocol.ts';
import { type ImportReport, importItems } from '../../dav/transfer/import-file.ts';
import { fileTooLarge, transferLimits } from '../../dav/transfer/limits.ts';
import { detectFormat, FILE_FORMATS, type FileItem, readFile } from '../../dav/transfer/read-file.ts';
import type { MergePort, MergeTarget } from '../merge/merge-mailbox.ts';
import { type AskAsOwner, ownerOf, ownerRequests } from '../merge/owner-requests.ts';
import { ADDRESS_BOOK_ENDING, DEFAULT_FILES } from './file-kinds.ts';
import type { ImportResult } from './import-mail.ts';
import type { LeftOut } from './tally.ts';

type Kind = keyof typeof DEFAULT_FILES;

interface CollectionDetails extends CalendarDetails {
  /** If an earlier import has created a collection under this name, it is used again. */
  readonly formerName?: string | undefined;
}

/** These problems end the import of one file only. */
const FILE_PROBLEMS =
  /^(?:FileInvalid|TooLarge|valid-calendar-data|max-resource-size|TooManyCollections|CollectionFull)$/;

/** Adds the counts and remarks to those of the mail. Problem('MailboxFull' | 'MailboxNotFound' | …) */
export async function importCollections(
  paths: readonly string[],
  target: MergeTarget,
  port: MergePort,
  mail: ImportResult,
): Promise<ImportResult> {
  let { imported, alreadyThere, leftOut } = mail;
  const report = [...mail.report];
  const ask = ownerRequests(port, ownerOf(target));
  for (const path of paths) {
    const result = await importOne(path, target, ask).catch(whyFileFailed);
    const remarks = typeof result === 'string' ? [{ place: path, why: result, count: 1 }] : remarksOf(path, result);
    report.push(...remarks);
    leftOut += remarks.reduce((sum, { count }) => sum + count, 0);
    if (typeof result === 'string') continue;
    imported += result.added + result.updated;
    alreadyThere += result.unchanged;
  }
  return { ...mail, inSource: imported + alreadyThere + leftOut, imported, alreadyThere, leftOut, report };
}

export function whyFileFailed(error: unknown): string {
  if (isProblem(error) && FILE_PROBLEMS.test(error.code)) return reasonOf(error);
  if (!isProblem(error) && /^E[A-Z]+$/.test(errorCode(error) ?? '')) return messageOf(error);
  throw error;
}

export function remarksOf(
  path: string,
  { skipped, skippedCount, warnings }: ImportReport,
  placeOf = ({ line, name }: FileRemark): string => `${path}, line ${line}${name && ` (${name})`}`,
): LeftOut[] {
  const remarks = [...skipped, ...warnings].map((remark, at) => {
    return { place: placeOf(remark), why: remark.reason, count: Number(at < skipped.length) };
  });
  const count = skippedCount - skipped.length;
  return count === 0 ? remarks : [...remarks, { place: path, why: `${count} more entries were skipped`, count }];
}

async function importOne(path: string, target: MergeTarget, ask: AskAsOwner): Promise<ImportReport> {
  if (statSync(path).size > transferLimits.fileBytes) throw fileTooLarge();
  const [bytes, file] = [readFileSync(path), basename(path)];
  const kind = FILE_FORMATS[detectFormat(bytes) ?? (/\.ic\w+$/i.test(file) ? 'ics' : 'vcf')];
  const isNamedBook = file.endsWith(ADDRESS_BOOK_ENDING);
  let details: CalendarDetails = isNamedBook ? { name: file.slice(0, -ADDRESS_BOOK_ENDING.length) } : {};
  // Google names the main calendar after the user's address.
  const isDefault = ({ name, isPrimary }: CalendarDetails): boolean =>
    file === DEFAULT_FILES.calendar || isPrimary === true || name?.toLowerCase() === target.address.toLowerCase();
  function* items(): Generator<FileItem> {
    for (const item of readFile(bytes, kind)) {
      if (item.kind === 'calendar' && !isDefault(item)) details = item;
      yield item;
    }
  }
  return await importIntoCollection(items(), kind, () => details, target, ask);
}

/** The collection is chosen, and created, when the first objects are ready. */
export async function importIntoCollection(
  items: Iterable<FileItem>,
  kind: Kind,
  details: () => CollectionDetails,
  { targetFolder }: MergeTarget,
  ask: AskAsOwner,
): Promise<ImportReport> {
  let collection: Target['collection'] | undefined;
  const store = async (texts: readonly string[]) => {
    const below = (name?: string): string => [targetFolder, name].filter(Boolean).join('/');
    const [name, formerName] = [below(details().name), details().formerName && below(details().formerName)];
    collection ??= await collectionNamed(kind, { ...details(), name, formerName }, ask);
    const request = { collection, texts, key: randomUUID(), mayReplace: false, isMigration: true };
    return await ask(davMethods.importObjects, request);
  };
  return await importItems(items, store, () => Promise.resolve());
}

/** Finds the collection, or creates it if the mailbox lacks it. An empty name means the default collection. */
async function collectionNamed(kind: Kind, details: CollectionDetails, ask: AskAsOwner) {
  const { name: displayName, formerName, colour } = details;
  const { collections } = displayName || formerName ? await ask(davMethods.home, {}) : { collections: [] };
  const former = formerName && collections.find((each) => each.kind === kind && each.name === derivedUid(formerName));
  if (former && formerName !== displayName) return { kind, name: former.name };
  if (!displayName) return { kind, name: 'default' };
  // A repeated import finds the collection by this name after the user has renamed it.
  const name = derivedUid(displayName);
  const existing = collections.findLast(
    (each) => each.kind === kind && (each.name === name || each.properties['displayName'] === displayName),
  );
  if (existing !== undefined) return { kind, name: existing.name };
  const properties = { displayName, ...(colour && { colour }) };
  await ask(davMethods.createCollection, { collection: { kind, name }, properties, key: name, isRetry: true });
  return { kind, name };
}
