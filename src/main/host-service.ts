/**
 * Wires up a host's service: the cluster service (register, lease, failover decisions), the supervision of the role
 * processes, and the listener for administrators and other hosts. Client traffic does not pass through this process, so
 * it cannot delay a lease renewal. Nor does the mail of imports, exports and moves, which the job process handles.
 */

import { existsSync, readFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { storageMethods } from '../admin/storage-methods.ts';
import { AgeLedger } from '../base/age-ledger.ts';
import type { PeriodicTask } from '../base/async/periodic-task.ts';
import { type Logger, silentLogger } from '../base/logger.ts';
import { isProblem, messageOf } from '../base/problem.ts';
import { type Channel, silenceReasons } from '../base/wire/network.ts';
import type { AddressPort } from '../cluster/addresses/address-manager.ts';
import { ClusterService } from '../cluster/cluster-service.ts';
import { hangLimitMs } from '../cluster/decisions/hang.ts';
import { Announcements } from '../cluster/heartbeat/announcements.ts';
import { isUnheard } from '../cluster/heartbeat/heartbeats.ts';
import { forgetOldRecords } from '../cluster/join/join-records.ts';
import { RegisterChangeDetector } from '../cluster/register/change-detector.ts';
import { isInMaintenance } from '../cluster/register/configuration/node-maintenance.ts';
import { formatRange, softwareName } from '../cluster/register/format-level.ts';
import type { Register } from '../cluster/register/register.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import type { ClusterServiceOptions } from '../cluster/service-options.ts';
import { defaultTiming } from '../cluster/timing.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import { type HostConfig, loadWrittenConfig } from '../platform/config/config.ts';
import { hostEntry } from '../platform/config/config-lookups.ts';
import { readLevelNote } from '../platform/config/level-note.ts';
import { lockFolder } from '../platform/disk/folder-lock.ts';
import type { TlsIdentity } from '../platform/network/channels/tls-network.ts';
import { endProcess } from '../platform/process/end-process.ts';
import { machineClock, machineRandom } from '../platform/process/machine.ts';
import { pinoLogger } from '../platform/process/pino-logger.ts';
import { raiseOwnPriority } from '../platform/process/priority.ts';
import { runShellCommand } from '../platform/process/shell-command.ts';
import { SystemdWatchdog } from '../platform/process/systemd-watchdog.ts';
import { scaledTimeout, setTimeoutScale } from '../platform/process/timeout-scale.ts';
import { HostLinks } from '../processes/common/host-links.ts';
import { endOnInternalError } from '../processes/common/lifeline.ts';
import { LocalSettingsWriter } from '../processes/common/local-settings.ts';
import { type BackgroundTasks, openBackgroundTasks } from '../service/background-tasks.ts';
import { AdminService } from '../service/commands/admin-service.ts';
import { CommandContexts } from '../service/commands/command-context.ts';
import type { HandlerParts } from '../service/handlers/handler-parts.ts';
import { hostHandlers } from '../service/handlers/host-handlers.ts';
import { EditedConfig, startConfig } from '../service/host-config/edited-config.ts';
import { HostList, refuseEvicted } from '../service/host-config/host-list.ts';
import { watchHostList } from '../service/host-config/host-list-watch.ts';
import { JobSupervisor } from '../service/jobs/job-supervisor.ts';
import { MailboxMoves } from '../service/jobs/mailbox-moves.ts';
import { JoinListener } from '../service/join/join-listener.ts';
import { WitnessAlarm } from '../service/monitoring/witness-alarm.ts';
import { HostAddresses } from '../service/network/host-addresses.ts';
import { openHostNetworks } from '../service/network/host-networks.ts';
import { watchHostReach } from '../service/network/host-reach.ts';
import { watchForForcedQuorum } from '../service/register/forced-quorum.ts';
import { type HostRegister, openHostRegister } from '../service/register/host-register.ts';
import { HostTimeouts } from '../service/register/host-timeouts.ts';
import { voteHandler } from '../service/register/open-votes.ts';
import { etcdFault } from '../service/register/vote-reports.ts';
import { gateBy, takesCommands } from '../service/security/host-callers.ts';
import { readHostIdentity } from '../service/security/host-identity.ts';
import { HostKeys } from '../service/security/host-keys.ts';
import { CopyMoves } from '../service/supervision/copy-moves.ts';
import { HostConditions } from '../service/supervision/host-conditions.ts';
import { HostCopies } from '../service/supervision/host-copies.ts';
import { HostFrontEnds } from '../service/supervision/host-front-ends.ts';
import { HostKeeper, wakeKeeper } from '../service/supervision/host-keeper.ts';
import { LiftWait } from '../service/upgrade/lift-wait.ts';
import { programVersion } from '../tools/shell/command-line.ts';
import { FastPathListener } from '../tools/shell/fast-path-listener.ts';
import { fastPathSocket, ownBuild } from '../tools/shell/fast-path-protocol.ts';
import { openHostNetwork } from './host-network.ts';

const EVICTED_STOP_DELAY_MS = 500;
const FORGET_TIMEOUT_MS = 3_000;
const PEEK_TIMEOUT_MS = 2_000;
const ownSoftware = { ...formatRange, software: softwareName(programVersion(), ownBuild) };
/** Powering a machine off through its management controller may take this long. */
const FENCE_LIMIT_MS = 60_000;

/** Runs until SIGTERM or SIGINT. The caller prints a Problem that prevents the start. */
export async function runHost(dataFolder: string): Promise<void> {
  const { host: name } = loadWrittenConfig(dataFolder);
  refuseEvicted(dataFolder, name);
  const identity = readHostIdentity(dataFolder, name, machineClock.wallMs());
  const lock = lockFolder(dataFolder);
  raiseOwnPriority();
  const logger = pinoLogger({ host: name, role: 'service' });
  endOnInternalError(logger, (error) => {
    if (isProblem(error)) process.stderr.write(`${messageOf(error)}\n`);
  });
  const fail = (reason: string): never => {
    logger.error({ reason }, 'the host stops');
    process.stderr.write(`${reason}\n`);
    endProcess(1);
  };
  const timeouts = new HostTimeouts(dataFolder);
  setTimeoutScale(timeouts.scale);
  const systemd = new SystemdWatchdog({ clock: machineClock, logger });
  const start = await startConfig(dataFolder, logger);
  const host = openHost({ ...start, dataFolder, identity, logger, fail, systemd, timeouts });
  await host.start();
  systemd.ready();
  logger.info({ roles: hostEntry(start.config, start.config.host).roles }, 'the host is up');
  await untilAskedToStop();
  systemd.stopping();
  await host.stop();
  lock.release();
  logger.info({}, 'the host has stopped');
  endProcess(0);
}

interface HostParts {
  readonly config: HostConfig;
  /** The edits of holdfast.yaml that were refused, and the hosts whose address was edited. */
  readonly refused: readonly string[];
  readonly moved: readonly string[];
  readonly dataFolder: string;
  readonly identity: TlsIdentity;
  readonly logger: Logger;
  readonly fail: (reason: string) => never;
  readonly systemd: SystemdWatchdog;
  readonly timeouts: HostTimeouts;
}

/** This ledger is in memory only, so it has nothing to log. */
const tokenAges = new AgeLedger({ clock: machineClock, logger: silentLogger });

/** Removes old join tokens from the register. */
function forgetOldTokens(document: RegisterDocument, register: Register): void {
  tokenAges.observe(Object.keys(document.joining ?? {}));
  const ageMs = (id: string): number => tokenAges.ageMs(id);
  if (forgetOldRecords(document, ageMs) === undefined) return;
  void register.change((current) => current && forgetOldRecords(current, ageMs), scaledTimeout(FORGET_TIMEOUT_MS));
}

/** Passes each read of the register to the background tasks, and calls `onChange` if the console should show it. */
function peekListener(onChange: () => void, tasks: () => BackgroundTasks) {
  const changes = new RegisterChangeDetector();
  return (document: RegisterDocument | undefined): void => {
    if (changes.isNews(document)) onChange();
    if (document !== undefined) tasks().seen(document);
  };
}

/** The delay lets the response to the eviction request go out first. */
function stopEvicted(): void {
  machineClock.after(EVICTED_STOP_DELAY_MS, () => process.kill(process.pid, 'SIGTERM'));
}

function openHost(parts: HostParts): { start(): Promise<void>; stop(): Promise<void> } {
  const { config, dataFolder, logger } = parts;
  const onNews = (): void => frontEnds.clusterChanged();
  const { network, networks, onLost, onBack, links, ...votes } = openRegister(parts, onNews);
  const { local, register, keptRegister } = votes;
  const onPeeked = peekListener(onNews, () => tasks);
  const hooks = { onEvicted: () => hostList.evictedByRegister(), onPeeked, addresses: () => addresses };
  const cluster: ClusterService = openClusterService(parts, { ...votes, network }, hooks);
  parts.timeouts.follow(cluster.timing);
  const { copies, jobs, keeper } = openSupervisors(parts, cluster, { register, onLost, onBack });
  const frontEnds = new HostFrontEnds({ ...parts, areCopiesOpen: () => areOpen(copies), clock: machineClock });
  const addresses = new HostAddresses({ ...parts, frontEnds, copies, networks, cluster, links, clock: machineClock });
  const onChanged = (): void => {
    networks.hostsChanged();
    network.placesChanged();
    for (const part of [copies, frontEnds, jobs, keeper]) part.hostsChanged();
  };
  const hostList = new HostList({ ...parts, onChanged, onEvicted: stopEvicted });
  const configFaults = (): readonly string[] => [...edited.faults(), ...hostList.unlearned];
  const sources = { links, jobs, keeper, roles: frontEnds.processes, configFaults };
  const alarm = new WitnessAlarm({ ...parts, links, networks, uptimeMs: () => uptime() * 1_000, clock: machineClock });
  const reports = { ...reportsOf(config, votes, cluster, () => tasks), addressFault: () => addresses.fault };
  const conditions = new HostConditions({ config, dataFolder, ...sources, ...reports, alarm, clock: machineClock });
  const common = { config, dataFolder, register, cluster, copies, links, network, networks, hostList, conditions };
  const settings = new LocalSettingsWriter(dataFolder, machineClock, logger);
  const onSeen = (document: RegisterDocument): void => {
    onPeeked(document);
    for (const part of [parts.timeouts, frontEnds, settings, votes, tasks.internet, alarm, parts.systemd])
      part.seen(document);
    for (const part of [copyMoves, tasks.credentials, tasks.upgrade, keeper]) void part.seen(document);
    forgetOldTokens(document, register);
  };
  const served = { ...common, settings, keptRegister, local, frontEnds, addresses, clock: machineClock, logger };
  const administration = openAdministration({ ...served, jobs, alarm, keeper, onChanged: onSeen });
  const { tasks, copyMoves, lift } = administration;
  const edited = openEdited(parts, hostList, administration);
  const stopListening = listenForRequests(parts, administration, { copies, keeper, frontEnds }, { network, local });
  const isMailboxHost = hostEntry(config, config.host).roles.includes('mailbox');
  const watches: PeriodicTask[] = [];
  const serve = async (first?: RegisterDocument): Promise<void> => {
    // The processes read the format level and the settings from this host's files.
    if (first !== undefined) settings.seen(first);
    await settings.written;
    if (isMailboxHost) watches.push(...startNode(served, tasks));
    for (const part of [frontEnds, alarm]) part.start();
    const watched = { ...served, keys: new HostKeys({ ...common, ...parts }), onSeen };
    watches.push(watchHostList(watched, () => void settings.written.then(() => frontEnds.onRegisterPolled())));
    if (takesCommands(config)) watches.push(edited.watch(), tasks.audit.start(), ...tasks.records.start());
  };
  return {
    start: async () => {
      networks.start();
      watches.push(watchForForcedQuorum(served));
      await lift.start(serve);
    },
    stop: async () => {
      await lift.stop();
      for (const watch of watches) watch.stop();
      // Hand off first. Until then the front ends stay open, and this host still sends heartbeats and votes.
      if (isMailboxHost) await cluster.stop(() => copies.stop());
      await Promise.all([addresses.stop(), tasks.records.copyLogins()]);
      await Promise.all([frontEnds.stop(), jobs.stop(), keeper.stop(), alarm.stop()]);
      await Promise.all([copies.stop().then(tasks.records.copyEvents), tasks.report.stop()]);
      stopListening();
      networks.stop();
      votes.close();
    },
  };
}

function startNode(
  parts: Pick<HandlerParts, 'config' | 'cluster' | 'copies' | 'links' | 'clock' | 'logger'> & {
    addresses: HostAddresses;
  },
  tasks: BackgroundTasks,
): readonly PeriodicTask[] {
  for (const part of [parts.cluster, parts.copies, parts.addresses]) part.start();
  return [tasks.description.start(), tasks.copyMaker.start(), watchHostReach(parts)];
}

/** The processes that have connections of their own to other hosts. */
function openSupervisors(
  { config, dataFolder, logger }: HostParts,
  cluster: ClusterService,
  { register, onLost, onBack }: Pick<ReturnType<typeof openRegister>, 'register' | 'onLost' | 'onBack'>,
) {
  const common = { config, dataFolder, clock: machineClock, logger };
  const copies = new HostCopies({ ...common, cluster });
  const jobs = new JobSupervisor({ ...common, register });
  const keeper = new HostKeeper({ ...common, hangMs: () => hangLimitMs(cluster.timing) });
  for (const part of [copies, jobs]) onLost.push((peer, name) => part.networkLost(peer, name));
  onBack.push((peer, name) => copies.networkBack(peer, name));
  return { copies, jobs, keeper };
}

/** The sources of the host's status report. */
function reportsOf({ host }: HostConfig, votes: HostRegister, cluster: ClusterService, tasks: () => BackgroundTasks) {
  return {
    overload: () => cluster.status().overload,
    awaitedShares: () => cluster.status().awaitedShares,
    etcdFault: () => etcdFault(votes.register, machineClock),
    etcdSpace: votes.etcdSpace,
    keyFault: () => tasks().credentials.fault,
    internet: () => tasks().internet.report,
    description: () => tasks().description.report,
    balancing: () => {
      const { document } = cluster.status();
      const stuckMoves = tasks().arrivals.stuck;
      return { isInMaintenance: document !== undefined && isInMaintenance(document, host), stuckMoves };
    },
  };
}

type Administration = ReturnType<typeof openAdministration>;

type AdministrationParts = Omit<HandlerParts, 'contexts' | 'tasks' | 'mailboxMoves' | 'copyMoves' | 'formats'> &
  Pick<ReturnType<typeof openRegister>, 'network' | 'networks'>;

function openAdministration(given: AdministrationParts) {
  const parts = { ...given, formats: ownSoftware };
  const { host } = parts.config;
  const contexts: CommandContexts = new CommandContexts({ ...parts, handlers: () => admin.handlers });
  const { forCommand: context, readRegister, changeRegister } = contexts;
  const resume = (storageGroup: string, copy: string) =>
    context().askHost(host, storageMethods.resume, { storageGroup, host: copy });
  const copyMoves = new CopyMoves({ ...parts, host, readRegister, changeRegister, resume });
  const mailboxMoves = new MailboxMoves(parts.jobs);
  const onKeysChanged = (): void => {
    parts.networks.keysChanged();
    parts.network.closeStrangers();
  };
  const tasks = openBackgroundTasks({ ...parts, contexts, mailboxMoves, onKeysChanged });
  const handlers = hostHandlers({ ...parts, contexts, tasks, mailboxMoves, copyMoves });
  const lift = new LiftWait({
    ...parts,
    host,
    notedLevel: readLevelNote(parts.dataFolder),
    peek: async () => (await parts.register.peek(scaledTimeout(PEEK_TIMEOUT_MS)))?.document,
    context: contexts.forBackground,
    mayLift: takesCommands(parts.config),
  });
  const admit = (command: string) => lift.admit(command);
  const admin = new AdminService({ ...parts, context, handlers, admit, audit: tasks.audit });
  return { admin, contexts, tasks, copyMoves, lift };
}

function openEdited(parts: HostParts, hostList: HostList, { admin, contexts }: Administration): EditedConfig {
  const report = (line: string): void => parts.logger.info({ line }, 'an edit of holdfast.yaml');
  const origin = { caller: '(file)', source: 'holdfast.yaml', address: null };
  return new EditedConfig({
    ...parts,
    hostList,
    run: (request) => admin.run(request, { name: null, permission: 'Server Administrator' }, origin, report),
    readRegister: contexts.readRegister,
    changeRegister: contexts.changeRegister,
    clock: machineClock,
  });
}

/** Opens the cluster port, which other processes share, and the fast path. The returned function closes both. */
function listenForRequests(
  parts: HostParts,
  { admin, contexts, lift }: Administration,
  { copies, keeper, frontEnds }: { copies: HostCopies; keeper: HostKeeper; frontEnds: HostFrontEnds },
  { network, local }: Pick<ReturnType<typeof openRegister>, 'network' | 'local'>,
): () => void {
  const gate = gateBy(parts.config);
  const accept = (channel: Channel): void => admin.serve(channel, lift.guard(gate), voteHandler(gate, local));
  const stopListening = network.listen(`${parts.config.host}/cluster`, accept, {
    acceptGuest: joinListener(parts, admin, contexts),
    handOver: (name, arrival) => {
      const named = [keeper, frontEnds].find(({ serverName }) => serverName === name);
      return named === undefined ? copies.handOver(name, arrival) : named.handOver(arrival);
    },
  });
  const fastPath = fastPathListener(parts, admin);
  fastPath?.start();
  return () => {
    stopListening();
    fastPath?.stop();
  };
}

/** There is no fast path without the HTTP interface's token, or when the program runs from its sources. */
function fastPathListener(
  { config, dataFolder, logger }: HostParts,
  admin: AdminService,
): FastPathListener | undefined {
  const token = hostFiles.apiTokenSha256(dataFolder);
  const path = fastPathSocket(dataFolder);
  if (ownBuild === undefined || path === undefined || !existsSync(token)) return undefined;
  return new FastPathListener({
    path,
    build: ownBuild,
    tokenSha256: () => readFileSync(token, 'utf8').trim(),
    command: (body, reportProgress, user) =>
      admin.command(body, { from: `administrator of ${config.cluster.name}`, source: 'Shell', user }, reportProgress),
    logger,
  });
}

function joinListener({ config, dataFolder, logger }: HostParts, admin: AdminService, contexts: CommandContexts) {
  if (!takesCommands(config)) return undefined;
  const listener = new JoinListener({
    config,
    dataFolder,
    context: contexts.forCommand,
    command: (body, sender, reportProgress) => admin.command(body, sender, reportProgress),
    clock: machineClock,
    logger,
  });
  return (channel: Channel): void => listener.accept(channel);
}

type OnNetwork = (peer: string, network: string) => void;

function notifyAll(listeners: readonly OnNetwork[]): OnNetwork {
  return (peer, network) => {
    for (const listener of listeners) listener(peer, network);
  };
}

function openRegister({ config, dataFolder, logger, fail }: HostParts, onChange: () => void) {
  const onLost: OnNetwork[] = [];
  const onBack: OnNetwork[] = [];
  const announcements = new Announcements({ host: config.host, clock: machineClock, timing: defaultTiming });
  const networks = openHostNetworks({
    config,
    dataFolder,
    announcements,
    logger,
    onLost: notifyAll(onLost),
    onBack: notifyAll(onBack),
    onChange,
  });
  const network = openHostNetwork({
    config,
    dataFolder,
    isDown: (peer, { name }) => networks.isDown(peer, name),
    logger,
    onListenError: (_endpoint, problem) => fail(problem.message),
  });
  onLost.push((peer, name) => network.closeOver(peer, name, silenceReasons.networkLost(name)));
  const links = new HostLinks({ network, clock: machineClock, isDown: (peer) => isUnheard(networks.status(), peer) });
  const votes = openHostRegister({
    config,
    dataFolder,
    links,
    announcements,
    onChange,
    clock: machineClock,
    random: machineRandom,
    logger,
  });
  return { network, networks, onLost, onBack, links, announcements, ...votes };
}

function openClusterService(
  { config, logger, fail }: HostParts,
  { register, announcements, network }: Pick<ReturnType<typeof openRegister>, 'register' | 'announcements' | 'network'>,
  {
    addresses,
    ...listeners
  }: Pick<ClusterServiceOptions, 'onEvicted' | 'onPeeked'> & { readonly addresses: () => AddressPort },
): ClusterService {
  return new ClusterService({
    host: config.host,
    register,
    announcements,
    clock: machineClock,
    logger,
    timing: defaultTiming,
    formats: ownSoftware,
    onUnfit: (problem) => fail(problem.message),
    ...listeners,
    witnesses: () => config.hosts.filter(({ roles }) => roles.includes('witness')).map(({ name }) => name),
    wakeKeeper: (host) => wakeKeeper(network, host),
    fence: (host, command) =>
      runShellCommand(command, { environment: { HOLDFAST_FENCE_HOST: host }, timeoutMs: FENCE_LIMIT_MS }),
    addresses: {
      frontEnd: () => addresses().frontEnd(),
      reaches: (storageGroup) => addresses().reaches(storageGroup),
      canHold: (owned) => addresses().canHold(owned),
      frontEndsAt: (storageGroup, copy) => addresses().frontEndsAt(storageGroup, copy),
      hold: (held) => addresses().hold(held),
    },
    onSuperseded: () =>
      fail(
        `Cannot continue as ${config.host}: another process with this host's name has joined the cluster, or this ` +
          'machine was reverted to a snapshot. Make sure that only one runs, and start it again.',
      ),
  });
}

/** A copy that the register does not assign to this host never opens, so the caller must bound its wait. */
function areOpen(copies: HostCopies): boolean {
  return copies.all.every(({ storageGroup, copy }) => {
    const { state } = copies.view(storageGroup, copy) ?? {};
    return state !== undefined && state !== 'starting';
  });
}

function untilAskedToStop(): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => resolve());
  });
}
