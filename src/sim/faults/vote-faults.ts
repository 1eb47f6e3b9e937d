/**
 * Changes of the vote set during other faults: the witness is replaced, a node is evicted and returns, or a lost vote
 * is restored. Each change is requested from a running host, and from another one if there is no response. They apply
 * only to clusters whose votes can change (reconfigurable-register.ts). The plan has its own random seed.
 */
import { isProblem, type Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import type { AcceptorSet } from '../../cluster/quorum/acceptor-set.ts';
import type { AcceptorPlace } from '../../cluster/register/document-records.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { VOTE_PATH } from '../register/simulated-vote.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import { type Fault, nothing, oneOf, removesCopy } from './fault.ts';

/** Longer than a change of the set takes with every vote slow. */
export const VOTE_CHANGE_TIMEOUT_MS = 8_000;

export const voteFaults = {
  'witness replaced': (cluster, random) => {
    if (cluster.hosts.length !== 2) return nothing;
    changeVotes(cluster, random, placesOf(cluster, cluster.spareVote));
    return () => changeVotes(cluster, random, placesOf(cluster, cluster.share));
  },
  /** The node leaves with its copy and its vote. The witness votes while the number of nodes is even. */
  'node evicted': (cluster, random) => {
    const { group, hosts, mode } = cluster;
    if (hosts.length !== 3 || mode !== 'sync') return nothing;
    const evicted = oneOf(
      random,
      hosts.filter(({ name }) => name !== group?.active),
    );
    const left = hosts.filter((host) => host !== evicted);
    const addCopy = removesCopy(cluster, evicted, random.below(2_000));
    changeVotes(cluster, random, [...left.map(placeOf), witness(cluster.share)]);
    return () => {
      changeVotes(cluster, random, hosts.map(placeOf));
      addCopy();
    };
  },
  'vote given back': (cluster, random) => {
    const host = oneOf(random, cluster.hosts);
    // Once per run, because a cluster cannot survive two empty votes out of three.
    if (!cluster.hasMovingVotes || cluster.hosts.some(({ losses }) => losses.votes > 0)) return nothing;
    host.loseVote();
    return () => {
      host.start();
      orderVotes(cluster, random, `the vote of ${host.name} is given back`, async (set) => {
        if (set.places.some(({ name }) => name === host.name)) await set.admit(host.name);
      });
    };
  },
} as const satisfies Record<string, Fault>;

/**
 * Takes a snapshot of the vote of a node or of `cluster.share`, and returns the function that puts it back. The product
 * is not told. Put back while the machine is off, it is a disk snapshot; while it runs, a snapshot with memory.
 * Both do nothing for a machine that has no vote.
 */
export function snapshotVote(cluster: SimulatedCluster, name: string): () => void {
  const disk =
    cluster.hosts.find((host) => host.name === name)?.disk ?? cluster.register.disks[cluster.votes.indexOf(name)];
  const bytes = disk?.durable(VOTE_PATH);
  return () => {
    if (disk === undefined || bytes === undefined) return;
    disk.putDurably(VOTE_PATH, Buffer.from(bytes));
    cluster.story.tell(name, 'its vote is rolled back');
  };
}

export function placesOf(cluster: SimulatedCluster, share: string): readonly AcceptorPlace[] {
  return [...cluster.hosts.map(placeOf), witness(share)];
}

function placeOf({ name }: SimulatedHost): AcceptorPlace {
  return { kind: 'host', name };
}

function witness(name: string): AcceptorPlace {
  return { kind: 'process', name };
}

export function changeVotes(cluster: SimulatedCluster, random: Random, places: readonly AcceptorPlace[]): void {
  if (!cluster.hasMovingVotes) return;
  const names = places.map(({ name }) => name).join(', ');
  orderVotes(cluster, random, `the votes are ${names}`, (set) => set.changePlaces(places));
}

/** Retries the change until it succeeds, or turns out to have been made already. */
export function orderVotes(
  cluster: SimulatedCluster,
  random: Random,
  what: string,
  work: (set: AcceptorSet) => Promise<void>,
): void {
  cluster.administrator.insist(what, () => {
    const able = cluster.hosts.filter(({ acceptorSet, isPaused }) => acceptorSet !== undefined && !isPaused);
    const set = able[random.below(Math.max(1, able.length))]?.acceptorSet;
    if (set === undefined) return Promise.resolve(false);
    const done = work(set).then(
      () => true,
      (error: unknown) => {
        if (!isProblem(error)) throw error;
        cluster.story.tell('admin', `not yet: ${what}: ${error.message}`);
        return isDoneAlready(error);
      },
    );
    return Promise.race([done, cluster.sleep(VOTE_CHANGE_TIMEOUT_MS).then(() => false)]);
  });
}

function isDoneAlready({ code, message }: Problem): boolean {
  return code === 'VotesSame' || (code === 'CannotAdmit' && message.includes('it already has one'));
}
