/** Builds DNS queries and interprets their responses. Node's resolver does not show whether one is secure. */
import packet, { type Answer } from 'dns-packet';
import { parseIpAddress, printIpAddress } from '../../base/wire/ip-address.ts';
import type { TlsaRecord } from '../../transport/sending/dane.ts';
import { dnssecLimits } from './limits.ts';

export interface RecordValues {
  A: string;
  AAAA: string;
  CNAME: string;
  SOA: null;
  MX: { readonly priority: number; readonly exchange: string };
  TLSA: TlsaRecord;
}
export type QueryType = keyof RecordValues;

export interface Question<T extends QueryType = QueryType> {
  /** In lower case and without the final dot, like all names here. The root is ''. */
  readonly name: string;
  readonly type: T;
}

export interface DnsAnswer<T extends QueryType> {
  /** The AD flag: the resolver has validated all of it, including aliases and the absence of records. */
  readonly isSecure: boolean;
  /** The name at the end of all aliases. */
  readonly name: string;
  readonly values: readonly RecordValues[T][];
}

export interface DnsResponse<T extends QueryType> extends DnsAnswer<T> {
  readonly code: number;
  readonly isTruncated: boolean;
}

export const responseCodes = { noError: 0, serverFailure: 2, noSuchName: 3 };

const CODE_BITS = 0xf;
/** The offsets in the header of the counts of questions and of authority records, and its end (RFC 1035 4.1.1). */
const [QUESTIONS_AT, AUTHORITIES_AT, HEADER_BYTES] = [4, 8, 12];
const [MAX_LABEL_BYTES, MAX_NAME_CHARACTERS] = [63, 253];

export function isDnsName(name: string): boolean {
  const fits = (label: string): boolean => label !== '' && label.length <= MAX_LABEL_BYTES;
  return name === '' || (name.length <= MAX_NAME_CHARACTERS && name.split('.').every(fits));
}

/** `isUnchecked` turns validation off (RFC 4035 3.2.2). Resolvers report AD to a query with AD or DO (RFC 6840 5.7). */
export function encodeQuery(id: number, { name, type }: Question, isUnchecked = false): Buffer {
  const flags = packet.RECURSION_DESIRED | packet.AUTHENTIC_DATA | (isUnchecked ? packet.CHECKING_DISABLED : 0);
  const edns = { type: 'OPT', name: '.', udpPayloadSize: dnssecLimits.datagramBytes, flags: packet.DNSSEC_OK };
  return packet.encode({
    type: 'query',
    id,
    flags,
    questions: [{ name: name || '.', type }],
    additionals: [edns as Answer],
  });
}

/** Undefined if it is malformed, or not the response to this query. */
export function decodeResponse<T extends QueryType>(
  bytes: Buffer,
  id: number,
  question: Question<T>,
): DnsResponse<T> | undefined {
  const header = decodeSections(bytes, QUESTIONS_AT);
  if (header?.id !== id || !header.flag_qr) return undefined;
  const [code, isTruncated] = [(header.flags ?? 0) & CODE_BITS, header.flag_tc];
  const empty = { code, isTruncated, isSecure: false, name: question.name, values: [] };
  // An error need not repeat the question, and a truncated response may end anywhere.
  if (isTruncated || (code !== responseCodes.noError && code !== responseCodes.noSuchName)) return empty;
  const { questions: [asked, another] = [], answers = [] } = decodeSections(bytes, AUTHORITIES_AT) ?? {};
  if (asked?.type !== question.type || plainName(asked.name) !== question.name || another !== undefined)
    return undefined;
  const valuesAt = <K extends QueryType>(name: string, type: K) =>
    answers
      .filter((record) => record.type === type && plainName(record.name) === name)
      .map(valueIn) as RecordValues[K][];
  let { name } = question;
  for (let aliases = 0; question.type !== 'CNAME'; aliases++) {
    const [alias] = valuesAt(name, 'CNAME');
    if (alias === undefined) break;
    if (aliases === dnssecLimits.maxAliases) return undefined;
    name = alias;
  }
  return { ...empty, isSecure: header.flag_ad, name, values: valuesAt(name, question.type) };
}

/** Decodes the sections whose counts precede `endAt` in the header. Undefined if they are malformed or cut off. */
function decodeSections(bytes: Buffer, endAt: number) {
  try {
    // dns-packet does not notice every record that is cut off. Such a record uses the byte that is added here.
    const decoded = packet.decode(Buffer.concat([bytes], bytes.length + 1).fill(0, endAt, HEADER_BYTES));
    return packet.decode.bytes > bytes.length ? undefined : decoded;
  } catch {
    return undefined;
  }
}

/** Other characters are replaced, because no host name has them and names are quoted in replies. */
function plainName(name: string): string {
  return name === '.' ? '' : name.replace(/[^\w.*-]/g, '?').toLowerCase();
}

function valueIn(record: Answer): RecordValues[QueryType] {
  if (record.type === 'CNAME') return plainName(record.data);
  if (record.type === 'MX') return { priority: record.data.preference ?? 0, exchange: plainName(record.data.exchange) };
  if (record.type === 'TLSA') {
    const { certificate, ...kind } = record.data;
    return { ...kind, hex: certificate.toString('hex') };
  }
  const ip = record.type === 'A' || record.type === 'AAAA' ? parseIpAddress(record.data) : undefined;
  return ip === undefined ? null : printIpAddress(ip);
}
