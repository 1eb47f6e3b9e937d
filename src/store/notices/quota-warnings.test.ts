import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runJob, unpaced } from '../../base/testing/run-job.ts';
import { DAY_MS } from '../../base/units.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { QUOTA_SCAN } from '../limits.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import { ANNA, BO, idOf, mailOf, outboxOf, rulesWorld, takenOver } from '../testing/rules-world.ts';
import { makeMailbox, type World } from '../testing/store-world.ts';

const [NEARLY, FULL] = ['INBOX: Your mailbox is nearly full', 'INBOX: Your mailbox is full'];
const WEEK_MS = 7 * DAY_MS;

async function add(world: World, sizeBytes: number, address = ANNA): Promise<void> {
  const bytes = Buffer.from('Subject: mail\r\n\r\n'.padEnd(sizeBytes, 'x'));
  const message = { bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs: 0 };
  await world.store.append(world.store.folderByName(idOf(world, address), 'INBOX')?.id ?? 0, [message]);
}

/** Returns all of Anna's warnings. */
async function scan(world: World, afterMs = QUOTA_SCAN.pauseMs): Promise<readonly string[]> {
  world.clock.nowMs += afterMs;
  await runJob(
    world.store.quotaWarnings.job(() => WEEK_MS),
    world.clock.nowMs,
  );
  return mailOf(world, ANNA).filter((line) => line !== 'INBOX: mail');
}

test('quota warnings: a mailbox fills up: one for each level and period, and none on top of the last', async () => {
  const world = await rulesWorld({});
  await world.store.settings.setLimits(ALL_MAILBOXES, { storageBytes: 100_000 });
  await add(world, 89_000);
  assert.deepEqual(await scan(world), []);
  await add(world, 1_000);
  assert.deepEqual(await scan(world), [NEARLY]);
  await add(world, 100);
  assert.deepEqual(await scan(world, 6 * DAY_MS), [NEARLY]);
  assert.deepEqual(await scan(world, DAY_MS), [NEARLY, NEARLY]);
  await add(world, 99_000 - world.store.settings.usedBytes(idOf(world, ANNA)));
  assert.deepEqual(await scan(world), [NEARLY, NEARLY, FULL]);
  assert.deepEqual(await scan(world, 2 * WEEK_MS), [NEARLY, NEARLY, FULL]);
});

test('quota warnings: over the quota, with rules and a failover after any record: exactly one, in the inbox', async () => {
  const world = await rulesWorld({ [ANNA]: 'redirect "x@far.test"; discard;' });
  await add(world, 100);
  await world.store.settings.setLimits(ALL_MAILBOXES, { storageBytes: 0, messages: 1 });
  const before = world.journal.records.length;
  await runJob(world.store.quotaWarnings.job(() => undefined));
  assert.equal(world.journal.records.length, before, 'they are off');
  assert.deepEqual([await scan(world), mailOf(world, BO), outboxOf(world)], [[FULL], [], []]);
  for (let kept = before; kept <= world.journal.records.length; kept++) {
    const next = takenOver(world, kept);
    assert.deepEqual([await scan(next), await scan(next, DAY_MS)], [[FULL], [FULL]]);
  }
});

test('quota warnings: many mailboxes above a warning quota: each step is bounded, and all are reached', async () => {
  const world = await rulesWorld({});
  const all = Array.from({ length: 2 * QUOTA_SCAN.mailboxesPerStep }, (_, index) => `user${index}@example.test`);
  for (const address of all) await makeMailbox(world.store, address);
  for (const address of all) await add(world, 1_024, address);
  await world.store.settings.setLimits(ALL_MAILBOXES, { warningBytes: 1_024 });
  const isWarned = (address: string) => mailOf(world, address).includes('INBOX: Your mailbox is larger than 1 KB');
  const job = world.store.quotaWarnings.job(() => WEEK_MS);
  await job.run(unpaced);
  assert.ok(all.filter(isWarned).length <= QUOTA_SCAN.mailboxesPerStep);
  await runJob(job);
  assert.ok(all.every(isWarned));
});
