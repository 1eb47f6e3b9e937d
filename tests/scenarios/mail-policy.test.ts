import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { gatherServiceFacts } from '../../src/admin/cluster/service-state.ts';
import { contextFor } from '../../src/admin/confinement/confinement.ts';
import { organisationChecks, spreadOrganisation } from '../../src/admin/organisation.ts';
import { changePolicy, readPolicy } from '../../src/admin/policy-storage/stored-policy.ts';
import { registry } from '../../src/admin/registry.ts';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { silentLogger as logger } from '../../src/base/logger.ts';
import { MIB } from '../../src/base/units.ts';
import { MAX_BOUND_DOMAINS } from '../../src/cluster/limits.ts';
import { publishedPolicy, publishVersion } from '../../src/cluster/register/configuration/organisation.ts';
import { type PolicyPart, policyDigest } from '../../src/mail/policy/policy-part.ts';
import { POLICY_BYTES } from '../../src/store/limits.ts';
import { PolicyCache } from '../../src/transport/policy/policy-cache.ts';
import { withoutCryptography } from '../life-cycle/world/front-end.ts';
import { CUSTOMERS, OPERATOR, SECOND } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const words: PolicyPart<readonly string[]> = { name: 'words', empty: [] };
const [OWN = '', OTHER = ''] = CUSTOMERS;

async function start(t: TestContext) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World();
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

test('mail policy: the storage groups lack only a change of other settings: a new hub still gets it', async (t) => {
  const { cluster, startHub, set } = await start(t);
  await set(['a']);
  await cluster.changeRegister((now) => publishVersion(now, { version: 99, stamp: 'lost' }, now.organisation?.policy));
  assert.deepEqual(await startHub()(), ['a']);
});

test('mail policy: a change is lost before the register names it: the hub stops applying it', async (t) => {
  const { cluster, startHub, set } = await start(t);
  await set(['a']);
  const { settings } = cluster.hosted(GROUP).store.outbox;
  const [before, name] = [settings.version(), 'policy/words'];
  await settings.setPolicy(name, '["b"]', policyDigest(settings.policy()) ?? '');
  const hub = startHub(cluster.finders.slice(0, 1));
  assert.deepEqual([await hub(), await hub()], [['b'], ['b']]);
  await settings.replace([{ name, value: Buffer.from('["a"]') }], before, settings.version().stamp);
  assert.deepEqual(await hub(), ['a']);
});

test('mail policy: only an offline storage group can have it: the health check names that, and mounting heals', async (t) => {
  const { world, cluster, startHub, set } = await start(t);
  const hub = startHub();
  const health = async () => {
    await world.finish(spreadOrganisation(cluster));
    const checks = await world.finish(organisationChecks(cluster, await gatherServiceFacts(cluster)));
    return checks
      .filter(({ check }) => check === 'MailPolicy')
      .map(({ error }) => error ?? 'Passed')
      .join();
  };
  await set(['a']);
  await cluster.changeRegister((now) => publishVersion(now, { version: 99, stamp: 'lost' }, 'lost'));
  cluster.others = { [SECOND]: { ...cluster.group, active: null } };
  assert.match(await health(), /defer all mail: mount or restore \S+Second$/);
  assert.equal(await hub(), undefined);
  cluster.others = { [SECOND]: cluster.group };
  assert.deepEqual([await health(), await hub()], ['Passed', ['a']]);
});

test('mail policy: some domains fill the space: others keep their reserve, and all can shrink', async (t) => {
  assert.ok(MAX_BOUND_DOMAINS * POLICY_BYTES.domain < POLICY_BYTES.allDomains);
  const limits = { ...POLICY_BYTES };
  t.after(() => Object.assign(POLICY_BYTES, limits));
  Object.assign(POLICY_BYTES, { domain: 1_000, allDomains: 1_000, reservedPerDomain: 100 });
  const { world, cluster } = await start(t);
  const fill = (domain: string | undefined, length: number, name = 'words') =>
    world.finish(changePolicy(cluster, { name, empty: '' }, () => 'x'.repeat(length), domain));
  await fill(OWN, 990);
  await assert.rejects(fill(OWN, 50, 'more'), { message: /rules of a\.test would exceed/ });
  await assert.rejects(fill(OTHER, 200), { message: /all domains would exceed/ });
  await fill(OTHER, 90);
  await fill(OWN, 980);
  await fill(undefined, 2_000);
});

test('mail policy: Remove-AcceptedDomain: only the parts of that domain go, from every storage group', async (t) => {
  const { world, cluster } = await start(t);
  cluster.described = { ...cluster.described, acceptedDomains: [...CUSTOMERS, 'c.test'] };
  for (const [name, domain] of [
    ['words', OWN],
    ['words', 'c.test'],
    ['more', 'c.test'],
  ] as const)
    await world.finish(changePolicy(cluster, { ...words, name }, () => ['a'], domain));
  await world.execute(OPERATOR, 'Remove-AcceptedDomain', { Identity: 'C.test' });
  for (const { store } of world.groups)
    assert.deepEqual(store.outbox.settings.policy(), [{ name: `policy/words@${OWN}#`, value: '["a"]' }]);
});
