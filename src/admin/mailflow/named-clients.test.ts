import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

test('named clients: empty at first, and apart from trusted addresses', async () => {
  const cluster = new FakeCluster();
  cluster.transport = undefined;
  const set = (parameters: Record<string, string[]>) =>
    execute(cluster, { command: 'Set-TransportConfig', parameters }, 'Server Administrator');
  const kept = async () => (await cluster.register()).transport;
  await assert.rejects(set({ SignedAddresses: ['scanner'] }), /an address or a network/);
  await set({ SignedAddresses: ['192.0.2.7'], InternalSMTPServers: ['2001:db8::/64'] });
  await set({ SignedAddresses: ['none'] });
  assert.deepEqual(await kept(), { signedAddresses: [], internalServers: ['2001:db8::/64'] });
});
