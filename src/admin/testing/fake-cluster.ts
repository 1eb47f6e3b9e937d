/** A fake cluster for the commands' tests. A test sets its state, and it records the requests that it gets. */

import assert from 'node:assert/strict';
import { present } from '../../base/assert.ts';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { GIB } from '../../base/units.ts';
import { call, encodeBody, type Method, type RequestOf } from '../../base/wire/method.ts';
import type { CopyView } from '../../cluster/copy-control.ts';
import { addressOn, type ClusterNetwork, defaultHeartbeat } from '../../cluster/networks/cluster-network.ts';
import type { LinkState, LinkStatus } from '../../cluster/networks/network-status.ts';
import type { AcceptorPlace } from '../../cluster/register/document-records.ts';
import { parseRegisterDocument } from '../../cluster/register/document-schema.ts';
import type {
  ClusteredMailboxServerRecord,
  RegisterDocument,
  StorageGroupRecord,
} from '../../cluster/register/register-document.ts';
import { pathOf, type Witness } from '../../cluster/votes/acceptor-places.ts';
import { changeMailbox, requestsOf } from '../../copy-api/accounts/mailbox-change.ts';
import { claimMethods } from '../../copy-api/recipients/claim-methods.ts';
import { advisedSendingLimits } from '../../settings/transport-settings.ts';
import { type ClusterFacts, gatherFacts } from '../cluster-facts.ts';
import type {
  AcceptorReport,
  AdminContext,
  CertificateReport,
  ClusterConfiguration,
  ClusterNetworks,
  CopyReport,
  HostCondition,
  HostProbe,
} from '../context.ts';
import { FakeInternet } from './fake-internet.ts';
import { completed, emptyAnswers, filesAnswers, logMarks } from './fake-responses.ts';

export const GROUP = 'First Storage Group';
export const IDENTITY = `mbx01\\${GROUP}`;
const ACTIVE = 'mbx01-node1';
const PASSIVE = 'mbx01-node2';

export const passiveView: CopyView = {
  state: 'passive',
  epochSeen: 1,
  endLsn: 0x1_0000_0010,
  durableLsn: 0x1_0000_0010,
  generation: 7,
  copyQueueLength: 0,
  replayQueueLength: 0,
  failedMessage: null,
  seeding: false,
  resynchronizing: false,
  initializing: false,
  mayTakeOver: true,
};

/** Checks request and response against the method's schemas, which must not drop any field of the request. */
function asOnTheWire<Q, A>(method: Method<Q, A>, request: Q, answer: (body: object) => Promise<unknown>): Promise<A> {
  const ask = async (_name: string, body: Uint8Array): Promise<Buffer> => {
    const sent = JSON.parse(String(body));
    assert.deepEqual(method.request.decode(Buffer.from(body)) ?? {}, sent, method.name);
    return encodeBody(await answer(request ?? {}));
  };
  return call({ ask }, method, request);
}

export interface Asked {
  readonly to: string;
  readonly method: string;
  readonly body: unknown;
}

export const NOW_MS = Date.UTC(2026, 10, 22);

export function certificate(shownTo: CertificateReport['shownTo'], host: string): CertificateReport {
  return {
    shownTo,
    subject: `CN=${host}`,
    issuer: 'CN=demo authority',
    names: [host],
    validFromMs: 0,
    validToMs: Date.UTC(2036, 10, 22),
    thumbprint: 'AB:CD',
    fault: null,
  };
}

function rolesOf(isNode: boolean): readonly string[] {
  return isNode ? ['mailbox'] : ['hub', 'access', 'witness'];
}

function fakeNetwork(
  name: string,
  role: ClusterNetwork['role'],
  priority: number,
  addresses: Readonly<Record<string, string>>,
): ClusterNetwork {
  return { name, role, priority, prefixLength: 24, heartbeat: defaultHeartbeat, addresses };
}

export class FakeCluster implements AdminContext {
  readonly hostName = 'hub1';
  caller: AdminContext['caller'] = { name: null };
  acceptedDomains: readonly string[] = ['example.test'];
  readonly asked: Asked[] = [];
  readonly progress: string[] = [];
  onProgress: (line: string) => void = () => undefined;
  readonly silentHosts = new Set<string>();
  /** Hosts that run the previous release. */
  readonly oldHosts = new Set<string>();
  clocksAheadMs: Readonly<Record<string, number>> = {};
  restoredToEtcd: RegisterDocument | undefined;
  acceptorPlaces: readonly AcceptorPlace[] = [
    { kind: 'host', name: ACTIVE },
    { kind: 'host', name: PASSIVE },
    { kind: 'share', name: 'witness', path: '/mnt/witness' },
  ];
  readonly acceptorFailures = new Map<string, string>();
  readonly mailboxes: {
    guid: string;
    address: string;
    displayName: string;
    createdMs: number;
    otherAddresses?: string[];
    quota?: object;
  }[] = [];
  /** The active copy's responses to requests about mailboxes. */
  copyAnswers: Record<string, unknown> = { groups: [] };
  readonly credentials: (string | null)[] = [];
  /** The mailboxes that have no password. */
  readonly withoutPassword = new Set<string>();
  networks: ClusterNetworks = {
    hosts: [
      { name: ACTIVE, isNode: true },
      { name: PASSIVE, isNode: true },
      { name: 'hub1', isNode: false },
    ],
    networks: [
      fakeNetwork('Public', 'mixed', 2, { [ACTIVE]: '192.0.2.1', [PASSIVE]: '192.0.2.2', hub1: '192.0.2.3' }),
      fakeNetwork('Private', 'private', 1, { [ACTIVE]: '10.0.0.1', [PASSIVE]: '10.0.0.2' }),
    ],
  };
  /** The state of the link between the nodes on each network, according to their heartbeats. */
  linkStates: Record<string, LinkState> = {};
  /** Overrides of the hosts' reports, which are healthy by default. */
  conditions: Record<string, Partial<HostCondition>> = {};
  /** What the front ends find when they read, and the active copy when it syncs. */
  probed: { fault: string | null; unreadMs: number; disk: string | null } = { fault: null, unreadMs: 0, disk: null };
  hasQuorum = true;
  /** If null, the copies send no housekeeping report. */
  exposedChanges: number | null = null;
  commitTimes = { count: 4, sumMs: 20 };
  group: StorageGroupRecord = {
    epoch: 1,
    active: ACTIVE,
    inSync: [ACTIVE, PASSIVE],
    mounted: true,
    hint: { lsn: 0x1_0000_0001, generation: 1 },
    mode: 'sync',
    copies: [ACTIVE, PASSIVE],
    sharedStorage: false,
    circularLogging: false,
    suspended: {},
  };
  server: ClusteredMailboxServerRecord = {
    storageGroups: [GROUP],
    redundantMachines: [ACTIVE, PASSIVE],
    autoDatabaseMountDial: 'BestAvailability',
    forcedDatabaseMountAfterHours: null,
  };
  nodes: RegisterDocument['nodes'] = {};
  formatLevel: number | undefined = HIGHEST_LEVEL;
  hasStores = false;
  secretsKeyId: string | undefined = 'a key';
  evicted: readonly string[] = [];
  places: RegisterDocument['places'];
  keys: RegisterDocument['keys'];
  transport: RegisterDocument['transport'] = { sendingLimits: advisedSendingLimits };
  imap: RegisterDocument['imap'];
  clusterAddresses: RegisterDocument['clusterAddresses'];
  administrators: NonNullable<RegisterDocument['administrators']> = {};
  takeOvers: NonNullable<RegisterDocument['takeOvers']> = [];
  failoverTests: RegisterDocument['failoverTests'];
  takeoverMs: number | undefined;
  keepsWitnessLogs: boolean | undefined = false;
  joining: RegisterDocument['joining'];
  described: Partial<RegisterDocument> = {};
  readonly admitted: string[] = [];
  witness: Witness | undefined = { share: '/mnt/witness' };
  views: Record<string, CopyView> = { [ACTIVE]: { ...passiveView, state: 'active' }, [PASSIVE]: passiveView };
  /** A host's response to each method. */
  readonly answers: Record<string, unknown> = {};
  /** Called for every request to a host. A test may change the cluster's state in it. */
  onAskHost: (asked: Asked, onProgress: (line: string) => void) => void = () => undefined;

  /** The steps that run before each poll of a waiting command. If absent, the hosts apply changes at once. */
  meanwhile: readonly (() => void)[] | undefined;

  /** Storage groups and servers that commands have created. */
  others: RegisterDocument['storageGroups'] = {};
  otherServers: RegisterDocument['clusteredMailboxServers'] = {};

  document(): RegisterDocument {
    return {
      clusterId: '0123456789abcdef0123456789abcdef',
      version: 9,
      ...(this.formatLevel === undefined ? {} : { formatLevel: this.formatLevel }),
      ...(this.evicted.length === 0 ? {} : { evicted: this.evicted }),
      ...(this.places === undefined ? {} : { places: this.places }),
      ...(this.keys === undefined ? {} : { keys: this.keys }),
      ...(this.transport === undefined ? {} : { transport: this.transport }),
      ...(this.imap === undefined ? {} : { imap: this.imap }),
      ...(this.clusterAddresses === undefined ? {} : { clusterAddresses: this.clusterAddresses }),
      administrators: this.administrators,
      ...(this.takeOvers.length === 0 ? {} : { takeOvers: this.takeOvers }),
      ...(this.failoverTests === undefined ? {} : { failoverTests: this.failoverTests }),
      ...(this.takeoverMs === undefined ? {} : { takeoverMs: this.takeoverMs }),
      ...(this.joining === undefined ? {} : { joining: this.joining }),
      ...(this.secretsKeyId === undefined ? {} : { secretsKeyId: this.secretsKeyId }),
      ...(this.keepsWitnessLogs === undefined ? {} : { keepsWitnessLogs: this.keepsWitnessLogs }),
      ...this.described,
      nodes: this.nodes,
      storageGroups: { ...this.others, [GROUP]: this.group },
      clusteredMailboxServers: { mbx01: this.server, ...this.otherServers },
    };
  }

  async changeRegister(change: (document: RegisterDocument) => RegisterDocument | undefined): Promise<boolean> {
    await this.register();
    // Changes are applied one at a time, as in the real register.
    const changed = change(this.document());
    if (changed === undefined) return false;
    const {
      storageGroups,
      clusteredMailboxServers,
      formatLevel,
      evicted = [],
      places,
      keys,
      transport,
      imap,
      clusterAddresses,
      takeoverMs,
      failoverTests,
      joining,
      administrators = {},
    } = parseRegisterDocument(changed);
    this.administrators = administrators;
    this.formatLevel = formatLevel;
    this.secretsKeyId = changed.secretsKeyId;
    this.evicted = evicted;
    this.places = places;
    this.keys = keys;
    this.transport = transport;
    this.imap = imap;
    this.clusterAddresses = clusterAddresses;
    this.takeoverMs = takeoverMs;
    this.keepsWitnessLogs = changed.keepsWitnessLogs;
    this.failoverTests = failoverTests;
    this.joining = joining;
    const described =
      /^(acc(epted|ount).*|alerts|networks|internet|pop|manageSieve|selfService|archive|maintenance|organisation|upgrade|domain[A-Z].*)$/;
    this.described = Object.fromEntries(Object.entries(changed).filter(([key, value]) => value && described.test(key)));
    const { [GROUP]: group, ...others } = storageGroups;
    this.group = present(group, 'The storage group stays');
    this.others = others;
    const { mbx01: server, ...otherServers } = clusteredMailboxServers;
    this.server = present(server, 'The server stays');
    this.otherServers = otherServers;
    return true;
  }

  async changeAcceptors(places: readonly AcceptorPlace[]): Promise<void> {
    this.acceptorPlaces = places;
  }

  async restoreEtcd(kept: RegisterDocument | undefined): Promise<void> {
    this.restoredToEtcd = kept;
  }

  async admitAcceptor(name: string): Promise<void> {
    this.admitted.push(name);
  }

  /** The body of the last request to an active copy. */
  lastCopyRequest(): unknown {
    return this.asked.findLast(({ to }) => to === GROUP || Object.hasOwn(this.others, to))?.body;
  }

  changeView(host: string, change: Partial<CopyView>): void {
    this.views[host] = { ...(this.views[host] ?? passiveView), ...change };
  }

  async register(): Promise<RegisterDocument> {
    if (this.hasQuorum) return this.document();
    throw new Problem('NoQuorum', 'Cannot read the cluster register: no majority answers', { temporary: true });
  }

  async untilRegister(isSo: (document: RegisterDocument) => boolean): Promise<boolean> {
    return isSo(await this.register());
  }

  async untilFacts(isSo: (facts: ClusterFacts) => boolean): Promise<boolean> {
    for (const happen of this.meanwhile ?? []) {
      happen();
      if (isSo(await gatherFacts(this))) return true;
    }
    return this.meanwhile === undefined;
  }

  async copyReports(): Promise<readonly CopyReport[]> {
    return this.group.copies.map((host) => {
      const view = this.silentHosts.has(host) ? null : (this.views[host] ?? null);
      const logs = view === null ? null : logMarks(host === ACTIVE ? 8 : 7);
      const turns = view === null ? null : { longestMs: 12, most999Ms: 4 };
      const report = { storageGroup: GROUP, host, view, logs, turns };
      if (view === null || this.exposedChanges === null) return report;
      const exposedChanges = host === this.group.active ? this.exposedChanges : null;
      const backups = { latestFullMs: null, latestIncrementalMs: null };
      return { ...report, upkeep: { backups, contentIndex: null, exposedChanges, commitTimes: this.commitTimes } };
    });
  }

  get configuration(): ClusterConfiguration {
    const hosts = this.networks.hosts.map(({ name, isNode }) => ({
      name,
      roles: rolesOf(isNode),
      address: addressOn(this.networks.networks[0] ?? fakeNetwork('', 'mixed', 1, {}), name) ?? '',
      clusterPort: 3343,
      copyPorts: isNode ? { [GROUP]: 3344 } : {},
    }));
    return { hosts, storageGroups: [GROUP], witness: this.witness };
  }

  async untilHostAnswers(host: string): Promise<boolean> {
    return !this.silentHosts.has(host);
  }

  async keyShownBy(host: string): Promise<string | undefined> {
    return this.silentHosts.has(host) ? undefined : `key of ${host}`;
  }

  async hostReports() {
    return this.networks.hosts.map(({ name: host, isNode }) => {
      const reachable = !this.silentHosts.has(host);
      const clockAheadMs = this.clocksAheadMs[host] ?? 0;
      const level = this.oldHosts.has(host) ? PREVIOUS_LEVEL : HIGHEST_LEVEL;
      const highestLevel = reachable ? level : undefined;
      return { host, roles: rolesOf(isNode), reachable, links: this.#linksOf(host), clockAheadMs, highestLevel };
    });
  }

  async probe(hosts: readonly string[], storageGroups: readonly string[]): Promise<readonly HostProbe[]> {
    const { fault, unreadMs, disk } = this.probed;
    const isTried = storageGroups.includes(GROUP);
    return hosts.map((host) => ({
      host,
      doors: (host === this.hostName ? (['hub', 'access'] as const) : []).map((role) => {
        return { role, storageGroup: GROUP, fault: isTried ? fault : null, unreadMs };
      }),
      disks: isTried && disk !== null && host === this.group.active ? [{ storageGroup: GROUP, fault: disk }] : [],
    }));
  }

  async hostConditions(only?: readonly string[]): Promise<readonly HostCondition[]> {
    return this.networks.hosts
      .filter(({ name }) => !this.silentHosts.has(name) && (only?.includes(name) ?? true))
      .map(({ name: host, isNode }) => ({
        host,
        wallMs: NOW_MS,
        freeBytes: 100 * GIB,
        freeMemoryBytes: 4 * GIB,
        configFaults: [],
        turns: { longestMs: 9, most999Ms: 3 },
        isLogHung: false,
        certificates: [certificate('hosts', host), ...(isNode ? [] : [certificate('clients', host)])],
        doors: isNode ? [] : (['hub', 'access'] as const).map((role) => ({ role, faults: [], lost: [] })),
        ...(!isNode && {
          keeper: { logs: Number(this.group.witnessLog !== undefined), usedBytes: 0, roomBytes: 10 * GIB },
        }),
        ...this.conditions[host],
      }));
  }

  #linksOf(host: string): readonly LinkStatus[] {
    if (host !== ACTIVE && host !== PASSIVE) return [];
    const peer = host === ACTIVE ? PASSIVE : ACTIVE;
    return Object.entries(this.linkStates).map(([network, state]) => ({ network, peer, state, isLate: false }));
  }

  async acceptorReports(): Promise<readonly AcceptorReport[]> {
    return this.acceptorPlaces.map((place) => ({
      name: place.name,
      kind: place.kind,
      path: pathOf(place) ?? null,
      ...(place.kind === 'etcd' && { etcd: place.etcd }),
      failure: this.acceptorFailures.get(place.name) ?? null,
    }));
  }

  /** Every user has a password unless the test says otherwise. A cluster without mailboxes has a postmaster. */
  #credentialOf(address: string): object {
    const isThere = this.mailboxes.length === 0 || this.mailboxes.some((mailbox) => mailbox.address === address);
    const access = { guid: '1'.repeat(32), isShared: false, appPasswords: [], isOpen: false, generation: 0 };
    const phc = this.withoutPassword.has(address) ? null : '$hash';
    return { found: isThere ? { mailboxId: 1, address, phc, access } : null };
  }

  askActiveCopy<Q, A>(storageGroup: string, method: Method<Q, A>, request: Q): Promise<A> {
    return asOnTheWire(method, request, async (body) => {
      const { name } = method;
      if (this.hasStores || !/^(named-mailboxes|mailbox-page)$/.test(name))
        return this.answerCopy(storageGroup, name, body);
      // A test supplies all mailboxes. They fit on one page, and the caller picks those that it has named.
      const mailboxes = (await this.answerCopy(storageGroup, 'list-mailboxes', {})) as readonly unknown[];
      return name === 'mailbox-page' ? { mailboxes, next: null, total: mailboxes.length } : mailboxes;
    });
  }

  askHost<Q, A>(host: string, method: Method<Q, A>, request: Q, onProgress?: (line: string) => void): Promise<A> {
    return asOnTheWire(method, request, async (body) => {
      const response = await this.answerHost(host, method.name, body, onProgress);
      return completed(method.name, response);
    });
  }

  async answerCopy(storageGroup: string, method: string, body: object): Promise<unknown> {
    if (method === claimMethods.claim.name) return this.copyAnswers[method] ?? [];
    if (method === claimMethods.release.name) return {};
    if (method === changeMailbox.name) {
      // A test sees each part of a change as a request of its own.
      for (const part of requestsOf((body as RequestOf<typeof changeMailbox>).parts))
        await this.answerCopy(storageGroup, part.method.name, part.question as object);
      return {};
    }
    this.asked.push({ to: storageGroup, method, body });
    if (method === 'list-mailboxes') return this.mailboxes;
    if (method === 'credential') return this.#credentialOf((body as { address: string }).address);
    if (method !== 'create-mailbox') return this.copyAnswers[method] ?? emptyAnswers[method] ?? {};
    const { address, displayName, credential } = body as { address: string; displayName: string; credential: string };
    if (this.mailboxes.some((mailbox) => mailbox.address === address)) {
      throw new Problem('MailboxExists', `Cannot make mailbox ${address}: it exists`);
    }
    this.credentials.push(credential);
    const guid = String(this.mailboxes.length + 1).padStart(32, '0');
    const mailbox = { guid, address, displayName, createdMs: Date.UTC(2026, 10, 22) };
    this.mailboxes.push(mailbox);
    return mailbox;
  }

  async answerHost(
    host: string,
    method: string,
    body: object,
    onProgress: (line: string) => void = () => undefined,
  ): Promise<unknown> {
    if (this.silentHosts.has(host)) throw new Problem('Unreachable', `Cannot reach ${host}`, { temporary: true });
    const asked = { to: host, method, body };
    this.asked.push(asked);
    this.onAskHost(asked, onProgress);
    return this.answers[method] ?? filesAnswers[method] ?? {};
  }

  readonly internet = new FakeInternet();

  authorityFiles: { readonly certificate: string; readonly key: string | undefined } = {
    certificate: '',
    key: undefined,
  };

  authority() {
    return this.authorityFiles;
  }

  readonly storageTrials: AdminContext['storageTrials'] = new Map();

  reportProgress(line: string): void {
    this.progress.push(line);
    this.onProgress(line);
  }

  loginCredential(password: string | { readonly text: string }): Promise<string> {
    if (typeof password === 'object') return Promise.resolve(`$imported$${'A'.repeat(22)}$${password.text}`);
    return this.hashPassword(password);
  }

  readonly sealAlertSetting = (text: string): string => this.sealSetting(text);

  sealSetting(text: string): string {
    return `sealed:${text.length}`;
  }

  async hashPassword(password: string): Promise<string> {
    return `$hash$${password}`;
  }

  async isPassword(password: string, { phc }: { phc: string }): Promise<boolean> {
    return phc === (await this.hashPassword(password));
  }
}
