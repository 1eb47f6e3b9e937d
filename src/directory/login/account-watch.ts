/**
 * Ends sessions whose account has changed. The front end polls each storage group every second for any change, then
 * asks which accounts have changed, and checks their sessions. If the copy cannot tell, as after a failover, it checks
 * all, in batches. So polling misses nothing. Without a response, sessions continue.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { AccountsRequest, AccountsResponse, ChangedAccounts } from './account-requests.ts';
import { isSamePassword } from './imported-credential.ts';

export const accountWatchLimits = {
  /** The interval at which each storage group is polled. */
  intervalMs: 1_000,
  /** The interval at which the user directory is polled. */
  directoryIntervalMs: directoryLimits.userFreshMs,
};

/** The account and credentials on which a login depends. */
export interface HeldAccount {
  readonly storageGroup: string;
  readonly mailboxId: number;
  readonly guid: string;
  /** Absent for a mailbox or group that a delegate's access depends on. The first poll then sets it. */
  readonly generation?: number | undefined;
  /** The password hash. Null if the user directory has checked the password, or the session is a delegate's. */
  readonly phc: string | null;
  /** The hash of the app password, if the login used one. */
  readonly appPassword?: string | undefined;
  /** The hash of a stored web session. */
  readonly webSession?: string | undefined;
  /** The user's own password was the only proof, so the session ends when a second factor is needed. */
  readonly isSingleFactor?: boolean | undefined;
  /** For a delegate's session: the GUID whose full access to the mailbox, or membership in the group, is watched. */
  readonly userGuid?: string | undefined;
  /** That GUID had read-only access. The session ends when its kind of access changes. */
  readonly isReadOnly?: boolean | undefined;
  /** The protocols that were disabled at the time of the login. */
  readonly disabledProtocols?: readonly string[] | undefined;
  /** The session ends when this protocol is disabled for the account. */
  readonly protocol?: string | undefined;
  /** Whether the user directory still admits the user. Rejects with a Problem if it does not respond. */
  readonly isStillKnown?: (() => Promise<boolean>) | undefined;
}

export interface AccountWatchOptions {
  readonly ask: (storageGroup: string, request: AccountsRequest) => Promise<AccountsResponse | undefined>;
  readonly askForChanges: (storageGroup: string, sinceVersion: number) => Promise<ChangedAccounts | undefined>;
  /** The organisation's setting; false if absent. */
  readonly requiresSecondFactor?: (() => boolean) | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Session extends HeldAccount {
  readonly end: () => void;
  /** The accounts' version at the last poll. A new session has none: its password may have changed during the check. */
  version?: number;
  generation?: number | undefined;
}

export class AccountWatch {
  readonly #options: AccountWatchOptions;
  readonly #sessions = new Set<Session>();
  /**
   * The polling loops: one for each storage group and one for the directory, so that one that hangs delays no other.
   */
  readonly #rounds = new Map<string, { readonly sessions: Set<Session>; readonly cancel: Cancel }>();

  constructor(options: AccountWatchOptions) {
    this.#options = options;
  }

  /** Calls `end` at most once, and never after the returned function has cancelled the watch. */
  watch(account: HeldAccount, end: () => void): Cancel {
    const session: Session = { ...account, end };
    const { intervalMs, directoryIntervalMs } = accountWatchLimits;
    const { storageGroup, isStillKnown } = account;
    this.#sessions.add(session);
    const leaveGroup = this.#join(`group ${storageGroup}`, session, intervalMs, (all) =>
      this.#askCopy(storageGroup, all),
    );
    const leaveDirectory =
      isStillKnown && this.#join('directory', session, directoryIntervalMs, (all) => this.#askDirectory(all));
    return () => {
      this.#sessions.delete(session);
      leaveGroup();
      leaveDirectory?.();
    };
  }

  /** Adds the session to a polling loop, which runs for as long as it has sessions. */
  #join(name: string, session: Session, pauseMs: number, look: (sessions: Session[]) => Promise<void>): Cancel {
    const known = this.#rounds.get(name);
    const sessions = known?.sessions ?? new Set<Session>();
    const plan = (): void => {
      if (sessions.size > 0) this.#rounds.set(name, { sessions, cancel: this.#options.clock.after(pauseMs, run) });
    };
    const run = (): void => {
      const open = [...sessions].filter((each) => this.#sessions.has(each));
      look(open).then(plan, (error: unknown) => {
        if (!isProblem(error)) this.#options.logger.error({ error: messageOf(error) }, 'accounts: internal error');
        plan();
      });
    };
    sessions.add(session);
    if (known === undefined) plan();
    return () => {
      if (!sessions.delete(session) || sessions.size > 0) return;
      this.#rounds.get(name)?.cancel();
      this.#rounds.delete(name);
    };
  }

  async #askCopy(storageGroup: string, sessions: readonly Session[]): Promise<void> {
    if (this.#options.requiresSecondFactor?.())
      for (const session of sessions) if (session.isSingleFactor) this.#end(session);
    const now = await this.#options.ask(storageGroup, { mailboxIds: [] });
    if (now === undefined) return;
    const outdated = sessions.filter(({ version }) => version !== now.version);
    const due = await this.#skipUnchanged(storageGroup, outdated);
    while (due.length > 0) {
      const some = due.splice(0, directoryLimits.maxAccountsAtOnce);
      const response = await this.#options.ask(storageGroup, questionAbout(some));
      if (response === undefined) return;
      for (const [index, session] of some.entries()) {
        const account = response.accounts[index];
        session.version = response.version;
        session.generation ??= account?.generation ?? 0;
        if (!stillHolds(session, account)) this.#end(session);
      }
    }
  }

  /** Returns the sessions that need a check, and gives the others the current version. */
  async #skipUnchanged(storageGroup: string, sessions: readonly Session[]): Promise<Session[]> {
    const due: Session[] = [];
    for (const [version, alike] of Map.groupBy(sessions, (session) => session.version)) {
      const changes = version === undefined ? undefined : await this.#options.askForChanges(storageGroup, version);
      const changed = new Set(changes?.mailboxIds);
      for (const session of alike) {
        // A delegate's right may also depend on nested groups, which the session does not name.
        if (!changes?.mailboxIds || changed.has(session.mailboxId) || session.userGuid !== undefined) due.push(session);
        else session.version = changes.version;
      }
    }
    return due;
  }

  /** Checks the sessions one at a time, to leave the directory's capacity to logins. */
  async #askDirectory(sessions: readonly Session[]): Promise<void> {
    for (const session of sessions) {
      try {
        if (this.#sessions.has(session) && (await session.isStillKnown?.()) === false) this.#end(session);
      } catch (error) {
        if (!isProblem(error)) throw error;
      }
    }
  }

  #end(session: Session): void {
    if (!this.#sessions.delete(session)) return;
    const { storageGroup, mailboxId } = session;
    this.#options.logger.info({ storageGroup, mailboxId }, 'a session ends: its account has changed');
    session.end();
  }
}

function questionAbout(sessions: readonly Session[]): AccountsRequest {
  const mailboxIds = sessions.map(({ mailboxId }) => mailboxId);
  const userGuids = sessions.map(({ userGuid }) => userGuid ?? null);
  return userGuids.some(Boolean) ? { mailboxIds, userGuids } : { mailboxIds };
}

function stillHolds(session: Session, account: AccountsResponse['accounts'][number] | undefined): boolean {
  if (!account || !isSamePassword(account.phc, session.phc) || account.generation !== session.generation) return false;
  if (account.guid !== session.guid || account.isReadOnly !== session.isReadOnly) return false;
  if (session.protocol !== undefined && account.disabledProtocols?.includes(session.protocol)) return false;
  if (session.isSingleFactor && account.needsSecondFactor) return false;
  if (session.webSession !== undefined && !account.webSessions?.includes(session.webSession)) return false;
  return session.appPassword === undefined || account.appPasswords?.includes(session.appPassword) === true;
}
