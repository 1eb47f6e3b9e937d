import assert from 'node:assert/strict';
import { closeSync, copyFileSync, existsSync, openSync, readdirSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { Worker } from 'node:worker_threads';
import { ManualClock } from '../../access/imap/testing/manual-clock.ts';
import { runToEnd } from '../../base/async/turns.ts';
import { ManualClock as DrivenClock } from '../../base/testing/manual-clock.ts';
import { DEAR_MESSAGES } from '../../mail/testing/expensive-messages.ts';
import { UidSet } from '../../mail/uid-set.ts';
import type { BodyPlace } from '../../store/bodies/pack-entry.ts';
import { openReader } from '../../store/database/database.ts';
import { enableRowSums } from '../../store/database/row-sum.ts';
import { INDEX_VERSION, madeBy, openIndexFile } from '../../store/index/index-file.ts';
import { SearchIndexer } from '../../store/index/search-indexer.ts';
import { INDEX_BATCH_MESSAGES } from '../../store/limits.ts';
import { newDelivery } from '../../store/testing/store-world.ts';
import { CONTENT_INDEX_NAME, INDEX_REST_AFTER_MS } from './content-index.ts';
import { openIndexes } from './content-index-files.ts';
import { SIGNATURE, thread, until, World } from './testing/index-world.ts';

test('content index: what was committed is found, what comes later is read', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('an invoice', 'café', 'hello world');
  await world.commit();
  assert.deepEqual(await world.ask('nvoic'), { found: [1], open: [] });
  assert.equal(await world.search('BODY cafe'), '2');
  assert.equal(await world.search('BODY "lo wor"'), '3');
  assert.equal(await world.search('NOT BODY invoice'), '2 3');
  await world.append('one more invoice');
  assert.equal(await world.search('SUBJECT invoice'), '1 4');
  assert.equal(await world.search('OR SUBJECT nothing BODY more'), '4');
  await world.commit();
  assert.deepEqual(await world.ask('invoice'), { found: [1, 4], open: [] });
});

test('content index: no work for a while: its thread ends, and the next one answers at once and goes on', async (context) => {
  const clock = new DrivenClock();
  const world = new World(context, { clock });
  const threads = { started: 0, ended: 0 };
  const onThread = (worker: Worker): void => {
    threads.started += 1;
    worker.once('exit', () => (threads.ended += 1));
  };
  process.on('worker', onThread);
  context.after(() => process.off('worker', onThread));
  const rest = async (): Promise<void> => {
    // Each word of the thread begins the wait again.
    while (threads.ended < threads.started) await Promise.all([clock.advance(INDEX_REST_AFTER_MS), pause(10)]);
  };
  await world.start();
  await world.append('an invoice', 'hello');
  await world.commit();
  await rest();
  assert.equal(world.index.status().state, 'Healthy');
  assert.deepEqual(await world.ask('invoice'), { found: [1], open: [] });

  // A question that comes while the thread ends is for the next one.
  await clock.advance(INDEX_REST_AFTER_MS);
  assert.deepEqual(await world.ask('invoice'), { found: [1], open: [] });
  await rest();
  await world.append('one more invoice');
  await world.commit();
  assert.deepEqual(await world.ask('invoice'), { found: [1, 3], open: [] });
  await rest();
  await world.index.close();
  assert.deepEqual([threads.started, world.index.status().state], [4, 'Disabled']);
});

test('content index: delivered messages: the fields of the delivery are found, and the message that others share', async (context) => {
  const world = new World(context);
  await world.start();
  await world.store.createMailbox({ address: 'ada@example.org', displayName: '', credential: null });
  await world.append('an invoice');
  const recipients = ['jo@example.org', 'ada@example.org'];
  await world.store.deliver(newDelivery(1, recipients, { sender: 'bounces@shop.test' }));
  const answers = async (): Promise<readonly string[]> => [
    await world.search('TEXT shop.test'),
    await world.search('TEXT jo@example'),
    await world.search('HEADER Delivered-To jo@example'),
    await world.search('HEADER Delivered-To ada'),
    await world.search('NOT TEXT bounces'),
    await world.search('SUBJECT delivery'),
    await world.search('BODY delivery'),
    await world.search('OR BODY invoice TEXT client'),
    await world.search('BODY bounces'),
  ];
  const read = await answers();
  assert.deepEqual(read, ['2', '2', '2', '', '1', '2', '2', '1 2', '']);
  await world.commit();
  assert.deepEqual(await answers(), read, 'the index says what reading every message says');
  assert.deepEqual(await world.ask('delivery'), { found: [2], open: [] });
});

test('content index: moved, copied and expunged messages: answers follow the folder', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('alpha', 'beta');
  const drafts = world.store.folderByName(1, 'Drafts')?.id ?? 0;
  await world.store.copy(world.folderId, new UidSet().add(1, 1), drafts);
  await world.store.changeFlags(world.folderId, new UidSet().add(1, 1), { operation: 'add', flags: 8, keywords: [] });
  await world.store.expunge(world.folderId);
  await world.commit();
  assert.equal(await world.search('BODY alpha'), '');
  const response = await world.index.search(drafts, [{ field: 'body', text: 'alpha' }]);
  assert.deepEqual([...(response?.answers[0]?.found ?? [])], [1]);
});

test('content index: restarted: goes on where it was; damaged or gone: is rebuilt', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('first words');
  await world.commit();
  await world.index.close();
  assert.equal(await world.ask('first'), undefined);
  assert.equal(await world.search('BODY first'), '1');
  await world.append('second words');
  world.index.open(SIGNATURE);
  await world.commit();
  assert.deepEqual(await world.ask('words'), { found: [1, 2], open: [] });

  await world.index.close();
  writeFileSync(join(world.root, CONTENT_INDEX_NAME), Buffer.alloc(50_000, 0x5a));
  world.index.open(SIGNATURE);
  await world.commit();
  assert.deepEqual(await world.ask('words'), { found: [1, 2], open: [] });
  world.index.rebuild();
  await world.commit();
  assert.deepEqual(await world.ask('words'), { found: [1, 2], open: [] });
});

/** Marks the file as one of the previous version, with a table that only that has and none of today's words. */
async function makeOutdated(world: World): Promise<void> {
  await world.index.close();
  const file = new DatabaseSync(join(world.root, CONTENT_INDEX_NAME));
  file.prepare("UPDATE meta SET value = ? WHERE name = 'made'").run(madeBy(INDEX_VERSION - 1, SIGNATURE));
  file.exec('DROP TABLE body_words; CREATE TABLE document_text (id INTEGER PRIMARY KEY)');
  file.close();
}

test('content index: made by an older version: searches are right at once, and a new one takes its place', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('first words', 'second words');
  await world.commit();
  await makeOutdated(world);
  world.index.open(SIGNATURE);
  assert.equal(await world.search('BODY words'), '1 2');
  await world.append('third words');
  assert.equal(await world.search('BODY words'), '1 2 3');
  await world.commit();
  assert.deepEqual(await world.ask('words'), { found: [1, 2, 3], open: [] });
  await world.index.close();
  assert.deepEqual(
    readdirSync(world.root).filter((name) => name.startsWith(CONTENT_INDEX_NAME)),
    [CONTENT_INDEX_NAME],
  );
  const file = new DatabaseSync(join(world.root, CONTENT_INDEX_NAME));
  assert.equal(openIndexFile(file, SIGNATURE), 'current');
  file.close();
});

test('content index: stopped while it is rebuilt: goes on where it was, and the old one answers for the rest', async (context) => {
  const world = new World(context);
  await world.start();
  const count = 3 * INDEX_BATCH_MESSAGES;
  const numbers = Array.from({ length: count }, (_, at) => at + 1);
  await world.append(...numbers.map((number) => `number ${number}`));
  await world.commit();
  await world.index.close();
  const path = join(world.root, CONTENT_INDEX_NAME);
  const reader = openReader(join(world.root, 'database.sqlite'));
  const readBody = (place: BodyPlace) => world.store.body(place.bodyId);
  let lastBodyId = 0;
  for (let start = 0; start < 2; start++) {
    const { index, connection, former } = openIndexes(path, SIGNATURE, 1);
    const indexer = new SearchIndexer({ index, former: former?.index, reader, readBody });
    assert.ok(index.lastBodyId === lastBodyId && former !== undefined);
    while (index.lastBodyId === lastBodyId) indexer.step();
    lastBodyId = index.lastBodyId;
    const response = runToEnd(indexer.search(world.folderId, [{ field: 'body', text: '4' }]))?.answers[0];
    const wanted = numbers.filter((number) => String(number).includes('4'));
    assert.deepEqual([response?.found, response?.open.length], [Uint32Array.from(wanted), 0]);
    assert.ok(connection.isTransaction, 'more is waiting, so that search saw what is not committed');
    index.change(() => undefined);
    connection.close();
    former.connection.close();
  }
  reader.close();
  world.index.open(SIGNATURE);
  await world.commit();
  assert.deepEqual(await world.ask(String(count)), { found: [count], open: [] });
});

test('content index: replaced after an erasure: the old one still finds delivered mail', async (context) => {
  const world = new World(context);
  await world.start();
  for (let id = 1; id <= INDEX_BATCH_MESSAGES; id++) await world.store.deliver(newDelivery(id, ['jo@example.org']));
  await world.commit();
  await world.index.close();
  const reader = openReader(join(world.root, 'database.sqlite'));
  const { index, connection, former } = openIndexes(join(world.root, CONTENT_INDEX_NAME), SIGNATURE, 1);
  const indexer = new SearchIndexer({ index, former: former?.index, reader, readBody: () => undefined });
  indexer.step();
  const answer = runToEnd(indexer.search(world.folderId, [{ field: 'body', text: '42' }]))?.answers[0];
  for (const each of [connection, former?.connection, reader]) each?.close();
  assert.deepEqual([answer?.found, answer?.open.length], [Uint32Array.of(42), 0]);
});

test('content index: a body goes while the index is replaced: it leaves both before more is indexed', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append(...Array.from({ length: 3 * INDEX_BATCH_MESSAGES }, (_, at) => `number ${at}`));
  await world.commit();
  await world.index.close();
  const reader = new DatabaseSync(join(world.root, 'database.sqlite'));
  enableRowSums(reader);
  const { index, connection, former } = openIndexes(join(world.root, CONTENT_INDEX_NAME), SIGNATURE, 1);
  const readBody = (place: BodyPlace) => world.store.body(place.bodyId);
  const indexer = new SearchIndexer({ index, former: former?.index, reader, readBody });
  while (index.lastBodyId === 0) indexer.step();
  const texts = () => [
    connection.prepare('SELECT count(*) AS n FROM body_words WHERE id = 1').get()?.['n'],
    former?.connection.prepare('SELECT count(*) AS n FROM body_words WHERE id = 1').get()?.['n'],
  ];
  assert.deepEqual(texts(), [1, 1]);
  reader.exec('DELETE FROM message WHERE body = 1; DELETE FROM body WHERE id = 1');
  indexer.startSweep();
  indexer.step();
  assert.deepEqual(texts(), [0, 0]);
  for (const each of [connection, former?.connection, reader]) each?.close();
});

test('content index: an older version had begun to rebuild it: that is not gone on with', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('first words');
  await world.commit();
  await makeOutdated(world);
  const path = join(world.root, CONTENT_INDEX_NAME);
  copyFileSync(path, `${path}.next`);
  const { index, connection, former } = openIndexes(path, SIGNATURE);
  assert.deepEqual([openIndexFile(connection, SIGNATURE), index.lastBodyId, former], ['current', 0, undefined]);
  connection.close();
  assert.equal(existsSync(`${path}.next`), false);
});

test('content index: an index of another history of the same log: nothing of it is believed', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('true words');
  await world.commit();
  await world.index.close();
  const file = new DatabaseSync(join(world.root, CONTENT_INDEX_NAME));
  file.exec("UPDATE document SET crc32 = 1; UPDATE meta SET value = 77 WHERE name = 'last_body'");
  file.exec('INSERT INTO document VALUES (2, 5); INSERT INTO body_words SELECT 2, record FROM body_words');
  file.close();
  world.index.open(SIGNATURE);
  await world.commit();
  assert.deepEqual(await world.ask('true'), { found: [1], open: [] });
  await world.append('and new ones');
  await world.commit();
  assert.deepEqual(await world.ask('new'), { found: [2], open: [] });
});

test('content index: a damaged body: nothing is claimed about it', async (context) => {
  const world = new World(context);
  await world.start();
  await world.append('good', 'also good');
  await world.store.commitDatabase();
  const pack = openSync(join(world.root, 'packs', '00000001.pack'), 'r+');
  writeSync(pack, 'X', 25);
  closeSync(pack);
  await world.commit();
  assert.deepEqual(await world.ask('good'), { found: [2], open: [1] });
});

for (const [name, message] of Object.entries(DEAR_MESSAGES)) {
  test(`content index: ${name}: it is found, and the index goes on with the next message`, async (context) => {
    const world = new World(context);
    await world.start();
    await world.appendWhole(message);
    await world.append('an invoice');
    await world.commit();
    assert.deepEqual((await world.ask('invoice'))?.found, [2]);
    assert.equal(await world.search('TEXT needle'), '1');
  });
}

test('content index: two messages take more memory than the thread has: searches read them, and all others are indexed', async (context) => {
  const greedy = `const { normalize } = String.prototype;
    String.prototype.normalize = function (form) {
      for (const kept = []; this.includes('gr\\u00fcn'); ) kept.push([kept.length]);
      return normalize.call(this, form);
    };
    await import(${JSON.stringify(thread)});`;
  const clock = new ManualClock();
  const world = new World(context, { thread: new URL(`data:text/javascript,${encodeURIComponent(greedy)}`), clock });
  await world.start();
  await world.append('an invoice', 'grün', 'another invoice', 'auch grün', 'the last invoice');
  const committed = world.commit();
  for (let deaths = 0; deaths < 2; deaths++) {
    await until(() => world.index.status().state === 'Failed');
    while (world.index.status().state === 'Failed') {
      clock.advance(10_000);
      await pause(10);
    }
  }
  await committed;
  assert.deepEqual(await world.ask('invoice'), { found: [1, 3, 5], open: [2, 4] });
  assert.equal(await world.search('BODY grun'), '2 4');
});
