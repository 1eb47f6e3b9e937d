/**
 * Votes are rolled back while the copies stay as they are, and the product is not told (V1 to V4).
 *
 * The first fault mixes with any other. The rest are sequences in which one rule alone saves the register. Another
 * fault in between would take them outside the guarantee, so they run once, in the worlds of planted bugs and in
 * scenarios.
 */

import { present } from '../../base/assert.ts';
import type { Random } from '../../base/random.ts';
import { DAY_MS } from '../../base/units.ts';
import { compareBallots, NO_BALLOT } from '../../cluster/votes/acceptor.ts';
import { decodeAcceptorState } from '../../cluster/votes/acceptor-codec.ts';
import type { AcceptorState } from '../../cluster/votes/acceptor-state.ts';
import { DecisionsSurvive } from '../checkers/decision-durability.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { VOTE_PATH } from '../register/simulated-vote.ts';
import { type SimulatedCluster, Violation } from '../simulated-cluster.ts';
import { bothWays, cut, type Fault, nothing, oneOf } from './fault.ts';
import { changeVotes, placesOf, snapshotVote } from './vote-faults.ts';

/** A host waits 5 s before it admits an outdated vote again. */
const READMISSION_LIMIT_MS = 8_000;

export const voteRollbacks = {
  'vote rolled back': (cluster, random) => {
    const name = oneOf(random, cluster.votes);
    if (cluster.register.chosen() === undefined || cluster.hasMovingVotes || cluster.etcd !== undefined) return nothing;
    const putBack = snapshotVote(cluster, name);
    const host = cluster.hosts.find((each) => each.name === name);
    const isWithMemory = random.below(2) === 0;
    return () => {
      if (!isHeldByAllOthers(cluster, name)) return;
      const restarts = !isWithMemory && host?.isUp === true;
      if (restarts) host.losePower();
      putBack();
      if (restarts) host.start();
    };
  },
  'vote rolled back beside a stale one': once(rollBackBesideStaleVote),
  'two votes rolled back': once((cluster) => forkRegister(cluster, 'witness down')),
  'two votes rolled back after a skip': once((cluster) => forkRegister(cluster, 'skipped further')),
  'vote rolled back to an earlier set': once(rollBackToEarlierSet),
} as const satisfies Record<string, Fault>;

function once(sequence: (cluster: SimulatedCluster, random: Random) => Promise<void>): Fault {
  const begun = new WeakSet<SimulatedCluster>();
  return (cluster, random) => {
    if (begun.has(cluster) || !cluster.isWell()) return nothing;
    begun.add(cluster);
    sequence(cluster, random).catch((error: unknown) => cluster.break(error));
    return nothing;
  };
}

export function storedVote(cluster: SimulatedCluster, name: string): AcceptorState | undefined {
  const bytes = cluster.register.disks[cluster.votes.indexOf(name)]?.durable(VOTE_PATH);
  return bytes && decodeAcceptorState(bytes);
}

/** If so, no decision depends on the vote `name`, whichever vote the other faults silence next. */
function isHeldByAllOthers(cluster: SimulatedCluster, name: string): boolean {
  const own = storedVote(cluster, name);
  return cluster.votes.every((other) => {
    const state = storedVote(cluster, other);
    if (own === undefined || state === undefined || compareBallots(state.promised, own.promised) < 0) return false;
    return compareBallots(state.accepted?.ballot ?? NO_BALLOT, own.accepted?.ballot ?? NO_BALLOT) >= 0;
  });
}

function nodesOf(cluster: SimulatedCluster): { active: SimulatedHost; passive: SimulatedHost } {
  const active = present(cluster.serving, 'A cluster that is well has an active copy');
  const passive = cluster.hosts.find((host) => host !== active);
  return { active, passive: present(passive, 'The cluster has two nodes') };
}

function protectDecisions(cluster: SimulatedCluster): void {
  cluster.watch(new DecisionsSurvive(present(cluster.register.chosen(), 'The cluster has a register')));
}

/**
 * V1. One node misses decisions, and the witness forgets them. The two form the fastest majority when that node starts,
 * and only the slower third vote has the decisions.
 */
export async function rollBackBesideStaleVote(cluster: SimulatedCluster, random: Random): Promise<void> {
  const { network, share } = cluster;
  const { active, passive } = nodesOf(cluster);
  const [stale, current] = random.below(2) === 0 ? [active, passive] : [passive, active];
  const putBack = snapshotVote(cluster, share);
  stale.losePower();
  await cluster.sleep(5_000);
  const heal = cut(cluster, bothWays(share, [current.name]));
  await cluster.sleep(1_500);
  putBack();
  protectDecisions(cluster);
  network.slow(current.name, stale.name, 100);
  stale.start();
  await cluster.sleep(1_000);
  network.slow(current.name, stale.name, 0);
  heal();
}

/**
 * V2 and V3. After a power cut the passive node and the witness start from old votes, and continue without the third.
 * That returns with a higher version, either while the witness is down, or with ballots that have skipped further.
 */
export async function forkRegister(cluster: SimulatedCluster, how: 'witness down' | 'skipped further'): Promise<void> {
  const { active, passive } = nodesOf(cluster);
  const cutWitness = (): (() => void) => cut(cluster, bothWays(cluster.share, [active.name, passive.name]));
  const snapshots = [passive.name, cluster.share].map((name) => snapshotVote(cluster, name));
  if (how === 'skipped further') {
    const heal = cutWitness();
    await cluster.sleep(1_000);
    active.clock.jumpWall(DAY_MS);
    await cluster.sleep(1_000);
    heal();
  }
  await cluster.sleep(8_000);
  for (const host of [active, passive]) host.losePower();
  await cluster.sleep(100);
  for (const putBack of snapshots) putBack();
  cluster.register.forget();
  passive.start();
  await cluster.until(() => passive.serving !== undefined, 10_000);
  await cluster.sleep(500);
  const heal = how === 'witness down' ? cutWitness() : nothing;
  protectDecisions(cluster);
  active.start();
  await cluster.sleep(3_000);
  heal();
}

/** V4. The snapshot is older than the present set of votes. */
export async function rollBackToEarlierSet(cluster: SimulatedCluster, random: Random): Promise<void> {
  const { name } = nodesOf(cluster).passive;
  const incarnation = (): number => storedVote(cluster, name)?.identity.incarnation ?? 0;
  const [putBack, earlier] = [snapshotVote(cluster, name), incarnation()];
  changeVotes(cluster, random, placesOf(cluster, cluster.spareVote));
  await cluster.until(() => incarnation() > earlier, 5_000);
  await cluster.sleep(1_000);
  putBack();
  if (await cluster.until(() => incarnation() > earlier, READMISSION_LIMIT_MS)) return;
  throw new Violation('S3', `the rolled-back vote of ${name} does not count again within ${READMISSION_LIMIT_MS} ms`);
}
