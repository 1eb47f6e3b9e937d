/** The text in a ZIP file: Office Open XML (ECMA-376), OpenDocument (ISO 26300), or any files in an archive. */
import { Parser } from 'htmlparser2';
import { KIB } from '../../base/units.ts';
import { type FoundText, type ReadInner, unreadable } from './found-text.ts';
import { type ZipEntries, zipEntries } from './zip-entries.ts';

/** Element names without their prefix. */
interface Markup {
  /** All text inside them counts. */
  readonly texts: readonly string[];
  /** They separate words. Any other element may lie inside a word, as where the font changes. */
  readonly breaks: readonly string[];
}

const OFFICE: Markup = {
  texts: ['t', 'delText', 'v', 'text', 'oddHeader', 'oddFooter'],
  breaks: ['p', 'si', 'c', 'v', 'rPh', 'tab', 'br', 'cr', 'text', 'delText', 'oddHeader', 'oddFooter'],
};
const OPEN_DOCUMENT: Markup = {
  texts: ['p', 'h'],
  breaks: ['p', 'h', 's', 'tab', 'line-break', 'note', 'annotation', 'creator', 'date'],
};

const OFFICE_PART = /^(?:word|xl|ppt)\/.*\.xml$/i;
/** Layouts and masters have only prompts such as "Click to edit". */
const OFFICE_TEMPLATE = /\/(?:theme|slideLayouts|\w+Masters|glossary)\/|\/(?:styles|calcChain)\.xml$/i;
/** The sheets of a binary workbook are listed so that it counts as unreadable. */
const OFFICE_INNER_FILE = /\/embeddings\/[^/]+$|\/afchunk[^/]*$|^xl\/worksheets\/[^/]+\.bin$/i;
const OPEN_DOCUMENT_PART = /(?:^|\/)(?:content|styles)\.xml$/;
const PIECE_BYTES = 64 * KIB;

export async function readZip(bytes: Buffer, found: FoundText, readInner: ReadInner): Promise<void> {
  const entries = await zipEntries(bytes, found);
  const names = [...entries.keys()];
  const mentions = async (name: string, text: string) => (await entries.get(name)?.())?.includes(text);
  if (entries.has('[Content_Types].xml') && names.some((name) => OFFICE_PART.test(name))) {
    for (const open of named(entries, OFFICE_PART, OFFICE_TEMPLATE)) readXml(await open(), OFFICE, found);
    for (const open of named(entries, OFFICE_INNER_FILE)) await readInner(open);
  } else if (await mentions('mimetype', 'application/vnd.oasis.opendocument')) {
    if (await mentions('META-INF/manifest.xml', 'encryption-data')) throw unreadable('it is encrypted');
    for (const open of named(entries, OPEN_DOCUMENT_PART)) readXml(await open(), OPEN_DOCUMENT, found);
    for (const open of named(entries, /^Object \d+$/)) await readInner(open);
  } else {
    found.add(names.join('\n'));
    for (const open of named(entries, /[^/]$/, /^__MACOSX\/|(?:^|\/)(?:\.DS_Store|Thumbs\.db)$/)) await readInner(open);
  }
}

function named(entries: ZipEntries, wanted: RegExp, except?: RegExp): (() => Promise<Buffer>)[] {
  return [...entries].flatMap(([name, open]) => (wanted.test(name) && !except?.test(name) ? open : []));
}

/** The parser knows only XML's own five entities, so a document cannot define one that expands. */
function readXml(bytes: Buffer, { texts, breaks }: Markup, found: FoundText): void {
  let depth = 0;
  /** Such a cell has the number of a string, which is read from the workbook's list of strings. */
  let isSharedString = false;
  let gap = '\n';
  const onTag = (tag: string, step: number): void => {
    const name = tag.slice(tag.indexOf(':') + 1);
    if (texts.includes(name)) depth += step;
    if (breaks.includes(name)) gap = ' ';
    if (name === 'noBreakHyphen') gap = '-';
  };
  const parser = new Parser(
    {
      onopentag: (tag, { t: type }) => {
        if (/^(?:\w+:)?c$/.test(tag)) isSharedString = type === 's';
        onTag(tag, 1);
      },
      onclosetag: (tag) => onTag(tag, -1),
      ontext: (text) => {
        if (depth === 0 || isSharedString) return;
        found.add(gap + text);
        gap = '';
      },
    },
    { xmlMode: true },
  );
  const decoder = new TextDecoder({ 255: 'utf-16le', 254: 'utf-16be' }[bytes[0] ?? 0] ?? 'utf-8');
  for (let at = 0; at < bytes.length; at += PIECE_BYTES)
    parser.write(decoder.decode(bytes.subarray(at, at + PIECE_BYTES), { stream: true }));
  parser.end();
}
