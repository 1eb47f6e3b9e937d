/** Age limits, litigation hold and erasure, on real commands, stores and moves. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { execute } from '../../src/admin/registry.ts';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { runJob } from '../../src/base/testing/run-job.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { moveMethods } from '../../src/copy-api/mailboxes/move-methods.ts';
import { FLAG_DELETED, FLAG_SEEN } from '../../src/mail/flags.ts';
import { referenceTo } from '../../src/mail/transit/recipient-reference.ts';
import { UidSet } from '../../src/mail/uid-set.ts';
import { DeletedItemPurge } from '../../src/replication/maintenance/deleted-item-purge.ts';
import { DivergentTail } from '../../src/store/delivery/divergent-tail.ts';
import { decodeFact } from '../../src/store/facts.ts';
import { CHANGE_SLICE_MESSAGES, PROMPTLY_ERASED_SLICES } from '../../src/store/limits.ts';
import { Queries } from '../../src/store/queries.ts';
import { letter } from '../../src/store/testing/rules-world.ts';
import { newDelivery, newMessage, SIGNATURE } from '../../src/store/testing/store-world.ts';
import { replayed } from '../life-cycle/world/hosted-group.ts';
import { OPERATOR, SECOND } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const [ANNA, BERT] = ['anna@a.test', 'bert@b.test'];
const ERASE = { Permanent: true };

async function setUp(t: TestContext) {
  const world = new World();
  t.after(() => world.close());
  await world.start();
  const run = (command: string, Identity: unknown, rest = {}) =>
    world.execute(OPERATOR, command, { Identity, ...rest });
  for (const address of [ANNA, BERT]) await run('New-Mailbox', address, { StorageGroup: GROUP });
  const at = (address: string, name = 'INBOX') => {
    const { store } = world.groups.find((each) => each.store.mailboxByAddress(address)) ?? assert.fail();
    const mailbox = store.mailboxByAddress(address) ?? assert.fail();
    const { id: folderId, messageCount } = store.folderByName(mailbox.id, name) ?? assert.fail();
    return { ...mailbox, store, folderId, messageCount, all: UidSet.of([...store.uids(folderId)]) };
  };
  /** Copies multiply faster than appends. The message's own date is years old. */
  const add = async (address: string, name = 'INBOX', atLeast = 1) => {
    const { store, folderId } = at(address, name);
    await store.append(folderId, [newMessage('evidence')]);
    while (at(address, name).messageCount < atLeast)
      await world.finish(store.copy(folderId, at(address, name).all, folderId));
  };
  const serve = async (...periodsInDays: readonly number[]) => {
    for (const days of periodsInDays)
      for (const { deletedItems } of world.groups.map(({ store }) => store)) {
        await deletedItems.timePassed(days * DAY_MS);
        await runJob(deletedItems.erasure);
        await deletedItems.purgeExpired();
      }
  };
  /** Of the inbox, Trash, Junk and the deleted items. */
  const counts = (address: string) => [
    ...['INBOX', 'Trash', 'Junk'].map((name) => at(address, name).messageCount),
    at(address).store.deletedItems.list(at(address).id, 100_000).length,
  ];
  const move = (TargetDatabase: string) => run('Move-Mailbox', [ANNA], { TargetDatabase });
  return { world, run, at, add, serve, counts, move };
}

test("age limits: a default and a mailbox's own: each folder expires by its limit, recoverably", async (t) => {
  const { world, run, add, serve, counts } = await setUp(t);
  for (const address of [ANNA, BERT]) for (const name of ['INBOX', 'Trash', 'Junk']) await add(address, name);
  await serve(1, 5);
  await run('Set-MailboxDatabase', GROUP, { AgeLimitForTrash: '7', AgeLimitForJunk: '3' });
  const own = { Identity: BERT, AgeLimitForJunk: 'unlimited', AgeLimitForAllMail: '9' };
  await assert.rejects(world.execute('a.test', 'Set-Mailbox', own), { code: 'MailboxNotFound' });
  await world.execute('b.test', 'Set-Mailbox', own);
  assert.partialDeepStrictEqual(await run('Get-MailboxDatabase', GROUP), [{ AgeLimitForTrash: '7d' }]);
  await serve(1);
  assert.deepEqual([...counts(ANNA), ...counts(BERT)], [1, 1, 0, 1, 1, 1, 1, 0]);
  await serve(1);
  assert.deepEqual([...counts(ANNA), ...counts(BERT)], [1, 0, 0, 2, 1, 0, 1, 1]);
  await serve(2);
  assert.deepEqual([...counts(ANNA), ...counts(BERT)], [1, 0, 0, 2, 0, 0, 0, 3]);
  for (const AgeLimitForTrash of ['0', '-1', '5m', '99999', 'soon'])
    await assert.rejects(run('Set-Mailbox', ANNA, { AgeLimitForTrash }), /at least 1h/);
});

test('age limits: old mail goes to Trash: it gets the full time, which a flag or a move does not restart', async (t) => {
  const { world, run, at, add, serve, counts, move } = await setUp(t);
  await run('Set-Mailbox', ANNA, { AgeLimitForTrash: '10' });
  await add(ANNA);
  await add(ANNA, 'Junk');
  await serve(1, 20);
  const { store, folderId, all } = at(ANNA);
  await world.finish(store.move(folderId, all, at(ANNA, 'Trash').folderId));
  await serve(1, 1, 6);
  await store.changeFlags(at(ANNA, 'Trash').folderId, all, { operation: 'add', flags: FLAG_SEEN, keywords: [] });
  await move(SECOND);
  await run('Set-Mailbox', ANNA, { AgeLimitForJunk: '25' });
  await serve(1);
  assert.deepEqual(counts(ANNA), [0, 1, 0, 1]);
  await serve(4);
  assert.deepEqual(counts(ANNA), [0, 0, 0, 2]);
  await run('Restore-RecoverableItems', ANNA);
  await serve(1, 1);
  assert.deepEqual(counts(ANNA), [1, 0, 1, 0], 'the message from Trash is in the inbox again');
});

for (const [situation, years] of Object.entries({
  'it jumps forward': [0, 20, 0],
  'it is behind from the start, and corrected': [-20, 0, 0],
  'it is ahead from the start': [20, 20, 20],
  "the next active copy's is ahead": [0, 0, 20],
}))
  test(`a wrong clock: ${situation}: nothing expires or is purged before its time`, async (t) => {
    const { world, run, at, add, counts } = await setUp(t);
    const setClock = (phase: number) => {
      world.clock.wallMs = () => Date.UTC(2027 + (years[phase] ?? 0)) + world.clock.monotonicMs();
    };
    const work = async (days: number) => {
      const purge = new DeletedItemPurge({ clock: world.clock, logger: silentLogger }, at(ANNA).store.deletedItems);
      for (let day = 0; day < days; day++) {
        world.clock.skip(DAY_MS);
        await runJob(purge, world.clock.monotonicMs());
      }
    };
    await work(31);
    setClock(0);
    await run('Set-MailboxDatabase', GROUP, { AgeLimitForAllMail: '5' });
    await run('Remove-Mailbox', BERT);
    await add(ANNA);
    await run('Search-Mailbox', ANNA, { Subject: 'evidence', DeleteContent: true });
    await add(ANNA, 'Trash');
    setClock(1);
    await work(2);
    setClock(2);
    await world.failOver(GROUP);
    await work(2);
    assert.deepEqual(counts(ANNA), [0, 1, 0, 1]);
    await run('Connect-Mailbox', BERT);
    await work(2);
    assert.deepEqual(counts(ANNA), [0, 0, 0, 2]);
  });

test('hold: every way of deleting, a move and a failover: all is found until the hold is lifted', async (t) => {
  const { world, run, at, add, serve, counts, move } = await setUp(t);
  await run('Set-Mailbox', ANNA, { LitigationHoldEnabled: true, RetainDeletedItemsFor: '0', AgeLimitForJunk: '1' });
  const { store, id, folderId } = at(ANNA);
  await add(ANNA);
  await run('Search-Mailbox', ANNA, { Subject: 'evidence', DeleteContent: true });
  await store.append(folderId, [newMessage('evidence', { flags: FLAG_DELETED })]);
  await store.expunge(folderId);
  await add(ANNA);
  await store.append(folderId, [newMessage('evidence')], undefined, {
    folder: { id: folderId, mailboxId: id },
    uid: 3,
  });
  await world.finish(store.move(folderId, at(ANNA).all, at(BERT).folderId));
  await add(ANNA, 'Archive');
  await store.deleteFolder(id, 'Archive');
  await add(ANNA, 'Junk');
  await run('Set-SieveScript', 'main', { Mailbox: ANNA, Script: 'discard;', Active: true });
  for (const _ of [1, 2]) await world.finish(store.deliver(letter(1, { recipients: [ANNA], body: 'evidence' })));
  await serve(1, 100, 100);
  await move(SECOND);
  await world.failOver(SECOND);
  await serve(100, 100);
  assert.deepEqual([...counts(ANNA), at(BERT).messageCount], [0, 0, 0, 7, 1]);
  assert.partialDeepStrictEqual(await run('Search-Mailbox', ANNA, { Text: 'evidence' }), [{ Recoverable: 7 }]);
  await run('Set-Mailbox', ANNA, { LitigationHoldEnabled: false });
  await serve(1);
  assert.deepEqual(counts(ANNA), [0, 0, 0, 0]);
});

test('hold: the mailbox, its domain and its storage group stay, and only the operator lifts it', async (t) => {
  const { world, run, at } = await setUp(t);
  await run('Remove-Mailbox', ANNA);
  await run('Set-Mailbox', BERT, { LitigationHoldEnabled: true });
  for (const how of [{}, ERASE]) await assert.rejects(run('Remove-Mailbox', BERT, how), { code: 'MailboxOnHold' });
  await assert.rejects(run('Remove-AcceptedDomain', 'b.test'), /bert@b.test would get no more mail/);
  await assert.rejects(run('Remove-StorageGroup', GROUP), /it has 1 mailboxes/);
  for (const [command, rest] of Object.entries({
    'Set-Mailbox': { LitigationHoldEnabled: false },
    'Remove-Mailbox': ERASE,
  })) {
    const [parameters, denied] = [{ Identity: BERT, ...rest }, { code: 'PermissionDenied' }];
    await assert.rejects(world.execute('b.test', command, parameters), denied);
    world.cluster.caller = { name: 'help desk' };
    await assert.rejects(execute(world.cluster, { command, parameters }, 'Recipient Administrator'), denied);
  }
  // The directory gives the address to another person.
  const { store, guid } = at(BERT);
  await store.recipients.identities.bind(BERT, 'entry');
  await store.recipients.identities.release(BERT, 'entry');
  assert.partialDeepStrictEqual(await run('Get-Mailbox', guid), [{ LitigationHoldEnabled: true }]);
});

test('erasure: a failover while rows are deleted: nothing restores it, and the next copy finishes', async (t) => {
  const { world, run, at, add, serve } = await setUp(t);
  await add(ANNA, 'INBOX', PROMPTLY_ERASED_SLICES * CHANGE_SLICE_MESSAGES);
  const { guid, folderId } = at(ANNA);
  const [copy] = await run('Remove-Mailbox', ANNA, ERASE);
  assert.partialDeepStrictEqual(copy, { Status: 'Pending', Detail: 'Its rows are being deleted.' });
  await world.failOver(GROUP);
  await assert.rejects(run('Connect-Mailbox', guid), { code: 'MailboxNotFound' });
  assert.doesNotMatch(JSON.stringify(await run('Search-Mailbox', undefined, { Subject: 'evidence' })), /anna/);
  await serve(0);
  assert.equal(at(BERT).store.folderById(folderId), undefined);
  assert.doesNotMatch(JSON.stringify(await run('Get-MailboxErasure', guid)), /being deleted/);
});

test('erasure: a reused address, and a move long ago: it needs the GUID, and lists both storage groups', async (t) => {
  const { world, run, at, serve, move } = await setUp(t);
  const { guid } = at(ANNA);
  await move(SECOND);
  await serve(31, 31);
  await run('Remove-Mailbox', ANNA);
  await run('New-Mailbox', ANNA);
  await assert.rejects(run('Remove-Mailbox', ANNA, ERASE), new RegExp(`${guid} .removed`));
  const standby = { replayLagMs: 2 * DAY_MS, truncationLagMs: 0 };
  const { group } = world.cluster;
  world.cluster.group = { ...group, copies: [...group.copies, 'far'], traits: { far: { standby } } };
  const rows = await run('Remove-Mailbox', guid, ERASE);
  const days = rows.flatMap(({ Location, Until, WhenErased }) =>
    Until === null
      ? []
      : `${String(Location)} ${(Date.parse(String(Until)) - Date.parse(String(WhenErased))) / DAY_MS}`,
  );
  assert.deepEqual(days, ['Lagged copy far 2', 'Transport dumpsters 7', 'Message tracking 30']);
  assert.equal(rows.filter(({ Location }) => Location === 'Transaction logs').length, 2);
  assert.deepEqual(await run('Remove-Mailbox', guid, ERASE), rows);
  assert.notEqual(at(ANNA).guid, guid);
});

test('erasure: a move is interrupted: refused after the mailbox has left, and complete before', async (t) => {
  const { world, run, at, move } = await setUp(t);
  const { guid } = at(ANNA);
  world.cluster.crashesMoveAt = moveMethods.arriveMailbox.name;
  await assert.rejects(move(SECOND));
  await assert.rejects(run('Remove-Mailbox', guid, ERASE), { code: 'MoveUnfinished' });
  world.cluster.crashesMoveAt = undefined;
  await move(SECOND);
  world.cluster.crashesMoveAt = moveMethods.leaveMailbox.name;
  await assert.rejects(move(GROUP));
  const { mailbox } = at(ANNA).store.departing.describe(guid);
  await run('Remove-Mailbox', ANNA, ERASE);
  for (const { store } of world.groups) assert.equal(store.recipients.sending.find(guid), undefined);
  await assert.rejects(at(BERT).store.arriving.prepare(mailbox, SECOND), /has been erased/);
});

test("erasure: a dumpster and a fork have its mail: neither gives it to the address's next owner", async (t) => {
  const { world, run, at, add } = await setUp(t);
  const [anna, group] = [at(ANNA), world.cluster.hosted(GROUP)];
  const [common, acceptedMs] = [group.log.length, world.clock.wallMs()];
  const deliveries = [ANNA, referenceTo(anna)].map((to, id) => newDelivery(id, [to], { acceptedMs }));
  for (const delivery of deliveries) await anna.store.deliver(delivery);
  await add(ANNA);
  const tail = new DivergentTail({ first: 0, maxMessages: 10, maxChanges: 10 });
  const file = { signature: SIGNATURE, fileCreatedMs: acceptedMs, place: { ...anna, folderName: 'INBOX' } };
  for (const { lsn, kind, payload } of group.log.slice(common))
    tail.add({ lsn, fact: decodeFact(kind, payload), ...file });
  await run('Remove-Mailbox', ANNA, ERASE);
  await run('New-Mailbox', ANNA, { StorageGroup: GROUP });
  for (const delivery of deliveries) assert.equal((await anna.store.deliver(delivery))[0]?.outcome, 'duplicate');
  assert.equal(at(ANNA).messageCount, 0);
  const queries = new Queries(replayed(group.log).database);
  assert.deepEqual(
    tail.messages.map((message) => tail.stateOf(message, queries).state),
    ['removed', 'removed', 'removed'],
  );
});
