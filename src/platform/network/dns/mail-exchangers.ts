/** Looks up the mail servers of a domain in DNS. */

import { lookup, Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { isProblem } from '../../../base/problem.ts';
import { isLoopback, isUnspecified, parsePeerAddress } from '../../../base/wire/ip-address.ts';
import type { AddressLookup } from '../../../transport/sending/ip-version.ts';
import type { Exchangers, MailExchangers, SendTarget } from '../../../transport/sending/mail-exchangers.ts';

interface MxRecord {
  readonly priority: number;
  readonly exchange: string;
}

export interface DnsQueries {
  resolveMx(name: string): Promise<readonly MxRecord[]>;
  resolve4(name: string): Promise<readonly string[]>;
  resolve6(name: string): Promise<readonly string[]>;
}

const SMTP_PORT = 25;
const TIMEOUT_MS = 5_000;
const TRIES = 3;
/** A domain may list thousands of servers, and each server thousands of addresses. */
const MAX_EXCHANGERS = 20;
const MAX_ADDRESSES = 4;

/** The name exists and has no record of this kind, or there is no such name. */
const NOTHING = new Set(['ENODATA', 'ENOTFOUND']);

/** Mail is never sent to these addresses, whatever a domain's records say. */
function isThisMachine(address: string): boolean {
  const ip = parsePeerAddress(address);
  return ip !== undefined && (isLoopback(ip) || isUnspecified(ip));
}

export class DnsMailExchangers implements MailExchangers {
  readonly #dns: DnsQueries;

  constructor(dns: DnsQueries = new Resolver({ timeout: TIMEOUT_MS, tries: TRIES })) {
    this.#dns = dns;
  }

  async find(domain: string): Promise<Exchangers> {
    const name = domainToASCII(domain);
    // An address literal would let any sender probe the ports of internal machines.
    if (name === '' || isIP(domain.replace(/^\[|\]$/g, '')) !== 0 || domain.startsWith('['))
      return { kind: 'refused', reply: '5.1.2 The recipient address must have a valid domain name' };
    try {
      return await this.#find(name);
    } catch (error) {
      if (isProblem(error, 'DnssecBogus')) return { kind: 'deferred', reply: `4.7.5 ${error.message}` };
      const reason = isProblem(error) ? error.message : codeOf(error);
      return { kind: 'deferred', reply: `4.4.3 DNS does not answer for ${name}: ${reason}` };
    }
  }

  async #find(name: string): Promise<Exchangers> {
    const records = await orNothing(this.#dns.resolveMx(name));
    // RFC 7505: a null MX record.
    if (records.length > 0 && records.every(({ exchange }) => exchange === '' || exchange === '.'))
      return { kind: 'refused', reply: '5.1.10 The domain takes no mail' };
    const asked = preferredHosts(name, records);
    const responses = await Promise.allSettled(asked.flatMap((host) => this.#targetsOf(host)));
    const found = responses.flatMap((response) => (response.status === 'fulfilled' ? response.value : []));
    const targets = found.filter(({ address }) => !isThisMachine(address));
    if (targets.length > 0) return { kind: 'found', targets };
    const failure = responses.find((response) => response.status === 'rejected');
    if (failure !== undefined) throw failure.reason;
    if (found.length > 0) return { kind: 'refused', reply: '5.4.6 The domain leads to this machine itself' };
    const what =
      records.length === 0 ? 'There is no such domain, or it takes no mail' : 'Its mail servers do not exist';
    return { kind: 'refused', reply: `5.1.2 ${what}` };
  }

  /** Queries IPv4 and IPv6 separately, because some name servers fail only for IPv6 (RFC 4074). */
  #targetsOf(host: string): readonly Promise<readonly SendTarget[]>[] {
    return [this.#dns.resolve4(host), this.#dns.resolve6(host)].map(async (response) =>
      (await orNothing(response)).slice(0, MAX_ADDRESSES).map((address) => ({ host, address, port: SMTP_PORT })),
    );
  }
}

/** The mail servers, most preferred first. Without MX records the domain itself is used (RFC 5321 5.1). */
export function preferredHosts(domain: string, records: readonly MxRecord[]): readonly string[] {
  const hosts = records.toSorted((left, right) => left.priority - right.priority).map(({ exchange }) => exchange);
  return hosts.length === 0 ? [domain] : hosts.slice(0, MAX_EXCHANGERS);
}

/** Uses the resolver of the operating system, because a smarthost may be known only to /etc/hosts. */
export const lookUpAddresses: AddressLookup = async (host, family) => {
  const found = await lookup(host, { family, all: true });
  return [...new Set(found.map(({ address }) => address))].slice(0, MAX_ADDRESSES);
};

async function orNothing<T>(response: Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await response;
  } catch (error) {
    if (NOTHING.has(codeOf(error))) return [];
    throw error;
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : String(error);
}
