import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import type { Channel } from '../../base/wire/network.ts';
import { replicationLimits } from '../limits.ts';
import { emptyHello } from '../testing/empty-hello.ts';
import { EarlyFollowers } from './early-followers.ts';

/** A copy asks `early` for the log: why it was sent away, when it was. */
async function ask(early: EarlyFollowers, isActivating: boolean): Promise<{ sentAway: string | undefined }> {
  const network = new MemoryNetwork();
  const accepted: Channel[] = [];
  network.host('node2').listen('node2/copy/g', (channel) => accepted.push(channel));
  const channel = await network.host('node1').connect('node2/copy/g', 1_000);
  const seen: { sentAway: string | undefined } = { sentAway: undefined };
  channel.onClose((reason) => {
    seen.sentAway = reason;
  });
  for (const each of accepted) early.accept(each, emptyHello(3), isActivating);
  await settle();
  return seen;
}

test('early followers: this copy is about to lead: they are kept, and have its log as soon as it leads', async () => {
  const early = new EarlyFollowers(() => new ManualClock());
  const asked = await ask(early, true);
  const subscribed: Channel[] = [];
  early.passOn((channel) => subscribed.push(channel));
  early.passOn((channel) => subscribed.push(channel));
  early.closeAll();
  await settle();
  assert.deepEqual([asked.sentAway, subscribed.length], [undefined, 1]);
});

test('early followers: this copy does not come to lead, or not soon: they ask another one', async () => {
  const clock = new ManualClock();
  const early = new EarlyFollowers(() => clock);
  const asked = [await ask(early, false), await ask(early, true), await ask(early, true)];
  assert.deepEqual(
    asked.map(({ sentAway }) => sentAway !== undefined),
    [true, false, false],
  );
  await clock.advance(replicationLimits.earlyFollowerMs);
  await settle();
  assert(asked.every(({ sentAway }) => sentAway !== undefined));
  const last = await ask(early, true);
  early.closeAll();
  await settle();
  assert(last.sentAway !== undefined);
});
