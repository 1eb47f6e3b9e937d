import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { BYTES_PER_TURN } from '../../base/async/turns.ts';
import { crc32 } from '../../base/checksum.ts';
import { headerOf } from '../../mail/message/message-bytes.ts';
import { decodedText } from '../../mail/search/decoded-text.ts';
import { PACK_HEAD_BYTES } from '../../store/bodies/pack-entry.ts';
import { PackReader } from './pack-reader.ts';

const HEADER = `X-Long: ${'x'.repeat(70_000)}\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n`;
const PICTURE = `--b\r\nContent-Type: image/png\r\n\r\n${'QUJD\r\n'.repeat(500_000)}`;
const INNER = '--b\r\nContent-Type: message/rfc822\r\n\r\nSubject: inner\r\n\r\nbehind the picture\r\n';
const BODY = Buffer.from(`${HEADER}--b\r\n\r\nbefore\r\n${PICTURE}${INNER}--b--\r\n`);
const PLACE = { bodyId: 1, pack: 1, position: 7, sizeBytes: BODY.length, crc32: crc32(BODY) };

function readerOf(t: TestContext, body: Buffer) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-packs-'));
  const path = join(folder, '00000001.pack');
  writeFileSync(path, Buffer.concat([Buffer.alloc(PLACE.position + PACK_HEAD_BYTES), body, Buffer.from('next')]));
  const reader = new PackReader(folder);
  t.after(() => {
    reader.close();
    rmSync(folder, { recursive: true });
  });
  return { reader, path };
}

test('pack reader: a large message: header and text are those of the whole, and its picture is never in memory', (t) => {
  const body = readerOf(t, BODY).reader.body(PLACE) ?? assert.fail();
  const subarray = t.mock.method(body, 'subarray');
  assert.equal(decodedText(body), 'before\0subject: inner\0behind the picture');
  assert.ok(subarray.mock.calls.every(({ result }) => (result?.length ?? 0) < 1.01 * BYTES_PER_TURN));
  assert.equal(headerOf(body).toString(), HEADER);
});

test('pack reader: a large message has a wrong byte far behind, or its pack ends too early: nothing is given', (t) => {
  const wrong = Buffer.from(BODY).fill('!', BODY.length - 3, BODY.length - 2);
  assert.equal(readerOf(t, wrong).reader.body(PLACE), undefined);
  const { reader, path } = readerOf(t, BODY);
  for (const length of [2 * BYTES_PER_TURN, 100]) {
    truncateSync(path, length);
    assert.equal(reader.body(PLACE), undefined);
  }
});
