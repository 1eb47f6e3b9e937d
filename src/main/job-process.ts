/**
 * The process that runs a host's long jobs: imports, exports, restores and mailbox moves. The service starts it on
 * demand and stops it when it is idle (service/jobs/job-supervisor.ts). It has its own connections to the copies. Every
 * job survives a crash, so the process needs no orderly shutdown: it exits at once on SIGTERM or without its service.
 */

import type { Logger } from '../base/logger.ts';
import { Problem } from '../base/problem.ts';
import { callsOver, handlersFor, noticesFor } from '../base/wire/calls.ts';
import { silenceReasons } from '../base/wire/network.ts';
import { Rpc } from '../base/wire/rpc.ts';
import { adoptHosts } from '../platform/config/adopt-hosts.ts';
import { hostFiles } from '../platform/config/cluster-files.ts';
import { IpcChannel } from '../platform/network/channels/ipc-channel.ts';
import { LocalSockets } from '../platform/network/channels/local-sockets.ts';
import type { TlsNetwork } from '../platform/network/channels/tls-network.ts';
import { endProcess } from '../platform/process/end-process.ts';
import { machineClock as clock } from '../platform/process/machine.ts';
import { pinoLogger } from '../platform/process/pino-logger.ts';
import { TurnWatch } from '../platform/process/turn-watch.ts';
import { endOnInternalError } from '../processes/common/lifeline.ts';
import type { JobNotices, JobRequests, ServiceNotices, ServiceRequests } from '../processes/jobs/job-calls.ts';
import { excludePredecessor } from '../processes/jobs/job-lock.ts';
import { type JobParts, jobsWith } from '../processes/jobs/jobs.ts';
import { openHostNetwork } from './host-network.ts';

/** Longer than the service's own timeout for the register. */
const SERVICE_TIMEOUT_MS = 30_000;

export async function runJobProcess(dataFolder: string): Promise<void> {
  if (!process.connected) {
    const message =
      'Cannot start a job process: only the service of its host starts it. Use "holdfast host --data DIR".';
    throw new Problem('ArgumentInvalid', message);
  }
  const ready = Promise.withResolvers<JobParts & { readonly tls: TlsNetwork; readonly logger: Logger }>();
  const whenReady = (act: (parts: Awaited<typeof ready.promise>) => void): void => void ready.promise.then(act);
  const turns = new TurnWatch();
  const rpc = new Rpc(new IpcChannel(process, 'service'), {
    clock,
    handlers: handlersFor<JobRequests>({ ...jobsWith(ready.promise), turns: () => turns.report() }),
    notices: noticesFor<JobNotices>({
      onHostsChanged: (latest) => whenReady(({ config, tls }) => adoptHosts(config, latest, tls)),
      onNetworkLost: (peer, name) =>
        whenReady(({ tls }) => tls.closeOver(peer, name, silenceReasons.networkLost(name))),
    }),
    onInternalError: (job, error) =>
      whenReady(({ logger }) =>
        logger.error({ job, reason: error instanceof Error ? error.stack : String(error) }, 'a job failed'),
      ),
    onClose: () => endProcess(1),
  });
  const service = callsOver<ServiceRequests & ServiceNotices>(() => rpc);
  const config = await service.question('config', SERVICE_TIMEOUT_MS)();
  const logger = pinoLogger({ host: config.host, role: 'jobs' });
  endOnInternalError(logger);
  await excludePredecessor({ dataFolder, clock, logger });
  // This process does not listen.
  const tls = openHostNetwork({ config, dataFolder, logger, onListenError: () => undefined });
  logger.info({}, 'the job process has started');
  ready.resolve({
    config,
    tls,
    network: new LocalSockets({ network: tls, host: config.host, folder: hostFiles.sockets(dataFolder), logger }),
    activeCopyOf: service.question('activeCopyOf', SERVICE_TIMEOUT_MS),
    passEpoch: service.question('passEpoch', SERVICE_TIMEOUT_MS),
    onProgress: service.notice('onProgress'),
    clock,
    logger,
  });
}
