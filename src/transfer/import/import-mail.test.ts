import assert from 'node:assert/strict';
import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { ANNA, idOf, mailOf, rulesWorld } from '../../store/testing/rules-world.ts';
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

test("import: Dovecot's home with scripts: they come along, the linked one runs, and none is replaced", async () => {
  const world = await rulesWorld({});
  const handlers = handlersOver(world.store);
  const ask = async (method: string, body: Uint8Array) =>
    Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []);
  const folder = folderWith({
    'cur/1700000000.1.host:2,S': mail('old'),
    'sieve/broken.sieve': 'keep;\nnonsense;',
    'sieve/roundcube.sieve': '\ufeffredirect "home@far.test";\n',
    'sieve/roundcube.svbin': '\0\0',
    'sieve/spare.sieve': 'discard;',
  });
  symlinkSync('sieve/roundcube.sieve', join(folder, '.dovecot.sieve'));
  const run = async () => {
    const tally = found(folder);
    const source = { messages: tally.messages, tally, scripts: tally.scripts, read: readFound };
    const port = { ask, rest: () => Promise.resolve() };
    const { report, leftOut } = await importMail(source, { address: ANNA, targetFolder: null }, port, () => undefined);
    assert.equal(leftOut, 0);
    return report.map(({ why }) => why);
  };
  assert.deepEqual(await run(), [
    'this script was not imported: line 2: "nonsense" is not a known command',
    'this script was imported as roundcube, and is active',
    'this script was imported as spare, and is not active',
  ]);
  assert.deepEqual(mailOf(world, ANNA), ['INBOX: old \\Seen']);
  const edited = [{ name: 'roundcube', text: 'stop;', isActive: true }];
  await world.store.scripts.change(idOf(world, ANNA), () => edited);
  assert.match((await run())[1] ?? '', /the mailbox has another one called roundcube/);
  assert.deepEqual(world.store.scripts.of(idOf(world, ANNA))[0], edited[0]);
});
