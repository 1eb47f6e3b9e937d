import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import type { ChangeOf, Settings } from '../../settings/setting.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { allowedSettings } from './setting-parameters.ts';

const settings = {
  released: { name: 'Released', kind: 'count', description: 'The previous release knows it.', byDefault: 1 },
  added: { name: 'Added', kind: 'count', description: 'This version adds it.', byDefault: 1, level: HIGHEST_LEVEL },
} as const satisfies Settings;

function allowedAt(formatLevel: number, change: ChangeOf<typeof settings>) {
  return allowedSettings({ ...new FakeCluster().document(), formatLevel }, settings, change, 'Cannot set it');
}

test('settings: a tag above the level of the cluster: the setting is refused until the level is raised', () => {
  assert.throws(() => allowedAt(PREVIOUS_LEVEL, { released: 2, added: 2 }), { code: 'FormatLevelTooLow' });
  assert.deepEqual(allowedAt(HIGHEST_LEVEL, { released: 2, added: 2 }), { released: 2, added: 2 });
});

test('settings: a form sends back the default of a setting above the level: it is dropped, and the rest is set', () => {
  assert.deepEqual(allowedAt(PREVIOUS_LEVEL, { released: 2, added: 1 }), { released: 2 });
});
