/**
 * The connection to the IMAP server that mail is imported from. It reconnects when the server closes it, as Dovecot
 * does over one unreadable message. So a request ends in a response, a failure of the requested item, or a lost server.
 * A request that is throttled, meets an outage, or has an expired token is repeated on a new connection.
 */
import { ImapFlow } from 'imapflow';
import type { imapAccount } from '../../../admin/transfer-methods.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import { isProblem, messageOf, Problem } from '../../../base/problem.ts';
import { SECOND_MS } from '../../../base/units.ts';
import type { Checked } from '../../../base/wire/method.ts';
import { trustedAuthorities } from '../../../platform/certificates/trusted-authorities.ts';
import { importLimits } from '../limits.ts';
import { ApplicationTokens } from './application-tokens.ts';
import { type Interruption, interruptionIn, NOT_CONNECTED } from './exchange.ts';

export type ImapAccount = Checked<typeof imapAccount>;

const THIS_MACHINE = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/;
const TOKEN_METHODS = ['AUTH=OAUTHBEARER', 'AUTH=XOAUTH2'];
/** These codes refuse a login for a reason other than its password (RFC 5530 3). */
const TEMPORARY_CODES = ['UNAVAILABLE', 'LIMIT', 'OVERQUOTA', 'INUSE'];
const QUOTED_CHARACTERS = 200;
/** Hiding a shorter secret would garble ordinary words. */
const MIN_HIDDEN_CHARACTERS = 4;

export class OldServer {
  readonly #account: ImapAccount;
  readonly #clock: Clock;
  readonly #tokens: ApplicationTokens | undefined;
  #client: ImapFlow | undefined;
  /** The password or token of the last login. */
  #secret = '';
  #hasLoggedIn = false;
  /** The interruption that ended the last connection, until it is handled. */
  #interruption: Interruption | undefined;
  #sinceProgress = { interruptions: 0, outages: 0, pausedMs: 0 };
  #isLoggingIn = false;
  /** Called for each pause. */
  onProgress: (line: string) => void = () => undefined;
  /** The number of reconnections, not counting those for interruptions and renewed tokens. */
  losses = 0;
  /** The text of the BYE that ended the last connection, in parentheses after a space. Empty without one. */
  farewell = '';

  constructor(account: ImapAccount, clock: Clock) {
    this.#account = account;
    this.#clock = clock;
    this.#tokens = account.application && new ApplicationTokens(account.application, clock);
  }

  /**
   * Connects if necessary, and repeats `ask` after each interruption. Problem('SourceUnreachable' | 'SourceRefused' |
   * 'ApplicationRefused' | 'SourceThrottled' | 'SourceLost'), and the errors of `ask`.
   */
  async request<T>(ask: (client: ImapFlow) => Promise<T>): Promise<T> {
    for (;;) {
      const client = await this.#usable();
      try {
        const result = await ask(client);
        if (!this.#isInterrupted(byeOf(client))) {
          this.noteProgress();
          return result;
        }
      } catch (error) {
        if (isOwnFailure(error) || !this.#isInterrupted(responseIn(error), byeOf(client))) throw error;
      }
    }
  }

  /**
   * Runs `ask` with the folder opened read-only. Resolves to the reason for a failure, or to undefined. Throws the
   * Problems of `request`.
   */
  async attempt(box: string, ask: (client: ImapFlow) => Promise<void>): Promise<string | undefined> {
    try {
      await this.request(async (client) => {
        const lock = await client.getMailboxLock(box, { readOnly: true });
        try {
          await ask(client);
        } finally {
          lock.release();
        }
      });
      if (this.#client?.usable) return undefined;
    } catch (error) {
      if (isOwnFailure(error)) throw error;
      if (this.#client?.usable) return this.#printable(responseIn(error) ?? messageOf(error));
    }
    // Reconnect first: a message must not be blamed if the whole server is gone.
    await this.#usable();
    return `it closes the connection${this.farewell}`;
  }

  /** An import that advances may be interrupted any number of times. */
  noteProgress(): void {
    this.#sinceProgress = { interruptions: 0, outages: 0, pausedMs: 0 };
  }

  close(): void {
    this.#client?.close();
  }

  async #usable(): Promise<ImapFlow> {
    const last = this.#client;
    const isInterrupted = this.#isInterrupted(byeOf(last));
    if (last?.usable && !isInterrupted && !this.#tokens?.isExpiring) return last;
    if (last === undefined) return this.#connect();
    if (!last.usable && !isInterrupted) this.losses += 1;
    this.farewell = this.#quoted(byeOf(last));
    const isLost = !last.usable;
    try {
      return await this.#connect();
    } catch (error) {
      if (!isLost || isProblem(error, 'SourceThrottled') || isProblem(error, 'ApplicationRefused')) throw error;
      const state = `Cannot continue reading the old server: it has closed the connection${this.farewell}`;
      throw new Problem('SourceLost', `${state}. ${messageOf(error)} Then run the command again.`);
    }
  }

  async #connect(): Promise<ImapFlow> {
    for (;;) {
      this.close();
      await this.#waitOutInterruption();
      const accessToken = (await this.#tokens?.get()) ?? this.#account.accessToken;
      const client = this.#newClient(accessToken);
      let failure: unknown;
      this.#isLoggingIn = true;
      try {
        await client.connect();
        if (this.#interruption === undefined) {
          [this.#hasLoggedIn, this.#isLoggingIn] = [true, false];
          return client;
        }
      } catch (error) {
        failure = error;
      }
      const said = responseIn(failure) ?? byeOf(client);
      if (!this.#isInterrupted(said)) throw cannotOpen(failure, this.#account, client, this.#quoted(said));
    }
  }

  #newClient(accessToken: string | undefined): ImapFlow {
    const { host, port, isTls, user, password: pass = '', acceptsAnyCertificate } = this.#account;
    // The IMAP client hides some refusals, and waits out throttling itself: silently, for at most 5 minutes, and only
    // until the server closes the connection, as Exchange then does. Only its log shows every such response.
    const closeIfInterrupted = (said: string | undefined): void => {
      if (client === this.#client && this.#isInterrupted(said)) setImmediate(() => client.close());
    };
    const warn = (entry: { readonly err?: unknown }): void => closeIfInterrupted(responseIn(entry.err));
    // Exchange can refuse a command without its tag, and then never completes it.
    const debug = ({ src, msg }: { readonly src?: unknown; readonly msg?: unknown }): void => {
      if (src === 's' && typeof msg === 'string' && msg.startsWith('* BAD ')) closeIfInterrupted(msg);
    };
    const ignore = (): void => undefined;
    const client: ImapFlow = new ImapFlow({
      host,
      port,
      secure: isTls,
      ...(isTls || THIS_MACHINE.test(host) ? {} : { doSTARTTLS: true }),
      auth: accessToken === undefined ? { user, pass } : { user, accessToken },
      tls: acceptsAnyCertificate
        ? { rejectUnauthorized: false }
        : { rejectUnauthorized: true, secureContext: trustedAuthorities() },
      logger: { trace: ignore, debug, info: ignore, warn, error: warn, fatal: ignore },
      disableAutoIdle: true,
    });
    // The pending command receives the error.
    client.on('error', ignore);
    this.#client = client;
    this.#secret = accessToken ?? pass;
    return client;
  }

  /** Notes the first of the server's texts that is an interruption. */
  #isInterrupted(...texts: (string | undefined)[]): boolean {
    for (const text of texts) {
      const found = interruptionIn(text);
      // Before the first login, "not connected" means a missing permission. Only an application can renew its token.
      const isFinal =
        (found?.kind === 'notConnected' && !this.#hasLoggedIn) || (found?.kind === 'tokenExpired' && !this.#tokens);
      // Exchange also says "unavailable" of a folder or message that it can never read. The others must still come.
      const isLasting =
        found?.kind === 'unavailable' &&
        !this.#isLoggingIn &&
        this.#sinceProgress.outages >= importLimits.outageRetries;
      if (!isFinal && !isLasting) this.#interruption ??= found;
    }
    return this.#interruption !== undefined;
  }

  /** Problem('SourceThrottled') */
  async #waitOutInterruption(): Promise<void> {
    if (this.#interruption === undefined) return;
    const { kind, pauseMs: firstMs, said } = this.#interruption;
    const since = this.#sinceProgress;
    const isOutage = kind === 'unavailable';
    const pauseMs = isOutage ? Math.min(firstMs * 2 ** since.outages++, importLimits.assumedPauseMs) : firstMs;
    since.interruptions += 1;
    since.pausedMs += pauseMs;
    if (since.interruptions > importLimits.interruptionsInARow || since.pausedMs > importLimits.pausesInARowMs) {
      const why = `Cannot continue reading the old server: it keeps deferring requests${this.#quoted(said)}`;
      throw new Problem('SourceThrottled', `${why}. Run the command again later.`);
    }
    if (kind !== 'throttled' && !isOutage) this.#tokens?.discard();
    const state = isOutage ? 'unavailable' : 'throttling';
    if (pauseMs > 0) this.onProgress(`The old server is ${state}: waiting ${Math.ceil(pauseMs / SECOND_MS)} s`);
    await sleep(this.#clock, pauseMs);
    this.#interruption = undefined;
  }

  /** The Problem for a failure outside of `attempt`. */
  lost(error: unknown): Problem {
    const why = messageOf(error).replace(/\.$/, '') + this.#quoted(responseIn(error) ?? byeOf(this.#client));
    return new Problem('SourceLost', `Cannot continue reading the old server: ${why}. Run the command again.`);
  }

  #quoted(said: string | undefined): string {
    return said === undefined ? '' : ` (it said "${this.#printable(said)}")`;
  }

  /** Removes secrets: some servers echo a refused command, including its password. */
  #printable(said: string): string {
    const secret = this.#secret;
    const text = secret.length < MIN_HIDDEN_CHARACTERS ? said : said.replaceAll(secret, '***');
    return text.replace(/\p{Cc}/gu, ' ').slice(0, QUOTED_CHARACTERS);
  }
}

/** A Problem, or a failure of this host's disk: no fault of the requested item. */
function isOwnFailure(error: unknown): boolean {
  return isProblem(error) || (error instanceof Error && 'path' in error && 'syscall' in error);
}

/** The text of a NO or BAD. */
function responseIn(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const said = 'responseText' in error ? error.responseText : 'response' in error ? error.response : undefined;
  return typeof said === 'string' && said !== '' ? said : undefined;
}

function byeOf(client: ImapFlow | undefined): string | undefined {
  return client !== undefined && 'byeReason' in client && typeof client.byeReason === 'string'
    ? client.byeReason
    : undefined;
}

function cannotOpen(error: unknown, account: ImapAccount, client: ImapFlow, said: string): Problem {
  const takesTokens = TOKEN_METHODS.some((name) => client.capabilities.has(name));
  const isRefused =
    (error instanceof Error && 'authenticationFailed' in error && error.authenticationFailed === true) ||
    // The IMAP client's error if the server offers no mechanism for tokens.
    messageOf(error).startsWith('Unsupported authentication mechanism');
  const code = error instanceof Error && 'serverResponseCode' in error ? error.serverResponseCode : undefined;
  if (TEMPORARY_CODES.includes(String(code)))
    return new Problem(
      'SourceRefused',
      `Cannot log in to the old server${said}: it refuses logins for now. Wait a while.`,
    );
  if (isRefused)
    return new Problem(
      'SourceRefused',
      `Cannot log in to the old server${said}: ${whyRefused(account, takesTokens, said)}.`,
    );
  const isUntrusted = /certificate|self.signed/i.test(messageOf(error));
  const next = isUntrusted ? 'If it is the right server, add -AcceptUntrustedCertificates' : 'Check its name and port';
  return new Problem('SourceUnreachable', `Cannot connect to the old server: ${messageOf(error)}${said}. ${next}.`);
}

function whyRefused({ accessToken, application, user }: ImapAccount, takesTokens: boolean, said: string): string {
  if ((accessToken ?? application) === undefined)
    return `wrong user or password${takesTokens ? '. If it wants a token, give -OAuthToken' : ''}`;
  if (!takesTokens) return 'it does not accept OAuth tokens. Give -Password';
  if (application !== undefined && NOT_CONNECTED.test(said))
    return `the application cannot open ${user}. In Exchange Online, give it FullAccess with Add-MailboxPermission, and check Get-CASMailbox for ImapEnabled`;
  if (application !== undefined)
    return `it does not accept the application's token for ${user}. Check that name, the consent to IMAP.AccessAsApp, New-ServicePrincipal and Add-MailboxPermission`;
  return 'the token has expired, or is not for this user and IMAP. Get a new one';
}
