/** One fault is there and is told, and before everything is mended a second one comes. People go on. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { skipWithoutLab } from '../support/network-lab.ts';
import { hostAt, isTooLong, startMachines, strike } from './blow.ts';
import { type Fault, faults, type Where } from './faults.ts';
import type { Machines } from './machines.ts';

const ROUNDS = Number(process.env['HOLDFAST_ROUNDS'] ?? 1);
const { 'the node that serves': active, 'the third machine': third } = faults;

interface SecondFault {
  readonly name: string;
  readonly first: Fault;
  readonly where: Where;
  /** Of Test-ReplicationHealth: those that fail for it. The first one tells of it. */
  readonly checks: readonly string[];
  /** What an administrator does when he reads it. Absent: he has not come yet. */
  readonly answer?: (machines: Machines) => Promise<unknown>;
  /** On the node that serves. */
  readonly second: Fault;
}

const stories: readonly SecondFault[] = [
  {
    name: 'the nodes have lost the network between them; the power of the one that serves goes',
    first: active['the cable to the other node is pulled'],
    where: 'the node that serves',
    checks: ['ClusterNetwork', 'ClusterNetworkRedundancy'],
    second: active['the power goes'],
  },
  {
    name: 'the third machine is dead; the node that serves loses its cable to the clients',
    first: third['the power goes'],
    where: 'the third machine',
    checks: ['WitnessQuorum', 'ClusterNetwork', 'QuorumGroup', 'WitnessKeeper'],
    second: active['the cable to the clients is pulled'],
  },
  {
    name: 'a vote cannot be written, and a share votes in its place; the power of the node that serves goes',
    first: third['its vote cannot be written'],
    where: 'the third machine',
    checks: ['WitnessQuorum', 'ClusterNetwork', 'QuorumGroup', 'WitnessKeeper'],
    answer: (machines) => machines.cmdlet('Set-ClusterQuorum', '-WitnessShare', join(machines.root, 'share')),
    second: active['the power goes'],
  },
];

test('machines: a fault was shown, and a second one comes: people go on, and no mail is lost', {
  skip: skipWithoutLab(),
}, async (t) => {
  const machines = await startMachines(t);
  mkdirSync(join(machines.root, 'share'));
  for (const { name, first, where, checks, answer, second } of Array.from({ length: ROUNDS }, () => stories).flat()) {
    const serving = await machines.untilHealthy();
    await first.begin(machines, hostAt(machines, where, serving));
    console.log(`# ${await machines.untilShown(checks)}`);
    await answer?.(machines);
    const gaps = await strike(machines, { name, fault: second, where: 'the node that serves', serving });
    console.log(`# ${name}: nobody could send for ${gaps.send} ms, read for ${gaps.read} ms`);
    assert(!isTooLong(Math.max(gaps.send, gaps.read)), name);
    second.end?.(machines, serving);
    first.end?.(machines, hostAt(machines, where, serving));
    if (answer !== undefined) await machines.cmdlet('Set-ClusterQuorum', '-WitnessHost', machines.third);
  }
  await machines.untilHealthy();
  await machines.assertNothingLost();
});
