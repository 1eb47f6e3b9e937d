import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { type ActivationGrant, type CopyControl, STOPPED } from '../copy-control.ts';
import { DETACH_RETRY_MS } from '../limits.ts';
import { AttachedCopy } from './attached-copy.ts';

const grant = { epoch: 1 } as ActivationGrant;
const control: Partial<CopyControl> = {
  view: () => ({ ...STOPPED, state: 'active' }),
  activate: async () => undefined,
  drain: async () => true,
};

async function started(...failing: string[]) {
  const [steps, fails, clock] = [[] as string[], new Set(failing), new ManualClock()];
  const run = async (step: string): Promise<void> => {
    steps.push(copy.view().isClosed === true ? `${step} while called closed` : step);
    if (fails.has(step)) throw new Error(`no ${step}`);
  };
  const open = () => run('open').then(() => ({ control: control as CopyControl, close: () => run('close') }));
  const copy: AttachedCopy = new AttachedCopy({
    copy: 'a',
    storageGroup: 'g',
    run,
    open,
    onClosed: () => undefined,
    clock,
    logger: silentLogger,
  });
  await copy.start();
  return { copy, steps, fails, clock };
}

test('attached copy: served and moved: mounted around the process, and closed only afterwards', async () => {
  const { copy, steps } = await started();
  await copy.activate(grant);
  assert.equal(await copy.drain('b', 1), true);
  assert.deepEqual(steps, ['detach', 'attach', 'open', 'close', 'detach']);
  assert.equal(copy.view().isClosed, true);
});

test('attached copy: it cannot be detached: no move, and not closed until a later attempt succeeds', async () => {
  const { copy, fails, clock } = await started();
  await copy.activate(grant);
  fails.add('detach');
  assert.equal(await copy.drain('b', 1), false);
  await clock.advance(3 * DETACH_RETRY_MS);
  assert.partialDeepStrictEqual(copy.view(), {
    state: 'failed',
    failedMessage: 'no detach',
    isClosed: false,
    mayBeMounted: true,
  });
  fails.clear();
  await clock.advance(DETACH_RETRY_MS);
  assert.equal(copy.view().isClosed, true);
});

test('attached copy: attaching or opening fails: it is detached', async () => {
  for (const step of ['attach', 'open']) {
    const { copy, steps } = await started(step);
    await assert.rejects(copy.activate(grant), { message: `no ${step}` });
    assert.deepEqual([...steps.slice(-2), copy.view().isClosed], [step, 'detach', true]);
  }
});

test('attached copy: the mount of an earlier run stays: it is not used, and after the end nothing is run', async () => {
  const { copy, steps, clock } = await started('detach');
  await assert.rejects(copy.activate(grant), { code: 'CopyNotRunning' });
  await copy.end();
  await clock.advance(3 * DETACH_RETRY_MS);
  assert.deepEqual([steps, copy.view().isClosed], [['detach'], false]);
});
