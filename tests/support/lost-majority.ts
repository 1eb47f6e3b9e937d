/** For the tests that play docs/failures/forced-quorum.md: one mailbox, which is read by the floating address. */
import assert from 'node:assert/strict';
import type { ImapClient } from './imap-client.ts';
import { signInAt } from './lost-site.ts';
import { appendNumbers, numbersIn } from './numbered-mail.ts';
import type { PlannedCluster } from './planned-cluster.ts';
import { SmtpClient } from './smtp-client.ts';
import { waitFor } from './wait.ts';

export const ANNA = { address: 'anna@example.org', password: 'secret-01' };
export const FLOATING = '127.0.0.10';
export const GROUP = 'First Storage Group';
export const FORCE = ['Start-ClusterNode', '-ForceQuorum'];
export const TAKEOVER_SECONDS = 6;
export const BYTES = 1_000;
export const ALL_ROLES = ['mailbox', 'hub', 'access'];

async function asAnna<T>(
  cluster: PlannedCluster,
  address: string,
  work: (client: ImapClient) => Promise<T>,
): Promise<T> {
  const client = await signInAt(address, cluster.ports.imap, ANNA);
  return await work(client).finally(() => client.close());
}

export function inbox(cluster: PlannedCluster): Promise<readonly number[]> {
  return waitFor('the inbox is read', () => asAnna(cluster, FLOATING, (client) => numbersIn(client, 'INBOX', BYTES)));
}

/** An APPEND cannot be repeated. So it avoids the floating address, which may still move to the active node. */
export function append(cluster: PlannedCluster, ...numbers: readonly number[]): Promise<void> {
  return asAnna(cluster, cluster.address, (client) => appendNumbers(client, numbers, BYTES));
}

export async function inboxStatus(cluster: PlannedCluster, item: 'UIDNEXT' | 'MESSAGES'): Promise<number> {
  const { untagged } = await waitFor('the status is read', () =>
    asAnna(cluster, FLOATING, (client) => client.ok(`STATUS INBOX (${item})`)),
  );
  return Number(/(\d+)\)/.exec(untagged[0]?.text ?? '')?.[1]);
}

export async function begin(cluster: PlannedCluster, ...hosts: readonly string[]): Promise<void> {
  cluster.start(...hosts);
  await waitFor('the takeover time is set', () =>
    cluster.cmdlet('Set-Cluster', { TakeoverTime: `${TAKEOVER_SECONDS}s` }),
  );
  // The command does not wait for a host that is still starting. Until then a stall could end the session below.
  await untilRow(cluster, 'Get-Cluster', (row) => String(row['NotYetObeyedBy']) === '');
  await untilOnline(cluster);
  await cluster.cmdlet('New-Mailbox', { Identity: ANNA.address, Password: ANNA.password, StorageGroup: GROUP });
  await append(cluster, 1, 2);
}

export async function untilRow(
  cluster: PlannedCluster,
  command: string,
  isSo: (row: Record<string, unknown>) => boolean,
) {
  return await waitFor(`${command} shows it`, async () => {
    const rows = await cluster.cmdlet(command);
    return rows.find(isSo) ?? Promise.reject(new Error(JSON.stringify(rows)));
  });
}

export async function untilOnline(cluster: PlannedCluster): Promise<void> {
  await untilRow(cluster, 'Get-ClusteredMailboxServerStatus', (row) => row['State'] === 'Online');
}

export async function assertStatusNamesCommand(cluster: PlannedCluster): Promise<void> {
  await waitFor('no majority answers', async () => (await cluster.votes()).length < 2 || undefined);
  for (const command of ['Get-ClusteredMailboxServerStatus', 'Get-ClusterQuorum', 'Test-ReplicationHealth'])
    assert.match((await cluster.type(command, '-Format', 'List')).text, /Start-ClusterNode -ForceQuorum/, command);
}

export async function sendTo(cluster: PlannedCluster, address: string): Promise<void> {
  const message = Buffer.from('Subject: queued\r\n\r\nNo copy takes it.\r\n');
  const client = new SmtpClient({ address, port: cluster.ports.smtp, protocol: 'smtp' });
  await waitFor('the message is acknowledged', async () => {
    const [outcome] = await client.send({ sender: 'sender@example.net', recipients: [ANNA.address] }, message);
    return outcome === 'acknowledged' || Promise.reject(new Error(client.lastRefusal));
  }).finally(() => client.close());
}
