/** Checks whether this machine could hold floating addresses before they are set, and explains how to fix it if not. */
import { access, constants, stat } from 'node:fs/promises';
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

export async function addressError({ host, addresses, command, present }: FitnessQuery): Promise<string | undefined> {
  if (command !== null) {
    return (await isProgram(command))
      ? undefined
      : `${addresses[0]}: ${host} has no program ${command} that it may run. Put it there`;
  }
  const known = present.map(bareAddress);
  for (const written of addresses) {
    const moving = parseFloatingAddress(written);
    if (moving === undefined) return `${written}: it is not an address`;
    const fault = await faultOf(host, moving, known.includes(moving.text));
    if (fault !== undefined) return `${moving.text}: ${fault}`;
  }
  return undefined;
}

async function isProgram(path: string): Promise<boolean> {
  try {
    await access(path, constants.X_OK);
    return (await stat(path)).isFile();
  } catch {
    return false;
  }
}

async function faultOf(host: string, moving: WrittenAddress, isPresent: boolean): Promise<string | undefined> {
  if (isLoopback(moving.ip)) return undefined;
  const cards = cardAddresses();
  const fault = subnetError(host, moving, cards, isPresent);
  if (fault !== undefined) return fault;
  if (!(await mayChangeAddresses())) {
    return `${host} may not change its addresses. Give its service the capability CAP_NET_ADMIN ("systemctl edit holdfast", AmbientCapabilities=CAP_NET_ADMIN) and restart it, or let a program do it with -AddressCommand`;
  }
  const { card } = placeFor(moving, cards) ?? {};
  if (isPresent || card === undefined || cards.some(({ address }) => address === moving.text)) return undefined;
  if (!(await isTakenByOther(moving.text, card))) return undefined;
  return `another machine answers there, as ${host} sees it. Use a free address`;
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
