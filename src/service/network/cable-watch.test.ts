import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { onlyNetwork } from '../../cluster/networks/cluster-network.ts';
import { CableWatch } from './cable-watch.ts';

test('cables: one that comes out is told once, and again when it was back', () => {
  const connected = new Set(['10.0.0.1', '192.0.2.1']);
  const told: string[] = [];
  const network = (name: string, address: string) => ({ ...onlyNetwork({ A: address, B: '10.0.0.9' }), name });
  const watch = new CableWatch({
    host: 'A',
    networks: () => [network('Private', '10.0.0.1'), network('Public', '192.0.2.1')],
    isConnected: (address) => connected.has(address),
    onOut: ({ name }) => void told.push(name),
    clock: new ManualClock(),
    logger: silentLogger,
  });
  watch.look();
  connected.delete('192.0.2.1');
  watch.look();
  watch.look();
  assert.deepEqual([told, watch.isOut('Public'), watch.isOut('Private')], [['Public'], true, false]);
  connected.add('192.0.2.1');
  watch.look();
  connected.delete('192.0.2.1');
  watch.look();
  assert.deepEqual(told, ['Public', 'Public']);
});
