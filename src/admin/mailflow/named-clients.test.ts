import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

test('named clients: empty at first, and apart from trusted addresses; a list waits for format level 7', async () => {
  const cluster = new FakeCluster();
  const set = (parameters: Record<string, string[]>) =>
    execute(cluster, { command: 'Set-TransportConfig', parameters }, 'Server Administrator');
  const kept = async () => (await cluster.register()).transport;
  cluster.formatLevel = 6;
  await assert.rejects(set({ SignedAddresses: ['192.0.2.7'] }), { code: 'FormatLevelTooLow' });
  await set({ SignedAddresses: ['none'], InternalSMTPServers: [] });
  assert.deepEqual(await kept(), {});
  cluster.formatLevel = 7;
  await assert.rejects(set({ SignedAddresses: ['scanner'] }), /an address or a network/);
  await set({ SignedAddresses: ['192.0.2.7'], InternalSMTPServers: ['2001:db8::/64'] });
  await set({ SignedAddresses: ['none'] });
  assert.deepEqual(await kept(), { signedAddresses: [], internalServers: ['2001:db8::/64'] });
});
