import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { IDENTITY_TURN } from '../limits.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, rebuild, type World } from '../testing/store-world.ts';

const ANNA = 'anna@example.test';
/** Each has a head, which is a body too. */
const DELIVERIES = IDENTITY_TURN.bodies + 10;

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
  await Promise.all([world.store.messageIdentities.catchUp(), world.store.messageIdentities.catchUp()]);
  assert.deepEqual([world.journal.records.length - records, noted(world)], [2, IDENTITY_TURN.bodies]);
  assert.deepEqual(idsIn(world, world.inbox), before);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('message identities: mail pours in: its turns wait until that is over', async () => {
  const world = await filled();
  const { store } = world;
  await store.messageIdentities.catchUp();
  const before = noted(world);
  for (let id = 1; id <= DELIVERIES; id++) await store.deliver(newDelivery(DELIVERIES + id, [ANNA]));
  await store.messageIdentities.catchUp();
  assert.equal(noted(world), before);
  await store.messageIdentities.catchUp();
  assert.equal(noted(world), 2 * before);
});

test('message identities: a burst begins while older mail is processed: the batches stop until it is over', async () => {
  const world = await filled();
  const { messageIdentities } = world.store;
  const running = messageIdentities.catchUp();
  const burst = Array.from({ length: IDENTITY_TURN.calmBodies }, (_, id) => newDelivery(DELIVERIES + 1 + id, [ANNA]));
  await Promise.all(burst.map((delivery) => world.store.deliver(delivery)));
  await Promise.all([messageIdentities.catchUp(), running]);
  assert.equal(noted(world), IDENTITY_TURN.bodies / 2);
  await messageIdentities.catchUp();
  assert.equal(noted(world), IDENTITY_TURN.bodies);
});

test('message identities: few messages of many bytes pour in: their turn waits too', async () => {
  const world = makeWorld();
  const { store } = world;
  const { inbox } = await makeMailbox(store, ANNA);
  const append = (count: number, text: string) =>
    store.append(
      inbox.id,
      Array.from({ length: count }, () => newMessage(text)),
    );
  await append(IDENTITY_TURN.bodies - 1, 'a');
  await store.messageIdentities.catchUp();
  await append(20, 'a'.repeat(IDENTITY_TURN.calmBytes / 16));
  await store.messageIdentities.catchUp();
  assert.equal(noted(world), 0);
  await store.messageIdentities.catchUp();
  assert.equal(noted(world), IDENTITY_TURN.bodies);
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
  await Promise.all([store.messageIdentities.catchUp(), remove(1, 200)]);
  assert.equal(noted(world), IDENTITY_TURN.bodies - 200);
  await remove(201, 300);
  assert.equal(noted(world), IDENTITY_TURN.bodies - 300);
  database.writeTally();
  assert.deepEqual(checkRows({ connection: database.connection, name: 'database', sizeBytes: 0 }), []);
});

test('message identities: the log is busy, or the copy stops: the turn is given up, and taken again', async () => {
  const world = await filled();
  const { store, journal } = world;
  journal.isBusy = true;
  await assert.rejects(store.messageIdentities.catchUp(), { code: 'LogBusy' });
  journal.isBusy = false;
  const broken = store.messageIdentities.catchUp();
  store.stop('a test');
  await assert.rejects(broken, { code: 'NotActive' });
  assert.equal(noted(world), 0);
});

test('message identities: the pack of a message is gone: its turn passes it over', async () => {
  const world = await filled();
  world.device.remove(1);
  await world.store.messageIdentities.catchUp();
  assert.deepEqual([noted(world), world.database.tally.identifiedBodyId], [0, 2 * IDENTITY_TURN.bodies]);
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
