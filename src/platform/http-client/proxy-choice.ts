/**
 * Decides from HTTPS_PROXY and NO_PROXY whether a connection goes through a proxy. No standard defines them, so this
 * follows curl, with which administrators test their settings. Node's own support differs: it knows no CIDR ranges,
 * does not extend `example.com` to its subdomains, ignores a proxy without a scheme, and puts the password of a
 * malformed URL into its error.
 *
 * Unlike curl, this never sends a loopback address to a proxy on another machine, which would connect to itself.
 */

import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { unescape as percentDecoded } from 'node:querystring';
import { AddressSet } from '../../base/wire/address-set.ts';
import { cardAddresses } from '../network/network-cards.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface HttpProxy {
  /** Scheme, host and port, without credentials, so it is safe in messages. */
  readonly origin: string;
  /** The value of Proxy-Authorization. */
  readonly authorization: string | undefined;
}

/**
 * Returns undefined for a direct connection. `host` is a name, or an address without brackets. Throws if the variable
 * is unusable.
 */
export function proxyFor(host: string, port: number, environment: Environment): HttpProxy | undefined {
  const variable = environment['https_proxy']?.trim() ? 'https_proxy' : 'HTTPS_PROXY';
  const value = environment[variable]?.trim();
  if (!value) return undefined;
  const exceptions = (environment['no_proxy'] || environment['NO_PROXY'] || '').toLowerCase().split(/[\s,]+/);
  const target = host.toLowerCase().replace(/\.$/, '');
  if (exceptions.some((entry) => covers(entry, target, port))) return undefined;
  const proxy = parseProxy(variable, value);
  return isLoopback(target) && !isOnThisMachine(proxy) ? undefined : proxy;
}

function isLoopback(host: string): boolean {
  return ['localhost', '127.0.0.0/8', '::1'].some((entry) => covers(entry, host, 0));
}

function isOnThisMachine({ origin }: HttpProxy): boolean {
  const host = new URL(origin).hostname.replace(/[[\]]/g, '');
  if (isLoopback(host) || host === hostname().toLowerCase()) return true;
  return cardAddresses().some(({ address }) => address === host);
}

function parseProxy(variable: string, value: string): HttpProxy {
  const url = URL.parse(value.includes('://') ? value : `http://${value}`);
  // An unescaped `/`, `?` or `#` in a password makes the user name the host, and may make digits of the password the
  // port.
  if (
    url === null ||
    !['http:', 'https:'].includes(url.protocol) ||
    `${url.pathname}${url.search}${url.hash}`.includes('@')
  )
    throw new Error(
      `${variable} is not of the form http://HOST:PORT or https://HOST:PORT. Percent-encode special characters in USER:PASSWORD@`,
    );
  const login = `${percentDecoded(url.username)}:${percentDecoded(url.password)}`;
  const authorization = login === ':' ? undefined : `Basic ${Buffer.from(login).toString('base64')}`;
  return { origin: url.origin, authorization };
}

function covers(entry: string, host: string, port: number): boolean {
  if (entry === '*') return true;
  const [, withoutPort, onlyPort] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false;
  const pattern = (withoutPort ?? entry).replace(/[[\]]/g, '');
  if (isIP(host) !== 0) return new AddressSet([pattern]).has(host);
  const domain = pattern.replace(/^\*?\.|\.$/g, '');
  return domain !== '' && `.${host}`.endsWith(`.${domain}`);
}
