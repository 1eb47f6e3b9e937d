/** IP ranges as administrators write them, and a set that finds an address among thousands of them in a few steps. */
import { present } from '../../base/assert.ts';
import { type IpAddress, parseIpAddress, parsePeerAddress, printIpAddress } from '../../base/wire/ip-address.ts';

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

/** A mapped address in hexadecimal stays IPv6, because lists have stored it so. */
function parseIp(given: string): IpRange | undefined {
  const ip = given.includes('.') ? parsePeerAddress(given) : parseIpAddress(given);
  if (ip === undefined) return undefined;
  const first = numberOf(ip);
  return { text: printIpAddress(ip), version: ip.bytes.length === 4 ? 4 : 6, first, last: first };
}

function numberOf({ bytes }: IpAddress): bigint {
  const buffer = Buffer.from(bytes);
  if (bytes.length === 4) return FIRST_IPV4 + BigInt(buffer.readUInt32BE());
  return (buffer.readBigUInt64BE(0) << 64n) | buffer.readBigUInt64BE(8);
}

/** Skips the checks and the printing of `parseIpRange`, which would pause a hub for a long list. */
function canonicalRange(text: string): IpRange {
  const numberAt = (address: string) => numberOf(present(parseIpAddress(address), 'The range is canonical'));
  const version = text.includes(':') ? 6 : 4;
  const at = Math.max(text.indexOf('/'), text.indexOf('-'));
  const first = numberAt(at === -1 ? text : text.slice(0, at));
  if (at === -1) return { text, version, first, last: first };
  const rest = text.slice(at + 1);
  if (text[at] === '-') return { text, version, first, last: numberAt(rest) };
  return { text, version, first, last: first + (1n << BigInt((version === 4 ? 32 : 128) - Number(rest))) - 1n };
}

export class IpRangeSet {
  /** Ascending by both ends: a range that an earlier one contains is left out. */
  readonly #ranges: IpRange[] = [];

  /** Each entry is the `text` of an IpRange. */
  constructor(entries: readonly string[]) {
    const sorted = entries.map(canonicalRange).sort((a, b) => (a.first < b.first ? -1 : Number(a.first > b.first)));
    for (const range of sorted) if (range.last > (this.#ranges.at(-1)?.last ?? -1n)) this.#ranges.push(range);
  }

  /** An entry that contains the address. */
  find(address: string): string | undefined {
    const ip = this.#ranges.length === 0 ? undefined : parsePeerAddress(address);
    if (ip === undefined) return undefined;
    const wanted = numberOf(ip);
    for (let [low, high] = [0, this.#ranges.length]; low < high;) {
      const middle = (low + high) >>> 1;
      const range = this.#ranges[middle] as IpRange;
      if (wanted < range.first) high = middle;
      else if (wanted > range.last) low = middle + 1;
      else return range.text;
    }
    return undefined;
  }
}
