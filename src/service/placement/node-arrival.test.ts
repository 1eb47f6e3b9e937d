import assert from 'node:assert/strict';
import { test } from 'node:test';
import { placingLimits } from '../../admin/placement/limits.ts';
import { PlacingCluster } from '../../admin/placement/testing/placing-cluster.ts';
import { PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { silentLogger } from '../../base/logger.ts';
import { settle } from '../../base/testing/manual-clock.ts';
import { removeMachine } from '../../cluster/register/configuration/configuration-changes.ts';
import { CopyMaker } from './copy-maker.ts';
import { completeArrival, hasArrivalWork } from './node-arrival.ts';

const DIED = 'the host died';

/** n0 to n2 vote, and there is no witness. n3 is the new machine. */
class Site extends PlacingCluster {
  /** The number of changes after which the host dies. */
  changesLeft = Number.POSITIVE_INFINITY;

  static async withDead(...dead: string[]): Promise<Site> {
    const site = new Site({ First: ['n0', 'n1', 'n2'], Second: ['n2', 'n1'], Third: ['n0', 'n2'] });
    site.witness = undefined;
    site.acceptorPlaces = site.acceptorPlaces.slice(0, 3);
    await site.changeRegister((document) => removeMachine(document, 'mbx01', 'n3'));
    for (const host of dead) site.silentHosts.add(host);
    return site;
  }

  override async changeRegister(change: Parameters<PlacingCluster['changeRegister']>[0]): Promise<boolean> {
    if (this.changesLeft-- === 0) throw new Error(DIED);
    return await super.changeRegister(change);
  }

  add(more: object = { Replace: 'N1' }): Promise<unknown> {
    return this.run('Add-ClusterNode', { Identity: 'n3', Address: '192.0.2.13', ...more });
  }

  override get configuration() {
    const { hosts, ...others } = super.configuration;
    return { ...others, hosts: hosts.map((host) => (host.name === 'n3' ? { ...host, address: '192.0.2.13' } : host)) };
  }

  on(hostName: string): this {
    return Object.assign(this, { hostName });
  }

  async seedAll(): Promise<void> {
    const maker = new CopyMaker({ context: () => this.on('n0'), clock: this.clock, logger: silentLogger });
    for (let round = 0; round < 5; round++) {
      await this.clock.advance(placingLimits.longestRetryMs);
      maker.seen(this.document());
      await maker.look();
      await settle();
    }
  }

  get outcome(): object {
    const { storageGroups, evicted, nodeReplacements } = this.document();
    const copies = Object.values(storageGroups).map((group) => [...group.copies, group.wantedCopies ?? ''].join(' '));
    return { votes: this.acceptorPlaces.map(({ name }) => name), copies, evicted, nodeReplacements };
  }
}

const REPLACED = {
  votes: ['n0', 'n2', 'n3'],
  copies: ['n0 n3 n2 ', 'n2 n3 ', 'n0 n2 '],
  evicted: ['n1'],
  nodeReplacements: undefined,
};

test('replacement: the new node takes the vote at once, and the old one goes only when all its copies are in sync', async () => {
  const site = await Site.withDead('n1');
  await site.add();
  assert.partialDeepStrictEqual(site.outcome, { votes: REPLACED.votes, copies: ['n0 n1 n3 n2 ', 'n2 n1 n3 '] });
  assert.equal((await site.run('Get-ClusterNode', { Identity: 'n1' }))[0]?.['ReplacedBy'], 'n3');
  assert.equal(hasArrivalWork(site.document(), 'n3'), false);
  await site.seedAll();
  assert.equal(hasArrivalWork(site.document(), 'n3'), true);
  await completeArrival(site.on('n3'), silentLogger);
  assert.deepEqual(site.outcome, REPLACED);
});

test('replacement: the host dies before any one of its changes, and the step is repeated: the same outcome', async () => {
  for (let changes = 0, hasDied = true; hasDied; changes++) {
    const site = await Site.withDead('n1');
    site.changesLeft = changes;
    for (const step of [() => site.add(), () => site.seedAll(), () => completeArrival(site.on('n3'), silentLogger)]) {
      await step().catch((error: Error) => {
        assert.equal(error.message, DIED);
        return step();
      });
    }
    hasDied = site.changesLeft < 0;
    assert.deepEqual(site.outcome, REPLACED, `after ${changes} changes`);
  }
});

test('replacement: the new node is evicted: it is cancelled, and the old node keeps its copies', async () => {
  const site = await Site.withDead('n1');
  await site.add();
  await site.run('Remove-ClusterNode', { Identity: 'n3', NoReplacement: true, WitnessShare: '/mnt/witness' });
  const copies = ['n0 n1 n2 ', 'n2 n1 ', 'n0 n2 '];
  assert.deepEqual(site.outcome, {
    votes: ['n0', 'n2', 'witness'],
    copies,
    evicted: ['n3'],
    nodeReplacements: undefined,
  });
});

test('replacement: what cannot work: is refused before anything changes', async () => {
  const refused = async (site: Site, Replace: string, code: string): Promise<void> => {
    const before = site.outcome;
    await assert.rejects(site.add({ Replace }), { code });
    assert.deepEqual(site.outcome, before);
  };
  await refused(await Site.withDead(), 'hub1', 'HostNotFound');
  await refused(await Site.withDead('n2'), 'n2', 'NotActive');
  const upgrading = await Site.withDead('n1');
  await upgrading.changeRegister((document) => ({ ...document, formatLevel: PREVIOUS_LEVEL }));
  await refused(upgrading, 'n1', 'FormatLevelTooLow');
  const begun = await Site.withDead('n1');
  await begun.add();
  await assert.rejects(begun.run('New-ClusterToken', { Replace: 'n1' }), { code: 'NodeBeingReplaced' });
});

test('replacement: an archive folder and a spam filter are in use: they are listed with DNS', async () => {
  const site = await Site.withDead('n1');
  const archive = { to: '/mnt/nas', sealedKey: 'key', history: 'one', keepMs: 1, sinceMs: 1 };
  await site.changeRegister((document) => ({
    ...document,
    archive,
    transport: { spamFilter: 'http://127.0.0.1:11333' },
  }));
  await site.add();
  const tasks = site.progress.filter((line) => line.startsWith('To do'));
  assert.match(tasks.join('\n'), /^.*DNS records that name n1.*\n.*archive at \/mnt\/nas.*\n.*spam filter.*:11333$/);
});
