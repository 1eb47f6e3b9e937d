/** Checks the content of a new Email by the rules of RFC 8621 4.6, and arranges it as a MIME tree. */
import * as v from 'valibot';
import { list, matching } from '../../base/wire/schemas.ts';
import { MAX_LANGUAGES } from '../../mail/limits.ts';
import { decodedParameter, type Parameter, parseContentType } from '../../mail/message/parameters.ts';
import { invalidProperties, SetError } from '../core/errors.ts';
import { id, isObject, type JsonObject, ownValue, unsignedInt } from '../core/json.ts';
import { type HeaderProperty, NAMED_HEADERS, parseHeaderProperty } from './header-properties.ts';
import { draftLimits } from './limits.ts';
import { writeHeader, writeMimeHeader } from './write-header.ts';

/** By lower-case name: all instances of a field as they are written, and the property that gave them. */
type Fields = Map<string, { readonly path: string; readonly text: string }>;

export interface DraftPart {
  readonly type: string;
  /** Those of the type, without a boundary. */
  readonly parameters: readonly Parameter[];
  /** Without Content-Type and Content-Transfer-Encoding. */
  readonly fields: Fields;
  readonly body: { readonly text: string } | { readonly blobId: string } | { readonly parts: readonly DraftPart[] };
}

const BODY_LISTS = ['textBody', 'htmlBody', 'attachments'];
const NON_HEADER_PROPERTIES = ['mailboxIds', 'keywords', 'receivedAt', 'bodyStructure', 'bodyValues', ...BODY_LISTS];
const TOKEN = /^[\w!#$&+.^-]{1,127}$/;

const shortText = v.pipe(v.string(), v.maxBytes(draftLimits.wordBytes));
const partSchema = v.object({
  partId: v.nullish(v.string()),
  blobId: v.nullish(id),
  size: v.nullish(unsignedInt),
  name: v.nullish(shortText),
  type: v.nullish(shortText),
  charset: v.nullish(matching(/^[!-~]{1,64}$/)),
  disposition: v.nullish(matching(TOKEN)),
  cid: v.nullish(shortText),
  language: v.nullish(list(matching(TOKEN), MAX_LANGUAGES)),
  location: v.nullish(shortText),
  subParts: v.nullish(v.custom<readonly unknown[]>(Array.isArray)),
});
type GivenPart = v.InferOutput<typeof partSchema>;

const bodyValueSchema = v.strictObject({
  value: v.string(),
  isEncodingProblem: v.nullish(v.literal(false)),
  isTruncated: v.nullish(v.literal(false)),
});

/** The root part also has the email's header fields. SetError('invalidProperties' | 'tooLarge') */
export function parseDraft(email: JsonObject): { root: DraftPart; blobIds: readonly string[]; textLength: number } {
  const parser = new DraftParser(withoutNulls(email));
  return { root: parser.parse(), blobIds: parser.blobIds, textLength: parser.textLength };
}

class DraftParser {
  /** Both count a blob or text once for each part that has it. */
  readonly blobIds: string[] = [];
  textLength = 0;
  readonly #email: JsonObject;
  readonly #texts: ReadonlyMap<string, string>;
  readonly #used = { parts: 0, fields: 0, headerBytes: 0 };

  constructor(email: JsonObject) {
    const values = email['bodyValues'] ?? {};
    if (!isObject(values)) refuse('bodyValues', 'is not an object');
    if (Object.keys(values).length > draftLimits.parts) throw tooComplex();
    const textOf = (partId: string) => checked(bodyValueSchema, values[partId], `bodyValues/${partId}`).value;
    this.#email = email;
    this.#texts = new Map(Object.keys(values).map((partId) => [partId, textOf(partId)]));
  }

  parse(): DraftPart {
    const fields: Fields = new Map();
    for (const [name, value] of Object.entries(this.#email)) {
      if (NON_HEADER_PROPERTIES.includes(name)) continue;
      const header = NAMED_HEADERS.get(name) ?? parseHeaderProperty(name) ?? refuse(name, 'cannot be set');
      if (header.lowerName.startsWith('content-')) refuse(name, 'belongs to a body part');
      this.#addHeader(fields, name, header, value);
    }
    const structure = this.#email['bodyStructure'];
    const conflict = BODY_LISTS.find((name) => structure !== undefined && name in this.#email);
    if (conflict !== undefined) refuse(conflict, 'cannot be combined with bodyStructure');
    const root = structure === undefined ? this.#arrangeLists() : this.#part(structure, 'bodyStructure');
    for (const [lowerName, { path, text }] of root.fields) addField(fields, lowerName, path, text);
    return { ...root, fields };
  }

  /** mixed(alternative(text, related(html, embedded parts)), attachments), without needless levels. */
  #arrangeLists(): DraftPart {
    const [text, html] = [this.#body('textBody', 'text/plain'), this.#body('htmlBody', 'text/html')];
    const given = this.#email['attachments'] ?? [];
    if (!Array.isArray(given)) refuse('attachments', 'is not a list');
    const [embedded, attached]: [DraftPart[], DraftPart[]] = [[], []];
    for (const [index, each] of given.entries()) {
      const hasId = html.length > 0 && isObject(each) && Boolean(each['cid']);
      const isEmbedded = hasId && (each['disposition'] ?? 'inline') === 'inline';
      const part = this.#part(each, `attachments/${index}`, { disposition: isEmbedded ? 'inline' : 'attachment' });
      (isEmbedded ? embedded : attached).push(part);
    }
    const related = combine('related', [...html, ...embedded], [{ name: 'type', value: 'text/html' }]);
    const body = combine('alternative', [...text, ...related]);
    if (attached.length > 0) return multipart('mixed', [...body, ...attached]);
    return body[0] ?? { type: 'text/plain', parameters: [], fields: new Map(), body: { text: '' } };
  }

  #body(name: string, type: string): DraftPart[] {
    const given = this.#email[name];
    if (given === undefined) return [];
    if (!Array.isArray(given) || given.length !== 1) refuse(name, 'must have exactly one part');
    const part = this.#part(given[0], `${name}/0`, { type });
    return part.type === type ? [part] : refuse(`${name}/0/type`, `must be ${type}`);
  }

  #part(value: unknown, path: string, defaults: GivenPart = {}, depth = 1): DraftPart {
    this.#use('parts', 1);
    if (depth > draftLimits.depth) throw tooComplex();
    if (!isObject(value)) refuse(path, 'is not an object');
    const part = checked(partSchema, value, path);
    const fields: Fields = new Map();
    for (const [name, each] of Object.entries(withoutNulls(value))) {
      if (ownValue(partSchema.entries, name) !== undefined) continue;
      const header = parseHeaderProperty(name);
      if (!header || header.lowerName === 'content-transfer-encoding') refuse(`${path}/${name}`, 'cannot be set');
      this.#addHeader(fields, `${path}/${name}`, header, each);
    }
    const { type, parameters } = contentTypeOf(part, fields, path, defaults);
    fields.delete('content-type');
    addContentFields(fields, part, path, defaults);
    if (!type.startsWith('multipart/')) return { type, parameters, fields, body: this.#leaf(part, path) };
    if (typeof (part.partId ?? part.blobId) === 'string') refuse(`${path}/type`, 'cannot have a partId or blobId');
    if (!part.subParts?.length) refuse(`${path}/subParts`, 'must have a part');
    const parts = part.subParts.map((each, index) => this.#part(each, `${path}/subParts/${index}`, {}, depth + 1));
    return { type, parameters, fields, body: { parts } };
  }

  #leaf(part: GivenPart, path: string): DraftPart['body'] {
    if (part.subParts?.length) refuse(`${path}/subParts`, 'needs a multipart type');
    if (typeof part.partId !== 'string') {
      const blobId = part.blobId ?? refuse(path, 'needs a partId or a blobId');
      this.blobIds.push(blobId);
      return { blobId };
    }
    const conflict = (['blobId', 'charset', 'size'] as const).find((name) => (part[name] ?? null) !== null);
    if (conflict !== undefined) refuse(`${path}/${conflict}`, 'cannot be combined with partId');
    const text = this.#texts.get(part.partId) ?? refuse(`${path}/partId`, 'is not in bodyValues');
    this.textLength += text.length;
    return { text };
  }

  #addHeader(fields: Fields, path: string, { name, lowerName, form, isAll }: HeaderProperty, value: unknown): void {
    const instances = isAll ? value : [value];
    if (!Array.isArray(instances)) refuse(path, 'is not a list');
    this.#use('fields', Math.max(1, instances.length));
    const texts = instances.map((instance) => {
      const text = writeHeader(name, form, instance) ?? refuse(path, 'is invalid or too long');
      this.#use('headerBytes', text.length);
      // RFC 5322 allows no empty list of addresses or ids.
      return Array.isArray(instance) && instance.length === 0 ? '' : text;
    });
    addField(fields, lowerName, path, texts.join(''));
  }

  #use(limit: 'parts' | 'fields' | 'headerBytes', amount: number): void {
    this.#used[limit] += amount;
    if (this.#used[limit] > draftLimits[limit]) throw tooComplex();
  }
}

/** A client may give the whole Content-Type instead of `type`, for parameters such as an invitation's `method`. */
function contentTypeOf(part: GivenPart, fields: Fields, path: string, defaults: GivenPart) {
  const header = fields.get('content-type');
  if (header !== undefined && (part.type || part.charset)) refuse(header.path, 'repeats type or charset');
  const hasText = typeof part.partId === 'string';
  const implied = part.subParts?.length ? 'multipart/mixed' : hasText ? 'text/plain' : 'application/octet-stream';
  const given = header?.text.replace(/^[^:]*:|\r\n/g, '') ?? (part.type || defaults.type || implied);
  const parsed = /[\r\n]/.test(given) ? undefined : parseContentType(given);
  const names = parsed?.parameters.map(({ name }) => name.replace(/\*$/, '')) ?? [];
  if (parsed === undefined || ![parsed.type, parsed.subtype, ...names].every((name) => TOKEN.test(name)))
    refuse(header?.path ?? `${path}/type`, 'is not a media type');
  const values = new Map(names.map((name) => [name, decodedParameter(parsed.parameters, name, () => 'utf-8') ?? '']));
  const charset = hasText && parsed.type === 'text' ? 'utf-8' : part.charset;
  if (charset) values.set('charset', charset);
  if (part.name) values.set('name', part.name);
  values.delete('boundary');
  return {
    type: `${parsed.type}/${parsed.subtype}`,
    parameters: [...values].map(([name, value]) => ({ name, value })),
  };
}

function addContentFields(fields: Fields, part: GivenPart, path: string, defaults: GivenPart): void {
  const add = (property: string, name: string, write: (name: string) => string | undefined): void => {
    const text = write(name) ?? refuse(`${path}/${property}`, 'is invalid');
    addField(fields, name.toLowerCase(), `${path}/${property}`, text);
  };
  const { cid, language, location } = part;
  const disposition = part.disposition ?? (fields.has('content-disposition') ? null : defaults.disposition);
  const fileName = part.name ? [{ name: 'filename', value: part.name }] : [];
  if (disposition) add('disposition', 'Content-Disposition', (name) => writeMimeHeader(name, disposition, fileName));
  if (cid) add('cid', 'Content-ID', (name) => writeHeader(name, 'MessageIds', [cid]));
  if (language?.length) add('language', 'Content-Language', (name) => writeHeader(name, 'Text', language.join(', ')));
  if (location) add('location', 'Content-Location', (name) => writeHeader(name, 'Raw', ` ${location}`));
}

function addField(fields: Fields, lowerName: string, path: string, text: string): void {
  const other = fields.get(lowerName)?.path;
  if (other !== undefined)
    throw invalidProperties([other, path], `Cannot create the email: ${other} and ${path} set the same header field.`);
  fields.set(lowerName, { path, text });
}

function combine(subtype: string, parts: DraftPart[], parameters?: Parameter[]): DraftPart[] {
  return parts.length > 1 ? [multipart(subtype, parts, parameters)] : parts;
}

function multipart(subtype: string, parts: DraftPart[], parameters: Parameter[] = []): DraftPart {
  return { type: `multipart/${subtype}`, parameters, fields: new Map(), body: { parts } };
}

function withoutNulls(object: JsonObject): JsonObject {
  if (Object.keys(object).length > draftLimits.fields) throw tooComplex();
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== null));
}

function checked<T>(schema: v.GenericSchema<unknown, T>, value: unknown, path: string): T {
  const parsed = v.safeParse(schema, value, { abortEarly: true });
  if (parsed.success) return parsed.output;
  return refuse([path, ...(parsed.issues[0].path ?? []).map(({ key }) => String(key))].join('/'), 'is invalid');
}

function refuse(path: string, reason: string): never {
  throw invalidProperties([path], `Cannot create the email: ${path.slice(0, 200)} ${reason}.`);
}

function tooComplex(): SetError {
  return new SetError('tooLarge', 'Cannot create the email: it has too many parts or header fields. Remove some.');
}
