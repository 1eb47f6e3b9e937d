import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { settle } from '../../base/testing/manual-clock.ts';
import { DAY_MS } from '../../base/units.ts';
import { deliveryClientLimits, redeliveryLimits } from '../limits.ts';
import { ANNA, BERND, HubStory } from '../testing/hub-story.ts';
import type { CommitMode } from './queue.ts';

const WAIT_MS = deliveryClientLimits.waitForActiveMs;
const RETRY_MS = redeliveryLimits.parkedRetryMs + redeliveryLimits.parkedLookMs;

/** The reply to a message that comes by SMTP, for Anna, who has room, and Bernd. */
async function sendToBoth(story: HubStory, text: string): Promise<string> {
  const accepted = story.accept(text, [ANNA, BERND], true);
  await story.clock.advance(1);
  return story.codes(await accepted);
}

/** Days, as the wall clock tells them. A new epoch ends them: then the queue tries everything again, without a wait. */
async function passDays(story: HubStory, days: number): Promise<void> {
  story.clock.jumpWall(days * DAY_MS);
  story.copies.activate('node1', story.store);
  await story.calm();
}

async function begun(mode: CommitMode): Promise<HubStory> {
  const story = await new HubStory(mode).start();
  story.copies.activate('node1', story.store);
  await settle();
  return story;
}

for (const mode of ['sync', 'sync-strict', 'async'] as const) {
  test(`owed mail: one of two mailboxes is full (${mode}): the sender hears 250, the other has it once, the full one gets it when there is room`, async () => {
    const story = await begun(mode);
    story.store.limit(BERND, { messages: 0 });
    assert.equal(await sendToBoth(story, 'meeting'), '250 250');
    assert.deepEqual([story.bodies(), story.bodies(BERND)], [['meeting'], []]);
    for (let week = 0; week < 3; week++) await passDays(story, 7);
    assert.deepEqual([story.bodies(), story.bodies(BERND)], [['meeting'], []]);
    assert.equal(story.queue.status.parkedMessages, 1);
    story.store.limit(BERND, {});
    await passDays(story, 1);
    assert.deepEqual([story.bodies(), story.bodies(BERND)], [['meeting'], ['meeting']]);
    assert.equal(story.queue.status.queuedMessages, 0);
    await story.stop();
  });
}

test('owed mail: a mailbox that stays full: it is asked less and less often, and gets the message when it has room', async () => {
  const story = await begun('sync');
  story.store.limit(BERND, { messages: 0 });
  assert.equal(await sendToBoth(story, 'meeting'), '250 250');
  for (const attempts of [2, 2, 3]) {
    await story.clock.advance(RETRY_MS);
    assert.equal(story.store.attempts, attempts);
  }
  story.store.limit(BERND, {});
  await story.clock.advance(4 * RETRY_MS);
  assert.deepEqual(story.bodies(BERND), ['meeting']);
  await story.stop();
});

test('owed mail: the mailbox has room again between two attempts: everything that it is owed comes at once, in its order', async () => {
  const story = await begun('sync');
  story.store.limit(BERND, { messages: 0 });
  const texts = ['one', 'two', 'three'];
  for (const text of texts) assert.equal(await sendToBoth(story, text), '250 250');
  await story.clock.advance(8 * redeliveryLimits.parkedRetryMs);
  story.store.limit(BERND, {});
  await story.clock.advance(redeliveryLimits.parkedLookMs);
  assert.deepEqual(story.bodies(BERND), texts);
  await story.stop();
});

test('owed mail: the copy says that there is room, and refuses the message all the same: it is not sent all the time', async () => {
  const story = await begun('sync');
  story.store.limit(BERND, { messages: 0 });
  assert.equal(await sendToBoth(story, 'meeting'), '250 250');
  story.store.limit(BERND, {});
  const refused = [{ recipient: BERND, outcome: 'refused', code: 'MailboxFull', message: 'Cannot deliver' }] as const;
  const deliver = mock.method(story.store, 'deliver', async () => refused);
  await story.clock.advance(10 * redeliveryLimits.parkedRetryMs);
  const attempts = deliver.mock.callCount();
  assert.ok(attempts >= 5 && attempts <= 15, `${attempts} attempts`);
  await story.stop();
});

test('owed mail: nobody has room: the sender hears it, and nothing is kept', async () => {
  const story = await begun('sync');
  for (const address of [ANNA, BERND]) story.store.limit(address, { messages: 0 });
  assert.equal(await sendToBoth(story, 'meeting'), '452 452');
  assert.equal(story.queue.status.queuedMessages, 0);
  await story.stop();
});

test('owed mail: by LMTP each recipient has a reply of its own: nothing is owed', async () => {
  const story = await begun('sync');
  story.store.limit(BERND, { messages: 0 });
  assert.equal(await story.send('meeting', [ANNA, BERND]), '250 452');
  assert.equal(story.queue.status.queuedMessages, 0);
  await story.stop();
});

test('owed mail: the message waited for a copy, and one mailbox is full by then: the other gets it once, for ever', async () => {
  const story = await new HubStory().start();
  story.store.limit(BERND, { messages: 0 });
  const accepted = story.accept('queued', [ANNA, BERND], true);
  await story.clock.advance(WAIT_MS);
  assert.equal(story.codes(await accepted), '250 250');
  story.copies.activate('node1', story.store);
  await story.calm();
  for (let day = 0; day < 30; day++) {
    await passDays(story, 1);
    await story.send(`day ${day}`);
  }
  assert.deepEqual([story.bodies().filter((body) => body === 'queued'), story.bodies(BERND)], [['queued'], []]);
  await story.stop();
});

test('owed mail: the hub restarts, and crashes: what is owed comes once, and to those who are owed it', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const story = await begun('sync');
    story.store.limit(BERND, { messages: 0 });
    assert.equal(await sendToBoth(story, 'meeting'), '250 250');
    await passDays(story, seed);
    if (seed % 2 === 0) story.crash(seed);
    else await story.stop();
    await story.start();
    assert.equal(story.queue.status.queuedMessages, 1);
    story.store.limit(BERND, {});
    await passDays(story, 1);
    assert.deepEqual([story.bodies(), story.bodies(BERND)], [['meeting'], ['meeting']], `seed ${seed}`);
    await story.stop();
    await story.start();
    await passDays(story, 1);
    assert.deepEqual(story.bodies(BERND), ['meeting']);
    await story.stop();
  }
});

test('owed mail: async mode, delivered after weeks, then the hub restarts and a takeover loses nothing: nobody gets it twice', async () => {
  const story = await begun('async');
  story.store.limit(BERND, { messages: 0 });
  assert.equal(await sendToBoth(story, 'meeting'), '250 250');
  await passDays(story, 20);
  story.store.limit(BERND, {});
  await passDays(story, 1);
  assert.equal((await sendToBoth(story, 'newer')).slice(0, 3), '250');
  await story.stop();
  await story.start();
  assert.equal(story.queue.status.dumpsterMessages, 2);
  story.copies.activate('node2', story.store, true);
  await story.calm();
  assert.deepEqual(story.bodies(), ['meeting', 'newer']);
  assert.deepEqual(story.bodies(BERND), ['meeting', 'newer']);
  await story.stop();
});

test('owed mail: async mode and a takeover that loses it: it comes back to everyone who had it, and the rest is still owed', async () => {
  const story = await begun('async');
  story.store.limit(BERND, { messages: 0 });
  assert.equal(await sendToBoth(story, 'meeting'), '250 250');
  story.store.forgetDeliveries();
  story.copies.activate('node2', story.store, true);
  await story.calm();
  assert.deepEqual([story.bodies(), story.bodies(BERND)], [['meeting'], []]);
  story.store.limit(BERND, {});
  await story.clock.advance(2 * RETRY_MS);
  assert.deepEqual([story.bodies(), story.bodies(BERND)], [['meeting'], ['meeting']]);
  await story.stop();
});

test('owed mail: the disk of the hub is full: no answer, and the retry brings the message to nobody twice', async () => {
  const story = await begun('sync');
  story.store.limit(BERND, { messages: 0 });
  const { freeBytes } = story.disk;
  story.disk.freeBytes = 0;
  const text = (number: number) => `${number} ${'x'.repeat(30_000)}`;
  let sent = 0;
  while (sent < 100 && (await sendToBoth(story, text(sent))) !== 'no-answer') sent += 1;
  story.disk.freeBytes = freeBytes;
  assert.equal(await sendToBoth(story, text(sent)), 'no-answer', 'the log looks for room when it is asked');
  await story.clock.advance(1_000);
  assert.equal(await sendToBoth(story, text(sent)), '250 250');
  assert.deepEqual(
    story.bodies(),
    Array.from({ length: sent + 1 }, (_, number) => text(number)),
  );
  await story.stop();
});

test('owed mail: the hub could not answer, and refuses the full mailbox at the next RCPT: the other has the message once, and the full one once it has room', async () => {
  const story = await begun('sync');
  story.store.limit(BERND, { messages: 0 });
  const { freeBytes } = story.disk;
  story.disk.freeBytes = 0;
  const text = (number: number) => `${number} ${'x'.repeat(30_000)}`;
  let sent = 0;
  while (sent < 100 && (await sendToBoth(story, text(sent))) !== 'no-answer') sent += 1;
  story.disk.freeBytes = freeBytes;
  for (const recipients of [[ANNA], [BERND]]) {
    if (recipients.includes(BERND)) story.store.limit(BERND, {});
    assert.equal(await story.send(text(sent), recipients), '250');
  }
  for (const address of [ANNA, BERND])
    assert.equal(story.bodies(address).filter((body) => body === text(sent)).length, 1, address);
  await story.stop();
});
