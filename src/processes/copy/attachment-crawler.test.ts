import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { mailWith, sample } from '../../integrations/documents/testing/documents.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { packTexts } from '../../mail/search/attachment-text.ts';
import { lockFolder } from '../../platform/disk/folder-lock.ts';
import { enableRowSums } from '../../store/database/row-sum.ts';
import type { FolderMatches } from '../../store/index/content-index.ts';
import { SearchIndexer } from '../../store/index/search-indexer.ts';
import { newDelivery } from '../../store/testing/store-world.ts';
import { CONTENT_INDEX_NAME } from './content-index.ts';
import { openIndexes } from './content-index-files.ts';
import { SIGNATURE, until, World } from './testing/index-world.ts';

const QUERIES = [
  { field: 'attachment', text: 'agreed for FALCON' },
  { field: 'unreadAttachment', text: '' },
] as const;
const LETTER = mailWith([sample('letter.docx')]);

/** The UIDs with the phrase, with an unreadable file, and those that the index cannot decide. */
function summary(matches: FolderMatches | undefined): number[][] {
  const [phrase, unread] = matches?.answers ?? assert.fail();
  return [phrase?.found, unread?.found, phrase?.open].map((uids) => [...(uids ?? [])]);
}

test('attachment index: another copy has the turn: attachments stay open until then, and IMAP never finds them', async (t) => {
  const world = new World(t);
  const lock = lockFolder(join(world.root, 'extractor'));
  await world.start();
  await world.appendWhole('Subject: plain\r\n\r\nfalcon', LETTER, mailWith([sample('locked.odt')]));
  const bytes = Buffer.from(LETTER);
  const delivery = newDelivery(1, ['jo@example.org']);
  await world.store.deliver({ ...delivery, bytes, structure: encodeStructure(parseMessage(bytes)) });
  await world.commit();
  assert.equal(world.index.status().attachmentBacklog, 3);
  assert.deepEqual(summary(await world.index.search(world.folderId, QUERIES)), [[], [], [2, 3, 4]]);
  lock.release();
  await until(() => world.index.status().attachmentBacklog === undefined);
  assert.deepEqual(summary(await world.index.search(world.folderId, QUERIES)), [[2, 4], [3], []]);
  const bodyId = world.store.message(world.folderId, 4)?.bodyId ?? 0;
  assert.deepEqual(summary(await world.index.search({ bodyId }, QUERIES)), [[1], [], []]);
  assert.deepEqual(summary(await world.index.search({ bodyId: bodyId + 1 }, QUERIES)), [[], [], [1]]);
  assert.deepEqual([await world.search('TEXT falcon'), await world.search('BODY "agreed for"')], ['1', '']);
});

test('attachment index: an erasure, then a purge: the text is not extracted again, and no file keeps its bytes', async (t) => {
  const world = new World(t);
  await world.start();
  await world.index.close();
  await world.appendWhole(LETTER, `X-Other: 1\r\n${LETTER}`, `X-Other: 2\r\n${LETTER}`);
  await world.store.commitDatabase();
  const reader = new DatabaseSync(join(world.root, 'database.sqlite'));
  t.after(() => reader.close());
  enableRowSums(reader);
  const withIndexer = (erasedLsn: number, work: (indexer: SearchIndexer) => void): void => {
    const { index, connection, former } = openIndexes(join(world.root, CONTENT_INDEX_NAME), SIGNATURE, erasedLsn);
    const readBody = ({ bodyId }: { bodyId: number }) => world.store.body(bodyId);
    const indexer = new SearchIndexer({ index, former: former?.index, reader, readBody });
    while (indexer.step());
    work(indexer);
    for (const each of [connection, former?.connection]) each?.close();
  };
  const purge = (id: number) =>
    reader.exec(`DELETE FROM message WHERE body = ${id}; DELETE FROM body WHERE id = ${id}`);
  const text = { packed: packTexts(['prices agreed for falcon']), isWhole: true };
  const filesWithText = () =>
    readdirSync(world.root).filter(
      (name) =>
        name.startsWith(CONTENT_INDEX_NAME) && readFileSync(join(world.root, name)).includes(Buffer.from(text.packed)),
    );
  withIndexer(0, (indexer) => {
    assert.equal(indexer.nextWithFiles()?.bodyId, 3);
    // The third is purged while it is read, and the second cannot be read.
    purge(3);
    for (const bodyId of [3, 2, 1]) indexer.addFiles(bodyId, bodyId === 2 ? undefined : text);
    assert.equal(indexer.nextWithFiles(), undefined);
    assert.deepEqual(summary(runToEnd(indexer.search({ bodyId: 3 }, QUERIES))), [[], [], [1]]);
  });
  withIndexer(1, (indexer) =>
    assert.deepEqual(summary(runToEnd(indexer.search(world.folderId, QUERIES))), [[1], [], [2]]),
  );
  assert.equal(filesWithText().length, 2);
  purge(1);
  withIndexer(1, () => undefined);
  assert.deepEqual(filesWithText(), []);
});
