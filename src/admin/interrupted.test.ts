/**
 * The host that runs a command may die before or right after any step. The command is then run again, on that host or
 * another. It must reach the same result as an uninterrupted run, or report that it is already done.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem, Problem } from '../base/problem.ts';
import { endStandby, resumeCopy, suspendCopy } from '../cluster/register/configuration/configuration-changes.ts';
import { portsOf } from '../cluster/register/configuration/description.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import type { ClusterConfiguration } from './context.ts';
import { execute } from './registry.ts';
import { FakeCluster, GROUP } from './testing/fake-cluster.ts';

const [FIRST, PASSIVE, THIRD, SECOND] = ['mbx01-node1', 'mbx01-node2', 'mbx01-node3', 'Second'];
const LOCAL = `${FIRST}:local`;
const [DISK, MAIL] = ['/disk2/first', '/mnt/mail'];
const DIED = 'the host died';

interface Order {
  readonly storageGroup: string;
  readonly copy?: string;
  readonly host?: string;
  readonly comment?: string;
  readonly folder?: string;
  readonly step?: string;
  readonly from?: string | null;
  readonly to?: string | null;
  readonly manualResume?: boolean;
  readonly sharedToken?: string;
}

/** Its hosts remember what they were told, as far as the commands here depend on it. */
class MortalCluster extends FakeCluster {
  override hostName = FIRST as 'hub1';
  /** The step at which the host dies: an even one before it is taken, an odd one after. */
  deathAt = Number.POSITIVE_INFINITY;
  #steps = 0;
  #isDead = false;
  /** By host: the register that its holdfast.yaml follows. */
  readonly #learned: Record<string, RegisterDocument> = {};
  readonly #seeded = new Set<string>();
  /** Where files of copies are; null: in the data folder. */
  readonly #files = new Set<string>(['null']);
  readonly #cameFrom: Record<string, string | null> = {};

  constructor() {
    super();
    const { hosts, networks } = this.networks;
    const reached = networks.map((network, index) => ({
      ...network,
      addresses: { ...network.addresses, [THIRD]: ['192.0.2.4', '10.0.0.4'][index] ?? '' },
    }));
    this.networks = { hosts: [...hosts, { name: THIRD, isNode: true }], networks: reached };
  }

  get steps(): number {
    return this.#steps;
  }

  /** Another process carries out what follows, perhaps on another host. */
  revive(host: string): void {
    this.hostName = host as 'hub1';
    this.#isDead = false;
    this.deathAt = Number.POSITIVE_INFINITY;
  }

  async #step<T>(work: () => Promise<T>): Promise<T> {
    const die = (): never => {
      this.#isDead = true;
      throw new Error(DIED);
    };
    const at = 2 * this.#steps++;
    if (this.#isDead || at === this.deathAt) die();
    const result = await work();
    return at + 1 === this.deathAt ? die() : result;
  }

  override changeRegister(change: Parameters<FakeCluster['changeRegister']>[0]): Promise<boolean> {
    return this.#step(() => super.changeRegister(change));
  }

  override answerHost(host: string, method: string, body: object): Promise<unknown> {
    return this.#step(() => this.#answer(host, method, body as Order));
  }

  async #answer(host: string, method: string, order: Order): Promise<unknown> {
    const { storageGroup, copy = host } = order;
    const change = (next: (document: RegisterDocument) => RegisterDocument | undefined) => super.changeRegister(next);
    if (method === 'prepare-copy') return this.#prepare(order);
    if (method === 'learn-description') this.#learned[host] = this.document();
    if (method === 'suspend-copy') {
      await change((document) => suspendCopy(document, storageGroup, order.host ?? '', order.comment ?? ''));
    }
    if (method === 'resume-copy') await change((document) => resumeCopy(document, storageGroup, order.host ?? ''));
    if (method === 'update-copy') {
      this.#seeded.add(`${copy} ${storageGroup}`);
      if (order.manualResume !== true) await change((document) => resumeCopy(document, storageGroup, copy));
    }
    if (method === 'move-copy') return this.#move(order);
    if (method === 'restore-copy') return this.#lead(host);
    return super.answerHost(host, method, order);
  }

  /** As cluster/ownership/failover-driver.ts: one change of the register. */
  async #lead(copy: string): Promise<object> {
    await super.changeRegister((document) => endStandby(document, GROUP, copy) ?? document);
    this.group = { ...this.group, epoch: this.group.epoch + 1, active: copy, inSync: [copy] };
    for (const other of this.group.copies) this.changeView(other, { state: other === copy ? 'active' : 'passive' });
    return { archive: null };
  }

  /** As service/supervision/move-copy-files.ts, which has a test of its own. */
  #move({ step, to = null, from = this.#cameFrom[String(to)] }: Order): object {
    if (step === 'finish') {
      this.#files.add(String(to));
      this.#cameFrom[String(to)] = from ?? null;
    }
    if (step !== 'tidy' || from === undefined) return { wasLeft: false };
    this.#files.delete(String(from));
    delete this.#cameFrom[String(to)];
    return { wasLeft: true };
  }

  /** As processes/copy/copy-location.ts, of which the rules have tests of their own. */
  #prepare({ folder = '/data/copies', sharedToken, storageGroup }: Order): object {
    const isTaken =
      this.#files.has(folder) || Object.values(this.group.traits ?? {}).some((at) => at.folder === folder);
    if (isTaken && sharedToken === undefined)
      throw new Problem('FolderUnfit', `Cannot create a copy of ${storageGroup} in ${folder}: it is not empty`);
    return { folder, port: 3345, isSameDisk: false, isShared: true };
  }

  override async hostReports() {
    const reports = await super.hostReports();
    return reports.map((report) => ({ ...report, storageGroups: this.#storageGroupsOn(report.host) }));
  }

  #storageGroupsOn(host: string): readonly string[] {
    return Object.keys(this.#learned[host]?.storageGroups ?? { [GROUP]: this.group });
  }

  override get configuration(): ClusterConfiguration {
    const { hosts, ...others } = super.configuration;
    const learned = this.#learned[this.hostName];
    if (learned === undefined) return { hosts, ...others };
    const known = hosts.map((host) => ({ ...host, copyPorts: { ...host.copyPorts, ...portsOf(learned, host.name) } }));
    return { ...others, hosts: known, storageGroups: this.#storageGroupsOn(this.hostName) };
  }

  /** All that a command leaves behind. The hosts' files are left out, because they follow the register. */
  state(): object {
    const { version: _version, domainIds = {}, ...document } = this.document();
    const sets = [this.#seeded, this.#files].map((set) => [...set].toSorted());
    return structuredClone({ document, sets, domainsWithId: Object.keys(domainIds) });
  }
}

type Command = readonly [name: string, parameters: object];

async function give(cluster: MortalCluster, [command, parameters]: Command): Promise<void> {
  await execute(cluster, { command, parameters: { ...parameters } }, 'Server Administrator');
}

const shares = (cluster: MortalCluster): void => {
  const traits = { [FIRST]: { folder: MAIL }, [PASSIVE]: { folder: MAIL } };
  cluster.group = { ...cluster.group, sharedStorage: true, traits };
};
const hasStandby = (cluster: MortalCluster): Promise<unknown> =>
  give(cluster, ['Enable-StorageGroupCopy', { Identity: GROUP, StandbyMachine: THIRD, ReplayLagTime: '1d' }]);
const hasSecond = (cluster: MortalCluster): Promise<unknown> =>
  give(cluster, ['New-ClusteredMailboxServer', { Identity: 'mbx02', StorageGroup: SECOND }]);
const hasEmptyServer = async (cluster: MortalCluster): Promise<void> => {
  await hasSecond(cluster);
  await give(cluster, ['Remove-StorageGroup', { Identity: SECOND }]);
};
const hasSecondDisk = async (cluster: MortalCluster): Promise<void> => {
  await give(cluster, ['Enable-StorageGroupCopy', { Identity: GROUP, CopyLogFolderPath: DISK }]);
  cluster.changeView(LOCAL, {});
};
const lostAllButStandby = async (cluster: MortalCluster): Promise<void> => {
  await hasStandby(cluster);
  cluster.changeView(THIRD, {});
  for (const lost of [FIRST, PASSIVE]) cluster.changeView(lost, { state: 'failed', mayTakeOver: false });
};
const nothing = (): void => undefined;

const commands: readonly (readonly [(cluster: MortalCluster) => unknown, ...Command])[] = [
  [nothing, 'Enable-StorageGroupCopy', { Identity: GROUP, CopyLogFolderPath: DISK }],
  [nothing, 'Enable-DatabaseCopy', { Identity: GROUP, CopyEdbFilePath: `${DISK}/mailbox.edb` }],
  [nothing, 'Enable-StorageGroupCopy', { Identity: GROUP, StandbyMachine: THIRD }],
  [nothing, 'Enable-StorageGroupCopy', { Identity: GROUP, StandbyMachine: THIRD, ReplayLagTime: '1d' }],
  [shares, 'Enable-StorageGroupCopy', { Identity: GROUP, StandbyMachine: THIRD }],
  [shares, 'Set-StorageGroup', { Identity: GROUP, FenceCommand: 'off' }],
  [hasStandby, 'Set-StorageGroupCopy', { Identity: GROUP, TruncationLagTime: '1d' }],
  [hasStandby, 'Disable-StorageGroupCopy', { Identity: GROUP, StandbyMachine: THIRD }],
  [hasSecondDisk, 'Restore-StorageGroupCopy', { Identity: GROUP, StandbyMachine: LOCAL, ReplaceLocations: true }],
  [lostAllButStandby, 'Restore-StorageGroupCopy', { Identity: GROUP, StandbyMachine: THIRD, Force: true }],
  [nothing, 'New-StorageGroup', { Identity: SECOND }],
  [nothing, 'New-StorageGroup', { Identity: SECOND, SharedStoragePath: MAIL, FenceCommand: 'off' }],
  [nothing, 'New-ClusteredMailboxServer', { Identity: 'mbx02', StorageGroup: SECOND }],
  [hasSecond, 'Set-MailboxServer', { Identity: 'mbx02', Name: 'sales' }],
  [hasSecond, 'Remove-StorageGroup', { Identity: SECOND }],
  [hasEmptyServer, 'Remove-ClusteredMailboxServer', { Identity: 'mbx02' }],
  [nothing, 'Move-StorageGroupPath', { Identity: GROUP, Server: PASSIVE, LogFolderPath: DISK }],
  [nothing, 'Move-DatabasePath', { Identity: GROUP, Server: PASSIVE, EdbFilePath: `${DISK}/mailbox.edb` }],
  [nothing, 'Add-AcceptedDomain', { DomainName: 'example.org' }],
  [nothing, 'Remove-AcceptedDomain', { Identity: 'example.org' }],
  [nothing, 'Set-ClusterNetwork', { Identity: 'Public', Priority: 1 }],
  [nothing, 'Set-Cluster', { TakeoverTime: '5s' }],
];

const cases = commands.flatMap((command) => [FIRST, PASSIVE].map((host) => [host, ...command] as const));

for (const [host, prepare, name, parameters] of cases) {
  test(`interrupted: ${name} ${Object.keys(parameters).join(', ')}: at every step, and given again on ${host}: as if nothing had been`, async () => {
    const ready = async (): Promise<MortalCluster> => {
      const cluster = new MortalCluster();
      await prepare(cluster);
      return cluster;
    };
    const whole = await ready();
    const before = whole.steps;
    await give(whole, [name, parameters]);
    assert.ok(whole.steps > before);
    for (let deathAt = 2 * before; deathAt < 2 * whole.steps; deathAt++) {
      const cluster = await ready();
      cluster.deathAt = deathAt;
      await assert.rejects(give(cluster, [name, parameters]), { message: DIED });
      cluster.revive(host);
      const said = await give(cluster, [name, parameters]).then(
        () => 'done',
        (error: unknown) => (isProblem(error) ? error.message : Promise.reject(error)),
      );
      assert.deepEqual(
        cluster.state(),
        whole.state(),
        `after ${(deathAt - 2 * before) / 2} steps; then it said: ${said}`,
      );
    }
  });
}

test('interrupted: -ReplaceLocations without a name: given again it is finished, and only then it leads back', async () => {
  const replace: Command = ['Restore-StorageGroupCopy', { Identity: GROUP, ReplaceLocations: true }];
  const whole = new MortalCluster();
  await hasSecondDisk(whole);
  const before = whole.steps;
  await give(whole, replace);
  // Behind its last step it is finished, whoever hears of that.
  for (let deathAt = 2 * before; deathAt < 2 * whole.steps - 1; deathAt++) {
    const cluster = new MortalCluster();
    await hasSecondDisk(cluster);
    cluster.deathAt = deathAt;
    await assert.rejects(give(cluster, replace), { message: DIED });
    cluster.revive(PASSIVE);
    await give(cluster, replace);
    assert.deepEqual(cluster.state(), whole.state());
    await give(cluster, replace);
    assert.equal(cluster.group.active, FIRST);
  }
});
