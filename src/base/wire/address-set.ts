/** A configured list of IP addresses and networks: `192.0.2.7`, `10.0.0.0/8`, `2001:db8::/32`. */
import { BlockList, isIP } from 'node:net';
import { plainAddress } from './ip-address.ts';

const NETWORK = /^([^/]+)(?:\/(\d{1,3}))?$/;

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
