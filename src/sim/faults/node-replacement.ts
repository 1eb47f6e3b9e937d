/**
 * A node dies and a spare machine takes its place (N27), by the product's own changes of the register and choice of
 * votes. The administrator repeats each step until it succeeds, and other faults continue meanwhile.
 */
import type { Random } from '../../base/random.ts';
import {
  beginReplacement,
  endReplacement,
  hasCaughtUp,
  inheritCopy,
  removeCopiesOf,
} from '../../cluster/placement/node-replacement.ts';
import { addFillingCopy, endFilling } from '../../cluster/placement/wanted-copies.ts';
import { chooseVotes, type NodeChange, nodesWithoutVote } from '../../cluster/quorum/choose-votes.ts';
import { addMachine, evictNode, resumeCopy } from '../../cluster/register/configuration/configuration-changes.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { SERVER, type SimulatedCluster, STORAGE_GROUP } from '../simulated-cluster.ts';
import { type Fault, nothing, oneOf } from './fault.ts';
import { orderVotes } from './vote-faults.ts';

/** `replace` is New-ClusterToken -Replace. The others are an eviction and a join with copies, in either order. */
export const replacementOrders = ['replace', 'evict first', 'join first'] as const;

/** The longest time for the administrator to notice the dead node, and for the seed. */
const PAUSE_MS = 3_000;

export const replacementFaults = {
  /** In one of three runs the old node returns after all, unless it is evicted by then. */
  'node replaced': (cluster, random) => {
    const { hosts, group, spares, administrator } = cluster;
    const old = oneOf(random, hosts);
    const isSparable = group?.inSync.some((name) => name !== old.name) === true && !old.shrinks.isAnyOpen;
    const isProtected = group?.inSync.length === 2 || group?.base !== undefined;
    if (spares.length === 0 || !administrator.isDone || !isSparable || !isProtected) return nothing;
    old.losePower();
    old.isGivenUp = true;
    const replacement = new Replacement(cluster, random, old);
    replacement.pause();
    replacement.run(oneOf(random, replacementOrders));
    if (random.below(3) > 0) return nothing;
    return () => {
      old.isGivenUp = !cluster.hosts.includes(old);
      old.start();
    };
  },
} as const satisfies Record<string, Fault>;

/** Each method queues steps of the administrator. */
export class Replacement {
  readonly successor: SimulatedHost;
  readonly #cluster: SimulatedCluster;
  readonly #random: Random;
  readonly #old: SimulatedHost;

  constructor(cluster: SimulatedCluster, random: Random, old: SimulatedHost) {
    this.#cluster = cluster;
    this.#random = random;
    this.#old = old;
    this.successor = cluster.spares.shift()!;
  }

  run(order: (typeof replacementOrders)[number]): void {
    this.#cluster.story.tell('admin', `${this.successor.name} is to replace ${this.#old.name}: ${order}`);
    if (order === 'evict first') this.evict();
    this.join(order === 'replace');
    this.pause();
    this.seed();
    if (order === 'replace') this.#until('the copy has caught up', (now) => hasCaughtUp(now, this.#old.name));
    if (order === 'join first') this.#changeVotes(() => this.#returned());
    if (order !== 'evict first') this.evict();
    this.#change('the replacement is over', (document) => endReplacement(document, this.#old.name));
  }

  pause(): void {
    const pauseMs = this.#random.below(PAUSE_MS);
    this.#cluster.administrator.insist('waits', () => this.#cluster.sleep(pauseMs).then(() => true));
  }

  join(isReplacing: boolean): void {
    const [cluster, { name }, old] = [this.#cluster, this.successor, this.#old.name];
    this.#until(`${name} is installed`, () => {
      cluster.hosts = [...cluster.hosts, this.successor];
      this.successor.start();
      return true;
    });
    if (isReplacing) this.#change('the replacement begins', (document) => beginReplacement(document, old, name));
    this.#changeVotes(() => ({ joining: name }));
    this.#change(`${name} is a node`, (document) => addMachine(document, SERVER, name));
    this.#change(`${name} has a copy`, (document) =>
      isReplacing ? inheritCopy(document, old, STORAGE_GROUP) : addFillingCopy(document, STORAGE_GROUP, name),
    );
  }

  /** The empty copy fetches the log or seeds itself. */
  seed(): void {
    const { successor } = this;
    const { name } = successor;
    this.#change(`${name} is seeded`, (document) => resumeCopy(document, STORAGE_GROUP, name));
    this.#until(`${name} follows`, () => {
      successor.beginCopy();
      return this.#cluster.owner === successor || this.#cluster.statusOf(successor) === 'Healthy';
    });
    this.#change(`the copy on ${name} is complete`, (document) => endFilling(document, STORAGE_GROUP, name));
  }

  evict(): void {
    const [cluster, old] = [this.#cluster, this.#old];
    const remove = (document: RegisterDocument): RegisterDocument | undefined => {
      const { owner, ports } = cluster;
      if (owner?.serving === undefined || owner === old) return undefined;
      const servingEpochs = new Map([[STORAGE_GROUP, owner.serving.epoch]]);
      const departure = { servingEpochs, withKeeper: [STORAGE_GROUP], isReplaced: true };
      return removeCopiesOf(document, old.name, ports.wrapDeparture?.(departure) ?? departure);
    };
    cluster.administrator.insist(`${old.name} has no copy`, async () => {
      if (cluster.owner === old) await this.#moveAway();
      await new Promise<void>((done) => cluster.administrator.change('evicts', remove, done));
      return cluster.group?.copies.includes(old.name) === false;
    });
    this.#until(`${old.name} is switched off`, () => {
      old.isGivenUp = true;
      old.losePower();
      cluster.hosts = cluster.hosts.filter((host) => host !== old);
      return true;
    });
    this.#changeVotes(() => ({ leaving: old.name }));
    this.#change(`${old.name} is evicted`, (document) => evictNode(document, old.name));
  }

  /** An owner that is killed during the move never responds. */
  async #moveAway(): Promise<void> {
    const { hosts, administrator } = this.#cluster;
    const target = hosts.findLast((host) => host !== this.#old) ?? this.successor;
    await Promise.race([administrator.move(this.#old, target), this.#cluster.sleep(PAUSE_MS)]);
  }

  #returned(): NodeChange | undefined {
    const { name, isUp } = this.#old;
    return isUp && nodesWithoutVote(this.#cluster.register.chosen()!).includes(name) ? { joining: name } : undefined;
  }

  #changeVotes(changeOf: () => NodeChange | undefined): void {
    const cluster = this.#cluster;
    if (!cluster.hasMovingVotes) return;
    // A command sees which hosts are down only while it has a majority.
    this.#until('a copy serves', () => cluster.owner !== undefined);
    orderVotes(cluster, this.#random, 'the votes are changed', async (set) => {
      const [change, document] = [changeOf(), cluster.register.chosen()!];
      if (change === undefined) return;
      const down = new Set([this.#old].filter(({ isUp }) => !isUp).map(({ name }) => name));
      const present = document.votes?.places ?? set.places;
      const facts = { document, present, down, witness: { host: cluster.share } };
      await set.changePlaces(chooseVotes(cluster.ports.wrapVoteFacts?.(facts) ?? facts, change));
    });
  }

  #change(what: string, change: (document: RegisterDocument) => RegisterDocument | undefined): void {
    const { administrator } = this.#cluster;
    administrator.insist(what, () => new Promise((done) => administrator.change('changes', change, () => done(true))));
  }

  #until(what: string, isSo: (document: RegisterDocument) => boolean): void {
    this.#cluster.administrator.insist(what, async () => isSo(this.#cluster.register.chosen()!));
  }
}
