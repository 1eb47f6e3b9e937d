/**
 * Cables are pulled, services stopped and machines lose their power, and people go on. HOLDFAST_ROUNDS repeats every
 * fault, HOLDFAST_FAULTS chooses those with these words in their names.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { skipWithoutLab } from '../support/network-lab.ts';
import { summarise } from '../support/probe.ts';
import { waitFor } from '../support/wait.ts';
import { type Blow, checkLosses, type Gaps, hostAt, isTooLong, startMachines, strike } from './blow.ts';
import { isChosen } from './chosen.ts';
import { type Fault, faults, type Where } from './faults.ts';
import { Machines, WHAT } from './machines.ts';

const ROUNDS = Number(process.env['HOLDFAST_ROUNDS'] ?? 1);
const LONGEST_HANDOVER_MS = 7_000;

const chosen = (Object.keys(faults) as Where[])
  .flatMap((where) =>
    Object.entries<Fault>(faults[where]).map(([what, fault]) => ({ where, name: `${where}: ${what}`, fault })),
  )
  .filter(isChosen);

test('machines: cables are pulled, services stopped, disks full, the power goes: people go on at the address of the server, and no mail is lost', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await startMachines(t);
  const gaps = new Map(chosen.map(({ name }) => [name, [] as WithAfter[]]));
  const tooLong: string[] = [];
  for (const blow of Array.from({ length: ROUNDS }, () => chosen).flat()) {
    const serving = await machines.untilHealthy();
    const during = await strike(machines, { ...blow, serving });
    const after = await gapAfter(machines, blow, serving);
    console.log(
      `# ${blow.name}: nobody could send for ${during.send} ms, read for ${during.read} ms; afterwards ${after} ms`,
    );
    gaps.get(blow.name)?.push({ ...during, after });
    if (isTooLong(Math.max(during.send, during.read, after))) tooLong.push(blow.name);
  }
  await refuseUnfitAddresses(machines);
  await moveByProgram(machines);
  await machines.assertNothingLost();
  for (const [name, all] of gaps) console.log(`# ${name}: ${summaryOf(all)}`);
  assert.deepEqual(tooLong, []);
});

interface WithAfter extends Gaps {
  /** The same when the fault is over: for how long nobody could do one of the two. */
  readonly after: number;
}

async function gapAfter(
  machines: Machines,
  { name, fault, where }: Omit<Blow, 'serving'>,
  serving: string,
): Promise<number> {
  const fromMs = Date.now();
  fault.end?.(machines, hostAt(machines, where, serving));
  await machines.untilHealthy();
  await machines.untilWaitersHear();
  checkLosses(machines, `${name}, afterwards`, fromMs);
  return Math.max(...WHAT.map((what) => machines.gap(what, fromMs, Date.now())));
}

function summaryOf(all: readonly WithAfter[]): string {
  const told = (['send', 'read', 'after'] as const).map((which) => {
    const { p50, max } = summarise(all.map((each) => each[which]));
    return `${which} ${p50} ms (p50), ${max} ms at most`;
  });
  return told.join('; ');
}

async function refuseUnfitAddresses(machines: Machines): Promise<void> {
  const set = (address: string) => machines.cmdlet('Set-ClusteredMailboxServer', 'mbx01', '-Address', address);
  await assert.rejects(
    set('198.51.100.20'),
    /mbx01-node1 has no address in its subnet, only .*192\.0\.2\.11\/24 \(eth0\)/,
  );
  await assert.rejects(set('192.0.2.99'), /another machine answers there/);
  await assert.rejects(set('192.0.2.12'), /it is mbx01-node2's own/);
}

/** As in a cloud: a program of the administrator has the say. */
async function moveByProgram(machines: Machines): Promise<void> {
  const program = join(machines.root, 'move-address');
  const notes = join(machines.root, 'moved');
  // A cloud's network follows the address without an announcement.
  const reroute = `ip -n ${machines.lab.space('client')} neigh flush all`;
  const add = `ip addr replace "$2" dev eth0 nodad && ${reroute}`;
  const action = `if [ "$1" = add ]; then ${add}; else ip addr del "$2" dev eth0; fi`;
  writeFileSync(program, `#!/bin/sh\necho "$1 $2" >> ${notes}\n${action}\n`, { mode: 0o755 });
  await machines.cmdlet('Set-ClusteredMailboxServer', 'mbx01', '-AddressCommand', program);
  const fromMs = Date.now();
  await waitFor('people are served again', () => {
    const served = machines.attempts.filter(
      ({ startMs, outcome }) => startMs > fromMs + 2_000 && outcome === 'acknowledged',
    );
    return Promise.resolve(served.length > 4 ? true : undefined);
  });
  assert.match(readFileSync(notes, 'utf8'), /^add 192\.0\.2\.20$/m);
  const serving = await machines.untilHealthy();
  const fault = faults['the node that serves']['the power goes'];
  await strike(machines, {
    name: 'the power goes, and a program moves the address',
    fault,
    where: 'the node that serves',
    serving,
  });
}

test('machines: the only front end, on a machine of its own, loses the node that serves: the mail moves to the one that it finds', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await Machines.start(t, {
    reachedAt: ['192.0.2.10'],
    nodeRoles: ['mailbox'],
    third: { name: 'hub1', roles: ['hub', 'access', 'witness'] },
  });
  const active = await machines.untilHealthy();
  const fromMs = Date.now();
  machines.lab.pull(active, 'eth0');
  await machines.untilServed((node) => node !== active);
  await machines.untilCalm(fromMs);
  const gapMs = machines.gap('read', fromMs, Date.now());
  console.log(`# nobody could read for ${gapMs} ms`);
  machines.lab.plug(active, 'eth0');
  assert(!isTooLong(gapMs, LONGEST_HANDOVER_MS), `nobody could read for ${gapMs} ms`);
  await machines.untilHealthy();
  await machines.assertNothingLost();
});
