import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { deliveryClientLimits, queueLimits, redeliveryLimits, shadowLimits } from '../limits.ts';
import { ANNA, BERND, HubStory, hubWorld } from '../testing/hub-story.ts';

const { maxDumpsterWaitMs, reconnectMaxMs, heartbeatMs, takeoverAfterMs } = shadowLimits;
/** Until two hubs have met again, and one has brought the other what it lacks. */
const MEETING_MS = reconnectMaxMs + 2 * heartbeatMs;

/** Two hubs that know each other, in async mode. */
async function twoHubs(limits: Partial<HubStory['limits']> = {}): Promise<[one: HubStory, other: HubStory]> {
  const world = hubWorld();
  const [one, other] = [new HubStory('async', world, 'hub1'), new HubStory('async', world, 'hub2')];
  one.others = ['hub2'];
  other.others = ['hub1'];
  for (const hub of [one, other]) {
    hub.limits = { ...hub.limits, ...limits };
    await hub.start();
  }
  await one.clock.advance(shadowLimits.reconnectMinMs);
  return [one, other];
}

async function twoHubsAndACopy(limits?: Partial<HubStory['limits']>): Promise<[one: HubStory, other: HubStory]> {
  const [one, other] = await twoHubs(limits);
  one.copies.activate('node1', one.store);
  await one.calm();
  return [one, other];
}

async function sendWithin(ms: number, hub: HubStory, text: string): Promise<string> {
  const sending = hub.send(text);
  await hub.clock.advance(ms);
  return Promise.race([sending, Promise.resolve('no reply yet')]);
}

function inDumpster(...hubs: readonly HubStory[]): readonly number[] {
  return hubs.map(({ queue }) => queue.status.dumpsterMessages);
}

function loseDisk(hub: HubStory): void {
  hub.crash(1);
  hub.disk = new MemoryDisk();
}

/** A copy takes over that has none of the mail. */
async function loseEverything(hub: HubStory): Promise<MemoryStore> {
  const store = new MemoryStore([ANNA, BERND]);
  hub.copies.crash('node1');
  hub.copies.activate('node2', store, true);
  await hub.calm();
  return store;
}

function bodiesIn(store: MemoryStore, address = ANNA): readonly string[] {
  return store.messagesOf(address).map((text) => text.split('\r\n')[2] ?? '');
}

test('two dumpsters: the hub that took the mail dies with the active copy: the other one gives it back, once', async () => {
  const [one, other] = await twoHubsAndACopy();
  for (const text of ['first', 'second']) assert.equal(await one.send(text), '250');
  loseDisk(one);
  // What it had not synced before the 250 is gone.
  other.crash(3);
  await other.start();
  const store = await loseEverything(other);
  await other.clock.advance(10 * takeoverAfterMs);
  assert.deepEqual([bodiesIn(store), store.attempts], [['first', 'second'], 2]);
  await other.stop();
});

test('two dumpsters: no takeover: the other hub delivers nothing, and nothing counts as exposed', async () => {
  const [one, other] = await twoHubsAndACopy();
  assert.equal(await one.send('first'), '250');
  await one.clock.advance(10 * takeoverAfterMs);
  assert.deepEqual([inDumpster(one, other), one.store.attempts], [[1, 1], 1]);
  assert.deepEqual([one.exposedInDumpster, other.exposedInDumpster], [0, 0]);
  for (const hub of [one, other]) await hub.stop();
});

test('two dumpsters: both hubs outlive the takeover: the mail is there once, and both keep it for the next one', async () => {
  const [one, other] = await twoHubsAndACopy();
  assert.deepEqual([await sendWithin(heartbeatMs, one, 'first'), await other.send('second')], ['250', '250']);
  const store = await loseEverything(one);
  await one.clock.advance(MEETING_MS);
  assert.deepEqual(bodiesIn(store).toSorted(), ['first', 'second']);
  assert.deepEqual([inDumpster(one, other), one.exposedInDumpster, other.exposedInDumpster], [[2, 2], 0, 0]);
  for (const hub of [one, other]) await hub.stop();
});

test('two dumpsters: mail that waited for a copy: its shadow goes into the dumpster when it has arrived', async () => {
  const [one, other] = await twoHubs();
  assert.equal(await sendWithin(deliveryClientLimits.waitForActiveMs, one, 'first'), '250');
  assert.equal(other.queue.status.shadowMessages, 1);
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual([inDumpster(one, other), other.queue.status.shadowMessages], [[1, 1], 0]);
  loseDisk(one);
  assert.deepEqual(bodiesIn(await loseEverything(other)), ['first']);
  await other.stop();
});

test('two dumpsters: the other hub hangs: one counts after a second, it shows, and the mail is copied later', async () => {
  const [one, other] = await twoHubsAndACopy();
  one.copies.network.silence('hub2', true);
  const sending = one.send('first');
  await one.clock.advance(maxDumpsterWaitMs - 10);
  assert.deepEqual([await Promise.race([sending, Promise.resolve('waits')]), one.exposedInDumpster], ['waits', 0]);
  await one.clock.advance(10);
  assert.deepEqual([await Promise.race([sending, Promise.resolve('waits')]), one.exposedInDumpster], ['250', 1]);
  await one.clock.advance(shadowLimits.holdTimeoutMs + maxDumpsterWaitMs);
  assert.equal(await sendWithin(1, one, 'second'), '250', 'nobody waits for a hub that is known to be away');
  assert.equal(one.exposedInDumpster, 2);
  one.copies.network.silence('hub2', false);
  await one.clock.advance(MEETING_MS);
  assert.equal(one.exposedInDumpster, 0);
  loseDisk(one);
  assert.deepEqual(bodiesIn(await loseEverything(other)).toSorted(), ['first', 'second']);
  await other.stop();
});

test('two dumpsters: the other hub is started again within the second: the reply waits for it', async () => {
  const [one, other] = await twoHubsAndACopy();
  await other.stop();
  const sending = one.send('first').then(() => inDumpster(other));
  await one.clock.advance(maxDumpsterWaitMs / 5);
  await other.start();
  await one.clock.advance(maxDumpsterWaitMs);
  assert.deepEqual(await sending, [1]);
  for (const hub of [one, other]) await hub.stop();
});

test('two dumpsters: the other hub comes back with an empty disk: it gets all of it again', async () => {
  const [one, other] = await twoHubsAndACopy();
  const count = 2 * shadowLimits.maxSpreading + 1;
  for (let number = 0; number < count; number++) await one.send(`message ${number}`);
  loseDisk(other);
  await one.stop();
  await one.start();
  assert.equal(one.exposedInDumpster, count);
  await other.start();
  await one.clock.advance(MEETING_MS);
  assert.deepEqual([inDumpster(other), one.exposedInDumpster], [[count], 0]);
  for (const hub of [one, other]) await hub.stop();
});

test('two dumpsters: mail comes late to a hub that has seen the takeover: it delivers it', async () => {
  const [one, other] = await twoHubsAndACopy();
  await other.stop();
  assert.equal(await sendWithin(maxDumpsterWaitMs, one, 'first'), '250');
  one.cutFromCopies();
  await other.start();
  const store = await loseEverything(other);
  await one.clock.advance(MEETING_MS);
  assert.deepEqual(bodiesIn(store), ['first']);
  for (const hub of [one, other]) await hub.stop();
});

test('two dumpsters: a recipient was told no: the other hub does not bring him the message', async () => {
  const [one, other] = await twoHubsAndACopy();
  one.store.limit(BERND, { messages: 0 });
  assert.match(await one.send('for both', [ANNA, BERND]), /^250 4\d\d$/);
  assert.match(await one.send('for him', [BERND]), /^4\d\d$/);
  loseDisk(one);
  const store = await loseEverything(other);
  await other.clock.advance(10 * takeoverAfterMs);
  assert.deepEqual([bodiesIn(store), bodiesIn(store, BERND)], [['for both'], []]);
  await other.stop();
});

test('two dumpsters: the new copy refuses the mail at first, and then its hub dies: the other one still has it', async () => {
  const [one, other] = await twoHubsAndACopy();
  assert.equal(await one.send('first'), '250');
  const store = new MemoryStore([ANNA]);
  store.limit(ANNA, { messages: 0 });
  one.copies.crash('node1');
  one.copies.activate('node2', store, true);
  await one.calm();
  loseDisk(one);
  store.limit(ANNA, {});
  await other.clock.advance(2 * redeliveryLimits.parkedRetryMs);
  assert.deepEqual(bodiesIn(store), ['first']);
  await other.stop();
});

test('two dumpsters: a flood at one hub: the other one keeps no more of it than the bound, and all of its own', async () => {
  const maxDumpsterBytes = 2_000;
  const [one, other] = await twoHubsAndACopy({ maxDumpsterBytes });
  assert.equal(await other.send('its own'), '250');
  const ownBytes = other.queue.status.dumpsterBytes;
  // The bound holds whatever the first hub keeps.
  one.limits.maxDumpsterBytes = queueLimits.maxDumpsterBytes;
  for (let number = 0; number < 50; number++) await one.send(`flood ${number}`);
  loseDisk(one);
  await other.stop();
  await other.start();
  assert.ok(other.queue.status.dumpsterBytes <= maxDumpsterBytes + ownBytes);
  const bodies = bodiesIn(await loseEverything(other));
  assert.deepEqual(
    ['its own', 'flood 0', 'flood 49'].map((text) => bodies.includes(text)),
    [true, false, true],
  );
  await other.stop();
});

test('two dumpsters: the first hub lets go of old mail: the other one does too, also through a restart', async () => {
  const [one, other] = await twoHubsAndACopy();
  one.limits.maxDumpsterBytes = 2_000;
  for (let number = 0; number < 50; number++) await one.send(`flood ${number}`);
  await other.stop();
  await other.start();
  assert.deepEqual(inDumpster(other), inDumpster(one));
  assert.ok(one.queue.status.dumpsterMessages < 50);
  for (const hub of [one, other]) await hub.stop();
});

test('two dumpsters: the first hub is gone for good: its mail grows old at the other one', async () => {
  const maxDumpsterMs = 60_000;
  const [one, other] = await twoHubsAndACopy({ maxDumpsterMs });
  assert.equal(await one.send('old'), '250');
  loseDisk(one);
  await other.clock.advance(maxDumpsterMs + 1);
  assert.equal(await other.send('new'), '250');
  assert.deepEqual(bodiesIn(await loseEverything(other)), ['new']);
  await other.stop();
});

test('two dumpsters: a large message: goes to the other hub piece by piece, and from there to the new copy', async () => {
  const [one, other] = await twoHubsAndACopy();
  const large = '0123456789abc'.repeat(deliveryClientLimits.largeMessageBytes / 12);
  const advanceUntil = async (isSo: () => boolean): Promise<void> => {
    for (let round = 0; !isSo(); round++) {
      assert.ok(round < 2_000, 'it does not come to that');
      await one.clock.advance(1);
    }
  };
  let atReply: readonly number[] | undefined;
  const sending = one.send(large).finally(() => {
    atReply = inDumpster(other);
  });
  await advanceUntil(() => atReply !== undefined);
  assert.deepEqual([await sending, atReply], ['250', [1]]);
  loseDisk(one);
  const store = await loseEverything(other);
  await advanceUntil(() => bodiesIn(store).length === 1);
  assert.ok(bodiesIn(store)[0] === large);
  await other.stop();
});

test('two dumpsters: the mode is sync again: what is left in the dumpster is no reason for alarm', async () => {
  const [one, other] = await twoHubsAndACopy();
  await other.stop();
  assert.equal(await sendWithin(maxDumpsterWaitMs, one, 'first'), '250');
  assert.equal(one.exposedInDumpster, 1);
  one.mode = 'sync';
  assert.equal(one.exposedInDumpster, 0);
  await one.stop();
});
