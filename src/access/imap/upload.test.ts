import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BYTES_PER_TURN } from '../../base/async/turns.ts';
import { Problem } from '../../base/problem.ts';
import type { OpenTempFile } from '../../base/temp-file.ts';
import { openMemoryFile } from '../../base/testing/memory-file.ts';
import type { ReportedResumeState } from './resume-state.ts';
import { Client, type ImapWorld, literal, makeWorld } from './testing/imap-world.ts';
import { UploadSpace, uploadLimits } from './upload-space.ts';

const LONG = uploadLimits.inMemoryBytes + 1;

function mailOf(sizeBytes: number, name = 'a'): string {
  const lines = Array.from({ length: sizeBytes / 8 + 1 }, (_, line) => `${name}${line}`.padEnd(8, '.'));
  return lines.join('').slice(0, sizeBytes);
}

/** A disk that has room for so many bytes, and says what lies on it. */
function diskOf(world: ImapWorld, roomBytes = Number.POSITIVE_INFINITY) {
  const disk = { roomBytes, files: 0, bytes: 0, longestRead: 0, readsLeft: Number.POSITIVE_INFINITY };
  const openFile: OpenTempFile = async () => {
    const file = await openMemoryFile();
    let own = 0;
    disk.files += 1;
    return {
      read: async (offset, length, memory) => {
        if (disk.readsLeft-- <= 0) throw new Problem('DiskFailed', 'It cannot be read', { temporary: true });
        disk.longestRead = Math.max(disk.longestRead, length);
        return file.read(offset, length, memory);
      },
      append: async (chunks) => {
        const { length } = Buffer.concat(chunks);
        if (disk.bytes + length > disk.roomBytes) throw new Problem('DiskFull', 'It is full', { temporary: true });
        own += length;
        disk.bytes += length;
        await file.append(chunks);
      },
      close: async () => {
        disk.files -= 1;
        disk.bytes -= own;
      },
    };
  };
  return { disk, uploads: new UploadSpace(world.clock, openFile) };
}

test('upload: short and long messages of one command, cut anywhere: each is stored as it came', async () => {
  const size = fc.oneof(fc.integer({ min: 1, max: 3 * LONG }), fc.constantFrom(1, LONG - 1, LONG, 2 * (LONG - 1)));
  const chunk = fc.integer({ min: 1_000, max: 2 * LONG });
  const story = fc.property(fc.array(size, { minLength: 1, maxLength: 4 }), chunk, async (sizes, chunkBytes) => {
    const world = await makeWorld();
    const { disk, uploads } = diskOf(world);
    const client = new Client(world, { uploads });
    const mails = sizes.map((sizeBytes, index) => mailOf(sizeBytes, 'abcd'[index]));
    const command = `APPEND INBOX ${mails.map((mail) => `(\\Seen) ${literal(mail)}`).join(' ')}\r\n`;
    const said = Buffer.from(`a ${command}b ${command}c SELECT INBOX\r\n`);
    for (let at = 0; at < said.length; at += chunkBytes) await client.session.feed(said.subarray(at, at + chunkBytes));
    assert.match(client.heard(), /^a OK.*\nb OK/);
    for (const [index, mail] of [...mails, ...mails].entries())
      assert.ok((await client.say(`d FETCH ${index + 1} BODY.PEEK[]`)).includes(`{${mail.length}}\n${mail})`));
    assert.deepEqual([disk.files, uploads.bytes], [0, 0]);
  });
  await fc.assert(story, { numRuns: 12 });
});

test('upload: forty people stop in the middle of the largest message: it lies in files, and others go by', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world);
  const half = Buffer.from(`a APPEND INBOX {50000000+}\r\n${mailOf(4 * LONG)}`);
  const silent = Array.from({ length: 40 }, (_, index) => new Client(world, { uploads, mailboxId: 100 + index }));
  for (const { session } of silent) await session.feed(half);
  assert.equal(disk.bytes, 40 * 4 * (LONG - 1));
  assert.match(await new Client(world, { uploads }).say(`a APPEND INBOX ${literal(mailOf(4 * LONG))}`), /^a OK/);
  for (const { session } of silent) session.disconnected();
  assert.deepEqual([disk.files, uploads.bytes], [0, 0]);
});

test('upload: a thousand short messages in one command: all but the first lie in the file', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world);
  const { session } = new Client(world, { uploads });
  await session.feed(Buffer.from(`a APPEND INBOX${` ${literal(mailOf(4_096))}`.repeat(1_000)}`));
  assert.equal(disk.bytes, 1_000 * 4_096 - uploadLimits.inMemoryBytes);
});

test('upload: the disk runs full in the middle: NO, none of the rest is taken for commands, and later it works', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world, LONG);
  const client = new Client(world, { uploads });
  const append = `a APPEND INBOX ${literal('b LOGOUT\r\n'.repeat(LONG / 4))}`;
  assert.match(await client.say(append, 'c STATUS INBOX (MESSAGES)'), /^a NO \[UNAVAILABLE].*\n.*MESSAGES 0.*\nc OK/);
  assert.deepEqual([disk.files, uploads.bytes], [0, 0]);
  disk.roomBytes = Number.POSITIVE_INFINITY;
  assert.match(await client.say(append), /^a OK/);
});

test('upload: the disk is full for a command that the copy before has heard: BYE, since NO could be wrong', async () => {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const connection = { connectionId: Buffer.alloc(16, 5), onRest: (state: ReportedResumeState) => told.push(state) };
  await new Client(world, connection).say('a NOOP');
  const append = `b APPEND INBOX ${literal(mailOf(LONG))}`;
  const next = new Client(world, { ...connection, uploads: diskOf(world, 0).uploads });
  await next.session.resume(told.at(-1) as ReportedResumeState, { repeatedBytes: append.length + 2, invited: 0 });
  assert.match(await next.say(append), /^\* BYE The outcome/);
});

test('upload: a client that does not read its answer: holds no room', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world);
  const asked = Promise.withResolvers<void>();
  const send = (): Promise<void> => {
    asked.resolve();
    return new Promise(() => undefined);
  };
  void new Client(world, { uploads, send }).say(`a APPEND INBOX ${literal(mailOf(LONG))}`);
  await asked.promise;
  assert.deepEqual([disk.files, uploads.bytes], [0, 0]);
});

test('upload: the client is gone while its file is opened: the file is closed', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world);
  const client: Client = new Client(world, {
    uploads: new UploadSpace(world.clock, () => {
      client.session.disconnected();
      return uploads.openFile();
    }),
  });
  await client.say(`a APPEND INBOX ${literal(mailOf(LONG))}`);
  assert.equal(disk.files, 0);
});

const LINES = `Subject: large\n\n${'a line of an old archive\n'.repeat(130_000)}`;
const MENDED = LINES.replaceAll('\n', '\r\n');

test('upload: large messages, one to be mended: they leave their file in pieces, and are whole', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world);
  const client = new Client(world, { uploads });
  assert.match(await client.say(`a APPEND INBOX ${[LINES, MENDED, 'A: b\n'].map(literal).join(' ')}`), /^a OK/);
  assert.ok(disk.longestRead < 1.01 * BYTES_PER_TURN, `${disk.longestRead} bytes at once`);
  const { id } = world.store.folderByName(world.mailboxId, 'INBOX') ?? assert.fail();
  const rows = world.store.messages(id, 1, 3, 3);
  assert.ok(rows.map(({ bodyId }) => world.store.body(bodyId)).join('|') === `${MENDED}|${MENDED}|A: b\r\n`);
  assert.equal(world.store.structure(rows[0]?.bodyId ?? 0).root.lines, 130_000);
  assert.deepEqual([disk.files, uploads.bytes], [0, 0]);
});

test('upload: a large message does not fit into the mailbox: all of its size counts, not what is in memory', async () => {
  const world = await makeWorld();
  await world.store.settings.setLimits(world.mailboxId, { storageBytes: MENDED.length - 1 });
  assert.match(await new Client(world).say(`a APPEND INBOX ${literal(MENDED)}`), /^a NO \[OVERQUOTA\]/);
});

test('upload: the file cannot be read back, sooner or later: NO, nothing is there, and the next attempt works', async () => {
  const world = await makeWorld();
  const { disk, uploads } = diskOf(world);
  const client = new Client(world, { uploads });
  for (const readsLeft of [0, 4, 10, 20, 30]) {
    disk.readsLeft = readsLeft;
    const response = await client.say(`a APPEND INBOX ${literal(MENDED)}`, 'b STATUS INBOX (MESSAGES)');
    assert.match(response, /^a NO .*\n\* STATUS "?INBOX"? \(MESSAGES 0\)/);
  }
  disk.readsLeft = Number.POSITIVE_INFINITY;
  assert.match(await client.say(`a APPEND INBOX ${literal(MENDED)}`), /^a OK/);
  assert.deepEqual([disk.files, uploads.bytes], [0, 0]);
});

test('upload: a thousand messages leave their file in one command: the pack is not gone through for each', async (t) => {
  const world = await makeWorld();
  const read = t.mock.method(world.packs, 'read');
  const mails = Array.from({ length: 1_000 }, (_, index) => mailOf(4_000, `m${index}`));
  const client = new Client(world);
  assert.match(await client.say(`a APPEND INBOX ${mails.map(literal).join(' ')}`, 'b SELECT INBOX'), /^a OK/);
  assert.ok(read.mock.callCount() <= 2 * mails.length, `${read.mock.callCount()} reads`);
  for (const number of [1, 500, 1_000])
    assert.ok((await client.say(`c FETCH ${number} BODY.PEEK[]`)).includes(`{4000}\n${mails[number - 1]})`));
});
