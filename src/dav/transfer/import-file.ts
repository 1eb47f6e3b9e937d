/** Imports the objects of a file into a calendar or an address book, in batches. Repeating it adds nothing. */
import type { YieldTurn } from '../../base/async/turns.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { hasLostLetters } from '../../base/text/file-text.ts';
import { joinCard, parseCard } from '../../contacts/card.ts';
import { derivedUid, type FileObject, type FileRemark, reasonOf } from '../../contacts/imported-file.ts';
import { contactLimits } from '../../contacts/limits.ts';
import { newProperty } from '../../contacts/property.ts';
import { davLimits } from '../limits.ts';
import type { ImportOutcome } from '../protocol.ts';
import { transferLimits as limits } from './limits.ts';
import { contentOf } from './object-content.ts';
import type { FileItem } from './read-file.ts';

export interface ImportReport {
  added: number;
  updated: number;
  unchanged: number;
  /** `skipped` and `warnings` list only the first ones. */
  skippedCount: number;
  readonly skipped: FileRemark[];
  /** Parts that were left out of imported objects, and times that may be misread. */
  readonly warnings: FileRemark[];
}

/** Sends `davMethods.importObjects`. */
type StoreBatch = (texts: readonly string[]) => Promise<readonly ImportOutcome[]>;
type Warn = (remark: FileRemark) => void;
/** By UID. Only cards have a digest of their content. */
type Seen = Map<string, { readonly line: number; readonly digest: string }>;

const LOST_LETTERS = 'letters of its name have become question marks. Export it again as Unicode or UTF-8';

/** Throws the Problems of `readFile` and of `store`. The earlier batches then stay. */
export async function importItems(
  items: Iterable<FileItem>,
  store: StoreBatch,
  yieldTurn: YieldTurn,
): Promise<ImportReport> {
  const report: ImportReport = { added: 0, updated: 0, unchanged: 0, skippedCount: 0, skipped: [], warnings: [] };
  const seen: Seen = new Map();
  const batch: FileObject[] = [];
  let [characters, warningCount] = [0, 0];
  const warn: Warn = (remark) => {
    warningCount += 1;
    list(report.warnings, remark);
  };
  // The store's warnings, such as an unbooked room, are collected apart, so that the file's cannot crowd them out.
  const ofStore: FileRemark[] = [];
  const warnFirst: Warn = (remark) => {
    warningCount += 1;
    list(ofStore, remark);
  };
  for (const item of items) {
    if (item.kind === 'warning') warn(item);
    else if (item.kind === 'skipped') skip(report, item);
    else if (item.kind === 'object') {
      const object = distinctObject(item, seen);
      if (typeof object === 'number')
        skip(report, { ...item, reason: `it is a duplicate of the entry in line ${object}` });
      else {
        if (isCard(item) && hasLostLetters(item.name)) warn({ ...item, reason: LOST_LETTERS });
        batch.push(object);
        characters += object.text.length;
      }
    }
    if (batch.length >= davLimits.importedObjects || characters >= limits.batchBytes) {
      await send(batch.splice(0), store, report, warnFirst);
      characters = 0;
    }
    await yieldTurn();
  }
  if (batch.length > 0) await send(batch, store, report, warnFirst);
  report.warnings.unshift(...ofStore);
  report.skipped.sort((one, other) => one.line - other.line);
  const [unlisted, last] = [warningCount - report.warnings.length, report.warnings.at(-1)];
  if (last && unlisted > 0)
    report.warnings.push({ ...last, name: '', reason: `${unlisted} more warnings are not listed` });
  return report;
}

/**
 * The object to store, or the line of the one that it repeats. A contact that was copied and then edited has the UID of
 * its original, and gets its own. Otherwise the two would replace each other in every import.
 */
function distinctObject(item: FileObject, seen: Seen): FileObject | number {
  const digest = isCard(item) ? derivedUid(contentOf(item.text)) : '';
  const isCopy = (seen.get(item.uid)?.digest ?? digest) !== digest;
  const uid = isCopy ? digest : item.uid;
  const first = seen.get(uid);
  if (first !== undefined) return first.line;
  seen.set(uid, { line: item.line, digest });
  if (!isCopy) return item;
  const properties = parseCard(item.text).properties.map((each) =>
    each.name === 'UID' ? newProperty('UID', uid) : each,
  );
  return { ...item, uid, text: joinCard(properties) };
}

function isCard({ text }: Pick<FileObject, 'text'>): boolean {
  return text.startsWith('BEGIN:VCARD');
}

async function send(batch: readonly FileObject[], store: StoreBatch, report: ImportReport, warn: Warn): Promise<void> {
  const outcomes = await store(batch.map(({ text }) => text)).catch((error: unknown) => {
    const stored = report.added + report.updated;
    if (!isProblem(error) || stored === 0) throw error;
    const progress = `${stored} entries were stored before that, and importing the file again adds the rest.`;
    throw new Problem(error.code, `${error.message} ${progress}`, { temporary: error.temporary, cause: error });
  });
  for (const [at, { line, name }] of batch.entries()) {
    const outcome = outcomes[at];
    if (typeof outcome === 'string') report[outcome] += 1;
    else if (outcome !== undefined && 'warnings' in outcome) {
      report[outcome.outcome] += 1;
      for (const reason of outcome.warnings) warn({ line, name, reason });
    } else if (!(await storeWithoutPhoto(batch[at] as FileObject, store, report)))
      skip(report, { line, name, reason: reasonOf({ message: outcome?.refusal ?? '' }) });
  }
}

/** Retries a refused large contact without its photo, because an earlier import may have stored it that way. */
async function storeWithoutPhoto({ line, name, text }: FileObject, store: StoreBatch, report: ImportReport) {
  if (!isCard({ text }) || Buffer.byteLength(text) <= contactLimits.textBytes) return false;
  const [outcome] = await store([joinCard(parseCard(text).properties.filter((each) => each.name !== 'PHOTO'))]);
  if (typeof outcome !== 'string') return false;
  report[outcome] += 1;
  list(report.warnings, { line, name, reason: `its photo of more than ${contactLimits.textBytes} bytes is left out` });
  return true;
}

function skip(report: ImportReport, remark: FileRemark): void {
  report.skippedCount += 1;
  list(report.skipped, remark);
}

function list(remarks: FileRemark[], { line, name, reason }: FileRemark): void {
  const short = (text: string): string => text.slice(0, limits.remarkCharacters).toWellFormed();
  if (remarks.length < limits.listedRemarks) remarks.push({ line, name: short(name), reason: short(reason) });
}
