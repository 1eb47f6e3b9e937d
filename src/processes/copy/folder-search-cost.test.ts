import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { SeededRandom } from '../../base/random.ts';
import { FilePackDevice } from '../../platform/disk/packs/pack-device.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database, openReader } from '../../store/database/database.ts';
import type { TextField } from '../../store/index/content-index.ts';
import { RecordCursor } from '../../store/index/record-table.ts';
import { SearchIndex } from '../../store/index/search-index.ts';
import { SearchIndexer } from '../../store/index/search-indexer.ts';
import { Vocabulary } from '../../store/index/vocabulary.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { mountStore } from '../../store/testing/mount-store.ts';
import { makeMailbox, newDelivery, newMessage, SIGNATURE, TestClock } from '../../store/testing/store-world.ts';
import { PackReader } from './pack-reader.ts';

/** A storage group with its index on this thread, which counts the records and blocks of words that it reads. */
function world(context: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-search-'));
  mkdirSync(join(root, 'packs'));
  const database = new Database({ path: join(root, 'database.sqlite'), signature: SIGNATURE });
  const packs = new Packs(new FilePackDevice(join(root, 'packs')));
  const journal = new MemoryJournal();
  const store = mountStore({ database, packs, journal, clock: new TestClock(), random: new SeededRandom(1) });
  const [reader, bodies] = [openReader(database.path), new PackReader(join(root, 'packs'))];
  context.after(() => {
    for (const part of [reader, bodies, packs, database]) part.close();
    rmSync(root, { recursive: true });
  });
  const reads = [
    context.mock.method(Vocabulary.prototype, 'block'),
    context.mock.method(RecordCursor.prototype, 'text'),
  ];
  const connection = new DatabaseSync(':memory:');
  const open = () => {
    const index = new SearchIndex(connection, SIGNATURE);
    return new SearchIndexer({ index, reader, readBody: (place) => bodies.body(place) });
  };
  let indexer = open();
  const catchUp = async () => {
    await store.commitDatabase();
    indexer = open();
    while (indexer.step());
  };
  const ask = (folderId: number, field: TextField, text: string) => {
    for (const { mock } of reads) mock.resetCalls();
    const { found = [], open: unsure = [] } = runToEnd(indexer.search(folderId, [{ field, text }]))?.answers[0] ?? {};
    return { found: [...found], open: [...unsure], reads: reads.map(({ mock }) => mock.callCount()) };
  };
  return { store, catchUp, ask };
}

/** Each has an invoice, and twenty words of its own. */
function othersMail(from: number, count: number) {
  const wordOf = (number: number) => String(number).replace(/./g, (digit) => 'abcdefghij'.charAt(Number(digit)));
  const textOf = (number: number) => Array.from({ length: 20 }, (_, word) => wordOf(20 * number + word)).join(' ');
  return Array.from({ length: count }, (_, at) => newMessage(`invoice ${textOf(from + at)}`));
}

test('search: a folder of 10 while other people get ten times the mail: the same work', async (context) => {
  const { store, catchUp, ask } = world(context);
  const [anna, other] = [await makeMailbox(store, 'anna@example.test'), await makeMailbox(store, 'bo@example.test')];
  const own = Array.from({ length: 10 }, (_, at) => newMessage(at % 4 === 0 ? 'your invoice' : `greetings ${at}`));
  await store.append(anna.inbox.id, own);
  for (const [from, count] of [
    [0, 300],
    [300, 2_700],
  ] as const) {
    await store.append(other.inbox.id, othersMail(from, count));
    await catchUp();
    assert.deepEqual(ask(anna.inbox.id, 'body', 'NVOICE'), { found: [1, 5, 9], open: [], reads: [1, 10] });
    assert.deepEqual(ask(anna.inbox.id, 'subject', 'NVOICE'), { found: [1, 5, 9], open: [], reads: [0, 10] });
    assert.deepEqual(ask(anna.inbox.id, 'text', 'bcde'), { found: [], open: [], reads: [1, 20] });
  }
  assert.equal(ask(other.inbox.id, 'body', 'invoice').found.length, 3_000);
});

test('search: a small folder: the fields of a delivery count, and what the index lacks is read', async (context) => {
  const { store, catchUp, ask } = world(context);
  const [anna] = [await makeMailbox(store, 'anna@example.test'), await makeMailbox(store, 'bo@example.test')];
  const verdicts = (field: TextField, text: string) => {
    const { found, open } = ask(anna.inbox.id, field, text);
    return { found, open };
  };
  await store.append(anna.inbox.id, [newMessage('greetings')]);
  await store.deliver(newDelivery(1, ['anna@example.test', 'bo@example.test'], { sender: 'bounces@shop.test' }));
  await catchUp();
  assert.deepEqual(verdicts('header', 'bounces@shop'), { found: [], open: [2] });
  assert.deepEqual(verdicts('body', 'delivery'), { found: [2], open: [] });
  await store.append(anna.inbox.id, [newMessage('not indexed yet')]);
  await store.commitDatabase();
  assert.deepEqual(verdicts('body', 'gr'), { found: [1], open: [3] });
});
