import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mailWith, sample } from '../../integrations/documents/testing/documents.ts';
import { extractHere } from '../../integrations/documents/testing/extract-here.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import type { Criteria } from '../../mail/search/criteria.ts';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { purgedBy } from './purged-contents.ts';

test('purged contents: a word in an attachment: only a deletion that has searched attachments covers it', async () => {
  const { store } = makeWorld({ packBytes: 1_000_000 });
  const { inbox } = await makeMailbox(store, 'anna@example.test');
  const bytes = Buffer.from(mailWith([sample('letter.odt')]));
  await store.append(inbox.id, [newMessage('', { bytes, structure: parseMessage(bytes) })]);
  const bodyId = store.message(inbox.id, 1)?.bodyId ?? 0;
  const isPurged = (criteria: Criteria) =>
    purgedBy([{ purgedMs: 2, criteria }], store.stored, extractHere)(bodyId, 1, true);
  const purges = [{ texts: ['eagle', 'falcon'] }, { texts: ['eagle'] }, { text: 'falcon' }];
  assert.deepEqual(await Promise.all(purges.map(isPurged)), [true, false, false]);
});
