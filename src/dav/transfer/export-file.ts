/** Joins the stored objects of a calendar or an address book into one file, piece by piece. */
import { joinCalendar } from '../../calendar/files/ics-file.ts';
import { parseCard } from '../../contacts/card.ts';
import { CSV_HEADER, csvRowOf } from '../../contacts/csv-export.ts';
import type { ListedCollection, ListedObject } from '../protocol.ts';
import type { FileFormat } from './read-file.ts';

export async function* joinFile(
  format: FileFormat,
  { displayName, colour }: Partial<ListedCollection['properties']>,
  texts: AsyncIterable<string> | Iterable<string>,
): AsyncGenerator<string> {
  if (format === 'ics') return yield* joinCalendar(texts, { name: displayName, colour });
  if (format === 'csv') yield CSV_HEADER;
  for await (const text of texts)
    yield format === 'csv' ? csvRowOf(parseCard(text)) : `${text.trim().replace(/\r\r?\n?|\n/g, '\r\n')}\r\n`;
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
