/** Real storage groups, the real commands' way to them, and a register in memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AdminContext } from '../../admin/context.ts';
import { askOrganisation, changeOrganisation, homeOutside, spreadOrganisation } from '../../admin/organisation.ts';
import { FakeCluster, GROUP } from '../../admin/testing/fake-cluster.ts';
import { present } from '../../base/assert.ts';
import { silentLogger } from '../../base/logger.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import type { Method } from '../../base/wire/method.ts';
import type { RegisterDocument, StorageGroupRecord } from '../../cluster/register/register-document.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import { policyDigest } from '../../mail/policy/policy-part.ts';
import { noTracking } from '../../mail/transit/tracking.ts';
import { settingsHandlers } from '../../mailbox/handlers/settings-handlers.ts';
import { MIGRATIONS } from '../../store/database/migrations.ts';
import type { Fact } from '../../store/facts.ts';
import { VERSION_SETTING } from '../../store/outbox/organisation-settings.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { activated, asOldData } from '../../store/testing/old-data.ts';
import { makeWorld, rebuild, type World } from '../../store/testing/store-world.ts';
import { OrganisationSync } from './organisation-sync.ts';

const NAMES = ['A', 'B', 'C'];
const sample = await new FakeCluster().register();
const record = present(sample.storageGroups[GROUP], 'The sample has it');

const connector = (name: string, fqdn: string | null = null) => ({
  name,
  connector: { name, addressSpaces: ['*'], smartHosts: [], user: null, fqdn, requiresTls: false, isEnabled: true },
});

class Organisation {
  readonly clock = new ManualClock();
  readonly worlds = new Map<string, World>();
  readonly said: string[] = [];
  readonly context: AdminContext;
  document: RegisterDocument;
  /** Whether the next question is lost, before or after it was carried out. */
  fails = (): boolean => false;
  readonly #keeper: OrganisationSync;
  #epoch = 0;

  constructor() {
    const storageGroups = Object.fromEntries(NAMES.map((name) => [name, record]));
    const [server = '', serverRecord] = Object.entries(sample.clusteredMailboxServers)[0] ?? [];
    const clusteredMailboxServers = { [server]: { ...present(serverRecord, 'It has one'), storageGroups: NAMES } };
    this.document = { ...sample, storageGroups, clusteredMailboxServers };
    for (const name of NAMES) this.#open(name);
    const ask = this.ask.bind(this);
    const changeRegister: AdminContext['changeRegister'] = async (change) => {
      const next = change(this.document);
      this.document = next ?? this.document;
      return next !== undefined;
    };
    const host = record.active ?? '';
    this.#keeper = new OrganisationSync({ host, ask, changeRegister, clock: this.clock, logger: silentLogger });
    const context = {
      register: async () => this.document,
      changeRegister,
      askActiveCopy: ask,
      askHost: () => this.#keeper.settle(this.document),
      reportProgress: (line: string) => this.said.push(line),
    };
    this.context = context as unknown as AdminContext;
  }

  async ask<Q, A>(name: string, method: Method<Q, A>, request: Q): Promise<A> {
    const away = new Problem('NotActive', `Cannot ask ${name}`, { temporary: true });
    if (this.document.storageGroups[name]?.mounted !== true || this.fails()) throw away;
    const served = {
      store: this.#world(name).store,
      caller: '',
      track: noTracking,
      outgoing: assert.fail as () => never,
      source: 'administrator' as const,
      searchTurns: undefined as never,
      yieldTurn: async () => undefined,
    };
    const response = await settingsHandlers.find((each) => each.method === method)?.carryOut(request, served);
    if (this.fails()) throw away;
    return response as A;
  }

  set(...given: Parameters<typeof connector>): Promise<void> {
    return changeOrganisation(this.context, settingsMethods.setSendConnector, connector(...given));
  }

  async setPolicy(value: string): Promise<void> {
    const [over = ''] = this.digests;
    await this.ask('A', settingsMethods.setPolicy, { name: 'policy/words', value, over });
    await spreadOrganisation(this.context);
  }

  get digests(): readonly (string | undefined)[] {
    return NAMES.map((name) => policyDigest(this.#world(name).store.outbox.settings.policy()));
  }

  mount(name: string, mounted: boolean): void {
    this.#change(name, { mounted });
  }

  /** A takeover, or a restore, that leaves it without its last records. */
  lose(name: string, records: number): void {
    const { journal, ...world } = this.#world(name);
    journal.records.splice(Math.max(MIGRATIONS.length, journal.records.length - records));
    const { database } = rebuild({ ...world, journal });
    database.commit();
    this.#open(name, database.connection.serialize()).journal.records.push(...journal.records);
  }

  /** As the storage groups of an old release, whose settings have no version. */
  forgetVersions(): void {
    const rewrite = (fact: Fact) => (fact.type === 'SendingSet' && fact.name === VERSION_SETTING ? [] : [fact]);
    for (const [name, world] of this.worlds)
      this.worlds.set(name, activated(asOldData(world, { schemaVersion: Infinity, rewrite })));
  }

  /** The node looks at the register for long enough. */
  async calm(): Promise<void> {
    for (let look = 0; look < 3; look++) {
      await this.clock.advance(60_000);
      await this.#keeper.seen(this.document);
    }
  }

  connectorsOf(name: string): string {
    const settings = this.#world(name).store.outbox.settings.all();
    return settings
      .map(({ value }) => JSON.parse(String(value)))
      .map((each) => each.name + (each.fqdn ?? ''))
      .join();
  }

  get connectors(): readonly string[] {
    return NAMES.map((name) => this.connectorsOf(name));
  }

  #world(name: string): World {
    return present(this.worlds.get(name), name);
  }

  #open(name: string, image?: Uint8Array): World {
    this.#epoch += 1;
    const journal = new MemoryJournal({ epoch: this.#epoch });
    const world = makeWorld({ journal, ...(image && { image }) });
    journal.commit();
    this.worlds.set(name, world);
    this.#change(name, { epoch: this.#epoch });
    return world;
  }

  #change(name: string, change: Partial<StorageGroupRecord>): void {
    const { storageGroups } = this.document;
    const changed = { ...present(storageGroups[name], name), ...change };
    this.document = { ...this.document, storageGroups: { ...storageGroups, [name]: changed } };
  }
}

test('organisation: the home is dismounted: it moves, the others change, and it follows when it is back', async () => {
  const org = new Organisation();
  await org.set('one');
  assert.deepEqual([org.connectors, org.said], [['one', 'one', 'one'], []]);
  org.mount('A', false);
  await org.set('two');
  assert.deepEqual([org.connectors, org.document.organisation?.home], [['one', 'one,two', 'one,two'], 'B']);
  assert.match(org.said.join('\n'), /changed in B from now on\nWarning: A will get/);
  assert.equal((await askOrganisation(org.context, settingsMethods.sendConnectors))[0]?.length, 2);
  org.mount('A', true);
  await org.calm();
  assert.equal(org.connectorsOf('A'), 'one,two');
});

test('organisation: only one that is behind serves: it is shown with a warning, and neither changed nor made the home', async () => {
  const org = new Organisation();
  await org.set('one');
  org.mount('C', false);
  await org.set('two');
  for (const name of NAMES) org.mount(name, name === 'C');
  await org.calm();
  await assert.rejects(org.set('three'), { code: 'OrganisationAway', message: /Mount A/ });
  assert.equal((await askOrganisation(org.context, settingsMethods.sendConnectors))[0]?.length, 1);
  assert.match(org.said.at(-1) ?? '', /may be out of date/);
  org.mount('A', true);
  org.mount('C', false);
  await assert.rejects(homeOutside(org.context, 'A'), /no other online storage group/, 'so it cannot be removed');
});

test('organisation: the home has lost the last change: it comes back from the others; lost by all, the version still rises', async () => {
  const org = new Organisation();
  for (const name of ['one', 'two']) await org.set(name);
  org.lose('A', 2);
  await org.calm();
  assert.deepEqual(org.connectors, ['one,two', 'one,two', 'one,two']);
  for (const name of NAMES) org.lose(name, 2);
  await spreadOrganisation(org.context);
  assert.deepEqual([org.connectors, org.document.organisation?.version], [['one', 'one', 'one'], 3]);
  assert.match(org.said.join(), /Version 2 .* is lost/);
});

test('organisation: an upgrade: what the storage groups have is merged, and each difference is said', async () => {
  const org = new Organisation();
  for (const name of NAMES) await org.ask(name, settingsMethods.setSendConnector, connector('all'));
  await org.ask('B', settingsMethods.setSendConnector, connector('half'));
  await org.ask('A', settingsMethods.setSendConnector, connector('changed', '.new'));
  for (const name of ['B', 'C']) await org.ask(name, settingsMethods.setSendConnector, connector('changed', '.old'));
  org.forgetVersions();
  await spreadOrganisation(org.context);
  assert.deepEqual([...new Set(org.connectors)], ['all,changed.new,half']);
  assert.deepEqual(org.said, [
    'Warning: Send connector changed was missing or different in B, C. All storage groups now use the one from A.',
    'Warning: Send connector half was missing or different in A, C. All storage groups now use the one from B.',
  ]);
});

test('organisation: changes, dismounts, lost questions and lost records: all end the same, and the version never falls', async () => {
  for (let seed = 1; seed <= 15; seed++) {
    const [org, random] = [new Organisation(), new SeededRandom(seed)];
    const losesRecords = seed % 2 === 0;
    const confirmed: string[] = [];
    org.fails = () => random.below(12) === 0;
    for (let step = 0, version = 0; step < 30; step++) {
      const [name = '', what] = [NAMES[random.below(NAMES.length)], random.below(6)];
      if (what === 0) org.mount(name, random.below(2) === 0);
      else if (what === 1 && losesRecords) org.lose(name, random.below(4));
      else if (what === 2) await org.calm();
      else {
        const before = org.said.length;
        await org.set(`c${step}`).then(
          () => org.said.length === before && confirmed.push(`c${step}`),
          (error: unknown) => assert.ok(isProblem(error), String(error)),
        );
      }
      assert.ok((org.document.organisation?.version ?? 0) >= version, `seed ${seed}`);
      version = org.document.organisation?.version ?? 0;
    }
    org.fails = () => false;
    for (const name of NAMES) org.mount(name, true);
    await org.calm();
    assert.equal(new Set(org.connectors).size, 1, `seed ${seed}: ${org.connectors.join(' | ')}`);
    const kept = org.connectorsOf('A').split(',');
    if (!losesRecords)
      assert.deepEqual(
        confirmed.filter((name) => !kept.includes(name)),
        [],
        `seed ${seed}`,
      );
  }
});

test('organisation: logs end within a change of the policy, or the register goes back: it names what all have', async () => {
  for (const lost of [
    [1, 0, 0],
    [1, 2, 3],
    [6, 6, 6],
  ]) {
    for (const published of [0, 1, 2]) {
      const org = new Organisation();
      const documents = [org.document];
      for (const value of ['1', '2']) {
        await org.setPolicy(value);
        documents.push(org.document);
      }
      org.document = present(documents[published], 'It was kept');
      for (const [index, name] of NAMES.entries()) org.lose(name, lost[index] ?? 0);
      await org.calm();
      assert.deepEqual(
        [...new Set(org.digests)],
        [org.document.organisation?.policy],
        `${lost.join()} of ${published}`,
      );
    }
  }
});
