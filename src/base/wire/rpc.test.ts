import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../testing/manual-clock.ts';
import { MemoryNetwork } from '../testing/memory-network.ts';
import { Rpc } from './rpc.ts';

test('rpc: a question is not answered: the problem names who was asked, and for what', async () => {
  const [clock, network] = [new ManualClock(), new MemoryNetwork()];
  network.host('node2').listen('node2/cluster', (channel) => channel.onFrame(() => undefined));
  const rpc = new Rpc(await network.host('node1').connect('node2/cluster', 1_000), { clock });
  const refused = (timeoutMs: number, message: RegExp): Promise<void> =>
    assert.rejects(rpc.ask('hand-off', Buffer.alloc(0), timeoutMs), { message });
  const late = refused(100, /^Cannot ask node2 for hand-off: no answer within 100 ms/);
  const open = refused(5_000, /^Cannot ask node2 for hand-off: the connection is closed/);
  await clock.advance(100);
  network.cut('node2');
  await Promise.all([late, open]);
  await refused(100, /^Cannot ask node2 for hand-off: the connection is closed/);
});
