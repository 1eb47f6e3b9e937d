/**
 * What every role process shares: it ends with the service that started it, and never goes on with an error of ours.
 */
import type { DoorTraffic } from '../../admin/context.ts';
import type { Logger } from '../../base/logger.ts';
import type { TurnTimes } from '../../base/turns.ts';
import { TurnWatch } from '../../host/turn-watch.ts';
import { endProcess } from './end-process.ts';

/** The service's word that the hosts in holdfast.yaml are others than before. */
export const HOSTS_CHANGED = 'hosts-changed';

/** The service's word at which further addresses the doors are open; the addresses follow, after blanks. */
export const LISTEN_AT = 'listen-at';

/** The service's word that something in the cluster is otherwise than it was a moment ago. */
export const CLUSTER_NEWS = 'cluster-news';

/** The service's question how the process is doing. */
export const ASK_REPORT = 'report';

export interface RoleReport {
  /** Storage groups whose active copy the process does not find. */
  readonly lost: readonly string[];
  readonly traffic: DoorTraffic;
  /** Is added to what the role says. */
  readonly turns?: TurnTimes;
  readonly sendsAlerts: boolean;
  /** Why the directory of people cannot be asked; null: it can. Absent: there is none. */
  readonly directoryFault?: string | null;
}

/** A service that is gone may be there anew: what is still open then is cut off. */
const ORPHAN_LIMIT_MS = 1_000;

export interface RoleDuties {
  readonly stop: () => Promise<void>;
  readonly onHostsChanged: () => void;
  /** All further addresses where people come in from now on. */
  readonly onAddresses: (addresses: readonly string[]) => void;
  /** Who shows the cluster looks at it. Absent: the role shows nothing. */
  readonly onClusterNews?: () => void;
  readonly report: () => RoleReport;
}

/** Calls `stop` once, when the service asks (SIGTERM) or is gone; then the process ends. */
export function endWithService(logger: Logger, duties: RoleDuties): void {
  const { stop, onHostsChanged, onAddresses, onClusterNews, report } = duties;
  let isStopping = false;
  const turns = new TurnWatch();
  const end = (why: string, code: number): void => {
    if (isStopping) return;
    isStopping = true;
    logger.info({ why }, 'the process ends');
    stop().then(
      () => endProcess(code),
      (error: unknown) => {
        logger.error({ reason: String(error) }, 'the process did not end cleanly');
        endProcess(1);
      },
    );
  };
  process.on('SIGTERM', () => end('asked to stop', 0));
  process.on('SIGINT', () => end('asked to stop', 0));
  process.on('disconnect', () => {
    setTimeout(() => endProcess(1), ORPHAN_LIMIT_MS);
    end('its service is gone', 1);
  });
  // Without a listener the pipe would not keep this process informed of its service's end.
  process.on('message', (message) => {
    if (message === HOSTS_CHANGED) onHostsChanged();
    if (message === CLUSTER_NEWS) onClusterNews?.();
    if (message === ASK_REPORT) process.send?.({ ...report(), turns: turns.report() });
    if (typeof message !== 'string') return;
    const [word, ...addresses] = message.split(' ');
    if (word === LISTEN_AT) onAddresses(addresses);
  });
}

/** `tell` hears of it first: a service has somebody who reads its standard error. */
export function endOnInternalError(logger: Logger, tell: (error: unknown) => void = () => undefined): void {
  const end = (error: unknown): void => {
    tell(error);
    logger.error(
      { reason: error instanceof Error ? (error.stack ?? error.message) : String(error) },
      'internal error: the process ends',
    );
    endProcess(70);
  };
  process.on('uncaughtException', end);
  process.on('unhandledRejection', end);
}
