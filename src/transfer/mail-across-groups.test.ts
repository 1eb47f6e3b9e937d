import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterAttempt } from '../mail/transit/outgoing/outgoing.ts';
import type { StorageGroup } from '../store/storage-group.ts';
import { makeMailbox, newDelivery } from '../store/testing/store-world.ts';
import { ANNA, BO, CARLA, FIRST, SECOND, TwoStorageGroups } from './testing/two-storage-groups.ts';

const SALES = 'sales@example.test';

async function serving(): Promise<TwoStorageGroups> {
  const story = await TwoStorageGroups.start();
  story.groups[0].activate('node1', story.here);
  story.groups[1].activate('node1', story.there);
  await story.pass(2);
  return story;
}

function counts(story: TwoStorageGroups): readonly number[] {
  return [story.count(story.here, ANNA), story.count(story.here, BO), story.count(story.there, CARLA)];
}

function newest(store: StorageGroup, address: string): string {
  const inbox = store.folderByName(store.mailboxByAddress(address)?.id ?? 0, 'INBOX');
  const row = store.message(inbox?.id ?? 0, (inbox?.uidNext ?? 1) - 1);
  assert.ok(row, `${address} has a message`);
  return store.body(row.bodyId).toString();
}

const idOf = (store: StorageGroup, address: string): number => store.mailboxByAddress(address)?.id ?? 0;

test('groups across storage groups: each member has a message once, also who is named besides', async () => {
  const story = await serving();
  await story.here.recipients.createGroup({ address: SALES, displayName: '' }, [ANNA, CARLA], [CARLA]);
  const people = [SALES, BO].map((address) => [address, FIRST] as const);
  assert.equal(await story.send('hello', [...people, [CARLA, SECOND]]), '250 250 250');
  await story.pass(5);
  assert.deepEqual(counts(story), [1, 1, 1]);
  assert.equal(await story.send('again', [[SALES, FIRST]]), '250');
  await story.pass(5);
  assert.deepEqual(counts(story), [2, 1, 2]);
  const text = newest(story.there, CARLA);
  assert.match(text, /^Return-Path: <x@outside\.test>\r\nDelivered-To: sales@example\.test\r\n/);
  assert.match(text, /\r\nSubject: again\r\n\r\nagain\r\n$/);
  assert.deepEqual([story.here.outbox.idsBehind(0, 9), story.left], [[], []]);
  await story.hub.close();
});

test('groups across storage groups: one of them is away: its people are owed the message, whoever dies meanwhile', async () => {
  const story = await serving();
  await story.here.recipients.createGroup({ address: SALES, displayName: '' }, [ANNA, CARLA], [CARLA]);
  story.groups[1].crash('node1');
  assert.equal(await story.send('hello', [[SALES, FIRST]]), '250');
  await story.pass(30);
  assert.deepEqual(counts(story), [1, 0, 0]);
  await story.stopHub();
  await story.startHub();
  story.groups[0].activate('node2', story.here);
  story.groups[1].activate('node2', story.there);
  await story.pass(30);
  assert.deepEqual(counts(story), [1, 0, 1]);
  assert.deepEqual(story.here.outbox.idsBehind(0, 9), []);
  await story.hub.close();
});

test('forwarding across storage groups: with a copy and without, and in a circle that two made at once', async () => {
  const story = await serving();
  const forward = (to: string, keepsCopy?: boolean) =>
    story.here.recipients.forward(idOf(story.here, ANNA), { to, elsewhere: [to], ...(keepsCopy && { keepsCopy }) });
  await forward(CARLA);
  await story.send('one', [[ANNA, FIRST]]);
  await story.pass(5);
  assert.deepEqual(counts(story), [0, 0, 1]);
  await forward(CARLA, true);
  await story.send('two', [[ANNA, FIRST]]);
  await story.pass(5);
  assert.deepEqual(counts(story), [1, 0, 2]);
  await story.there.recipients.forward(idOf(story.there, CARLA), { to: ANNA, elsewhere: [ANNA], keepsCopy: true });
  await story.send('three', [[ANNA, FIRST]]);
  await story.pass(10);
  assert.deepEqual(counts(story), [2, 0, 3]);
  assert.deepEqual(
    [story.here, story.there].flatMap(({ outbox }) => outbox.idsBehind(0, 9)),
    [],
  );
  await story.hub.close();
});

test('across storage groups: the only target is gone: a forwarding mailbox keeps the mail, and a group returns it', async () => {
  const story = await serving();
  const { here, there } = story;
  await makeMailbox(there, 'dora@example.test');
  await here.recipients.forward(idOf(here, ANNA), { to: CARLA, elsewhere: [CARLA] });
  await here.recipients.createGroup({ address: SALES, displayName: '' }, [CARLA], [CARLA]);
  await there.recipients.remove(idOf(there, CARLA));
  await story.pass(120);
  assert.equal(await story.send('kept', [[ANNA, FIRST]], 'dora@example.test'), '250');
  assert.equal(await story.send('lost', [[SALES, FIRST]], 'dora@example.test'), '250');
  await story.pass(10);
  assert.match(newest(here, ANNA), /Subject: kept/);
  const report = newest(there, 'dora@example.test');
  assert.match(report, /5\.1\.1/);
  assert.match(report, /sales@example\.test/);
  assert.doesNotMatch(report, /carla@/, 'whose mailbox is behind an address is none of his business');
  assert.deepEqual(
    [here, there].flatMap(({ outbox }) => outbox.idsBehind(0, 9)),
    [],
  );
  await story.hub.close();
});

test('mail to other domains: it fails when its sender has another storage group: he hears it there', async () => {
  const story = await serving();
  const { here, there } = story;
  const outside = 'x@outside.test';
  await here.outbox.accept({ ...newDelivery(1, [outside]), sender: CARLA });
  const refusal = { address: outside, outcome: 'refused', reply: '550 no such user' } as const;
  await here.outbox.change(1, (message) => afterAttempt(message, [refusal], 0));
  await story.pass(5);
  assert.match(newest(there, CARLA), /550 no such user/);
  assert.deepEqual(here.outbox.idsBehind(0, 9), []);
  await story.hub.close();
});

test('large messages: they go on to another storage group in pieces, as they came', async () => {
  const story = await serving();
  await story.here.recipients.createGroup({ address: SALES, displayName: '' }, [ANNA, CARLA], [CARLA]);
  const text = `big ${'x'.repeat(900)}\r\n`.repeat(6_000);
  const sent = story.send(text, [[SALES, FIRST]]);
  await story.pass(10);
  assert.equal(await sent, '250');
  assert.deepEqual(counts(story), [1, 0, 1]);
  const bodyOf = (message: string): string => message.slice(message.indexOf('\r\nSubject: big'));
  assert.ok(bodyOf(newest(story.there, CARLA)) === bodyOf(newest(story.here, ANNA)));
  await story.hub.close();
});
