/**
 * Messages per second that the demo cluster acknowledges over LMTP, each after both copies have synced it. The hub,
 * both mailbox nodes and the load generator share this machine's cores and its one disk.
 *
 * With --peer, Dovecot gets the same load, with its one copy on the same disk. The two alternate in short turns,
 * because a shared machine's speed changes by half within a minute. With --baseline alone, the part measures the CPU
 * time per message of a cluster that has just started.
 */
import { MIB } from '../src/base/units.ts';
import { startDovecot } from '../tests/support/dovecot.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { Load } from './load.ts';
import type { LoadResult, LoadTask } from './load-generator.ts';
import { type DiskFigures, diskLine, measureDisk } from './machine.ts';
import { checkSelection, type Figures, isSelected, type PartOptions } from './part.ts';
import {
  busySeconds,
  type ProcessFacts,
  type ProcessorTimes,
  peakBytes,
  processorTimes,
  residentBytes,
  THREAD_KINDS,
  watchStolen,
} from './processes.ts';
import { benchRules, PIGEONHOLE } from './rules.ts';
import { type Cell, milliseconds, oneDecimal, printTable, sizeName, twoDecimals, whole } from './table.ts';

interface Setting {
  readonly messageBytes: number;
  readonly connections: number;
}

interface Measured {
  readonly setting: Setting;
  readonly load: LoadResult;
  readonly shares: readonly ProcessShare[];
  /** The cores that other programs used meanwhile. Unless it is near 0, the rates are too low. */
  readonly othersCores: number;
}

interface ProcessShare {
  readonly name: string;
  readonly times: ProcessorTimes;
  readonly residentBytes: number;
  readonly peakBytes: number;
}

const USERS = 64;
const SIZES = [5_000, 50_000, 1_000_000];
const CONNECTIONS = [1, 16, 64, 256];
/** The setting that targets are stated for, and whose CPU time is shown by process. */
const TARGET: Setting = { messageBytes: 5_000, connections: 64 };
const QUICK: readonly Setting[] = [
  { messageBytes: 5_000, connections: 1 },
  TARGET,
  { messageBytes: 50_000, connections: 16 },
  { messageBytes: 1_000_000, connections: 16 },
];
const WARM_UP_MS = 1_500;
/** Gives V8 time to optimise, as it has on a server that has run for months. */
const PEER_WARM_UP_MS = 6_000;
const PEER_TURNS = 5;
const PEER_TURN_MS = 2_500;

/** The CPU time per message is measured after each of these times under load. */
const WARM_UPS_MS = [10_000, 30_000];
const QUICK_WARM_UPS_MS = [2_000, 6_000];
const WARM_UP_SETTING: Setting = { messageBytes: 5_000, connections: 16 };

/** `target` is our rate divided by Dovecot's. */
const PEER_SETTINGS: readonly (Setting & { readonly target: number })[] = [
  { messageBytes: 5_000, connections: 1, target: 1.5 },
  { messageBytes: 5_000, connections: 16, target: 3 },
  { messageBytes: 5_000, connections: 64, target: 4 },
  { messageBytes: 50_000, connections: 16, target: 2 },
  { messageBytes: 1_000_000, connections: 16, target: 1 },
];

export async function benchDelivery(options: PartOptions): Promise<Figures> {
  if (options.withPeer) return await besideDovecot(options);
  if (options.isCompared) return await whileWarmingUp(options);
  await ours(options);
  return {};
}

function nameOf({ messageBytes, connections }: Setting): string {
  return `${sizeName(messageBytes)}, ${connections} connection${connections === 1 ? '' : 's'}`;
}

/** The layout and the CPU time are those of `besideDovecot`. Each measurement is also warm-up for the next. */
async function whileWarmingUp(options: PartOptions): Promise<Figures> {
  const [warmUpsMs, measureMs] = options.isQuick ? [QUICK_WARM_UPS_MS, 2_000] : [WARM_UPS_MS, 10_000];
  const cluster = await DemoCluster.start(options, USERS, 'all');
  try {
    const place = { address: cluster.addressOf((await cluster.settled()).activeHost), port: cluster.port('lmtp') };
    const recipients = cluster.description.users.map((user) => user.address);
    const figures: Record<string, number> = {};
    const rows: Cell[][] = [];
    let loadedMs = 0;
    for (const totalMs of warmUpsMs) {
      const task = { ...place, ...WARM_UP_SETTING, recipients, warmUpMs: totalMs - loadedMs, measureMs, rate: 0 };
      const load = await new Load(task).result();
      loadedMs = totalMs + measureMs;
      const name = `${nameOf(WARM_UP_SETTING)}, after ${totalMs / 1_000} s`;
      figures[`${name}: CPU ms a message`] = processorMsOf([load]);
      figures[`${name}: messages/s`] = rateOf([load]);
      rows.push([totalMs / 1_000, whole(rateOf([load])), twoDecimals(processorMsOf([load])), load.failed]);
    }
    const head = ['warm-up s', 'messages/s', 'CPU ms a message', 'failed'];
    printTable(`delivery: LMTP to a new cluster (${nameOf(WARM_UP_SETTING)})`, head, rows);
    return figures;
  } finally {
    await cluster.stop();
  }
}

async function besideDovecot(options: PartOptions): Promise<Figures> {
  const { folder, isQuick, only } = options;
  checkSelection([...PEER_SETTINGS.map(nameOf), 'rules'], only);
  const cluster = await DemoCluster.start(options, USERS, 'all');
  const dovecot = await startDovecot(folder, [], 'sdbox', PIGEONHOLE);
  try {
    if (dovecot === undefined) throw new Error('Dovecot needs root, and "npm run peers" to fetch it');
    const rows: Cell[][] = [];
    const figures: Record<string, number> = {};
    for (const setting of PEER_SETTINGS.filter((each) => isSelected(nameOf(each), only))) {
      const stolen = watchStolen();
      const turns = await takeTurns(cluster, dovecot.lmtpPort, setting, isQuick ? 1 : PEER_TURNS);
      const [own, theirs] = [turns.map((turn) => turn.own), turns.map((turn) => turn.theirs)];
      const ratios = turns.map((turn) => rateOf([turn.own]) / rateOf([turn.theirs]));
      const spread = `${twoDecimals(Math.min(...ratios))} to ${twoDecimals(Math.max(...ratios))}`;
      const { messageBytes, connections, target } = setting;
      const rates = [whole(rateOf(own)), whole(rateOf(theirs)), twoDecimals(rateOf(own) / rateOf(theirs))];
      const costs = [own, theirs].map((loads) => twoDecimals(processorMsOf(loads)));
      rows.push([sizeName(messageBytes), connections, ...rates, target, spread, ...costs, whole(stolen())]);
      figures[`${nameOf(setting)}: messages/s`] = rateOf(own);
      figures[`${nameOf(setting)}: rate / Dovecot's`] = rateOf(own) / rateOf(theirs);
      figures[`${nameOf(setting)}: CPU ms a message`] = processorMsOf(own);
    }
    const head = [
      'message',
      'connections',
      'messages/s',
      "Dovecot's",
      'ours / theirs',
      'to reach',
      'single turns',
      'CPU ms a message',
      "Dovecot's",
      'stolen %',
    ];
    if (rows.length > 0) printTable('delivery: LMTP, ours on two synced copies, Dovecot on one', head, rows);
    if (isSelected('rules', only)) await benchRules(cluster, dovecot.lmtpPort, folder, isQuick);
    return figures;
  } finally {
    await dovecot?.stop();
    await cluster.stop();
  }
}

const sumOf = (loads: readonly LoadResult[], name: 'acknowledged' | 'seconds' | 'serverSeconds'): number =>
  loads.reduce((sum, load) => sum + load[name], 0);

/** Messages a second. */
function rateOf(loads: readonly LoadResult[]): number {
  return sumOf(loads, 'acknowledged') / sumOf(loads, 'seconds');
}

/** CPU time per message. */
function processorMsOf(loads: readonly LoadResult[]): number {
  return (1_000 * sumOf(loads, 'serverSeconds')) / sumOf(loads, 'acknowledged');
}

async function takeTurns(
  cluster: DemoCluster,
  dovecotPort: number,
  { messageBytes, connections }: Setting,
  count: number,
): Promise<{ own: LoadResult; theirs: LoadResult }[]> {
  const recipients = cluster.description.users.map((user) => user.address);
  const loadAt = async (place: Pick<LoadTask, 'address' | 'port' | 'bystanders'>, warmUpMs: number) => {
    const task = { ...place, messageBytes, connections, recipients, warmUpMs, measureMs: PEER_TURN_MS, rate: 0 };
    const load = await new Load(task).result();
    const { failed, firstFailure } = load;
    if (failed > 0) process.stdout.write(`port ${place.port}: ${failed} failed, the first: ${firstFailure}\n`);
    return load;
  };
  const turns: { own: LoadResult; theirs: LoadResult }[] = [];
  while (turns.length < count) {
    const warmUpMs = turns.length === 0 ? PEER_WARM_UP_MS : WARM_UP_MS;
    const { activeHost } = await cluster.settled();
    // The floating address leads to the active node's front end.
    const own = await loadAt({ address: cluster.addressOf(activeHost), port: cluster.port('lmtp') }, warmUpMs);
    await cluster.settled();
    const bystanders = cluster.processes().map(({ pid }) => pid);
    turns.push({ own, theirs: await loadAt({ address: '127.0.0.1', port: dovecotPort, bystanders }, warmUpMs) });
  }
  return turns;
}

async function ours({ folder, isQuick }: PartOptions): Promise<void> {
  const disk = measureDisk(folder);
  process.stdout.write(`${diskLine(folder, disk)}\n`);
  const cluster = await DemoCluster.start(folder, USERS);
  try {
    const measured: Measured[] = [];
    const settings = isQuick ? QUICK : allSettings();
    for (const setting of settings) measured.push(await measure(cluster, setting, isQuick ? 3_000 : 6_000));
    printRates(measured, disk);
    for (const each of measured) if (isTarget(each.setting)) printShares(each);
  } finally {
    await cluster.stop();
  }
}

/** Small messages first: the memory at `TARGET` is that of a cluster that has received nothing larger. */
function allSettings(): Setting[] {
  return SIZES.flatMap((messageBytes) => CONNECTIONS.map((connections) => ({ messageBytes, connections })));
}

function isTarget(setting: Setting): boolean {
  return setting.messageBytes === TARGET.messageBytes && setting.connections === TARGET.connections;
}

async function measure(cluster: DemoCluster, setting: Setting, measureMs: number): Promise<Measured> {
  const { activeHost } = await cluster.settled();
  const { address, ports, users } = cluster.description;
  const processes = cluster.processes();
  const load = new Load({
    address,
    port: ports['lmtp'] ?? 0,
    ...setting,
    recipients: users.map((user) => user.address),
    warmUpMs: WARM_UP_MS,
    measureMs,
    rate: 0,
  });
  await pause(WARM_UP_MS);
  const before = processes.map(({ pid }) => processorTimes(pid));
  const busyBefore = busySeconds();
  const result = await load.result();
  const busy = busySeconds() - busyBefore;
  const shares = processes.map((facts, index) => shareOf(facts, activeHost, before[index]));
  const ours = shares.reduce((sum, { times }) => sum + totalOf(times), result.processorSeconds);
  await cluster.settled();
  return { setting, load: result, shares, othersCores: Math.max(0, busy - ours) / result.seconds };
}

function shareOf(facts: ProcessFacts, activeHost: string, before: ProcessorTimes | undefined): ProcessShare {
  const now = processorTimes(facts.pid);
  const times = { ...now };
  for (const kind of THREAD_KINDS) times[kind] = now[kind] - (before?.[kind] ?? 0);
  const isActive = facts.host === activeHost;
  const name = facts.role === 'copy' ? `${isActive ? 'active' : 'passive'} copy` : `${facts.role} of ${facts.host}`;
  return { name, times, residentBytes: residentBytes(facts.pid), peakBytes: peakBytes(facts.pid) };
}

function totalOf(times: ProcessorTimes): number {
  return THREAD_KINDS.reduce((sum, kind) => sum + times[kind], 0);
}

function printRates(measured: readonly Measured[], disk: DiskFigures): void {
  const head = [
    'message',
    'connections',
    'messages/s',
    'MiB/s',
    'p50 ms',
    'p99 ms',
    'failed',
    'per fdatasync',
    'of disk %',
    'active MiB',
    'passive MiB',
    "others' cores",
  ];
  const rows = measured.map(({ setting, load, shares, othersCores }): Cell[] => {
    const rate = load.acknowledged / load.seconds;
    const bytesPerSecond = rate * setting.messageBytes;
    return [
      sizeName(setting.messageBytes),
      setting.connections,
      whole(rate),
      oneDecimal(bytesPerSecond / MIB),
      ...load.latencyMs.map(milliseconds),
      load.failed,
      twoDecimals(rate / disk.syncsPerSecond),
      oneDecimal((100 * bytesPerSecond) / disk.sequentialBytesPerSecond),
      ...['active copy', 'passive copy'].map((name) => memoryOf(shares, name)),
      oneDecimal(othersCores),
    ];
  });
  printTable('delivery: LMTP, acknowledged when both copies have synced', head, rows);
  for (const { setting, load } of measured) {
    if (load.firstFailure === undefined) continue;
    process.stdout.write(`${nameOf(setting)}: first failure: ${load.firstFailure}\n`);
  }
}

function memoryOf(shares: readonly ProcessShare[], name: string): string {
  return whole((shares.find((share) => share.name === name)?.residentBytes ?? Number.NaN) / MIB);
}

function printShares({ setting, load, shares }: Measured): void {
  const perMessage = (seconds: number): string => whole((seconds * 1_000_000) / load.acknowledged);
  const rows = shares.map(({ name, times, ...memory }): Cell[] => {
    const total = totalOf(times);
    return [
      name,
      twoDecimals(total / load.seconds),
      perMessage(total),
      ...THREAD_KINDS.map((kind) => perMessage(times[kind])),
      whole(memory.residentBytes / MIB),
      whole(memory.peakBytes / MIB),
    ];
  });
  const own = perMessage(load.processorSeconds);
  rows.push(['load generator', twoDecimals(load.processorSeconds / load.seconds), own, '', '', '', '', '', '']);
  const head = ['process', 'cores', 'us/message', ...THREAD_KINDS.map((kind) => `${kind} us`), 'MiB', 'peak MiB'];
  printTable(`delivery: CPU time by process (${nameOf(setting)})`, head, rows);
}
