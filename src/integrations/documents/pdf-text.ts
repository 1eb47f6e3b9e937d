/** The text of a PDF: its pages, comments, form fields and embedded files. PDF.js runs none of the file's scripts. */
import { getDocument, type PDFDocumentProxy } from 'pdfjs-dist/legacy/build/pdf.mjs';
import 'pdfjs-dist/legacy/build/pdf.worker.mjs';
import { type FoundText, type ReadInner, unreadable } from './found-text.ts';

interface Annotation {
  readonly contentsObj?: { readonly str: string };
  readonly fieldValue?: unknown;
}

class CharacterMaps {
  async fetch({ filename }: { filename: string }): Promise<Uint8Array> {
    const base64 = (await import('./adobe-cmaps.ts')).cmaps.find(([name]) => name === filename)?.[1];
    if (base64 === undefined) throw unreadable(`${filename} is not included`);
    return new Uint8Array(Buffer.from(base64, 'base64'));
  }
}

/** PDF.js skips damage silently unless it is told to stop, so a damaged file is read a second time. */
export async function readPdf(bytes: Buffer, found: FoundText, readInner: ReadInner): Promise<void> {
  for (const stopAtErrors of [true, false]) {
    const options = { stopAtErrors, BinaryDataFactory: CharacterMaps, useWorkerFetch: false, verbosity: 0 };
    const task = getDocument({ ...options, data: new Uint8Array(bytes) });
    const textBefore = found.text;
    try {
      return await readDocument(await task.promise, found, readInner);
    } catch (error) {
      if (!stopAtErrors) throw error;
      Object.assign(found, { text: textBefore, isWhole: false });
    } finally {
      await task.destroy();
    }
  }
}

async function readDocument(pdf: PDFDocumentProxy, found: FoundText, readInner: ReadInner): Promise<void> {
  let hasText = false;
  for (let number = 1; number <= pdf.numPages; number++) {
    const page = await pdf.getPage(number);
    const { items } = await page.getTextContent();
    const text = items.map((item) => ('str' in item ? item.str + (item.hasEOL ? '\n' : '') : '')).join('');
    hasText ||= /\S/.test(text);
    const notes = ((await page.getAnnotations()) as Annotation[]).flatMap(({ contentsObj, fieldValue }) =>
      [contentsObj?.str, fieldValue].flat().filter((each) => typeof each === 'string'),
    );
    found.add(['', text, ...notes].join('\n'));
    page.cleanup();
  }
  // A scan has words that nobody has read.
  if (!hasText) found.isWhole = false;
  for (const id of (await pdf.getAttachments())?.keys() ?? []) {
    const content = await pdf.getAttachmentContent(id);
    await readInner(() => Buffer.from(content ?? []));
  }
}
