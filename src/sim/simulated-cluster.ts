/**
 * A whole cluster in one process: nodes, a share with the third vote, a hub, the network and the clients. All
 * randomness comes from one seed and all time from one queue, so the same seed gives the same history.
 */
import { assert, present } from '../base/assert.ts';
import { isProblem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { hostOf } from '../cluster/copy-name.ts';
import { copyFacts, type SummaryCopyStatus, summaryCopyStatus } from '../cluster/copy-status.ts';
import { namedWitnessLogs } from '../cluster/register/failover/witness-log-changes.ts';
import { type ReplicationMode, type StorageGroupRecord, traitsOf } from '../cluster/register/register-document.ts';
import { type ClusterTiming, defaultTiming } from '../cluster/timing.ts';
import { type ChannelPace, directoryLimits } from '../copy-api/limits.ts';
import type { Serving } from '../replication/copy-options.ts';
import { Administrator } from './administrator.ts';
import type { BugPorts } from './bug-ports.ts';
import { type Checker, Violation } from './checkers/checker.ts';
import { DOMAIN, SimulatedClient } from './clients/client.ts';
import { History } from './clients/history.ts';
import type { ClusterOptions } from './cluster-options.ts';
import { FrontEnds, serverAddresses } from './front-ends/front-ends.ts';
import { CopyHome } from './host/copy-home.ts';
import { SimulatedHost } from './host/simulated-host.ts';
import { SimulatedKeeper } from './keeper/simulated-keeper.ts';
import { SimulatedKeys } from './keeper/simulated-keys.ts';
import { SimulatedArchive } from './machine/simulated-archive.ts';
import { SimulatedDisk } from './machine/simulated-disk.ts';
import { SimulatedNetwork } from './machine/simulated-network.ts';
import { SimulatedProcess } from './machine/simulated-process.ts';
import { SimulatedTime } from './machine/simulated-time.ts';
import { Story } from './machine/trace.ts';
import { PowerSwitch } from './power-switch.ts';
import type { TrueRegister } from './register/register-oracle.ts';
import type { SimulatedEtcd } from './register/simulated-etcd.ts';
import { type HubOptions, receptionEndpoint, SimulatedHub } from './simulated-hub.ts';
import { IDENTITY, SHARE, SimulatedQuorum, SPARE_SHARE, trueClock, writeFirstRegister } from './simulated-quorum.ts';
import { presentSoftware } from './software-versions.ts';

export const STORAGE_GROUP = 'First Storage Group';
export const SERVER = 'mbx01';
/** The machine of clients and administrators. */
export const CLIENTS = 'client';

type HostBasics = 'timing' | 'fileSizeBytes' | 'nodes' | 'locals';

export { type Checker, Violation };

export class SimulatedCluster {
  readonly seed: number;
  readonly random: SeededRandom;
  readonly time: SimulatedTime;
  readonly network: SimulatedNetwork;
  readonly story: Story;
  readonly power: PowerSwitch;
  readonly archive: SimulatedArchive | undefined;
  readonly keeper: SimulatedKeeper | undefined;
  readonly keys: SimulatedKeys;
  readonly history = new History();
  /** The present members. */
  hosts: readonly SimulatedHost[];
  readonly spares: SimulatedHost[];
  /** The members, the spares and the evicted ones. */
  readonly machines: readonly SimulatedHost[];
  readonly hub: SimulatedHub;
  readonly frontEnds: FrontEnds | undefined;
  readonly client: SimulatedClient;
  readonly administrator: Administrator;
  readonly register: TrueRegister;
  /** The witness that votes beside an even number of nodes, and one that can take its place. */
  readonly share = SHARE;
  readonly spareVote = SPARE_SHARE;
  readonly #quorum: SimulatedQuorum;
  /** Names of the first acceptors. etcd has the same network location as the share. */
  readonly votes: readonly string[];
  readonly etcd: SimulatedEtcd | undefined;
  readonly beginsInEtcd: boolean;
  readonly mode: ReplicationMode;
  readonly timing: ClusterTiming;
  readonly #options: ClusterOptions;
  #checkers: Checker[] = [];
  readonly #broken = Promise.withResolvers<never>();
  /** Activations that were seen: the first one and every failover or move after it. */
  activations = 0;
  /** An administrator has accepted a loss, so acknowledged data may be missing from then on. */
  isLossAccepted = false;
  /** An owner without a successor was cut off from the keeper, which was therefore not healthy for it. */
  wasLoneOwnerCutOff = false;
  readonly revertedCopies = new Set<string>();

  constructor(options: ClusterOptions) {
    const { seed, nodes = ['node1', 'node2'], timing = defaultTiming, fileSizeBytes = 32 * 1024 } = options;
    this.seed = seed;
    this.mode = options.mode ?? 'sync';
    this.timing = timing;
    const pace = options.channelPace ?? directoryLimits;
    this.#options = options;
    const { locals = [], spares = [] } = options;
    const machines = [...nodes, ...spares];
    const copies = [...machines, ...locals];
    this.random = new SeededRandom(seed);
    this.time = new SimulatedTime(this.#chance());
    const names = options.networks ?? ['Public'];
    this.network = new SimulatedNetwork(this.time, this.#chance(), { names, nodes: machines }, options.ports?.network);
    this.story = new Story(this.time);
    this.power = new PowerSwitch(this.time, options.sharedStorage?.fence);
    this.archive = options.archive && new SimulatedArchive(this.time, seed, options.archive);
    this.keys = new SimulatedKeys(options.ports?.wrapKeyRing);
    this.keeper = options.keeper && this.#makeKeeper();
    this.#quorum = new SimulatedQuorum(options, nodes, {
      time: this.time,
      network: this.network,
      story: this.story,
      clients: CLIENTS,
      chance: () => this.#chance(),
      hosts: () => this.hosts,
      register: () => this.register,
      check: (visit) => this.#check(visit),
    });
    this.etcd = this.#quorum.etcd;
    this.beginsInEtcd = this.#quorum.beginsInEtcd;
    this.votes = this.#quorum.votes;
    this.machines = this.#makeHosts({ ...options, timing, fileSizeBytes, nodes: machines, locals });
    this.hosts = this.machines.filter(({ name }) => !spares.includes(name));
    this.spares = spares.map((name) => this.host(name));
    for (const spare of this.spares) spare.endCopy();
    this.register = this.#quorum.startWitnesses((name) => this.host(name).disk);
    const hub = {
      time: this.time,
      random: this.#chance(),
      network: this.network,
      story: this.story,
      storageGroup: STORAGE_GROUP,
      copies,
      fileSizeBytes,
      acceptedDomain: DOMAIN,
      pace,
      disk: options.ports?.hubDisk,
      limits: options.ports?.hubLimits,
      onInternalError: (error: unknown) => this.unhandled(error),
    };
    this.hub = new SimulatedHub(hub);
    if (options.frontEnds === true) this.frontEnds = this.#makeFrontEnds(hub, nodes.length, options);
    this.client = this.#clients(copies, pace);
    this.administrator = this.#administrator();
    this.#broken.promise.catch(() => undefined); // `run` reports it
  }

  /** The nodes, then the copies on further disks of them. */
  #makeHosts(options: ClusterOptions & Required<Pick<ClusterOptions, HostBasics>>): readonly SimulatedHost[] {
    const { nodes, locals, traits = {}, maxDrift = 0.0005 } = options;
    const common = {
      timing: options.timing,
      fileSizeBytes: options.fileSizeBytes,
      circularLogging: options.circularLogging ?? false,
      logBounds: options.logBounds,
      archive: this.archive,
      witnesses: this.keeper === undefined ? [] : [this.keeper.name],
      keys: this.keys,
      identity: IDENTITY,
      votes: this.votes,
      copies: [...nodes, ...locals],
      sharedHome: options.sharedStorage && this.#sharedHome(),
      fence: (name: string) => this.power.switchOff(this.host(name)),
      storageGroup: STORAGE_GROUP,
      ports: options.ports ?? {},
      software: options.software ?? presentSoftware,
      movingVotes: this.#quorum.movingVotes,
      etcd: this.etcd,
      time: this.time,
      network: this.network,
      story: this.story,
      onServing: (host: SimulatedHost, serving: Serving | undefined) => this.#onServing(host, serving),
      onLease: (host: SimulatedHost, forMs: number) => this.#check((checker) => checker.leased?.(host, forMs)),
      onInternalError: (error: unknown) => this.unhandled(error),
      onAnswer: (host: SimulatedHost, epoch: number, lsn: number) =>
        this.#check((checker) => checker.answered?.(host, epoch, lsn)),
    };
    const make = (name: string, machine?: SimulatedHost): SimulatedHost => {
      const drift = (this.random.below(2_001) / 1_000 - 1) * maxDrift;
      const own = { name, machine, drift, standby: traits[name]?.standby, random: this.#chance() };
      return new SimulatedHost({ ...common, ...own, onVoteStored: this.#quorum.onVoteStored(name) });
    };
    const machines = nodes.map((name) => make(name));
    const machineOf = (copy: string): SimulatedHost | undefined => machines.find(({ name }) => name === hostOf(copy));
    return [...machines, ...locals.map((name) => make(name, machineOf(name)))];
  }

  #makeKeeper(): SimulatedKeeper {
    const { seed, time, network, story, timing } = this;
    const named = (): readonly string[] => namedWitnessLogs(present(this.register.chosen(), 'The cluster is formed'));
    const ports = this.#options.ports?.keeper;
    const common = { name: SHARE, seed, time, network, story, graceMs: timing.graceMs };
    return new SimulatedKeeper({ ...common, ports, named, allKeys: () => this.keys.all });
  }

  #sharedHome(): CopyHome {
    const disk = new SimulatedDisk(this.time, this.#chance(), { syncMs: 2 });
    return new CopyHome(disk, (what) => this.break(new Violation('S24', what)));
  }

  #makeFrontEnds(hub: HubOptions, count: number, { ports = {}, spreadAddresses }: ClusterOptions): FrontEnds {
    const process = new SimulatedProcess('people');
    const people = {
      network: this.network.of(CLIENTS, process),
      clock: trueClock(this.time, process),
      mailboxId: () => this.client.mailboxId,
      trueNowMs: () => this.time.nowMs,
    };
    const machines = this.hosts.slice(0, count);
    const site = { machines, addresses: serverAddresses(spreadAddresses) };
    return new FrontEnds({ ...site, hub: { ...hub, random: this.#chance() }, random: this.#chance(), ports, people });
  }

  #clients(nodes: readonly string[], pace: ChannelPace): SimulatedClient {
    const process = new SimulatedProcess(CLIENTS);
    return new SimulatedClient({
      host: CLIENTS,
      network: this.network.of(CLIENTS, process),
      clock: trueClock(this.time, process),
      random: this.#chance(),
      process,
      history: this.history,
      story: this.story,
      storageGroup: STORAGE_GROUP,
      hosts: nodes,
      pace,
      slowness: this.timing.graceMs / defaultTiming.graceMs,
      trueNowMs: () => this.time.nowMs,
      reception: () => this.frontEnds?.reception ?? receptionEndpoint(this.hub.name),
      frontEnd: () => this.frontEnds?.access,
    });
  }

  #administrator(): Administrator {
    const process = new SimulatedProcess('administrator');
    const clock = trueClock(this.time, process);
    // A random generator of its own, so that administering the cluster does not change the other events of a seed.
    const random = new SeededRandom(this.seed ^ 0xad);
    const register = this.#quorum.open('settings', process, clock, random);
    const looksAround = this.etcd !== undefined;
    const common = { register, clock, story: this.story, storageGroup: STORAGE_GROUP, looksAround };
    return new Administrator({ ...common, hasArchive: () => this.archive !== undefined });
  }

  #chance(): SeededRandom {
    return new SeededRandom(this.random.below(0x1_0000_0000));
  }

  // ── running ──────────────────────────────────────────────────────────────────────────────────────────────────────

  watch(...checkers: Checker[]): void {
    this.#checkers.push(...checkers);
  }

  /** `forgetsSkip`: the abandoned history had an unverified start, whose skip the next one repeats. */
  registerWentBack(newCheckers: () => readonly Checker[], forgetsSkip = false): void {
    this.register.forget();
    const kept = this.#checkers.filter((checker) => checker.registerWentBack !== undefined);
    for (const checker of kept) checker.registerWentBack?.(forgetsSkip);
    const renewed = newCheckers().map((fresh) => kept.find(({ name }) => name === fresh.name) ?? fresh);
    this.#checkers = [...renewed, ...kept.filter(({ isOptional }) => isOptional)];
  }

  /** C16: a reverted copy may lack acknowledged changes only if it says that it could not compare its log. */
  mayLackChanges({ name }: SimulatedHost): boolean {
    return this.revertedCopies.has(name) && this.group?.unverified !== undefined;
  }

  /** Runs the simulation until `work` has ended or an invariant is violated. */
  run<T>(work: Promise<T>): Promise<T> {
    return this.time.run(Promise.race([work, this.#broken.promise]));
  }

  /** Forms and starts the cluster, and creates one mailbox. */
  async begin(): Promise<void> {
    await this.#form();
    for (const host of this.hosts) host.start();
    this.hub.start();
    this.keeper?.start();
    const limitMs = 30_000;
    const isMade = await Promise.race([
      this.client.createMailbox().then(() => true),
      this.sleep(limitMs).then(() => false),
    ]);
    if (!isMade) throw new Violation('L1', `a new cluster does not serve within ${limitMs} ms: ${this.health()}`);
    for (const people of this.frontEnds?.people ?? []) people.start();
  }

  async #form(): Promise<void> {
    const process = new SimulatedProcess('administrator');
    const register = await this.#quorum.admitFirstVotes(process);
    const formatLevel = Math.min(...this.hosts.map(({ software }) => software.highest));
    const names = { server: SERVER, storageGroup: STORAGE_GROUP, copies: this.hosts.map(({ name }) => name) };
    await writeFirstRegister(register, { clusterId: IDENTITY.clusterId, formatLevel, ...names }, this.#options);
    process.kill();
  }

  #onServing(host: SimulatedHost, serving: Serving | undefined): void {
    if (serving !== undefined) this.activations += 1;
    this.#check((checker) => checker.serving?.(host, serving));
  }

  sample(): void {
    this.#check((checker) => checker.sampled?.());
  }

  async checkEnd(): Promise<void> {
    for (const checker of this.#checkers) await checker.ended?.();
  }

  #check(look: (checker: Checker) => void): void {
    try {
      for (const checker of this.#checkers) look(checker);
    } catch (error) {
      this.break(error);
    }
  }

  /** Ends the run with a violated invariant or an internal error. */
  break(error: unknown): void {
    this.story.tell('world', `ENDS: ${error instanceof Error ? error.message : String(error)}`);
    this.#broken.reject(error);
  }

  /** An unhandled error would end a real process. Here it is a finding. */
  unhandled(error: unknown): void {
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.break(new Violation(isProblem(error) ? 'unhandled problem' : 'internal error', what));
  }

  get queues(): readonly SimulatedHub['queue'][] {
    return [this.hub, ...(this.frontEnds?.all ?? []).map(({ hub }) => hub)].map(({ queue }) => queue);
  }

  /** The messages in all queues, and in dumpsters on their way to a second hub; undefined while one is unreadable. */
  get queuedMessages(): number | undefined {
    const { queues } = this;
    return queues.includes(undefined)
      ? undefined
      : queues.reduce((sum, queue) => sum + (queue?.queuedMessages ?? 0) + (queue?.exposedDumpsterMessages ?? 0), 0);
  }

  // ── looking ──────────────────────────────────────────────────────────────────────────────────────────────────────

  host(name: string): SimulatedHost {
    const host = this.machines.find((candidate) => candidate.name === name);
    assert(host !== undefined, `There is no host ${name}`);
    return host;
  }

  get hasMovingVotes(): boolean {
    return this.#options.movesVotes === true;
  }

  get replacesNodes(): boolean {
    return this.#options.spares !== undefined;
  }

  get ports(): BugPorts {
    return this.#options.ports ?? {};
  }

  get mustKeepTwoMachines(): boolean {
    return this.#options.keeper === 'healthy' && !this.wasLoneOwnerCutOff;
  }

  get shareDisk(): SimulatedDisk {
    return present(this.#quorum.shareDisk, 'The witnesses have started');
  }

  /** On shared storage: whether a host that has the files open can be fenced. */
  get fencesOff(): boolean {
    return this.#options.sharedStorage?.fence === 'works';
  }

  isReadable(vote: string): boolean {
    return this.register.isReadable(this.votes.indexOf(vote));
  }

  /** The storage group in the chosen document. */
  get group(): StorageGroupRecord | undefined {
    return this.register.chosen()?.storageGroups[STORAGE_GROUP];
  }

  get serving(): SimulatedHost | undefined {
    let best: SimulatedHost | undefined;
    for (const host of this.hosts) {
      if (host.serving !== undefined && (best?.serving === undefined || host.serving.epoch > best.serving.epoch))
        best = host;
    }
    return best;
  }

  /** The serving host, if the register agrees. */
  get owner(): SimulatedHost | undefined {
    const { group, serving } = this;
    return serving?.serving?.epoch === group?.epoch && serving?.name === group?.active ? serving : undefined;
  }

  /** Whether one copy serves, and every copy is Healthy and, except in async, in sync. */
  isWell(): boolean {
    const { group, owner: active } = this;
    if (group === undefined || active === undefined) return false;
    if (group.sharedStorage)
      return this.hosts.every((host) => host.isUp && (host === active || host.liveView === undefined));
    return this.hosts.every((host) => {
      const isInSync = this.mode === 'async' || this.isStandby(host) || group.inSync.includes(host.name);
      if (host.view?.state !== (host === active ? 'active' : 'passive')) return false;
      return host.isUp && isInSync && this.statusOf(host) === 'Healthy';
    });
  }

  isStandby(host: SimulatedHost): boolean {
    return this.group !== undefined && traitsOf(this.group, host.name).standby !== undefined;
  }

  /** As Get-StorageGroupCopyStatus shows it; the active copy is Healthy. */
  statusOf(host: SimulatedHost): SummaryCopyStatus {
    const document = this.register.chosen();
    if (document === undefined) return 'Disabled';
    return summaryCopyStatus(copyFacts(document, STORAGE_GROUP, host.name, host.isUp ? host.view : undefined));
  }

  /** The state of the register and of each host, for error messages. */
  health(): string {
    const group = this.group;
    const lines = this.hosts.map(({ name, view, isUp, service }) => {
      const resource = service?.status().resources.get(STORAGE_GROUP);
      const state =
        view === undefined
          ? 'no copy'
          : `${view.state} epoch ${view.epochSeen} end ${view.endLsn} ${view.failedMessage ?? ''}`;
      return `${name}: ${isUp ? state : 'down'} ${resource?.waitReason ?? ''}`;
    });
    const log = group?.witnessLog === undefined ? '' : ` witness log ${JSON.stringify(group.witnessLog)}`;
    return `register: epoch ${group?.epoch} active ${group?.active} in sync ${group?.inSync.join(',')}${log}; ${lines.join('; ')}`;
  }

  sleep(ms: number): Promise<void> {
    return this.time.sleep(ms);
  }

  /** Waits until `isSo`, for at most `limitMs` of true time; false on a timeout. */
  async until(isSo: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.time.nowMs + limitMs;
    while (!isSo()) {
      if (this.time.nowMs >= endMs) return false;
      await this.time.sleep(20);
    }
    return true;
  }
}
