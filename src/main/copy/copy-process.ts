/**
 * The process of one copy: "one database, one process". It holds the database and the sessions that work on it, does
 * what the cluster service tells it through the pipe, and ends with it: a copy whose service is gone cannot know
 * whether it still owns anything.
 */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { AssembledCopy } from '../../assembly/assembled-copy.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf, Problem } from '../../base/problem.ts';
import { formatRange } from '../../cluster/register/format-level.ts';
import type { KnownCopies } from '../../cluster/register/register-document.ts';
import { defaultTiming } from '../../cluster/timing.ts';
import { adoptHosts } from '../../host/adopt-hosts.ts';
import type { HostConfig } from '../../host/config.ts';
import { ThreadContentIndex } from '../../host/content-index.ts';
import { CopyFolder } from '../../host/copy-folder.ts';
import { markShared } from '../../host/database-location.ts';
import { locateEndpoint } from '../../host/endpoints.ts';
import { tuneGarbageCollection } from '../../host/garbage.ts';
import { identityFolders, readIdentity } from '../../host/identity.ts';
import { IpcChannel } from '../../host/ipc-channel.ts';
import { LocalSockets } from '../../host/local-sockets.ts';
import { machineClock, machineRandom, yieldTurn } from '../../host/machine.ts';
import { namelessFiles } from '../../host/nameless-file.ts';
import { pinoLogger } from '../../host/pino-logger.ts';
import { TlsNetwork } from '../../host/tls-network.ts';
import type { CopySettings } from '../../replication/copy-options.ts';
import { recordFormats } from '../../store/record-formats.ts';
import { takeSnapshot } from '../../store/snapshot.ts';
import { endProcess } from '../host/end-process.ts';
import { belongsTo, gateBy } from '../host/host-callers.ts';
import { endOnInternalError } from '../host/lifeline.ts';
import { sendLastWords } from '../host/pulse.ts';
import { hostFiles } from '../provision/cluster-files.ts';
import { ServiceLink } from './copy-ipc.ts';
import { CopyMaintenance } from './copy-maintenance.ts';
import { ImapSessions } from './imap-sessions.ts';
import { folderMissing, storageMissing } from './missing-folder.ts';
import { ThreadSearchReader } from './search-reader.ts';
import { takeFolder } from './sole-process.ts';

/** What the cluster service hands over at the start, as arguments of the process. */
export interface CopyArguments extends CopySettings {
  /** As the service read it: this process need not load what reads it. */
  readonly config: HostConfig;
  readonly dataFolder: string;
  readonly storageGroup: string;
  /** This one's name. */
  readonly copy: string;
  /** Absolute. */
  readonly folder: string;
  /** On storage that other hosts reach; `hasLog`: something was written there. Null: on a disk of its own. */
  readonly shared: { readonly hasLog: boolean } | null;
  readonly known: KnownCopies;
  readonly incarnation: number;
  readonly suspended: string | null;
}

export async function runCopy(args: CopyArguments): Promise<void> {
  tuneGarbageCollection('copy');
  await serveCopy(args);
}

async function serveCopy(args: CopyArguments): Promise<void> {
  const { config, storageGroup, folder: root } = args;
  const logger = pinoLogger({ host: args.copy, role: 'copy', storageGroup });
  const stop = (reason: string): void => {
    logger.error({ reason }, 'the copy process ends');
    sendLastWords(reason);
    endProcess(1);
  };
  const link = new ServiceLink({
    channel: new IpcChannel(process, 'service'),
    clock: machineClock,
    onClose: (reason) => stop(`the cluster service is gone: ${reason}`),
    onInternalError: (method, error) =>
      logger.error({ method, reason: messageOf(error) }, 'a step asked by the cluster service failed'),
    onHostsChanged: (latest) => adoptHosts(config, latest, network),
    onNetworkLost: (peer, name) => network.closeOver(peer, name, `${name} is lost`),
    onNetworkBack: (peer, name) => network.returnTo(peer, name),
  });
  const network = openNetwork(args, logger, stop);
  const folder = await openFolder(args, root, logger);
  const common = { host: args.copy, storageGroup, network, clock: machineClock, logger };
  const assembled = new AssembledCopy({
    ...common,
    known: args.known,
    incarnation: args.incarnation,
    circularLogging: args.circularLogging,
    seedsItself: args.seedsItself,
    ...(args.standby === undefined ? {} : { standby: args.standby }),
    storage: folder,
    requests: link,
    random: machineRandom,
    formats: { ...formatRange, ...recordFormats },
    ...defaultTiming,
    yieldTurn,
    gate: gateBy(config),
    sessions: openSessions(args, logger),
    acceptRepair: (channel) => maintenance.accept(channel),
    onServing: () => link.sendView(),
    onFatal: (error) => stop(messageOf(error)),
    onMended: () => maintenance.partMended(),
    onUnreadableFile: (generation, what) => maintenance.logFileDamaged(generation, what),
  });
  const { copy, copies } = assembled;
  const maintenance: CopyMaintenance = new CopyMaintenance({
    ...common,
    copies,
    root,
    inTurn: (work) => copy.upkeep.inTurn(work),
    state: () => ({ endLsn: copy.view().endLsn, isActive: copy.view().state === 'active' }),
    parts: copy.parts,
    onDatabaseDamaged: (what) => copy.databaseDamaged(what),
  });
  folder.onBodyDamaged = (bodyId) => maintenance.bodyDamaged(bodyId);
  endOnInternalError(logger);
  await copy.open({ suspended: args.suspended });
  link.connect(copy, maintenance, () => assembled.callers);
  maintenance.start();
  const ways = new LocalSockets({ network, host: config.host, folder: hostFiles.sockets(args.dataFolder), logger });
  const close = assembled.listen(ways);
  stopOnSignal(stop, [
    async () => close(),
    () => maintenance.stop(),
    () => copy.close('the host stops'),
    () => folder.close(),
  ]);
}

/** Nobody else has it from now on. */
async function openFolder(args: CopyArguments, root: string, logger: Logger): Promise<CopyFolder> {
  const { copy, dataFolder, storageGroup, shared } = args;
  const missing = (why: string): Problem => new Problem('FolderMissing', `Cannot open the copy ${copy}: ${why}.`);
  const isElsewhere = root !== hostFiles.copy(dataFolder, storageGroup);
  // On shared storage the first host makes it.
  if (isElsewhere && shared === null && !existsSync(root)) throw missing(folderMissing(root));
  if (shared?.hasLog === true && !hasLog(root)) throw missing(storageMissing(root));
  const common = { clock: machineClock, logger };
  // Other hosts may hold locks on shared storage long after they have died; an earlier process of this one holds this.
  if (shared !== null) await takeFolder({ folder: hostFiles.copy(dataFolder, storageGroup), dataFolder, ...common });
  await takeFolder({ folder: root, dataFolder, isShared: shared !== null, ...common });
  if (shared !== null) markShared(root);
  const thread = new URL('./content-index-thread.ts', import.meta.url);
  return new CopyFolder(root, takeSnapshot, new ThreadContentIndex({ root, thread, ...common }));
}

function openSessions({ dataFolder, storageGroup }: CopyArguments, logger: Logger): ImapSessions {
  const openFile = namelessFiles(hostFiles.uploads(dataFolder, storageGroup));
  const searchReader = new ThreadSearchReader(machineClock, logger).search;
  return new ImapSessions({ clock: machineClock, logger, yieldTurn, openFile, searchReader });
}

function hasLog(root: string): boolean {
  const log = join(root, 'log');
  return existsSync(log) && readdirSync(log).length > 0;
}

function openNetwork(
  { config, dataFolder }: CopyArguments,
  logger: Logger,
  stop: (reason: string) => void,
): TlsNetwork {
  return new TlsNetwork({
    identity: readIdentity(join(dataFolder, identityFolders.host)),
    locate: (endpoint) => locateEndpoint(config, endpoint),
    belongs: belongsTo(config),
    logger,
    onListenError: (_endpoint, problem) => stop(problem.message),
  });
}

/** In this order, one after the other. */
function stopOnSignal(fail: (reason: string) => void, steps: readonly (() => Promise<void>)[]): void {
  const end = async (): Promise<void> => {
    for (const step of steps) await step();
  };
  process.once('SIGTERM', () => {
    end().then(
      () => endProcess(0),
      (error: unknown) => fail(messageOf(error)),
    );
  });
}
