/** A front end's side of its link to the service. The process exits with the service, and on any internal error. */

import type { TestAlertResults } from '../../admin/alerts/alert-methods.ts';
import type { FrontEndReport, FrontEndTraffic } from '../../admin/context.ts';
import type { RaisedAlert } from '../../admin/monitoring/alerts.ts';
import type { OpenSession } from '../../admin/recipients/access/session-methods.ts';
import type { LastLogin, LoginAccount, RecordedLogin } from '../../admin/recipients/sign-in/login-methods.ts';
import type { TurnTimes } from '../../base/async/turns.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { DiskProbe } from '../../base/watchdog.ts';
import { handlersFor, noticesFor } from '../../base/wire/calls.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { IpcChannel } from '../../platform/network/channels/ipc-channel.ts';
import { endProcess } from '../../platform/process/end-process.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { sendExitReason } from '../../platform/process/pulse.ts';
import { TurnWatch } from '../../platform/process/turn-watch.ts';
import { rereadSettings } from './local-settings.ts';
import type { LoginChanges, LoginCursor, LoginTable } from './login-table.ts';

export interface ReadRequest {
  readonly storageGroup: string;
  readonly limitMs: number;
}

export interface RoleReport {
  /** Storage groups whose active copy the process does not find. */
  readonly lost: readonly string[];
  readonly traffic: FrontEndTraffic;
  /** Event-loop delays. `serveRequests` adds them to the role's report. */
  readonly turns?: TurnTimes;
  readonly sendsAlerts?: boolean;
  readonly alertFile?: NonNullable<FrontEndReport['alertFile']>;
  /** Why the LDAP directory cannot be queried. Null if it can, absent if none is configured. */
  readonly directoryFault?: string | null;
  /** What is wrong with single entries of that directory. */
  readonly entryFault?: string | null;
  readonly portFaults?: readonly string[];
  readonly spamFilter?: FrontEndReport['spamFilter'];
  readonly spamTraining?: FrontEndReport['spamTraining'];
}

/** After the service has died, open work is cut off this soon, because a new service may be starting. */
const ORPHAN_LIMIT_MS = 1_000;

/** Notices from the service to a front end. */
export interface RoleNotices {
  /** The list of hosts has changed. */
  readonly onHostsChanged: () => void;
  /** The complete list of additional addresses on which to listen, and those to which clients are led already. */
  readonly onAddresses: (addresses: readonly string[], announced: readonly string[]) => void;
  /** The cluster's state has changed, so the console should refresh. */
  readonly onClusterNews: () => void;
  /** The logins of these mailboxes must be deleted. */
  readonly onErased: (erasures: readonly RecordedLogin[]) => void;
}

/** Requests from the service to a front end. */
export interface RoleRequests {
  readonly isThere: () => true;
  readonly report: () => RoleReport;
  /** Resolves with the reason why the storage group cannot be read, or with null. */
  readonly read: (request: ReadRequest) => Promise<string | null>;
  readonly probe: DiskProbe;
  readonly lastLogins: (addresses: readonly string[]) => readonly (LastLogin | null)[];
  readonly recentLogins: (account: LoginAccount) => readonly LastLogin[];
  readonly loginChanges: (cursor: LoginCursor | null) => LoginChanges;
  readonly openSessions: (guid: string) => readonly OpenSession[];
  readonly testAlert: () => Promise<TestAlertResults>;
  /** `to` is null for the operator's postmaster. False from a process that sends no alerts. Problem('AlertNotSent') */
  readonly mailReport: (to: string | null, report: RaisedAlert) => Promise<boolean>;
  /** The settings that the service has written (local-settings.ts) are in effect when this resolves. */
  readonly rereadSettings: () => Promise<void>;
}

/** Only a hub has a disk that clients wait for, and only the access process serves the console. */
export interface RoleHandlers
  extends Omit<RoleNotices, 'onClusterNews' | 'onErased'>,
    Pick<RoleRequests, 'report' | 'read' | 'openSessions'>,
    Partial<Pick<RoleNotices & RoleRequests, 'onClusterNews' | 'probe' | 'testAlert' | 'mailReport'>> {
  readonly logins: Pick<LoginTable, 'of' | 'recent' | 'changes' | 'merge'>;
  /** Called after the settings were read again. */
  readonly onSettings: () => Promise<void> | void;
  readonly stop: () => Promise<void>;
}

/** Calls `stop` once, on SIGTERM or when the service has died, and then exits. */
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
  const { report, read, logins, probe, onHostsChanged, onAddresses, onClusterNews } = duties;
  const turns = new TurnWatch();
  new Rpc(new IpcChannel(process, 'service'), {
    clock: machineClock,
    handlers: handlersFor<RoleRequests>({
      isThere: () => true,
      report: () => ({ ...report(), turns: turns.report() }),
      probe: async (recentMs) => probe?.(recentMs),
      read,
      lastLogins: (names) => logins.of(names),
      recentLogins: (account) => logins.recent(account),
      loginChanges: (cursor) => logins.changes(cursor ?? undefined),
      openSessions: duties.openSessions,
      testAlert: async () => (await duties.testAlert?.()) ?? [],
      mailReport: async (to, text) => (await duties.mailReport?.(to, text)) ?? false,
      rereadSettings: async () => {
        rereadSettings();
        await duties.onSettings();
      },
    }),
    notices: noticesFor<RoleNotices>({
      onHostsChanged,
      onAddresses,
      onClusterNews: () => onClusterNews?.(),
      onErased: (erasures) => void logins.merge(erasures),
    }),
  });
}

/** `tell` gets the error first. The service uses it to write to stderr, which an administrator reads. */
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
