/**
 * A copy whose disk is gone: reseeded from the active one while that serves, and then alone with everything. Killing
 * the old active node afterwards leaves nothing else to read from.
 */
import assert from 'node:assert/strict';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { AdminClient, findCluster } from '../../src/tools/shell/admin-client.ts';
import { type Demo, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { makeMessage } from '../support/make-message.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const SEED = 1;
/** Enough for the copy to be more than its first log file. */
const MESSAGES_BEFORE = 300;
/** A seed fetches several MiB at once. With these, however little the load brings, ten seconds are left at the kill. */
const LARGE = { messages: 20, sizeBytes: 1_000_000 };
const SLOW_BYTES_PER_SECOND = 1_000_000;
const KILLED_AT_PERCENT = 25;

async function deliverLarge(demo: Demo): Promise<void> {
  const { address, ports, users } = demo.description;
  const client = new SmtpClient({ address, port: ports.lmtp, protocol: 'lmtp' });
  const [recipient, random] = [users[0]?.address ?? '', new SeededRandom(SEED)];
  for (let number = 0; number < LARGE.messages; number++) {
    const message = makeMessage(`large.${number}`, recipient, random, LARGE.sizeBytes);
    const outcomes = await client.send({ sender: 'sender@example.org', recipients: [recipient] }, message);
    assert.deepEqual(outcomes, ['acknowledged']);
  }
  client.close();
}

/** Suspends the copy on `host` and takes all its files away; returns its folder. */
async function withoutFiles(demo: Demo, host: string): Promise<string> {
  await demo.cmdlet('Suspend-StorageGroupCopy', { Identity: STORAGE_GROUP, SuspendComment: 'its disk is replaced' });
  await demo.waitForStatus('Suspended');
  await demo.stopHost(host);
  const copy = join(demo.hostFolder(host), 'copies', 'First Storage Group');
  for (const name of readdirSync(copy)) rmSync(join(copy, name), { recursive: true });
  await demo.startHost(host);
  await demo.waitForStatus('Suspended');
  return copy;
}

test('seed: the files of the passive copy are destroyed: a seed makes it whole', async (t) => {
  const demo = await sharedDemo(t, 'default');
  const active = await demo.waitUntilHealthy();
  const passive = otherNode(active);
  const load = new Load(demo, SEED);
  t.after(() => load.end());
  load.start();
  await waitFor('mail has come in', () =>
    Promise.resolve(load.history.messages.length >= MESSAGES_BEFORE ? true : undefined),
  );

  const copy = await withoutFiles(demo, passive);

  await demo.cmdlet('Update-StorageGroupCopy', { Identity: STORAGE_GROUP, DeleteExistingFiles: true });
  await demo.waitUntilHealthy();
  assert.equal(await demo.activeNode(), active, 'the active node served all the time');
  assert.ok(readdirSync(join(copy, 'packs')).length > 0, 'the bodies are there again');

  await demo.kill(active);
  assert.equal(await demo.waitForActive(), passive, 'the seeded copy took over');
  const verdict = await load.assertNothingLost();
  assert.ok(verdict.acknowledged >= MESSAGES_BEFORE);
  console.log(`# ${verdict.acknowledged} acknowledged messages are on the seeded copy`);
});

test('seed: its target is killed in the middle, under load: ordered again over the other network it goes on from there', async (t) => {
  const demo = await sharedDemo(t, 'default');
  const active = await demo.waitUntilHealthy();
  const passive = otherNode(active);
  const load = new Load(demo, SEED);
  t.after(() => load.end());
  load.start();
  await waitFor('mail has come in', () =>
    Promise.resolve(load.history.messages.length >= MESSAGES_BEFORE ? true : undefined),
  );
  await deliverLarge(demo);
  const order = { Identity: STORAGE_GROUP, DeleteExistingFiles: true };
  const copy = await withoutFiles(demo, passive);
  const interrupted = demo.cmdlet('Update-StorageGroupCopy', { ...order, MaxBytesPerSecond: SLOW_BYTES_PER_SECOND });
  const ended = assert.rejects(interrupted, 'the seed has ended before its target was killed');
  await waitFor('the seed is under way', async () => {
    const percent = (await demo.copyStatus())['SeedingPercent'];
    return typeof percent === 'number' && percent >= KILLED_AT_PERCENT ? true : undefined;
  });
  await demo.kill(passive);
  await ended;
  const gathered = statSync(join(copy, 'seeding', 'database.sqlite')).size;
  assert.ok(gathered > 0, 'what came is kept');
  await demo.startHost(passive);
  await demo.waitForStatus('Suspended');
  await waitFor('the nodes hear each other everywhere', async () => {
    const networks = await demo.cmdlet('Get-ClusterNetwork');
    return networks.every((network) => network['State'] === 'Up') ? true : undefined;
  });

  const lines: string[] = [];
  const client = new AdminClient(findCluster(demo.folder), (line) => lines.push(line));
  const overPublic = { ...order, DataHostNames: [`${passive}/Public`] };
  await client.run({ command: 'Update-StorageGroupCopy', parameters: overPublic });
  await demo.waitUntilHealthy();
  const [, total] = /% of ([\d.]+) MiB/.exec(lines.join('\n')) ?? [];
  const [, fetched] = /([\d.]+) MiB came over the network/.exec(lines.join('\n')) ?? [];
  console.log(`# ${fetched} of ${total} MiB were sent again`);
  assert.ok(Number(fetched) < Number(total), lines.join('\n'));
  assert.ok(lines.includes('the seed uses the network Public'), lines.join('\n'));
  await load.hold();
  assert.deepEqual(load.violations, []);
});
