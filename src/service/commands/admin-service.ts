/**
 * What a host's service answers to administrators and to the services of other hosts. It implements the port that the
 * commands work through (admin/context.ts): facts are gathered from the register and from every host, orders go to the
 * host that can carry them out.
 */

import { testAlertMethod } from '../../admin/alerts/alert-methods.ts';
import { gatherFacts } from '../../admin/cluster-facts.ts';
import type { Command } from '../../admin/command.ts';
import type { AdminContext, CopyReport, HostCondition } from '../../admin/context.ts';
import {
  descriptionMethods,
  hostMethods,
  LONG_ORDER_MS,
  storageMethods,
  transferMethods,
} from '../../admin/host-methods.ts';
import { domainsWithIds } from '../../admin/hosting/domain-owners.ts';
import { adminLimits } from '../../admin/limits.ts';
import { ClusterWatch } from '../../admin/monitoring/cluster-watch.ts';
import { openSessionsMethod } from '../../admin/recipients/access/session-methods.ts';
import { lastLoginsMethod, recentLoginsMethod } from '../../admin/recipients/login-methods.ts';
import { pinningRecipients } from '../../admin/recipients/pinned-recipients.ts';
import { type AdminResponse, execute, isAllowed } from '../../admin/registry.ts';
import { withWarnings } from '../../admin/warnings.ts';
import { present } from '../../base/assert.ts';
import { pollUntil } from '../../base/async/poll.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import type { Gate } from '../../base/wire/callers.ts';
import type { Method } from '../../base/wire/method.ts';
import { handler, handlersOf, type MethodHandler, type RequestOf } from '../../base/wire/method.ts';
import type { Network } from '../../base/wire/network.ts';
import type { RpcHandler } from '../../base/wire/rpc.ts';
import { hostOf, isOn } from '../../cluster/copy-name.ts';
import { askRegister, changeRegister } from '../../cluster/register/change-register.ts';
import { resumeCopy, suspendCopy } from '../../cluster/register/configuration-changes.ts';
import { isInMaintenance } from '../../cluster/register/node-maintenance.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { howToRegainQuorum } from '../../cluster/votes/acceptor-places.ts';
import { cachedAmong } from '../../directory/cached-directory.ts';
import { loginCredential } from '../../directory/login/login-credential.ts';
import { hashPassword } from '../../directory/login/password-hash.ts';
import { askDirectory } from '../../integrations/ldap/directory-query.ts';
import { accessOf } from '../../platform/archive/archive-access.ts';
import { openForSending } from '../../platform/archive/open-archive.ts';
import { ageFileOf } from '../../platform/config/age-file.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { networkHosts, networksOf } from '../../platform/config/config.ts';
import { sealSetting } from '../../platform/config/sealed-setting.ts';
import { FileDirectoryCache } from '../../platform/disk/directory-cache.ts';
import { machineRandom } from '../../platform/process/machine.ts';
import { progressNoticeOf } from '../../processes/common/host-links.ts';
import type { LocalSettingsWriter } from '../../processes/common/local-settings.ts';
import { StorageLocks } from '../../processes/copy/storage-lock.ts';
import { ArrivalKeeper } from '../../transfer/arrival-keeper.ts';
import type { MailboxMoves } from '../../transfer/mailbox-moves.ts';
import type { ApiCaller } from '../../web/server/sessions.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { type Auditing, audited, auditedCommand, type CommandOrigin, loggedParts } from '../audit/audited-command.ts';
import { DescriptionArchiver } from '../description/description-archiver.ts';
import { describeHostHandler, HostDescriptions } from '../description/host-descriptions.ts';
import { runDrill } from '../failover-test/run-drill.ts';
import { activateCopy, keepSecurityKey } from '../handlers/activate-copy.ts';
import { archiveHandlers } from '../handlers/archive-handlers.ts';
import { backUpCopy } from '../handlers/back-up-copy.ts';
import { copySendingSettings } from '../handlers/copy-sending-settings.ts';
import { exportMessage } from '../handlers/export-message.ts';
import { HandOffs } from '../handlers/hand-offs.ts';
import type { MailboxImports } from '../handlers/mailbox-imports.ts';
import type { MailboxRestores } from '../handlers/mailbox-restores.ts';
import { prepareCopy } from '../handlers/prepare-copy.ts';
import { seedCopy } from '../handlers/storage-handlers.ts';
import type { AddHostRequest, HostList } from '../host-config/host-list.ts';
import { learnDescription, learnHosts, learnMailScope } from '../host-config/host-list-watch.ts';
import { InternetTasks } from '../internet/internet-tasks.ts';
import { machineProbes } from '../internet/machine-probes.ts';
import { clusterAuthority } from '../join/cluster-authority.ts';
import type { HostAddresses } from '../network/host-addresses.ts';
import { OrganisationSync } from '../organisation/organisation-sync.ts';
import { ReferenceMigrator } from '../organisation/reference-migrator.ts';
import { HostPlacement } from '../placement/host-placement.ts';
import { forcedQuorumHandlers } from '../register/forced-quorum.ts';
import { etcdHandlers, type VoteOrderOptions, voteOrders } from '../register/vote-orders.ts';
import { otherCommandHosts, takesCommands } from '../security/host-callers.ts';
import type { CopyMoves } from '../supervision/copy-moves.ts';
import type { HostConditions } from '../supervision/host-conditions.ts';
import { evicted, onlyVotes } from '../supervision/host-problems.ts';
import { trackingHandlers } from '../tracking/host-tracking.ts';
import { askActiveCopy } from './active-copy-question.ts';
import { ClusterReports, type ClusterReportsOptions, REPORT_TIMEOUT_MS } from './cluster-reports.ts';
import { type CommandSource, identifyCaller } from './command-caller.ts';
import { PasswordVerifier } from './password-verifier.ts';

const REGISTER_TIMEOUT_MS = 3_000;
const COPY_TIMEOUT_MS = 10_000;
const HOST_START_LIMIT_MS = 30_000;
const REGISTER_WAIT = { limitMs: 90_000, pauseMs: 200 };
const OBEYED_WAIT = { limitMs: adminLimits.obeyedWithinMs, pauseMs: 100 };

/** Of the other end of a channel, as far as it is known. */
export type ShellFacts = Pick<CommandSource, 'address' | 'user'>;

interface Asked {
  /** The host that asks. */
  readonly caller: string;
  readonly shell?: ShellFacts;
  readonly onProgress: (line: string) => void;
}
type HostResponse = MethodHandler<Asked>;

export interface AdminServiceOptions extends ClusterReportsOptions, VoteOrderOptions {
  readonly dataFolder: string;
  readonly network: Network;
  readonly mailboxRestores: MailboxRestores;
  readonly mailboxImports: MailboxImports;
  readonly mailboxMoves: MailboxMoves;
  readonly copyMoves: CopyMoves;
  readonly conditions: HostConditions;
  readonly hostList: HostList;
  readonly addresses: Pick<HostAddresses, 'handlers'>;
  readonly notes: LocalSettingsWriter;
  /** The register, after a command has changed it: what this host notes of it need not wait for its next look. */
  readonly onChanged: (document: RegisterDocument) => void;
}

export class AdminService {
  readonly organisation: OrganisationSync;
  readonly internet: InternetTasks;
  readonly description: DescriptionArchiver;
  readonly audit: AuditLog;
  readonly arrivals: ArrivalKeeper;
  readonly references: ReferenceMigrator;
  readonly placement: HostPlacement;
  readonly #options: AdminServiceOptions;
  readonly #probes: AdminContext['internet'];
  readonly #watch: ClusterWatch;
  readonly #answers: readonly HostResponse[];
  readonly #passwords: PasswordVerifier;
  readonly #storageTrials: AdminContext['storageTrials'] = new Map();
  readonly #reports: ClusterReports;

  constructor(options: AdminServiceOptions) {
    this.#options = options;
    this.#reports = new ClusterReports(options);
    this.#passwords = new PasswordVerifier({ ...options, random: machineRandom });
    this.#watch = new ClusterWatch({ ...options, context: () => this.#watchingContext() });
    const ask: AdminContext['askActiveCopy'] = async (storageGroup, method, question) =>
      askActiveCopy(options, await this.#watchingContext().register(), { storageGroup, method, question });
    const keeping = { ...options, host: options.config.host, ask };
    this.organisation = new OrganisationSync({
      ...keeping,
      changeRegister: (change) => this.#changeRegister(change),
    });
    this.arrivals = new ArrivalKeeper(keeping);
    this.references = new ReferenceMigrator({ ...keeping, context: () => this.#watchingContext() });
    const { config, dataFolder, links } = options;
    this.#probes = machineProbes(config, options.logger);
    this.internet = new InternetTasks({ ...options, context: (onProgress) => this.#watchingContext(onProgress) });
    const hosts = new HostDescriptions(options);
    this.description = new DescriptionArchiver({
      ...options,
      hosts,
      ageFile: ageFileOf(`${dataFolder}/descriptions`),
      open: (to) => openForSending(accessOf(to, dataFolder)),
    });
    this.audit = new AuditLog({
      ...options,
      folder: hostFiles.audit(dataFolder),
      others: () => otherCommandHosts(config),
      ask: (host, method, question) => links.ask(host, method, question),
    });
    const handOffs = new HandOffs(options, this.#reports);
    this.placement = new HostPlacement({ ...options, context: () => this.#watchingContext() });
    const further = [
      handler(hostMethods.handOff, async (order) => handOffs.server(await this.#readRegister(), order)),
      handler(hostMethods.handOffGroup, (order) => handOffs.storageGroup(order)),
      this.placement.answer,
      ...this.internet.answers,
      ...this.audit.answers,
      ...trackingHandlers(dataFolder),
      describeHostHandler(options),
      ...frontEndAnswers(options.frontEnds),
      ...etcdHandlers(options),
      ...forcedQuorumHandlers(options),
    ];
    this.#answers = [...this.#hostAnswers(), ...this.#storageAnswers(), ...archiveHandlers(options), ...further];
  }

  /** For the condition of this host. */
  get balancing(): Pick<HostCondition, 'isInMaintenance' | 'stuckMoves'> {
    const { cluster, config } = this.#options;
    const { document } = cluster.status();
    return {
      isInMaintenance: document !== undefined && isInMaintenance(document, config.host),
      stuckMoves: this.arrivals.stuck,
    };
  }

  reportInternalError(method: string, error: unknown): void {
    this.#options.logger.error(
      { method, reason: error instanceof Error ? error.stack : String(error) },
      'a request failed',
    );
  }

  /** For one channel. `notify`: a notice on it. */
  handlers(gate: Gate, notify: (notice: string, line: string) => void, shell: ShellFacts): Record<string, RpcHandler> {
    const partsOf =
      ({ method }: HostResponse) =>
      (caller: string): Asked => ({
        caller,
        shell,
        onProgress: (line) => notify(progressNoticeOf(method), line),
      });
    return Object.assign({}, ...this.#answers.map((each) => handlersOf([each], gate, partsOf(each))));
  }

  #hostAnswers(): readonly HostResponse[] {
    const options = this.#options;
    const { cluster, hostList, config, clock } = options;
    return [
      handler(hostMethods.command, (body, { caller: from, shell, onProgress }: Asked) =>
        this.command(body, { from, source: 'Shell', ...shell }, onProgress),
      ),
      handler(hostMethods.picture, () => this.#watch.picture()),
      handler(hostMethods.keepSecurityKey, ({ address = null, ...given }) => {
        const change = { command: 'Add security key', parameters: { Identity: given.name, Title: given.key.title } };
        const auditing = this.#auditing({ caller: given.name, source: 'Console', address });
        return audited(auditing, change, () => keepSecurityKey(given, (decide) => this.#changeRegister(decide)));
      }),
      handler(hostMethods.ping, () => ({
        links: options.networks.status(),
        wallMs: clock.wallMs(),
        storageGroups: config.clusteredMailboxServer.storageGroups,
        highestLevel: HIGHEST_LEVEL,
      })),
      ...options.addresses.handlers(),
      handler(hostMethods.nudge, () => cluster.nudge()),
      handler(hostMethods.copyReports, () => this.#reports.local()),
      handler(hostMethods.condition, () => options.conditions.own()),
      handler(hostMethods.probe, (storageGroups) => this.#reports.localProbe(storageGroups)),
      handler(hostMethods.runDrill, (wish, { onProgress }: Asked) => runDrill(config, wish, onProgress)),
      handler(hostMethods.cachedAddresses, async ({ storageGroup, addresses }) =>
        cachedAmong(
          await new FileDirectoryCache(hostFiles.recipients(options.dataFolder)).load(),
          storageGroup,
          addresses,
        ),
      ),
      handler(hostMethods.settleOrganisation, async () => this.organisation.settle(await this.#readRegister())),
      handler(hostMethods.askDirectory, (request) => askDirectory(request, clock)),

      handler(descriptionMethods.addHost, (order) => hostList.add(order as AddHostRequest)),
      handler(descriptionMethods.removeHost, (order) => hostList.remove(order)),
      handler(descriptionMethods.changeNetworks, (change) => hostList.changeNetworks(change)),
      handler(descriptionMethods.changeStorageGroups, (list) => hostList.changeStorageGroups(list)),
      handler(descriptionMethods.changeDomains, (change) => hostList.changeDomains(change)),
      handler(descriptionMethods.learnDescription, () => learnDescription(options)),
      handler(descriptionMethods.learnHosts, () => learnHosts(options)),
      handler(descriptionMethods.learnSettings, async () => {
        options.onChanged(await this.#watchingContext().register());
        await Promise.all([options.notes.written, this.internet.filesWritten()]);
        await Promise.all([options.frontEnds.rereadSettings(), options.copies.rereadSettings()]);
        options.conditions.forget();
      }),
      handler(descriptionMethods.mailScope, () => learnMailScope(options)),

      handler(transferMethods.restoreMailbox, (order, { onProgress }: Asked) =>
        options.mailboxRestores.run(order, onProgress),
      ),
      handler(transferMethods.importMailbox, (order, { onProgress }: Asked) =>
        options.mailboxImports.run(order, onProgress),
      ),
      handler(transferMethods.exportMailbox, (order, { onProgress }: Asked) =>
        options.mailboxImports.export(order, onProgress),
      ),
      handler(transferMethods.moveMailbox, (order, { onProgress }: Asked) =>
        options.mailboxMoves.run(order, onProgress),
      ),
      handler(transferMethods.exportMessage, (order) => exportMessage(options, order)),
      handler(transferMethods.copySendingSettings, (order) => copySendingSettings(options, order)),
    ];
  }

  #storageAnswers(): readonly HostResponse[] {
    const options = this.#options;
    const { cluster, copies } = options;
    const storageLocks = new StorageLocks(options.clock);
    const copyIn = ({ storageGroup, copy }: RequestOf<typeof storageMethods.logFiles>) =>
      copies.remote(storageGroup, copy);
    const resume = (storageGroup: string, copy: string) => this.#setSuspended(storageGroup, copy, null);
    const parts = { ...options, resume, readRegister: () => this.#readRegister() };
    return [
      handler(
        storageMethods.release,
        async ({ storageGroup, copy }) => void (await cluster.release(storageGroup, copy)),
      ),
      handler(storageMethods.kill, ({ storageGroup }) => copies.kill(storageGroup)),
      handler(storageMethods.suspend, ({ storageGroup, host, comment }) =>
        this.#setSuspended(storageGroup, host, comment),
      ),
      handler(storageMethods.resume, ({ storageGroup, host }) => resume(storageGroup, host)),
      handler(storageMethods.suspended, (notice) => copyIn(notice).setSuspended(notice.comment)),
      handler(storageMethods.activate, (order) => activateCopy(options, order)),
      handler(storageMethods.seed, (order, { onProgress }: Asked) => seedCopy(parts, order, onProgress)),
      handler(storageMethods.prepare, (order) => prepareCopy(parts, order)),
      handler(storageMethods.moveFiles, (order, { onProgress }: Asked) => options.copyMoves.run(order, onProgress)),
      handler(storageMethods.lockStorage, (order) => storageLocks.run(order)),
      handler(storageMethods.backUp, (order, { onProgress }: Asked) => backUpCopy(options, order, onProgress)),
      handler(storageMethods.backupTaken, (notice) => copyIn(notice).noteBackup(notice.taken)),
      handler(storageMethods.compare, (request) => copyIn(request).compare()),
      handler(storageMethods.optimize, (order, { onProgress }: Asked) => copyIn(order).defragment(onProgress)),
      handler(storageMethods.rebuildIndex, (order) => copyIn(order).rebuildContentIndex()),
      handler(storageMethods.logFiles, (request) => copyIn(request).logFiles()),
      handler(storageMethods.quarantinedChanges, (request) => copyIn(request).quarantinedChanges()),
      handler(storageMethods.returnQuarantined, (order) => copyIn(order).returnQuarantined()),
    ];
  }

  /** Of somebody who may give it, or who says as whom. */
  async command(body: Buffer, way: CommandSource, onProgress: (line: string) => void): Promise<Buffer> {
    const { config } = this.#options;
    if (!takesCommands(config)) throw onlyVotes(config.host);
    const { request, caller, origin } = identifyCaller(JSON.parse(body.toString('utf8')), way);
    const by = caller.name === null ? {} : { administrator: caller.name };
    this.#options.logger.info({ from: way.from, ...by, ...loggedParts(request) }, 'command');
    const response = await withWarnings(onProgress, (report) => this.run(request, caller, origin, report));
    return Buffer.from(JSON.stringify(response));
  }

  /** Every command of every way in passes here, and so into the audit log. */
  run(
    request: unknown,
    caller: ApiCaller,
    origin: CommandOrigin,
    report: (line: string) => void,
  ): Promise<AdminResponse> {
    const isDenied = ({ permission }: Command): boolean => !isAllowed(permission, caller.permission);
    const whole = this.context(report);
    const context = { ...whole, askActiveCopy: pinningRecipients(whole.askActiveCopy.bind(whole)) };
    const withIds = async (domains: readonly string[]) => domainsWithIds(await context.register(), domains);
    return auditedCommand({ ...this.#auditing(origin), isDenied, withIds, warn: report }, request, (noteRecipient) =>
      execute({ ...context, caller, noteRecipient }, request, caller.permission),
    );
  }

  #auditing(origin: CommandOrigin): Auditing {
    const { config, clock, logger } = this.#options;
    return { log: this.audit, host: config.host, clock, origin, warn: (line) => logger.warn({ line }, 'audit log') };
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
      untilFacts: (isSo) => pollUntil(clock, OBEYED_WAIT, async () => isSo(await gatherFacts(this.#watchingContext()))),
      copyReports: async () => this.#reports.ofCopies(await this.#readRegister()),
      hostReports: () => this.#reports.ofHosts(),
      probe: (hosts, storageGroups) => this.#reports.probe(hosts, storageGroups),
      hostConditions: () => this.#options.conditions.all(),
      changeRegister: (change) => this.#changeRegister(change),
      ...voteOrders(this.#options),
      askActiveCopy: async (storageGroup, method, question) =>
        askActiveCopy(this.#options, await this.#readRegister(), {
          storageGroup,
          method,
          question,
          leastMs: COPY_TIMEOUT_MS,
        }),
      askHost: (host, method, body, onProgress) => this.#askHost(host, method, body, onProgress ?? (() => undefined)),
      untilHostAnswers: async (host) => host === config.host || (await links.untilAnswers(host, HOST_START_LIMIT_MS)),
      keyShownBy: (host) => links.untilShowsKey(host, HOST_START_LIMIT_MS),
      authority: () => clusterAuthority(this.#options.dataFolder),
      storageTrials: this.#storageTrials,
      reportProgress,
      internet: this.#probes,
      loginCredential: async (password) => {
        const { imap } = await this.#watchingContext().register();
        return loginCredential(password, imap?.offersScram === true, machineRandom);
      },
      sealSetting: (text) => sealSetting(this.#options.dataFolder, text),
      hashPassword: (password) => hashPassword(password, machineRandom),
      isPassword: (password, of) => this.#passwords.isRight(password, of),
    };
  }

  /** What it changes is noted on this host afterwards, unless its disk hangs. */
  async #changeRegister(change: (document: RegisterDocument) => RegisterDocument | undefined): Promise<boolean> {
    const { register, onChanged, notes, clock } = this.#options;
    const isChanged = await changeRegister(register, change, onChanged);
    await withTimeout(clock, REGISTER_TIMEOUT_MS, notes.written);
    return isChanged;
  }

  /** Whoever only watches must not duel with the renewals of a lease. */
  #watchingContext(reportProgress: (line: string) => void = () => undefined): AdminContext {
    const register = async (): Promise<RegisterDocument> => {
      const peeked = await this.#options.register.peek({ timeoutMs: REPORT_TIMEOUT_MS });
      return peeked?.document ?? this.#readRegister();
    };
    const copyReports = async (): Promise<readonly CopyReport[]> => this.#reports.ofCopies(await register());
    return { ...this.context(reportProgress), register, copyReports };
  }

  // ── facts ────────────────────────────────────────────────────────────────────────────────────────────────────────

  async #readRegister(): Promise<RegisterDocument> {
    const outcome = await askRegister(this.#options.register, () => undefined);
    if (outcome.kind === 'unchanged' && outcome.document !== undefined) return outcome.document;
    if (this.#options.cluster.status().isEvicted) throw evicted(this.#options.config.host);
    const said = 'reason' in outcome && outcome.reason !== '' ? ` (${outcome.reason})` : '';
    throw temporaryProblem(
      'NoQuorum',
      `Cannot read the cluster register: no majority of its acceptors answers. ${howToRegainQuorum(this.#options.register.places)}.${said}`,
    );
  }

  #untilRegister(isSo: (document: RegisterDocument) => boolean): Promise<boolean> {
    const { register, clock } = this.#options;
    return pollUntil(clock, REGISTER_WAIT, async () => {
      const peeked = await register.peek({ timeoutMs: REPORT_TIMEOUT_MS });
      return peeked !== undefined && isSo(peeked.document);
    });
  }

  // ── orders ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** `copy`: the host, or a further copy on it that the question is about. */
  async #askHost<Q, A>(copy: string, method: Method<Q, A>, asked: Q, onProgress: (line: string) => void): Promise<A> {
    const { config, links } = this.#options;
    const host = hostOf(copy);
    const request = copy === host ? asked : { ...asked, copy };
    if (host === config.host) {
      const own = present(
        this.#answers.find((each) => each.method === method),
        'A host answers all of its methods',
      );
      return (await own.carryOut(request, { caller: host, onProgress })) as A;
    }
    if (method.timeoutMs === LONG_ORDER_MS) return await links.askLong(host, method, request, onProgress);
    return await links.ask(host, method, request);
  }

  async #setSuspended(storageGroup: string, copy: string, comment: string | null): Promise<void> {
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
      throw temporaryProblem('NoQuorum', `Cannot change the copy on ${copy}: ${outcome.reason}. Try again.`);
    }
    try {
      const request = { storageGroup, copy, comment };
      if (isOn(copy, config.host)) await copies.remote(storageGroup, copy).setSuspended(comment);
      else await links.ask(hostOf(copy), storageMethods.suspended, request);
    } catch (error) {
      if (!isProblem(error)) throw error;
      // It reads the register when it starts; the order stands.
      logger.warn(
        { copy, storageGroup, reason: error.message },
        'a copy learns later that it was suspended or resumed',
      );
    }
  }
}

function frontEndAnswers(frontEnds: AdminServiceOptions['frontEnds']): readonly HostResponse[] {
  return [
    handler(lastLoginsMethod, (addresses) => frontEnds.lastLogins(addresses)),
    handler(openSessionsMethod, ({ guid }) => frontEnds.openSessions(guid)),
    handler(recentLoginsMethod, (account) => frontEnds.recentLogins(account)),
    handler(testAlertMethod, () => frontEnds.testAlert()),
  ];
}
