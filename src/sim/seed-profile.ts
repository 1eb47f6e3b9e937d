/**
 * Fixed kinds of world that some seeds use instead of a fully random one: for planted bugs, and for topologies other
 * than one copy on each of two or three hosts. In those topologies only machines, processes and networks fail. The
 * effect of a disk fault depends on the topology, and scenarios cover it.
 */
import { SeededRandom } from '../base/random.ts';
import type { ReplicationMode } from '../cluster/register/register-document.ts';
import type { ClusterOptions } from './cluster-options.ts';
import {
  hasFailedWithoutKeeper,
  hasFailedWithoutReplacements,
  hasFailedWithoutSlowHosts,
  hasFailedWithoutSpreading,
} from './failed-seeds.ts';
import type { FaultKind } from './faults/nemesis.ts';
import type { KeptLog } from './faults/plan-truncation.ts';

export type Topology = Pick<
  ClusterOptions,
  'nodes' | 'spares' | 'locals' | 'traits' | 'sharedStorage' | 'frontEnds' | 'spreadAddresses' | 'networks'
>;

export type RegisterKind = 'votes' | 'etcd';

export interface SeedWorld {
  /** The allowed faults, and the mode. By default both are drawn at random, as for every seed. */
  readonly faults?: readonly FaultKind[];
  readonly mode?: ReplicationMode;
  /** Default: two nodes. */
  readonly topology?: Topology;
  /** Faults are few and last long, so the cluster must recover while they continue. */
  readonly hasLongFaults?: boolean;
  /** Only the smallest core is left for a while (liveness-core.ts). */
  readonly livesInCore?: boolean;
  /** Before the faults, the hosts are slow for a while (slow-hosts.ts). */
  readonly hasSlowHosts?: boolean;
  /** Copies are away for long while the log is truncated (plan-truncation.ts). */
  readonly keptLog?: KeptLog;
  /** Absent: a planted bug has no keeper, and any other seed may draw one. */
  readonly keeper?: ClusterOptions['keeper'];
}

const NODES = ['node1', 'node2', 'node3'];
const LOCAL = 'node1:local';

export const sharedStorage: Topology = { nodes: NODES, sharedStorage: { fence: 'works' } };
export const secondDisk: Topology = {
  nodes: NODES.slice(0, 2),
  locals: [LOCAL],
  traits: { [LOCAL]: { folder: '/disk2/copy', isManual: true } },
};
/** Two disks, and no other machine. */
export const oneMachine: Topology = { ...secondDisk, nodes: NODES.slice(0, 1) };
export const standby: Topology = {
  nodes: NODES,
  traits: { node3: { standby: { replayLagMs: 2_000, truncationLagMs: 0 } } },
};
/** The log is kept for long after it was replayed. */
export const standbyThatKeeps: Topology = {
  nodes: NODES,
  traits: { node3: { standby: { replayLagMs: 500, truncationLagMs: 20_000 } } },
};
/** A standby beside a single active copy. */
export const standbyAlone: Topology = {
  nodes: NODES.slice(0, 2),
  traits: { node2: { standby: { replayLagMs: 2_000, truncationLagMs: 0 } } },
};
/** Two machines, each with a front end, and a private network between them. */
export const twoFrontEnds: Topology = { nodes: NODES.slice(0, 2), frontEnds: true, networks: ['Private', 'Public'] };

/** One in this many seeds has one of these topologies. */
const APART = 8;
const topologies = [sharedStorage, secondDisk, standby, twoFrontEnds];

/** The faults of machines, processes and the network between them. */
export const machineFaults = [
  'kill',
  'power loss',
  'power loss of all',
  'copy killed',
  'stop',
  'freeze',
  'link between nodes cut',
  'node cut off',
  'one way cut',
  'share lost',
  'slow node',
  'clock set',
  'move',
] as const satisfies readonly FaultKind[];

/** The faults of front ends, for the machines that have one. */
const frontEndFaultKinds = [
  'front end closed',
  "clients' cable out",
  'front ends lose the active copy',
] as const satisfies readonly FaultKind[];

/** No clock is set here, because a hub ages its dumpster by the node's clock, which must not jump by a year. */
const twoDumpsters: SeedWorld = {
  topology: twoFrontEnds,
  mode: 'async',
  faults: [...machineFaults.filter((kind) => kind !== 'clock set'), ...frontEndFaultKinds, 'active lost with its hub'],
};

/** Whatever hangs in this world, users of the server's floating address must be served. */
export const hangs: SeedWorld = {
  topology: twoFrontEnds,
  hasLongFaults: true,
  faults: ['copy stopped', 'service stopped', 'front end stopped', 'disk frozen', 'hung disk', 'move'],
};
/** One in this many seeds runs in that world. */
const HANGS = 16;

/** Two machines and the share, of which a majority is reverted to a snapshot once. */
export const reverts: SeedWorld = {
  mode: 'sync',
  faults: [...machineFaults, 'majority rolled back', 'majority rolled back', 'majority rolled back', 'all rolled back'],
};
const REVERTS = 16;

/** Two nodes that fail in every order beside a healthy keeper. */
export const turns: SeedWorld = {
  mode: 'sync',
  keeper: 'healthy',
  livesInCore: true,
  faults: ['kill', 'power loss', 'power loss of all', 'copy killed', 'move', 'nodes take turns', 'last copy lost'],
};
const TURNS = 16;

/** The nodes of a pair die and are replaced beside a healthy keeper, while the others fail too. */
export const replacements: SeedWorld = {
  mode: 'sync',
  keeper: 'healthy',
  topology: { spares: ['node3', 'node4'] },
  faults: ['node replaced', 'node replaced', 'kill', 'power loss', 'power loss of all', 'copy killed', 'move'],
};
const REPLACEMENTS = 16;

const slowHosts: SeedWorld = { hasSlowHosts: true, faults: machineFaults };
const SLOW_HOSTS = 24;

export const spreadPair: Topology = { ...twoFrontEnds, spreadAddresses: 2 };
const SPREAD = 10;

/** Two or three nodes that spread two or three addresses. Only between long faults is there time for one to return. */
function spreadWorld(random: SeededRandom): SeedWorld {
  const nodes = NODES.slice(0, random.below(3) === 0 ? 3 : 2);
  return {
    topology: { ...spreadPair, nodes, spreadAddresses: random.below(3) === 0 ? 3 : 2 },
    mode: 'sync',
    hasLongFaults: random.below(2) === 0,
    faults: [...machineFaults, ...frontEndFaultKinds, 'front end loses the active copy', 'front end stopped'],
  };
}

export function drawWorld(seed: number): SeedWorld | undefined {
  const replacing = new SeededRandom(seed ^ 0x4e91);
  if (replacing.below(REPLACEMENTS) === 0 && !hasFailedWithoutReplacements(seed))
    return { ...replacements, mode: replacing.below(4) === 0 ? 'sync-strict' : 'sync' };
  const spreading = new SeededRandom(seed ^ 0x59ead);
  if (spreading.below(SPREAD) === 0 && !hasFailedWithoutSpreading(seed)) return spreadWorld(spreading);
  if (new SeededRandom(seed ^ 0x5104).below(SLOW_HOSTS) === 0 && !hasFailedWithoutSlowHosts(seed)) return slowHosts;
  const turning = new SeededRandom(seed ^ 0x6ee3);
  if (turning.below(TURNS) === 0 && !hasFailedWithoutKeeper(seed))
    return { ...turns, mode: turning.below(4) === 0 ? 'sync-strict' : 'sync' };
  if (new SeededRandom(seed ^ 0x5a9c).below(REVERTS) === 0) return reverts;
  const hanging = new SeededRandom(seed ^ 0x4a26);
  if (hanging.below(HANGS) === 0) return { ...hangs, mode: hanging.below(4) === 0 ? 'async' : 'sync' };
  const random = new SeededRandom(seed ^ 0x5cc0);
  if (random.below(APART) > 0) return undefined;
  const topology = topologies[random.below(topologies.length)];
  if (topology === twoFrontEnds && random.below(2) === 0) return twoDumpsters;
  const faults = [...machineFaults, 'copy stopped' as const, ...(topology === twoFrontEnds ? frontEndFaultKinds : [])];
  return topology && { topology, mode: 'sync', faults };
}
