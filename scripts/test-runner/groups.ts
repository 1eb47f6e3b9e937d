/**
 * The groups of tests, and what their files need. Timeouts only end a hung test: they leave room for a slow machine.
 */
import { folderForClusters, folderInMemory } from '../../tests/support/memory-folder.ts';

export interface TestGroup {
  readonly name: string;
  /** Glob patterns. */
  readonly files: readonly string[];
  /** Its files start no servers, so they can use the CPU time that clusters leave. */
  readonly isCpuOnly?: boolean;
  /** Some of its tests run against the product's real timeouts, so it never gets the low priority. */
  readonly usesRealTime?: boolean;
  /** It uses the third-party programs of peers.ts. */
  readonly needsPeers?: boolean;
  /** It also uses those that CI does not download. */
  readonly needsSoakPeers?: boolean;
  /** Consecutive files share a process, up to about this duration, so that code is loaded and optimised once. */
  readonly batchSeconds?: number;
  /** It asserts failover times, or needs the whole machine: nothing runs beside its files. */
  readonly isExclusive?: boolean;
  readonly testTimeoutMinutes: number;
  /** Selects tests by name. */
  readonly namePattern?: string;
  readonly environment?: NodeJS.ProcessEnv;
}

const inFolder = (name: string) => ({ name, files: [`tests/${name}/**/*.test.ts`] });

/** At low priority, a test may take many times its CPU time. */
const cpuOnly = { isCpuOnly: true, testTimeoutMinutes: 60 };
const unit = { isCpuOnly: true, testTimeoutMinutes: 15, batchSeconds: 60 };
const cluster = { needsPeers: true, testTimeoutMinutes: 15 };
/** A killed process loses no page cache, so syncs to a real disk would only cost these tests a fifth of their time. */
const clusterInMemory = { ...cluster, environment: { TMPDIR: folderForClusters() } };
/** These tests inject failures into system calls, so a real disk would only slow them down. */
const crash = { ...inFolder('crash'), ...cpuOnly, needsPeers: true, environment: { TMPDIR: folderInMemory() } };

/** A file that is named on the command line runs in the first group that has it. */
export const testGroups: readonly TestGroup[] = [
  { name: 'fast', files: ['src/**/*.test.ts', 'tests/tidy/**/*.test.ts'], ...unit, usesRealTime: true },
  { ...inFolder('scenarios'), ...unit },
  { ...inFolder('readme'), ...cluster, needsPeers: false },
  { ...inFolder('checks'), ...cpuOnly },
  // It runs at low priority beside the cluster tests, so it may last as long as all of them.
  { ...inFolder('simulation'), ...cpuOnly, testTimeoutMinutes: 85 },
  crash,
  { ...inFolder('system'), ...clusterInMemory },
  { ...inFolder('peers'), ...clusterInMemory },
  { ...inFolder('long'), ...clusterInMemory },
  {
    name: 'long-sample',
    // The simulation and shorter tests also cover the subjects of these files.
    files: ['tests/long/!(administration|damage|etcd|restored-topologies|returning-copy|three-nodes).test.ts'],
    ...clusterInMemory,
  },
  // One process, so that the packages are built once.
  { ...inFolder('packages'), ...cluster, batchSeconds: Number.POSITIVE_INFINITY },
  { ...inFolder('container'), ...cluster, needsPeers: false, testTimeoutMinutes: 30 },
  { ...inFolder('thunderbird'), ...cluster, needsSoakPeers: true },
  { ...inFolder('large'), ...cluster, isExclusive: true },
  { ...inFolder('topologies'), ...cluster, needsPeers: false, isExclusive: true },
  { ...inFolder('machines'), ...cluster, testTimeoutMinutes: 30, isExclusive: true },
  {
    name: 'machines-sample',
    files: ['tests/machines/{dumpster,hangs,moving-address}.test.ts', 'tests/topologies/losses.test.ts'],
    ...cluster,
    namePattern: 'plug of the node|under load each process|cables are pulled|^two disks|^shared storage, async',
    environment: {
      HOLDFAST_FAULTS: 'serves: all cables,serves: the power,serves: the disk of its copy,serves: its hub',
      HOLDFAST_ROUNDS: '1',
      HOLDFAST_TIMED: 'no',
    },
  },
  {
    name: 'upgrade',
    files: ['tests/topologies/side-by-side.test.ts'],
    ...cluster,
    needsPeers: false,
    namePattern: 'c177deaa',
  },
  {
    name: 'rounds',
    files: [
      'tests/long/outgoing.test.ts',
      'tests/peers/mail-clients.test.ts',
      'tests/system/{failover,two-disks}.test.ts',
    ],
    ...cluster,
    testTimeoutMinutes: 30,
    environment: { HOLDFAST_ROUNDS: '10' },
  },
  { ...crash, name: 'crash-every', environment: { ...crash.environment, HOLDFAST_CRASH: 'every' } },
];

/** `npm test` runs these, sampled. */
export const QUICK_GROUPS = ['fast', 'scenarios', 'readme'];

/** `npm test -- all` adds these. */
export const FURTHER_GROUPS = [
  'checks',
  'simulation',
  'crash',
  'system',
  'peers',
  'long-sample',
  'packages',
  'machines-sample',
  'upgrade',
];
