import assert from 'node:assert/strict';
import { test } from 'node:test';
import { policyDigest, policySettingName } from '../mail/policy/policy-part.ts';
import { SCHEMA_VERSION_WITH_POLICY } from './database/migrations.ts';
import { digestApplied } from './digest.ts';
import { activated, asOldData } from './testing/old-data.ts';
import { makeWorld, rebuild } from './testing/store-world.ts';

test('policy rows: the migration: every part keeps its bytes and the digest, and no annotation is left', async () => {
  const today = makeWorld();
  const names = ['rules', 'lists'].flatMap((part) => [policySettingName(part), policySettingName(part, 'a.test')]);
  for (const [index, name] of names.entries())
    await today.store.outbox.settings.setPolicy(name, JSON.stringify('ü'.repeat(index * 30_000)), '');
  const old = asOldData(today, { schemaVersion: SCHEMA_VERSION_WITH_POLICY - 1 });
  const before = old.store.outbox.settings.policy();
  const annotations = () => old.database.connection.prepare("SELECT 1 FROM annotation WHERE name GLOB 'policy*'").all();
  assert.ok(annotations().length > names.length);
  const world = activated(old);
  const { settings } = world.store.outbox;
  assert.deepEqual([settings.policy(), annotations()], [before, []]);
  const [first = '', second = ''] = names;
  await settings.setPolicy(first, null, policyDigest(settings.policy(first)) ?? '');
  await settings.setPolicy(second, '{}', policyDigest(settings.policy(second)) ?? '');
  assert.deepEqual([settings.policy(first), settings.policy(second)], [[], [{ name: second, value: '{}' }]]);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});
