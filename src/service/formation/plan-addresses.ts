/** Checks a plan's addresses: each machine has its own, and no floating address is one of them. */

import { isSameSubnet, parseIpAddress } from '../../base/wire/ip-address.ts';
import {
  bareAddress,
  findRepeated,
  meansSubnet,
  parseFloatingAddress,
} from '../../cluster/addresses/floating-address.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import type { ClusterNetwork } from '../../cluster/networks/cluster-network.ts';

export interface PlannedAddresses {
  readonly hosts: readonly { readonly name: string; readonly address: string; readonly roles: readonly string[] }[];
  readonly networks: readonly Pick<ClusterNetwork, 'name' | 'prefixLength' | 'addresses'>[];
  /** The server's floating addresses. */
  readonly moving: readonly string[];
}

/** Returns a message with the faulty field, the fault and the remedy, or undefined if the addresses are valid. */
export function plannedFault({ hosts, networks, moving }: PlannedAddresses): string | undefined {
  const lists = [
    { place: 'hosts', addresses: hosts.map(({ name, address }) => [name, address] as const) },
    ...networks.map(({ name, addresses }) => ({ place: `networks: ${name}`, addresses: Object.entries(addresses) })),
  ];
  const shared = lists.map(sharedFault).find((fault) => fault !== undefined);
  if (shared !== undefined) return shared;
  const own = new Map(lists.flatMap(({ addresses }) => addresses.map(([name, there]) => [bareAddress(there), name])));
  const unfit = movingFault(moving, own, networks);
  if (unfit !== undefined) return `address: ${unfit}`;
  const hasFrontEnd = hosts.some((host) => host.roles.includes('mailbox') && isFrontEnd(host));
  if (moving.length === 0 || hasFrontEnd) return undefined;
  return 'address: none of the nodes is a front end. Give them the roles hub and access';
}

interface AddressList {
  readonly place: string;
  readonly addresses: readonly (readonly [host: string, address: string])[];
}

function sharedFault({ place, addresses }: AddressList): string | undefined {
  const repeated = findRepeated(addresses.map(([, address]) => address));
  if (repeated === undefined) return undefined;
  const names = addresses.filter(([, there]) => bareAddress(there) === bareAddress(repeated)).map(([name]) => name);
  return `${place}: ${names.join(' and ')} both have the address ${repeated}. Give each machine its own`;
}

function movingFault(
  moving: readonly string[],
  own: ReadonlyMap<string, string>,
  networks: PlannedAddresses['networks'],
): string | undefined {
  const repeated = findRepeated(moving);
  if (repeated !== undefined) return `${repeated} is listed twice. Write it once`;
  for (const written of moving) {
    const host = own.get(bareAddress(written));
    if (host !== undefined) return `${written} is ${host}'s own address, which cannot float. Use an unused one`;
    const network = networks.find((each) => isEndOf(written, each));
    if (network !== undefined) return `${written} means the whole subnet of ${network.name}. Use a host address in it`;
  }
  return undefined;
}

function isEndOf(written: string, { prefixLength, addresses }: PlannedAddresses['networks'][number]): boolean {
  const { ip } = parseFloatingAddress(written) ?? {};
  const there = parseIpAddress(Object.values(addresses)[0] ?? '');
  if (ip === undefined || there === undefined) return false;
  return isSameSubnet(ip, there, prefixLength) && meansSubnet(ip, prefixLength);
}
