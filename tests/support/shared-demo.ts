/**
 * One demo cluster for many tests. The runner puts all files of a group that import this module into one process.
 *
 * Each test gets a healthy cluster that is active on the first node, with new, empty mailboxes. Killed hosts are
 * restarted; other mailboxes, storage groups, send connectors and DKIM keys are removed. A test must undo any other
 * change itself. Logs keep their earlier entries. So do the folders of removed storage groups, so each test uses its
 * own names for those. After a failure, the next test gets a new cluster.
 */
import { after, type TestContext } from 'node:test';
import { makeUsers } from '../../src/tools/demo/users.ts';
import { AdminClient, findCluster } from '../../src/tools/shell/admin-client.ts';
import { Demo, HUB, NODES, STORAGE_GROUP, type Takeover } from './demo.ts';

const USERS = 4;

let shared: Demo | undefined;

async function discard(): Promise<void> {
  await shared?.stop();
  shared = undefined;
}

after(discard);

/** A test of failover asks for the default takeover time. */
export async function sharedDemo(t: TestContext, takeover: Takeover = 'long'): Promise<Demo> {
  t.after(() => (t.passed ? undefined : discard()));
  if (shared === undefined) shared = await Demo.start({ users: USERS });
  else await reset(shared);
  await shared.setTakeover(takeover);
  if ((await shared.waitUntilHealthy()) !== NODES[0]) await shared.switchOver();
  return shared;
}

async function reset(demo: Demo): Promise<void> {
  for (const host of [...NODES, HUB]) if (!demo.isRunning(host)) await demo.startHost(host);
  await demo.waitUntilHealthy();
  for (const { Identity } of await demo.cmdlet('Get-SendConnector'))
    await demo.cmdlet('Remove-SendConnector', { Identity });
  for (const { Domain, Selector } of await demo.cmdlet('Get-DkimKey'))
    await demo.cmdlet('Remove-DkimKey', { Domain, Selector });
  for (const { PrimarySmtpAddress } of await demo.cmdlet('Get-Mailbox'))
    await demo.cmdlet('Remove-Mailbox', { Identity: PrimarySmtpAddress });
  for (const { Identity } of await demo.cmdlet('Get-StorageGroup'))
    if (Identity !== STORAGE_GROUP) await demo.cmdlet('Remove-StorageGroup', { Identity });
  await makeUsers(new AdminClient(findCluster(demo.folder)), USERS);
}
