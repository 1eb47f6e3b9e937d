import assert from 'node:assert/strict';
import { test } from 'node:test';
import { neededLevel } from '../base/format-levels.ts';
import { policyDigest, policySettingName } from '../mail/policy/policy-part.ts';
import { digestApplied } from './digest.ts';
import { MemoryJournal } from './testing/memory-journal.ts';
import { takenOver } from './testing/rules-world.ts';
import { makeWorld, rebuild } from './testing/store-world.ts';

test('policy rows: the migration: every part keeps its bytes and the digest, and no annotation is left', async () => {
  const old = makeWorld({ journal: new MemoryJournal({ formatLevel: neededLevel.policyTable - 1 }) });
  await old.store.migrate();
  const names = ['rules', 'lists'].flatMap((part) => [policySettingName(part), policySettingName(part, 'a.test')]);
  for (const [index, name] of names.entries())
    await old.store.outbox.settings.setPolicy(name, JSON.stringify('ü'.repeat(index * 30_000)), '');
  const [world, before] = [takenOver(old), old.store.outbox.settings.policy()];
  const annotations = () =>
    world.database.connection.prepare("SELECT 1 FROM annotation WHERE name GLOB 'policy*'").all();
  assert.ok(annotations().length > names.length);
  await world.store.migrate();
  const { settings } = world.store.outbox;
  assert.deepEqual([settings.policy(), annotations()], [before, []]);
  const [first = '', second = ''] = names;
  await settings.setPolicy(first, null, policyDigest(settings.policy(first)) ?? '');
  await settings.setPolicy(second, '{}', policyDigest(settings.policy(second)) ?? '');
  assert.deepEqual([settings.policy(first), settings.policy(second)], [[], [{ name: second, value: '{}' }]]);
  world.journal.records.unshift(...old.journal.records);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});
