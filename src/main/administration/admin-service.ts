/**
 * What a host's service answers to administrators and to the services of other hosts. It implements the port that the
 * commands work through (admin/context.ts): facts are gathered from the register and from every host, orders go to the
 * host that can carry them out.
 */

import { loginCredential } from '../../access/login-credential.ts';
import { hashPassword } from '../../access/password-hash.ts';
import type { DomainChange } from '../../admin/accepted-domains.ts';
import type { AddressQuestion } from '../../admin/address-checks.ts';
import { gatherFacts } from '../../admin/cluster-facts.ts';
import type { AdminContext, CopyMethod, CopyReport, HostMethod } from '../../admin/context.ts';
import { adminLimits } from '../../admin/limits.ts';
import { ClusterWatch } from '../../admin/picture/cluster-watch.ts';
import { execute } from '../../admin/registry.ts';
import type { StorageGroupList } from '../../admin/storage-group-list.ts';
import { withWarnings } from '../../admin/warnings.ts';
import { lookUntil } from '../../base/look-until.ts';
import type { Network } from '../../base/network.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { Rpc, type RpcHandler } from '../../base/rpc.ts';
import { hostOf, isOn } from '../../cluster/copy-name.ts';
import type { NetworkChange } from '../../cluster/networks/network-changes.ts';
import { recordMove, resumeCopy, suspendCopy } from '../../cluster/register/configuration-changes.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { AcceptorSet } from '../../cluster/votes/acceptor-set.ts';
import { commandHosts } from '../../directory/copy-callers.ts';
import { copyEndpoint, copyMethods, encodeHello, MAIL_SERVICE } from '../../directory/copy-protocol.ts';
import { addressFault } from '../../host/address-fitness.ts';
import { hostEntry, networkHosts, networksOf } from '../../host/config.ts';
import { machineRandom } from '../../host/machine.ts';
import { textLookup } from '../../host/text-records.ts';
import type { RemoteCopy } from '../copy/copy-ipc.ts';
import { type CopyPlaceOrder, prepareCopyPlace } from '../copy/copy-place.ts';
import { type StorageLockOrder, StorageLocks } from '../copy/storage-lock.ts';
import type { CopyMoves } from '../host/copy-moves.ts';
import type { HostHandlers } from '../host/host-callers.ts';
import type { HostConditions } from '../host/host-conditions.ts';
import { STEP_PROGRESS_NOTICE } from '../host/host-links.ts';
import type { AddHostOrder, HostList, RemoveHostOrder } from '../host/host-list.ts';
import { learnDescription, learnHosts, learnMailScope } from '../host/host-list-watch.ts';
import { evicted, onlyVotes } from '../host/host-problems.ts';
import { reportVotes } from '../host/vote-reports.ts';
import { clusterAuthority } from '../join/cluster-authority.ts';
import { askDirectory, type DirectoryQuestion } from '../ldap/directory-question.ts';
import { PROGRESS_NOTICE } from './admin-client.ts';
import { askRegister, changeRegister, keepSecurityKey, type RestoreQuestion, restoreCopy } from './admin-orders.ts';
import type { BackupNotice } from './backup-orders.ts';
import { ClusterReports, type ClusterReportsOptions, REPORT_TIMEOUT_MS } from './cluster-reports.ts';
import { type ExportMessageOrder, exportMessage } from './export-message-order.ts';
import type { MailboxImports } from './import-orders.ts';
import { callerIn, loggedParts } from './logged-command.ts';
import type { MailboxMoves } from './mailbox-moves.ts';
import { OwnPasswords } from './own-passwords.ts';
import type { MailboxRestores } from './restore-orders.ts';
import { copySendingSettings, type SendingSettingsOrder } from './sending-settings-order.ts';
import { type CopyQuestion, isStepMethod, type StepMethod, type StepOrders, stepOrders } from './step-orders.ts';

const REGISTER_TIMEOUT_MS = 3_000;
const COPY_TIMEOUT_MS = 10_000;
/** A move drains the log to the target, which may have to catch up. */
const MOVE_TIMEOUT_MS = 60_000;
const LONG_METHODS: ReadonlySet<HostMethod> = new Set([
  'hand-off',
  'compare-copy',
  'copy-sending-settings',
  'export-message',
]);
const HOST_START_LIMIT_MS = 30_000;
const REGISTER_WAIT = { limitMs: 90_000, pauseMs: 200 };
const MOVED_WAIT = { limitMs: 15_000, pauseMs: 25 };
const OBEYED_WAIT = { limitMs: adminLimits.obeyedWithinMs, pauseMs: 100 };

type LongQuestion = 'admin' | StepMethod;
type Notify = (notice: string, line: string) => void;

export interface AdminServiceOptions extends ClusterReportsOptions {
  readonly dataFolder: string;
  readonly register: AcceptorSet;
  readonly network: Network;
  readonly mailboxRestores: MailboxRestores;
  readonly mailboxImports: MailboxImports;
  readonly mailboxMoves: MailboxMoves;
  readonly copyMoves: CopyMoves;
  readonly conditions: HostConditions;
  readonly hostList: HostList;
  /** The register, after a command has changed it: what this host notes of it need not wait for its next look. */
  readonly onChanged: (document: RegisterDocument) => void;
}

export class AdminService {
  readonly #options: AdminServiceOptions;
  readonly #watch: ClusterWatch;
  readonly #steps: StepOrders;
  readonly #passwords: OwnPasswords;
  readonly #storageLocks: StorageLocks;
  readonly #storageTrials: AdminContext['storageTrials'] = new Map();
  readonly #reports: ClusterReports;

  constructor(options: AdminServiceOptions) {
    this.#options = options;
    this.#reports = new ClusterReports(options);
    this.#storageLocks = new StorageLocks(options.clock);
    this.#passwords = new OwnPasswords({ ...options, random: machineRandom });
    this.#watch = new ClusterWatch({ ...options, context: () => this.#watchingContext() });
    this.#steps = stepOrders({
      ...options,
      readRegister: () => this.#readRegister(),
      resume: (storageGroup, copy) => this.#setSuspended(storageGroup, copy, null),
    });
  }

  reportInternalError(method: string, error: unknown): void {
    this.#options.logger.error(
      { method, reason: error instanceof Error ? error.stack : String(error) },
      'a request failed',
    );
  }

  /** For the services of other hosts; who may ask what stands in host-callers.ts. */
  handlers(): Omit<HostHandlers, LongQuestion> {
    const { cluster, hostList } = this.#options;
    return {
      picture: answering(() => this.#watch.picture()),
      ping: answering(async () => ({
        links: this.#options.networks.status(),
        wallMs: this.#options.clock.wallMs(),
        storageGroups: this.#options.config.clusteredMailboxServer.storageGroups,
      })),
      'keep-security-key': answering((given: Parameters<typeof keepSecurityKey>[0]) =>
        keepSecurityKey(given, (change) => this.#changeRegister(change)),
      ),
      nudge: answering(async () => {
        cluster.nudge();
        return {};
      }),
      'copy-report': answering(async () => this.#reports.local()),
      probe: answering((storageGroups: readonly string[]) => this.#reports.localProbe(storageGroups)),
      'release-copy': answering(({ storageGroup, copy }: CopyQuestion) => cluster.release(storageGroup, copy)),
      'host-condition': answering(() => this.#options.conditions.own()),
      'suspend-copy': answering((args: SuspendRequest) =>
        this.#setSuspended(args.storageGroup, args.host, args.comment),
      ),
      'resume-copy': answering((args: SuspendRequest) => this.#setSuspended(args.storageGroup, args.host, null)),
      'copy-suspended': answering(async (args: CopyQuestion & { comment: string | null }) => {
        await this.#copyIn(args).setSuspended(args.comment);
        return {};
      }),
      'compare-copy': answering((args: CopyQuestion) => this.#copyIn(args).compare()),
      'log-files': answering((args: CopyQuestion) => this.#copyIn(args).logFiles()),
      'quarantined-changes': answering((args: CopyQuestion) => this.#copyIn(args).quarantinedChanges()),
      'return-quarantined': answering((args: CopyQuestion) => this.#copyIn(args).returnQuarantined()),
      'prepare-copy': answering((order: CopyPlaceOrder) =>
        prepareCopyPlace(this.#options.config, this.#options.dataFolder, order),
      ),
      'lock-storage': answering(async (order: StorageLockOrder) => this.#storageLocks.run(order)),
      'restore-copy': answering((args: RestoreQuestion) => restoreCopy(this.#options, args)),
      'kill-copy': answering(async (args: CopyQuestion) => this.#options.copies.kill(args.storageGroup)),
      'backup-taken': answering((notice: BackupNotice) => this.#copyIn(notice).noteBackup(notice.taken)),
      'rebuild-content-index': answering((args: CopyQuestion) => this.#copyIn(args).rebuildContentIndex()),
      'hand-off': answering((args: HandOffRequest) => this.#handOff(args)),
      'add-host': answering(async (args: AddHostOrder) => hostList.add(args)),
      'check-addresses': answering(async (question: AddressQuestion) => ({
        fault: (await addressFault({ ...question, host: this.#options.config.host })) ?? null,
      })),
      'change-networks': answering((args: NetworkChange) => hostList.changeNetworks(args)),
      'change-storage-groups': answering(async (list: StorageGroupList) => hostList.changeStorageGroups(list)),
      'change-accepted-domains': answering(async (change: DomainChange) => hostList.changeDomains(change)),
      'learn-description': answering(() => learnDescription(this.#options)),
      'learn-hosts': answering(() => learnHosts(this.#options)),
      'mail-scope': answering(() => learnMailScope(this.#options)),
      'copy-sending-settings': answering((order: SendingSettingsOrder) => copySendingSettings(this.#options, order)),
      'export-message': answering((order: ExportMessageOrder) => exportMessage(this.#options, order)),
      'ask-directory': answering((question: DirectoryQuestion) => askDirectory(question, this.#options.clock)),
      'remove-host': answering(async (args: RemoveHostOrder) => hostList.remove(args)),
    };
  }

  /** Those that tell how far they are, on the channel that they were asked on. */
  longHandlers(notify: Notify): HostHandlers<LongQuestion> {
    const answeringSteps = (method: StepMethod): RpcHandler =>
      answering((order: object) => this.#steps[method](order, (line) => notify(STEP_PROGRESS_NOTICE, line)));
    return {
      admin: (body, remoteHost) => this.#admin(body, remoteHost, notify),
      'update-copy': answeringSteps('update-copy'),
      'back-up-copy': answeringSteps('back-up-copy'),
      'optimize-copy': answeringSteps('optimize-copy'),
      'restore-mailbox': answeringSteps('restore-mailbox'),
      'import-mailbox': answeringSteps('import-mailbox'),
      'export-mailbox': answeringSteps('export-mailbox'),
      'move-mailbox': answeringSteps('move-mailbox'),
      'run-drill': answeringSteps('run-drill'),
      'move-copy': answeringSteps('move-copy'),
    };
  }

  async #admin(body: Buffer, remoteHost: string, notify: Notify): Promise<Buffer> {
    const { config } = this.#options;
    if (!hostEntry(config, config.host).roles.some((role) => commandHosts.includes(role))) throw onlyVotes(config.host);
    const { request, caller } = callerIn(JSON.parse(body.toString('utf8')));
    const by = caller.name === null ? {} : { administrator: caller.name };
    this.#options.logger.info({ from: remoteHost, ...by, ...loggedParts(request) }, 'command');
    const answer = await withWarnings(
      (line) => notify(PROGRESS_NOTICE, line),
      (report) => execute({ ...this.context(report), caller }, request, caller.permission),
    );
    return Buffer.from(JSON.stringify(answer));
  }

  context(reportProgress: (line: string) => void): AdminContext {
    const { config, links, clock } = this.#options;
    return {
      caller: { name: null },
      hostName: config.host,
      acceptedDomains: config.acceptedDomains,
      networks: { networks: networksOf(config), hosts: networkHosts(config) },
      configuration: {
        hosts: config.hosts,
        storageGroups: config.clusteredMailboxServer.storageGroups,
        witness: config.witness,
      },
      register: () => this.#readRegister(),
      untilRegister: (isSo) => this.#untilRegister(isSo),
      untilFacts: (isSo) => lookUntil(clock, OBEYED_WAIT, async () => isSo(await gatherFacts(this.#watchingContext()))),
      copyReports: async () => this.#reports.ofCopies(await this.#readRegister()),
      hostReports: () => this.#reports.ofHosts(),
      probe: (hosts, storageGroups) => this.#reports.probe(hosts, storageGroups),
      hostConditions: () => this.#options.conditions.all(),
      changeRegister: (change) => this.#changeRegister(change),
      acceptorReports: () => reportVotes(this.#options.register, this.#options.clock),
      admitAcceptor: (name) => this.#options.register.admit(name),
      changeAcceptors: (places) => this.#options.register.changePlaces(places),
      askActiveCopy: (storageGroup, method, body) => this.#askActiveCopy(storageGroup, method, body),
      askHost: (host, method, body, onProgress) => this.#askHost(host, method, body, onProgress ?? (() => undefined)),
      untilHostAnswers: async (host) => host === config.host || (await links.untilAnswers(host, HOST_START_LIMIT_MS)),
      keyShownBy: (host) => links.untilShowsKey(host, HOST_START_LIMIT_MS),
      authority: () => clusterAuthority(this.#options.dataFolder),
      storageTrials: this.#storageTrials,
      reportProgress,
      textRecords: textLookup(),
      loginCredential: async (password) => {
        const { imap } = await this.#watchingContext().register();
        return loginCredential(password, imap?.offersScram === true, machineRandom);
      },
      hashPassword: (password) => hashPassword(password, machineRandom),
      isPassword: (password, of) => this.#passwords.isRight(password, of),
    };
  }

  #changeRegister(change: (document: RegisterDocument) => RegisterDocument | undefined): Promise<boolean> {
    return changeRegister(this.#options.register, change, this.#options.onChanged);
  }

  /** Whoever only watches must not duel with the renewals of a lease. */
  #watchingContext(): AdminContext {
    const register = async (): Promise<RegisterDocument> => {
      const peeked = await this.#options.register.peek({ timeoutMs: REPORT_TIMEOUT_MS });
      return peeked?.document ?? this.#readRegister();
    };
    const copyReports = async (): Promise<readonly CopyReport[]> => this.#reports.ofCopies(await register());
    return { ...this.context(() => undefined), register, copyReports };
  }

  // ── facts ────────────────────────────────────────────────────────────────────────────────────────────────────────

  async #readRegister(): Promise<RegisterDocument> {
    const outcome = await askRegister(this.#options.register, () => undefined);
    if (outcome.kind === 'unchanged' && outcome.document !== undefined) return outcome.document;
    if (this.#options.cluster.status().isEvicted) throw evicted(this.#options.config.host);
    const said = 'reason' in outcome && outcome.reason !== '' ? ` (${outcome.reason})` : '';
    throw new Problem(
      'NoQuorum',
      `Cannot read the cluster register: no majority of its acceptors answers. Start the hosts that are down, or bring the witness back.${said}`,
      { temporary: true },
    );
  }

  #untilRegister(isSo: (document: RegisterDocument) => boolean): Promise<boolean> {
    const { register, clock } = this.#options;
    return lookUntil(clock, REGISTER_WAIT, async () => {
      const peeked = await register.peek({ timeoutMs: REPORT_TIMEOUT_MS });
      return peeked !== undefined && isSo(peeked.document);
    });
  }

  // ── orders ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** `copy`: the host, or a further copy on it that the question is about. */
  async #askHost(
    copy: string,
    method: HostMethod,
    question: object,
    onProgress: (line: string) => void,
  ): Promise<unknown> {
    const { config, links } = this.#options;
    const host = hostOf(copy);
    const body = copy === host ? question : { ...question, copy };
    if (isStepMethod(method)) {
      if (host !== config.host) return links.askLong(host, method, body, 24 * 60 * 60_000, onProgress);
      return this.#steps[method](body, onProgress);
    }
    if (host !== config.host)
      return links.ask(host, method, body, LONG_METHODS.has(method) ? MOVE_TIMEOUT_MS : COPY_TIMEOUT_MS);
    const handlers: Readonly<Partial<Record<HostMethod, RpcHandler>>> = this.handlers();
    const answer = await handlers[method]?.(Buffer.from(JSON.stringify(body)), host);
    return answer === undefined ? null : JSON.parse(Buffer.from(answer).toString('utf8'));
  }

  async #askActiveCopy(storageGroup: string, method: CopyMethod, body: object): Promise<unknown> {
    const { network, clock } = this.#options;
    const { active = null, mounted = true } = member((await this.#readRegister()).storageGroups, storageGroup) ?? {};
    if (!mounted) throw new Problem('NotActive', `Cannot ask ${storageGroup}: it is dismounted. See Mount-Database.`);
    if (active === null)
      throw new Problem('NotActive', `Cannot ask ${storageGroup}: no copy of it is active. Try again in a moment.`, {
        temporary: true,
      });
    const channel = await network.connect(copyEndpoint(active, storageGroup), REPORT_TIMEOUT_MS);
    const rpc = new Rpc(channel, { clock, peer: `the copy of ${storageGroup} on ${active}` });
    channel.send(encodeHello({ service: MAIL_SERVICE }));
    try {
      const name = method === 'mailboxes' ? copyMethods.listMailboxes : method;
      return JSON.parse((await rpc.ask(name, Buffer.from(JSON.stringify(body)), COPY_TIMEOUT_MS)).toString('utf8'));
    } finally {
      channel.close('done');
    }
  }

  async #setSuspended(storageGroup: string, copy: string, comment: string | null): Promise<unknown> {
    const { register, config, copies, links, logger } = this.#options;
    const outcome = await register.change(
      (document) =>
        document &&
        (comment === null
          ? resumeCopy(document, storageGroup, copy)
          : suspendCopy(document, storageGroup, copy, comment)),
      { timeoutMs: REGISTER_TIMEOUT_MS },
    );
    if (outcome.kind === 'unavailable' || outcome.kind === 'unknown') {
      throw new Problem('NoQuorum', `Cannot change the copy on ${copy}: ${outcome.reason}. Try again.`, {
        temporary: true,
      });
    }
    try {
      const question = { storageGroup, copy, comment };
      if (isOn(copy, config.host)) await copies.remote(storageGroup, copy).setSuspended(comment);
      else await links.ask(hostOf(copy), 'copy-suspended', question, COPY_TIMEOUT_MS);
    } catch (error) {
      if (!isProblem(error)) throw error;
      // It reads the register when it starts; the order stands.
      logger.warn(
        { copy, storageGroup, reason: error.message },
        'a copy learns later that it was suspended or resumed',
      );
    }
    return {};
  }

  async #handOff(request: HandOffRequest): Promise<unknown> {
    const { cluster, config, links, register, clock, logger } = this.#options;
    const startedMs = clock.monotonicMs();
    const document = await this.#readRegister();
    const server = member(document.clusteredMailboxServers, request.clusteredMailboxServer);
    const groups = (server?.storageGroups ?? []).filter((name) =>
      isOn(member(document.storageGroups, name)?.active, config.host),
    );
    for (const storageGroup of groups) {
      const answer = await cluster.handOff(storageGroup, request.target);
      if (answer.kind !== 'moved') {
        throw new Problem(
          'MoveFailed',
          `Cannot move ${storageGroup} to ${request.target}: ${answer.reason}. Get-ClusteredMailboxServerStatus says where it is now.`,
          { temporary: true },
        );
      }
      if (isOn(request.target, config.host)) cluster.nudge();
      else await links.ask(hostOf(request.target), 'nudge', {}, REPORT_TIMEOUT_MS);
      await this.#untilActive(storageGroup, request.target);
    }
    const move = { from: config.host, to: request.target, comment: request.comment, atMs: Math.floor(clock.wallMs()) };
    await register.change((current) => current && recordMove(current, request.clusteredMailboxServer, move), {
      timeoutMs: REGISTER_TIMEOUT_MS,
    });
    logger.info(
      { ...move, elapsedMs: Math.round(clock.monotonicMs() - startedMs), event: 100 },
      'a clustered mailbox server was moved',
    );
    return {};
  }

  async #untilActive(storageGroup: string, copy: string): Promise<void> {
    const isActive = async (): Promise<boolean> => {
      const reports = await this.#reports.ofCopiesOn(hostOf(copy));
      return reports.find((each) => each.storageGroup === storageGroup && each.host === copy)?.view?.state === 'active';
    };
    if (await lookUntil(this.#options.clock, MOVED_WAIT, isActive)) return;
    throw new Problem(
      'MoveUnfinished',
      `Cannot say that ${storageGroup} serves on ${copy} yet: it was moved, but is not active after ${MOVED_WAIT.limitMs} ms. See Get-StorageGroupCopyStatus.`,
    );
  }

  #copyIn({ storageGroup, copy }: CopyQuestion): RemoteCopy {
    return this.#options.copies.remote(storageGroup, copy);
  }
}

interface SuspendRequest {
  readonly storageGroup: string;
  readonly host: string;
  readonly comment: string;
}

interface HandOffRequest {
  readonly clusteredMailboxServer: string;
  readonly target: string;
  readonly comment: string;
}

function answering<A>(carryOut: (args: A) => Promise<unknown>): RpcHandler {
  return async (body) => Buffer.from(JSON.stringify((await carryOut(JSON.parse(body.toString('utf8')) as A)) ?? null));
}
