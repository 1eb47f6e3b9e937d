/**
 * Checks by its headers that a request is meant for this server. A foreign page can point its own name at our address
 * (DNS rebinding), which shows in Host, or send a request here, which shows in Origin. Names are compared as in URLs:
 * regardless of case, a trailing dot, the spelling of an IPv6 address, and an explicit default port.
 */
import { Problem } from '../../base/problem.ts';

export interface OwnHost {
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** A second port with the same app. */
  readonly otherPort?: number | undefined;
  /** A name or an address, in lower case and without brackets. */
  readonly isOurs: (name: string) => boolean;
  /** The public name is accepted with any port, because NAT and load balancers may offer another one. */
  readonly publicName?: () => string | undefined;
}

const defaultPorts = { http: 80, https: 443 } as const;
const hostHeader = /^[a-z0-9._:[\]-]{1,300}$/i;

/** Returns Problem('HostRefused' | 'OriginRefused'), or undefined if the request is meant for this server. */
export function foreignRequest(
  headers: { host?: string | undefined; origin?: string | undefined },
  own: OwnHost,
): Problem | undefined {
  const { host = '', origin } = headers;
  const said = urlOf(own.scheme, host);
  if (said === undefined || !isOwn(said, own)) {
    return new Problem('HostRefused', 'Cannot answer: the Host header does not name this server');
  }
  if (origin === undefined || isSameOrigin(origin, host)) return undefined;
  return new Problem('OriginRefused', 'Cannot answer: the request comes from a page of another origin');
}

function isOwn(url: URL, { port, otherPort, isOurs, publicName }: OwnHost): boolean {
  const name = nameOf(url);
  return (name !== '' && name === publicName?.()) || ([port, otherPort].includes(portOf(url)) && isOurs(name));
}

/** Accepts http and https, because a proxy in front of us may terminate TLS. */
function isSameOrigin(origin: string, host: string): boolean {
  const [, scheme, from = ''] = /^(https?):\/\/([^/]+)$/i.exec(origin) ?? [];
  const page = scheme && urlOf(scheme, from);
  const server = scheme && urlOf(scheme, host);
  return page && server ? nameOf(page) === nameOf(server) && page.port === server.port : false;
}

function urlOf(scheme: string, host: string): URL | undefined {
  return hostHeader.test(host) ? (URL.parse(`${scheme}://${host}`) ?? undefined) : undefined;
}

function portOf({ protocol, port }: URL): number {
  return port === '' ? defaultPorts[protocol === 'https:' ? 'https' : 'http'] : Number(port);
}

function nameOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$|\.$/g, '');
}
