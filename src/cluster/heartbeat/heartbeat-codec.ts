/**
 * Encodes and parses a heartbeat: one small datagram, authenticated with the cluster's key (docs/internals/formats.md).
 * The MAC is checked first, so only hosts of this cluster reach the parser, which accepts any bytes all the same. The
 * datagram names sender, receiver and network, so it cannot be reflected or replayed on another network.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { assert } from '../../base/assert.ts';
import type { RegisterSummary } from './announcements.ts';

export interface Beat {
  readonly from: string;
  readonly to: string;
  readonly network: string;
  /** 16 hex digits, drawn by every start of the sender. */
  readonly run: string;
  /** The receiver's run as the sender last received it, which proves that the other direction works. */
  readonly echo: string;
  /** Grows with every datagram of a run. */
  readonly sequence: number;
  /** With a summary, the datagram has format 2. */
  readonly summary?: RegisterSummary;
}

export interface HeartbeatSecret {
  /** 32 hex digits. */
  readonly clusterId: string;
  readonly key: Uint8Array;
  /** Accepted too, while the key is being replaced. */
  readonly otherKeys?: readonly Uint8Array[];
}

export const HEARTBEAT_KEY_BYTES = 32;
export const NOBODY_HEARD = '0'.repeat(16);

const MAGIC = 0x42484648; // "HFHB"
const PLAIN_FORMAT = 1;
const SUMMARY_FORMAT = 2;
const CODE_BYTES = 32;
const FIXED_BYTES = 4 + 1 + 16 + 8 + 8 + 8;
const SUMMARY_BYTES = 8 + 4 + 8 + 8;
const MAX_NAME_BYTES = 63;
const MAX_DATAGRAM_BYTES = FIXED_BYTES + SUMMARY_BYTES + 3 * (1 + MAX_NAME_BYTES) + CODE_BYTES;

export function encodeBeat(beat: Beat, secret: HeartbeatSecret): Buffer {
  const { summary } = beat;
  const head = Buffer.alloc(FIXED_BYTES + (summary === undefined ? 0 : SUMMARY_BYTES));
  head.writeUInt32LE(MAGIC, 0);
  head.writeUInt8(summary === undefined ? PLAIN_FORMAT : SUMMARY_FORMAT, 4);
  head.write(secret.clusterId, 5, 'hex');
  head.write(beat.run, 21, 'hex');
  head.write(beat.echo, 29, 'hex');
  head.writeBigUInt64LE(BigInt(beat.sequence), 37);
  if (summary !== undefined) writeSummary(head.subarray(FIXED_BYTES), summary);
  const body = Buffer.concat([head, name(beat.from), name(beat.to), name(beat.network)]);
  return Buffer.concat([body, codeOf(body, secret.key)]);
}

function writeSummary(bytes: Buffer, { version, checksum, incarnation, lease }: RegisterSummary): void {
  bytes.writeBigUInt64LE(BigInt(version), 0);
  bytes.writeUInt32LE(checksum, 8);
  bytes.writeBigUInt64LE(BigInt(incarnation), 12);
  bytes.writeBigUInt64LE(BigInt(lease), 20);
}

function readSummary(bytes: Buffer): RegisterSummary {
  const count = (position: number): number => Number(bytes.readBigUInt64LE(position));
  return { version: count(0), checksum: bytes.readUInt32LE(8), incarnation: count(12), lease: count(20) };
}

function name(text: string): Buffer {
  const bytes = Buffer.from(text, 'utf8');
  assert(bytes.length > 0 && bytes.length <= MAX_NAME_BYTES, `${text} is no name for a heartbeat`);
  return Buffer.concat([Buffer.from([bytes.length]), bytes]);
}

function codeOf(body: Uint8Array, key: Uint8Array): Buffer {
  return createHmac('sha256', key).update(body).digest();
}

/** Returns undefined for anything that no host of this cluster has sent. */
export function parseBeat(bytes: Buffer, secret: HeartbeatSecret): Beat | undefined {
  if (bytes.length < FIXED_BYTES + CODE_BYTES || bytes.length > MAX_DATAGRAM_BYTES) return undefined;
  const format = bytes.readUInt8(4);
  if (bytes.readUInt32LE(0) !== MAGIC || (format !== PLAIN_FORMAT && format !== SUMMARY_FORMAT)) return undefined;
  const body = bytes.subarray(0, bytes.length - CODE_BYTES);
  const isSignedWith = (key: Uint8Array): boolean => timingSafeEqual(bytes.subarray(body.length), codeOf(body, key));
  if (!isSignedWith(secret.key) && !secret.otherKeys?.some(isSignedWith)) return undefined;
  if (body.toString('hex', 5, 21) !== secret.clusterId) return undefined;
  const names = readNames(body, FIXED_BYTES + (format === SUMMARY_FORMAT ? SUMMARY_BYTES : 0));
  const sequence = Number(body.readBigUInt64LE(37));
  if (names === undefined || !Number.isSafeInteger(sequence)) return undefined;
  const [from, to, network] = names;
  const beat = { from, to, network, run: body.toString('hex', 21, 29), echo: body.toString('hex', 29, 37), sequence };
  if (format === PLAIN_FORMAT) return beat;
  const summary = readSummary(body.subarray(FIXED_BYTES));
  return Object.values(summary).every(Number.isSafeInteger) ? { ...beat, summary } : undefined;
}

function readNames(body: Buffer, start: number): readonly [string, string, string] | undefined {
  const found: string[] = [];
  let position = start;
  while (position < body.length && found.length < 3) {
    const end = position + 1 + body.readUInt8(position);
    if (end > body.length) return undefined;
    found.push(body.toString('utf8', position + 1, end));
    position = end;
  }
  const [from, to, network] = found;
  if (position !== body.length || from === undefined || to === undefined || network === undefined) return undefined;
  return [from, to, network];
}
