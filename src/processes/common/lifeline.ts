/**
 * What every role process shares: it ends with the service that started it, and never goes on with an error of ours.
 */

import type { TestAlertResults } from '../../admin/alerts/alert-methods.ts';
import type { FrontEndReport, FrontEndTraffic } from '../../admin/context.ts';
import type { OpenSession } from '../../admin/recipients/access/session-methods.ts';
import type { LastLogin, LoginAccount } from '../../admin/recipients/login-methods.ts';
import type { TurnTimes } from '../../base/async/turns.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { handlersFor, noticesFor } from '../../base/wire/calls.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { IpcChannel } from '../../platform/network/ipc-channel.ts';
import { endProcess } from '../../platform/process/end-process.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { sendExitReason } from '../../platform/process/pulse.ts';
import { TurnWatch } from '../../platform/process/turn-watch.ts';
import { rereadSettings } from './local-settings.ts';

export interface ReadRequest {
  readonly storageGroup: string;
  readonly limitMs: number;
}

export interface RoleReport {
  /** Storage groups whose active copy the process does not find. */
  readonly lost: readonly string[];
  readonly traffic: FrontEndTraffic;
  /** Is added to what the role says. */
  readonly turns?: TurnTimes;
  readonly sendsAlerts?: boolean;
  readonly alertFile?: NonNullable<FrontEndReport['alertFile']>;
  /** Why the directory of people cannot be asked; null: it can. Absent: there is none. */
  readonly directoryFault?: string | null;
  /** What is wrong with single entries there. */
  readonly entryFault?: string | null;
  readonly portFaults?: readonly string[];
  readonly spamFilter?: FrontEndReport['spamFilter'];
}

/** A service that is gone may be there again: what is still open then is cut off. */
const ORPHAN_LIMIT_MS = 1_000;

/** What the service tells a front end. */
export interface RoleNotices {
  /** The hosts in holdfast.yaml are others than before. */
  readonly onHostsChanged: () => void;
  /** All further addresses where people come in from now on. */
  readonly onAddresses: (addresses: readonly string[]) => void;
  /** Something in the cluster has changed: who shows it looks at it. */
  readonly onClusterNews: () => void;
}

/** What the service asks a front end. */
export interface RoleRequests {
  readonly isThere: () => true;
  readonly report: () => RoleReport;
  /** Resolves with why it cannot; null: it has read. */
  readonly read: (request: ReadRequest) => Promise<string | null>;
  /** Resolves when its disk has synced. */
  readonly probe: () => Promise<void>;
  readonly lastLogins: (addresses: readonly string[]) => readonly (LastLogin | null)[];
  readonly recentLogins: (account: LoginAccount) => readonly LastLogin[];
  readonly openSessions: (guid: string) => readonly OpenSession[];
  readonly testAlert: () => Promise<TestAlertResults>;
  /** What the service has noted (local-settings.ts) holds from the answer on. */
  readonly rereadSettings: () => Promise<void>;
}

/** Only a hub has a disk that somebody waits for, and only access shows the cluster. */
export interface RoleHandlers
  extends Omit<RoleNotices, 'onClusterNews'>,
    Pick<RoleRequests, 'report' | 'read' | 'lastLogins' | 'recentLogins' | 'openSessions'>,
    Partial<Pick<RoleNotices & RoleRequests, 'onClusterNews' | 'probe' | 'testAlert'>> {
  /** After the settings were read again. */
  readonly onSettings: () => Promise<void> | void;
  readonly stop: () => Promise<void>;
}

/** Calls `stop` once, when the service asks (SIGTERM) or is gone; then the process ends. */
export function endWithService(logger: Logger, duties: RoleHandlers): void {
  let isStopping = false;
  serveRequests(duties);
  const end = (why: string, code: number): void => {
    if (isStopping) return;
    isStopping = true;
    logger.info({ why }, 'the process ends');
    duties.stop().then(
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
}

function serveRequests(duties: RoleHandlers): void {
  const { report, read, lastLogins, recentLogins, probe, onHostsChanged, onAddresses, onClusterNews } = duties;
  const turns = new TurnWatch();
  new Rpc(new IpcChannel(process, 'service'), {
    clock: machineClock,
    handlers: handlersFor<RoleRequests>({
      isThere: () => true,
      report: () => ({ ...report(), turns: turns.report() }),
      probe: async () => probe?.(),
      read,
      lastLogins,
      recentLogins,
      openSessions: duties.openSessions,
      testAlert: async () => (await duties.testAlert?.()) ?? [],
      rereadSettings: async () => {
        rereadSettings();
        await duties.onSettings();
      },
    }),
    notices: noticesFor<RoleNotices>({ onHostsChanged, onAddresses, onClusterNews: () => onClusterNews?.() }),
  });
}

/** `tell` hears of it first: a service has somebody who reads its standard error. */
export function endOnInternalError(logger: Logger, tell: (error: unknown) => void = () => undefined): void {
  const end = (error: unknown): void => {
    tell(error);
    sendExitReason(messageOf(error));
    logger.error(
      { reason: error instanceof Error ? (error.stack ?? error.message) : String(error) },
      'internal error: the process ends',
    );
    endProcess(70);
  };
  process.on('uncaughtException', end);
  process.on('unhandledRejection', end);
}
