/** Checks whether this machine could hold floating addresses, and explains how to fix it if not. */
import { accessSync, constants, statSync } from 'node:fs';
import { isLoopback } from '../../../base/wire/ip-address.ts';
import {
  bareAddress,
  type CardAddress,
  meansSubnet,
  parseFloatingAddress,
  placeFor,
  type WrittenAddress,
} from '../../../cluster/addresses/floating-address.ts';
import { cardAddresses } from '../network-cards.ts';
import { isTakenByOther, mayChangeAddresses } from './address-program.ts';

export interface FitnessQuery {
  readonly host: string;
  readonly addresses: readonly string[];
  readonly command: string | null;
  readonly present: readonly string[];
}

/** Also looks for another machine that uses one of the new addresses. */
export async function addressError(query: FitnessQuery): Promise<string | undefined> {
  const fault = ownAddressError(query);
  if (fault !== undefined || query.command !== null) return fault;
  const [cards, known] = [cardAddresses(), query.present.map(bareAddress)];
  for (const moving of query.addresses.flatMap((written) => parseFloatingAddress(written) ?? [])) {
    const isOurs =
      isLoopback(moving.ip) || known.includes(moving.text) || cards.some(({ address }) => address === moving.text);
    const card = isOurs ? undefined : placeFor(moving, cards)?.card;
    if (card !== undefined && (await isTakenByOther(moving.text, card)))
      return `${moving.text}: another machine answers there, as ${query.host} sees it. Use a free address`;
  }
  return undefined;
}

/** What this machine lacks: a subnet, a capability or the administrator's program. It sends no packet. */
export function ownAddressError({ host, addresses, command, present }: FitnessQuery): string | undefined {
  if (command !== null)
    return isProgram(command)
      ? undefined
      : `${addresses[0]}: ${host} has no program ${command} that it may run. Put it there`;
  const known = present.map(bareAddress);
  for (const written of addresses) {
    const moving = parseFloatingAddress(written);
    if (moving === undefined) return `${written}: it is not an address`;
    const fault = faultOf(host, moving, known.includes(moving.text));
    if (fault !== undefined) return `${moving.text}: ${fault}`;
  }
  return undefined;
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

function faultOf(host: string, moving: WrittenAddress, isPresent: boolean): string | undefined {
  if (isLoopback(moving.ip)) return undefined;
  const fault = subnetError(host, moving, cardAddresses(), isPresent);
  if (fault !== undefined || mayChangeAddresses()) return fault;
  return `${host} may not change its addresses. Give its service the capability CAP_NET_ADMIN ("systemctl edit holdfast", AmbientCapabilities=CAP_NET_ADMIN) and restart it, or let a program do it with -AddressCommand`;
}

/** Checks the address against the subnets of the host's network cards. */
export function subnetError(
  host: string,
  moving: WrittenAddress,
  cards: readonly CardAddress[],
  isPresent: boolean,
): string | undefined {
  const place = placeFor(moving, cards);
  if (place === undefined) {
    return `${host} has no address in its subnet, only ${ownAddresses(cards)}. Use a free address beside one of these, or let a program move it with -AddressCommand`;
  }
  if (meansSubnet(moving.ip, moving.prefixLength ?? place.prefixLength)) {
    return `it means the whole subnet of ${place.address}/${place.prefixLength}, so no machine can have it. Use a free host address in the subnet`;
  }
  const own = cards.find(({ address }) => address === moving.text);
  if (own === undefined || isPresent || isLent(own, moving)) return undefined;
  return `it is ${host}'s own address, which cannot float. Use an unused one`;
}

/** Whether held-addresses.ts added the address, and is about to remove it. Such addresses have a full-length prefix. */
function isLent({ prefixLength }: CardAddress, { ip }: WrittenAddress): boolean {
  return prefixLength === ip.bytes.length * 8;
}

function ownAddresses(cards: readonly CardAddress[]): string {
  const own = cards
    .filter(({ card }) => card !== 'lo')
    .map(({ card, address, prefixLength }) => `${address}/${prefixLength} (${card})`);
  return own.length === 0 ? 'none that is up' : own.join(', ');
}
