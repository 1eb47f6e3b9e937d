/** A configured list of IP addresses and networks: `192.0.2.7`, `10.0.0.0/8`, `2001:db8::/32`. */
import { BlockList, isIP } from 'node:net';

const NETWORK = /^([^/]+)(?:\/(\d{1,3}))?$/;
const MAPPED = /^::ffff:(?=[\d.]+$)/i;

export function isAddressOrNetwork(text: string): boolean {
  return read(text) !== undefined;
}

export class AddressSet {
  readonly #list = new BlockList();

  /** Invalid entries are ignored. */
  constructor(entries: readonly string[]) {
    for (const entry of entries) {
      const network = read(entry);
      if (network !== undefined) this.#list.addSubnet(network.address, network.prefix, network.family);
    }
  }

  has(address: string): boolean {
    const plain = plainAddress(address);
    return isIP(plain) !== 0 && this.#list.check(plain, familyOf(plain));
  }
}

/** Strips the prefix of an IPv4-mapped address, and the zone of an IPv6 address. */
export function plainAddress(address: string): string {
  return address.replace(MAPPED, '').replace(/%.*$/, '');
}

function read(text: string) {
  const [, address = '', digits] = NETWORK.exec(text.trim()) ?? [];
  const version = isIP(address);
  const bits = version === 4 ? 32 : 128;
  const prefix = digits === undefined ? bits : Number(digits);
  return version === 0 || prefix > bits ? undefined : { address, prefix, family: familyOf(address) };
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6';
}

/** The name of the address's PTR record (RFC 1035 3.5, RFC 3596 2.5). */
export function reverseName(address: string): string {
  if (isIP(address) === 4) return `${address.split('.').reverse().join('.')}.in-addr.arpa`;
  // URL normalises the address to hexadecimal groups.
  const halves = new URL(`http://[${address}]`).hostname.slice(1, -1).split('::');
  const [head = '', tail = ''] = halves.map((half) => half.replace(/:?(\w+)/g, (_, group) => group.padStart(4, '0')));
  return `${(head.padEnd(32 - tail.length, '0') + tail).split('').reverse().join('.')}.ip6.arpa`;
}
