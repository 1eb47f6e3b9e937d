import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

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
