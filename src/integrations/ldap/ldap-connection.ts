/**
 * One connection to one LDAP server, with guards around the library ldapts. The library would buffer an endless
 * response, and an exception while it reads would terminate the process. It also reconnects by itself without StartTLS,
 * which would send a password in the clear, so a closed connection is never reopened here.
 */

import net from 'node:net';
import tls from 'node:tls';
import { Client, type Entry, type Filter, ResultCodeError, type SearchOptions } from 'ldapts';
import { Mutex } from '../../base/async/mutex.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import type { DirectorySettings } from '../../copy-api/mailflow/settings-methods.ts';
import { trustedAuthorities } from '../../platform/certificates/trusted-authorities.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { GUID_ATTRIBUTE } from './ldap-entries.ts';
import { photoAttributes } from './ldap-profile.ts';
import type { LdapLimits } from './limits.ts';

/**
 * The result codes (RFC 4511 4.1.9) that reject a login: the credentials are wrong, or the entry has no password or may
 * not use it.
 */
const REFUSED = new Set([19, 48, 49, 50, 53]);
const NO_SUCH_OBJECT = 32;
const REFERRAL = 10;
/** The result codes that concern the server and not the request: a protocol error, TLS is required, or it is busy. */
const OF_SERVER = new Set([2, 8, 13, 51]);
/** A server that chains to another server may return this code for a single entry. */
const UNAVAILABLE = 52;

export interface LdapQuery {
  readonly base: string;
  readonly scope: 'base' | 'sub';
  readonly filter: Filter;
  readonly attributes: readonly string[];
  /** Further entries are cut off. If absent, all entries are read in pages (RFC 2696). */
  readonly maxEntries?: number;
}

export class LdapConnection {
  readonly #client: Client;
  readonly #settings: DirectorySettings;
  readonly #url: URL;
  readonly #limits: LdapLimits;
  /** Paged searches run one at a time, because OpenLDAP keeps only one position for each connection. */
  readonly #paging = new Mutex();
  #receivedBytes = 0;
  #state: 'new' | 'begun' | 'ended' = 'new';

  /** `server`: ldaps://name:port or ldap://name:port. Nothing is sent before the first request. */
  constructor(settings: DirectorySettings, server: string, limits: LdapLimits) {
    this.#limits = limits;
    this.#settings = settings;
    this.#url = new URL(server);
    this.#client = new Client({
      url: server,
      connectTimeout: limits.connectTimeoutMs,
      timeout: limits.responseTimeoutMs,
      ...(this.#url.protocol === 'ldaps:' && { tlsOptions: this.#tlsOptions() }),
      createConnection: ((port: number, host: string) => {
        this.#begin();
        return this.#bounded(net.connect(port, host));
      }) as typeof net.connect,
      createSecureConnection: ((...args: Parameters<typeof tls.connect>) => {
        if (typeof args[0] !== 'object') this.#begin(); // otherwise it is the same connection, after StartTLS
        return this.#bounded(tls.connect(...args));
      }) as typeof tls.connect,
    });
  }

  get isOpen(): boolean {
    return this.#state === 'begun' && this.#client.isConnected;
  }

  /** Connects and binds as the lookup account. Problem('DirectoryAway') */
  async open(): Promise<void> {
    const { user, password } = this.#settings;
    await this.#secure();
    if (user === null) return;
    const isRight = await this.isRight(user, password ?? '').catch((error: unknown) => {
      throw isProblem(error, 'EntryUnreadable') ? this.#away((error as Problem).cause) : error;
    });
    if (!isRight)
      throw temporaryProblem(
        'DirectoryAway',
        `Cannot look up users at ${this.#url.host}: it refuses ${user} with this password. Correct them with Set-LdapDirectory.`,
      );
  }

  /** Whether `dn` has this password. Problem('EntryUnreadable' | 'DirectoryAway') */
  async isRight(dn: string, password: string): Promise<boolean> {
    // A server treats a bind without a name or password as anonymous, and reports success (RFC 4513 5.1.2).
    if (dn === '' || password === '') return false;
    await this.#secure();
    try {
      await this.#answered(this.#client.bind(dn, password));
      return true;
    } catch (error) {
      if (error instanceof ResultCodeError && REFUSED.has(error.code)) return false;
      throw isOfEntry(error) && error.code !== UNAVAILABLE ? unreadable(dn, error) : this.#away(error);
    }
  }

  /** Reading an entry that does not exist returns no entries. Problem('EntryUnreadable' | 'DirectoryAway') */
  async search(request: LdapQuery): Promise<readonly Entry[]> {
    const { base, scope, maxEntries } = request;
    try {
      if (maxEntries === undefined) return await this.#inPages(request);
      const options = { ...optionsOf(request), sizeLimit: maxEntries };
      return (await this.#answered(this.#client.search(base, options))).searchEntries;
    } catch (error) {
      if (!isOfEntry(error)) throw this.#away(error);
      if (scope === 'base' && error.code === NO_SUCH_OBJECT) return [];
      if ((scope === 'sub' && error.code === UNAVAILABLE) || !(await this.#showsBase())) throw this.#away(error);
      throw unreadable(scope === 'base' ? base : String(request.filter).slice(0, 200), error);
    }
  }

  /** Whether the base DN is readable. If so, an error concerned only one request, and the server stays in use. */
  async #showsBase(): Promise<boolean> {
    const response = this.#client.search(this.#settings.baseDn, { scope: 'base', attributes: ['objectClass'] });
    return this.#answered(response).then(
      () => true,
      () => false,
    );
  }

  #inPages(request: LdapQuery): Promise<readonly Entry[]> {
    return this.#paging.run(() => this.#readPages(request));
  }

  /** If the server refuses paging, one unpaged search is sent instead, which returns all entries or an error. */
  async #readPages(request: LdapQuery): Promise<readonly Entry[]> {
    const { pageEntries: pageSize, maxGroupEntries } = this.#limits;
    const pages = this.#client.searchPaginated(request.base, { ...optionsOf(request), paged: { pageSize } });
    const entries: Entry[] = [];
    for (let count = 0; count <= maxGroupEntries;) {
      const page = await this.#answered(pages.next()).catch((error: unknown) => {
        if (count > 0 || !isOfEntry(error)) throw error;
      });
      if (page === undefined)
        return (await this.#answered(this.#client.search(request.base, optionsOf(request)))).searchEntries;
      if (page.done === true) return entries;
      for (const entry of page.value.searchEntries) entries.push(entry);
      count += Math.max(1, page.value.searchEntries.length);
    }
    throw new Error('its paged response does not end');
  }

  close(): void {
    this.#state = 'ended';
    this.#client.unbind().catch(() => undefined);
  }

  #begin(): void {
    if (this.#state !== 'new') throw new Error('the connection has ended');
    this.#state = 'begun';
  }

  /** Runs StartTLS on a plain connection. It must be called before a password is sent. */
  async #secure(): Promise<void> {
    if (this.#state !== 'new' || this.#url.protocol === 'ldaps:' || !this.#settings.requiresTls) return;
    try {
      await this.#answered(this.#client.startTLS(this.#tlsOptions()));
    } catch (error) {
      this.close();
      throw this.#away(error);
    }
  }

  #tlsOptions(): tls.ConnectionOptions {
    const host = this.#url.hostname.replace(/^\[|\]$/g, '');
    const { authority } = this.#settings;
    return {
      host,
      ...(net.isIP(host) === 0 && { servername: host }),
      ...(authority === null ? { secureContext: trustedAuthorities() } : { ca: authority }),
      rejectUnauthorized: true,
    };
  }

  /** Limits the total time. The library's own timeout catches a silent server, but not one that trickles data. */
  #answered<T>(response: Promise<T>): Promise<T> {
    this.#receivedBytes = 0;
    const limitMs = this.#limits.connectTimeoutMs + this.#limits.responseTimeoutMs;
    return withTimeout(machineClock, limitMs, response, () => {
      this.close();
      throw new Error(`no response within ${limitMs} ms`);
    });
  }

  #bounded<S extends net.Socket>(socket: S): S {
    socket.on('data', (bytes: Buffer) => {
      this.#receivedBytes += bytes.length;
      if (this.#receivedBytes > this.#limits.maxResponseBytes) socket.destroy(new Error('the response is too large'));
    });
    socket.once('close', () => {
      this.#state = 'ended';
    });
    endOnThrow(socket);
    return socket;
  }

  #away(error: unknown): Problem {
    return new Problem(
      'DirectoryAway',
      `Cannot query the directory server ${this.#url.host}: ${messageOf(error).split('\n').at(-1)}. Run Test-LdapDirectory to check it.`,
      { temporary: true, cause: error },
    );
  }
}

function optionsOf({ scope, filter, attributes }: LdapQuery): SearchOptions {
  return { scope, filter, attributes: [...attributes], explicitBufferAttributes: [GUID_ATTRIBUTE, ...photoAttributes] };
}

function isOfEntry(error: unknown): error is ResultCodeError {
  return error instanceof ResultCodeError && !OF_SERVER.has(error.code);
}

/** Referrals are not followed: the lookup account's password would go to a server that no administrator has named. */
function unreadable(what: string, error: ResultCodeError): Problem {
  const why =
    error.code === REFERRAL ? 'the server refers to another one' : `the server returns ${error.name} (${error.code})`;
  return new Problem('EntryUnreadable', `Cannot read ${what}: ${why}. Correct it in the directory.`, {
    temporary: true,
    cause: error,
  });
}

/** The library parses the messages of a chunk recursively, so a few thousand tiny ones overflow the stack. */
function endOnThrow(socket: net.Socket): void {
  const emit = socket.emit.bind(socket) as (event: string | symbol, ...values: unknown[]) => boolean;
  socket.emit = (event: string | symbol, ...values: unknown[]): boolean => {
    try {
      return emit(event, ...values);
    } catch (error) {
      if (event !== 'data') throw error;
      socket.destroy(new Error(`its response cannot be read: ${messageOf(error)}`));
      return true;
    }
  };
}
