/** Rich text for tests: its compression (MS-OXRTFCP), its OLE objects, and a sample. */
import { RTF_DICTIONARY, rtfChecksum } from '../rtf/compressed-rtf.ts';

const WINDOW_BYTES = 4_096;
const MAX_MATCH_BYTES = 17;

/** A string has one byte for each character. */
export function compressedRtf(rtf: string): Buffer {
  const all = RTF_DICTIONARY.toString('latin1') + rtf;
  const lastSeen = new Map<string, number>();
  const tokens: number[][] = [];
  const reference = (at: number, length: number): number[] => [
    (at % WINDOW_BYTES) >> 4,
    ((at & 15) << 4) | (length - 2),
  ];
  for (let at = 0, covered = RTF_DICTIONARY.length; at < all.length; at++) {
    const pair = all.slice(at, at + 2);
    const from = lastSeen.get(pair) ?? -WINDOW_BYTES;
    lastSeen.set(pair, at);
    if (at < covered) continue;
    let length = 0;
    if (at - from < WINDOW_BYTES)
      while (length < MAX_MATCH_BYTES && at + length < all.length && all[from + length] === all[at + length]) length++;
    tokens.push(length < 2 ? [all.charCodeAt(at)] : reference(from, length));
    covered = at + Math.max(1, length);
  }
  tokens.push(reference(all.length, 2));
  const bytes: number[] = [];
  for (let at = 0; at < tokens.length; at += 8) {
    const run = tokens.slice(at, at + 8);
    bytes.push(
      run.reduce((control, { length }, bit) => control | ((length - 1) << bit), 0),
      ...run.flat(),
    );
  }
  const body = Buffer.from(bytes);
  return Buffer.concat([
    Buffer.from(Uint32Array.of(body.length + 12, rtf.length, 0x7546_5a4c, rtfChecksum(body)).buffer),
    body,
  ]);
}

/** An OLE object. Its sectors are the allocation table, the directory, the table of the mini stream, and the data. */
export function compoundFile(contents: Buffer): Buffer {
  const END = 0xff_ff_ff_fe;
  const chained = (first: number, count: number) =>
    Array.from({ length: count }, (_, at) => (at + 1 < count ? first + at + 1 : END));
  const sector = (numbers: number[]) => Buffer.concat([Buffer.from(Uint32Array.from(numbers).buffer)], 512);
  const [header, directory] = [Buffer.alloc(512), Buffer.alloc(512)];
  const sectors = Math.ceil(contents.length / 512);
  header.write('d0cf11e0a1b11ae1', 'hex');
  for (const [at, value] of [
    [30, 9],
    [48, 1],
    [60, 2],
    [68, END],
  ] as const)
    header.writeUInt32LE(value, at);
  directory.write('CONTENTS', 128, 'utf16le');
  for (const [at, value] of [
    [116, 3],
    [244, contents.length < 4_096 ? 0 : 3],
    [248, contents.length],
  ] as const)
    directory.writeUInt32LE(value, at);
  const tables = [sector([END, END, END, ...chained(3, sectors)]), directory, sector(chained(0, 64))];
  return Buffer.concat([header, ...tables, contents], 512 * (4 + sectors));
}

/** One red pixel, in hexadecimal. */
export const PNG =
  '89504e470d0a1a0a0000000d4948445200000001000000010802000000907753de0000000c49444154789c63f8cfc0000003010100c9fe92ef0000000049454e44ae426082';

const BORDERS = String.raw`\clbrdrt\brdrs\brdrw10\clbrdrl\brdrs\brdrw10\clbrdrb\brdrs\brdrw10\clbrdrr\brdrs\brdrw10`;

/** Has the usual kinds of formatting. */
export const CONTRACT = String.raw`{\rtf1\ansi\ansicpg1252\deff0{\fonttbl{\f0\fswiss Arial;}{\f1\fcharset2 Symbol;}}
{\colortbl;\red255\green0\blue0;\red255\green255\blue0;}\pard\qc{\b\fs32 Contract}\par
\pard We will pay {\strike 9000} 4000 \'80{\v  at most 5000}, {\i by {\b May}} or {\ul sooner}. {\cf1 Not before June.}\par
{\highlight2 Area}: 20 m{\super 2}, H{\sub 2}O.\line A\tab <b> & c\par
{\pntext\f1\'b7\tab}{\*\pn\pnlvlblt\pnf1{\pntxtb\'b7}}\fi-360\li720 Chairs\par
\pard{\pntext 1.\tab}{\*\pn\pnlvlbody\pndec\pnstart1{\pntxta .}}\fi-360\li720 Sign\par{\pntext 2.\tab}Send\par
\pard\trowd${BORDERS}\clcbpat2\cellx4000\intbl Prices\cell\row
\trowd${BORDERS}\cellx2000${BORDERS}\cellx4000\intbl Chair\cell\qr 40\cell\row
\pard See {\field{\*\fldinst HYPERLINK "https://a.test/?a&b"}{\fldrslt{\ul\cf1 the offer}}}
{\*\shppict{\pict\pngblip\picw1\pich1\picwgoal600\pichgoal600 ${PNG}}}{\nonshppict{\pict\wmetafile8 0100}}\par}`;
