/**
 * JMAP clients on the real front end, and the checker of what they see (M13, M14). One writes to a mailbox of its own.
 * Followers cache that mailbox and the one that deliveries and IMAP change.
 */

import { present } from '../../base/assert.ts';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { Admission } from '../../base/wire/admission.ts';
import { call } from '../../base/wire/method.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { CORE, MAIL } from '../../jmap/core/method.ts';
import { accountIdOf, type JmapUser } from '../../jmap/core/protocol.ts';
import { JmapFrontEnd } from '../../jmap/front/front-end.ts';
import { expectedRecords, firstDifference, storedFolders } from '../../jmap/testing/expected-records.ts';
import { type Call, FOLLOWED_TYPES, type FollowedType, Follower } from '../../jmap/testing/follower.ts';
import type { Serving } from '../../replication/copy-options.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { type Checker, Violation } from '../checkers/checker.ts';
import { ADDRESS, DOMAIN } from '../clients/client.ts';
import { oneOf } from '../faults/fault.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { SimulatedProcess } from '../machine/simulated-process.ts';
import { CLIENTS, type SimulatedCluster } from '../simulated-cluster.ts';
import { trueClock } from '../simulated-quorum.ts';
import { JmapWriter } from './jmap-writer.ts';

export const WRITER_ADDRESS = `jo@${DOMAIN}`;
/** Per client. The change log holds far more, so its bound never explains a refused state. */
const STEPS = { writer: 60, follower: 20 };
const PAGE_SIZES = [1, 3, 20, 500];
const RETRY_MS = 500;
const WAIT_LIMIT_MS = 30_000;

export class JmapClients implements Checker {
  readonly name = 'JMAP clients converge';
  readonly isOptional = true;
  readonly writer: JmapWriter;
  /** How often a follower got `cannotCalculateChanges`. */
  reloads = 0;
  readonly #cluster: SimulatedCluster;
  readonly #slowness: number;
  readonly #random: SeededRandom;
  readonly #front: JmapFrontEnd;
  readonly #users = new Map<string, JmapUser>();
  readonly #followers = new Map<Follower, string>();
  readonly #losses = { count: 0, isForked: false };
  /** Activations that could not rule out a loss. Each invalidates all JMAP states. */
  #gaps = 0;
  #servedEpoch = 0;
  #isReverted = false;
  #isStopped = false;
  #openSteps = 0;

  /** `slowness`: see plan-timeline.ts. */
  constructor(cluster: SimulatedCluster, slowness = 1) {
    const process = new SimulatedProcess('jmap');
    this.#cluster = cluster;
    this.#slowness = slowness;
    this.#random = new SeededRandom(cluster.seed ^ 0x8621);
    const clock = trueClock(cluster.time, process);
    this.#front = new JmapFrontEnd({
      finders: [cluster.client.finder],
      network: cluster.network.of(CLIENTS, process),
      clock,
      admission: new Admission(clock),
      random: this.#random,
      logger: cluster.story.logger('jmap'),
    });
    this.writer = new JmapWriter(this.#callAs(WRITER_ADDRESS), this.#random, this.#losses);
  }

  /** Creates the writer's mailbox and starts checking. No fault may have begun. */
  async begin(): Promise<void> {
    const cluster = this.#cluster;
    await this.#waitFor('the new cluster is not healthy', () => cluster.isWell());
    const { rpc } = present(await cluster.client.finder.whenActive(WAIT_LIMIT_MS), 'A healthy cluster serves');
    await call(rpc, recipientMethods.createMailbox, { address: WRITER_ADDRESS, displayName: 'Jo', credential: null });
    for (const address of [ADDRESS, WRITER_ADDRESS])
      this.#users.set(address, { address, guid: mailboxOf(this.#serving.store, address).guid });
    const endLsn = cluster.serving?.view?.endLsn ?? 0;
    const hasMailbox = ({ liveView }: SimulatedHost): boolean => (liveView?.durableLsn ?? endLsn) >= endLsn;
    await this.#waitFor('a new mailbox is not replicated', () => cluster.hosts.every(hasMailbox));
    this.#servedEpoch = this.#serving.epoch;
    cluster.watch(this);
  }

  /** Adds a follower, whose cache is compared with the store at the end. */
  follow(address: string, type: FollowedType): Follower {
    const gapsByState = new Map<string, number>();
    const lossesByState = new Map<string, number>();
    const callNotingState: Call = async (name, args) => {
      const [gaps, losses] = [this.#gaps, this.#losses.count];
      const response = await this.#callAs(address)(name, args);
      const state = response.newState ?? response.state;
      if (!gapsByState.has(state)) gapsByState.set(state, gaps);
      if (response.oldState && (lossesByState.get(response.oldState) ?? losses) < losses && !this.#losses.isForked)
        throw new Violation('M14', `${name} of ${address} accepts ${response.oldState}, which is from before a loss`);
      lossesByState.set(state, this.#losses.count);
      return response;
    };
    const follower = new Follower(type, callNotingState, (state) => {
      this.reloads += 1;
      if (gapsByState.get(state) === this.#gaps && !this.#losses.isForked)
        throw new Violation('M14', `${type}/changes of ${address} refuses ${state}, although nothing was lost since`);
    });
    this.#followers.set(follower, address);
    return follower;
  }

  /** Spreads random writes and pages of changes over about `durationMs`. */
  start(durationMs: number): void {
    void this.#repeat(STEPS.writer, durationMs, () => this.writer.writeAny());
    for (const address of this.#users.keys()) {
      for (const follower of FOLLOWED_TYPES.map((type) => this.follow(address, type)))
        void this.#repeat(STEPS.follower, durationMs, () => follower.step(oneOf(this.#random, PAGE_SIZES)));
    }
  }

  /** The cluster must be healthy. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#waitFor('a JMAP request gets no response', () => this.#openSteps === 0);
  }

  serving(host: SimulatedHost, serving: Serving | undefined): void {
    // A paused host may begin an epoch that is over. Its lease has expired, so it responds to no client (S5).
    if (serving === undefined || serving.epoch < this.#servedEpoch) return;
    const { group } = this.#cluster;
    // A copy may have died between an epoch's first record and serving it.
    const isNew = (event?: { epoch: number }): boolean => (event?.epoch ?? 0) > this.#servedEpoch;
    const isFork = this.#cluster.mayLackChanges(host) || this.#isReverted;
    const isLoss = serving.lossy || isNew(group?.lossy) || isFork;
    if (isLoss) this.#losses.count += 1;
    if (isLoss || serving.isUnverified || isNew(group?.unverified)) this.#gaps += 1;
    this.#losses.isForked ||= isFork;
    this.#isReverted = false;
    this.#servedEpoch = serving.epoch;
    this.writer.check(`${host.name} at the start of epoch ${serving.epoch}`, foldersOf(serving.store, WRITER_ADDRESS));
  }

  registerWentBack(): void {
    this.#servedEpoch = 0;
    this.#isReverted = this.#cluster.isLossAccepted;
  }

  /** Reading extends the index, and so the log. The checkers that compare copies must have run before. */
  async ended(): Promise<void> {
    for (const follower of this.#followers.keys()) void this.#run(() => follower.catchUp());
    await this.stop();
    const { store } = this.#serving;
    this.writer.check('at the end', foldersOf(store, WRITER_ADDRESS));
    for (const [{ type, records }, address] of this.#followers) {
      const difference = firstDifference(type, records, expectedRecords(foldersOf(store, address))[type]);
      if (difference !== undefined) throw new Violation('M14', `in the cache of ${address}, ${difference}`);
    }
  }

  get #serving(): Serving {
    return present(this.#cluster.serving?.serving, 'A healthy cluster serves');
  }

  /** Repeats a request under one idempotency key until it gets a response. Problem('FormatLevelTooLow') */
  #callAs(address: string): Call {
    return async (name, args) => {
      const user = present(this.#users.get(address), 'The mailbox was created');
      const caller = { user, remoteAddress: '192.0.2.1', idempotencyKey: this.#random.bytes(16).toString('hex') };
      const methodCalls = [[name, { accountId: accountIdOf(user), ...args }, '0']];
      const body = Buffer.from(JSON.stringify({ using: [CORE, MAIL], methodCalls }));
      for (;;) {
        try {
          return (await this.#front.request(caller, body)).methodResponses[0]?.[1];
        } catch (error) {
          if (!isProblem(error) || !error.temporary || ['Internal', 'FormatLevelTooLow'].includes(error.code))
            throw error;
          await this.#cluster.sleep(RETRY_MS * this.#slowness);
        }
      }
    };
  }

  async #repeat(count: number, durationMs: number, step: () => Promise<unknown>): Promise<void> {
    for (let done = 0; done < count && !this.#isStopped; done++) {
      await this.#run(step);
      await this.#cluster.sleep(this.#random.below(Math.ceil((2 * durationMs) / count)));
    }
  }

  async #run(step: () => Promise<unknown>): Promise<void> {
    this.#openSteps += 1;
    await step().catch((error: unknown) => this.#cluster.break(error));
    this.#openSteps -= 1;
  }

  async #waitFor(failure: string, condition: () => boolean): Promise<void> {
    if (!(await this.#cluster.until(condition, WAIT_LIMIT_MS * this.#slowness)))
      throw new Violation('L1', `${failure}: ${this.#cluster.health()}`);
  }
}

function mailboxOf(store: MailStore, address: string) {
  return present(store.mailboxByAddress(address), 'The mailbox was replicated before the first fault');
}

function foldersOf(store: MailStore, address: string) {
  return storedFolders(store, mailboxOf(store, address).id);
}
