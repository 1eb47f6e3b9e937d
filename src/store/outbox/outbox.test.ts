import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Database } from '../database/database.ts';
import { MIGRATIONS } from '../database/migrations.ts';
import { digestApplied } from '../digest.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { recount } from '../maintenance/repair-rows.ts';
import { asOldData } from '../testing/old-data.ts';
import {
  makeMailbox,
  makeWorld,
  messageBytes,
  newDelivery,
  rebuild,
  SIGNATURE,
  type World,
} from '../testing/store-world.ts';
import { TIMES_SETTING } from './plan-outgoing.ts';

const OUTSIDE = ['bo@outside.test', 'cy@elsewhere.test'];

function findings({ database }: World): readonly string[] {
  database.writeTally();
  return checkRows({ connection: database.connection, name: 'db', sizeBytes: 0 }).map(({ what }) => what);
}

test('outbox: taken, tried, done with: a fact at every step, the same on every copy, and nothing is left', async () => {
  const world = makeWorld();
  const { outbox } = world.store;
  await makeMailbox(world.store, 'sender@example.test');
  assert.deepEqual(outbox.idsBehind(0, 10), []);
  const taken = await outbox.accept(newDelivery(1, OUTSIDE));
  assert.deepEqual(
    taken.map(({ outcome }) => outcome),
    ['delivered', 'delivered'],
  );
  const [id = 0] = outbox.idsBehind(0, 10);
  assert.deepEqual(
    outbox.message(id)?.recipients.map(({ address, state }) => [address, state]),
    [
      ['bo@outside.test', 'waiting'],
      ['cy@elsewhere.test', 'waiting'],
    ],
  );
  assert.deepEqual(outbox.contents(id)?.read(0, 1_000), messageBytes('delivery 1'));
  assert.equal(outbox.contents(id)?.sender, 'sender@example.test');
  await outbox.change(id, (message) => ({ ...message, recipients: message.recipients.slice(1) }));
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  assert.deepEqual(findings(world), []);
  assert.equal(outbox.message(id)?.recipients.length, 1);
  await outbox.change(id, () => undefined);
  await outbox.change(id, () => assert.fail('it is gone'));
  assert.deepEqual([outbox.idsBehind(0, 10), outbox.message(id), outbox.contents(id)], [[], undefined, undefined]);
  assert.equal(world.database.connection.prepare('SELECT count(*) AS n FROM body').get()?.['n'], 0);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  assert.deepEqual(findings(world), []);
});

test('outbox: the hub did not hear the answer and asks again: the message is there once, also when it has left', async () => {
  const { outbox } = makeWorld().store;
  for (const expected of ['delivered', 'duplicate']) {
    const [result] = await outbox.accept(newDelivery(1, OUTSIDE));
    assert.equal(result?.outcome, expected);
  }
  assert.equal(outbox.idsBehind(0, 10).length, 1);
  await outbox.change(outbox.idsBehind(0, 10)[0] ?? 0, () => undefined);
  assert.equal((await outbox.accept(newDelivery(1, OUTSIDE)))[0]?.outcome, 'duplicate');
  assert.deepEqual(outbox.idsBehind(0, 10), []);
});

test('outbox: when senders get reports: as it was set when the message came', async () => {
  const { outbox } = makeWorld().store;
  const times = { delayedAfterMs: 1_000, expiresAfterMs: 2_000 };
  for (const [id, set] of [undefined, times, undefined].entries()) {
    if (set !== undefined) await outbox.settings.set(TIMES_SETTING, Buffer.from(JSON.stringify(set)));
    await outbox.accept(newDelivery(id + 1, OUTSIDE));
  }
  assert.deepEqual(
    outbox.idsBehind(0, 10).map((id) => outbox.message(id)?.times),
    [undefined, times, times],
  );
});

test('outbox: a log from before the migrations: its first message raises the schema version', async () => {
  const old = () => asOldData(world, { schemaVersion: 3 }).database;
  const version = () =>
    old().connection.prepare("SELECT value FROM meta WHERE name = 'schema_version'").get()?.['value'];
  const world = makeWorld();
  await makeMailbox(world.store, 'sender@example.test');
  await world.store.outbox.settings.set('connector/out', Buffer.from('{}'));
  assert.equal(version(), 3);
  await world.store.outbox.accept(newDelivery(1, OUTSIDE));
  assert.equal(version(), 5);
  const database = old();
  database.commit();
  const image = database.connection.serialize();
  const again = new Database({ path: ':memory:', signature: SIGNATURE, image });
  assert.equal(again.appliedLsn, database.appliedLsn);
});

test('outbox: repair counts its rows again: it stays where it is', async () => {
  const world = makeWorld();
  await makeMailbox(world.store, 'sender@example.test');
  await world.store.outbox.accept(newDelivery(1, OUTSIDE));
  world.database.writeTally();
  recount(world.database.connection);
  assert.deepEqual(findings(world), []);
  assert.equal(world.store.outbox.message(1)?.recipients.length, 2);
});

test('outbox: settings: set, replaced, taken away', async () => {
  const world = makeWorld();
  const { outbox } = world.store;
  await outbox.settings.set('a', Buffer.from('1'));
  await outbox.settings.set('a', Buffer.from('2'));
  await outbox.settings.set('b', Buffer.from('3'));
  await outbox.settings.set('b', null);
  await outbox.settings.set('c', null);
  assert.deepEqual(
    outbox.settings.all().map(({ name, value }) => `${name}=${value.toString()}`),
    ['a=2'],
  );
  assert.equal(world.journal.records.length, MIGRATIONS.length + 2 * 4, 'four changes, each with its version');
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});
