/** Parses HAProxy's PROXY header, version 1 (text) and 2 (binary), in which a load balancer names the real client. */

import { isIP } from 'node:net';
import { plainAddress, printIpAddress } from '../../base/wire/ip-address.ts';

const TEXT_START = Buffer.from('PROXY ');
const BINARY_START = Buffer.from('\r\n\r\n\0\r\nQUIT\n');
/** Including the line end. */
const MAX_LINE_BYTES = 107;
const BINARY_HEAD_BYTES = 16;
const LINE = /^PROXY (?:UNKNOWN(?: .*)?|TCP([46]) ([\da-fA-F:.]+) [\da-fA-F:.]+ (\d{1,5}) \d{1,5})$/;
const [LOCAL, PROXIED] = [0x20, 0x21];
/** Address size by the byte for family and transport: TCP over IPv4, and over IPv6. */
const addressBytes: Readonly<Record<number, number>> = { 17: 4, 33: 16 };

export interface ProxiedClient {
  /** In its canonical spelling, because limits and delays are keyed by it. */
  readonly address: string;
  readonly port: number;
}

export type ProxyHeader =
  | { readonly kind: 'incomplete' | 'invalid' }
  /** Without a client the connection is the balancer's own, such as a health check. */
  | { readonly kind: 'whole'; readonly sizeBytes: number; readonly client?: ProxiedClient };

const INCOMPLETE: ProxyHeader = { kind: 'incomplete' };
const INVALID: ProxyHeader = { kind: 'invalid' };

/** `bytes` are all bytes received on the connection so far. */
export function parseProxyHeader(bytes: Buffer): ProxyHeader {
  const begins = (start: Buffer) => bytes.subarray(0, start.length).equals(start.subarray(0, bytes.length));
  if (begins(TEXT_START)) return parseLine(bytes.toString('latin1', 0, MAX_LINE_BYTES));
  return begins(BINARY_START) ? parseBinary(bytes) : INVALID;
}

function parseLine(text: string): ProxyHeader {
  const end = text.indexOf('\r\n');
  if (end === -1) return text.length < MAX_LINE_BYTES ? INCOMPLETE : INVALID;
  const [line, version, address = '', port] = LINE.exec(text.slice(0, end)) ?? [];
  if (line === undefined) return INVALID;
  if (version === undefined) return { kind: 'whole', sizeBytes: end + 2 };
  if (isIP(address) !== Number(version) || Number(port) > 65_535) return INVALID;
  return { kind: 'whole', sizeBytes: end + 2, client: { address: plainAddress(address), port: Number(port) } };
}

function parseBinary(bytes: Buffer): ProxyHeader {
  if (bytes.length < BINARY_HEAD_BYTES) return INCOMPLETE;
  const [command, family] = [bytes.readUInt8(12), bytes.readUInt8(13)];
  if (command !== LOCAL && command !== PROXIED) return INVALID;
  const sizeBytes = BINARY_HEAD_BYTES + bytes.readUInt16BE(14);
  if (bytes.length < sizeBytes) return INCOMPLETE;
  const length = addressBytes[family];
  if (command === LOCAL || length === undefined) return { kind: 'whole', sizeBytes };
  const body = bytes.subarray(BINARY_HEAD_BYTES, sizeBytes);
  if (body.length < 2 * length + 4) return INVALID;
  const address = plainAddress(printIpAddress({ bytes: [...body.subarray(0, length)] }));
  return { kind: 'whole', sizeBytes, client: { address, port: body.readUInt16BE(2 * length) } };
}
