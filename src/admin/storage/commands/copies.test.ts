import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP, IDENTITY } from '../../testing/fake-cluster.ts';

const THIRD = 'mbx01-node3';

function withThirdNode(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.networks = { ...cluster.networks, hosts: [...cluster.networks.hosts, { name: THIRD, isNode: true }] };
  return cluster;
}

async function run(cluster: FakeCluster, command: string, parameters: Record<string, unknown> = {}): Promise<void> {
  await execute(cluster, { command, parameters: { Identity: IDENTITY, ...parameters } }, 'Server Administrator');
}

test('enable copy: on a node without one: it enters the register suspended, and its host is told to seed it', async () => {
  const cluster = withThirdNode();
  cluster.onAskHost = () => assert.ok(cluster.group.suspended[THIRD]?.includes('not seeded yet'));
  await run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine: 'MBX01-node3' });
  assert.deepEqual(cluster.group.copies, ['mbx01-node1', 'mbx01-node2', THIRD]);
  assert.deepEqual(cluster.group.inSync, ['mbx01-node1', 'mbx01-node2']);
  const body = {
    storageGroup: GROUP,
    deleteExistingFiles: false,
    manualResume: false,
    maxBytesPerSecond: null,
    network: null,
  };
  assert.deepEqual(cluster.asked, [{ to: THIRD, method: 'update-copy', body }]);
});

test('enable copy: the seed is postponed: nothing is asked of the host', async () => {
  const cluster = withThirdNode();
  await run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine: THIRD, SeedingPostponed: true });
  assert.ok(cluster.group.copies.includes(THIRD));
  assert.deepEqual(cluster.asked, []);
});

test('enable copy: unknown, not a node, silent, one that has a copy, the second in sync-strict: refused, and nothing is changed', async () => {
  const cluster = withThirdNode();
  const before = cluster.group;
  const refused = (StandbyMachine: string, expected: object): Promise<void> =>
    assert.rejects(run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine }), expected);
  await refused('mars', { code: 'HostNotFound' });
  await refused('hub1', { code: 'CopyRefused', message: /does not have the mailbox role/ });
  await refused('mbx01-node2', { code: 'CopyRefused', message: /it has one/ });
  cluster.silentHosts.add(THIRD);
  await refused(THIRD, { code: 'CopyRefused', message: /does not answer/, temporary: true });
  cluster.silentHosts.clear();
  cluster.group = { ...before, mode: 'sync-strict', copies: ['mbx01-node1'], inSync: ['mbx01-node1'] };
  await refused(THIRD, { code: 'CopyRefused', message: /sync-strict/ });
  assert.deepEqual(cluster.group.copies, ['mbx01-node1']);
});

test('enable copy: sync-strict with copies on two machines: a third is added, because no commit needs it', async () => {
  const cluster = withThirdNode();
  cluster.group = { ...cluster.group, mode: 'sync-strict' };
  await run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine: THIRD });
  assert.ok(cluster.group.copies.includes(THIRD));
});

test('disable copy: the passive one, in sync: it is out of the register, and no host is asked for anything', async () => {
  const cluster = new FakeCluster();
  await run(cluster, 'Disable-StorageGroupCopy');
  assert.deepEqual([cluster.group.copies, cluster.group.inSync], [['mbx01-node1'], ['mbx01-node1']]);
  assert.deepEqual(cluster.asked, []);
});

test('disable copy: the active one, one of several that is not named: refused', async () => {
  const cluster = new FakeCluster();
  await assert.rejects(run(cluster, 'Disable-StorageGroupCopy', { StandbyMachine: 'mbx01-node1' }), {
    code: 'CopyActive',
  });
  cluster.group = { ...cluster.group, copies: [...cluster.group.copies, THIRD] };
  await assert.rejects(run(cluster, 'Disable-StorageGroupCopy'), { code: 'CopyAmbiguous' });
});

test('disable copy: the only one: refused with what would make another, and it stays', async () => {
  const cluster = new FakeCluster();
  await run(cluster, 'Disable-StorageGroupCopy');
  for (const parameters of [{}, { StandbyMachine: 'mbx01-node1' }])
    await assert.rejects(run(cluster, 'Disable-StorageGroupCopy', parameters), { message: /Enable-StorageGroupCopy/ });
  assert.deepEqual(cluster.group.copies, ['mbx01-node1']);
});

test('disable copy: nobody serves and it holds everything: refused; one that does not is removed', async () => {
  const cluster = withThirdNode();
  cluster.group = { ...cluster.group, copies: [...cluster.group.copies, THIRD] };
  cluster.silentHosts.add('mbx01-node1');
  const remove = (StandbyMachine: string): Promise<void> =>
    run(cluster, 'Disable-StorageGroupCopy', { StandbyMachine });
  await assert.rejects(remove('mbx01-node2'), { code: 'LastGoodCopy' });
  await remove(THIRD);
  assert.deepEqual(cluster.group.copies, ['mbx01-node1', 'mbx01-node2']);
});

const SECOND = 'mbx01-node1:local';

function withPlace(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { folder: '/disk2/first', port: 3345, isSameDisk: false };
  return cluster;
}

test('second copy: on another disk of the host that serves: every host hears of its port, and it is seeded', async () => {
  const cluster = withPlace();
  await run(cluster, 'Enable-StorageGroupCopy', { CopyLogFolderPath: '/disk2/first' });
  assert.deepEqual(cluster.group.copies, ['mbx01-node1', 'mbx01-node2', SECOND]);
  assert.deepEqual(cluster.group.traits, { [SECOND]: { folder: '/disk2/first', isManual: true } });
  const told = cluster.asked.filter(({ method }) => method === 'add-host').map(({ to }) => to);
  assert.deepEqual(told, ['mbx01-node1', 'mbx01-node2', 'hub1']);
  assert.deepEqual([cluster.asked.at(-1)?.to, cluster.asked.at(-1)?.method], [SECOND, 'update-copy']);
  assert.equal(cluster.places, undefined, 'everybody has heard of it');
  await assert.rejects(run(cluster, 'Enable-StorageGroupCopy', { CopyLogFolderPath: '/disk3' }), {
    code: 'CopyRefused',
  });
});

test('second copy: on the same disk as the first one: made, with a warning that names the folder', async () => {
  const cluster = withPlace();
  cluster.answers['prepare-copy'] = { folder: '/disk1/again', port: 3345, isSameDisk: true };
  await run(cluster, 'Enable-StorageGroupCopy', { CopyLogFolderPath: '/disk1/again' });
  assert.match(cluster.progress[0] ?? '', /\/disk1\/again is on the same disk.*Use another disk/);
  assert.ok(cluster.group.copies.includes(SECOND));
});

test('second copy: as scripts for Exchange make it, for the database and then for the log: made once', async () => {
  const cluster = withPlace();
  await run(cluster, 'Enable-DatabaseCopy', { CopyEdbFilePath: '/disk2/first/mailbox.edb' });
  assert.deepEqual(cluster.group.traits, { [SECOND]: { folder: '/disk2/first', isManual: true } });
  cluster.group = { ...cluster.group, suspended: {} }; // as its host leaves it when it is seeded
  const asked = cluster.asked.length;
  await run(cluster, 'Enable-StorageGroupCopy', { CopyLogFolderPath: '/disk2/first' });
  assert.equal(cluster.asked.length, asked);
  assert.match(cluster.progress.at(-1) ?? '', /already exists/);
});

test('second copy: a host is away: it learns the port from the register', async () => {
  const cluster = withPlace();
  cluster.silentHosts.add('hub1');
  await run(cluster, 'Enable-StorageGroupCopy', { CopyLogFolderPath: '/disk2/first', AutomaticActivation: true });
  assert.equal(cluster.places?.['mbx01-node1']?.copyPorts[`${GROUP}:local`], 3345);
  assert.deepEqual(cluster.group.traits, { [SECOND]: { folder: '/disk2/first' } });
});

test('second copy, standby copy: two folders, no place, a lag beyond its range: refused', async () => {
  const cluster = withPlace();
  const refused = (parameters: Record<string, unknown>, expected: object): Promise<void> =>
    assert.rejects(run(cluster, 'Enable-StorageGroupCopy', parameters), expected);
  await refused({}, { code: 'PlaceMissing' });
  await refused({ CopyLogFolderPath: '/a', CopySystemFolderPath: '/b' }, { code: 'FolderUnfit' });
  await refused({ StandbyMachine: 'mbx01-node2', ReplayLagTime: '8d' }, { message: /up to 7 days/ });
  // Where its source is.
  const here = { ReplayLagTime: '1d' };
  await refused(
    { StandbyMachine: 'mbx01-node1', ...here },
    { code: 'CopyRefused', message: /it has one.*another host/ },
  );
  await refused({ CopyLogFolderPath: '/a', ...here }, { code: 'CopyRefused', message: /a host of its own/ });
  assert.deepEqual(cluster.group.copies, ['mbx01-node1', 'mbx01-node2']);
});

test('standby copy: made with its lags, changed while it runs, never told to lead by itself', async () => {
  const cluster = withThirdNode();
  await run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine: THIRD, ReplayLagTime: '1.00:00:00' });
  const lag = { replayLagMs: 86_400_000, truncationLagMs: 0 };
  assert.deepEqual(cluster.group.traits, { [THIRD]: { standby: lag } });
  await run(cluster, 'Set-StorageGroupCopy', { TruncationLagTime: '12h' });
  assert.deepEqual(cluster.group.traits, { [THIRD]: { standby: { ...lag, truncationLagMs: 43_200_000 } } });
  await assert.rejects(run(cluster, 'Set-StorageGroupCopy', { AutomaticActivation: true }), { code: 'CopyRefused' });
  await assert.rejects(run(cluster, 'Set-StorageGroupCopy'), { code: 'NothingToSet' });
  await run(cluster, 'Disable-StorageGroupCopy', { StandbyMachine: THIRD });
  assert.equal(cluster.group.traits, undefined);
  await assert.rejects(run(cluster, 'Set-StorageGroupCopy', { ReplayLagTime: '1h' }), { code: 'CopyNotFound' });
});

test('restore copy: -ReplaceLocations: the other disk of the same host, while it serves without -Force', async () => {
  const cluster = new FakeCluster();
  await assert.rejects(run(cluster, 'Restore-StorageGroupCopy', { ReplaceLocations: true }), { code: 'CopyNotFound' });
  cluster.group = {
    ...cluster.group,
    copies: [...cluster.group.copies, SECOND],
    inSync: [...cluster.group.inSync, SECOND],
    traits: { [SECOND]: { folder: '/disk2', isManual: true } },
  };
  cluster.changeView(SECOND, {});
  await run(cluster, 'Restore-StorageGroupCopy', { ReplaceLocations: true });
  assert.deepEqual(cluster.asked, [{ to: SECOND, method: 'restore-copy', body: { storageGroup: GROUP } }]);
  cluster.group = { ...cluster.group, active: null, givenUpBy: 'mbx01-node1' };
  await assert.rejects(run(cluster, 'Restore-StorageGroupCopy', { ReplaceLocations: true }), {
    code: 'LossNotAccepted',
  });
});

test('restore copy: given again after it was done: says so, and does not lead back to the disk that was left', async () => {
  const cluster = new FakeCluster();
  const [copies, isThere] = [
    [...cluster.group.copies, SECOND],
    { code: 'CopyActive', message: /:local is the active/ },
  ];
  cluster.group = { ...cluster.group, copies, inSync: [SECOND], active: SECOND };
  cluster.changeView('mbx01-node1', { state: 'passive' });
  cluster.changeView(SECOND, { state: 'active' });
  const restore = (parameters: object): Promise<void> =>
    run(cluster, 'Restore-StorageGroupCopy', { ...parameters, Force: true });
  await assert.rejects(restore({ StandbyMachine: SECOND, ReplaceLocations: true }), isThere);
  await assert.rejects(restore({ StandbyMachine: SECOND, RestorePoint: '2026-11-22T14:30:00Z' }), isThere);
  // Its host was started again a moment ago.
  cluster.changeView(SECOND, { state: 'passive' });
  await assert.rejects(restore({ ReplaceLocations: true }), { code: 'CopyActive', message: /about to become active/ });
  assert.deepEqual(cluster.asked, []);
  cluster.changeView(SECOND, { state: 'failed', failedMessage: 'the disk is gone' });
  await restore({ ReplaceLocations: true });
  assert.deepEqual(cluster.asked, [{ to: 'mbx01-node1', method: 'restore-copy', body: { storageGroup: GROUP } }]);
});

test('restore copy: -RestorePoint: a standby copy of what is dismounted goes back; anything else is refused', async () => {
  const cluster = withThirdNode();
  cluster.group = { ...cluster.group, copies: [...cluster.group.copies, THIRD] };
  const point = { StandbyMachine: THIRD, RestorePoint: '2026-11-22T14:30:00Z' };
  const restore = (parameters: object): Promise<void> =>
    run(cluster, 'Restore-StorageGroupCopy', { ...point, ...parameters });
  await assert.rejects(restore({ Force: true }), { code: 'CopyActive', message: /Run Dismount-Database first/ });
  cluster.group = { ...cluster.group, mounted: false };
  for (const host of ['mbx01-node1', 'mbx01-node2', THIRD]) cluster.changeView(host, { state: 'passive' });
  await assert.rejects(restore({ Force: true }), { code: 'CopyNotStandby', message: /it has none/ });
  const standby = { replayLagMs: 86_400_000, truncationLagMs: 0 };
  cluster.group = { ...cluster.group, inSync: ['mbx01-node1'], traits: { [THIRD]: { standby } } };
  await assert.rejects(restore({ StandbyMachine: 'mbx01-node2', Force: true }), { code: 'CopyNotStandby' });
  await assert.rejects(restore({}), { code: 'LossNotAccepted', message: /everything after 2026-11-22T14/ });
  assert.deepEqual(cluster.asked, []);
  await restore({ Force: true });
  const body = { storageGroup: GROUP, restorePoint: point.RestorePoint };
  assert.deepEqual(cluster.asked, [{ to: THIRD, method: 'restore-copy', body }]);
});

test('storage groups: made: the register has it and its ports, and every host is told to read them', async () => {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345 };
  const second = 'Second';
  await run(cluster, 'New-StorageGroup', { Identity: second, Machines: ['mbx01-node2'] });
  const orders = cluster.asked.filter(({ method }) => method === 'learn-description');
  assert.deepEqual(
    orders.map(({ to }) => to),
    ['mbx01-node1', 'mbx01-node2', 'hub1'],
  );
  assert.deepEqual(cluster.others[second]?.ports, { 'mbx01-node2': 3345 });
  assert.deepEqual(cluster.server.storageGroups, [GROUP, second]);
});

test('storage groups: one with mailboxes or groups: is not removed, and the register keeps it', async () => {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345 };
  await run(cluster, 'New-StorageGroup', { Identity: 'Second' });
  cluster.mailboxes.push({ guid: '1', address: 'anna@example.test', displayName: 'Anna', createdMs: 0 });
  const remove = (): Promise<void> => run(cluster, 'Remove-StorageGroup', { Identity: 'Second' });
  const expected = { code: 'StorageGroupRefused', message: /1 mailboxes.*Remove them first/ };
  await assert.rejects(remove(), expected);
  assert.ok(cluster.document().storageGroups['Second']);
  cluster.mailboxes.length = 0;
  await remove();
  assert.equal(cluster.document().storageGroups['Second'], undefined);
});

test('storage groups: a name that is there or is no folder, a silent node, mailboxes in it, the last one: refused', async () => {
  const cluster = new FakeCluster();
  const refuse = (Identity: string, expected: object): Promise<void> =>
    assert.rejects(run(cluster, 'New-StorageGroup', { Identity }), expected);
  await refuse('first storage group', { code: 'StorageGroupRefused' });
  await refuse('../elsewhere', { message: /letters, digits/ });
  await assert.rejects(run(cluster, 'Remove-StorageGroup'), { code: 'StorageGroupRefused', message: /the last one/ });
  cluster.silentHosts.add('mbx01-node2');
  await refuse('Second', { code: 'HostsSilent' });
  assert.deepEqual(cluster.server.storageGroups, [GROUP]);
});

async function refuseCopiesBeside(cluster: FakeCluster, Identity: string): Promise<void> {
  for (const place of [{ CopyLogFolderPath: '/disk2/second' }, { StandbyMachine: THIRD, ReplayLagTime: '1d' }]) {
    const expected = { code: 'CopyRefused', message: /on shared storage.*Move-Mailbox/ };
    await assert.rejects(run(cluster, 'Enable-StorageGroupCopy', { Identity, ...place }), expected);
  }
}

test('shared storage: one more node: it finds what the others have, and may serve it at once; nothing is seeded', async () => {
  const cluster = withThirdNode();
  const nodes = ['mbx01-node1', 'mbx01-node2'];
  const traits = Object.fromEntries(nodes.map((node) => [node, { folder: '/mnt/mail' }]));
  cluster.group = { ...cluster.group, sharedStorage: true, traits };
  cluster.answers['prepare-copy'] = { port: 3345, isShared: false };
  const enable = (): Promise<unknown> => run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine: THIRD });
  await assert.rejects(enable(), { code: 'StorageNotShared' });
  assert.deepEqual(cluster.group.copies, nodes);
  cluster.answers['prepare-copy'] = { port: 3345, isShared: true };
  cluster.asked.length = 0;
  await enable();
  const { inSync, suspended } = cluster.group;
  assert.deepEqual([inSync, suspended], [[...nodes, THIRD], {}]);
  assert.deepEqual(cluster.group.traits?.[THIRD], { folder: '/mnt/mail' });
  await assert.rejects(run(cluster, 'Update-StorageGroupCopy', { StandbyMachine: THIRD }), { code: 'CannotSeed' });
  const steps = cluster.asked.filter(({ method }) => method === 'prepare-copy');
  assert.deepEqual(
    steps.map(({ to, body }) => [to, (body as { inUse?: string }).inUse]),
    [
      [nodes[0], 'leave'],
      [THIRD, 'find'],
    ],
  );
});

test('shared storage: every host reaches the folder, and the register has it; one that does not: refused, nothing made', async () => {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345, isShared: true };
  const second = 'Second';
  const given = { Identity: second, SharedStoragePath: '/mnt/mail/second', FenceCommand: 'off' };
  await run(cluster, 'New-StorageGroup', given);
  const group = cluster.document().storageGroups[second];
  assert.deepEqual([group?.sharedStorage, group?.fenceCommand, group?.inSync], [true, 'off', group?.copies]);
  assert.deepEqual(group?.traits?.['mbx01-node2'], { folder: '/mnt/mail/second' });
  await run(cluster, 'Set-StorageGroup', { Identity: second, FenceCommand: 'none' });
  assert.equal(cluster.document().storageGroups[second]?.fenceCommand, undefined);
  await assert.rejects(run(cluster, 'Set-StorageGroup', { FenceCommand: 'off' }), { code: 'NotShared' });
  await refuseCopiesBeside(cluster, second);
  cluster.answers['prepare-copy'] = { port: 3345, isShared: false };
  const third = { ...given, Identity: 'Third' };
  await assert.rejects(run(cluster, 'New-StorageGroup', third), {
    code: 'StorageNotShared',
    message: /mbx01-node2 sees a different/,
  });
  assert.equal(cluster.document().storageGroups['Third'], undefined);
});

test('shared storage: it forgets locks: refused without a fence command, nothing made; said with one, which stays', async () => {
  const cluster = withThirdNode();
  cluster.answers['prepare-copy'] = { port: 3345, isShared: true };
  cluster.onAskHost = ({ method, body }) => {
    const isTry = method === 'lock-storage' && (body as { step: string }).step === 'try';
    cluster.answers['lock-storage'] = { isHeld: !isTry };
  };
  const given = { Identity: 'Second', SharedStoragePath: '/mnt/mail/second' };
  const expected = {
    code: 'StorageForgetsLocks',
    message: /mbx01-node2 acquired a lock that mbx01-node1 held.*-FenceCommand/,
  };
  await assert.rejects(run(cluster, 'New-StorageGroup', given), expected);
  assert.equal(cluster.document().storageGroups['Second'], undefined);
  assert.ok(cluster.asked.every(({ method }) => method !== 'change-storage-groups'));
  await run(cluster, 'New-StorageGroup', { ...given, FenceCommand: 'off' });
  assert.match(
    cluster.progress.find((line) => line.startsWith('Warning')) ?? '',
    /\/mnt\/mail\/second: it does not enforce locks/,
  );
  const change = { Identity: 'Second', FenceCommand: 'none' };
  await assert.rejects(run(cluster, 'Set-StorageGroup', change), { code: 'StorageForgetsLocks' });
  assert.equal(cluster.document().storageGroups['Second']?.fenceCommand, 'off');
  const traits = { 'mbx01-node1': { folder: '/mnt/mail' }, 'mbx01-node2': { folder: '/mnt/mail' } };
  cluster.group = { ...cluster.group, sharedStorage: true, traits };
  await assert.rejects(run(cluster, 'Enable-StorageGroupCopy', { StandbyMachine: THIRD }), {
    code: 'StorageForgetsLocks',
  });
  assert.ok(!cluster.group.copies.includes(THIRD));
});

test('shared storage: the lock was let go before all had tried: not taken for forgetting', async () => {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345, isShared: true };
  cluster.answers['lock-storage'] = { isHeld: false };
  const given = { Identity: 'Second', SharedStoragePath: '/mnt/mail/second' };
  await assert.rejects(run(cluster, 'New-StorageGroup', given), { code: 'LockTrialUnclear', temporary: true });
});

test('shared storage: other copies have folders of their own: each host is told those that it must keep clear of', async () => {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345, isShared: true };
  cluster.group = { ...cluster.group, traits: { 'mbx01-node2': { folder: '/mnt/first' } } };
  await run(cluster, 'New-StorageGroup', { Identity: 'Second', SharedStoragePath: '/mnt/second', FenceCommand: 'off' });
  const orders = cluster.asked.filter(({ method }) => method === 'prepare-copy');
  assert.deepEqual(
    orders.map(({ body }) => (body as { others?: string[] }).others),
    [[], ['/mnt/first']],
  );
});
