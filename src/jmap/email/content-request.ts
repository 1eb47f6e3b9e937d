/** What one call of Email/get or Email/parse asks for, and how much of its response is used up (RFC 8621 4.2). */
import * as v from 'valibot';
import { list } from '../../base/wire/schemas.ts';
import { FieldNames } from '../../mail/message/header/field-names.ts';
import { invalidArguments } from '../core/errors.ts';
import { responseTooLarge } from '../core/get.ts';
import { unsignedInt } from '../core/json.ts';
import { jmapLimits } from '../core/limits.ts';
import type { ArgumentsOf } from '../core/method.ts';
import { NAMED_HEADERS, parseHeaderProperty } from '../mime/header-properties.ts';
import { MAX_BODY_PROPERTIES } from './limits.ts';

export const METADATA_PROPERTIES = ['id', 'blobId', 'threadId', 'mailboxIds', 'keywords', 'size', 'receivedAt'];
const DEFAULT_SUMMARY = [...NAMED_HEADERS.keys(), 'hasAttachment', 'preview'];
/** The content that a list of emails shows. The webmail's list also marks urgent mail. */
export const SUMMARY_PROPERTIES = [
  ...DEFAULT_SUMMARY,
  'header:Importance:asText',
  'header:X-Priority:asText',
  'header:Priority:asText',
];
export const DEFAULT_CONTENT_PROPERTIES = [...DEFAULT_SUMMARY, 'bodyValues', 'textBody', 'htmlBody', 'attachments'];
export const JUNK_REASON = 'holdfastJunkReason';
const EMAIL_PROPERTIES = new Set([
  ...METADATA_PROPERTIES,
  ...DEFAULT_CONTENT_PROPERTIES,
  'headers',
  'bodyStructure',
  JUNK_REASON,
]);
const BODY_PROPERTIES = 'hasAttachment preview bodyValues textBody htmlBody attachments bodyStructure'.split(' ');
const DEFAULT_PART_PROPERTIES = 'partId blobId size name type charset disposition cid language location'.split(' ');
const PART_PROPERTIES = new Set([...DEFAULT_PART_PROPERTIES, 'headers', 'subParts']);

export const contentArguments = {
  bodyProperties: v.nullish(list(v.string(), MAX_BODY_PROPERTIES), DEFAULT_PART_PROPERTIES),
  fetchTextBodyValues: v.nullish(v.boolean(), false),
  fetchHTMLBodyValues: v.nullish(v.boolean(), false),
  fetchAllBodyValues: v.nullish(v.boolean(), false),
  maxBodyValueBytes: v.nullish(unsignedInt, 0),
};

export function isEmailProperty(name: string): boolean {
  return EMAIL_PROPERTIES.has(name) || parseHeaderProperty(name) !== undefined;
}

/** False for metadata and header fields. */
export function isBodyProperty(name: string): boolean {
  return BODY_PROPERTIES.includes(name);
}

export class ContentRequest {
  readonly options: ArgumentsOf<typeof contentArguments>;
  /** The header fields that the requested properties need. */
  readonly fieldNames: FieldNames;
  #usedBytes = 0;

  /** MethodError('invalidArguments') */
  constructor(properties: readonly string[], options = v.parse(v.object(contentArguments), {})) {
    const invalid =
      properties.find((name) => !isEmailProperty(name)) ??
      options.bodyProperties.find((name) => !PART_PROPERTIES.has(name) && parseHeaderProperty(name) === undefined);
    if (invalid !== undefined)
      throw invalidArguments(`Cannot get ${invalid.slice(0, 100)}: there is no such property or header form.`);
    const names = [...properties, ...options.bodyProperties].flatMap(
      (name) => (NAMED_HEADERS.get(name) ?? parseHeaderProperty(name))?.lowerName ?? [],
    );
    this.options = options;
    this.fieldNames = new FieldNames([...names, 'content-transfer-encoding']);
  }

  /**
   * Counts bytes towards the response limit. The requested properties can make one email's JSON many times its size, so
   * the limit is checked while the email is read.
   */
  spend(sizeBytes: number): void {
    this.#usedBytes += sizeBytes;
    if (this.#usedBytes > jmapLimits.responseBytes) throw responseTooLarge();
  }
}
