/** Joins the stored objects of a calendar or an address book into one file, piece by piece. */
import { joinCalendar } from '../../calendar/files/ics-file.ts';
import { parseCard } from '../../contacts/card.ts';
import { CSV_HEADER, csvRowOf } from '../../contacts/csv-export.ts';
import { GROUP_PROPERTIES, Memberships } from '../../contacts/group.ts';
import type { DavClient } from '../front/dav-client.ts';
import type { ListedCollection, ListedObject, Target } from '../protocol.ts';
import type { FileFormat } from './read-file.ts';

const GROUP_DATA = { card: { properties: ['UID', 'FN', ...GROUP_PROPERTIES].map((name) => ({ name })) } };

/** Reads the collection and joins it. For CSV it first reads the groups, which their members' rows name. */
export async function* exportCollection(
  dav: DavClient,
  target: Target,
  format: FileFormat,
  properties: Partial<ListedCollection['properties']>,
): AsyncGenerator<string> {
  const texts = textsOf(dav.query({ ...target, data: {} }));
  if (format !== 'csv') return yield* joinFile(format, properties, texts);
  yield CSV_HEADER;
  const memberships = new Memberships();
  for await (const text of textsOf(dav.query({ ...target, data: GROUP_DATA }))) memberships.add(parseCard(text));
  for await (const text of texts) yield csvRowOf(parseCard(text), memberships);
}

export async function* joinFile(
  format: Exclude<FileFormat, 'csv'>,
  { displayName, colour }: Partial<ListedCollection['properties']>,
  texts: AsyncIterable<string> | Iterable<string>,
): AsyncGenerator<string> {
  if (format === 'ics') return yield* joinCalendar(texts, { name: displayName, colour });
  for await (const text of texts) yield `${text.trim().replace(/\r\r?\n?|\n/g, '\r\n')}\r\n`;
}

/** A query returns an object again if it is changed meanwhile. The file keeps the first version. */
export async function* textsOf(pages: AsyncIterable<readonly ListedObject[]>): AsyncGenerator<string> {
  const names = new Set<string>();
  for await (const page of pages)
    for (const { name, text } of page) {
      if (text !== undefined && !names.has(name)) yield text;
      names.add(name);
    }
}
