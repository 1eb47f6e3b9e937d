/**
 * What everybody else waits while one user does something that is much work: one client's NOOP every 20 ms, and a small
 * delivery to a third person every 100 ms. The longest of each is told, and whether anybody was cut off.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { SmtpClient } from '../tests/support/smtp-client.ts';
import { DemoCluster, pause } from './demo-cluster.ts';
import { DISTURBANCES, deliver, logIn, type Place } from './disturbances.ts';
import type { PartOptions } from './part.ts';
import { forgetPeak, type ProcessFacts, peakBytes } from './processes.ts';
import { type Cell, milliseconds, printTable, whole } from './table.ts';

export const NOOP_EVERY_MS = 20;
export const DELIVERY_EVERY_MS = 100;
export const SMALL_MAIL = 'Subject: small\r\n\r\nhello\r\n';
/** What was begun is waited for. */
const AFTERMATH_MS = 500;
/** Of these the largest memory is told. */
const ROLES = ['copy', 'hub', 'access'];

interface Waits {
  readonly noopMs: number;
  readonly deliveryMs: number;
  readonly tookMs: number;
}

export async function benchFairness({ folder, only }: PartOptions): Promise<void> {
  const cluster = await DemoCluster.start(folder, 4);
  try {
    await cluster.settled();
    const { address, ports, users } = cluster.description;
    const places = users.map(({ address: user, password }) => ({ address, ports, user, password }));
    const [reader, disturber, receiver] = places;
    if (!reader || !disturber || !receiver) throw new Error('The cluster has too few users');
    const rows: Cell[][] = [];
    for (const name of Object.keys(DISTURBANCES).filter((each) => each.toLowerCase().includes(only.toLowerCase()))) {
      const processes = cluster.processes();
      for (const { pid } of processes) forgetPeak(pid);
      const { noopMs, deliveryMs, tookMs } = await measure({ reader, disturber, receiver }, name);
      const peaks = ROLES.map((role) => whole(peakOf(processes, role) / 1e6));
      rows.push([name, ...[noopMs, deliveryMs, tookMs].map(milliseconds), ...peaks]);
    }
    printTable(
      'fairness: the longest that others wait while one user does this',
      ['what', 'NOOP ms', 'delivery ms', 'it takes ms', ...ROLES.map((role) => `${role} MB`)],
      rows,
    );
  } finally {
    await cluster.stop();
  }
}

function peakOf(processes: readonly ProcessFacts[], role: string): number {
  return Math.max(...processes.filter((each) => each.role === role).map(({ pid }) => peakBytes(pid)));
}

async function measure(
  { reader, disturber, receiver }: Readonly<Record<'reader' | 'disturber' | 'receiver', Place>>,
  name: string,
): Promise<Waits> {
  const imap = await logIn(reader);
  const lmtp = new SmtpClient({ address: receiver.address, port: receiver.ports['lmtp'] ?? 0, protocol: 'lmtp' });
  await deliver(lmtp, receiver.user, SMALL_MAIL);
  const worker = new Worker(new URL('./disturbances.ts', import.meta.url), { workerData: { name, place: disturber } });
  await once(worker, 'message');
  const startMs = performance.now();
  let isOver = false;
  const done = once(worker, 'message').then(async () => {
    const tookMs = performance.now() - startMs;
    await pause(AFTERMATH_MS);
    isOver = true;
    return tookMs;
  });
  const until = (): boolean => isOver;
  const [noopMs, deliveryMs, tookMs] = await Promise.all([
    longest(until, NOOP_EVERY_MS, () => imap.ok('NOOP')),
    longest(until, DELIVERY_EVERY_MS, () => deliver(lmtp, receiver.user, SMALL_MAIL)),
    done,
  ]);
  imap.close();
  lmtp.close();
  await worker.terminate();
  return { noopMs, deliveryMs, tookMs };
}

/** Infinity when it was refused, or the connection ended. */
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
