import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AdminContext } from '../../admin/context.ts';
import { hostMethods } from '../../admin/host-methods.ts';
import { FakeCluster, GROUP } from '../../admin/testing/fake-cluster.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { encodeBody, handler } from '../../base/wire/method.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { HostLinks } from '../../processes/common/host-links.ts';
import { AdminService, type AdminServiceOptions, type Call } from './admin-service.ts';

test('commands: a list lacks a storage group, a setting is unwise: the answer says it to whoever hears no progress', async () => {
  const cluster = new FakeCluster();
  cluster.others = { Second: cluster.group };
  cluster.server = { ...cluster.server, storageGroups: [GROUP, 'Second'] };
  const config = { host: 'hub1', hosts: [{ name: 'hub1', roles: ['access'] }] };
  const context: Partial<AdminContext> = {
    configuration: { hosts: [], storageGroups: [], witness: undefined },
    register: () => cluster.register(),
    changeRegister: (change) => cluster.changeRegister(change),
    askActiveCopy: async (group) => {
      if (group === GROUP) return { mailboxes: [], next: null, total: 0 } as never;
      throw new Problem('NotActive', 'It is dismounted');
    },
  };
  const service = new AdminService({
    config: config as unknown as AdminServiceOptions['config'],
    context: (reportProgress) => ({ ...context, reportProgress }) as AdminContext,
    handlers: [],
    audit: { hasRoom: () => true, record: async () => true },
    clock: machineClock,
    logger: silentLogger,
  });
  const run = async (command: string, parameters: object) =>
    JSON.parse(
      String(
        await service.command(encodeBody({ command, parameters }), { from: 'hub1', source: 'Shell' }, () => undefined),
      ),
    );
  assert.deepEqual(await run('Get-Mailbox', {}), {
    rows: [],
    warnings: ['Not shown: mbx01\\Second. It is dismounted'],
  });
  const small = await run('Set-TransportConfig', { MaxDumpsterSizePerStorageGroup: '20MB' });
  assert.match(String(small.warnings), /^Warning: 20MB is less than/);
  assert.deepEqual(await run('Set-TransportConfig', { MaxDumpsterSizePerStorageGroup: '75MB' }), { rows: [] });
});

test('commands: a request reports progress after its response: the next one on the connection does not get it', async () => {
  const [network, clock] = [new MemoryNetwork(), new ManualClock()];
  const reporters: Call['onProgress'][] = [];
  const reportAll = handler(hostMethods.nudge, (_request, { onProgress }: Call) => {
    reporters.push(onProgress);
    for (const [index, report] of reporters.entries()) report(`request ${index}`);
  });
  const service = new AdminService({ handlers: [reportAll], clock } as unknown as AdminServiceOptions);
  let connections = 0;
  network.host('node1').listen('node1/cluster', (channel) => {
    connections += 1;
    service.serve(channel, () => undefined, { ping: () => Buffer.from('{}') });
  });
  const links = new HostLinks({ network: network.host('hub1'), clock });
  const heard: string[][] = [[], []];
  for (const lines of heard) await links.askLong('node1', hostMethods.nudge, undefined, (line) => lines.push(line));
  assert.deepEqual([connections, heard], [1, [['request 0'], ['request 1']]]);
});
