/** A cluster with its register in etcd from the start: formed from a plan, joined by a machine, lost and restored. */
import assert from 'node:assert/strict';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { signalHost } from '../../src/tools/demo/processes.ts';
import { hostGroups } from '../support/end-demo.ts';
import { EtcdCluster, withoutEtcd } from '../support/etcd.ts';
import { freePortBase } from '../support/free-ports.ts';
import { Joining } from '../support/joining.ts';
import {
  type Cluster,
  holdfast,
  scratchFolder,
  startHosts,
  untilArchived,
  untilCopiesHealthy,
} from '../support/lost-site.ts';
import { appendNumbers, numbersIn } from '../support/numbered-mail.ts';
import { runHoldfast } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const ANNA = { address: 'anna@example.org', password: 'secret-01' };

async function refused(words: readonly string[], message: RegExp, leavesNo: string): Promise<void> {
  const { code, stderr } = await runHoldfast(words);
  assert.match(stderr, message);
  assert.deepEqual([code, existsSync(leavesNo)], [1, false]);
}

async function untilUp(cluster: Cluster, nodes: number): Promise<void> {
  await waitFor('all nodes are up', async () => {
    const rows = await cluster.cmdlet('Get-ClusterNode');
    return rows.filter((row) => row['State'] === 'Up').length === nodes || undefined;
  });
}

void test('etcd in a plan: formed, joined, and restored beside its old register', { skip: withoutEtcd }, async (t) => {
  const etcd = await EtcdCluster.start(t, { hasCertificates: true, hasLogin: true });
  const root = scratchFolder(t);
  const [plan, old, restored, other] = [
    join(root, 'plan.yaml'),
    join(root, 'old'),
    join(root, 'new'),
    join(root, 'other'),
  ];
  const hosts = [
    { name: 'node1', roles: ['mailbox', 'hub', 'access'], address: '127.0.0.2' },
    { name: 'node2', roles: ['mailbox'], address: '127.0.0.3' },
  ];
  const names = { cluster: 'corp', server: 'mbx01', acceptedDomains: ['example.org'] };
  const witness = { etcd: etcd.settings };
  writeFileSync(
    plan,
    stringify({ ...names, hosts, witness, basePort: await freePortBase(), allowPlaintextLogin: true }),
  );
  assert.match(await holdfast(['form-cluster', '--plan', plan, '--to', old]), /put .*password on every host/);
  await refused(['form-cluster', '--plan', plan, '--to', other], /holds another cluster/, join(other, 'node1'));

  const cluster = startHosts(old);
  await untilCopiesHealthy(cluster, 1);
  await cluster.cmdlet('New-Mailbox', { Identity: ANNA.address, Password: ANNA.password });
  const client = await cluster.signIn(ANNA);
  await appendNumbers(client, [1, 2], 1_000);
  client.close();

  const [token] = await cluster.cmdlet('New-ClusterToken', { Identity: 'node3' });
  const words = [
    String(token?.['Command']).replace('holdfast join ', ''),
    '--data',
    join(root, 'node3'),
    '--address',
    '127.0.0.5',
  ];
  const { keyFile = '' } = etcd.settings;
  renameSync(keyFile, `${keyFile}.away`);
  await refused(['join', ...words], /the register is in etcd\. .* keyFile .* cannot be read/, join(root, 'node3'));
  renameSync(`${keyFile}.away`, keyFile);
  const machine = new Joining(t, ...words);
  await machine.untilItSays('It has no copy of the mail yet');
  await untilUp(cluster, 3);

  const [archive, key] = [join(root, 'archive'), join(root, 'archive.key')];
  await holdfast(['Enable-Archive', archive, key, '--data', old]);
  await untilArchived(cluster);
  await machine.kill();
  for (const group of hostGroups(old)) signalHost(group, 'SIGKILL');
  const restore = ['restore-cluster', '--from', archive, '--key', key, '--to'];
  await etcd.killAll();
  await refused([...restore, restored], /its register is to be in etcd\. .* --plan/, restored);
  assert.match(await holdfast([...restore, other, '--drill']), /Its register is in .*quorum, and not in etcd/);
  await etcd.startAll();
  assert.match(await holdfast([...restore, restored]), /Its register is in etcd, below \/holdfast\/restored-\w+\//);
  const again = startHosts(restored);
  await untilUp(again, 3);
  const reader = await again.signIn(ANNA);
  assert.deepEqual(await numbersIn(reader, 'INBOX', 1_000), [1, 2]);
  reader.close();
});
