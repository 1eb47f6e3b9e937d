import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { spamProtectionChecks } from './spam-filter.ts';

test('spam filter: settings: the password is sealed, and goes with its controller', async () => {
  const cluster = new FakeCluster();
  cluster.transport = undefined;
  const set = (parameters: Record<string, string>) =>
    execute(cluster, { command: 'Set-TransportConfig', parameters }, 'Server Administrator');
  const kept = async () => (await cluster.register()).transport;
  const SpamFilterController = 'http://127.0.0.1:11334';
  await assert.rejects(set({ SpamFilterPassword: 'secret' }), /Add -SpamFilterController/);
  await assert.rejects(set({ SpamFilterController, SpamFilterPassword: 'ö'.repeat(129) }), /at most 256 bytes/);
  await set({ SpamFilterController, SpamFilterPassword: 'secret', SpamFilterFailureAction: 'Defer' });
  const controller = { spamController: SpamFilterController, sealedSpamPassword: cluster.sealSetting('secret') };
  assert.deepEqual(await kept(), { defersUnfiltered: true, ...controller });
  await set({ SpamFilterController: 'none' });
  assert.deepEqual(await kept(), { defersUnfiltered: true, spamController: '', sealedSpamPassword: '' });
});

test('spam filter: none was ever set: a cluster with a public name fails a check, until an administrator decides', async () => {
  const cluster = new FakeCluster();
  cluster.transport = undefined;
  const failed = async (fqdn: string) =>
    spamProtectionChecks({ ...(await cluster.register()), internet: { fqdn } }).map(({ check }) => check);
  assert.deepEqual([await failed(''), await failed('mail.example.test')], [[], ['SpamProtection']]);
  await execute(
    cluster,
    { command: 'Set-TransportConfig', parameters: { SpamFilter: 'none' } },
    'Server Administrator',
  );
  assert.deepEqual(await failed('mail.example.test'), []);
});
