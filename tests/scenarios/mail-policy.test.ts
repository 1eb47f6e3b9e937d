import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { contextFor } from '../../src/admin/confinement/confinement.ts';
import { changePolicy, readPolicy } from '../../src/admin/policy/stored-policy.ts';
import { registry } from '../../src/admin/registry.ts';
import { HIGHEST_LEVEL, neededLevel } from '../../src/base/format-levels.ts';
import { silentLogger as logger } from '../../src/base/logger.ts';
import { MIB } from '../../src/base/units.ts';
import { publishedPolicy } from '../../src/cluster/register/organisation.ts';
import type { PolicyPart } from '../../src/mail/policy/policy-part.ts';
import { PolicyCache } from '../../src/transport/policy/policy-cache.ts';
import { withoutCryptography } from '../life-cycle/world/front-end.ts';
import { CUSTOMERS } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const words: PolicyPart<readonly string[]> = { name: 'words', empty: [] };
const [OWN = '', OTHER = ''] = CUSTOMERS;

async function start(t: TestContext, level = HIGHEST_LEVEL) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World(level);
  t.after(() => world.close());
  await world.start();
  const { cluster } = world;
  const disk: { bytes?: Buffer } = {};
  const file = { load: async () => disk.bytes, save: async (bytes: Buffer) => void Object.assign(disk, { bytes }) };
  const startHub = (finders = cluster.finders) => {
    const published = () => publishedPolicy(cluster.document());
    const cache = new PolicyCache({ published, file, finders: () => finders, logger });
    return async (domain?: string) => (await world.finish(cache.current()))?.value(words, domain);
  };
  const set = (value: readonly string[]) => world.finish(changePolicy(cluster, words, () => value));
  return { world, cluster, disk, startHub, set };
}

test('mail policy: concurrent changes: none is lost, and every storage group has them after a failover', async (t) => {
  const { world, cluster, startHub } = await start(t);
  const wanted = ['a', 'b', 'é'.repeat(5_000)];
  await world.finish(Promise.all(wanted.map((word) => changePolicy(cluster, words, (all) => [...all, word].sort()))));
  for (const finder of cluster.finders) {
    await world.failOver(finder.storageGroup);
    const { settings } = cluster.hosted(finder.storageGroup).store.outbox;
    assert.deepEqual(settings.policy(), [{ name: 'policy/words', value: JSON.stringify(wanted) }]);
    assert.deepEqual(
      settings.all().map(({ name }) => name),
      ['connector/out'],
    );
  }
  assert.deepEqual(await startHub()(), wanted);
});

test('mail policy: a hub restarts without storage groups: it uses its file only if that is current', async (t) => {
  const { disk, startHub, set } = await start(t);
  assert.deepEqual(await startHub([])(), []);
  await set(['a']);
  assert.equal(await startHub([])(), undefined);
  const running = startHub();
  assert.equal(await running(), await running(), 'it is parsed once');
  assert.deepEqual(await startHub([])(), ['a']);
  await set(['b']);
  assert.equal(await startHub([])(), undefined);
  assert.deepEqual(await running(), ['b']);
  disk.bytes = Buffer.from('[{"name');
  assert.equal(await startHub([])(), undefined);
  assert.deepEqual(await startHub()(), ['b']);
  await set([]);
  assert.deepEqual(await startHub([])(), []);
});

test('mail policy: out of reach: MAIL FROM is deferred until a copy responds', async (t) => {
  const { world, set } = await start(t);
  const begins = () => world.finish(world.frontEnd.connect('smtp').from('a@far.test'));
  world.frontEnd.cutOffHub(true);
  assert.equal(await begins(), true);
  await set(['a']);
  assert.equal(await begins(), false);
  world.frontEnd.cutOffHub(false);
  await world.deliverWaitingMail();
  assert.equal(await begins(), true);
});

test("mail policy: a domain's part: only its present owner reaches it", async (t) => {
  const { world, cluster, startHub } = await start(t);
  cluster.caller = { name: 'customer', domains: [OWN] };
  const confined = contextFor(cluster, registry.find('Get-Mailbox'), []);
  await world.finish(changePolicy(confined, words, () => ['a'], OWN));
  for (const domain of [OTHER, undefined]) {
    await assert.rejects(world.finish(readPolicy(confined, words, domain)), { code: 'PermissionDenied' });
    await assert.rejects(world.finish(changePolicy(confined, words, () => ['b'], domain)), {
      code: 'PermissionDenied',
    });
  }
  const hub = startHub();
  assert.deepEqual([await hub(OWN), await hub(OTHER), await hub()], [['a'], [], []]);
  cluster.described = { ...cluster.described, domainIds: { [OWN]: { id: 'next', addedMs: 1 } } };
  assert.deepEqual([await hub(OWN), await world.finish(readPolicy(confined, words, OWN))], [[], []]);
});

test('mail policy: a part that is too large: it is refused', async (t) => {
  await assert.rejects((await start(t)).set(['x'.repeat(MIB)]), { code: 'PolicyTooLarge' });
});

test('mail policy: below its format level: it is empty, and changes are refused', async (t) => {
  const { cluster, set } = await start(t, neededLevel.mailPolicy - 1);
  assert.deepEqual(await readPolicy(cluster, words), []);
  await assert.rejects(set(['a']), { code: 'FormatLevelTooLow' });
});
