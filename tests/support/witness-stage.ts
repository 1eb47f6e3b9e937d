/** The common steps of the simulated scenarios with a witness log. */
import assert from 'node:assert/strict';
import { countingLog } from '../../src/cluster/register/failover/witness-log.ts';
import type { Stage } from '../../src/sim/scenario.ts';

export const healthy = { keeper: 'healthy' } as const;
export const failing = { keeper: 'fails' } as const;

export function logOf({ cluster }: Stage) {
  return cluster.group && countingLog(cluster.group);
}

export function keeperOf({ cluster }: Stage) {
  assert(cluster.keeper !== undefined);
  return cluster.keeper;
}

/** The passive node loses power, and the active one acknowledges five more messages. */
export async function degrade(stage: Stage) {
  const { active, passive } = stage;
  await stage.deliver(2);
  passive.losePower();
  await stage.deliver(5);
  assert(logOf(stage) !== undefined, 'the witness log counts');
  return { a: active, b: passive, keeper: keeperOf(stage) };
}

export async function assertMessages(stage: Stage, count: number): Promise<void> {
  assert.equal((await stage.look()).messages.length, count);
}
