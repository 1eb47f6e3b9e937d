import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { openMemoryFile } from '../../base/testing/memory-file.ts';
import { MIB } from '../../base/units.ts';
import { Client, makeWorld } from './testing/imap-world.ts';
import { UploadSpace, uploadLimits } from './upload-space.ts';

const SMALL_ROOM_BYTES = 128 * MIB;

test('upload room: forty sessions stop in the middle of a large message: a bounded part is held, and others get their turn', async () => {
  const world = await makeWorld();
  const uploads = world.uploads;
  const clients = Array.from({ length: 40 }, () => new Client(world, { uploads }));
  const begun = clients.map((client) => client.say(`a APPEND INBOX {${20 * MIB}}`));
  for (const client of clients) await client.settle();
  assert.ok(uploads.bytes <= uploadLimits.shareBytes && uploads.bytes > uploadLimits.shareBytes / 2);
  // Whoever sends little goes by.
  const quick = new Client(world, { uploads });
  assert.match(await quick.say('a APPEND INBOX {5+}', 'hello'), /^a OK/m);
  const last = new Client(world, { uploads });
  const message = Buffer.alloc(5 * MIB, 'x').toString('latin1');
  let isTaken = false;
  const taken = last.say(`a APPEND INBOX {${5 * MIB}+}`, message).then((response) => {
    isTaken = true;
    return response;
  });
  await last.settle();
  assert.equal(isTaken, false);
  for (let round = 0; round < 20 && !isTaken; round++) {
    world.clock.advance(uploadLimits.silenceMs);
    await last.settle();
  }
  assert.match(await taken, /^a OK/m);
  await Promise.all(begun);
  for (const client of clients) client.session.disconnected();
  assert.equal(uploads.bytes, 0);
});

let lastMailboxId = 0;

/** Somebody who uploads, and leaves when he is told to give way. */
function uploaderIn(uploads: UploadSpace, mailboxId = ++lastMailboxId) {
  const uploader = {
    mailboxId,
    isGone: false,
    evict() {
      uploader.isGone = true;
      queueMicrotask(() => uploads.release(uploader));
    },
  };
  return uploader;
}

test('upload room: when all who hold room wait for more, one gives way and the others go on', async () => {
  const clock = new ManualClock();
  const uploads = new UploadSpace(clock, openMemoryFile, SMALL_ROOM_BYTES);
  const uploaders = Array.from({ length: 3 }, () => uploaderIn(uploads));
  for (const uploader of uploaders) await uploads.reserve(42 * MIB, uploader);
  const more = uploaders.map((uploader) => uploads.reserve(5 * MIB, uploader));
  await clock.advance(uploadLimits.lookMs);
  await Promise.all(more);
  assert.deepEqual(
    uploaders.map(({ isGone }) => isGone),
    [false, false, true],
  );
  assert.equal(uploads.bytes, 2 * 47 * MIB);
});

test('upload room: a client whose message is whole is never told that nothing more came of it', async () => {
  const clock = new ManualClock();
  const uploads = new UploadSpace(clock, openMemoryFile, SMALL_ROOM_BYTES);
  const whole = uploaderIn(uploads);
  const stopped = uploaderIn(uploads);
  for (const uploader of [whole, stopped]) await uploads.reserve(50 * MIB, uploader);
  uploads.markComplete(whole);
  // The next command behind it.
  uploads.onActivity(whole);
  const taken = uploads.reserve(50 * MIB, uploaderIn(uploads));
  await clock.advance(uploadLimits.silenceMs + uploadLimits.lookMs);
  await taken;
  assert.deepEqual([whole.isGone, stopped.isGone], [false, true]);
});

test('upload room: one person stops in the middle of 34 large messages: another one does not wait for him', async () => {
  const uploads = new UploadSpace(new ManualClock(), openMemoryFile);
  const his = Array.from({ length: 34 }, () => uploaderIn(uploads, 1_000));
  for (const uploader of his) void uploads.reserve(50 * MIB, uploader);
  assert.equal(uploads.bytes, 50 * MIB);
  void uploads.reserve(45 * MIB, uploaderIn(uploads));
  assert.equal(uploads.bytes, 95 * MIB);
  for (const uploader of his) {
    assert.equal(uploads.bytes, 95 * MIB, 'his next one has its turn');
    uploads.release(uploader);
  }
  assert.equal(uploads.bytes, 45 * MIB);
});
