/**
 * How long other users wait while one user does heavy work. One client sends a NOOP every 20 ms, and a third user gets
 * a small delivery every 100 ms. The longest wait of each is reported, and the most CPU time that a serving thread has
 * used during one wait, which hardly depends on other programs. At the end, the processes report their longest turns,
 * and the cluster whether there was a failover.
 */
import { on } from 'node:events';
import { availableParallelism } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { messageOf } from '../src/base/problem.ts';
import { SmtpClient } from '../tests/support/smtp-client.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { deliver, logIn, type Place, placesOf } from './disturbances/place.ts';
import { DISTURBANCES } from './disturbances.ts';
import { checkSelection, isSelected, type PartOptions } from './part.ts';
import { forgetPeak, mainThreadMs, type ProcessFacts, peakBytes, watchStolen } from './processes.ts';
import { Sleeper } from './sleeper.ts';
import { type Cell, milliseconds, printTable, whole } from './table.ts';

export const NOOP_EVERY_MS = 20;
export const DELIVERY_EVERY_MS = 100;
export const SMALL_MAIL = 'Subject: small\r\n\r\nhello\r\n';
const TO_REACH_MS = 250;
/** The hub would close the receiver's connection while a disturbance prepares its data for minutes. */
const KEEP_ALIVE_MS = 60_000;
/** The work that follows in the background is watched until no serving thread is busy. */
const AFTERMATH = { calmMs: 1_500, busyShare: 0.2, longestMs: 120_000 };
/** After this time, the processes have reported their last turns too. */
const TURNS_TOLD_MS = 11_000;
/** The roles that serve clients. */
const ROLES = ['copy', 'hub', 'access'];

interface Waits {
  readonly noopMs: number;
  readonly deliveryMs: number;
  readonly processorMs: number;
  readonly tookMs: number;
}

export async function benchFairness({ folder, only, isBusy, mode }: PartOptions): Promise<void> {
  checkSelection(Object.keys(DISTURBANCES), only);
  const cluster = await DemoCluster.start(folder, 4, 'hub', mode);
  const others = Array.from(
    { length: isBusy ? availableParallelism() : 0 },
    () => new Worker('for (;;);', { eval: true }),
  );
  let sleeper: Sleeper | undefined;
  try {
    await cluster.settled();
    sleeper = new Sleeper();
    const before = await epochOf(cluster);
    const rows: Cell[][] = [];
    const failed: string[] = [];
    for (const name of Object.keys(DISTURBANCES).filter((each) => isSelected(each, only))) {
      const row = await rowOf(cluster, name).catch(
        (error: unknown) => void failed.push(`${name}: ${messageOf(error)}`),
      );
      if (row !== undefined) rows.push(row);
      process.stderr.write(`${row?.join(' | ') ?? failed.at(-1)}\n`);
    }
    printTable(
      `fairness: the longest that others wait while one user does this, in mode ${mode}${isBusy ? ', with every core busy' : ''}; to reach: ${TO_REACH_MS} ms`,
      ['what', 'NOOP ms', 'delivery ms', 'CPU ms', 'it takes ms', ...ROLES.map((role) => `${role} MB`), 'stolen %'],
      rows,
    );
    await printTurns(cluster);
    process.stdout.write(`a thread that only sleeps woke up to ${sleeper.latestMs} ms late\n`);
    process.stdout.write(`takeovers: ${(await epochOf(cluster)) - before}\n`);
    if (failed.length > 0) throw new Error(`these have failed:\n${failed.join('\n')}`);
  } finally {
    await sleeper?.stop();
    await Promise.all(others.map((other) => other.terminate()));
    await cluster.stop();
  }
}

async function rowOf(cluster: DemoCluster, name: string): Promise<Cell[]> {
  const [reader, disturber, receiver] = placesOf(cluster);
  if (!reader || !disturber || !receiver) throw new Error('The cluster has too few users');
  const processes = cluster.processes();
  for (const { pid } of processes) forgetPeak(pid);
  const stolen = watchStolen();
  const serving = processes.filter(({ role }) => ROLES.includes(role));
  const { noopMs, deliveryMs, processorMs, tookMs } = await measure({ reader, disturber, receiver }, name, serving);
  const peaks = ROLES.map((role) => whole(peakOf(processes, role) / 1e6));
  return [name, ...[noopMs, deliveryMs, processorMs, tookMs].map(milliseconds), ...peaks, whole(stolen())];
}

async function epochOf(cluster: DemoCluster): Promise<number> {
  const [group] = await cluster.rowsOf('Get-StorageGroup');
  return Number(group?.['Epoch']);
}

async function printTurns(cluster: DemoCluster): Promise<void> {
  await pause(TURNS_TOLD_MS);
  const columns = [
    'Server',
    'Process',
    'LongestTurnMilliseconds',
    'MostTurnProcessorMilliseconds',
    'TurnPercentile999Milliseconds',
  ];
  const rows = (await cluster.rowsOf('Get-ProcessStatus')).filter((row) => ROLES.includes(String(row['Process'])));
  printTable(
    'turns, as Get-ProcessStatus tells them; to reach: 20 ms',
    ['host', 'process', 'longest ms', 'on a processor ms', '99.9 % ms'],
    rows.map((row) => columns.map((column) => String(row[column]))),
  );
}

function peakOf(processes: readonly ProcessFacts[], role: string): number {
  return Math.max(...processes.filter((each) => each.role === role).map(({ pid }) => peakBytes(pid)));
}

async function measure(
  { reader, disturber, receiver }: Readonly<Record<'reader' | 'disturber' | 'receiver', Place>>,
  name: string,
  serving: readonly ProcessFacts[],
): Promise<Waits> {
  const worker = new Worker(new URL('./disturbances.ts', import.meta.url), { workerData: { name, place: disturber } });
  const messages = on(worker, 'message');
  const imap = await logIn(reader);
  const lmtp = new SmtpClient({ address: receiver.address, port: receiver.ports['lmtp'] ?? 0, protocol: 'lmtp' });
  let [isOver, processorMs] = [false, 0];
  const watched = (everyMs: number, ask: () => Promise<unknown>): Promise<number> =>
    longest(
      () => isOver,
      everyMs,
      async () => {
        const busiestMs = watchThreads(serving);
        await ask();
        processorMs = Math.max(processorMs, busiestMs());
      },
    );
  const work = async (): Promise<number> => {
    const startMs = performance.now();
    await messages.next();
    const tookMs = performance.now() - startMs;
    await untilCalm(serving);
    isOver = true;
    return tookMs;
  };
  try {
    const begun = messages.next();
    // The race below reports a failure, but only after the first delivery.
    begun.catch(() => undefined);
    do await deliver(lmtp, receiver.user, SMALL_MAIL);
    while ((await Promise.race([begun, setTimeout(KEEP_ALIVE_MS, 'idle', { ref: false })])) === 'idle');
    const [noopMs, deliveryMs, tookMs] = await Promise.all([
      watched(NOOP_EVERY_MS, () => imap.ok('NOOP')),
      watched(DELIVERY_EVERY_MS, () => deliver(lmtp, receiver.user, SMALL_MAIL)),
      work(),
    ]);
    return { noopMs, deliveryMs, processorMs, tookMs };
  } finally {
    isOver = true;
    imap.close();
    lmtp.close();
    await worker.terminate();
  }
}

/** Returns a function that gives the most CPU time that one of the main threads has used since this call. */
function watchThreads(processes: readonly ProcessFacts[]): () => number {
  const before = processes.map(({ pid }) => mainThreadMs(pid));
  return () => Math.max(...processes.map(({ pid }, index) => mainThreadMs(pid) - (before[index] ?? 0)));
}

async function untilCalm(processes: readonly ProcessFacts[]): Promise<void> {
  for (let waitedMs = 0; waitedMs < AFTERMATH.longestMs; waitedMs += AFTERMATH.calmMs) {
    const busiestMs = watchThreads(processes);
    await pause(AFTERMATH.calmMs);
    if (busiestMs() < AFTERMATH.busyShare * AFTERMATH.calmMs) return;
  }
}

/** The longest wait. Infinity if a request was refused, or the connection ended. */
export async function longest(isOver: () => boolean, everyMs: number, ask: () => Promise<unknown>): Promise<number> {
  let longestMs = 0;
  try {
    while (!isOver()) {
      const startMs = performance.now();
      await ask();
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await pause(Math.max(0, everyMs - (performance.now() - startMs)));
    }
    return longestMs;
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
