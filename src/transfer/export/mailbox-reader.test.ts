import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { MailSearch, readFound } from '../import/found-mail.ts';
import { MailboxMerger } from '../merge/merge-mailbox.ts';
import { foldersOf, messagesOf } from './mailbox-reader.ts';
import { MaildirWriter } from './maildir-writer.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-export-'));
after(() => rmSync(root, { recursive: true }));

test('export: a mailbox is written through a failover: the import finds every message there already', async () => {
  const { store } = makeWorld({ packBytes: 10_000_000 });
  const { mailbox, inbox } = await makeMailbox(store, 'anna@example.test');
  const work = await store.createFolder(mailbox.id, 'Bücher/a.b');
  const text = (index: number) =>
    newMessage(`${index} ${'x'.repeat(10_000)}`, { flags: FLAG_SEEN | FLAG_FLAGGED, keywords: ['work'] });
  await store.append(
    inbox.id,
    Array.from({ length: 350 }, (_, index) => text(index)),
  );
  await store.append(work.id, [text(0), newMessage('new')]);

  const handlers = handlersOver(store);
  let asked = 0;
  const ask = async (method: string, body: Uint8Array): Promise<Buffer> => {
    if (++asked % 3 === 0) throw new Problem('NotActive', 'Cannot ask: a takeover', { temporary: true });
    return Buffer.from((await handlers[method]?.(Buffer.from(body), 'node1')) ?? []);
  };
  const port = { ask, rest: () => Promise.resolve() };
  const folders = await foldersOf(port, 'anna@example.test');
  const writer = new MaildirWriter(root);
  for (const { id, name } of folders) {
    const folder = writer.folder(name);
    for await (const page of messagesOf(port, id)) for (const message of page) folder.add(message);
    folder.close();
  }
  writer.subscribe(folders.map(({ name }) => name));
  assert.deepEqual(writer.written, { folders: 2, messages: 352, keywordsLost: 0 });
  assert.equal(readFileSync(join(root, 'subscriptions'), 'utf8'), 'INBOX\nB&APw-cher/a.b\n');

  const search = new MailSearch(() => undefined);
  search.search(root);
  assert.deepEqual(search.leftOut, []);
  const found = search.messages.find(({ folderName }) => folderName === 'Bücher/a.b');
  assert.deepEqual([found?.flags, found?.keywords], [FLAG_SEEN | FLAG_FLAGGED, ['work']]);
  const source = {
    messages: search.messages,
    subscriptions: [],
    read: () => assert.fail('nothing is missing'),
  };
  const target = { address: 'anna@example.test', targetFolder: null };
  const result = await new MailboxMerger(source, target, port).run(() => undefined);
  assert.deepEqual(result, { restored: 0, alreadyThere: 352, inBackup: 352 });
  assert.ok(found && readFound(found).length > 10_000);
});
