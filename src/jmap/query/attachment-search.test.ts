import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { attachmentLimits } from '../../copy-api/limits.ts';
import { mailWith, sample } from '../../integrations/documents/testing/documents.ts';
import { extractHere } from '../../integrations/documents/testing/extract-here.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { AttachmentReader } from '../../mailbox/search/attachment-reader.ts';
import { enableRowSums } from '../../store/database/row-sum.ts';
import { SearchIndex } from '../../store/index/search-index.ts';
import { SearchIndexer } from '../../store/index/search-indexer.ts';
import { newMessage, SIGNATURE } from '../../store/testing/store-world.ts';
import { JmapWorld } from '../testing/jmap-world.ts';

const LETTER = mailWith([sample('letter.docx')]);

async function start(t: TestContext, texts: readonly string[]) {
  const [clock, extract] = [new ManualClock(), t.mock.fn(extractHere)];
  let indexer: SearchIndexer | undefined;
  const world = await JmapWorld.start(t, {
    ports: {
      attachments: new AttachmentReader(clock, extract),
      contentIndex: { search: async (...args) => indexer && runToEnd(indexer.search(...args)) },
    },
  });
  const jo = await world.addUser('jo@example.org');
  const messages = texts.map((text, at) => Buffer.from(`X-Number: ${at}\r\n${text}`));
  await jo.store.append(
    jo.inbox.id,
    messages.map((bytes) => newMessage('', { bytes, structure: parseMessage(bytes) })),
  );
  const buildIndex = async (): Promise<void> => {
    await jo.store.commitDatabase();
    const reader = new DatabaseSync(':memory:');
    enableRowSums(reader);
    reader.deserialize(world.groups[0].database.connection.serialize());
    const index = new SearchIndex(new DatabaseSync(':memory:'), SIGNATURE);
    indexer = new SearchIndexer({ index, reader, readBody: ({ bodyId }) => jo.store.body(bodyId) });
    while (indexer.step());
    for (let next = indexer.nextWithFiles(); next !== undefined; next = indexer.nextWithFiles())
      indexer.addFiles(next.bodyId, await extractHere(jo.store.stored.pieces(next.bodyId)));
  };
  const query = (filter: object) => jo.call('Email/query', { filter, calculateTotal: true });
  return { jo, clock, extract, buildIndex, query };
}

test('Email/query: words in attachments: the results are the same with and without the index', async (t) => {
  const texts = [LETTER, 'Subject: Falcon\r\n\r\n', mailWith([sample('locked.odt')]), 'Subject: other\r\n\r\n'];
  const { clock, extract, buildIndex, query } = await start(t, texts);
  const cases: readonly (readonly [object, number])[] = [
    [{ text: 'falcon' }, 2],
    [{ body: 'FALCON' }, 1],
    [{ subject: 'falcon' }, 1],
    [{ text: '"agreed for falcon" attached files' }, 1],
    [{ text: '"falcon agreed"' }, 0],
    [{ operator: 'NOT', conditions: [{ text: 'grüße' }] }, 3],
    [{ operator: 'OR', conditions: [{ body: '48213' }, { subject: 'other' }] }, 2],
  ];
  for (const prepare of [async () => undefined, buildIndex]) {
    await prepare();
    for (const [filter, wanted] of cases) {
      const { total, unsearchedAttachments } = await query(filter);
      const unsearched = 'subject' in filter ? undefined : { pending: 0, unreadable: 1 };
      assert.deepEqual([total, unsearchedAttachments], [wanted, unsearched], JSON.stringify(filter));
    }
    assert.equal(extract.mock.callCount(), 2);
    await clock.advance(attachmentLimits.keptMs);
  }
});

test('Email/query: more attachments than it may read: the rest is counted, and its state allows no changes', async (t) => {
  const count = attachmentLimits.messagesPerQuery + 3;
  const { jo, buildIndex, query } = await start(
    t,
    Array.from({ length: count }, () => LETTER),
  );
  const filter = { text: 'falcon' };
  const partial = await query(filter);
  assert.deepEqual([partial.total, partial.unsearchedAttachments], [count - 3, { pending: 3, unreadable: 0 }]);
  await buildIndex();
  const changes = await jo.call('Email/queryChanges', { filter, sinceQueryState: partial.queryState });
  assert.equal(changes.type, 'cannotCalculateChanges');
  const whole = await query(filter);
  assert.deepEqual([whole.total, whole.unsearchedAttachments], [count, undefined]);
});
