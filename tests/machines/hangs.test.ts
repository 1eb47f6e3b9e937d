/**
 * Each process of each machine is stopped and later continued, each disk is frozen and later thawed. People go on, and
 * every look at the status is held against what they see at that moment. HOLDFAST_FAULTS chooses the hangs with these
 * words in their names.
 */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { replicationLimits } from '../../src/replication/limits.ts';
import { skipWithoutLab } from '../support/network-lab.ts';
import { processOf } from '../support/role-processes.ts';
import { waitFor } from '../support/wait.ts';
import { hostAt, isTooLong, startMachines } from './blow.ts';
import { IS_TIMED, isChosen } from './chosen.ts';
import type { Attempt } from './client-program.ts';
import type { Where } from './faults.ts';
import {
  frozenQueue,
  type Hang,
  hangingShape,
  hangs,
  heldQueueThread,
  stoppedShareProcess,
  threadHangs,
} from './hangs.ts';
import { type Machines, WHAT } from './machines.ts';
import { staleReads } from './stale-reads.ts';

const LONGEST_GAP_MS = 10_000;
/** So long a hang lasts at least: whatever it leads to has happened by then. */
const LASTS_MS = 8_000;
/** A client comes by four times a second, and a hang begins between two of its attempts. */
const SLACK_MS = 1_500;
const SERVING: Where = 'the node that serves';

interface Named {
  readonly name: string;
  readonly where: Where;
  readonly hang: Hang;
}

interface Look {
  readonly startMs: number;
  readonly endMs: number;
  readonly state: unknown;
  readonly active: string;
  readonly failed: string;
}

function named(where: Where, all: Readonly<Record<string, Hang>>): readonly Named[] {
  return Object.entries(all).map(([what, hang]) => ({ name: `${where}: ${what}`, where, hang }));
}

const everywhere = (Object.keys(hangs) as Where[]).flatMap((where) => named(where, hangs[where]));
const skip = skipWithoutLab();

test('machines: under load each process and each disk hangs: people are served within 10 s, and status says what is so', {
  skip,
}, async (t) => {
  const machines = await startHanging(t);
  await tryAll(machines, [...everywhere, ...named(SERVING, threadHangs)], underLoad);
  mkdirSync(join(machines.root, 'share'));
  await machines.cmdlet('Set-ClusterQuorum', '-WitnessShare', join(machines.root, 'share'));
  await tryAll(machines, named(SERVING, { 'its share process is stopped': stoppedShareProcess }), underLoad);
  assert.deepEqual(staleReads(machines.attempts), []);
  await machines.assertNothingLost();
});

test('machines: at rest each process and each disk hangs: whoever comes 10 s later is served', { skip }, async (t) => {
  const machines = await startHanging(t);
  await tryAll(machines, everywhere, atRest);
  assert.deepEqual(staleReads(machines.attempts), []);
  await machines.assertNothingLost();
});

test('machines: in async, where all mail passes the queue, the queue or the copy hangs: people are served within 10 s', {
  skip,
}, async (t) => {
  const machines = await startHanging(t);
  await machines.cmdlet('Set-StorageGroup', 'First Storage Group', '-ReplicationMode', 'async');
  const chosen = {
    'async: the disk of its queue is frozen': frozenQueue,
    'async: the thread that writes its queue is held': heldQueueThread,
    'async: the process of its copy is stopped': hangs[SERVING]['the process of its copy is stopped'] as Hang,
  };
  await tryAll(machines, named(SERVING, chosen), underLoad);
  await machines.assertNothingLost();
});

test('machines: the check of reads: allows a queued message to be late, but not a delivered or a seen one', () => {
  const attempt = (what: Attempt['what'], startMs: number, endMs: number, messages = 0): Attempt => {
    return { what, address: '', id: '', startMs, endMs, outcome: 'acknowledged', messages };
  };
  const [queued, delivered] = [attempt('send', 1, 1_500), attempt('send', 3_000, 3_010)];
  const [none, one] = [attempt('read', 4_000, 4_010, 0), attempt('read', 4_000, 4_010, 1)];
  const earlier = attempt('read', 2_000, 2_010, 1);
  assert.deepEqual(staleReads([queued, none]), []);
  assert.deepEqual(staleReads([delivered, none]), [none]);
  assert.deepEqual(staleReads([queued, earlier, none]), [none]);
  assert.deepEqual(staleReads([queued, earlier, delivered, one]), [one]);
});

function startHanging(t: TestContext): Promise<Machines> {
  return startMachines(t, { ...hangingShape(), reachedAt: ['192.0.2.20'], moving: ['192.0.2.20/24'] });
}

/** `story` returns for how long nobody was served. */
async function tryAll(
  machines: Machines,
  all: readonly Named[],
  story: (machines: Machines, hang: Named, serving: string) => Promise<number>,
): Promise<void> {
  const tooLong: string[] = [];
  for (const each of all.filter(isChosen)) {
    const gapMs = await story(machines, each, await machines.untilHealthy());
    console.log(`# ${each.name}: nobody was served for ${gapMs} ms`);
    if (isTooLong(gapMs, LONGEST_GAP_MS)) tooLong.push(each.name);
  }
  await machines.untilHealthy();
  assert.deepEqual(tooLong, []);
}

async function underLoad(machines: Machines, { name, where, hang }: Named, serving: string): Promise<number> {
  const host = hostAt(machines, where, serving);
  const isHelped = helpFor(machines, hang, host);
  const fromMs = Date.now();
  const end = hang.begin(machines, host);
  const looks: Look[] = [];
  await waitFor(`${name}: it leads to ${hang.leadsTo}, and the server is online`, async () => {
    const startMs = Date.now();
    const status = await machines.status();
    looks.push({ ...status, startMs, endMs: Date.now() });
    if (Date.now() - fromMs > LASTS_MS && status.state === 'Online' && isHelped(status.active)) return true;
    throw new Error(JSON.stringify(status));
  });
  await machines.untilCalm(fromMs);
  const gapMs = Math.max(...WHAT.map((what) => machines.gap(what, fromMs, Date.now())));
  end();
  // A takeover can be too quick for the client to notice. The last look before it has ended may still catch it.
  const lastBefore = looks[looks.findIndex(({ state, active }) => state === 'Online' && active !== serving) - 1];
  const isOfTakeover = (look: Look): boolean => look === lastBefore && look.state === 'Online Pending';
  assert.deepEqual(
    looks.filter((look) => IS_TIMED && !isOfTakeover(look) && isUntrue(machines, look)),
    [],
    name,
  );
  return gapMs;
}

async function atRest(machines: Machines, { name, where, hang }: Named, serving: string): Promise<number> {
  const host = hostAt(machines, where, serving);
  const isHelped = helpFor(machines, hang, host);
  const goOn = await machines.rest();
  const hungMs = Date.now();
  const end = hang.begin(machines, host);
  // Nobody has work for it meanwhile. A look at the status is work too, so the first one comes at the bound.
  await pause(LONGEST_GAP_MS);
  const isOnline = (await machines.status()).state === 'Online';
  const fromMs = Date.now();
  goOn();
  await waitFor(`${name}: it leads to ${hang.leadsTo}`, async () => {
    const { state, active } = await machines.status();
    return (state === 'Online' && isHelped(active)) || undefined;
  });
  await machines.untilCalm(fromMs);
  end();
  const gapMs = Math.max(...WHAT.map((what) => machines.gap(what, fromMs, Date.now())));
  // A passive copy leaves the in-sync set only when a change has waited for it.
  const mostMs = 2 * SLACK_MS + (where === 'the other node' ? replicationLimits.slowCopyMs : 0);
  assert.ok(!isOnline || !isTooLong(gapMs, mostMs), `${name}: status said Online, and people waited ${gapMs} ms`);
  return isOnline ? gapMs : fromMs - hungMs + gapMs;
}

/** Whether what the hang is to lead to has happened, by the node that serves. */
function helpFor(machines: Machines, { leadsTo }: Hang, host: string): (active: string) => boolean {
  if (leadsTo === 'nothing') return () => true;
  if (leadsTo === 'a takeover') return (active) => active !== host && active !== '';
  const present = (): number | undefined => processOf(machines.processGroup(host), leadsTo);
  const before = present();
  return () => (present() ?? before) !== before;
}

/** `Online` while nobody was served, or anything else while everybody was. Nothing here needs an administrator. */
function isUntrue(machines: Machines, { state, startMs, endMs }: Look): boolean {
  const [fromMs, toMs] = [startMs - SLACK_MS, endMs + SLACK_MS];
  const gapMs = Math.max(...WHAT.map((what) => machines.gap(what, fromMs, toMs)));
  if (state === 'Online') return gapMs === toMs - fromMs;
  return state === 'Failed' || gapMs < SLACK_MS / 2;
}
