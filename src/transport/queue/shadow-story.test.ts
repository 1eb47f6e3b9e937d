import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { type Channel, frameLength } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { deliveryClientLimits, redeliveryLimits, shadowLimits } from '../limits.ts';
import { ANNA, BERND, HubStory, hubWorld } from '../testing/hub-story.ts';
import type { CommitMode } from './queue.ts';
import { shadowEndpoint, shadowMethods } from './shadow-protocol.ts';

const WAIT_MS = deliveryClientLimits.waitForActiveMs;
const { maxReplyWaitMs, takeoverAfterMs, holdTimeoutMs, heartbeatMs } = shadowLimits;

/** Two hubs that know each other, and no copy that takes mail. */
async function twoHubs(mode: CommitMode = 'sync'): Promise<[one: HubStory, other: HubStory]> {
  const world = hubWorld();
  const [one, other] = [new HubStory(mode, world, 'hub1'), new HubStory(mode, world, 'hub2')];
  one.others = ['hub2'];
  other.others = ['hub1'];
  await one.start();
  await other.start();
  await one.clock.advance(shadowLimits.reconnectMinMs);
  return [one, other];
}

async function sendWithin(ms: number, hub: HubStory, text: string): Promise<string> {
  const sending = hub.send(text);
  await hub.clock.advance(ms);
  return Promise.race([sending, Promise.resolve('no reply yet')]);
}

function queued({ queue }: HubStory): readonly [own: number, shadows: number] {
  return [queue.status.queuedMessages, queue.status.shadowMessages];
}

/** The machine is gone with its disk; what comes back has an empty one. */
function loseDisk(hub: HubStory): void {
  hub.crash(1);
  hub.disk = new MemoryDisk();
}

test('shadow: no copy serves: the message is on the disks of two hubs before the 250, and the store has it once', async () => {
  const [one, other] = await twoHubs();
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), '250');
  assert.deepEqual(
    [queued(one), queued(other)],
    [
      [1, 0],
      [0, 1],
    ],
  );
  assert.equal(one.exposed, 0);
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual(
    [queued(one), queued(other)],
    [
      [0, 0],
      [0, 0],
    ],
  );
  await one.clock.advance(10 * takeoverAfterMs);
  assert.deepEqual([one.bodies(), one.store.attempts], [['first'], 1], 'the other hub need not try');
  await one.stop();
  await other.stop();
});

test('shadow: the hub that took the mail is lost with its disk: the other one delivers it', async () => {
  const [one, other] = await twoHubs();
  const texts = ['first', 'second', 'third'];
  for (const text of texts) assert.equal(await sendWithin(WAIT_MS, one, text), '250');
  loseDisk(one);
  one.copies.activate('node1', one.store);
  await one.clock.advance(takeoverAfterMs + 2 * heartbeatMs);
  assert.deepEqual(one.bodies(), texts);
  assert.deepEqual(queued(other), [0, 0]);
  await other.stop();
});

test('shadow: the hub comes back with an empty disk: the other one delivers what it has forgotten, and is not alone', async () => {
  const [one, other] = await twoHubs();
  assert.equal(await sendWithin(WAIT_MS, one, 'forgotten'), '250');
  loseDisk(one);
  await one.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.deepEqual([queued(one), queued(other), other.exposed], [[0, 1], [1, 0], 0]);
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual(one.bodies(), ['forgotten']);
  await one.stop();
  await other.stop();
});

test('shadow: the hub that keeps it loses its disk and comes back: it gets the message again', async () => {
  const [one, other] = await twoHubs();
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), '250');
  loseDisk(other);
  await one.calm();
  assert.equal(one.exposed, 1);
  await other.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.deepEqual([queued(other), one.exposed], [[0, 1], 0]);
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual(one.bodies(), ['first']);
  await one.stop();
  await other.stop();
});

test('shadow: both hubs are started again before a copy serves: they know whose message it is, and it comes once', async () => {
  const [one, other] = await twoHubs();
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), '250');
  for (const hub of [one, other]) await hub.stop();
  for (const hub of [other, one]) await hub.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.deepEqual([queued(one), queued(other), one.exposed], [[1, 0], [0, 1], 0]);
  one.copies.activate('node1', one.store);
  await one.clock.advance(2 * takeoverAfterMs);
  assert.deepEqual([one.bodies(), queued(other)], [['first'], [0, 0]]);
  await one.stop();
  await other.stop();
});

test('shadow: the first hub does not find the copy and the second does: it delivers, and the first lets go', async () => {
  const [one, other] = await twoHubs();
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), '250');
  // Only the second hub’s channels to the copies are left.
  one.cutFromCopies();
  one.copies.activate('node1', one.store);
  await one.clock.advance(takeoverAfterMs + 2 * heartbeatMs);
  assert.deepEqual([one.bodies(), queued(one), queued(other)], [['first'], [0, 0], [0, 0]]);
  await one.stop();
  await other.stop();
});

test('shadow: both hubs come to owe a message to a full mailbox: it gets it once when it has room', async () => {
  const [one, other] = await twoHubs();
  const sending = one.send('for both', [ANNA, BERND]);
  await one.clock.advance(WAIT_MS);
  assert.equal(await sending, '250 250');
  one.crash(1);
  one.store.limit(BERND, { messages: 0 });
  one.copies.activate('node1', one.store);
  await one.clock.advance(takeoverAfterMs + 2 * heartbeatMs);
  await one.start();
  await one.clock.advance(redeliveryLimits.parkedRetryMs);
  assert.deepEqual(
    [queued(one), queued(other)],
    [
      [1, 0],
      [1, 0],
    ],
  );
  one.store.limit(BERND, {});
  await one.clock.advance(4 * redeliveryLimits.parkedRetryMs);
  assert.deepEqual([one.bodies(), one.bodies(BERND)], [['for both'], ['for both']]);
  assert.deepEqual(
    [queued(one), queued(other)],
    [
      [0, 0],
      [0, 0],
    ],
  );
  await one.stop();
  await other.stop();
});

test('shadow: one hub is left: the reply waits for the copy, and comes when that has the message', async () => {
  const [one, other] = await twoHubs();
  other.crash(1);
  const sending = one.send('first');
  await one.clock.advance(maxReplyWaitMs / 2);
  assert.equal(await Promise.race([sending, Promise.resolve('no reply yet')]), 'no reply yet');
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.equal(await sending, '250');
  assert.deepEqual(one.bodies(), ['first']);
  await one.stop();
});

test('shadow: one hub is left and no copy comes: one disk counts after a while, for later mail at once, and it shows', async () => {
  const [one, other] = await twoHubs();
  other.crash(1);
  assert.equal(await sendWithin(maxReplyWaitMs, one, 'first'), 'no reply yet');
  assert.equal(await sendWithin(WAIT_MS, one, 'second'), '250');
  assert.equal(one.exposed, 2);
  await other.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.equal(one.exposed, 0, 'what was alone is on two disks again');
  assert.equal(await sendWithin(WAIT_MS, one, 'third'), '250');
  assert.deepEqual(queued(other), [0, 3]);
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual(one.bodies().toSorted(), ['first', 'second', 'third']);
  // The next takeover is another one.
  one.copies.crash('node1');
  other.crash(2);
  assert.equal(await sendWithin(WAIT_MS + maxReplyWaitMs / 2, one, 'fourth'), 'no reply yet');
  one.copies.activate('node2', one.store);
  await one.calm();
  assert.equal(one.bodies().length, 4);
  await one.stop();
});

test('shadow: the other hub hangs: it is waited for once, and not by everybody', async () => {
  const [one, other] = await twoHubs();
  one.copies.network.silence('hub2', true);
  assert.equal(await sendWithin(maxReplyWaitMs + WAIT_MS, one, 'first'), '250');
  assert.equal(await sendWithin(WAIT_MS, one, 'second'), '250');
  assert.ok(holdTimeoutMs > WAIT_MS);
  assert.equal(one.exposed, 2);
  one.copies.network.silence('hub2', false);
  await one.stop();
  await other.stop();
});

test('shadow: the other hub is of a version that does not know the question: it is as if it were not there', async () => {
  const one = new HubStory('sync', hubWorld(), 'hub1');
  one.others = ['hub2'];
  one.copies.network.host('hub2').listen(shadowEndpoint('hub2'), (channel) => new Rpc(channel, { clock: one.clock }));
  await one.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), 'no reply yet');
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual(one.bodies(), ['first']);
  await one.stop();
});

test('shadow: the other hub has not heard of a storage group: it counts as there, and keeps mail once it has', async () => {
  const one = new HubStory('sync', hubWorld(), 'hub1');
  one.others = ['hub2'];
  const compare = (): never => {
    throw new Problem('StorageGroupUnknown', 'Cannot keep mail: this hub does not know it');
  };
  const handlers = { [shadowMethods.compare]: compare, [shadowMethods.keep]: () => Buffer.alloc(0) };
  const accept = (channel: Channel) => new Rpc(channel, { clock: one.clock, handlers });
  one.copies.network.host('hub2').listen(shadowEndpoint('hub2'), accept);
  await one.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), '250');
  await one.stop();
});

test('shadow: the queue of the other hub is full: it says so, and its own mail is taken as ever', async () => {
  const [one, other] = await twoHubs();
  await other.stop();
  other.limits = { ...other.limits, maxQueuedMessages: 1 };
  await other.start();
  await one.clock.advance(shadowLimits.reconnectMaxMs);
  assert.equal(await sendWithin(WAIT_MS, one, 'first'), '250');
  assert.equal(await sendWithin(WAIT_MS, one, 'second'), 'no reply yet');
  assert.equal(await sendWithin(WAIT_MS, other, 'its own'), '250');
  assert.deepEqual(queued(other), [1, 1]);
  one.copies.activate('node1', one.store);
  await one.calm();
  assert.deepEqual(one.bodies().toSorted(), ['first', 'its own', 'second']);
  await one.stop();
  await other.stop();
});

test('shadow: a copy takes mail: no other hub hears of it', async () => {
  const [one, other] = await twoHubs();
  one.copies.activate('node1', one.store);
  await one.calm();
  const steps = other.disk.steps;
  assert.equal(await one.send('first'), '250');
  await one.clock.advance(10 * heartbeatMs);
  assert.deepEqual(
    [one.bodies(ANNA), other.disk.steps - steps, one.log.generation],
    [['first'], 0, one.log.generation],
  );
  await one.stop();
  await other.stop();
});

const LARGE = '0123456789abc'.repeat(deliveryClientLimits.largeMessageBytes / 12);

/** Each piece and each turn of a large message needs a moment. */
async function advanceUntil(hub: HubStory, isSo: () => boolean): Promise<void> {
  for (let round = 0; !isSo(); round++) {
    assert.ok(round < 2_000, 'it does not come to that');
    await hub.clock.advance(10);
  }
}

async function hubsWithPieces(): Promise<[one: HubStory, other: HubStory]> {
  const hubs = await twoHubs();
  return hubs;
}

test('shadow: a large message goes to the other hub and from there to a copy: no frame is longer than a piece', async (t) => {
  const [one, other] = await hubsWithPieces();
  const channel: Channel = await one.copies.network.host('nobody').connect(shadowEndpoint('hub2'), 1);
  const sent = t.mock.method(Object.getPrototypeOf(channel) as Channel, 'send');
  const sending = one.send(LARGE);
  await advanceUntil(one, () => queued(other)[1] === 1);
  assert.equal(await sending, '250');
  const longest = (): number => Math.max(...sent.mock.calls.map((call) => frameLength(call.arguments[0])));
  assert.ok(longest() < other.limits.pieceBytes + 100, `${longest()} bytes`);
  loseDisk(one);
  one.copies.activate('node1', one.store);
  await advanceUntil(one, () => one.bodies().length === 1);
  assert.ok(one.bodies()[0] === LARGE);
  assert.ok(longest() < LARGE.length / 4, `${longest()} bytes`);
  await other.stop();
});

test('shadow: the hub is lost after each piece of a large message: the other one has it whole or not at all', async () => {
  for (let pieces = 1, isWhole = false; !isWhole; pieces += 1) {
    const [one, other] = await hubsWithPieces();
    let records = 0;
    other.log.onAppended((item) => {
      if (item.type === 'record' && ++records === pieces) queueMicrotask(() => loseDisk(one));
    });
    void one.send(LARGE);
    await advanceUntil(one, () => records >= pieces);
    await one.calm();
    isWhole = queued(other)[1] === 1;
    one.copies.activate('node1', one.store);
    await one.clock.advance(takeoverAfterMs + 2 * heartbeatMs);
    await advanceUntil(one, () => queued(other).every((count) => count === 0));
    assert.deepEqual(
      one.bodies().map((body) => body === LARGE),
      isWhole ? [true] : [],
      `after ${pieces}`,
    );
    await other.stop();
  }
});
