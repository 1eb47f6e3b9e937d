import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle } from '../../base/testing/manual-clock.ts';
import { HOUR_MS } from '../../base/units.ts';
import { deliveryClientLimits, redeliveryLimits } from '../limits.ts';
import { ANNA, BERND, HubStory } from '../testing/hub-story.ts';
import type { CommitMode } from './queue.ts';

const CY = 'cy@example.com';
const STRANGER = 'dora@outside.test';
const GONE = 'gone@example.com';
const RETRY_MS = redeliveryLimits.parkedRetryMs + redeliveryLimits.parkedLookMs;
const CONNECTOR = {
  name: 'out',
  addressSpaces: ['*'],
  smartHosts: [],
  user: null,
  password: null,
  fqdn: null,
  requiresTls: false,
  isEnabled: true,
};

async function begun(mode: CommitMode = 'sync'): Promise<HubStory> {
  const story = await new HubStory(mode).start();
  story.store.add(CY, null);
  story.copies.activate('node1', story.store);
  await settle();
  return story;
}

async function sendFrom(sender: string, story: HubStory, recipients: readonly string[]): Promise<string> {
  const accepted = story.accept('meeting', recipients, true, sender);
  await story.clock.advance(1);
  return story.codes(await accepted);
}

/** With an attempt every 15 minutes, as in real time: a new epoch makes the queue try everything. */
async function passHours(story: HubStory, hours: number): Promise<void> {
  for (let quarter = 0; quarter < 4 * hours; quarter++) {
    story.clock.jumpWall(HOUR_MS / 4);
    story.copies.activate('node1', story.store);
    await story.calm();
  }
}

/** What each report says has happened, in their order. */
function reportsIn(texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) => {
    const [, recipient, action] = /Final-Recipient: rfc822; (\S+)\r\nAction: (\S+)\r\n/.exec(text) ?? [];
    return action === undefined ? [] : [`${action} ${recipient}`];
  });
}

for (const mode of ['sync', 'async'] as const) {
  test(`owed mail: a mailbox stays full (${mode}): its sender hears so after 4 hours, and after 2 days that it has failed; then nothing is owed`, async () => {
    const story = await begun(mode);
    story.store.limit(BERND, { messages: 0 });
    assert.equal(await sendFrom(CY, story, [ANNA, BERND]), '250 250');
    const reports = () => reportsIn(story.store.messagesOf(CY));
    await passHours(story, 3);
    assert.deepEqual(reports(), []);
    await passHours(story, 7);
    assert.deepEqual(reports(), [`delayed ${BERND}`]);
    assert.match(story.store.messagesOf(CY)[0] ?? '', /\r\nDiagnostic-Code: smtp; 452 4\.2\.2 The mailbox is full\r\n/);
    await passHours(story, 37);
    assert.deepEqual([reports().length, story.queue.status.queuedMessages], [1, 1]);
    await passHours(story, 2);
    assert.deepEqual(reports(), [`delayed ${BERND}`, `failed ${BERND}`]);
    assert.equal(story.queue.status.queuedMessages, 0);
    story.store.limit(BERND, {});
    await story.stop();
    await story.start();
    await passHours(story, 2);
    assert.deepEqual([story.bodies(), story.bodies(BERND), reports().length], [['meeting'], [], 2]);
    await story.stop();
  });
}

test('owed mail: the storage takes a message for nobody: its sender hears after 2 days that it has failed', async () => {
  const story = await new HubStory().start();
  story.store.add(CY, null);
  const accepted = story.accept('strange', [ANNA, BERND], true, CY);
  await story.clock.advance(deliveryClientLimits.waitForActiveMs);
  assert.equal(story.codes(await accepted), '250 250');
  story.store.isUnfit = (bytes) => bytes.toString().startsWith('Subject: story');
  await passHours(story, 49);
  const reports = reportsIn(story.store.messagesOf(CY));
  assert.deepEqual(reports, [`delayed ${ANNA}`, `failed ${ANNA}`]);
  assert.equal(story.queue.status.queuedMessages, 0);
  await story.stop();
});

test('owed mail: the clock jumps ahead by a month: nothing is returned before it was tried often enough', async () => {
  const story = await begun();
  story.store.limit(BERND, { messages: 0 });
  assert.equal(await sendFrom(CY, story, [ANNA, BERND]), '250 250');
  story.clock.jumpWall(30 * 24 * HOUR_MS);
  await passHours(story, 1);
  assert.deepEqual(reportsIn(story.store.messagesOf(CY)), []);
  await passHours(story, 45);
  assert.deepEqual(reportsIn(story.store.messagesOf(CY)), [`delayed ${BERND}`]);
  story.store.limit(BERND, {});
  await passHours(story, 1);
  assert.deepEqual(story.bodies(BERND), ['meeting']);
  await story.stop();
});

test('owed mail: the mailbox is gone: its sender hears it at once, whoever he is; where no mail leaves it is kept until some does', async () => {
  const story = await begun();
  for (const sender of [CY, STRANGER]) assert.equal(await sendFrom(sender, story, [ANNA, GONE]), '250 250');
  await story.clock.advance(RETRY_MS);
  assert.deepEqual(reportsIn(story.store.messagesOf(CY)), [`failed ${GONE}`]);
  assert.equal(story.queue.status.queuedMessages, 1);
  const { outbox } = story.store;
  await outbox.settings.set('connector/out', Buffer.from(JSON.stringify(CONNECTOR)));
  await passHours(story, 1);
  const [id = 0, ...others] = outbox.idsBehind(0, 10);
  const { sender, recipients } = outbox.message(id) ?? {};
  assert.deepEqual([others, sender, recipients?.map(({ address }) => address)], [[], '', [STRANGER]]);
  const text = outbox.contents(id)?.read(0, 10_000).toString() ?? '';
  assert.match(text, /^From: Mail Delivery System <postmaster@example\.com>\r\nTo: <dora@outside\.test>\r\n/);
  assert.deepEqual([reportsIn([text]), story.queue.status.queuedMessages], [[`failed ${GONE}`], 0]);
  await story.stop();
});

test('owed mail: a mailbox behind another name: its sender reads the name that he knows', async () => {
  const story = await begun();
  story.names = new Map([[GONE, 'sales@example.com']]);
  assert.equal(await sendFrom(CY, story, [ANNA, GONE]), '250 250');
  await story.clock.advance(RETRY_MS);
  const [text = ''] = story.store.messagesOf(CY);
  assert.deepEqual(reportsIn([text]), ['failed sales@example.com']);
  assert.ok(!text.includes(GONE));
  await story.stop();
});

test('owed mail: mail from nobody: nobody is told, and it is not kept for ever', async () => {
  const story = await begun();
  assert.equal(await sendFrom('', story, [ANNA, GONE]), '250 250');
  await story.clock.advance(RETRY_MS);
  assert.deepEqual([story.queue.status.queuedMessages, story.store.outbox.lastId], [0, 0]);
  await story.stop();
});

test('owed mail: its sender has no room for the report: he hears it when he has; the hub crashes meanwhile: once', async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const story = await begun();
    story.store.limit(CY, { messages: 0 });
    assert.equal(await sendFrom(CY, story, [ANNA, GONE]), '250 250');
    await passHours(story, 2);
    assert.equal(story.queue.status.queuedMessages, 1);
    story.store.limit(CY, {});
    if (seed % 2 === 0) await passHours(story, 1);
    story.crash(seed);
    await story.start();
    await passHours(story, 2);
    assert.deepEqual(reportsIn(story.store.messagesOf(CY)), [`failed ${GONE}`], `seed ${seed}`);
    assert.equal(story.queue.status.queuedMessages, 0);
    await story.stop();
  }
});

test('owed mail: spam that a full mailbox never takes: it is given up, and nobody gets a report', async () => {
  const story = await begun();
  story.store.limit(BERND, { messages: 0 });
  story.spam = 'Yes, score=9.0';
  assert.equal(await sendFrom(CY, story, [ANNA, BERND]), '250 250');
  await passHours(story, 50);
  assert.deepEqual([story.store.messagesOf(CY), story.queue.status.queuedMessages], [[], 0]);
});
