/** The real hub with its SMTP and submission listeners, the real logins, and the servers of other domains. */

import { present } from '../../../src/base/assert.ts';
import type { Clock } from '../../../src/base/clock.ts';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import { SeededRandom } from '../../../src/base/random.ts';
import { openMemoryFile } from '../../../src/base/testing/memory-file.ts';
import { publishedPolicy } from '../../../src/cluster/register/configuration/organisation.ts';
import { Authenticator } from '../../../src/directory/login/authentication.ts';
import type { LoginResult } from '../../../src/directory/login/login-result.ts';
import { PasswordCheck } from '../../../src/directory/login/password-check.ts';
import type { OwnMailbox } from '../../../src/directory/own-mailbox.ts';
import { WebSessions } from '../../../src/directory/sign-in/web-sessions.ts';
import type { UserDirectory } from '../../../src/directory/user-directory/user-directory.ts';
import { MemoryDisk } from '../../../src/log/testing/memory-disk.ts';
import { TransactionLog } from '../../../src/log/transaction-log.ts';
import type { AttemptResult } from '../../../src/mail/transit/outgoing/outgoing.ts';
import type { TrackingEvent } from '../../../src/mail/transit/tracking.ts';
import { defaultAccountPolicy } from '../../../src/settings/account-policy.ts';
import type { LoginProtocol } from '../../../src/settings/protocol-settings.ts';
import { type HubOptions, makeListeners } from '../../../src/transport/hub.ts';
import { HubCore, type HubStorageGroup } from '../../../src/transport/hub-core.ts';
import { SmtpListener } from '../../../src/transport/reception/smtp-listener.ts';
import type { SpamVerdict } from '../../../src/transport/reception/spam-filter.ts';
import type { OutgoingJob } from '../../../src/transport/sending/outgoing-job.ts';
import { sessionUserOf } from '../../../src/web/server/self-service/session-user.ts';
import type { Cluster } from './cluster.ts';
import { BULK, CUSTOMERS, PARTNER, SPAMMER, STORAGE_GROUPS } from './names.ts';
import { replace, type Undo } from './replace.ts';
import { SmtpClient } from './smtp-client.ts';

const HUB = 'hub';
const VERDICTS: Readonly<Record<string, SpamVerdict>> = {
  [SPAMMER]: { kind: 'judged', status: 'Yes, score=9.0', quarantine: { type: 'HighConfSpam', reason: 'score 9.0' } },
  [BULK]: { kind: 'judged', status: 'Yes, score=6.0' },
};
const REPLIES = { delivered: '250 2.0.0 OK', deferred: '451 4.3.0 Later', refused: '550 5.1.1 No such user' };

/** Argon2 and TLS contexts would take nearly all of the time. Passwords are compared as FakeCluster stores them. */
export function withoutCryptography(): readonly Undo[] {
  return [
    replace(PasswordCheck.prototype, 'isRight', () => async (password, phc) => phc === `$hash$${password}`),
    replace(SmtpListener.prototype, 'updateSecureContext', () => () => undefined),
  ];
}

export class FrontEnd {
  mode: ReturnType<HubStorageGroup['mode']> = 'sync';
  /** What the server of PARTNER answers. */
  partnerOutcome: AttemptResult['outcome'] = 'deferred';
  /** By external address: the messages that its server has accepted or refused for good. */
  readonly left = new Map<string, Buffer[]>();
  readonly tracked: TrackingEvent[] = [];
  readonly webSessions: WebSessions;
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #random = new SeededRandom(3);
  readonly #authenticator: Authenticator;
  #people: HubOptions['people'];
  #listeners: readonly SmtpListener[] = [];
  #clients = 0;

  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
    const directory: UserDirectory = {
      resolve: async () => undefined,
      ownerOf: async (address) => await this.#people?.ownerOf?.(address),
      verify: async (names, password) => await this.#people?.verify(names, password),
      findEnabled: async (names) => await this.#people?.findEnabled?.(names),
    };
    const people = { directory, acceptedDomains: CUSTOMERS };
    this.#authenticator = new Authenticator({ finders: cluster.finders, people, clock, random: this.#random, logger });
    const accountPolicy = () => ({ ...defaultAccountPolicy, ...cluster.document().accountPolicy });
    const parts = { finders: cluster.finders, authenticator: this.#authenticator, clock, random: this.#random };
    this.webSessions = new WebSessions({ ...parts, accountPolicy });
  }

  async start(overrides: Partial<HubOptions>): Promise<void> {
    this.#people = overrides.people;
    const options: HubOptions = {
      storageGroups: await Promise.all(STORAGE_GROUPS.map((name) => this.#wayTo(name))),
      acceptedDomains: CUSTOMERS,
      directoryCache: { load: async () => undefined, save: async () => undefined },
      policySource: {
        published: () => publishedPolicy(this.#cluster.document()),
        file: { load: async () => undefined, save: async () => undefined },
      },
      outgoing: { send: async (job) => this.#answer(job), close: () => undefined },
      customers: () => this.#cluster.customers(),
      track: (event) => this.tracked.push(event),
      returnKey: () => Buffer.alloc(32, 1),
      openFile: openMemoryFile,
      clock: this.#clock,
      random: this.#random,
      logger,
      onFatal: (error) => {
        throw error;
      },
      listeners: (['smtp', 'submission'] as const).map((kind) => ({ kind, address: '', port: 0 })),
      hostName: HUB,
      certificate: { certificate: '', key: '' },
      allowPlaintextLogin: true,
      spamFilter: { judge: async ({ sender }) => VERDICTS[sender] ?? { kind: 'unknown' } },
      login: (request) => this.#authenticator.verify(request),
      ...overrides,
    };
    this.#listeners = makeListeners(options, await HubCore.open(options));
  }

  /** While it is cut off, the hub reaches no copy. Logins go on, as at another front end. */
  cutOffHub(isCutOff: boolean): void {
    for (const name of STORAGE_GROUPS) {
      const { network } = this.#cluster.hosted(name).copies;
      network.silence(HUB, isCutOff);
      if (isCutOff) network.cut(HUB);
    }
  }

  connect(kind: 'smtp' | 'submission', remoteAddress = this.#newAddress()): SmtpClient {
    const listener = present(this.#listeners[kind === 'smtp' ? 0 : 1], 'The hub has started');
    return new SmtpClient(listener, `s${this.#clients}`, remoteAddress);
  }

  logIn(user: string, password: string): Promise<LoginResult> {
    return this.#authenticator.verify({ user, password, remoteAddress: this.#newAddress() });
  }

  /** Undefined: the password is refused. */
  async logInToPage(user: string, password: string) {
    const remoteAddress = this.#newAddress();
    const login = await this.#authenticator.verify({ user, password, remoteAddress, isForPage: true });
    const [account] = login.outcome === 'ok' ? this.#authenticator.heldBy(login) : [];
    const origin = { method: 'password', proof: { user, password }, isVerified: false, remoteAddress } as const;
    return account && (await this.webSessions.begin(account, origin));
  }

  /** The requests of the settings page, in a new session. Undefined: the password is refused. */
  async openSettings(user: string, password: string): Promise<OwnMailbox | undefined> {
    const login = await this.logInToPage(user, password);
    return login && (await sessionUserOf(this.webSessions, login.token, this.#newAddress()))?.mailbox;
  }

  useWebSession(token: string) {
    return this.webSessions.use(token, this.#newAddress());
  }

  admits(login: LoginResult, protocol: LoginProtocol): boolean {
    return this.#authenticator.forProtocol(login, protocol).outcome === 'ok';
  }

  watch(login: LoginResult, end: () => void): void {
    this.#authenticator.watch(login, end);
  }

  /** Each client has its own, so that failed logins do not slow down later ones. */
  #newAddress(): string {
    this.#clients += 1;
    return `198.18.${this.#clients >> 8}.${this.#clients & 255}`;
  }

  async #wayTo(storageGroup: string): Promise<HubStorageGroup> {
    const disk = new MemoryDisk();
    await disk.makeFolder();
    const parts = { disk, device: disk.device(), clock: this.#clock, random: this.#random, logger };
    const { log } = await TransactionLog.open({
      ...parts,
      folder: 'queue',
      fileSizeBytes: 64 * 1024,
      ifMissing: 'empty',
    });
    return { finder: this.#cluster.hosted(storageGroup).copies.finder(HUB), log, mode: () => this.mode };
  }

  #answer({ recipients, bytes }: OutgoingJob): readonly AttemptResult[] {
    return recipients.map((address) => {
      const outcome = address === PARTNER ? this.partnerOutcome : 'delivered';
      if (outcome !== 'deferred') this.left.set(address, [...(this.left.get(address) ?? []), bytes]);
      return { address, outcome, reply: REPLIES[outcome] };
    });
  }
}
