/**
 * The harness for scripted scenarios: by default two nodes and a share, some mail, an event, and its expected result.
 * All checkers run. At the end everything is repaired, and the cluster must become healthy with all acknowledged data.
 */
import assert from 'node:assert/strict';
import { resumeCopy, suspendCopy } from '../cluster/register/configuration/configuration-changes.ts';
import { INBOX } from '../mail/mailbox-name.ts';
import { allCheckers } from './checkers/all.ts';
import { isCaughtUp } from './checkers/convergence.ts';
import { tailsAreSettled } from './checkers/quarantine-redelivery.ts';
import type { Outcome } from './clients/history.ts';
import type { SeenFolder } from './clients/observed-mail.ts';
import type { ClusterOptions } from './cluster-options.ts';
import { healEverything } from './faults/nemesis.ts';
import type { SimulatedHost } from './host/simulated-host.ts';
import { foldStory } from './machine/compact-trace.ts';
import { SERVER, SimulatedCluster, STORAGE_GROUP } from './simulated-cluster.ts';

const WELL_LIMIT_MS = 30_000;
/** A message that a copy has refused is tried again after a minute. */
const DRAIN_LIMIT_MS = 90_000;

/** The time for a client to learn which copy is active. */
const HEARD_LIMIT_MS = 1_000;
/** The oracle compares everything at every failover, so the load is reduced after this many operations. */
const CALM_FROM = 200;
/** Listing a folder reads every message, so the reduced load does it only this rarely. */
const CALM_ROUNDS_PER_LOOK = 10;

export interface Waiting {
  readonly ended: Promise<void>;
  readonly isAnswered: () => boolean;
}

function waitingFor(work: Promise<void>): Waiting {
  let isAnswered = false;
  const ended = work.then(() => {
    isAnswered = true;
  });
  return { ended, isAnswered: () => isAnswered };
}

export class Stage {
  readonly cluster: SimulatedCluster;
  #load: { stop: () => void; ended: Promise<void> } | undefined;

  constructor(cluster: SimulatedCluster) {
    this.cluster = cluster;
  }

  get active(): SimulatedHost {
    const { serving } = this.cluster;
    assert(serving !== undefined, `somebody serves; ${this.cluster.health()}`);
    return serving;
  }

  get passive(): SimulatedHost {
    const { serving, hosts } = this.cluster;
    const passive = hosts.find((host) => host !== serving);
    assert(passive !== undefined, 'a cluster has two nodes');
    return passive;
  }

  // ── mail ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Delivers messages directly to the copy, one at a time, and waits for each response. */
  async deliver(count = 1): Promise<void> {
    for (let message = 0; message < count; message++) await this.cluster.client.deliver();
  }

  /** Like `deliver`, but through the hub. */
  async send(count = 1): Promise<void> {
    for (let message = 0; message < count; message++) await this.cluster.client.send();
  }

  /** Starts a delivery that is retried until it gets a response, and does not wait for it. */
  startDelivery(): Waiting {
    return waitingFor(this.cluster.client.deliver());
  }

  /** Like `startDelivery`, but through the hub. */
  startMail(): Waiting {
    return waitingFor(this.cluster.client.send());
  }

  /** What a client sees in a folder of the active copy. */
  async look(folder = INBOX): Promise<SeenFolder> {
    // A copy serves a moment before clients learn of it.
    if (this.cluster.serving !== undefined) await this.cluster.client.finder.whenActive(HEARD_LIMIT_MS);
    const { client } = this.cluster;
    // A loss closes the earlier connections, perhaps during the first command, so retry once.
    const seen = (await client.list(folder)) ?? (await this.sleep(1).then(() => client.list(folder)));
    assert(seen !== undefined, `${folder} is shown; ${this.cluster.health()}`);
    return seen;
  }

  /** The outcome of the last operation that a client began. */
  get lastOutcome(): Outcome | undefined {
    return this.cluster.history.operations.at(-1)?.outcome;
  }

  /** Sends mail continuously, until `stopLoad`. */
  startLoad(): void {
    let isOver = false;
    const work = async (): Promise<void> => {
      for (let round = 0; !isOver; round++) {
        const isCalm = this.cluster.history.operations.length >= CALM_FROM;
        await this.cluster.client.deliver();
        await this.cluster.client.send();
        if (!isCalm || round % CALM_ROUNDS_PER_LOOK === 0) await this.cluster.client.look();
        await this.cluster.sleep(isCalm ? 100 : 20);
      }
    };
    const stop = (): void => {
      isOver = true;
    };
    this.#load = { stop, ended: Promise.all([work(), work(), work()]).then(() => undefined) };
  }

  async stopLoad(): Promise<void> {
    this.#load?.stop();
    await this.#load?.ended;
  }

  // ── what happens ─────────────────────────────────────────────────────────────────────────────────────────────────

  sleep(ms: number): Promise<void> {
    return this.cluster.sleep(ms);
  }

  /** Cuts the network between `one` and each of `others`, in both directions. */
  cut(one: string, ...others: string[]): void {
    this.cluster.story.tell('network', `cut: ${one} from ${others.join(', ')}`);
    for (const other of others) {
      this.cluster.network.cut(one, other);
      this.cluster.network.cut(other, one);
    }
  }

  heal(): void {
    this.cluster.story.tell('network', 'healed');
    this.cluster.network.healAll();
  }

  /** Moves the server to `target`, as Move-ClusteredMailboxServer does. */
  async move(target: SimulatedHost): Promise<void> {
    const response = await this.cluster.administrator.move(this.active, target);
    assert.equal(response.kind, 'moved', `${SERVER} is moved`);
  }

  /** Restore-StorageGroupCopy -Force: activates the copy of `host` with the records that it has. */
  async activate(host: SimulatedHost): Promise<void> {
    const response = await this.cluster.administrator.activate(host);
    assert.equal(response.kind, 'moved', JSON.stringify(response));
  }

  /** Suspend-StorageGroupCopy: records the suspension in the register, and stops the copy from following. */
  async suspend({ name, copy }: SimulatedHost): Promise<void> {
    await this.cluster.administrator.order((document) => suspendCopy(document, STORAGE_GROUP, name, 'by hand'));
    await copy.setSuspended('by hand');
  }

  async resume({ name, copy }: SimulatedHost): Promise<void> {
    await this.cluster.administrator.order((document) => resumeCopy(document, STORAGE_GROUP, name));
    await copy.setSuspended(null);
  }

  /** Imitates a read error on one page of the open database. */
  failDatabaseRead({ name, copy }: SimulatedHost): void {
    this.cluster.story.tell(name, 'a page of its database cannot be read');
    copy.databaseDamaged('a page cannot be read', false);
  }

  /** Update-StorageGroupCopy: reseeds the copy of `host` from that of `source`. */
  seed(host: SimulatedHost, source: SimulatedHost, network: string | null = null): Promise<void> {
    return this.cluster.administrator.reseed(host, source, network);
  }

  // ── what must become of it ───────────────────────────────────────────────────────────────────────────────────────

  async becomes(what: string, isSo: () => boolean, withinMs: number): Promise<void> {
    const isThere = await this.cluster.until(isSo, withinMs);
    assert(isThere, `within ${withinMs} ms: ${what}; ${this.cluster.health()}`);
  }

  async stays(what: string, isSo: () => boolean, forMs: number): Promise<void> {
    const hasEnded = await this.cluster.until(() => !isSo(), forMs);
    assert(!hasEnded, `for ${forMs} ms: ${what}; ${this.cluster.health()}`);
  }

  servesOn(host: SimulatedHost, withinMs: number): Promise<void> {
    const serves = (): boolean => host.serving !== undefined && host.serving.epoch === this.cluster.group?.epoch;
    return this.becomes(`${host.name} serves`, serves, withinMs);
  }

  inSync(hosts: readonly SimulatedHost[], withinMs: number): Promise<void> {
    const wanted = hosts
      .map(({ name }) => name)
      .sort()
      .join();
    return this.becomes(
      `in sync: ${wanted}`,
      () => [...(this.cluster.group?.inSync ?? [])].sort().join() === wanted,
      withinMs,
    );
  }

  /** Waits until `host` has all of the active copy's log on its disk. */
  catchesUp(host: SimulatedHost, withinMs: number): Promise<void> {
    return this.becomes(`${host.name} has the log`, () => host.view?.durableLsn === this.active.view?.endLsn, withinMs);
  }

  well(withinMs = WELL_LIMIT_MS): Promise<void> {
    return this.becomes('all is well', () => this.cluster.isWell(), withinMs);
  }

  files(host: SimulatedHost, folder: string): readonly string[] {
    return host.home.disk.list(folder);
  }
}

type Story = (stage: Stage) => Promise<void>;

/** `tell` starts once the cluster is healthy. `whileStarting` runs before that, during the cluster's first start. */
export async function scenario(
  tell: Story,
  options: Partial<ClusterOptions> = {},
  whileStarting?: Story,
): Promise<void> {
  const cluster = new SimulatedCluster({ seed: 1, ...options });
  cluster.watch(...allCheckers(cluster));
  const stage = new Stage(cluster);
  try {
    await cluster.run(whole(stage, tell, whileStarting));
  } catch (error) {
    if (error instanceof Error) error.message += `\n${foldStory(cluster.story.lines).slice(-60).join('\n')}`;
    throw error;
  }
}

async function whole(stage: Stage, tell: Story, whileStarting: Story | undefined): Promise<void> {
  const { cluster } = stage;
  await Promise.all([cluster.begin(), whileStarting?.(stage)]);
  await stage.well();
  await tell(stage);
  healEverything(cluster);
  await stage.well();
  await stage.stopLoad();
  await cluster.until(() => cluster.client.openOperations === 0, WELL_LIMIT_MS);
  await stage.becomes('every queue is empty', () => cluster.queuedMessages === 0, DRAIN_LIMIT_MS);
  await stage.becomes('mail in quarantine is back', () => cluster.hosts.every(tailsAreSettled), WELL_LIMIT_MS);
  await cluster.sleep(1_000);
  await cluster.until(() => isCaughtUp(cluster), 1_000);
  await cluster.checkEnd();
}
