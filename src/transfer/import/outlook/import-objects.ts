/**
 * Stores the events, tasks and contacts of a PST or OST file. Each is converted to the text of an .ics or .vcf file,
 * and then imported like such a file, so it is checked and matched by the same rules.
 */
import { isProblem } from '../../../base/problem.ts';
import { reasonOf } from '../../../contacts/imported-file.ts';
import { type FileItem, readFile } from '../../../dav/transfer/read-file.ts';
import { calendarObjectOf } from '../../../mail/outlook/calendar/calendar-object.ts';
import { cardOf } from '../../../mail/outlook/contacts/card.ts';
import type { OutlookItem } from '../../../mail/outlook/item.ts';
import type { MergeTarget } from '../../merge/merge-mailbox.ts';
import type { AskAsOwner } from '../../merge/owner-requests.ts';
import { importIntoCollection, remarksOf, whyFileFailed } from '../import-collections.ts';
import { orNothing } from './folders.ts';
import type { Counts } from './import-messages.ts';
import { type OutlookSource, placeOf, reported, type SurveyedFolder } from './survey.ts';
import type { X500Addresses } from './x500-addresses.ts';

export interface ObjectImportParts extends OutlookSource {
  readonly target: MergeTarget;
  readonly ask: AskAsOwner;
  readonly addresses: X500Addresses;
  readonly onProgress: (done: number, total: number) => void;
}

type Kind = 'calendar' | 'addressBook';

/** Problem('MailboxFull' | 'MailboxNotFound' | …) */
export async function importObjects(folders: readonly SurveyedFolder[], parts: ObjectImportParts): Promise<Counts> {
  const total = folders.reduce((sum, { calendar, addressBook }) => sum + calendar.length + addressBook.length, 0);
  let [imported, alreadyThere, done] = [0, 0, 0];
  const onItems = (count: number): void => {
    done += count;
    parts.onProgress(done, total);
  };
  for (const folder of folders) {
    for (const kind of ['calendar', 'addressBook'] as const) {
      if (folder[kind].length === 0) continue;
      const counts = await importFolder(folder, kind, parts, onItems);
      imported += counts.imported;
      alreadyThere += counts.alreadyThere;
    }
  }
  return { imported, alreadyThere };
}

async function importFolder(
  folder: SurveyedFolder,
  kind: Kind,
  parts: ObjectImportParts,
  onItems: (count: number) => void,
): Promise<Counts> {
  const { ask, target, tally } = parts;
  const place = `${parts.path}: ${reported(folder.path)}`;
  const items = fileItems(folder, kind, parts, onItems);
  const result = await importIntoCollection(items, kind, () => ({ name: folder.collectionName }), target, ask).catch(
    whyFileFailed,
  );
  if (typeof result === 'string') {
    tally.passOver(place, result, folder[kind].length);
    return { imported: 0, alreadyThere: 0 };
  }
  for (const remark of remarksOf(place, result, ({ line }) => placeOf(parts, folder, line)))
    tally.passOver(remark.place, remark.why, remark.count);
  return { imported: result.added + result.updated, alreadyThere: result.unchanged };
}

/** The `line` of each result is the id of its item. */
function* fileItems(
  folder: SurveyedFolder,
  kind: Kind,
  parts: ObjectImportParts,
  onItems: (count: number) => void,
): Generator<FileItem> {
  const siblings = new Set(folder[kind]);
  // An invitation to single dates of a series leaves an item for each, and a calendar has one object for them all.
  const uidOf = (id: number): string | number =>
    /^UID:.*(?:\r\n .*)*/m.exec(orNothing(() => textOf(id, { kind, siblings }, parts, () => undefined)) ?? '')?.[0] ??
    id;
  const groups = Map.groupBy(folder[kind], kind === 'calendar' ? uidOf : (id) => id);
  for (const ids of groups.values()) {
    const found: FileItem[] = [];
    const texts = ids.flatMap((line) => {
      try {
        return textOf(line, { kind, siblings }, parts, (text) =>
          found.push({ kind: 'warning', line, name: '', reason: reported(text) }),
        );
      } catch (error) {
        if (!isProblem(error)) throw error;
        found.push({ kind: 'skipped', line, name: '', reason: error.message });
        return [];
      }
    });
    yield* [...found, ...objectsIn(texts.join(''), kind, ids[0] ?? 0)];
    onItems(ids.length);
  }
}

function objectsIn(text: string, kind: Kind, line: number): FileItem[] {
  try {
    return text === ''
      ? []
      : [...readFile(Buffer.from(text), kind)].flatMap((item) => ('line' in item ? { ...item, line } : []));
  } catch (error) {
    if (!isProblem(error)) throw error;
    return [{ kind: 'skipped', line, name: '', reason: reasonOf(error) }];
  }
}

/** `siblings`: the items that go into the same collection. */
function textOf(
  id: number,
  { kind, siblings }: { readonly kind: Kind; readonly siblings: ReadonlySet<number> },
  { pst, addresses, target }: ObjectImportParts,
  remark: (text: string) => void,
) {
  const conversion = { addressOf: addresses.forItem().addressOf, remark };
  if (kind === 'calendar') return calendarObjectOf(pst.item(id), { ...conversion, owner: target.address });
  // The entry id of an item in the same PST file ends with its node id.
  const itemOf = (entryId: Buffer): OutlookItem | undefined => {
    const member = entryId.length === 24 ? entryId.readUInt32LE(20) : 0;
    return siblings.has(member) ? orNothing(() => pst.item(member)) : undefined;
  };
  return cardOf(pst.item(id), { ...conversion, itemOf });
}
