/**
 * Stores the events, tasks and contacts of a PST or OST file. Each is converted to the text of an .ics or .vcf file,
 * and then imported like such a file, so it is checked and matched by the same rules.
 */
import { present } from '../../../base/assert.ts';
import { isProblem } from '../../../base/problem.ts';
import { reasonOf } from '../../../contacts/imported-file.ts';
import { type FileItem, readFile } from '../../../dav/transfer/read-file.ts';
import { withFormerDecoding } from '../../../mail/message/encoding/former-decoding.ts';
import { calendarObjectOf } from '../../../mail/outlook/calendar/calendar-object.ts';
import { cardOf } from '../../../mail/outlook/contacts/card.ts';
import { cardUidOf } from '../../../mail/outlook/contacts/contact.ts';
import type { OutlookItem } from '../../../mail/outlook/item.ts';
import type { MergeTarget } from '../../merge/merge-mailbox.ts';
import type { AskAsOwner } from '../../merge/owner-requests.ts';
import { importIntoCollection, remarksOf, whyFileFailed } from '../import-collections.ts';
import { UID_LINE, withCopiesApart } from './event-copies.ts';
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
  const calendars = folders.filter(({ calendar }) => calendar.length > 0).map((folder) => [folder]);
  // Folders of the same name become one address book, so the copies of a contact are looked for in them all.
  const books = Map.groupBy(
    folders.filter(({ addressBook }) => addressBook.length > 0),
    ({ collectionName }) => collectionName,
  );
  for (const [kind, groups] of [
    ['calendar', calendars],
    ['addressBook', books.values()],
  ] as const) {
    for (const group of groups) {
      const counts = await importFolders(group, kind, parts, onItems);
      imported += counts.imported;
      alreadyThere += counts.alreadyThere;
    }
  }
  return { imported, alreadyThere };
}

async function importFolders(
  folders: readonly SurveyedFolder[],
  kind: Kind,
  parts: ObjectImportParts,
  onItems: (count: number) => void,
): Promise<Counts> {
  const { ask, target, tally } = parts;
  const first = present(folders[0], 'A group has a folder');
  const folderOf = new Map(folders.flatMap((folder) => folder[kind].map((id) => [id, folder] as const)));
  const place = `${parts.path}: ${reported(first.path)}`;
  const items = fileItems([...folderOf.keys()], kind, parts, onItems);
  const details = () => ({ name: first.collectionName, formerName: first.formerCollectionName });
  const result = await importIntoCollection(items, kind, details, target, ask).catch(whyFileFailed);
  if (typeof result === 'string') {
    tally.failAt(place, result, folderOf.size);
    return { imported: 0, alreadyThere: 0 };
  }
  for (const remark of remarksOf(place, result, ({ line }) => placeOf(parts, folderOf.get(line) ?? first, line)))
    tally.passOver(remark.place, remark.why.replace(/the entry in line \d+$/, 'another item'), remark.count);
  return { imported: result.added + result.updated, alreadyThere: result.unchanged };
}

/** The `line` of each result is the id of its item. */
function* fileItems(
  all: readonly number[],
  kind: Kind,
  parts: ObjectImportParts,
  onItems: (count: number) => void,
): Generator<FileItem> {
  // A group refers to its members by UID, which only the first of several copies keeps.
  const cardUid = (id: number) => orNothing(() => cardUidOf(parts.pst.item(id).properties));
  const siblings = new Set(
    kind === 'calendar' ? [] : new Map(all.toReversed().map((id) => [cardUid(id), id])).values(),
  );
  const quietText = (id: number): string =>
    orNothing(() => textOf(id, { kind, siblings }, parts, () => undefined)) ?? '';
  // An invitation to single dates of a series leaves an item for each, and a calendar has one object for them all.
  const groups = Map.groupBy(all, (id) => (kind === 'calendar' && quietText(id).match(UID_LINE)?.[0]) || id);
  for (const ids of groups.values()) {
    const found: FileItem[] = [];
    const texts = ids.flatMap((line) => {
      try {
        const text = textOf(line, { kind, siblings }, parts, (remark) =>
          found.push({ kind: 'warning', line, name: '', reason: reported(remark) }),
        );
        return { text, formerText: () => withFormerDecoding(() => quietText(line)) };
      } catch (error) {
        if (!isProblem(error)) throw error;
        found.push({ kind: 'skipped', line, name: '', reason: error.message });
        return [];
      }
    });
    yield* [...found, ...objectsIn(withCopiesApart(texts).join(''), kind, ids[0] ?? 0)];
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
