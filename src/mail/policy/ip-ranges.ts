/** IP ranges as administrators write them, and a set that finds an address among thousands of them in a few steps. */
import { isIP } from 'node:net';
import { plainAddress } from '../../base/wire/address-set.ts';

export interface IpRange {
  /** The canonical spelling. */
  readonly text: string;
  readonly version: 4 | 6;
  /** Inclusive. IPv4 addresses are numbered above all IPv6 addresses, so that no range has both. */
  readonly first: bigint;
  readonly last: bigint;
}

const FIRST_IPV4 = 1n << 128n;
const RANGE = /^([\da-f.:]{2,45})(?:\/(\d{1,3})|-([\da-f.:]{2,45}))?$/i;

/**
 * Reads `192.0.2.7`, `192.0.2.0/24` or `192.0.2.7-192.0.2.9`, or the same in IPv6. `192.0.2.7/24` is refused, because
 * it can mean the machine or its network.
 */
export function parseIpRange(text: string): IpRange | undefined {
  const [, address = '', prefix, end] = RANGE.exec(text) ?? [];
  const start = parseIp(address);
  if (start === undefined) return undefined;
  if (end !== undefined) {
    const last = parseIp(end);
    if (last?.version !== start.version || last.first < start.first) return undefined;
    return { ...start, last: last.first, text: `${start.text}-${last.text}` };
  }
  const hostBits = prefix === undefined ? 0 : (start.version === 4 ? 32 : 128) - Number(prefix);
  if (hostBits <= 0) return hostBits === 0 ? start : undefined;
  const size = 1n << BigInt(hostBits);
  if (start.first % size !== 0n) return undefined;
  return { ...start, last: start.first + size - 1n, text: `${start.text}/${Number(prefix)}` };
}

function parseIp(given: string): IpRange | undefined {
  const address = plainAddress(given);
  const version = isIP(address);
  if (version === 0) return undefined;
  if (version === 4) {
    const first = FIRST_IPV4 + BigInt(address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0));
    return { text: address, version, first, last: first };
  }
  const text = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const [head = '', tail = ''] = text
    .split('::')
    .map((half) => half.replace(/:?(\w+)/g, (_, group) => group.padStart(4, '0')));
  const first = BigInt(`0x${head.padEnd(32 - tail.length, '0')}${tail}`);
  return { text, version: 6, first, last: first };
}

export class IpRangeSet {
  /** Ascending by both ends: a range that an earlier one contains is left out. */
  readonly #ranges: IpRange[] = [];

  /** Entries that are not ranges are ignored. */
  constructor(entries: readonly string[]) {
    const sorted = entries.flatMap((entry) => parseIpRange(entry) ?? []).sort((a, b) => Number(a.first - b.first));
    for (const range of sorted) if (range.last > (this.#ranges.at(-1)?.last ?? -1n)) this.#ranges.push(range);
  }

  /** An entry that contains the address. */
  find(address: string): string | undefined {
    const wanted = this.#ranges.length === 0 ? undefined : parseIp(address)?.first;
    if (wanted === undefined) return undefined;
    for (let [low, high] = [0, this.#ranges.length]; low < high; ) {
      const middle = (low + high) >>> 1;
      const range = this.#ranges[middle] as IpRange;
      if (wanted < range.first) high = middle;
      else if (wanted > range.last) low = middle + 1;
      else return range.text;
    }
    return undefined;
  }
}
