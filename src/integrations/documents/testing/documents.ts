/** Attachments for tests. LibreOffice 7.4 has made those in libreoffice.zip. The password of `locked.*` is "secret". */
import { readFileSync } from 'node:fs';
import { crc32, deflateRawSync, deflateSync } from 'node:zlib';
import { present } from '../../../base/assert.ts';
import { FoundText } from '../found-text.ts';
import { documentLimits } from '../limits.ts';
import { zipEntries } from '../zip-entries.ts';

const archive = readFileSync(new URL('./libreoffice.zip', import.meta.url));
const entries = new Map<string, Buffer>();
for (const [name, open] of await zipEntries(archive, new FoundText({ ...documentLimits, unpackedBytes: Infinity })))
  entries.set(name, await open());

export const SAMPLE_NAMES = [...entries.keys()];

/** Each says "Prices agreed for Falcon", with a change of font inside the last word. */
export function sample(name: string): Buffer {
  return present(entries.get(name), `${name} is a sample`);
}

/** `declaredBytes` replaces the true size of each entry. */
export function zipOf(files: Readonly<Record<string, Buffer | string>>, declaredBytes?: number): Buffer {
  const [body, directory]: [Buffer[], Buffer[]] = [[], []];
  const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
  for (const [path, content] of Object.entries(files)) {
    const [name, packed, at] = [Buffer.from(path), deflateRawSync(content), Buffer.concat(body).length];
    const sizes = [crc32(content), packed.length, declaredBytes ?? Buffer.byteLength(content)];
    const common = Buffer.concat([Buffer.of(20, 0, 0, 0, 8, 0), words(0, ...sizes, name.length)]);
    body.push(words(0x04_03_4b_50), common, name, packed);
    directory.push(words(0x02_01_4b_50), Buffer.of(20, 0), common, Buffer.alloc(10), words(at), name);
  }
  const [all, list, count] = [Buffer.concat(body), Buffer.concat(directory), Object.keys(files).length];
  return Buffer.concat([
    all,
    list,
    words(0x06_05_4b_50, 0, count * 0x1_00_01, list.length, all.length),
    Buffer.alloc(2),
  ]);
}

/** One page with this content stream. `font` is the dictionary of the font F. */
export function pdfOf(content: Buffer | string, font = '/Subtype/Type1/BaseFont/Helvetica'): Buffer {
  const stream = deflateSync(content).toString('latin1');
  const objects = [
    '<</Type/Catalog/Pages 2 0 R>>',
    '<</Type/Pages/Kids[3 0 R]/Count 1>>',
    `<</Type/Page/Parent 2 0 R/MediaBox[0 0 600 600]/Contents 4 0 R/Resources<</Font<</F<</Type/Font${font}>>>>>>>>`,
    `<</Length ${stream.length}/Filter/FlateDecode>> stream\n${stream}\nendstream`,
  ];
  const body = objects.map((object, index) => `${index + 1} 0 obj ${object} endobj\n`).join('');
  return Buffer.from(`%PDF-1.4\n${body}trailer <</Root 1 0 R>>`, 'latin1');
}

/** It says 日本 in Shift JIS, which needs one of Adobe's character maps. */
export const JAPANESE_PDF = pdfOf(
  'BT /F 40 Tf 20 40 Td <93fa967b> Tj ET',
  '/Subtype/Type0/BaseFont/M/Encoding/90ms-RKSJ-H/DescendantFonts[<</Type/Font/Subtype/CIDFontType2/BaseFont/M/FontDescriptor<</FontName/M/Flags 4>>/CIDSystemInfo<</Registry(Adobe)/Ordering(Japan1)/Supplement 2>>>>]',
);

/** A message whose own text is "see attached". */
export function mailWith(files: readonly Buffer[], header = 'Subject: Files\r\n'): string {
  const parts = files.map(
    (file) =>
      `--b\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n${file.toString('base64').replaceAll(/.{1,76}/g, '$&\r\n')}`,
  );
  return `${header}Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nsee attached\r\n${parts.join('')}--b--\r\n`;
}
