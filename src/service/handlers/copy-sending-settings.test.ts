import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AdminContext } from '../../admin/context.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { copySendingSettings } from './copy-sending-settings.ts';

/** `First` has the settings a and b. `New` has a, and is mounted after `mountMs`. */
async function copyToNewGroup(mountMs: number) {
  const clock = new ManualClock();
  const mountedMs = clock.monotonicMs() + mountMs;
  const groups: Record<string, object[]> = { First: [{ name: 'a' }, { name: 'b' }], New: [{ name: 'a' }] };
  const ask = async (group: string, _method: unknown, request?: { settings: object[] }) => {
    if (group === 'New' && clock.monotonicMs() < mountedMs) throw temporaryProblem('NotActive', 'Cannot ask New.');
    groups[group]?.push(...(request?.settings ?? []));
    return { settings: groups[group] };
  };
  const copying = copySendingSettings({ askActiveCopy: ask as AdminContext['askActiveCopy'] }, clock, {
    from: 'First',
    to: 'New',
  });
  await Promise.all([copying, clock.advance(60_000)]);
  return groups['New'];
}

test('sending settings: a new storage group gets those that it lacks, once it is mounted', async () => {
  assert.deepEqual(await copyToNewGroup(5_000), [{ name: 'a' }, { name: 'b' }]);
});

test('sending settings: the new storage group is never mounted: the request fails', async () => {
  await assert.rejects(copyToNewGroup(Infinity), { code: 'NotActive' });
});
