/**
 * The first pass over a PST or OST file: finds its items, sorts them by folder and kind, and reports those that cannot
 * be imported. It reads no bodies and no attachments, and keeps only the id of each item.
 */
import { isProblem } from '../../../base/problem.ts';
import { isFormerDecoding, withFormerDecoding } from '../../../mail/message/encoding/former-decoding.ts';
import { hasClass, type OutlookItem, subjectOf } from '../../../mail/outlook/item.ts';
import { arrivalMsOf } from '../../../mail/outlook/mime/header.ts';
import type { Properties } from '../../../mail/outlook/properties.ts';
import { nodeTypes, type PstFile, ROW_ID } from '../../pst/pst-file.ts';
import type { Tally } from '../tally.ts';
import { type OutlookFolder, orNothing, readFolders } from './folders.ts';
import { outlookImportLimits as limits } from './limits.ts';

export type ItemKind = 'mail' | 'calendar' | 'addressBook';

/** A folder with the ids of its items. Mail is in the order of its arrival. */
export interface SurveyedFolder extends OutlookFolder, Readonly<Record<ItemKind, readonly number[]>> {}

export interface OutlookSource {
  readonly path: string;
  readonly pst: PstFile;
  readonly tally: Tally;
}

const CODE_PAGE_SAMPLES = 100;

/** `onItem` is called for each item that is to be imported. */
export function survey(source: OutlookSource, onItem: (item: OutlookItem) => void): SurveyedFolder[] {
  const { path, pst, tally } = source;
  const { parents, items } = listNodes(pst);
  const formerCodePage = withFormerDecoding(() => commonCodePage(pst, items));
  const codePage = formerCodePage ?? commonCodePage(pst, items);
  pst.codePage = () => (isFormerDecoding() ? formerCodePage : codePage);
  const folders = readFolders(pst, parents, (name, why) =>
    tally.failAt(path, `a folder cannot be read, so its items are in "${name}": ${why}`, 0),
  );
  return folders.map((folder) => surveyFolder(source, folder, items.get(folder.id) ?? [], onItem));
}

/** The index of the file is more reliable than the tables of its folders, which Outlook can rebuild. */
function listNodes(pst: PstFile): { parents: Map<number, number>; items: Map<number, number[]> } {
  const parents = new Map<number, number>();
  const items = new Map<number, number[]>();
  for (const { id, parent } of pst.database.nodes()) {
    if ((id & 0x1f) === nodeTypes.folder) parents.set(id, parent);
    if ((id & 0x1f) !== nodeTypes.item) continue;
    if (!items.has(parent)) items.set(parent, []);
    items.get(parent)?.push(id);
  }
  for (const parent of items.keys()) if (!parents.has(parent)) parents.set(parent, parent);
  return { parents, items };
}

/** An ANSI file does not say in which code page its folders are named. */
function commonCodePage(pst: PstFile, items: ReadonlyMap<number, readonly number[]>): number | undefined {
  const some = items
    .values()
    .flatMap((ids) => ids.slice(0, CODE_PAGE_SAMPLES / 10))
    .take(CODE_PAGE_SAMPLES);
  const stated = [...some].flatMap((id) => orNothing(() => pst.item(id).properties.codePage()) ?? []);
  return [...Map.groupBy(stated, (page) => page)].sort(([, one], [, other]) => other.length - one.length)[0]?.[0];
}

function surveyFolder(
  source: OutlookSource,
  folder: OutlookFolder,
  indexed: readonly number[],
  onItem: (item: OutlookItem) => void,
): SurveyedFolder {
  const { pst, tally } = source;
  const refusal = folder.refusal ?? (folder.folderName === undefined ? 'its name is not valid here' : undefined);
  if (refusal !== undefined) {
    if (indexed.length > 0)
      tally[folder.refusal === undefined ? 'failAt' : 'passOver'](
        `${source.path}: ${folder.path}`,
        `${indexed.length} of its items were skipped: ${refusal}`,
        indexed.length,
      );
    return { ...folder, mail: [], calendar: [], addressBook: [] };
  }
  const found: Record<ItemKind, number[]> = { mail: [], calendar: [], addressBook: [] };
  const arrivalsMs: number[] = [];
  const unreadable = new Map<number, string>();
  for (const id of withListed(pst, folder, indexed)) {
    try {
      const item = pst.item(id);
      const [kind, arrivalMs] = [kindOf(item), arrivalMsOf(item.properties) ?? 0];
      if (kind !== 'mail' && folder.isDeleted) {
        tally.passOver(placeOf(source, folder, id), 'it was deleted there');
        continue;
      }
      onItem(item);
      found[kind].push(id);
      if (kind === 'mail') arrivalsMs.push(arrivalMs);
    } catch (error) {
      if (!isProblem(error)) throw error;
      unreadable.set(id, error.message);
    }
  }
  reportUnreadable(source, folder, unreadable);
  const order = found.mail
    .map((_, index) => index)
    .sort((one, other) => (arrivalsMs[one] ?? 0) - (arrivalsMs[other] ?? 0));
  return { ...folder, ...found, mail: order.map((index) => found.mail[index] ?? 0) };
}

/** Notes, posts and journal entries become mail. */
function kindOf(item: OutlookItem): ItemKind {
  if (hasClass(item, 'IPM.Appointment') || hasClass(item, 'IPM.Task')) return 'calendar';
  return hasClass(item, 'IPM.Contact') || hasClass(item, 'IPM.DistList') ? 'addressBook' : 'mail';
}

/** The folder's table may know items that a damaged index has lost. */
function withListed(pst: PstFile, folder: OutlookFolder, indexed: readonly number[]): Iterable<number> {
  if (pst.database.damage === undefined) return indexed;
  const ids = new Set(indexed);
  forEachRow(pst, folder, (id) => ids.add(id));
  return ids;
}

function forEachRow(pst: PstFile, folder: OutlookFolder, visit: (id: number, row: Properties) => void): void {
  orNothing(() => {
    for (const row of pst.rows(folder.id, nodeTypes.itemTable)) visit((row.number(ROW_ID) ?? 0) >>> 0, row);
  });
}

/** The folder's table repeats the subject and date of each item. */
function reportUnreadable(source: OutlookSource, folder: OutlookFolder, reasons: ReadonlyMap<number, string>): void {
  const places = new Map<number, string>();
  if (reasons.size > 0)
    forEachRow(source.pst, folder, (id, row) => reasons.has(id) && places.set(id, placeOf(source, folder, id, row)));
  for (const [id, why] of reasons)
    source.tally.passOver(places.get(id) ?? placeOf(source, folder, id), `it cannot be read: ${why}`);
}

/** Names an item so that a person can find it in Outlook: `anna.pst: Inbox, "Offer" of 2026-03-01`. */
export function placeOf(
  { path, pst }: OutlookSource,
  folder: OutlookFolder,
  id: number,
  properties = orNothing(() => pst.item(id).properties),
): string {
  const subject = properties && orNothing(() => subjectOf(properties));
  const arrivalMs = properties && orNothing(() => arrivalMsOf(properties));
  const title = subject ? `"${reported(subject)}"` : `item ${id >>> 5}`;
  return `${path}: ${reported(folder.path)}, ${title}${arrivalMs ? ` of ${new Date(arrivalMs).toISOString().slice(0, 10)}` : ''}`;
}

/** A text from the file as part of one line of the report. */
export function reported(text: string): string {
  return text
    .slice(0, limits.reportedCharacters)
    .toWellFormed()
    .replace(/\p{Cc}+/gu, ' ');
}
