import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../random.ts';
import { MemoryNetwork } from '../testing/memory-network.ts';
import { sampled } from '../testing/sample.ts';
import { Lanes, laneLimits } from './lanes.ts';
import { type Channel, type Frame, frameParts } from './network.ts';

interface Ends {
  readonly network: MemoryNetwork;
  readonly near: Lanes;
  readonly carrier: Channel;
  readonly accepted: Channel[];
}

async function ends(): Promise<Ends> {
  const network = new MemoryNetwork();
  const accepted: Channel[] = [];
  network.host('b').listen('b/x', (carrier) => void new Lanes({ carrier, accept: (lane) => accepted.push(lane) }));
  const carrier = await network.host('a').connect('b/x', 1_000);
  return { network, near: new Lanes({ carrier }), carrier, accepted };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Frames that say where they stand, and what came of them on the other side. */
function count(from: Channel, to: Channel) {
  const story = { sent: 0, seen: 0, closed: undefined as string | undefined, from, to };
  to.onFrame((frame) => {
    assert.equal(frame.readUInt32LE(), story.seen);
    story.seen += 1;
  });
  to.onClose((reason) => {
    story.closed = reason;
  });
  return story;
}

test('lanes: frames of all sizes, pauses and closes in any order: each lane has its own, whole and in order', async () => {
  for (let seed = 1; seed <= sampled(40); seed++) {
    const random = new SeededRandom(seed);
    const { near, accepted } = await ends();
    const lanes = Array.from({ length: 8 }, () => near.open());
    await settled();
    assert.equal(accepted.length, lanes.length);
    const stories = lanes.flatMap((lane, index) => {
      const other = accepted[index] ?? assert.fail();
      return [count(lane, other), count(other, lane)];
    });
    for (let step = 0; step < 400; step++) {
      const story = stories[random.below(stories.length)] ?? assert.fail();
      const choice = random.below(20);
      if (choice === 0) story.to.pause?.();
      else if (choice < 4) story.to.resume?.();
      else if (choice === 4) await settled();
      else {
        const frame = Buffer.alloc(4 + random.below(choice < 8 ? 200_000 : 100));
        frame.writeUInt32LE(story.sent);
        story.from.send([frame.subarray(0, 3), frame.subarray(3)]);
        story.sent += 1;
      }
    }
    const [closing, ...others] = stories.filter((_, index) => index % 2 === 0);
    closing?.from.close('enough');
    for (const { to } of stories) to.resume?.();
    for (let turn = 0; turn < 50; turn++) await settled();
    assert.equal(closing?.seen, closing?.sent, `seed ${seed}`);
    assert.equal(closing?.closed, 'enough');
    for (const { seen, sent, closed } of others) assert.deepEqual([seen, closed], [sent, undefined], `seed ${seed}`);
    assert.equal(near.size, lanes.length - 1);
  }
});

test('lanes: a receiver who takes nothing: his sender waits, and the others go on', async () => {
  const { near, accepted } = await ends();
  const [slow, quick] = [near.open(), near.open()];
  await settled();
  accepted[0]?.pause?.();
  const frame = Buffer.alloc(50_000);
  for (let index = 0; index < 100; index++) slow.send(frame);
  await settled();
  assert.ok(slow.unsentBytes > 5_000_000 - laneLimits.windowBytes - frame.length);
  let isDrained = false;
  void slow.drained().then(() => (isDrained = true));
  const heard = new Promise((resolve) => accepted[1]?.onFrame(resolve));
  quick.send(Buffer.from('now'));
  await heard;
  assert.equal(isDrained, false);
  accepted[0]?.resume?.();
  for (let turn = 0; turn < 50; turn++) await settled();
  assert.equal(slow.unsentBytes, 0);
  assert.equal(isDrained, true);
});

test('lanes: a carrier that lends its frames: it gets each one back whole, also those of lanes that close in the middle', async () => {
  const { near, accepted, carrier } = await ends();
  let out = 0;
  const lanes = [near.open(), near.open(), near.open()];
  // A carrier can free only a whole frame, with the head that a lane has put before it.
  const giveBack = ({ length }: Uint8Array): void => {
    if (length > 30_000) out -= 1;
  };
  Object.assign(carrier, { giveBack });
  for (const lane of lanes) lane.onFrame((frame) => lane.giveBack?.(frame));
  lanes[1]?.pause?.();
  await settled();
  for (let round = 0; round < 6; round++) {
    for (const lane of accepted) lane.send(Buffer.alloc(30_000));
    out += accepted.length;
  }
  lanes[2]?.close('enough');
  for (let turn = 0; turn < 50; turn++) await settled();
  lanes[1]?.close('enough');
  for (let turn = 0; turn < 50; turn++) await settled();
  assert.equal(out, 0);
});

test('lanes: the carrier ends: every lane does, on both sides, and one that is opened after it too', async () => {
  const { near, accepted, carrier } = await ends();
  const lanes = [near.open(), near.open()];
  await settled();
  const closed = [...lanes, ...accepted].map((lane) => new Promise((resolve) => lane.onClose(resolve)));
  carrier.close('cut');
  await Promise.all(closed);
  await new Promise((resolve) => near.open().onClose(resolve));
  assert.equal(near.size, 0);
});

test('lanes: forty lanes have much to send: a short frame of a quiet one passes all that stands in line', () => {
  const sent: Frame[] = [];
  const full = { unsentBytes: laneLimits.carrierBytes, drained: () => new Promise(() => undefined) };
  const carrier = {
    ...full,
    send: (frame: Frame) => sent.push(frame),
    onFrame: () => undefined,
    onClose: () => undefined,
  };
  const lanes = new Lanes({ carrier: carrier as unknown as Channel });
  const [quiet, ...busy] = Array.from({ length: 41 }, () => lanes.open());
  sent.length = 0;
  for (const lane of busy) for (const length of [60_000, 10]) lane.send(Buffer.alloc(length));
  quiet?.send(Buffer.from('a NOOP'));
  assert.deepEqual(
    sent.map((frame) => String(frameParts(frame).at(-1))),
    ['a NOOP'],
  );
});

/** A carrier whose system takes everything at once, as the buffers of a socket do. */
function openCarrier() {
  const story = { dataBytes: 0, hear: (_frame: Buffer): void => undefined };
  const carrier = {
    unsentBytes: 0,
    send: (frame: Frame) => {
      story.dataBytes += frameParts(frame)[1]?.length ?? 0;
    },
    onFrame: (handler: (frame: Buffer) => void) => {
      story.hear = handler;
    },
    onClose: () => undefined,
  };
  const lanes = new Lanes({ carrier: carrier as unknown as Channel });
  const sendMuch = (): void => {
    for (let lane = 0; lane < 40; lane++) lanes.open().send(Buffer.alloc(60_000));
  };
  const giveReceipt = (bytes: number): void => {
    const receipt = Buffer.from([4, 0, 0, 0, 0, 0, 0, 0, 0]);
    receipt.writeUInt32LE(bytes, 5);
    story.hear(receipt);
  };
  return { story, lanes, sendMuch, giveReceipt };
}

test('lanes: forty lanes have much to send: a short frame finds little of it in the buffers of the system', () => {
  const { story, lanes, sendMuch, giveReceipt } = openCarrier();
  const mostBytes = laneLimits.carrierWindows * laneLimits.windowBytes + 60_000;
  giveReceipt(0);
  sendMuch();
  const first = story.dataBytes;
  assert.ok(first > 0 && first <= mostBytes, `${first} bytes`);
  lanes.open().send(Buffer.from('a NOOP'));
  assert.equal(story.dataBytes, first + 'a NOOP'.length);
  giveReceipt(story.dataBytes);
  assert.equal(story.dataBytes, 2 * first + 'a NOOP'.length);
});
