/**
 * Checks liveness as L1 defines it. After a storm, only the smallest core that should be able to serve is repaired: a
 * majority of the votes, and a copy that may be activated. Everything else stays broken. A hidden dependency on it then
 * blocks the cluster for ever, which would go unnoticed if everything came back.
 *
 * If the core does not serve, the register at that time decides whether it should have. A change that was in flight
 * when the storm ended may have left all eligible copies outside the core, and then nothing is guaranteed.
 */
import type { Random } from '../../base/random.ts';
import { countingLog } from '../../cluster/register/failover/witness-log.ts';
import { activatesItself, serverOf } from '../../cluster/register/register-document.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { CLIENTS, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';
import { bothWays, cut, oneOf } from './fault.ts';
import { mend } from './nemesis.ts';

export interface SmallestCore {
  /** The vote that stays broken, together with its machine if it is on a node. */
  readonly outside: string;
  readonly hosts: readonly SimulatedHost[];
}

/** The result for a seed's core: it served, or it was not required to. */
export type CoreOutcome = 'lived' | 'excused';

/** Returns undefined if the remaining votes could decide nothing, because one of them has lost its disk. */
export function drawCore(cluster: SimulatedCluster, random: Random): SmallestCore | undefined {
  if (cluster.etcd !== undefined) return drawBesideEtcd(cluster, random);
  const outside = cluster.votes[random.below(cluster.votes.length)];
  const isReadable = (vote: string): boolean => vote === outside || cluster.isReadable(vote);
  if (outside === undefined || cluster.hasMovingVotes || !cluster.votes.every(isReadable)) return undefined;
  // A keeper that is cut off is not healthy.
  if (cluster.mustKeepTwoMachines && outside === cluster.share) return undefined;
  return { outside, hosts: cluster.hosts.filter(({ name }) => name !== outside) };
}

/** The core is etcd and all nodes but one. A restore of etcd would need that node too. */
function drawBesideEtcd(cluster: SimulatedCluster, random: Random): SmallestCore | undefined {
  if (cluster.hasMovingVotes || !cluster.administrator.isDone) return undefined;
  const outside = oneOf(random, cluster.hosts);
  return { outside: outside.name, hosts: cluster.hosts.filter((host) => host !== outside) };
}

function machinesOf({ votes, hosts }: SimulatedCluster): readonly string[] {
  return [...new Set([...votes, ...hosts.map(({ name }) => name)])];
}

/**
 * Throws Violation('L1') if the core should serve and does not within `limitMs`. The caller checks that it accepts
 * changes.
 */
export async function liveInCore(
  cluster: SimulatedCluster,
  { core, random, limitMs }: { core: SmallestCore; random: Random; limitMs: number },
): Promise<CoreOutcome> {
  const votes = machinesOf(cluster).filter((vote) => vote !== core.outside);
  cluster.story.tell('world', `only ${votes.join(' and ')} are mended`);
  cluster.network.healAll();
  cluster.power.attend(cluster.timing.graceMs);
  const isCutOff = leaveBroken(cluster, core.outside, random);
  for (const machine of [...core.hosts, cluster.hub]) mend(machine);
  cluster.keeper?.mend();
  if (await cluster.until(() => isServed(cluster, core), limitMs)) return 'lived';
  const heir = core.hosts.find((host) => mayLead(cluster, host, core));
  if (heir !== undefined)
    throw new Violation('L1', `${heir.name} may lead, and ${limitMs} ms later nobody serves: ${cluster.health()}`);
  cluster.story.tell('world', 'none of them may lead');
  // An owner that reaches neither etcd nor the keeper asks to stop its log (K7), and nobody has claimed that log in its
  // place. The request may succeed once everything is mended, and the copy then continues alone (case 31).
  cluster.wasLoneOwnerCutOff ||= isCutOff && cluster.etcd !== undefined && cluster.group?.active === core.outside;
  return 'excused';
}

/** Returns whether the machine keeps running behind a cut. */
function leaveBroken(cluster: SimulatedCluster, outside: string, random: Random): boolean {
  const host = cluster.hosts.find(({ name }) => name === outside);
  const ends = [...machinesOf(cluster), cluster.hub.name, CLIENTS].filter((end) => end !== outside);
  const cutOff = (): void => void cut(cluster, bothWays(outside, ends));
  if (host !== undefined) host.isGivenUp = true;
  const fault = host
    ? oneOf(random, [() => host.kill(), () => host.losePower(), () => host.pause(false), cutOff])
    : cutOff;
  fault();
  return fault === cutOff;
}

function isServed({ owner }: SimulatedCluster, { hosts }: SmallestCore): boolean {
  return owner !== undefined && hosts.includes(owner);
}

/** Whether the register allows this copy to be activated automatically and without a loss. */
function mayLead(cluster: SimulatedCluster, host: SimulatedHost, core: SmallestCore): boolean {
  const document = cluster.register.chosen();
  const { group } = cluster;
  if (document === undefined || group === undefined || !host.isUp) return false;
  if (!group.mounted || serverOf(document, STORAGE_GROUP)?.record.stopped !== undefined) return false;
  if (group.sharedStorage) return cluster.fencesOff && !Object.hasOwn(group.suspended, host.name);
  // A backup may happen to hold everything, but the copy cannot know that: it waits for an administrator.
  if (host.view?.restored === true) return false;
  const isInSync = cluster.mode === 'async' ? group.active === host.name : group.inSync.includes(host.name);
  const holdsAll = isInSync || mayUseLog(cluster, host, core);
  // Its disk was replaced, and no copy was left to reseed it or to remove it from the in-sync set.
  const hasLost = (host.view?.endLsn ?? 0) < host.durableLsn;
  // Its log is damaged, and it cannot know that the record there was never acknowledged.
  const isInDoubt = host.losses.logs > 0 && host.view?.mayTakeOver === false;
  return holdsAll && !hasLost && !isInDoubt && group.copies.includes(host.name) && !UNFIT.has(cluster.statusOf(host));
}

/** K4: the copy holds everything together with a witness log that counts, and that the core has. */
function mayUseLog(
  { group, keeper, revertedCopies }: SimulatedCluster,
  host: SimulatedHost,
  core: SmallestCore,
): boolean {
  const log = group && countingLog(group);
  if (group === undefined || log === undefined || log.keeper === core.outside || keeper?.lostLogs.has(log.id))
    return false;
  const isIntact = revertedCopies.size === 0 && host.losses.disks + host.losses.logs === 0;
  return isIntact && group.base?.holders.includes(host.name) === true && activatesItself(group, host.name);
}

const UNFIT: ReadonlySet<string> = new Set(['NotSupported', 'Disabled', 'Seeding', 'Suspended', 'Failed', 'Stopped']);
