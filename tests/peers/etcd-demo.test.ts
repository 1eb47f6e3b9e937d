/** `npm start -- --witness etcd`: the demo runs a real etcd beside its hosts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { hostGroups } from '../support/end-demo.ts';
import { withoutEtcd } from '../support/etcd.ts';
import { holdfast, signInAt } from '../support/lost-site.ts';
import { appendNumbers, numbersIn } from '../support/numbered-mail.ts';
import { waitFor } from '../support/wait.ts';

void test('demo with etcd: it starts etcd, tells when that dies, stops it, and finds the cluster again', {
  skip: withoutEtcd,
}, async (t) => {
  const demo = await Demo.start({ witness: 'etcd', storageGroups: 2, copies: 2, users: 2 });
  t.after(() => demo.stop());
  const signIn = ({ description: { address, ports, users } }: Demo) => signInAt(address, ports.imap, users[1]!);
  const { etcd } = demo.description;
  assert.match(demo.output, new RegExp(`Register +etcd +${etcd?.endpoint}, process group ${etcd?.processGroup}`));
  assert.equal(new Set((await demo.cmdlet('Get-Mailbox')).map((row) => row['StorageGroup'])).size, 2);

  await holdfast(['demo', 'kill-host', 'etcd', '--data', demo.folder]);
  await waitFor('the demo tells', async () => /etcd stopped .* demo start-host etcd/.test(demo.output) || undefined);
  await holdfast(['demo', 'start-host', 'etcd', '--data', demo.folder]);
  assert.notEqual(demo.description.etcd?.processGroup, etcd?.processGroup);
  const client = await signIn(demo);
  await appendNumbers(client, [1], 1_000);
  client.close();

  assert.equal(await demo.interrupt(), 0);
  assert.deepEqual(hostGroups(demo.folder), []);
  const again = await Demo.start({ users: 2 }, demo.folder);
  t.after(() => again.stop());
  const reader = await signIn(again);
  assert.deepEqual(await numbersIn(reader, 'INBOX', 1_000), [1]);
  reader.close();
  assert.deepEqual(
    (await again.cmdlet('Get-ClusterQuorum')).map((row) => row['Name']),
    ['etcd'],
  );
});
