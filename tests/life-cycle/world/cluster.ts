/**
 * The context in which the real commands run. The register is FakeCluster's. Requests to copies cross a memory network,
 * and the host's orders run the real move and the real restore, without their threads and files.
 */
import type { CopyReport } from '../../../src/admin/context.ts';
import { hostMethods } from '../../../src/admin/host-methods.ts';
import { FakeCluster, passiveView } from '../../../src/admin/testing/fake-cluster.ts';
import { transferMethods } from '../../../src/admin/transfer-methods.ts';
import { present } from '../../../src/base/assert.ts';
import { type Clock, sleep } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { Problem, temporaryProblem } from '../../../src/base/problem.ts';
import { call, type Method, type Peer, type RequestOf } from '../../../src/base/wire/method.ts';
import { formatRange } from '../../../src/cluster/register/format-level.ts';
import type { CopyFinder } from '../../../src/copy-api/client/copy-finder.ts';
import type { Customers } from '../../../src/mail/customers.ts';
import { OrganisationSync } from '../../../src/service/organisation/organisation-sync.ts';
import type { StoredRecord } from '../../../src/store/apply.ts';
import { MailboxMove, type MoveJob, type MovePort } from '../../../src/transfer/mailbox-moves.ts';
import { restoreMailbox } from '../../../src/transfer/restore/restore-mailbox.ts';
import { type HostedGroup, replayed } from './hosted-group.ts';
import { CUSTOMER_OF_DOMAIN, CUSTOMERS, SECOND, STORAGE_GROUPS } from './names.ts';

type RestoreOrder = RequestOf<typeof transferMethods.restoreMailbox>;

const WAIT_FOR_ACTIVE_MS = 5_000;

export class Cluster extends FakeCluster {
  /** By path: the log of one storage group up to the backup. */
  readonly backups = new Map<string, readonly StoredRecord[]>();
  /** The host that runs a move crashes before it sends a request of this method. */
  crashesMoveAt: string | undefined;
  /** As hubs, sessions and calendars know them. */
  customers = (): Customers => CUSTOMER_OF_DOMAIN;
  readonly finders: readonly CopyFinder[];
  readonly #groups: readonly HostedGroup[];
  readonly #clock: Clock;

  constructor(groups: readonly HostedGroup[], clock: Clock) {
    super();
    this.#groups = groups;
    this.#clock = clock;
    this.finders = groups.map(({ copies }) => copies.finder('service'));
    this.acceptedDomains = CUSTOMERS;
    this.described = { acceptedDomains: CUSTOMERS };
    const node = { incarnation: 1, lease: 1, formats: { ...formatRange, software: 'this' } };
    this.nodes = Object.fromEntries(this.group.copies.map((host) => [host, node]));
    this.others = { [SECOND]: this.group };
    this.server = { ...this.server, storageGroups: STORAGE_GROUPS };
  }

  hosted(storageGroup: string): HostedGroup {
    return present(
      this.#groups.find(({ name }) => name === storageGroup),
      `${storageGroup} exists`,
    );
  }

  override async copyReports(): Promise<readonly CopyReport[]> {
    const view = { ...passiveView, state: 'active' } as const;
    return STORAGE_GROUPS.map((storageGroup) => ({ storageGroup, host: this.group.active ?? '', view, logs: null }));
  }

  override askActiveCopy<Q, A>(storageGroup: string, method: Method<Q, A>, question: Q): Promise<A> {
    return call(this.#activeCopy(storageGroup), method, question);
  }

  override answerHost(host: string, method: string, body: object): Promise<unknown> {
    if (method === transferMethods.moveMailbox.name) return this.#move(body as MoveJob);
    if (method === transferMethods.restoreMailbox.name) return this.#restore(body as RestoreOrder);
    if (method === hostMethods.settleOrganisation.name) return this.#settleOrganisation(host);
    return super.answerHost(host, method, body);
  }

  #settleOrganisation(host: string): Promise<unknown> {
    const ports = { ask: this.askActiveCopy.bind(this), changeRegister: this.changeRegister.bind(this) };
    return new OrganisationSync({ ...ports, host, clock: this.#clock, logger: silentLogger }).settle(this.document());
  }

  #activeCopy(storageGroup: string): Peer {
    const finder = this.finders.find((each) => each.storageGroup === storageGroup);
    return {
      ask: async (method, body, timeoutMs) => {
        const copy = present(await finder?.whenActive(WAIT_FOR_ACTIVE_MS), `${storageGroup} has an active copy`);
        return await copy.rpc.ask(method, body, timeoutMs);
      },
    };
  }

  #move(order: MoveJob): Promise<unknown> {
    const [source, target] = [this.hosted(order.from), this.hosted(order.to)];
    const crash = Promise.withResolvers<never>();
    const asking =
      (storageGroup: string): MovePort['askSource'] =>
      (method, question) => {
        if (method.name !== this.crashesMoveAt) return this.askActiveCopy(storageGroup, method, question);
        crash.reject(temporaryProblem('ChannelClosed', 'Cannot move the mailbox: the host has crashed.'));
        return new Promise(() => undefined);
      };
    const move = new MailboxMove(order, {
      askSource: asking(source.name),
      askTarget: asking(target.name),
      passSource: () => target.failOver(source.copies.epoch + 1),
      clock: this.#clock,
    });
    return Promise.race([move.run(() => undefined), crash.promise]);
  }

  async #restore(order: RestoreOrder): Promise<unknown> {
    const { storageGroup, path } = order;
    const records = this.backups.get(path ?? '');
    if (records === undefined) throw new Problem('BackupMissing', `Cannot restore from ${path}: there is no backup.`);
    const open = async () => {
      const { database, packs } = replayed(records);
      return { database, packs, lsn: database.appliedLsn, close: () => database.close() };
    };
    const port = { ...this.#activeCopy(storageGroup), rest: () => sleep(this.#clock, 1_000) };
    return await restoreMailbox(order, { storageGroups: [storageGroup], open }, port, (line) =>
      this.reportProgress(line),
    );
  }
}
