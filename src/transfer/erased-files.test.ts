import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { digestApplied } from '../store/digest.ts';
import { makeMailbox, newMessage } from '../store/testing/store-world.ts';
import { LoneCopy } from './testing/lone-copy.ts';

test('erasure: a restart during the wipe of a busy database: it completes, and the rows equal a replay', async (t) => {
  const copy = new LoneCopy(t);
  await copy.start();
  const { files } = copy;
  const { mailbox, inbox } = await makeMailbox(copy.store, 'erased@example.test');
  const letters = (word: string) => Array.from({ length: 40 }, (_, index) => newMessage(word.repeat(index * 25)));
  for (let round = 0; round < 25; round++) {
    await copy.store.append(inbox.id, letters('covert '));
    await copy.store.append(1, letters('intact '));
    await copy.store.settled();
  }
  await files.commitMounted(copy.store);
  // Reading the file in this process would drop SQLite's locks on it.
  const scan = () =>
    spawnSync('grep', ['-rlE', '--include=database.*', 'covert|erased@', join(copy.root, 'copy')]).status;
  await copy.store.deletedItems.erasure.erase(mailbox.guid, true);
  await files.commitMounted(copy.store);
  await files.close();
  await files.open();
  await copy.startEpoch(2);
  assert.deepEqual([files.wiped.pagesLsn, scan()], [0, 0]);
  for (let round = 0; files.wiped.pagesLsn === 0; round++) {
    await copy.work(round);
    await files.commitMounted(copy.store);
    assert.equal(files.wiped.failure, null);
  }
  assert.equal(scan(), 1);
  const { database } = files.openStore;
  assert.equal(database.connection.prepare('PRAGMA integrity_check').get()?.['integrity_check'], 'ok');
  assert.equal(digestApplied(database).sha256, await copy.digestAt(files.endLsn));
});
