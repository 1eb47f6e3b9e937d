/** The addresses that this machine has on network cards that are up. A card whose cable is unplugged does not count. */
import { networkInterfaces } from 'node:os';
import { isLoopback, parseIpAddress } from '../../base/wire/ip-address.ts';
import type { CardAddress } from '../../cluster/addresses/floating-address.ts';

export function cardAddresses(): readonly CardAddress[] {
  return Object.entries(networkInterfaces()).flatMap(([card, addresses = []]) =>
    addresses.map(({ address, cidr }) => ({ card, address, prefixLength: Number(cidr?.split('/')[1] ?? 0) })),
  );
}

/** In the format that `ip` prints. */
export function hardwareAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ mac }) => mac));
}

/** For a listen address. A host name or the wildcard address always counts as connected. */
export function isConnected(address: string): boolean {
  const ip = parseIpAddress(address);
  if (ip === undefined || isLoopback(ip) || ip.bytes.every((byte) => byte === 0)) return true;
  return cardAddresses().some((own) => own.address === address);
}
