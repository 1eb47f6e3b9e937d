/**
 * Parses a floating address: `192.0.2.20`, or with a prefix length, `192.0.2.20/24`. The length selects the network
 * card where the cards' own subnets leave that open.
 */
import {
  type IpAddress,
  isLinkLocal,
  isSameSubnet,
  parseIpAddress,
  parseOwnAddress,
  printIpAddress,
} from '../../base/wire/ip-address.ts';

export interface WrittenAddress {
  /** Without the length, and as the system prints it (RFC 5952). */
  readonly text: string;
  readonly ip: IpAddress;
  readonly prefixLength: number | undefined;
}

/** Undefined if it is not an address that a server could have. */
export function parseFloatingAddress(written: string): WrittenAddress | undefined {
  const [, address = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(written) ?? [];
  const ip = parseOwnAddress(address);
  const prefixLength = length === undefined ? undefined : Number(length);
  if (ip === undefined || isLinkLocal(ip) || !isOfOneHost(ip)) return undefined;
  if (prefixLength !== undefined && (prefixLength < 1 || prefixLength > ip.bytes.length * 8)) return undefined;
  return { text: printIpAddress(ip), ip, prefixLength };
}

/** For comparisons: `192.0.2.20/24` and `192.0.2.20` are the same address. */
export function bareAddress(written: string): string {
  return parseFloatingAddress(written)?.text ?? written;
}

/** The first duplicate in the list, in any notation. */
export function findRepeated(list: readonly string[]): string | undefined {
  const bare = list.map(bareAddress);
  return list.find((_, index) => bare.indexOf(bare[index] ?? '') < index);
}

/**
 * The first and the last address of a subnet cannot belong to a machine (RFC 1122, 3.2.1.3; RFC 4291, 2.6.1; RFC 3021).
 */
export function meansSubnet({ bytes }: IpAddress, prefixLength: number): boolean {
  const bits = bytes.map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const ofMachine = bits.slice(prefixLength);
  return ofMachine.length > 1 && (!ofMachine.includes('1') || (bytes.length === 4 && !ofMachine.includes('0')));
}

/** Whether the address is neither the unspecified address nor a multicast one. */
function isOfOneHost({ bytes }: IpAddress): boolean {
  const [first = 0] = bytes;
  return bytes.length === 4 ? first > 0 && first < 224 : first !== 0xff && bytes.some((byte) => byte !== 0);
}

export interface CardAddress {
  readonly card: string;
  readonly address: string;
  readonly prefixLength: number;
}

/** The card address whose subnet contains the floating address. */
export function placeFor(moving: WrittenAddress, cards: readonly CardAddress[]): CardAddress | undefined {
  return cards.find(({ address, prefixLength }) => {
    const own = parseIpAddress(address);
    // A /32 or /128 address says nothing about the subnet around it.
    const isAlone = prefixLength === (own?.bytes.length ?? 0) * 8;
    return own !== undefined && !isAlone && isSameSubnet(own, moving.ip, moving.prefixLength ?? prefixLength);
  });
}
