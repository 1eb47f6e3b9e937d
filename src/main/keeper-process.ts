/**
 * The process in which a witness keeps the logs of storage groups (replication/witness/keeper.ts). The service starts
 * it on demand, so that neither its work nor its memory can delay the host's vote. Every response follows a sync, so
 * the process needs no orderly shutdown: it exits at once on SIGTERM or without its service.
 */
import { Problem } from '../base/problem.ts';
import { callsOver, handlersFor, noticesFor } from '../base/wire/calls.ts';
import { Rpc } from '../base/wire/rpc.ts';
import { adoptHosts } from '../platform/config/adopt-hosts.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import type { HostConfig } from '../platform/config/config.ts';
import { IpcChannel } from '../platform/network/channels/ipc-channel.ts';
import { receiveSockets } from '../platform/network/channels/socket-pipe.ts';
import type { TlsNetwork } from '../platform/network/channels/tls-network.ts';
import { endProcess } from '../platform/process/end-process.ts';
import { machineClock as clock, machineRandom as random } from '../platform/process/machine.ts';
import { pinoLogger } from '../platform/process/pino-logger.ts';
import { takeFolder } from '../processes/common/exclusive-folder.ts';
import { endOnInternalError } from '../processes/common/lifeline.ts';
import type {
  KeeperNotices,
  KeeperRequests,
  KeeperServiceNotices,
  KeeperServiceRequests,
} from '../processes/keeper/keeper-calls.ts';
import { KeeperFolder } from '../processes/keeper/keeper-folder.ts';
import { Keeper } from '../replication/witness/keeper.ts';
import { keeperEndpoint } from '../replication/witness/keeper-protocol.ts';
import { keeperLimits as limits } from '../replication/witness/limits.ts';
import { gateBy } from '../service/security/host-callers.ts';
import { openHostNetwork } from './host-network.ts';

const SERVICE_TIMEOUT_MS = 30_000;

interface Parts {
  readonly config: HostConfig;
  readonly network: TlsNetwork;
  readonly keeper: Keeper;
}

export async function runKeeperProcess(dataFolder: string): Promise<void> {
  if (!process.connected) {
    const message = 'Cannot start a keeper: only the service of its host starts it. Use "holdfast host --data DIR".';
    throw new Problem('ArgumentInvalid', message);
  }
  const ready = Promise.withResolvers<Parts>();
  const rpc = new Rpc(new IpcChannel(process, 'service'), {
    clock,
    handlers: handlersFor<KeeperRequests>({
      sweep: async (named) => {
        const { keeper } = await ready.promise;
        await keeper.sweep(named);
        return keeper.report;
      },
    }),
    notices: noticesFor<KeeperNotices>({
      hostsChanged: (latest) => void ready.promise.then(({ config, network }) => adoptHosts(config, latest, network)),
    }),
    onClose: () => endProcess(1),
  });
  const service = callsOver<KeeperServiceRequests & KeeperServiceNotices>(() => rpc);
  ready.resolve(await openKeeper(await service.question('config', SERVICE_TIMEOUT_MS)(), dataFolder));
  service.notice('listening')();
}

async function openKeeper(config: HostConfig, dataFolder: string): Promise<Parts> {
  const logger = pinoLogger({ host: config.host, role: 'keeper' });
  endOnInternalError(logger);
  const folder = hostFiles.witnessLogs(dataFolder);
  await takeFolder({ folder, dataFolder, clock, logger });
  const keeper = new Keeper({ storage: new KeeperFolder(folder), limits, gate: gateBy(config), clock, random, logger });
  await keeper.open();
  const network = openHostNetwork({
    config,
    dataFolder,
    logger,
    onListenError: () => undefined, // The service hands the connections over, so this process binds no port.
  });
  network.listen(keeperEndpoint(config.host), (channel) => keeper.accept(channel));
  receiveSockets((arrival) => network.take(arrival));
  logger.info(keeper.report, 'the keeper has started');
  return { config, network, keeper };
}
