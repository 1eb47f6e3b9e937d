/**
 * Machines that are reverted to a snapshot, without notice to the product (C15 to C17, N21). Each fault takes the
 * snapshot at its beginning and reverts at its end, so a short one stays within the age of the hint.
 */
import type { Random } from '../../base/random.ts';
import { UNVERIFIED_EPOCH_SKIP } from '../../cluster/limits.ts';
import { parseRegisterValue } from '../../cluster/register/register-value.ts';
import { allCheckers } from '../checkers/all.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { anyHost, type Fault, isSparable, nothing, oneOf } from './fault.ts';
import { snapshotVote } from './vote-faults.ts';
import { storedVote } from './vote-rollbacks.ts';

/** Returns the function that reverts the machine's copy and vote, and leaves the machine off. */
export function snapshotMachine(cluster: SimulatedCluster, host: SimulatedHost): () => void {
  const revertCopy = host.home.takeSnapshot();
  const revertVote = cluster.etcd === undefined && !cluster.hasMovingVotes ? snapshotVote(cluster, host.name) : nothing;
  return () => {
    host.losePower();
    revertCopy();
    revertVote();
    host.losses.disks += 1;
    cluster.revertedCopies.add(host.name);
    cluster.story.tell(host.name, 'its copy is rolled back');
  };
}

/** Like `snapshotMachine`, for the share and several machines, which then form a majority with an earlier register. */
export function snapshotMajority(cluster: SimulatedCluster, hosts: readonly SimulatedHost[]): () => void {
  const reverts = [...hosts.map((host) => snapshotMachine(cluster, host)), snapshotVote(cluster, cluster.share)];
  const epoch = cluster.group?.epoch ?? 0;
  // One skip covers a copy's whole absence (C16), so a start from this snapshot skips nothing.
  const hasSkipped = cluster.group?.unverified !== undefined;
  const retiredKeys = cluster.keys.retired.length;
  return () => {
    const forgetsSkip = hasSkipped || (cluster.group?.epoch ?? 0) > epoch + UNVERIFIED_EPOCH_SKIP;
    for (const host of cluster.hosts) host.losePower();
    for (const revert of reverts) revert();
    // The register forgets later replacements of the credentials, and the hosts seal with the key that it names (K8).
    cluster.keys.retired = cluster.keys.retired.slice(0, retiredKeys);
    // Without a surviving copy only an archive can prove anything.
    if (hosts.length === cluster.hosts.length) cluster.isLossAccepted = true;
    cluster.registerWentBack(() => allCheckers(cluster), forgetsSkip);
  };
}

/** Long enough for the reverted machines to serve alone. */
const ABSENCE_GRACES = 5;

export const rollbackFaults = {
  /**
   * In one of three cases the other copies lose power at the same moment, and cannot be asked. No vote is off,
   * paused, slow or lost while another is behind: decisions that only a reverted vote and a silent one had are lost
   * (V2), as in 'majority rolled back'.
   */
  'machine rolled back': (cluster, random) => {
    if (cluster.register.chosen() === undefined) return nothing;
    const host = anyHost(cluster, random);
    const revert = snapshotMachine(cluster, host);
    return () => {
      const others = othersThan(cluster, host);
      const isHeld = cluster.register.isHeldWithout(host.disk);
      const isSlow = (other: string) => cluster.network.slownessMs(other, host.name) > 0;
      const hasSilentVote = others.some(
        ({ name, isUp, isPaused, losses }) => !isUp || isPaused || losses.votes > 0 || isSlow(name),
      );
      if (!isSparable(cluster, host) || (!isHeld && hasSilentVote)) return;
      revert();
      host.start();
      if (random.below(3) === 0 && isHeld) keepOff(cluster, others, random);
    };
  },
  /**
   * It does nothing if a branch has begun since the snapshot and the host's clock is behind. The new ballots could then
   * stay below the abandoned ones (V2), and the new decisions would be lost if another fault silenced a reverted vote.
   */
  'majority rolled back': (cluster, random) => {
    const host = oneOf(random, cluster.hosts);
    const [revert, branch] = [snapshotMajority(cluster, [host]), newestBranch(cluster)];
    return () => {
      if (!isSparable(cluster, host) || !mayRevertMajority(cluster)) return;
      if (host.clock.errorMs < 0 && newestBranch(cluster) > branch) return;
      revert();
      host.start();
      keepOff(cluster, othersThan(cluster, host), random);
    };
  },
  'all rolled back': (cluster) => {
    const revert = snapshotMajority(cluster, cluster.hosts);
    const wasWhole = cluster.isWell();
    return () => {
      if (!wasWhole || cluster.revertedCopies.size > 0 || !mayRevertMajority(cluster)) return;
      revert();
      for (const host of cluster.hosts) host.start();
    };
  },
} as const satisfies Record<string, Fault>;

function mayRevertMajority({ etcd, hasMovingVotes, archive }: SimulatedCluster): boolean {
  return etcd === undefined && !hasMovingVotes && archive?.isAtRest !== false;
}

function newestBranch(cluster: SimulatedCluster): number {
  const readable = cluster.votes.filter((name) => cluster.isReadable(name));
  const values = readable.flatMap((name) => storedVote(cluster, name)?.accepted?.value ?? []);
  return Math.max(0, ...values.map((value) => parseRegisterValue(value).branches?.at(-1)?.id ?? 0));
}

function othersThan({ hosts }: SimulatedCluster, host: SimulatedHost): readonly SimulatedHost[] {
  return hosts.filter((other) => other !== host);
}

function keepOff({ time, timing }: SimulatedCluster, hosts: readonly SimulatedHost[], random: Random): void {
  for (const host of hosts) {
    host.losePower();
    time.after(random.below(ABSENCE_GRACES * timing.graceMs), () => host.start());
  }
}
