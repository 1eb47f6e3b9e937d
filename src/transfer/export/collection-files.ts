/**
 * Writes each calendar as an .ics file and each address book as a .vcf file at the top of an export. A file's name
 * tells Import-Mailbox which collection it is for.
 */
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { davMethods, type ListedCollection, type ListedObject } from '../../dav/protocol.ts';
import { joinFile, textsOf } from '../../dav/transfer/export-file.ts';
import { ADDRESS_BOOK_ENDING, DEFAULT_FILES } from '../import/file-kinds.ts';
import type { AskAsOwner } from '../merge/owner-requests.ts';
import { fileName } from './exported-files.ts';

export interface ExportedCollection extends Pick<ListedCollection, 'kind' | 'name' | 'properties'> {
  readonly texts: AsyncIterable<string> | Iterable<string>;
}

export interface ExportedObjects {
  calendarItems: number;
  contacts: number;
}

/** An empty collection gets no file. */
export async function writeCollections(
  target: string,
  collections: Iterable<ExportedCollection>,
): Promise<ExportedObjects> {
  const written = { calendarItems: 0, contacts: 0 };
  const taken = new Set<string>([DEFAULT_FILES.calendar.toLowerCase()]);
  for (const { kind, name, properties, texts } of collections) {
    if (kind === 'scheduling') continue;
    const counted = (async function* () {
      for await (const text of texts) {
        written[kind === 'calendar' ? 'calendarItems' : 'contacts'] += 1;
        yield text;
      }
    })();
    const first = await counted.next();
    if (first.done) continue;
    const ending = kind === 'calendar' ? '.ics' : ADDRESS_BOOK_ENDING;
    const given = properties['displayName'] || name;
    const displayName = name === 'default' ? properties['displayName'] : uniqueName(given, ending, taken);
    const file = name === 'default' ? DEFAULT_FILES[kind] : `${fileName(displayName ?? '')}${ending}`;
    const all = async function* () {
      yield first.value;
      yield* counted;
    };
    const pieces = joinFile(kind === 'calendar' ? 'ics' : 'vcf', { ...properties, displayName }, all());
    await pipeline(pieces, createWriteStream(join(target, file), { mode: 0o600, flags: 'wx' }));
  }
  return written;
}

/**
 * Makes a file name unique, ignoring case: two collections may have the same name, and the export may be copied to a
 * case-insensitive file system.
 */
function uniqueName(name: string, ending: string, taken: Set<string>): string {
  for (let number = 1; ; number++) {
    const candidate = number === 1 ? name : `${name} (${number})`;
    const key = `${candidate}${ending}`.normalize().toLowerCase();
    if (taken.has(key)) continue;
    taken.add(key);
    return candidate;
  }
}

/** The objects are read from the active copy while the files are written. */
export async function liveCollections(ask: AskAsOwner): Promise<ExportedCollection[]> {
  async function* pagesOf({ kind, name }: ListedCollection): AsyncGenerator<readonly ListedObject[]> {
    for (let after = 0; ;) {
      const { objects, next } = await ask(davMethods.query, { collection: { kind, name }, data: {}, after });
      yield objects;
      if (next === null) return;
      after = next;
    }
  }
  const { collections } = await ask(davMethods.home, {});
  return collections.map((collection) => ({ ...collection, texts: textsOf(pagesOf(collection)) }));
}
