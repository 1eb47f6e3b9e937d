/** Search-Mailbox on real stores, handlers and moves. Failures are injected between its requests. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { execute } from '../../src/admin/registry.ts';
import { MailboxSearch, type SearchPort } from '../../src/admin/search/mailbox-search.ts';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { Problem } from '../../src/base/problem.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { searchLimits } from '../../src/copy-api/limits.ts';
import { moveMethods } from '../../src/copy-api/mailboxes/move-methods.ts';
import { searchMethods } from '../../src/copy-api/mailboxes/search-methods.ts';
import { parseMessage } from '../../src/mail/message/mime.ts';
import { UidSet } from '../../src/mail/uid-set.ts';
import { exportSearch } from '../../src/processes/jobs/export-search.ts';
import { Erasure } from '../../src/store/retention/erasure.ts';
import { newDelivery, newMessage } from '../../src/store/testing/store-world.ts';
import { MatchFiles } from '../../src/transfer/export/match-files.ts';
import { OPERATOR, SECOND, STORAGE_GROUPS } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const [ANNA, BERT] = ['anna@a.test', 'bert@b.test'];
const PHISH = 'From: Bank <ann@evil.test>\r\nSubject: Your invoice\r\nMessage-ID: <1@evil.test>\r\n\r\nPay now\r\n';
const HARMLESS =
  'From: "ann@evil.test" <joann@notevil.test>\r\nSubject: Lunch\r\nMessage-ID: <11@evil.test>\r\n\r\nNoon\r\n';
const LARGE = `${PHISH}${'a line of filler\r\n'.repeat(20_000)}needle\r\n`;
const DELETE = { From: 'ann@evil.test', DeleteContent: true };

/** Anna and Bert are in different storage groups, and each has both messages. */
async function setUp(t: TestContext) {
  const world = new World();
  t.after(() => world.close());
  await world.start();
  const at = (address: string, name = 'INBOX') => {
    const { store } = world.groups.find((each) => each.store.mailboxByAddress(address)) ?? assert.fail();
    const { id } = store.mailboxByAddress(address) ?? assert.fail();
    return { store, id, folder: store.folderByName(id, name) ?? assert.fail() };
  };
  const add = async (address: string, texts: readonly string[], name?: string) => {
    const { store, folder } = at(address, name);
    const messages = texts
      .map((text) => Buffer.from(text))
      .map((bytes) => newMessage('', { bytes, structure: parseMessage(bytes) }));
    await world.finish(store.append(folder.id, messages));
  };
  for (const [index, Identity] of [ANNA, BERT].entries()) {
    await world.execute(OPERATOR, 'New-Mailbox', { Identity, StorageGroup: STORAGE_GROUPS[index] });
    await add(Identity, [PHISH, HARMLESS]);
  }
  /** Each row as `address found deleted recoverable`. */
  const search = async (parameters: Record<string, unknown>, caller = OPERATOR) =>
    (await world.execute(caller, 'Search-Mailbox', parameters)).map((row) =>
      [row['Identity'], row['ResultItemsCount'], row['Deleted'], row['Recoverable']].join(' '),
    );
  const moveAnna = () =>
    execute(
      world.cluster,
      { command: 'Move-Mailbox', parameters: { Identity: [ANNA], TargetDatabase: SECOND } },
      'Server Administrator',
    );
  const ask: SearchPort['ask'] = (...request) => world.cluster.askActiveCopy(...request);
  const deleteWith = (port: Partial<SearchPort>) => {
    const order = { storageGroups: STORAGE_GROUPS, criteria: { from: DELETE.From }, deletes: true, maxRows: 9 };
    return new MailboxSearch(order, { ask, pause: async () => undefined, onProgress: () => undefined, ...port }).run();
  };
  return { world, at, add, search, moveAnna, ask, deleteWith };
}

test('mailbox search: criteria: sender and Message-ID are exact, and text is decoded', async (t) => {
  const { world, at, add, search } = await setUp(t);
  const subjects = ['=?utf-8?Q?Gr=C3=BCn?=', 'Grün', `${'long\r\n '.repeat(3_000)}=?utf-8?Q?gr=C3=BCn?=`];
  await add(ANNA, [LARGE, ...subjects.map((each) => `From: x@xn--bcher-kva.test\r\nSubject: ${each}\r\n\r\n`)], 'Junk');
  await world.finish(at(ANNA).store.deliver(newDelivery(1, [ANNA])));
  const cases: readonly (readonly [object, number])[] = [
    [{}, 7],
    [{ From: 'ANN@evil.test' }, 2],
    [{ From: 'evil.test' }, 2],
    [{ From: '@bücher.test' }, 3],
    [{ From: 'sender@example.test' }, 1],
    [{ MessageId: '1@evil.test' }, 2],
    [{ MessageId: '<11@evil.test>' }, 1],
    [{ Subject: 'GRÜN' }, 3],
    [{ Subject: '%' }, 0],
    [{ Text: 'pay NOW' }, 2],
    [{ Text: 'needle', Subject: 'invoice' }, 1],
    [{ Text: 'needle', Subject: 'lunch' }, 0],
    [{ Subject: 'lunch', Start: '2020-09-13', End: '2020-09-13' }, 1],
    [{ Subject: 'lunch', Start: '2020-09-14' }, 0],
    [{ Subject: 'lunch', End: '2020-09-12' }, 0],
  ];
  for (const [criteria, found] of cases)
    assert.deepEqual(
      await search({ Identity: ANNA, ...criteria }),
      found === 0 ? [] : [`${ANNA} ${found} 0 0`],
      JSON.stringify(criteria),
    );
});

test('mailbox search: deletion: it needs a criterion, and is always recoverable', async (t) => {
  const { world, at, search } = await setUp(t);
  for (const bad of [
    {},
    { WhatIf: true },
    { Identity: ANNA },
    { End: '1d' },
    { Subject: ' ' },
    { From: '*' },
    { From: '@' },
    { ...DELETE, Identity: '' },
  ])
    await assert.rejects(search({ DeleteContent: true, ...bad }), { code: 'ParameterInvalid' }, JSON.stringify(bad));
  await world.execute(OPERATOR, 'Set-Mailbox', { Identity: BERT, RetainDeletedItemsFor: '0' });
  assert.deepEqual(await search(DELETE), [`${BERT} 1 0 0`, `${ANNA} 1 1 1`]);
  assert.match(world.cluster.progress.join('\n'), /^Warning: bert@b.test: Nothing was deleted/m);
  await world.execute(OPERATOR, 'Set-Mailbox', { Identity: BERT, RetainDeletedItemsFor: '14' });
  assert.doesNotMatch(world.cluster.progress.join('\n'), /^Not shown/m);
  assert.deepEqual(await search({ ...DELETE, ResultSize: 1 }), [`${ANNA} 1 0 1`]);
  assert.match(world.cluster.progress.join('\n'), /^Not shown: 1 of 2 mailboxes .*-ResultSize/m);
  await world.execute(OPERATOR, 'Restore-RecoverableItems', { Identity: ANNA });
  assert.deepEqual([at(ANNA).folder.messageCount, at(BERT).folder.messageCount], [2, 1]);
});

test('mailbox search: deleted folders and removed mailboxes: the operator still finds their mail', async (t) => {
  const { world, at, add, search } = await setUp(t);
  const { store, id } = at(ANNA);
  await store.createFolder(id, 'Old');
  await add(ANNA, [PHISH], 'Old');
  await world.finish(store.deleteFolder(id, 'Old'));
  await world.execute(OPERATOR, 'Remove-Mailbox', { Identity: BERT });
  assert.deepEqual(await search(DELETE), [`${ANNA} 2 1 2`, `${BERT} 1 0 0`]);
  assert.deepEqual(await search({ Identity: BERT }), [`${BERT} 2 0 0`]);
  assert.deepEqual(await search({}, 'b.test'), []);
});

test('mailbox search: a hold without retention: deleted matches are still found after a purge', async (t) => {
  const { world, at, search } = await setUp(t);
  await world.execute(OPERATOR, 'Set-Mailbox', {
    Identity: ANNA,
    RetainDeletedItemsFor: '0',
    LitigationHoldEnabled: true,
  });
  assert.deepEqual(await search({ ...DELETE, Identity: ANNA }), [`${ANNA} 1 1 1`]);
  const { deletedItems } = at(ANNA).store;
  for (const passedMs of [DAY_MS, DAY_MS]) await deletedItems.timePassed(passedMs);
  await world.finish(deletedItems.purgeExpired());
  assert.deepEqual(await search({ Identity: ANNA, Text: 'pay now' }), [`${ANNA} 1 0 1`]);
});

test('mailbox search: roles and customers: each reaches only what it may', async (t) => {
  const { world, at, search } = await setUp(t);
  const denied = { code: 'PermissionDenied' };
  const command = 'Search-Mailbox';
  await assert.rejects(execute(world.cluster, { command, parameters: {} }, 'View-Only Administrator'), denied);
  for (const parameters of [{ Text: 'pay' }, { ExportPath: '/srv/case' }])
    await assert.rejects(execute(world.cluster, { command, parameters }, 'Recipient Administrator'), denied);
  await assert.rejects(search({ Identity: BERT }, 'a.test'), { code: 'MailboxNotFound' });
  assert.deepEqual(await search(DELETE, 'a.test'), [`${ANNA} 1 1 1`]);
  assert.match(world.cluster.progress.at(-1) ?? '', /searched: 1\./);
  assert.equal(at(BERT).folder.messageCount, 2);
});

test('mailbox search: a failover or move at each request: every match is counted and deleted once', async (t) => {
  // The list, and two pages with their deletions.
  for (const disturbed of [1, 2, 3, 4, 5]) {
    for (const event of ['failover', 'move before', 'move after']) {
      const { world, at, add, ask, moveAnna, deleteWith } = await setUp(t);
      await add(
        ANNA,
        Array.from({ length: searchLimits.pageMatches }, () => PHISH),
      );
      let requests = 0;
      const disturbing: SearchPort['ask'] = async (storageGroup, method, request) => {
        if (storageGroup !== GROUP || ++requests !== disturbed) return await ask(storageGroup, method, request);
        if (event === 'move before') await moveAnna();
        const response = await ask(storageGroup, method, request);
        if (event === 'move before') return response;
        await (event === 'failover' ? world.cluster.hosted(GROUP).failOver(8) : moveAnna());
        throw new Problem('ChannelClosed', 'The response is lost.');
      };
      const { total, failedGroups } = await world.finish(deleteWith({ ask: disturbing }));
      const found = searchLimits.pageMatches + 2;
      assert.ok(requests >= disturbed);
      assert.deepEqual(
        [event, disturbed, total, failedGroups],
        [event, disturbed, { searched: 2, rows: 2, found, deleted: found, unsearchable: 0 }, []],
      );
      assert.equal(at(ANNA).folder.messageCount, 1);
    }
  }
});

test('mailbox search: a dismounted storage group: it is named, and the others are searched', async (t) => {
  const { world } = await setUp(t);
  const ask = world.cluster.askActiveCopy.bind(world.cluster);
  world.cluster.askActiveCopy = (storageGroup, method, request) =>
    storageGroup === SECOND
      ? Promise.reject(new Problem('NotActive', 'It is dismounted.'))
      : ask(storageGroup, method, request);
  assert.partialDeepStrictEqual(await world.execute(OPERATOR, 'Search-Mailbox', DELETE), [
    { Identity: SECOND, Success: false },
    { Identity: ANNA, Success: true, Deleted: 1 },
  ]);
  assert.match(world.cluster.progress.join('\n'), /^Warning: Second: .* not searched .* dismounted/m);
});

test('mailbox search: an unfinished move, and a match that its user moves away: both are reported', async (t) => {
  const { world, at, ask, moveAnna, deleteWith } = await setUp(t);
  world.cluster.crashesMoveAt = moveMethods.arriveMailbox.name;
  await assert.rejects(world.finish(moveAnna()));
  const racing: SearchPort['ask'] = async (storageGroup, method, request) => {
    if (method.name === searchMethods.remove.name)
      await at(BERT).store.move(at(BERT).folder.id, new UidSet().add(1), at(BERT, 'Archive').folder.id);
    return await ask(storageGroup, method, request);
  };
  const { mailboxes, total } = await world.finish(deleteWith({ ask: racing }));
  assert.match(mailboxes.map(({ error }) => error).join(), /move is unfinished.*not deleted/);
  assert.equal(total.deleted, 0);
});

test('mailbox search: an export while the mailbox moves: each match is one file with its exact bytes', async (t) => {
  const { world, add, ask, moveAnna, deleteWith } = await setUp(t);
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-matches-'));
  t.after(() => rmSync(folder, { recursive: true }));
  await add(ANNA, [LARGE], 'Junk');
  let move: Promise<unknown> | undefined;
  // The clock advances only during requests, because writing files takes real time.
  const moving: SearchPort['ask'] = async (storageGroup, method, request) => {
    if (storageGroup === GROUP && method.name === searchMethods.read.name) move ??= world.finish(moveAnna());
    await move;
    return await world.finish(ask(storageGroup, method, request));
  };
  const writer = new MatchFiles(folder);
  const { total } = await deleteWith({ ask: moving, writer });
  await writer.finish();
  const files = globSync('**/*.eml', { cwd: folder }).sort();
  assert.deepEqual(
    files.map((file) => file.replace(/\/\d+\.eml$/, '')),
    [`${ANNA}/INBOX`, `${ANNA}/Junk`, `${BERT}/INBOX`],
  );
  assert.deepEqual(
    files.map((file) => readFileSync(join(folder, file), 'utf8')),
    [PHISH, LARGE, PHISH],
  );
  assert.equal(total.deleted, 3);
  const sumOf = (file: string) =>
    createHash('sha256')
      .update(readFileSync(join(folder, file)))
      .digest('hex');
  assert.deepEqual(
    readFileSync(join(folder, 'SHA256SUMS'), 'utf8').split('\n').sort(),
    ['', ...files.map((file) => `${sumOf(file)}  ${file}`)].sort(),
  );
  assert.deepEqual(globSync('*', { cwd: folder }).sort(), ['SHA256SUMS', ANNA, BERT]);
});

test('mailbox search: export paths: names stay inside the folder, which only one search may use', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-matches-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'case');
  const order = { storageGroups: [], criteria: {}, deletes: false, maxRows: 1 };
  const start = () => exportSearch(undefined as never, { order, path }, () => undefined);
  await Promise.all([start(), assert.rejects(start(), /another search is writing/)]);
  const files = new MatchFiles(path);
  const names = ['..', '.', '../../x', '/x', 'ü'.repeat(500)];
  for (const name of names) {
    const mailbox = { guid: name, address: `${name}@a.test`, isRemoved: false, matches: [], unreadable: 0 };
    const match = { folderId: 1, folderName: name, uid: 1, sizeBytes: 0, isDeleted: false, from: '', subject: '' };
    await files.write(mailbox, match, Readable.from([]));
  }
  assert.equal(globSync('case/*/*/*.eml', { cwd: folder }).length, names.length);
  await assert.rejects(start(), /not empty/);
});

test('mailbox search: a former spam quarantine in the domain of a customer: only the operator searches it', async (t) => {
  const { world, at, search } = await setUp(t);
  await world.finish(at(ANNA).store.settings.set(at(ANNA).id, { quarantineAgeLimitMs: DAY_MS }));
  for (const only of [{}, { Identity: ANNA }]) assert.deepEqual(await search({ ...DELETE, ...only }, 'a.test'), []);
  assert.deepEqual(await search({ Identity: ANNA }), [`${ANNA} 2 0 0`]);
});

test('mailbox search: an erased mailbox whose rows remain: nothing is found', async (t) => {
  const { world, at, search } = await setUp(t);
  const { store, id } = at(ANNA);
  t.mock.method(Erasure.prototype, 'run', async () => undefined);
  await world.finish(store.deletedItems.erasure.erase(store.mailboxById(id)?.guid ?? '', true));
  assert.deepEqual(await search({}), [`${BERT} 2 0 0`]);
});
