import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../../base/problem.ts';
import { SeededRandom } from '../../../../base/random.ts';
import { DEFAULT_CALENDAR } from '../../../../mail/collection-names.ts';
import { startActionWorld } from '../testing/action-world.ts';
import { publishActions } from './publish-actions.ts';

const { publication, publish, unpublish } = publishActions;

test('publish actions: password confirmation and the policy: guard the URL, but not its end', async (t) => {
  const { run, anna } = await startActionWorld(t);
  const [settings, policy] = [{ isJmapEnabled: true, confirmsPassword: false }, { allowsPublishing: true }];
  const logged: unknown[] = [];
  const confirm = async (_visit: unknown, password?: string) => {
    if (password !== 'right') throw new Problem('PasswordRefused', 'Cannot confirm it.');
  };
  const parts = {
    settings: () => settings,
    accountPolicy: () => policy,
    logins: { confirm },
    random: new SeededRandom(1),
    log: (...line: unknown[]) => logged.push(line),
  };
  const collection = { owner: anna.user.guid, ...DEFAULT_CALENDAR };
  const shown = async () => (await run(anna, publication, { collection }, parts)).published;
  const set = (more = {}) => run(anna, publish, { collection, detail: 'full', renews: false, ...more }, parts);
  const made = await set();
  assert.deepEqual([await shown(), await set()], [made, made]);
  assert.ok(!JSON.stringify(logged).includes(made?.path?.slice(-52, -4) ?? ''));
  await assert.rejects(set({ detail: 'freeBusy', version: null }), { code: 'PreconditionFailed' });
  settings.confirmsPassword = true;
  assert.deepEqual(await shown(), { detail: 'full', path: null });
  await assert.rejects(set({ renews: true }), { code: 'PasswordRefused' });
  assert.deepEqual(await set({ password: 'right' }), made);
  policy.allowsPublishing = false;
  await assert.rejects(set({ password: 'right' }), { code: 'PublishingForbidden' });
  await run(anna, unpublish, { collection }, parts);
  assert.equal(await shown(), null);
});
