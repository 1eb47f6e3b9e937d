import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { present } from '../../base/assert.ts';
import { crc32 } from '../../base/checksum.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { Database } from '../database/database.ts';
import { BODY_PIECE_BYTES } from '../limits.ts';
import { digestCopy } from '../maintenance/copy-digest.ts';
import { MemoryPacks } from '../testing/memory-packs.ts';
import { activated, asFirstRelease, asOldData } from '../testing/old-data.ts';
import { makeMailbox, makeWorld, messageBytes, newDelivery, newMessage, SIGNATURE } from '../testing/store-world.ts';
import { Contents, headEntry, headStructure, readHeadEntry, type StoredBody } from './contents.ts';
import { Packs } from './packs.ts';

const NO_SOURCE = { sender: null, trace: null };

function stored(fields: Buffer, body: Buffer): { contents: Contents; packs: Packs } {
  const packs = new Packs(new MemoryPacks());
  const { tally } = new Database({ path: ':memory:', signature: SIGNATURE });
  const entry = headEntry(12, fields);
  const bodyRow: StoredBody = {
    place: packs.append(tally, 12, body),
    structure: encodeStructure(parseMessage(body)),
    source: NO_SOURCE,
  };
  const head = { place: packs.append(tally, 13, entry), structure: headStructure(12), source: NO_SOURCE };
  return { contents: new Contents(bodyRow, head), packs };
}

test('contents: any head and body: every range, the size and the checksum are those of both as one', async () => {
  const bytes = fc.uint8Array({ maxLength: 60 }).map((array) => Buffer.from(array));
  const at = fc.nat({ max: 130 });
  await fc.assert(
    fc.property(bytes, bytes, fc.array(fc.tuple(at, at), { maxLength: 20 }), (fields, body, ranges) => {
      const { contents, packs } = stored(fields, body);
      const whole = Buffer.concat([fields, body]);
      assert.deepEqual(contents.read(packs), whole);
      assert.deepEqual([contents.sizeBytes, contents.checksum], [whole.length, crc32(whole)]);
      for (const [start, length] of ranges) {
        const range = { start, end: start + length };
        const part = whole.subarray(start, range.end);
        assert.deepEqual(contents.read(packs, start, range.end), part);
        const pieces: Buffer[] = [];
        contents.copy(packs, range, (piece) => pieces.push(Buffer.from(piece)));
        assert.deepEqual(Buffer.concat(pieces), part);
      }
    }),
    { numRuns: 500 },
  );
});

test('contents: what was found out about the sender: is shown', async () => {
  const trace = encodeTrace({ received: 'from a by b', names: new Map(), results: 'example.test; spf=pass' });
  const { store } = makeWorld();
  const { inbox } = await makeMailbox(store, 'anna@example.test');
  await store.deliver(newDelivery(1, ['anna@example.test'], { trace }));
  const shown = store.body(store.message(inbox.id, 1)?.bodyId ?? 0).toString();
  assert.ok(shown.includes('\r\nAuthentication-Results: example.test; spf=pass\r\nReceived: '));
});

test('contents: spam: goes into the folder Junk, and says why; a deleted one is created again', async () => {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  const deliver = async (id: number, spam: string) => {
    const trace = encodeTrace({ received: 'from a by b', names: new Map(), spam });
    await store.deliver(newDelivery(id, ['anna@example.test'], { trace }));
  };
  const counts = () =>
    store.folders(mailbox.id).flatMap(({ name, messageCount: n }) => (n > 0 ? [`${name} ${n}`] : []));
  await deliver(1, 'Yes, score=7.0 required=6.0');
  assert.deepEqual(counts(), ['Junk 1']);
  await deliver(2, 'No, score=1.0 required=6.0');
  assert.match(store.body(store.message(inbox.id, 1)?.bodyId ?? 0).toString(), /\r\nX-Spam-Status: No, score=1\.0 /);
  await store.deleteFolder(mailbox.id, 'Junk');
  await deliver(3, 'Yes, score=7.0 required=6.0');
  assert.deepEqual(counts(), ['INBOX 1', 'Junk 1']);
  assert.equal(store.folderByName(mailbox.id, 'Junk')?.specialUse, '\\Junk');
});

test('contents: a message too long to be kept in memory: its pieces are those of both as one', () => {
  const [fields, body] = [Buffer.from('Return-Path: <>\r\n'), Buffer.alloc(24 * BODY_PIECE_BYTES + 5, 'long ')];
  const { contents, packs } = stored(fields, body);
  const whole = Buffer.concat([fields, body]);
  for (let start = 0; start < whole.length; start += 100_001)
    assert.ok(contents.read(packs, start, start + 100_001).equals(whole.subarray(start, start + 100_001)));
});

test('contents: a long message is read into memory of the caller: as much as there is room for, and no more than there is', async () => {
  const { store } = makeWorld();
  const { inbox } = await makeMailbox(store, 'anna@example.test');
  const lines = Array.from({ length: 300_000 }, (_, index) => `line ${index}\r\n`);
  const bytes = Buffer.from(`\r\n${lines.join('')}`);
  const structure = encodeStructure(parseMessage(bytes));
  await store.deliver(newDelivery(1, ['anna@example.test'], { bytes, structure }));
  const { bodyId, sizeBytes } = present(store.message(inbox.id, 1), 'It was delivered');
  const whole = store.body(bodyId);
  assert.ok(sizeBytes > 24 * BODY_PIECE_BYTES);
  const memory = Buffer.alloc(3 * BODY_PIECE_BYTES + 7);
  for (const start of [0, 5, BODY_PIECE_BYTES, 1_000_001, sizeBytes - 9, sizeBytes, sizeBytes + 1]) {
    const part = await store.stored.pieces(bodyId).read(start, memory.length, memory);
    assert.ok(part.buffer === memory.buffer && part.equals(whole.subarray(start, start + memory.length)), `${start}`);
  }
});

test('contents: the structure of a message with a head: is the one that parsing both as one gives', () => {
  const head = Buffer.from('Return-Path: <a@b.test>\r\nReceived: from x\r\n by y\r\n');
  const part = 'Content-Type: message/rfc822\r\n\r\nSubject: inner\r\n\r\ninner';
  for (const text of [
    'Subject: plain\r\n\r\ntext\r\n',
    `Content-Type: multipart/mixed; boundary=b\r\n\r\nfirst\r\n--b\r\n\r\none\r\n--b\r\n${part}\r\n--b--\r\nlast`,
    '\r\nno header',
    'no header at all',
    '',
  ]) {
    const { contents, packs } = stored(head, Buffer.from(text));
    assert.deepEqual(contents.structure(), parseMessage(contents.read(packs)), text);
  }
});

test('contents: a head in a pack: says which body follows; what is no head is not taken for one', () => {
  assert.deepEqual(readHeadEntry(headEntry(2 ** 53 - 1, Buffer.from('X: y'))), {
    nextBodyId: 2 ** 53 - 1,
    fields: Buffer.from('X: y'),
  });
  for (const text of ['', 'Subject: x', '\0', '\0\n', '\0x\n', '\x0012', `\0${'1'.repeat(30)}\n`])
    assert.equal(readHeadEntry(Buffer.from(text)), undefined);
});

test('a delivery: one instance of the message, and for each recipient the fields of his delivery before it', async () => {
  const { store, database } = makeWorld();
  const ann = await makeMailbox(store, 'ann@example.test');
  const bob = await makeMailbox(store, 'bob@example.test');
  await store.deliver(newDelivery(1, ['Ann@Example.test', 'bob@example.test']));
  const accepted = messageBytes('delivery 1').toString();
  const shown = (folderId: number): string => {
    const row = present(store.message(folderId, 1), 'It was delivered');
    const bytes = store.body(row.bodyId);
    assert.deepEqual([row.sizeBytes, store.checksum(row.bodyId)], [bytes.length, crc32(bytes)]);
    return bytes.toString();
  };
  const head = (to: string): string =>
    `Return-Path: <sender@example.test>\r\nDelivered-To: ${to}\r\nReceived: from client by hub\r\n`;
  assert.equal(shown(ann.inbox.id), `${head('Ann@Example.test')}${accepted}`);
  assert.equal(shown(bob.inbox.id), `${head('bob@example.test')}${accepted}`);
  const instances = database.connection.prepare('SELECT references_count AS n FROM body WHERE size_bytes = ?');
  assert.deepEqual(
    instances.all(accepted.length).map(({ n }) => n),
    [2],
  );
  const quota = store.settings.quota(ann.mailbox.id);
  assert.equal(quota.usedBytes, shown(ann.inbox.id).length, 'the limits count what the mailbox holds');
});

test('a delivery to a mailbox by another name: Delivered-To says the name that the envelope had', async () => {
  const { store } = makeWorld();
  const ann = await makeMailbox(store, 'ann@example.test');
  const names = new Map([['ann@example.test', 'ann+shop@example.test']]);
  await store.deliver(newDelivery(1, ['ann@example.test'], { trace: encodeTrace({ received: 'from shop', names }) }));
  const shown = store.body(store.message(ann.inbox.id, 1)?.bodyId ?? 0).toString();
  assert.match(shown, /^Return-Path: .*\r\nDelivered-To: ann\+shop@example\.test\r\nReceived: from shop\r\nFrom: /);
});

test('a message with a head is copied to another mailbox, and the first one is gone: the copy stays as it was', async () => {
  const { store, database } = makeWorld();
  const ann = await makeMailbox(store, 'ann@example.test');
  const bob = await makeMailbox(store, 'bob@example.test');
  for (const { mailbox } of [ann, bob]) await store.settings.setLimits(mailbox.id, { retentionMs: 0 });
  await store.deliver(newDelivery(1, ['ann@example.test', 'bob@example.test']));
  const remove = async (folderId: number, uid: number): Promise<void> => {
    await store.changeFlags(folderId, UidSet.of([uid]), { operation: 'add', flags: FLAG_DELETED, keywords: [] });
    await store.expunge(folderId, UidSet.of([uid]));
  };
  await store.copy(ann.inbox.id, UidSet.of([1]), bob.inbox.id);
  const before = store.body(present(store.message(ann.inbox.id, 1), 'the original').bodyId);
  await remove(ann.inbox.id, 1);
  await remove(bob.inbox.id, 1);
  const copy = present(store.message(bob.inbox.id, 2), 'the copy');
  assert.deepEqual(store.body(copy.bodyId), before);
  assert.equal(copy.sizeBytes, before.length);
  await remove(bob.inbox.id, 2);
  assert.deepEqual(database.connection.prepare('SELECT id FROM body').all(), [], 'nobody holds the message any more');
});

test('what a client puts into a folder: gets nothing before it', async () => {
  const { store } = makeWorld();
  const { inbox } = await makeMailbox(store, 'ann@example.test');
  await store.append(inbox.id, [newMessage('mine')]);
  assert.deepEqual(store.body(store.message(inbox.id, 1)?.bodyId ?? 0), messageBytes('mine'));
});

test('contents: a delivery that the first release has recorded: is shown without a head, also beside new mail', async () => {
  const today = makeWorld();
  const { inbox } = await makeMailbox(today.store, 'ann@example.test');
  await today.store.deliver(newDelivery(1, ['ann@example.test']));
  const old = asOldData(today, { schemaVersion: 3, rewrite: asFirstRelease });
  assert.deepEqual([old.journal.records.at(-1)?.kind, schemaOf(old.database)], [8, 3]);

  const { store } = activated(old);
  await store.deliver(newDelivery(2, ['ann@example.test']));
  const shown = store.messages(inbox.id, 1, 9, 9).map(({ bodyId }) => store.body(bodyId).toString());
  assert.equal(shown[0], messageBytes('delivery 1').toString());
  assert.match(shown[1] ?? '', /^Return-Path: <sender@example\.test>\r\nDelivered-To: ann@/);

  const { database } = asOldData(today, { schemaVersion: 3 });
  assert.equal(schemaOf(database), 4, 'a head raises the version of a database without migrations');
  database.rollback();
  assert.equal(schemaOf(database), 3, 'what was not committed was not said either');
});

test('copies compared: a head or a shared body that differs is noticed', async () => {
  const digestOf = async (trace: string, text: string): Promise<string> => {
    const { store, database } = makeWorld();
    await makeMailbox(store, 'ann@example.test');
    const bytes = Buffer.from(`Subject: ${text}\r\n\r\n`);
    await store.deliver(newDelivery(1, ['ann@example.test'], { trace, bytes }));
    await store.commitDatabase();
    return digestCopy(database.connection).whole;
  };
  const digests = [await digestOf('one', 'one'), await digestOf('two', 'one'), await digestOf('one', 'two')];
  assert.equal(new Set(digests).size, 3);
  assert.equal(await digestOf('one', 'one'), digests[0]);
});

function schemaOf({ connection }: Database): unknown {
  return connection.prepare("SELECT value FROM meta WHERE name = 'schema_version'").get()?.['value'];
}
