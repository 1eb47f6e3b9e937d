import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { settle } from '../../base/testing/manual-clock.ts';
import { keepRunning } from './start-service.ts';

test('join with --data: a step fails: the host is stopped, unless the cluster may need it; the command fails either way', async () => {
  for (const isNeeded of [false, true]) {
    const ended = Promise.withResolvers<void>();
    let isStopped = false;
    const stop = async (): Promise<void> => {
      isStopped = true;
    };
    const service = {
      dataFolder: '/data',
      isBelow: true,
      failed: new Promise<never>(() => undefined),
      ended: ended.promise,
      stop,
    };
    const work = () => Promise.reject(new Problem('MoveRefused', 'Cannot move mbx01.'));
    const printed: string[] = [];
    const running = keepRunning(
      service,
      work,
      (line) => printed.push(line),
      () => isNeeded,
    );
    const failed = assert.rejects(running, { code: 'MoveRefused' });
    await settle();
    assert.deepEqual([isStopped, printed.includes('Cannot move mbx01.')], [!isNeeded, isNeeded]);
    ended.resolve();
    await failed;
  }
});
