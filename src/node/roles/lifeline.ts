/**
 * What every role process shares: it ends with the service that started it, and never goes on with an error of ours.
 */
import type { FrontEndReport, FrontEndTraffic } from '../../admin/context.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { TurnTimes } from '../../base/turns.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { IpcChannel } from '../../host/network/ipc-channel.ts';
import { endProcess } from '../../host/process/end-process.ts';
import { machineClock } from '../../host/process/machine.ts';
import { sendLastWords } from '../../host/process/pulse.ts';
import { TurnWatch } from '../../host/process/turn-watch.ts';

/** The service's word that the hosts in holdfast.yaml are others than before. */
export const HOSTS_CHANGED = 'hosts-changed';

/** The service's word at which further addresses the front ends are open; the addresses follow, after blanks. */
export const LISTEN_AT = 'listen-at';

/** The service's word that something in the cluster is otherwise than it was a moment ago. */
export const CLUSTER_NEWS = 'cluster-news';

/** The service's questions: how the process is doing, whether its disk syncs, whether it can read mail. */
export const frontEndMethods = { report: 'report', probe: 'probe', read: 'read' } as const;

export interface ReadQuestion {
  readonly storageGroup: string;
  readonly limitMs: number;
}

export interface RoleReport {
  /** Storage groups whose active copy the process does not find. */
  readonly lost: readonly string[];
  readonly traffic: FrontEndTraffic;
  /** Is added to what the role says. */
  readonly turns?: TurnTimes;
  readonly sendsAlerts: boolean;
  /** Why the directory of people cannot be asked; null: it can. Absent: there is none. */
  readonly directoryFault?: string | null;
  /** What is wrong with single entries there. */
  readonly entryFault?: string | null;
  readonly spamFilter?: FrontEndReport['spamFilter'];
}

/** A service that is gone may be there again: what is still open then is cut off. */
const ORPHAN_LIMIT_MS = 1_000;

export interface RoleDuties {
  readonly stop: () => Promise<void>;
  readonly onHostsChanged: () => void;
  /** All further addresses where people come in from now on. */
  readonly onAddresses: (addresses: readonly string[]) => void;
  /** Who shows the cluster looks at it. Absent: the role shows nothing. */
  readonly onClusterNews?: () => void;
  readonly report: () => RoleReport;
  /** Resolves with why it cannot; null: it has read. */
  readonly read: (question: ReadQuestion) => Promise<string | null>;
  /** Resolves when its disk has synced. Absent: nobody waits for its disk. */
  readonly probe?: () => Promise<void>;
}

/** Calls `stop` once, when the service asks (SIGTERM) or is gone; then the process ends. */
export function endWithService(logger: Logger, duties: RoleDuties): void {
  const { stop, onHostsChanged, onAddresses, onClusterNews } = duties;
  let isStopping = false;
  answerService(duties);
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
    if (typeof message !== 'string') return;
    const [word, ...addresses] = message.split(' ');
    if (word === LISTEN_AT) onAddresses(addresses);
  });
}

function answerService({ report, read, probe }: RoleDuties): void {
  const turns = new TurnWatch();
  const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value ?? null));
  new Rpc(new IpcChannel(process, 'service'), {
    clock: machineClock,
    handlers: {
      [frontEndMethods.report]: () => json({ ...report(), turns: turns.report() }),
      [frontEndMethods.probe]: async () => json(await probe?.()),
      [frontEndMethods.read]: async (body) => json(await read(JSON.parse(body.toString('utf8')) as ReadQuestion)),
    },
  });
}

/** `tell` hears of it first: a service has somebody who reads its standard error. */
export function endOnInternalError(logger: Logger, tell: (error: unknown) => void = () => undefined): void {
  const end = (error: unknown): void => {
    tell(error);
    sendLastWords(messageOf(error));
    logger.error(
      { reason: error instanceof Error ? (error.stack ?? error.message) : String(error) },
      'internal error: the process ends',
    );
    endProcess(70);
  };
  process.on('uncaughtException', end);
  process.on('unhandledRejection', end);
}
