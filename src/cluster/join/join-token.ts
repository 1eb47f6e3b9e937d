/**
 * The token with which a machine joins the cluster. It holds the cluster's addresses, the authority to trust, and a
 * secret. It is one hexadecimal word, so that letter case, a double click or a shell cannot damage it. Its length and a
 * checksum tell a truncated token from a wrong one.
 *
 *   format u8 · length of all u8 · authority 16 · secret 16 · count of places u8 · places · CRC-32 u32
 *   place: length u8 (+ 128 for a name) · address · port u16
 */
import { crc32 } from '../../base/checksum.ts';
import { Problem } from '../../base/problem.ts';
import { parseIpAddress } from '../../base/wire/ip-address.ts';
import { isValidRegisterName } from '../register/valid-name.ts';

export interface JoinPlace {
  readonly address: string;
  readonly port: number;
}

export interface JoinToken {
  /** The first half of the SHA-256 of the certificate of the cluster's authority. */
  readonly authority: Buffer;
  readonly secret: Buffer;
  /** Hosts that may be asked, best first. */
  readonly places: readonly JoinPlace[];
}

export const JOIN_SECRET_BYTES = 16;
export const AUTHORITY_BYTES = 16;
const FORMAT = 1;
const HEAD_BYTES = 2 + AUTHORITY_BYTES + JOIN_SECRET_BYTES + 1;
const CHECKSUM_BYTES = 4;
/** The length is one byte. */
const MAX_TOKEN_BYTES = 255;
const NAME_FLAG = 0x80;
/** Allows for the spaces and line breaks that a terminal may put into a token. */
const MAX_PASTED_CHARACTERS = 10_000;

/** Leaves out the last places when all of them would be too long. */
export function printJoinToken({ authority, secret, places }: JoinToken): string {
  const written: Buffer[] = [];
  let length = HEAD_BYTES + CHECKSUM_BYTES;
  for (const place of places.map(placeBytes)) {
    if (length + place.length > MAX_TOKEN_BYTES) break;
    written.push(place);
    length += place.length;
  }
  const body = Buffer.concat([Buffer.of(FORMAT, length), authority, secret, Buffer.of(written.length), ...written]);
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(crc32(body));
  return Buffer.concat([body, checksum]).toString('hex');
}

function placeBytes({ address, port }: JoinPlace): Buffer {
  const ip = parseIpAddress(address)?.bytes;
  const bytes = ip === undefined ? Buffer.from(address) : Buffer.from(ip);
  const ending = Buffer.alloc(2);
  ending.writeUInt16LE(port);
  return Buffer.concat([Buffer.of(bytes.length + (ip === undefined ? NAME_FLAG : 0)), bytes, ending]);
}

/** Parses a token as it was typed or pasted, ignoring spaces and line breaks. Problem('TokenInvalid') */
export function parseJoinToken(typed: string): JoinToken {
  if (typed.length > MAX_PASTED_CHARACTERS) throw invalid('it is far too long');
  const text = typed.replace(/\s/g, '');
  if (text === '') throw invalid('there is none');
  if (!/^[0-9a-f]+$/i.test(text)) throw invalid('a token has only the digits 0 to 9 and the letters a to f');
  const bytes = Buffer.from(text, 'hex');
  const [format, length = 0] = bytes;
  if (format !== FORMAT) throw invalid('it does not begin like a token');
  if (text.length < 2 * length || bytes.length < 2)
    throw invalid(`it is cut off${bytes.length < 2 ? '' : ` after ${text.length} of ${2 * length} characters`}`);
  if (text.length > 2 * length) throw invalid(`${text.length - 2 * length} characters follow its end`);
  const body = bytes.subarray(0, -CHECKSUM_BYTES);
  if (length < HEAD_BYTES + CHECKSUM_BYTES || crc32(body) !== bytes.readUInt32LE(body.length))
    throw invalid('a character in it is wrong');
  return readBody(body);
}

function readBody(body: Buffer): JoinToken {
  const secretAt = 2 + AUTHORITY_BYTES;
  const places = readPlaces(body.subarray(HEAD_BYTES));
  if (places === undefined || places.length !== body[HEAD_BYTES - 1] || places.length === 0)
    throw invalid('it names no host to contact');
  return {
    authority: body.subarray(2, secretAt),
    secret: body.subarray(secretAt, secretAt + JOIN_SECRET_BYTES),
    places,
  };
}

function readPlaces(bytes: Buffer): readonly JoinPlace[] | undefined {
  const places: JoinPlace[] = [];
  let at = 0;
  while (at < bytes.length) {
    const head = bytes[at] ?? 0;
    const end = at + 1 + (head & ~NAME_FLAG);
    if (end + 2 > bytes.length) return undefined;
    const address = addressText(bytes.subarray(at + 1, end), head >= NAME_FLAG);
    if (address === undefined) return undefined;
    places.push({ address, port: bytes.readUInt16LE(end) });
    at = end + 2;
  }
  return places;
}

function addressText(bytes: Buffer, isName: boolean): string | undefined {
  const text = bytes.toString('utf8');
  if (isName) return isValidRegisterName(text) ? text : undefined;
  if (bytes.length === 4) return bytes.join('.');
  return bytes.length === 16 ? (bytes.toString('hex').match(/.{4}/g) ?? []).join(':') : undefined;
}

function invalid(state: string): Problem {
  return new Problem(
    'TokenInvalid',
    `Cannot use this token: ${state}. Copy the whole line again from the output of New-ClusterToken.`,
  );
}
