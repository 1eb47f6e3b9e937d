/** One authenticated request as its handler gets it, and the reading of its headers and body. */
import type { FastifyRequest } from 'fastify';
import type { Clock } from '../../../base/clock.ts';
import { Problem } from '../../../base/problem.ts';
import type { SharedMap, SharingOptions } from '../../../base/shared/shared-state.ts';
import { calendarLimits } from '../../../calendar/limits.ts';
import { contactLimits } from '../../../contacts/limits.ts';
import type { AddressList } from '../../../dav/directory/address-list.ts';
import type { DavClient } from '../../../dav/front/dav-client.ts';
import type { Conditions, DavUser } from '../../../dav/protocol.ts';
import { boundedBody } from '../jmap/user-requests.ts';
import type { DirectoryBook } from './directory-book.ts';
import { davHttpLimits as limits } from './limits.ts';
import { badRequest } from './refusals.ts';
import type { Path } from './urls.ts';
import type { XmlElement } from './xml.ts';
import { parseXml } from './xml-parser.ts';

export interface DavParts extends SharingOptions {
  readonly dav: DavClient;
  readonly addressList: AddressList;
  readonly clock: Clock;
}

export interface Exchange extends DavParts {
  readonly request: FastifyRequest;
  readonly user: DavUser;
  /** Its owner is a GUID. */
  readonly path: Path;
  readonly directory: DirectoryBook;
  /** By user: since when her shared collections cannot all be listed. */
  readonly incompleteSinceMs: SharedMap<number>;
}

export interface DavResponse {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string | undefined>>;
  readonly body?: string | AsyncIterable<string>;
}

export function headerOf({ request }: Pick<Exchange, 'request'>, name: string): string | undefined {
  return request.headers[name]?.toString().trim();
}

/** Undefined if the header is absent. */
export function depthOf(exchange: Exchange): '0' | '1' | 'infinity' | undefined {
  const depth = headerOf(exchange, 'depth')?.toLowerCase();
  if (depth === undefined || depth === '0' || depth === '1' || depth === 'infinity') return depth;
  throw badRequest('Depth must be 0, 1 or infinity');
}

/** RFC 8144 2.1 and Appendix A */
export function prefersMinimal(exchange: Exchange): boolean {
  const prefer = headerOf(exchange, 'prefer') ?? '';
  return /\breturn ?[=-] ?"?minimal\b/i.test(prefer) || headerOf(exchange, 'brief')?.toLowerCase() === 't';
}

/**
 * `version` is the vCard version that the request names. RFC 6352 10.4 makes 3.0 the default, but clients that write
 * 4.0 name none either, and must get their own cards back unchanged. Apple's Contacts stops syncing at a vCard 4.0.
 */
export function readsOnlyVersion3(exchange: Exchange, version: string | undefined): boolean {
  if (version !== undefined) return version === '3.0';
  return /\b(?:AddressBook(?:Core)?|dataaccessd)\//.test(headerOf(exchange, 'user-agent') ?? '');
}

/** A weak tag never satisfies If-Match (RFC 9110 13.1.1). Some clients omit the quotes. */
export function conditionsOf(exchange: Exchange): Conditions {
  const tags = (name: string) =>
    headerOf(exchange, name)
      ?.split(',')
      .map((tag) => tag.trim().replaceAll('"', ''));
  // Ignoring it would overwrite what the client meant to protect.
  if (headerOf(exchange, 'if') !== undefined) throw badRequest('the If header is not supported. Use If-Match');
  return {
    ifMatch: tags('if-match'),
    ifNoneMatch: tags('if-none-match')?.map((tag) => tag.replace(/^W\//, '')),
    ifScheduleTagMatch: tags('if-schedule-tag-match')?.[0],
  };
}

export function quotedTag(tag: string | undefined): string | undefined {
  return tag === undefined ? undefined : `"${tag}"`;
}

async function readBody({ request }: Exchange, maxBytes: number, code: string): Promise<Buffer> {
  const tooLarge = () => new Problem(code, `Cannot read the request: its body has more than ${maxBytes} bytes.`);
  if ((request.headers['content-encoding'] ?? 'identity') !== 'identity')
    throw new Problem('MediaTypeUnsupported', 'Cannot read the request: its body is compressed. Send it as it is.');
  return Buffer.concat(await Array.fromAsync(boundedBody(request, maxBytes, tooLarge)));
}

function decode(bytes: Buffer, encoding: string, code: string, keepsBom: boolean): string {
  try {
    return new TextDecoder(encoding, { fatal: true, ignoreBOM: keepsBom }).decode(bytes);
  } catch {
    throw new Problem(code, 'Cannot read the request: its body is not UTF-8. Convert it to UTF-8.');
  }
}

const FORMATS = {
  calendar: { types: ['text/calendar'], maxBytes: calendarLimits.objectBytes },
  address: { types: ['text/vcard', 'text/x-vcard', 'text/directory'], maxBytes: contactLimits.cardBytes },
};

/** Keeps the byte order mark, because the client's bytes are stored unchanged. */
export async function readData(exchange: Exchange, format: keyof typeof FORMATS): Promise<string> {
  const { types, maxBytes } = FORMATS[format];
  const type = headerOf(exchange, 'content-type')?.split(';')[0]?.trim().toLowerCase();
  if (type !== undefined && !types.includes(type))
    throw new Problem(`supported-${format}-data`, `Cannot read the request: its Content-Type is not ${types[0]}.`);
  return decode(await readBody(exchange, maxBytes, 'max-resource-size'), 'utf-8', `valid-${format}-data`, true);
}

/** Undefined for an empty body. Every XML parser must read UTF-16 too (RFC 4918 19). */
export async function readXml(exchange: Exchange, maxBytes = limits.xmlBytes): Promise<XmlElement | undefined> {
  const bytes = await readBody(exchange, maxBytes, 'RequestTooLarge');
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)] ?? 'utf-8';
  const text = decode(bytes, encoding, 'XmlInvalid', false).trim();
  return text === '' ? undefined : await parseXml(text);
}
