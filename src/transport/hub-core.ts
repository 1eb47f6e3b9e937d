/**
 * The hub behind its sockets: whose mail it takes, and for each storage group a way to the active copy with the queue
 * that stands in while no copy can answer. It runs unchanged in a simulated world; what speaks SMTP is in hub.ts.
 */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { OpenNamelessFile } from '../base/nameless-file.ts';
import type { Random } from '../base/random.ts';
import type { CopyFinder } from '../directory/copy-finder.ts';
import {
  type DirectoryCache,
  type RecipientAnswer,
  RecipientDirectory,
  type RecipientDirectoryOptions,
} from '../directory/recipients.ts';
import { askForSendAs, type SendAsAnswer } from '../directory/send-as.ts';
import { askForWayOut } from '../directory/way-out-question.ts';
import type { TransactionLog } from '../log/transaction-log.ts';
import { canonicalAddress } from '../mail/address.ts';
import type { TransportSettings } from '../mail/transport-settings.ts';
import { Acceptance, type IncomingMessage, type Verdict } from './acceptance.ts';
import { DeliveryClient } from './delivery-client.ts';
import { DeliveryIds } from './delivery-id.ts';
import { HubShadows, type HubsOptions } from './hub-shadows.ts';
import { deliveryClientLimits, queueLimits } from './limits.ts';
import type { MailSigner } from './mail-signer.ts';
import { OutgoingSender, type OutgoingTransport } from './outgoing-sender.ts';
import { OwedReports } from './owed-reports.ts';
import { type CommitMode, DeliveryQueue, type QueueStatus } from './queue.ts';
import { Redelivery } from './redelivery.ts';
import { Route } from './route.ts';
import { SendingOn } from './sending-on.ts';

export interface HubStorageGroup {
  /** Finder, log and disk stay the caller's: he closes them after the hub. */
  readonly finder: CopyFinder;
  readonly log: TransactionLog;
  readonly mode: () => CommitMode;
}

export interface HubCoreOptions
  extends Pick<RecipientDirectoryOptions, 'acceptedDomains' | 'tagSeparator' | 'postmaster' | 'people'> {
  readonly storageGroups: readonly HubStorageGroup[];
  readonly directoryCache: DirectoryCache;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Takes mail to other domains; absent: none leaves from here. */
  readonly outgoing?: OutgoingTransport;
  readonly signer?: MailSigner;
  /** For long messages that come or leave. */
  readonly openFile: OpenNamelessFile;
  /** The log of a queue has failed for good: only a new process can use that disk again. */
  readonly onFatal: (error: Error) => void;
  /** Where they differ from limits.ts. */
  readonly limits?: Partial<typeof deliveryClientLimits & typeof queueLimits>;
  /** Asked again and again: they may change. Absent: the defaults. */
  readonly settings?: () => TransportSettings;
  /** Of the cluster, asked again and again. Absent: the first one. */
  readonly formatLevel?: () => number;
  /** So that what waits here is on a second hub's disk. Absent: one disk counts. */
  readonly hubs?: HubsOptions;
}

export interface HubStatus {
  readonly mailboxes: number;
  /** How many there are, and how many of these can keep what waits here. */
  readonly otherHubs?: { readonly known: number; readonly reached: number };
  readonly queues: readonly ({
    readonly storageGroup: string;
    /** Messages that are answered for and lie on no other disk within reach. */
    readonly exposedMessages: number;
  } & QueueStatus)[];
}

interface SendingUser {
  readonly address: string;
  readonly others?: readonly string[] | undefined;
  readonly storageGroup: string;
}

interface Way {
  readonly storageGroup: string;
  readonly queue: DeliveryQueue;
  readonly redelivery: Redelivery;
  readonly route: Route;
  readonly finder: CopyFinder;
  readonly sender: OutgoingSender | undefined;
}

export class HubCore {
  readonly #directory: RecipientDirectory;
  readonly #ways: readonly Way[];
  readonly #acceptance: Acceptance;
  readonly #shadows: HubShadows | undefined;

  /** Rejects when a queue cannot be read. */
  static async open(options: HubCoreOptions): Promise<HubCore> {
    const queues = new Map<string, DeliveryQueue>();
    const { hubs, clock, logger } = options;
    const shadows = hubs && new HubShadows({ ...hubs, clock, logger });
    const directory = directoryOf(options);
    const { acceptedDomains } = options;
    const host = hubs?.host ?? '';
    const reports = new OwedReports({ directory, acceptedDomains, host, clock, logger });
    const finders = new Map(options.storageGroups.map(({ finder }) => [finder.storageGroup, finder]));
    const isServed = async (storageGroup: string): Promise<boolean> =>
      (await finders.get(storageGroup)?.whenActive(deliveryClientLimits.waitForActiveMs)) !== undefined;
    const sendingOn = new SendingOn({ directory, routes: reports.routes, isServed, clock });
    const common = { queues, shadows, reports, sendingOn };
    const ways = await Promise.all(options.storageGroups.map((group) => openWay(group, options, common)));
    const core = new HubCore(options, directory, ways, shadows);
    await core.#directory.start();
    shadows?.start();
    return core;
  }

  private constructor(
    { clock, logger, random }: HubCoreOptions,
    directory: RecipientDirectory,
    ways: readonly Way[],
    shadows: HubShadows | undefined,
  ) {
    this.#ways = ways;
    this.#shadows = shadows;
    this.#directory = directory;
    this.#acceptance = new Acceptance({
      routes: ways.map((way) => way.route),
      ids: new DeliveryIds(clock, random),
      clock,
      logger,
    });
  }

  async resolve(recipient: string, sizeBytes = 0): Promise<RecipientAnswer> {
    const answer = await this.#directory.resolve(recipient, sizeBytes);
    if (answer.outcome !== 'known') return answer;
    const queue = this.#ways.find(({ storageGroup }) => storageGroup === answer.storageGroup)?.queue;
    return queue?.owesMuchTo(answer.address) === true ? { outcome: 'full' } : answer;
  }

  /** May somebody of this storage group send to an address in another domain? */
  async wayOut(recipient: string, storageGroup: string): Promise<'open' | 'closed' | 'invalid' | 'undecided'> {
    const way = this.#ways.find((each) => each.storageGroup === storageGroup);
    return way?.sender === undefined ? 'closed' : askForWayOut(way.finder, recipient);
  }

  /** May this user send from an address that is none of his own? */
  async maySendAs(sender: string, login: SendingUser): Promise<SendAsAnswer> {
    const finders = this.#ways.map(({ finder }) => finder);
    const answer = await askForSendAs(finders, login, this.#directory.namesFor(sender));
    return answer === 'denied' && (await this.#getsMailFor(sender, login)) ? 'allowed' : answer;
  }

  /** By an alias that a directory of people gives him. */
  async #getsMailFor(sender: string, { address, others = [], storageGroup }: SendingUser): Promise<boolean> {
    const answer = await this.#directory.locate(sender);
    if (answer.outcome !== 'known' || answer.others !== undefined || answer.storageGroup !== storageGroup) return false;
    return [address, ...others].some((own) => canonicalAddress(own) === canonicalAddress(answer.address));
  }

  async accept(message: IncomingMessage): Promise<Verdict> {
    const verdict = await this.#acceptance.accept(message);
    const groups = new Set(message.recipients.flatMap((each) => (each.isOutgoing ? each.storageGroup : [])));
    for (const { storageGroup, sender } of this.#ways) if (groups.has(storageGroup)) sender?.wake();
    return verdict;
  }

  status(): HubStatus {
    return {
      mailboxes: this.#directory.mailboxCount,
      ...(this.#shadows && { otherHubs: this.#shadows.otherHubs }),
      queues: this.#ways.map(({ storageGroup, queue }) => {
        const { status } = queue;
        return { storageGroup, ...status, exposedMessages: this.#shadows?.exposedIn(queue) ?? status.queuedMessages };
      }),
    };
  }

  /** Hubs have come or gone. */
  lookOnHubs(others: readonly string[]): void {
    this.#shadows?.lookOn(others);
  }

  /** Queues stay for the next start. */
  async close(): Promise<void> {
    this.#shadows?.close();
    await Promise.all(this.#ways.map(closeWay));
    await this.#directory.close();
  }
}

function directoryOf(options: HubCoreOptions): RecipientDirectory {
  const { clock, logger, acceptedDomains, tagSeparator, postmaster, people, storageGroups } = options;
  return new RecipientDirectory({
    acceptedDomains,
    tagSeparator,
    postmaster,
    people,
    finders: storageGroups.map((group) => group.finder),
    cache: options.directoryCache,
    clock,
    logger,
  });
}

/** What the storage groups of a hub share. */
interface Common {
  /** Of all that are open. */
  readonly queues: Map<string, DeliveryQueue>;
  readonly shadows: HubShadows | undefined;
  readonly reports: OwedReports;
  readonly sendingOn: SendingOn;
}

async function openWay(
  group: HubStorageGroup,
  options: HubCoreOptions,
  { queues, shadows, reports, sendingOn }: Common,
): Promise<Way> {
  const { clock, onFatal, outgoing: transport, signer, openFile } = options;
  const { finder, log, mode } = group;
  const { storageGroup } = finder;
  const logger = options.logger.child({ storageGroup });
  const queue = await DeliveryQueue.open({
    log,
    clock,
    logger,
    mode,
    onLogFailed: onFatal,
    formatLevel: options.formatLevel,
    limits: { ...queueLimits, ...options.limits },
    ...(options.settings && { settings: options.settings }),
    ...(options.hubs && { host: options.hubs.host }),
  });
  queues.set(storageGroup, queue);
  const queueOf = (name: string): DeliveryQueue | undefined => queues.get(name);
  const client = new DeliveryClient({ finder, clock, limits: { ...deliveryClientLimits, ...options.limits } });
  const secondDisk = shadows?.add({ storageGroup, queue, finder });
  const route = new Route({ storageGroup, client, queue, mode, clock, logger, secondDisk });
  reports.routes.set(storageGroup, route);
  return {
    storageGroup,
    queue,
    redelivery: new Redelivery({ queue, finder, clock, logger, queueOf, reports }),
    route,
    finder,
    sender: transport && new OutgoingSender({ finder, transport, sendingOn, signer, openFile, clock, logger }),
  };
}

async function closeWay(way: Way): Promise<void> {
  await way.sender?.close();
  await way.redelivery.close();
  await way.queue.close();
}
