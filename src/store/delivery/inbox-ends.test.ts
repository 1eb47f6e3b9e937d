import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INBOX } from '../../mail/mailbox-name.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage } from '../testing/store-world.ts';

const ANNA = 'anna@example.test';

test('inbox ends: deliveries between other ways into the inbox: each gets the next UID', async () => {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, ANNA);
  let id = 0;
  const deliverTwo = () => Promise.all([1, 2].map(() => store.deliver(newDelivery(++id, [ANNA]))));
  await deliverTwo();
  await store.append(inbox.id, [newMessage('a draft')]);
  await deliverTwo();
  await store.commitDatabase();
  await deliverTwo();
  assert.deepEqual([...store.uids(inbox.id)], [1, 2, 3, 4, 5, 6, 7]);
  await store.renameFolder(mailbox.id, INBOX, 'Old');
  await deliverTwo();
  assert.equal(store.folderByName(mailbox.id, INBOX)?.messageCount, 2);
  assert.equal(store.folderByName(mailbox.id, 'Old')?.messageCount, 7);
});

test("inbox ends: the inbox's row is damaged after a commit: the next delivery does not make it look whole", async () => {
  const { store, database } = makeWorld();
  const { inbox } = await makeMailbox(store, ANNA);
  await store.deliver(newDelivery(1, [ANNA]));
  await store.commitDatabase();
  database.connection.function('row_sum', { deterministic: true, varargs: true }, () => 0);
  database.connection.exec(`UPDATE folder SET unseen_count = 9 WHERE id = ${inbox.id}`);
  await assert.rejects(store.deliver(newDelivery(2, [ANNA])), { code: 'DatabaseDamaged' });
});
