/**
 * A fault strikes machines that people use at an address that moves: what moves with it, and for how long nobody is
 * served.
 */

import assert from 'node:assert/strict';
import { availableParallelism, loadavg } from 'node:os';
import type { TestContext } from 'node:test';
import { waitFor } from '../support/wait.ts';
import { IS_TIMED } from './chosen.ts';
import type { Fault, Where } from './faults.ts';
import { Machines, NODES, type Shape } from './machines.ts';

const SERVER = ['192.0.2.20', '2001:db8::20'] as const;
/** With less than a GiB free the checks would complain. */
const DISK_MIB = 2_048;

const LONGEST_GAP_MS = 5_000;
/** From the move of an address until a waiting client has lost its connection. */
const LONGEST_NOTICE_MS = 1_000;
/** For each processor. Beyond it a host waits for seconds until it may do anything, and its lease ends meanwhile. */
const MOST_LOAD = 3;

/** Where other work takes the processors nobody can say: there only what is lost counts. */
export function isTooLong(gapMs: number, longestMs = LONGEST_GAP_MS): boolean {
  const [lastMinute = 0] = loadavg();
  return IS_TIMED && gapMs > longestMs && lastMinute < MOST_LOAD * availableParallelism();
}

export function startMachines(t: TestContext, shape: Partial<Shape> = {}): Promise<Machines> {
  return Machines.start(t, {
    reachedAt: SERVER,
    moving: ['192.0.2.20/24', '2001:db8::20/64'],
    nodeRoles: ['mailbox', 'hub', 'access'],
    third: { name: 'witness1', roles: ['witness'] },
    diskMiB: DISK_MIB,
    ...shape,
  });
}

export function hostAt(machines: Machines, where: Where, serving: string): string {
  if (where === 'the third machine') return machines.third;
  return where === 'the other node' ? machines.otherNode(serving) : serving;
}

export interface Blow {
  readonly name: string;
  readonly fault: Fault;
  readonly where: Where;
  /** The node that served before. */
  readonly serving: string;
}

/** For how long nobody could send, and nobody could read. */
export interface Gaps {
  readonly send: number;
  readonly read: number;
}

/** Returns when people are served again, with the fault still there. */
export async function strike(machines: Machines, { name, fault, where, serving }: Blow): Promise<Gaps> {
  const fromMs = Date.now();
  await fault.begin(machines, hostAt(machines, where, serving));
  // A node that gets no processor time for two seconds loses its lease, so more may move where other work runs.
  await waitFor(`${name}: what has to move has moved`, async () => {
    const { holder, active } = await machines.status();
    const isMoved = { nothing: true, 'the address': holder !== serving, all: holder !== serving && active !== serving };
    return isMoved[fault.moves] || undefined;
  });
  await machines.untilCalm(fromMs);
  checkLosses(machines, name, fromMs);
  return { send: machines.gap('send', fromMs, Date.now()), read: machines.gap('read', fromMs, Date.now()) };
}

/** A waiting client loses its connection soon after its address has moved, and otherwise keeps it. */
export function checkLosses(machines: Machines, name: string, fromMs: number): void {
  const moves = NODES.flatMap((node) => machines.takings(node)).filter(({ atMs }) => atMs >= fromMs);
  for (const { protocol, address, atMs } of machines.waiting.losses(fromMs)) {
    const what = `${name}: ${protocol} at ${address} lost its connection`;
    const takenMs = Math.min(...moves.filter((move) => move.address === address).map((move) => move.atMs));
    assert(Number.isFinite(takenMs) || !isTooLong(Number.POSITIVE_INFINITY), `${what}, although nothing moved`);
    // The client's kernel may ignore the announcements for a second. A new connection shows when it has followed.
    const served = machines.attempts.find(
      (each) => each.address === address && each.outcome === 'acknowledged' && each.endMs > takenMs,
    );
    if (served === undefined) continue;
    const told = `${what} ${atMs - takenMs} ms after the move, and a new one was served after ${served.endMs - takenMs}`;
    console.log(`# ${told}`);
    assert(!isTooLong(atMs - served.endMs, LONGEST_NOTICE_MS), told);
  }
}
