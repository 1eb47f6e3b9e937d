/**
 * Runs one seed from beginning to end: a cluster is formed, clients work, the nemesis injects faults, and everything is
 * repaired. The cluster must then become healthy by itself, and have all acknowledged data.
 *
 * Most seeds are a storm of less than a minute. Some run for hours under slower timing, with occasional mail and a
 * fault every few minutes. Only those exercise what depends on age: log truncation, seeds, repeated crashes within a
 * period, and expiring entries.
 */

import { SeededRandom } from '../base/random.ts';
import type { ReplicationMode } from '../cluster/register/register-document.ts';
import { CLOCK_DRIFT, defaultTiming } from '../cluster/timing.ts';
import { replicationLimits } from '../replication/limits.ts';
import { logBounds } from '../replication/maintenance/log-retention.ts';
import { allCheckers } from './checkers/all.ts';
import { isCaughtUp } from './checkers/convergence.ts';
import { HeldDatabases } from './checkers/database-holdback.ts';
import { tailsAreSettled } from './checkers/quarantine-redelivery.ts';
import type { ClusterOptions } from './cluster-options.ts';
import { hasFailedWithoutMaintenance } from './failed-seeds.ts';
import { planEtcdFaults } from './faults/etcd-faults.ts';
import { FaultLog } from './faults/fault-log.ts';
import { SLOWEST_DISK_MS } from './faults/faults.ts';
import { type CoreOutcome, drawCore, liveInCore } from './faults/liveness-core.ts';
import {
  type FaultKind,
  healEverything,
  type NemesisPlan,
  type PlannedFault,
  planApart,
  planNemesis,
  runNemesis,
  withFaults,
} from './faults/nemesis.ts';
import { withAbsence } from './faults/plan-absence.ts';
import { drawsArchive, planArchive, planArchiveFaults } from './faults/plan-archive.ts';
import { drawsKeeper, planKeeperFaults, planNewKeys } from './faults/plan-keeper.ts';
import { planRecovery, planRollback } from './faults/plan-recovery.ts';
import { drawRegister, planEtcd } from './faults/plan-register.ts';
import { type LifePlan, planLife, scaledPace, scaledTiming } from './faults/plan-timeline.ts';
import {
  checkSeeds,
  limitDisks,
  planTruncation,
  type TruncationPlan,
  withLongAbsences,
} from './faults/plan-truncation.ts';
import { allowsUpdate, isOfVersions, planUpdate } from './faults/plan-update.ts';
import { liveSlowly } from './faults/slow-hosts.ts';
import { voteFaults } from './faults/vote-faults.ts';
import { JmapClients } from './jmap/jmap-clients.ts';
import { drawsJmap } from './jmap/plan-jmap.ts';
import type { PlantedBug } from './planted-bugs/planted-bug.ts';
import { drawWorld, type RegisterKind, type SeedWorld } from './seed-profile.ts';
import { SimulatedCluster, Violation } from './simulated-cluster.ts';
import { earlierSoftware } from './software-versions.ts';

export interface SeedResult {
  readonly seed: number;
  readonly register: RegisterKind;
  readonly hasJmap: boolean;
  readonly violation: { readonly invariant: string; readonly message: string } | undefined;
  readonly simulatedMs: number;
  readonly events: number;
  readonly faults: Readonly<Record<string, number>>;
  /** The pairs of faults that overlapped in time (fault-log.ts). */
  readonly faultPairs: Readonly<Record<string, number>>;
  /** The numbers of the faults that were run. */
  readonly faultNumbers: readonly number[];
  readonly activations: number;
  /** The result for the smallest core, if the seed tested one (liveness-core.ts). */
  readonly core: CoreOutcome | undefined;
  readonly acknowledged: number;
  readonly unknown: number;
  readonly refused: number;
  readonly checksum: number;
  readonly story: readonly string[];
}

export interface SeedOptions {
  readonly bug?: PlantedBug;
  /** By default the seed draws the kind of register, and a planted bug runs on votes. */
  readonly register?: RegisterKind | undefined;
  /** The numbers of the planned faults to run. Default: all. */
  readonly only?: readonly number[];
}

/** L1, L2: from the end of the faults to one serving copy and all copies in sync and Healthy. */
const RECOVERY_LIMIT_MS = 30_000;
/** The limit for a delivery to a healthy cluster. A disk may still be busy with an operation from while it was slow. */
const PROBE_LIMIT_MS = 10_000;
/** L5: a message that a copy has refused is tried again after a minute. */
const DRAIN_LIMIT_MS = 90_000;
const SAMPLE_INTERVAL_MS = 250;
/** The oracle compares everything at every failover, and more mail than this finds no further bugs. */
const MAX_OPERATIONS = 600;
/** One in this many seeds gives the mailbox a Sieve script. */
const RULED = 4;
const NODES = ['node1', 'node2', 'node3'];

export async function runSeed(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const { bug } = options;
  const world = bug ?? drawWorld(seed);
  const register = bug?.register ?? options.register ?? (bug === undefined ? drawRegister(seed, world) : 'votes');
  const isSlow = world?.hasSlowHosts === true;
  const life = planLife(seed, world, register);
  const update = bug === undefined && allowsUpdate(seed, world) ? planUpdate(seed, life.pace.durationMs) : [];
  const isUpdate = update.length > 0 || world?.faults?.some(isOfVersions) === true;
  const planned = {
    ...planCluster(seed),
    ...(world?.mode === undefined ? {} : { mode: world.mode, nodes: NODES.slice(0, 2) }),
    ...world?.topology,
  };
  const truncation = truncationOf(seed, { mode: planned.mode, isStorm: life.slowness === 1, world });
  const isTight = truncation?.isTight === true;
  const hasArchive = bug === undefined ? !isSlow && drawsArchive(seed, planned.mode, isTight) : bug.hasArchive === true;
  const cluster = new SimulatedCluster({
    ...planned,
    ...truncation?.options,
    ...(world === undefined ? planStartChecks(seed, truncation) : {}),
    timing: scaledTiming(defaultTiming, life.slowness),
    channelPace: scaledPace(life.slowness),
    // A run of hours has no heartbeats, which several networks need.
    ...(life.slowness > 1 ? { networks: ['Public'] } : {}),
    ...(bug === undefined ? {} : { ports: bug.ports }),
    ...(hasArchive ? { archive: planArchive(seed, life) } : {}),
    ...(isUpdate ? { software: earlierSoftware } : {}),
    ...planKeeper(planned, world, bug),
    ...(register === 'etcd' ? planEtcd(seed, world) : { movesVotes: movesVotes(seed, world) }),
  });
  if (truncation !== undefined) limitDisks(cluster);
  const random = new SeededRandom(cluster.random.below(0x1_0000_0000));
  const log = new FaultLog();
  const whole = planFaults(cluster, random, { world, life, update, truncation, bug });
  const plan = options.only === undefined ? whole : { ...whole, faults: chosen(whole, options.only) };
  const held = new HeldDatabases(cluster);
  cluster.watch(...allCheckers(cluster), held);
  const hasJmap = bug === undefined ? !isSlow && drawsJmap(seed, planned.mode) : bug.hasJmap === true;
  const jmap = hasJmap ? new JmapClients(cluster, life.slowness) : undefined;
  let core: CoreOutcome | undefined;
  const inCore = world === undefined ? planCore(seed) : world.livesInCore === true;
  const violation = await violationOf(cluster, async () => {
    await cluster.begin();
    if (bug === undefined && new SeededRandom(seed ^ 0x51e7).below(RULED) === 0) await cluster.client.setScript();
    if (jmap !== undefined) await jmap.begin();
    jmap?.start(plan.durationMs);
    if (isSlow) await liveSlowly(cluster, new SeededRandom(seed ^ 0x5105));
    const load = await storm(cluster, random, { life, plan, log });
    if (inCore) core = await surviveInCore(cluster, new SeededRandom(seed ^ 0xc07f), life);
    await becomeWell(cluster, random, { life, load, held, jmap });
    checkSeeds(cluster, plan, truncation);
  });
  return {
    seed,
    register,
    hasJmap,
    violation,
    faults: log.counts,
    faultPairs: log.pairs,
    faultNumbers: plan.faults.map(({ number }) => number),
    core,
    ...figuresOf(cluster),
    story: violation === undefined ? [] : cluster.story.lines,
  };
}

interface FaultSources {
  readonly world: SeedWorld | undefined;
  readonly life: LifePlan;
  readonly update: ReturnType<typeof planUpdate>;
  readonly truncation: TruncationPlan | undefined;
  readonly bug: PlantedBug | undefined;
}

function planFaults(cluster: SimulatedCluster, random: SeededRandom, sources: FaultSources): NemesisPlan {
  const { world, life, update, truncation, bug } = sources;
  const { seed } = cluster;
  const drawn = planNemesis(random, life.pace, world?.faults);
  const further =
    world === undefined ? [...update, ...planFurther(seed, cluster, drawn.durationMs, life.slowness === 1)] : update;
  const combined = withFaults(drawn, further);
  const absent = truncation === undefined ? combined : withLongAbsences(combined, seed, truncation);
  const ofCluster = life.slowness > 1 && cluster.mode === 'async' ? withAbsence(absent, seed) : absent;
  if (bug !== undefined) return ofCluster;
  const whole = withFaultsOfStores(withFaultsOfKeeper(ofCluster, cluster), cluster, truncation?.isTight === true);
  if (hasFailedWithoutMaintenance(seed)) return whole;
  return withFaults(whole, planApart('node in maintenance', whole.durationMs, new SeededRandom(seed ^ 0x3a17)));
}

function planKeeper(
  { seed, mode, sharedStorage }: ClusterOptions & { readonly mode: ReplicationMode },
  world: SeedWorld | undefined,
  bug: PlantedBug | undefined,
): Pick<ClusterOptions, 'keeper'> {
  if (world?.keeper !== undefined) return { keeper: world.keeper };
  return bug === undefined && sharedStorage === undefined && drawsKeeper(seed, mode) ? { keeper: 'fails' } : {};
}

/** Where clients come through front ends, a checker expects service that these faults would interrupt. */
function withFaultsOfKeeper(plan: NemesisPlan, cluster: SimulatedCluster): NemesisPlan {
  if (cluster.keeper === undefined || cluster.frontEnds !== undefined) return plan;
  const ofKeeper = cluster.mustKeepTwoMachines ? [] : planKeeperFaults(cluster, plan.durationMs);
  return withFaults(plan, [...ofKeeper, ...planNewKeys(cluster.seed, plan.durationMs)]);
}

/** Adds the faults of the archive and of etcd, if the cluster has them. */
function withFaultsOfStores(plan: NemesisPlan, cluster: SimulatedCluster, isTight: boolean): NemesisPlan {
  const { seed, mode, archive, etcd } = cluster;
  // A late renewal stops the witness log, whatever its cause (K7). Faults of etcd delay renewals. So does a step of the
  // wall clock, after which the owner waits for a silent vote (V1, V2). Where the log must count, both are left out.
  const mayDelayRenewals = !cluster.mustKeepTwoMachines;
  const ofArchive = archive === undefined ? [] : planArchiveFaults(seed, plan.durationMs, { mode, isTight });
  const allowed = ofArchive.filter(({ kind }) => mayDelayRenewals || kind !== 'clock wrong for a while');
  const archived = archive === undefined ? plan : withFaults(plan, allowed);
  return etcd === undefined || !mayDelayRenewals
    ? archived
    : withFaults(archived, planEtcdFaults(seed, plan.durationMs, cluster.hasMovingVotes));
}

function figuresOf({ time, activations, history, story }: SimulatedCluster) {
  return {
    simulatedMs: time.nowMs,
    events: time.events,
    activations,
    acknowledged: history.count('acknowledged'),
    unknown: history.count('unknown') + history.count('open'),
    refused: history.count('refused'),
    checksum: story.checksum,
  };
}

/** A seed with a fixed `world` truncates its log only if that world asks for it. */
function truncationOf(
  seed: number,
  { mode, isStorm, world }: { mode: ReplicationMode; isStorm: boolean; world: SeedWorld | undefined },
): TruncationPlan | undefined {
  const keptLog = world?.keptLog;
  return (world === undefined && isStorm) || keptLog !== undefined ? planTruncation(seed, mode, keptLog) : undefined;
}

/** A storm writes few log files. So in half of the storms a start checks very few, and leaves old ones unread. */
function planStartChecks(seed: number, truncation: TruncationPlan | undefined): Pick<ClusterOptions, 'logBounds'> {
  const random = new SeededRandom(seed ^ 0x57a7);
  if (random.below(2) === 0) return {};
  return { logBounds: { ...(truncation?.options.logBounds ?? logBounds), checkedLogFiles: random.below(4) } };
}

/** One in this many seeds changes the set of votes. */
const VOTES_MOVE = 8;

function movesVotes(seed: number, world: SeedWorld | undefined): boolean {
  const changesSet = (kind: FaultKind): boolean =>
    Object.hasOwn(voteFaults, kind) || kind === 'vote rolled back to an earlier set' || kind === 'node replaced';
  if (world !== undefined) return world.faults?.some(changesSet) === true;
  return new SeededRandom(seed ^ 0x70e5).below(VOTES_MOVE) === 0;
}

function planVotes(seed: number, nodes: number, durationMs: number): readonly Omit<PlannedFault, 'number'>[] {
  const random = new SeededRandom(seed ^ 0x70e6);
  const kinds: readonly FaultKind[] = [nodes === 2 ? 'witness replaced' : 'node evicted', 'vote given back'];
  return kinds.flatMap((kind) =>
    Array.from({ length: 1 + random.below(3) }, () => ({
      kind,
      atMs: random.below(durationMs),
      lastsMs: random.below(durationMs / 3),
      seed: random.below(0x1_0000_0000),
    })),
  );
}

/** The faults that are drawn separately, so that adding them has not changed the other faults of existing seeds. */
function planFurther(
  seed: number,
  cluster: SimulatedCluster,
  durationMs: number,
  isStorm: boolean,
): readonly Omit<PlannedFault, 'number'>[] {
  return [
    ...planApart('copy removed', durationMs, new SeededRandom(seed ^ 0xc0_97)),
    ...planApart('old owner wakes', durationMs, new SeededRandom(seed ^ 0x01d0)),
    ...planApart('vote rolled back', durationMs, new SeededRandom(seed ^ 0x70e7)),
    ...planApart('noisy link', durationMs, new SeededRandom(seed ^ 0x2015e)),
    ...planApart('swizzle', durationMs, new SeededRandom(seed ^ 0x5f12)),
    ...planApart('disk nearly full', durationMs, new SeededRandom(seed ^ 0xd15c)),
    ...planApart('copy stopped', durationMs, new SeededRandom(seed ^ 0x5709)),
    ...planApart('service stopped', durationMs, new SeededRandom(seed ^ 0x5e57)),
    ...planApart('disk frozen', durationMs, new SeededRandom(seed ^ 0xf2ee)),
    ...planApart("hub's disk hangs", durationMs, new SeededRandom(seed ^ 0x4bd1)),
    ...planRollback(seed, durationMs),
    ...planRecovery(seed, { mode: cluster.mode, isStorm, durationMs }),
    ...(cluster.hasMovingVotes && cluster.etcd === undefined ? planVotes(seed, cluster.hosts.length, durationMs) : []),
  ];
}

function chosen({ faults }: NemesisPlan, only: readonly number[]): NemesisPlan['faults'] {
  return faults.filter(({ number }) => only.includes(number));
}

async function violationOf(cluster: SimulatedCluster, work: () => Promise<void>): Promise<SeedResult['violation']> {
  const onUnhandled = (error: unknown): void => cluster.unhandled(error);
  process.on('unhandledRejection', onUnhandled);
  try {
    await cluster.run(work());
    return undefined;
  } catch (error) {
    const { message, stack } = error instanceof Error ? error : new Error(String(error));
    return error instanceof Violation
      ? { invariant: error.invariant, message }
      : { invariant: 'internal error', message: stack ?? message };
  } finally {
    process.off('unhandledRejection', onUnhandled);
  }
}

/** Most clusters are two nodes in sync mode, as in practice. The other kinds must keep their guarantees too. */
function planCluster(seed: number): ClusterOptions & { readonly mode: ReplicationMode } {
  const random = new SeededRandom(seed ^ 0x5eed);
  const modes: ReplicationMode[] = ['sync', 'sync', 'sync', 'sync', 'sync', 'sync', 'sync-strict', 'async'];
  const mode = modes[random.below(modes.length)] ?? 'sync';
  // Async mode has two copies: a third might need a seed after a failover, since no passive database waits for it.
  const isThree = mode !== 'async' && random.below(6) === 0;
  return {
    seed,
    mode,
    nodes: isThree ? NODES : NODES.slice(0, 2),
    fileSizeBytes: 4_096 * (3 + random.below(16)),
    maxDrift: random.below(3) === 0 ? CLOCK_DRIFT : 0.0005,
    networks: random.below(4) === 0 ? ['Private', 'Public'] : ['Public'],
  };
}

/** One in this many seeds is left with only the smallest core for a while. */
const CORES = 4;

function planCore(seed: number): boolean {
  return new SeededRandom(seed ^ 0xc07e).below(CORES) === 0;
}

async function storm(
  cluster: SimulatedCluster,
  random: SeededRandom,
  { life, plan, log }: { life: LifePlan; plan: NemesisPlan; log: FaultLog },
): Promise<Load> {
  const load = new Load(cluster, random, life);
  load.start();
  cluster.story.tell('nemesis', plan.kinds.join(', '));
  await runNemesis(cluster, plan, log);
  return load;
}

/** In sync-strict mode, a lone copy accepts changes only with a healthy keeper. Otherwise it serves only reads. */
async function surviveInCore(
  cluster: SimulatedCluster,
  random: SeededRandom,
  { slowness }: LifePlan,
): Promise<CoreOutcome | undefined> {
  const core = drawCore(cluster, random);
  if (core === undefined) return undefined;
  const outcome = await liveInCore(cluster, { core, random, limitMs: RECOVERY_LIMIT_MS * slowness });
  const isAlone = core.hosts.length < cluster.hosts.length && !(cluster.mustKeepTwoMachines && cluster.group?.base);
  if (outcome === 'lived' && !(cluster.mode === 'sync-strict' && isAlone))
    await probe(cluster, PROBE_LIMIT_MS * slowness, 'the smallest core serves');
  return outcome;
}

async function becomeWell(
  cluster: SimulatedCluster,
  random: SeededRandom,
  { life, load, held, jmap }: { life: LifePlan; load: Load; held: HeldDatabases; jmap: JmapClients | undefined },
): Promise<void> {
  const recoveryLimitMs = RECOVERY_LIMIT_MS * life.slowness;
  healEverything(cluster);
  if (random.below(2) === 0) load.stop();
  // Changes that the administrator could not make for hours are made only now, one at a time.
  if (!(await cluster.until(() => cluster.administrator.isDone, recoveryLimitMs)))
    throw new Violation('L1', `an administrator cannot change anything: ${cluster.health()}`);
  await reseedIfAsked(cluster, held, recoveryLimitMs);
  await allWell(cluster, recoveryLimitMs);
  // The last fault may still cause one activation: a host that saw the lease stall may yet take over, a slow disk must
  // finish its operations, and a full one is rechecked only periodically.
  const { databaseCommitIntervalMs } = replicationLimits;
  await cluster.sleep(Math.max(cluster.timing.graceMs, databaseCommitIntervalMs, SLOWEST_DISK_MS));
  await allWell(cluster, recoveryLimitMs);
  const { activations } = cluster;
  await probe(cluster, PROBE_LIMIT_MS * life.slowness, 'all is well');
  load.stop();
  if (jmap !== undefined) await jmap.stop();
  await cluster.until(() => cluster.client.openOperations === 0, recoveryLimitMs);
  const isDrained = (): boolean => cluster.queuedMessages === 0;
  if (!(await cluster.until(isDrained, DRAIN_LIMIT_MS * life.slowness)))
    throw new Violation('L5', `a hub's queue is not empty: ${JSON.stringify(cluster.queues)}`);
  if (!(await cluster.until(() => cluster.hosts.every(tailsAreSettled), recoveryLimitMs)))
    throw new Violation('S20', 'mail in quarantine is not brought back');
  const isEven = (): boolean =>
    new Set(cluster.hosts.flatMap(({ view }) => (view === undefined ? [] : [view.endLsn, view.durableLsn]))).size === 1;
  await cluster.until(isEven, recoveryLimitMs);
  // Passive copies apply committed records a moment later, or once a formerly slow disk has finished.
  await cluster.sleep(1_000);
  await cluster.until(() => isCaughtUp(cluster), PROBE_LIMIT_MS * life.slowness);
  if (cluster.activations > activations)
    throw new Violation('L4', `a copy was activated although all is well: ${cluster.health()}`);
  await scrubLogs(cluster);
  await cluster.checkEnd();
}

async function scrubLogs({ hosts }: SimulatedCluster): Promise<void> {
  for (const host of hosts) if (host.liveView !== undefined) await host.home.mendOldLogFile(host.copy.parts);
}

async function reseedIfAsked(cluster: SimulatedCluster, held: HeldDatabases, limitMs: number): Promise<void> {
  if (cluster.mode !== 'async') return;
  await mustBecome(cluster, () => cluster.isWell() || held.copyToReseed() !== undefined, limitMs);
  const [host, source] = [held.copyToReseed(), cluster.serving];
  if (host !== undefined && source !== undefined) await cluster.administrator.reseed(host, source);
}

function allWell(cluster: SimulatedCluster, limitMs: number): Promise<void> {
  return mustBecome(cluster, () => cluster.isWell(), limitMs);
}

async function mustBecome(cluster: SimulatedCluster, isWell: () => boolean, limitMs: number): Promise<void> {
  if (!(await cluster.until(isWell, limitMs)))
    throw new Violation('L1', `not well ${limitMs} ms after everything was mended: ${cluster.health()}`);
}

async function probe(cluster: SimulatedCluster, limitMs: number, although: string): Promise<void> {
  let isAnswered = false;
  const delivery = Promise.all([cluster.client.deliver(), cluster.client.send()]).then(() => {
    isAnswered = true;
  });
  if (!(await cluster.until(() => isAnswered, limitMs))) {
    throw new Violation(
      'L1',
      `a delivery was not answered within ${limitMs} ms although ${although}: ${cluster.health()}`,
    );
  }
  await delivery;
}

/** Several concurrent clients, each running one operation at a time, with pauses. */
class Load {
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  readonly #life: LifePlan;
  #isOver = false;

  constructor(cluster: SimulatedCluster, random: SeededRandom, life: LifePlan) {
    this.#cluster = cluster;
    this.#random = random;
    this.#life = life;
  }

  start(): void {
    const writers = 1 + this.#random.below(4);
    const pauseMs = 20 + this.#random.below(this.#life.longestMailPauseMs);
    for (let writer = 0; writer < writers; writer++) void this.#work(pauseMs);
    void this.#sampleLater();
  }

  stop(): void {
    this.#isOver = true;
  }

  async #work(pauseMs: number): Promise<void> {
    const { client } = this.#cluster;
    while (!this.#isOver && this.#cluster.history.operations.length < MAX_OPERATIONS) {
      const what = this.#random.below(10);
      if (what < 3) await client.deliver();
      else if (what < 7) await client.send();
      else if (what < 9) await client.append();
      else await client.look();
      await this.#cluster.sleep(this.#random.below(2 * pauseMs));
    }
  }

  async #sampleLater(): Promise<void> {
    while (!this.#isOver) {
      await this.#cluster.sleep(SAMPLE_INTERVAL_MS * this.#life.slowness);
      this.#cluster.sample();
    }
  }
}
