import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { AdminContext } from '../../admin/context.ts';
import { domainsWithIds } from '../../admin/hosting/domain-owners.ts';
import { type AuditQuery, type AuditRecord, auditMethods } from '../../admin/security/audit-methods.ts';
import { GROUP } from '../../admin/testing/fake-cluster.ts';
import { hostingWorld } from '../../admin/testing/hosting-world.ts';
import { Problem } from '../../base/problem.ts';
import { AuditFiles } from './audit-files.ts';
import { auditedCommand } from './audited-command.ts';

function story(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-audit-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [{ cluster, as }, files] = [hostingWorld(), new AuditFiles(folder)];
  const context: AdminContext = cluster;
  const askHost = cluster.askHost.bind(cluster);
  context.askHost = async (host, method, query) =>
    method.name === auditMethods.search.name
      ? ((await files.search(query as AuditQuery)) as never)
      : await askHost(host, method, query);
  const log = { hasRoom: () => true, record: (record: AuditRecord) => files.add([record]).then(() => true) };
  const withIds = async (domains: readonly string[]) => domainsWithIds(cluster.document(), domains);
  let count = 0;
  /** The caller of each command is its number, from 1. */
  const give = (command: string, parameters: Record<string, unknown>, domains?: readonly string[]) => {
    const origin = { caller: String(++count), domains, source: 'HTTP', address: null };
    const auditing = { log, host: 'a', clock: { wallMs: () => count }, origin, withIds, warn: assert.fail };
    return auditedCommand(auditing, { command, parameters }, (note) => {
      context.noteRecipient = note;
      return as(domains)(command, parameters);
    });
  };
  const found = async (name?: unknown, domains?: readonly string[]) => {
    const rows = await as(domains)('Search-AdminAuditLog', name === undefined ? {} : { ObjectIds: [name] });
    return rows.map((row) => Number(row['Caller'])).reverse();
  };
  const make = async (Identity: string) => (await give('New-Mailbox', { Identity, StorageGroup: GROUP }))[0]?.['Guid'];
  return { cluster, files, give, found, make };
}

test("audit search: a mailbox's entries are found by any name and after a rename, and are not the newcomer's", async (t) => {
  const { cluster, files, give, found, make } = story(t);
  const anna = await make('anna@own.test');
  await give('Set-Mailbox', { Identity: anna, DisplayName: 'Boss' });
  await give('Set-Mailbox', { Identity: 'Boss', PrimarySmtpAddress: 'berg@own.test' });
  await make('bo@own.test');
  await give('Set-Mailbox', { Identity: 'bo', ForwardingAddress: 'anna@own.test' });
  await give('New-DistributionGroup', { Identity: 'all@own.test', Members: ['berg@own.test'], StorageGroup: GROUP });
  await give('Remove-DistributionGroupMember', { Identity: 'all', Member: ['berg@own.test'] });
  for (const name of [anna, 'berg', 'Boss', 'anna@own.test']) assert.deepEqual(await found(name), [1, 2, 3, 5, 6, 7]);
  await give('Remove-Mailbox', { Identity: 'berg' });
  assert.deepEqual(await found('berg@own.test'), [1, 2, 3, 5, 6, 7, 8]);
  await make('berg@own.test');
  const old = { id: 'old', atMs: 0, host: 'a', caller: '0', source: 'Shell', address: null, object: null };
  await files.add([{ ...old, command: 'Set-Mailbox', parameters: { Identity: 'berg@own.test' }, result: 'Succeeded' }]);
  assert.deepEqual(await found('berg@own.test'), [0, 9]);
  assert.deepEqual(await found(anna), [1, 2, 3, 5, 6, 7, 8]);
  cluster.answerCopy = () => Promise.reject(new Problem('NotActive', 'It is dismounted.'));
  assert.deepEqual(await found('bo@own.test'), [4], 'by text, while the storage groups are down');
});

test("audit search: a domain's next owner sees only her own administrators' entries", async (t) => {
  const { give, found } = story(t);
  const own = ['own.test'];
  const fail = () => assert.rejects(give('Remove-Mailbox', { Identity: 'nobody' }, own));
  for (const expected of [1, 4, 7]) {
    await fail();
    assert.deepEqual(await found(undefined, own), [expected]);
    await give('Remove-AcceptedDomain', { Identity: 'own.test' });
    await give('Add-AcceptedDomain', { DomainName: 'own.test' });
  }
});

test('audit search: a command that failed before it had resolved all names: is found by each of them', async (t) => {
  const { give, found, make } = story(t);
  for (const name of ['anna', 'bo']) await make(`${name}@own.test`);
  await assert.rejects(give('Set-Mailbox', { Identity: 'anna@own.test', AddEmailAddress: ['bo@own.test'] }));
  assert.deepEqual(await found('anna@own.test'), [1, 3]);
  assert.deepEqual(await found('bo@own.test'), [2, 3]);
});
