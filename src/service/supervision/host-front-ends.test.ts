import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { HostFrontEnds } from './host-front-ends.ts';

test('front ends: a test alert while the access process is down: the advice names no file that only the demo has', async () => {
  const frontEnds = new HostFrontEnds({
    config: { host: 'hub1', hosts: [{ name: 'hub1', roles: ['access'] }] } as unknown as HostConfig,
    dataFolder: 'unused',
    areCopiesOpen: () => true,
    clock: machineClock,
    logger: silentLogger,
  });
  await assert.rejects(frontEnds.testAlert(), {
    code: 'TimedOut',
    message: /does not respond\. See the host's log\.$/,
  });
});
