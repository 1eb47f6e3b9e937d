import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { runJob } from '../../base/testing/run-job.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { IDENTITY_BATCH } from '../limits.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, rebuild, type World } from '../testing/store-world.ts';

const ANNA = 'anna@example.test';
/** Each has a head, which is a body too. */
const DELIVERIES = IDENTITY_BATCH.bodies + 10;

async function filled() {
  const world = makeWorld({ packBytes: 1 << 20 });
  const { inbox } = await makeMailbox(world.store, ANNA);
  for (let id = 1; id <= DELIVERIES; id++) await world.store.deliver(newDelivery(id, [ANNA]));
  return { ...world, inbox: inbox.id };
}

function idsIn({ store }: World, folderId: number): string[] {
  return store.messages(folderId, 1, 100_000, 100_000).map(({ bodyId }) => {
    const { emailId, threadId } = store.messageIdentities.of(bodyId);
    return Buffer.concat([emailId, threadId]).toString('hex');
  });
}

const noted = ({ database }: World) => database.connection.prepare('SELECT body FROM message_identity').all().length;

test('message identities: turns note them: they are what they were before, and a copy has the same rows', async () => {
  const world = await filled();
  const [before, records] = [idsIn(world, world.inbox), world.journal.records.length];
  assert.equal(new Set(before).size, DELIVERIES);
  await runJob(world.store.messageIdentities);
  assert.deepEqual([world.journal.records.length - records, noted(world)], [2, IDENTITY_BATCH.bodies]);
  assert.deepEqual(idsIn(world, world.inbox), before);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('message identities: messages go during a turn and after it: no row is left of them', async () => {
  const world = await filled();
  const { store, inbox, database } = world;
  const mailboxId = present(store.folderById(inbox), 'It was made').mailboxId;
  await store.settings.setLimits(mailboxId, { retentionMs: 0, warningBytes: null, storageBytes: null, messages: null });
  const remove = async (first: number, last: number): Promise<void> => {
    await store.changeFlags(inbox, new UidSet().add(first, last), { operation: 'add', flags: 8, keywords: [] });
    await store.expunge(inbox);
  };
  await Promise.all([runJob(store.messageIdentities), remove(1, 200)]);
  assert.equal(noted(world), IDENTITY_BATCH.bodies - 200);
  await remove(201, 300);
  assert.equal(noted(world), IDENTITY_BATCH.bodies - 300);
  database.writeTally();
  assert.deepEqual(checkRows({ connection: database.connection, name: 'database', sizeBytes: 0 }), []);
});

test('message identities: the log is busy, or the copy stops: the turn is given up, and taken again', async () => {
  const world = await filled();
  const { store, journal } = world;
  journal.isBusy = true;
  await assert.rejects(runJob(store.messageIdentities), { code: 'LogBusy' });
  journal.isBusy = false;
  const broken = runJob(store.messageIdentities);
  store.stop('a test');
  await assert.rejects(broken, { code: 'NotActive' });
  assert.equal(noted(world), 0);
});

test('message identities: the pack of a message is gone: its turn passes it over', async () => {
  const world = await filled();
  world.device.remove(1);
  await runJob(world.store.messageIdentities);
  assert.deepEqual([noted(world), world.database.tally.identifiedBodyId], [0, 2 * IDENTITY_BATCH.bodies]);
});

test('message identities: the same bytes with a head and without one, behind a long header: the same ids', async () => {
  const world = makeWorld();
  const { store } = world;
  const { inbox } = await makeMailbox(store, ANNA);
  const withHeads = await filled();
  const [delivered] = withHeads.store.messages(withHeads.inbox, 1, 1, 1);
  const long = Buffer.from(`X-Long: ${'a\r\n '.repeat(5_000)}b\r\nReferences: <root@a>\r\n\r\n`);
  const all = [withHeads.store.body(delivered?.bodyId ?? 0), long, Buffer.from('Message-ID: <root@a>\r\n\r\n')];
  await store.append(
    inbox.id,
    all.map((bytes) => newMessage('', { bytes, structure: parseMessage(bytes) })),
  );
  const [moved, reply, root] = idsIn(world, inbox.id);
  assert.equal(moved, idsIn(withHeads, withHeads.inbox)[0]);
  assert.equal(reply?.slice(32), root?.slice(32));
});
