import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { documentOf, GROUP } from '../../cluster/testing/documents.ts';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { etcdFrom, parametersOf } from './etcd.ts';

const URL = 'https://etcd1:2379';

async function run(cluster: FakeCluster, command: string, parameters: Record<string, unknown> = {}) {
  return (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
}

function newCluster(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.answers['etcd-warnings'] = [];
  return cluster;
}

test('etcd: URLs with spaces, and a prefix without its slash: every host tries them, and etcd is the only vote', async () => {
  const cluster = newCluster();
  const login = { EtcdUser: 'holdfast', EtcdPasswordFile: '/etc/password' };
  await run(cluster, 'Set-ClusterQuorum', { Etcd: `${URL}, http://[::1]:2379/,`, EtcdPrefix: '/mail', ...login });
  const etcd = {
    endpoints: [URL, 'http://[::1]:2379/'],
    prefix: '/mail/',
    user: 'holdfast',
    passwordFile: '/etc/password',
  };
  assert.deepEqual(cluster.acceptorPlaces, [{ kind: 'etcd', name: 'etcd', etcd, since: 1 }]);
  assert.equal(cluster.asked.filter(({ method }) => method === 'check-etcd').length, 3);
  assert.deepEqual(etcdFrom(parametersOf(etcd)), etcd);
  assert.equal((await run(cluster, 'Get-ClusterQuorum'))[0]?.['Kind'], 'Etcd');
});

test('etcd: it denies a right: the register moves there, with a warning', async () => {
  const cluster = newCluster();
  cluster.answers['etcd-warnings'] = ['Warning: etcd refuses'];
  await run(cluster, 'Set-ClusterQuorum', { Etcd: URL });
  assert.deepEqual([cluster.progress[0], cluster.acceptorPlaces?.[0]?.kind], ['Warning: etcd refuses', 'etcd']);
});

test('etcd: wrong settings, or a host that cannot use them: refused with the cause, and the votes stay', async () => {
  const cluster = newCluster();
  const before = cluster.acceptorPlaces;
  const refused = (parameters: object, message: RegExp) =>
    assert.rejects(run(cluster, 'Set-ClusterQuorum', { Etcd: URL, ...parameters }), { message });
  await refused({ Etcd: `${URL},etcd2:2379` }, /URL 2 of etcd is not like/);
  await refused({ Etcd: 'https://me:secret@etcd1:2379' }, /^(?!.*secret).*URL 1/);
  await refused({ Etcd: ',' }, /name 1 to 9 members/);
  await refused({ Etcd: undefined, EtcdUser: 'me' }, /Give -Etcd/);
  await refused({ EtcdUser: 'me' }, /a user and a password file/);
  await refused({ EtcdKeyFile: '/key' }, /needs its key/);
  await refused({ EtcdAuthorityFile: 'ca.pem' }, /not an absolute path/);
  await refused({ EtcdPrefix: 'my prefix' }, /without spaces/);
  await refused({ NodeMajority: true }, /give one of/);
  cluster.onAskHost = ({ to }) => {
    if (to === 'mbx01-node2') throw new Problem('EtcdNotAsked', 'Cannot read /etc/ca.pem.');
  };
  await refused({}, /mbx01-node2 cannot use it\. Cannot read/);
  assert.equal(cluster.acceptorPlaces, before);
});

/** Each host answers with its entry; one without an entry has kept nothing. */
async function lostEtcd(kept: Readonly<Record<string, object>>): Promise<FakeCluster> {
  const cluster = newCluster();
  await run(cluster, 'Set-ClusterQuorum', { Etcd: URL });
  cluster.acceptorFailures.set('etcd', 'it holds no state');
  cluster.onAskHost = ({ to }) => {
    cluster.answers['kept-register'] = { document: null, isInUse: false, ...kept[to] };
  };
  return cluster;
}

const older = { document: documentOf({ hint: { lsn: 900, generation: 9 } }) };
const alone = (lsn: number) => ({
  document: { ...documentOf({ inSync: ['A'], hint: { lsn, generation: 1 } }), version: 13 },
});

test('etcd: it has lost the register: the newest version is written, with the furthest hint and no lease', async () => {
  const cluster = await lostEtcd({ 'mbx01-node1': older, 'mbx01-node2': alone(5), hub1: alone(7) });
  await run(cluster, 'Restore-ClusterVote', { Identity: 'etcd' });
  const { storageGroups, nodes } = cluster.restoredToEtcd ?? assert.fail();
  assert.deepEqual([storageGroups[GROUP]?.inSync, storageGroups[GROUP]?.hint.lsn, nodes['A']?.lease], [['A'], 7, 0]);
});

test('etcd: a node is silent or has kept nothing: the restore is refused until the loss is accepted', async () => {
  for (const isSilent of [true, false]) {
    const cluster = await lostEtcd({ 'mbx01-node1': older });
    if (isSilent) cluster.silentHosts.add('mbx01-node2');
    await assert.rejects(run(cluster, 'Restore-ClusterVote', { Identity: 'etcd' }), /mbx01-node2 may know a later/);
    await run(cluster, 'Restore-ClusterVote', { Identity: 'etcd', AcceptDataLoss: true });
    assert.equal(cluster.restoredToEtcd?.version, 12);
  }
});

test('etcd: it fails only for the host that was asked: nothing is restored over a register in use', async () => {
  const cluster = await lostEtcd({ 'mbx01-node1': older, 'mbx01-node2': { ...older, isInUse: true } });
  await assert.rejects(
    run(cluster, 'Restore-ClusterVote', { Identity: 'etcd', AcceptDataLoss: true }),
    /node2 is using it/,
  );
  assert.equal(cluster.restoredToEtcd, undefined);
});
