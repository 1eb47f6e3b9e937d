import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type Pieces, piecesOf } from '../../base/pieces.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MIB } from '../../base/units.ts';
import { matchesIn } from '../../mail/search/attachment-text.ts';
import { documentLimits, extractorLimits } from './limits.ts';
import { ProcessExtractor } from './process-extractor.ts';
import { mailWith, pdfOf, sample } from './testing/documents.ts';

const LETTER = sample('letter.docx');
const messageOf = (...files: Buffer[]) => piecesOf(Buffer.from(mailWith(files)));

function start(t: TestContext, limits = {}) {
  const clock = new ManualClock();
  const extractor = new ProcessExtractor(clock, { ...documentLimits, ...limits });
  t.after(() => extractor.close());
  const search = async (message: Pieces) => matchesIn(await extractor.extract(message), ['FALCON', 'eagle']);
  return { clock, extractor, search };
}

test('extractor: messages at once: one process reads each, and exits when idle', async (t) => {
  const { clock, extractor, search } = start(t);
  assert.equal(extractor.pid, undefined);
  const long = Buffer.from(`${'filler '.repeat(100_000)}eagle`);
  assert.deepEqual(
    await Promise.all([messageOf(sample('letter.pdf')), messageOf(sample('locked.pdf'), long)].map(search)),
    [
      { found: [true, false], isWhole: true },
      { found: [false, true], isWhole: false },
    ],
  );
  assert.notEqual(extractor.pid, undefined);
  await clock.advance(extractorLimits.idleMs);
  assert.equal(extractor.pid, undefined);
});

test('extractor: a PDF that inflates beyond the limit of memory: it is counted, and the next file is read', async (t) => {
  const { search } = start(t, { memoryBytes: 480 * MIB, fileMs: Infinity });
  const bomb = pdfOf(Buffer.alloc(260 * MIB, ' ').fill('BT /F 9 Tf 9 9 Td (eagle) Tj ET', 0, 31));
  assert.deepEqual(await search(messageOf(bomb, LETTER)), { found: [true, false], isWhole: false });
});

test('extractor: the limits of time: a slow file is ended, and files after the time of a message are left', async (t) => {
  const slow = pdfOf(`${'q Q '.repeat(MIB)}BT /F 9 Tf 9 9 Td (eagle) Tj ET`);
  const unread = { found: [false, false], isWhole: false };
  assert.deepEqual(await start(t, { fileMs: 1 }).search(messageOf(slow)), unread);
  assert.deepEqual(await start(t, { messageMs: -1 }).search(messageOf(LETTER)), unread);
});

test('extractor: its process dies: the message is tried once more, and then counts as unreadable', async (t) => {
  const { extractor, search } = start(t);
  const killing = (times: number): Pieces => {
    const { sizeBytes, read } = messageOf(LETTER);
    let left = times;
    const readAndKill: Pieces['read'] = (...range) => {
      if (left-- > 0) process.kill(extractor.pid ?? assert.fail(), 'SIGKILL');
      return read(...range);
    };
    return { sizeBytes, read: readAndKill };
  };
  assert.deepEqual(await search(killing(1)), { found: [true, false], isWhole: true });
  assert.deepEqual(await search(killing(2)), { found: [false, false], isWhole: false });
});

test('extractor: a message that fails halfway: none of it is mixed into the next', async (t) => {
  const { search } = start(t);
  const { sizeBytes, read } = messageOf(Buffer.from('eagle '.repeat(100_000)));
  const failing: Pieces['read'] = (offset, ...rest) =>
    offset > 0 ? Promise.reject(new Error('gone')) : read(offset, ...rest);
  await assert.rejects(search({ sizeBytes, read: failing }), /gone/);
  assert.deepEqual(await search(messageOf(LETTER)), { found: [true, false], isWhole: true });
});
