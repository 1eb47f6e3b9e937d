/**
 * The forward-confirmed name of a client (RFC 8601 3): its address points to the name, and the name points back. The
 * owner of an address can point it to any name, so the first step alone proves nothing.
 */
import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { withTimeout } from '../../../base/async/timeout.ts';
import { AddressSet } from '../../../base/wire/address-set.ts';
import { plainAddress, reverseName } from '../../../base/wire/ip-address.ts';
import type { ClientName, ClientNames } from '../../../transport/reception/spam-filter.ts';
import { machineClock } from '../../process/machine.ts';

/** For both lookups together. The SMTP client waits meanwhile. */
const LIMIT_MS = 3_000;
/** An address may have thousands of PTR records. */
const MAX_NAMES = 10;
const NOTHING = new Set(['ENODATA', 'ENOTFOUND', 'EBADNAME']);
const LOOPBACK = new AddressSet(['127.0.0.0/8', '::1']);

type Questions = Pick<Resolver, 'resolvePtr' | 'resolve4' | 'resolve6'>;

export function clientNames(dns: Questions = new Resolver({ timeout: 1_000, tries: 2 })): ClientNames {
  return async (address) => {
    if (LOOPBACK.has(address)) return { kind: 'confirmed', name: 'localhost' };
    const undecided = (): ClientName => ({ kind: 'undecided' });
    return await withTimeout(machineClock, LIMIT_MS, lookUp(dns, plainAddress(address)), undecided);
  };
}

async function lookUp(dns: Questions, address: string): Promise<ClientName> {
  if (isIP(address) === 0) return { kind: 'none' };
  // `reverse` would not distinguish a missing name from a server that does not respond.
  const names = await recordsOf(dns.resolvePtr(reverseName(address)));
  if (names === undefined) return { kind: 'undecided' };
  const client = new AddressSet([address]);
  const ask = (name: string) => recordsOf(isIP(address) === 4 ? dns.resolve4(name) : dns.resolve6(name));
  const asked = names.slice(0, MAX_NAMES).map((name) => ({ name, answer: ask(name) }));
  let kind: 'none' | 'undecided' = 'none';
  for (const { name, answer } of asked) {
    const addresses = await answer;
    if (addresses === undefined) kind = 'undecided';
    else if (addresses.some((each) => client.has(each))) return { kind: 'confirmed', name };
  }
  return { kind };
}

/** Undefined if DNS does not respond. */
async function recordsOf(request: Promise<string[]>): Promise<readonly string[] | undefined> {
  try {
    return await request;
  } catch (error) {
    return error instanceof Error && 'code' in error && NOTHING.has(String(error.code)) ? [] : undefined;
  }
}
