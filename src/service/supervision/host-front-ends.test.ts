import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { CAN_SHARE_PORTS } from '../../platform/network/shared-ports.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { HostFrontEnds } from './host-front-ends.ts';

function unstarted(t: TestContext, accessProcesses: number): HostFrontEnds {
  const hosts = [{ name: 'hub1', roles: ['hub', 'access'] }];
  const frontEnds = new HostFrontEnds({
    config: { host: 'hub1', hosts, accessProcesses } as unknown as HostConfig,
    dataFolder: import.meta.dirname,
    areCopiesOpen: () => true,
    clock: machineClock,
    logger: silentLogger,
  });
  t.after(() => frontEnds.stop());
  return frontEnds;
}

test('front ends: an access process fails: the host keeps its address if that one has exited, not if it hangs', {
  skip: !CAN_SHARE_PORTS,
}, async (t) => {
  const frontEnds = unstarted(t, 2);
  const responsiveWith = (...states: readonly ('serves' | 'exited' | 'hangs')[]): Promise<boolean> => {
    t.mock.restoreAll();
    for (const [index, frontEnd] of frontEnds.processes.entries()) {
      t.mock.method(frontEnd, 'isResponsive', async () => states[index] === 'serves');
      t.mock.getter(frontEnd, 'hasResponded', () => states[index] !== 'exited');
    }
    return frontEnds.areResponsive(1);
  };
  assert.equal(await responsiveWith('serves', 'exited', 'serves'), true);
  assert.equal(await responsiveWith('serves', 'serves', 'hangs'), false);
  assert.equal(await responsiveWith('serves', 'exited', 'exited'), false);
  assert.equal(await responsiveWith('exited', 'serves', 'serves'), false);
});

test('front ends: a test alert while the access process is down: the advice names no file that only the demo has', async (t) => {
  const frontEnds = unstarted(t, 1);
  await assert.rejects(frontEnds.testAlert(), {
    code: 'TimedOut',
    message: /does not respond\. See the host's log\.$/,
  });
});
