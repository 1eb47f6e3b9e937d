import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { makeMailbox, makeWorld } from '../../store/testing/store-world.ts';
import { readFound } from './found-mail.ts';
import { importMail } from './import-mail.ts';
import { folderWith, found, mail, mbox } from './testing/old-files.ts';

test('import: a file vanishes on the way, a message has two labels: each is stored or named, and counts once', async () => {
  const { store } = makeWorld();
  const { mailbox } = await makeMailbox(store, 'anna@example.test');
  const handlers = handlersOver(store);
  const ask = async (method: string, body: Uint8Array) =>
    Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []);
  const folder = folderWith({
    'Gone/1.eml': mail('gone'),
    'a.pdf': '%PDF',
    'b.mbox': mbox(`X-Gmail-Labels: Inbox,Work\n${mail('both')}`, mail('plain')),
  });
  const run = async (meanwhile: () => void) => {
    const tally = found(folder);
    meanwhile();
    const target = { address: 'anna@example.test', targetFolder: null };
    const source = { messages: tally.messages, tally, read: readFound };
    const { report, ...counts } = await importMail(
      source,
      target,
      { ask, rest: () => Promise.resolve() },
      () => undefined,
    );
    return { ...counts, named: report.map(({ place }) => place.slice(folder.length + 1)) };
  };
  const first = await run(() => rmSync(join(folder, 'Gone/1.eml')));
  assert.deepEqual(first, { inSource: 4, imported: 2, alreadyThere: 0, leftOut: 2, named: ['a.pdf', 'Gone/1.eml'] });
  assert.deepEqual(
    ['INBOX', 'Work', 'b'].map((name) => store.folderByName(mailbox.id, name)?.messageCount),
    [1, 1, 1],
  );
  assert.deepEqual(await run(() => undefined), {
    inSource: 3,
    imported: 0,
    alreadyThere: 2,
    leftOut: 1,
    named: ['a.pdf'],
  });
});
