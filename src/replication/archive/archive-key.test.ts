import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SeededRandom } from '../../base/random.ts';
import { keyFileText, newKey, parseKeyFile } from './archive-key.ts';

const KEY = newKey(new SeededRandom(1));
const TEXT = keyFileText(KEY);
const LINE = TEXT.split('\n')[1] ?? '';

test('key file: as people save, paste and type it: gives the key', () => {
  const forms = [
    Buffer.from(TEXT),
    Buffer.from(`\ufeff${TEXT.replaceAll('\n', '\r\n')}`),
    Buffer.from(`\ufeff${TEXT}`, 'utf16le'),
    Buffer.from(`\ufeff${TEXT}`, 'utf16le').swap16(),
    Buffer.from(`  "${LINE.toUpperCase()}"  `),
    Buffer.from(LINE.replace(/.{20}/g, '$& \n')),
    Buffer.from(LINE.replaceAll('-', '–')),
    Buffer.from(`Grüße, here is the key:\n\n> ${LINE}\n\nsent from my phone`),
  ];
  for (const bytes of forms) assert.deepEqual(parseKeyFile(bytes, 'key'), KEY, bytes.toString());
});

test('key file: one digit mistyped, or one missing: is refused with the cause', () => {
  for (let at = LINE.indexOf('key-') + 4; at < LINE.length; at++) {
    if (LINE[at] === '-') continue;
    const mistyped = LINE.slice(0, at) + (LINE[at] === '0' ? '1' : '0') + LINE.slice(at + 1);
    assert.throws(() => parseKeyFile(Buffer.from(mistyped), 'key'), /from key: its checksum is wrong/);
    assert.throws(() => parseKeyFile(Buffer.from(LINE.slice(0, at) + LINE.slice(at + 1)), 'key'), /no whole line/);
  }
});

test('key file: any other bytes: are refused', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), (bytes) =>
      assert.throws(() => parseKeyFile(Buffer.from(bytes), 'key'), { code: 'ArchiveKeyInvalid' }),
    ),
  );
});
