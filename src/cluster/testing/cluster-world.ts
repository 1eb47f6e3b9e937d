/**
 * Two hosts and a witness for tests of ownership, with the real register and cluster services, and fake copies. The
 * test fails if two copies ever serve at once.
 */
import assert from 'node:assert/strict';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import type { FloatingAddress } from '../addresses/address-owners.ts';
import { ClusterService } from '../cluster-service.ts';
import { addServer, addStorageGroup } from '../register/configuration/configuration-changes.ts';
import type { FrontEndState } from '../register/document-records.ts';
import { compose } from '../register/failover/changes.ts';
import { formatRange } from '../register/format-level.ts';
import type { RegisterDocument, StorageGroupRecord } from '../register/register-document.ts';
import { defaultTiming } from '../timing.ts';
import { NO_BALLOT } from '../votes/acceptor.ts';
import { CasPaxosRegister } from '../votes/caspaxos-register.ts';
import { FakeCopy } from './fake-copy.ts';
import { HostClock, ManualClock } from './manual-clock.ts';
import { directLink, LossyLink, MemoryVote } from './memory-acceptor.ts';

export const GROUP = 'mbx01\\First Storage Group';
const identity = { clusterId: 'c', incarnation: 1 };
const SAMPLE_MS = 10;

type HostName = 'A' | 'B';
type VoteName = HostName | 'W';

interface Host {
  clock: HostClock;
  links: Record<VoteName, LossyLink>;
  service: ClusterService | undefined;
  copy: FakeCopy;
  /** A further copy on the same host. */
  local: FakeCopy | undefined;
  isSuperseded: boolean;
  evictions: number;
  /** The state of the host's front ends. */
  frontEnd: FrontEndState | undefined;
  /** Its front ends reach no copy. */
  isCutOff?: boolean;
  /** Whether it is unable to hold the floating addresses. */
  lacksSubnet?: boolean;
  /** The floating addresses that the host holds now. */
  held: readonly FloatingAddress[];
}

export class ClusterWorld {
  readonly clock = new ManualClock();
  readonly votes: Record<VoteName, MemoryVote> = {
    A: new MemoryVote('A'),
    B: new MemoryVote('B'),
    W: new MemoryVote('W'),
  };
  readonly hosts: Record<HostName, Host>;
  readonly #random: SeededRandom;
  readonly #admin: CasPaxosRegister;
  #runs = 0;

  private constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.hosts = { A: this.#makeHost(), B: this.#makeHost() };
    const acceptors = Object.values(this.votes).map((vote) => vote.reachedBy(identity, directLink));
    this.#admin = new CasPaxosRegister({ acceptors, proposer: 'admin', clock: this.clock, random: this.#random });
  }

  /**
   * A formed cluster whose storage group has the fields of `group`; no host runs yet. Both logs end at LSN 1,000 in
   * generation 10.
   */
  static async formed(group: Partial<StorageGroupRecord> = {}, seed = 1): Promise<ClusterWorld> {
    const world = new ClusterWorld(seed);
    for (const vote of Object.values(world.votes))
      await vote.reachedBy(identity, directLink).initialise(NO_BALLOT, undefined);
    await world.administer((document) => {
      assert(document === undefined);
      const parts = { nodes: {}, storageGroups: {}, clusteredMailboxServers: {} };
      const empty = { clusterId: 'c', version: 0, formatLevel: formatRange.highest, ...parts };
      return compose(empty, [
        (current) =>
          addStorageGroup(current, {
            name: GROUP,
            copies: ['A', 'B'],
            mode: 'sync',
            sharedStorage: false,
            circularLogging: false,
          }),
        (current) => addServer(current, { name: 'mbx01', storageGroups: [GROUP], redundantMachines: ['A', 'B'] }),
        (current) => ({
          ...current,
          storageGroups: {
            [GROUP]: {
              ...current.storageGroups[GROUP]!,
              inSync: ['A', 'B'],
              hint: { lsn: 1_000, generation: 10 },
              ...group,
            },
          },
        }),
      ]);
    });
    return world;
  }

  /** Both hosts are up, and A has been active for a while. */
  static async running(group: Partial<StorageGroupRecord> = {}, seed = 1): Promise<ClusterWorld> {
    const world = await ClusterWorld.formed(group, seed);
    world.start('A');
    world.start('B');
    await world.pass(3_000);
    assert(world.hosts.A.copy.isServing, 'A leads');
    return world;
  }

  copy(host: HostName): FakeCopy {
    return this.hosts[host].copy;
  }

  service(host: HostName): ClusterService {
    const { service } = this.hosts[host];
    assert(service !== undefined, `${host} runs`);
    return service;
  }

  /** A new run of the host's cluster service and of its copy, whose disk is as it was. */
  start(name: HostName): void {
    const host = this.hosts[name];
    this.votes[name].isUp = true;
    for (const link of Object.values(host.links)) link.isCut = false;
    this.restartCopy(name);
    const acceptors = Object.values(this.votes).map((vote) =>
      vote.reachedBy(identity, host.links[vote.name as VoteName]),
    );
    const random = new SeededRandom(1_000 * ++this.#runs);
    host.service = new ClusterService({
      host: name,
      register: new CasPaxosRegister({ acceptors, proposer: name, clock: host.clock, random }),
      clock: host.clock,
      logger: silentLogger,
      timing: defaultTiming,
      formats: { ...formatRange, software: 'this one' },
      onUnfit: (problem) => assert.fail(problem.message),
      fence: () => assert.fail('no storage is shared here'),
      onEvicted: () => {
        host.evictions += 1;
      },
      onSuperseded: () => {
        host.isSuperseded = true;
      },
      addresses: {
        frontEnd: () => host.frontEnd,
        reaches: () => !host.isCutOff,
        frontEndsAt: () => Object.entries(this.hosts).flatMap(([each, { isCutOff }]) => (isCutOff ? [] : each)),
        canHold: () => host.lacksSubnet !== true,
        hold: (addresses) => {
          host.held = addresses;
        },
      },
    });
    host.service.attach(GROUP, host.copy);
    host.service.start();
  }

  /** Attaches the host's second copy, which the register must already name. It has all that the first one has. */
  attachLocal(name: HostName): FakeCopy {
    const host = this.hosts[name];
    const { durableLsn: lsn, generation } = host.copy.facts;
    const local = new FakeCopy(host.clock, { lsn, generation });
    host.local = local;
    this.service(name).attach(GROUP, local, `${name}:local`);
    return local;
  }

  restartCopy(name: HostName): FakeCopy {
    const host = this.hosts[name];
    const { durableLsn: lsn, generation } = host.copy.facts;
    const before = host.copy;
    host.copy = new FakeCopy(host.clock, { lsn, generation });
    host.copy.facts = { ...before.facts, state: 'passive' };
    host.copy.fencedEpoch = before.fencedEpoch;
    host.copy.usedEpoch = before.usedEpoch;
    before.isDead = true;
    return host.copy;
  }

  /** Powers the host off. Its current run never does anything again. */
  kill(name: HostName): void {
    const host = this.hosts[name];
    host.copy.isDead = true;
    host.held = [];
    this.votes[name].isUp = false;
    for (const link of Object.values(host.links)) link.isCut = true;
    host.clock.freeze();
    host.service = undefined;
    host.clock = new HostClock(this.clock);
    host.links = this.#makeLinks(host.clock);
  }

  /** Cuts the links between a host and these votes. */
  cut(name: HostName, ...votes: VoteName[]): void {
    for (const vote of votes) this.hosts[name].links[vote].isCut = true;
  }

  heal(name: HostName): void {
    for (const link of Object.values(this.hosts[name].links)) link.isCut = false;
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += SAMPLE_MS) {
      await this.clock.run(SAMPLE_MS);
      const copies = Object.entries(this.hosts).flatMap(([name, { copy, local }]) => [
        { name, copy },
        { name: `${name}:local`, copy: local },
      ]);
      const serving = copies.filter(({ copy }) => copy?.isServing === true).map(({ name }) => name);
      assert(serving.length <= 1, `Two copies serve at once: ${serving.join(', ')}`);
    }
  }

  /** Advances the time until `condition` holds, and returns the milliseconds that this took. */
  async passUntil(condition: () => boolean, limitMs = 20_000): Promise<number> {
    let passedMs = 0;
    while (!condition()) {
      assert(passedMs < limitMs, `It did not come true within ${limitMs} ms`);
      await this.pass(SAMPLE_MS);
      passedMs += SAMPLE_MS;
    }
    return passedMs;
  }

  async administer(change: (document: RegisterDocument | undefined) => RegisterDocument | undefined): Promise<void> {
    const outcome = await this.clock.until(this.#admin.change(change, { timeoutMs: 5_000 }));
    assert.equal(outcome.kind, 'changed');
  }

  /** Starts an administrator's change in the background. It is made if enough votes respond. */
  wish(change: (document: RegisterDocument) => RegisterDocument | undefined): void {
    void this.#admin.change((document) => document && change(document), { timeoutMs: 5_000 });
  }

  /** What the register really holds. */
  async document(): Promise<RegisterDocument> {
    const outcome = await this.clock.until(this.#admin.change(() => undefined, { timeoutMs: 5_000 }));
    assert(outcome.kind === 'unchanged' && outcome.document !== undefined);
    return outcome.document;
  }

  async group(): Promise<StorageGroupRecord> {
    return (await this.document()).storageGroups[GROUP]!;
  }

  #makeHost(): Host {
    const clock = new HostClock(this.clock);
    const copy = new FakeCopy(clock, { lsn: 1_000, generation: 10 });
    const links = this.#makeLinks(clock);
    const unused = { local: undefined, isSuperseded: false, evictions: 0, frontEnd: 'open', held: [] } as const;
    return { clock, links, service: undefined, copy, ...unused };
  }

  #makeLinks(clock: HostClock): Record<VoteName, LossyLink> {
    const link = () => new LossyLink(clock, this.#random, { lossPercent: 0, maxDelayMs: 3 });
    return { A: link(), B: link(), W: link() };
  }
}
