/**
 * Other copies than one on each of two hosts, on real processes: on a second disk, on shared storage, standby,
 * a second storage group.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Demo, HUB, NODES, STORAGE_GROUP } from '../support/demo.ts';
import { fullCheck } from '../support/full-check.ts';
import { faultsOf } from '../support/history-check.ts';
import { Load } from '../support/load.ts';
import { appendNumbers, numbersIn, range, signIn } from '../support/numbered-mail.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const BODY_BYTES = 100_000;
const KILLS = 10;
const [FIRST, STANDBY] = NODES;

async function groupOf(demo: Demo) {
  const [group] = await demo.cmdlet('Get-StorageGroup');
  assert.ok(group);
  return group;
}

test('two disks: the second one is not mounted: it is said, and nothing is written elsewhere; places change in order', async (t) => {
  const demo = await Demo.start({ users: 1, topology: 'lcr' });
  t.after(() => demo.stop());
  await demo.waitUntilHealthy();
  await demo.kill(FIRST);
  const disk = join(demo.folder, 'second-disk', 'First Storage Group');
  renameSync(disk, `${disk} away`);
  await demo.startHost(FIRST);
  const row = await demo.waitForStatus('Failed');
  assert.match(String(row['FailedMessage']), /second-disk.* is not there: mount its disk/);
  mkdirSync(disk);
  await demo.waitUntilHealthy();
  for (const wanted of [`${FIRST}:local`, FIRST]) {
    // A copy that has just been opened is looked at first, and refused for so long.
    await waitFor('the places are changed', async () => {
      await demo.cmdlet('Restore-StorageGroupCopy', { Identity: STORAGE_GROUP, ReplaceLocations: true });
      return true;
    });
    assert.equal((await groupOf(demo))['ActiveCopy'], wanted);
    await demo.waitUntilHealthy();
  }
});

test('standby: it has the log and replays it later; both others gone, it goes on with everything, by a word only', async (t) => {
  const demo = await Demo.start({ users: 1, topology: 'scr' });
  t.after(() => demo.stop());
  await demo.waitForStatus('Healthy');
  const client = await signIn(demo);
  await appendNumbers(client, range(1, 40), BODY_BYTES);
  client.close();
  const { InSyncCopies, StandbyCopies } = await groupOf(demo);
  assert.deepEqual([InSyncCopies, StandbyCopies], [[FIRST], [STANDBY]]);
  const late = await demo.copyStatus();
  assert.ok(Number(late['ReplayQueueLength']) >= 3, 'it is late on purpose');
  assert.equal(late['SummaryCopyStatus'], 'Healthy');
  await demo.cmdlet('Set-StorageGroupCopy', { Identity: STORAGE_GROUP, ReplayLagTime: '0' });
  await waitFor('it replays what is old enough now', async () =>
    Number((await demo.copyStatus())['ReplayQueueLength']) <= 1 ? true : undefined,
  );
  await demo.kill(FIRST);
  const parameters = { Identity: STORAGE_GROUP, StandbyMachine: STANDBY };
  await assert.rejects(demo.cmdlet('Restore-StorageGroupCopy', parameters));
  await waitFor('it leads', async () => {
    await demo.cmdlet('Restore-StorageGroupCopy', { ...parameters, Force: true }).catch(() => []);
    return (await demo.activeNode()) === STANDBY ? true : undefined;
  });
  const after = await signIn(demo);
  assert.deepEqual(await numbersIn(after, 'INBOX', BODY_BYTES), range(1, 40));
  after.close();
  assert.deepEqual((await groupOf(demo))['StandbyCopies'], []);
  await demo.startHost(FIRST);
  await demo.waitUntilHealthy();
  assert.ok(demo.isRunning(HUB));
});

test('standby: the host that serves is killed again and again under load: the late copy never leads by itself, and nothing is lost', async (t) => {
  const demo = await Demo.start({ users: 4, topology: 'scr' });
  t.after(() => demo.stop());
  const load = new Load(demo, 7);
  t.after(() => load.end());
  load.start();
  for (let round = 0; round < KILLS; round++) {
    await demo.kill(FIRST);
    await demo.startHost(FIRST);
    assert.equal(await demo.waitForActive(), FIRST);
  }
  await demo.waitForStatus('Healthy');
  await load.hold();
  const verdict = await fullCheck(load.imap, load.users, load.history);
  assert.deepEqual(faultsOf(verdict).slice(0, 20), []);
});

test('shared storage: hosts are killed one after the other under load: each time the other one goes on with the same files', async (t) => {
  const demo = await Demo.start({ users: 4, topology: 'scc' });
  t.after(() => demo.stop());
  const load = new Load(demo, 7);
  t.after(() => load.end());
  load.start();
  for (let round = 0; round < KILLS; round++) {
    const active = await demo.waitForActive();
    await demo.kill(active);
    await waitFor('the other one serves', async () =>
      [active, undefined].includes(await demo.activeNode()) ? undefined : true,
    );
    await demo.startHost(active);
    if (round % 3 > 0) continue;
    await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine: active, MoveComment: 'back' });
    assert.equal(await demo.waitForActive(), active);
  }
  await load.hold();
  const verdict = await fullCheck(load.imap, load.users, load.history);
  assert.deepEqual(faultsOf(verdict).slice(0, 20), []);
});

test('storage groups: a second one is made under load, the other node serves it; its mailbox gets mail, and it goes again', async (t) => {
  const demo = await sharedDemo(t);
  const load = new Load(demo, 7);
  t.after(() => load.end());
  load.start();
  const Identity = 'Second Storage Group';
  const address = 'eva@example.test';
  await demo.cmdlet('New-StorageGroup', { Identity, Machines: [STANDBY, FIRST] });
  await waitFor(
    'a mailbox can be made in it',
    async () =>
      (await demo.cmdlet('New-Mailbox', { Identity: address, Password: 'demo', StorageGroup: Identity })).length,
  );
  const { address: host, ports } = demo.description;
  const client = new SmtpClient({ address: host, port: ports.smtp, protocol: 'smtp' });
  const envelope = { sender: 'a@example.org', recipients: [address] };
  await waitFor('it gets mail', async () =>
    (await client.send(envelope, Buffer.from('Subject: one\r\n\r\none\r\n')))[0] === 'acknowledged' ? true : undefined,
  );
  client.close();
  await demo.cmdlet('Remove-Mailbox', { Identity: address });
  await demo.cmdlet('Remove-StorageGroup', { Identity });
  await demo.waitUntilHealthy();
  await load.hold();
  (await signIn(demo)).close(); // the front ends have started again
  const verdict = await fullCheck(load.imap, load.users, load.history);
  assert.deepEqual(faultsOf(verdict).slice(0, 20), []);
});

test('two servers: each is active on its node, moves by itself, and both are served by one node when the other dies', async (t) => {
  const demo = await sharedDemo(t, 'default');
  const StorageGroup = 'Sales';
  await demo.cmdlet('New-ClusteredMailboxServer', { Identity: 'mbx02', StorageGroup, Machines: [STANDBY, FIRST] });
  const activeOf = async (Identity: string): Promise<string | undefined> => {
    const [row] = await demo.cmdlet('Get-ClusteredMailboxServerStatus', { Identity });
    if (row?.['State'] !== 'Online') return undefined;
    const machines = row['OperationalMachines'] as readonly string[];
    return /^(\S+) <Active/.exec(machines.find((machine) => machine.includes('<Active')) ?? '')?.[1];
  };
  const untilActive = (server: string, node: string | undefined): Promise<unknown> =>
    waitFor(`${server} is on ${node}`, async () => ((await activeOf(server)) === node ? true : undefined));
  await untilActive('mbx01', FIRST);
  await untilActive('mbx02', STANDBY);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx02', TargetMachine: FIRST, MoveComment: 'test' });
  await untilActive('mbx02', FIRST);
  await demo.waitUntilHealthy();
  await demo.kill(FIRST);
  await untilActive('mbx02', STANDBY);
  await untilActive('mbx01', STANDBY);
  await demo.startHost(FIRST);
  await demo.waitUntilHealthy();
  await demo.cmdlet('Remove-StorageGroup', { Identity: StorageGroup });
  await demo.cmdlet('Remove-ClusteredMailboxServer', { Identity: 'mbx02' });
  await untilActive('mbx01', STANDBY);
});

test('copy paths: a copy goes to another disk and serves from there; one that is alone pauses its storage group only', async (t) => {
  const demo = await Demo.start({ users: 1 });
  t.after(() => demo.stop());
  await demo.waitUntilHealthy();
  const client = await signIn(demo);
  await appendNumbers(client, range(1, 40), BODY_BYTES);
  const disk = join(demo.folder, 'disk2');
  const LogFolderPath = join(disk, 'first');
  await demo.cmdlet('Move-StorageGroupPath', { Identity: STORAGE_GROUP, Server: STANDBY, LogFolderPath });
  await demo.waitUntilHealthy();
  await client.ok('NOOP');
  client.close();
  assert.equal((await demo.copyStatus())['CopyLogFolderPath'], LogFolderPath);
  assert.ok(!existsSync(join(demo.hostFolder(STANDBY), 'copies', 'First Storage Group')));
  await demo.cmdlet('New-StorageGroup', { Identity: 'Alone', Machines: [FIRST] });
  const untilServed = (): Promise<unknown> =>
    waitFor('it is served', () => demo.cmdlet('Get-Mailbox', { StorageGroup: 'Alone' }));
  await untilServed();
  await demo.cmdlet('New-Mailbox', { Identity: 'eva@example.test', StorageGroup: 'Alone' });
  await demo.cmdlet('Move-StorageGroupPath', { Identity: 'Alone', LogFolderPath: join(disk, 'alone') });
  await untilServed();
  assert.equal((await demo.cmdlet('Get-Mailbox', { StorageGroup: 'Alone' })).length, 1);
  await demo.kill(FIRST);
  await waitFor('it serves', async () => ((await groupOf(demo))['ActiveCopy'] === STANDBY ? true : undefined));
  const after = await signIn(demo);
  assert.deepEqual(await numbersIn(after, 'INBOX', BODY_BYTES), range(1, 40));
  after.close();
});
