/** The properties that stand for header fields, and the forms that each field may have (RFC 8621 4.1.2, 4.1.3). */

export type HeaderForm = 'Raw' | 'Text' | 'Addresses' | 'GroupedAddresses' | 'MessageIds' | 'Date' | 'URLs';

export interface HeaderProperty {
  readonly name: string;
  readonly lowerName: string;
  readonly form: HeaderForm;
  /** All instances of the field instead of the last one. */
  readonly isAll: boolean;
}

const SYNTAX = /^header:([!-9;-~]{1,200})(?::as(Raw|Text|Addresses|GroupedAddresses|MessageIds|Date|URLs))?(:all)?$/;
const ADDRESS_FIELDS = ['from', 'sender', 'reply-to', 'to', 'cc', 'bcc'];
const LIST_FIELDS = ['help', 'unsubscribe', 'subscribe', 'post', 'owner', 'archive'].map((name) => `list-${name}`);

/** The fields of RFC 5322 and RFC 2369. Any other field may have every form. */
const PARSED_FORMS = new Map([
  ...allow(['subject', 'comments', 'keywords'], 'Text'),
  ...allow([...ADDRESS_FIELDS, ...ADDRESS_FIELDS.map((name) => `resent-${name}`)], 'Addresses', 'GroupedAddresses'),
  ...allow(['message-id', 'in-reply-to', 'references', 'resent-message-id'], 'MessageIds'),
  ...allow(['date', 'resent-date'], 'Date'),
  ...allow(LIST_FIELDS, 'URLs'),
  ...allow(['received']),
  ...allow(['return-path'], 'Addresses'),
]);

/** The convenience properties of an Email. */
export const NAMED_HEADERS: ReadonlyMap<string, HeaderProperty> = new Map([
  ['messageId', field('Message-ID', 'MessageIds')],
  ['inReplyTo', field('In-Reply-To', 'MessageIds')],
  ['references', field('References', 'MessageIds')],
  ['sender', field('Sender', 'Addresses')],
  ['from', field('From', 'Addresses')],
  ['to', field('To', 'Addresses')],
  ['cc', field('Cc', 'Addresses')],
  ['bcc', field('Bcc', 'Addresses')],
  ['replyTo', field('Reply-To', 'Addresses')],
  ['subject', field('Subject', 'Text')],
  ['sentAt', field('Date', 'Date')],
]);

/** Parses `header:NAME:asFORM:all`. Undefined for any other property, and for a form that the field may not have. */
export function parseHeaderProperty(property: string): HeaderProperty | undefined {
  const [, name, form = 'Raw', all] = SYNTAX.exec(property) ?? [];
  if (name === undefined) return undefined;
  const parsed = field(name, form as HeaderForm, all !== undefined);
  // RFC 8621 forbids the text form for structured fields, but Twake Mail lists no mail without it.
  if (form === 'Raw' || form === 'Text') return parsed;
  return (PARSED_FORMS.get(parsed.lowerName)?.includes(parsed.form) ?? true) ? parsed : undefined;
}

/** Whether programs parse the field, so that encoded words cannot stand for its whole value (RFC 2047 5). */
export function isStructured(lowerName: string): boolean {
  return PARSED_FORMS.get(lowerName)?.includes('Text') === false || /^content-(?!description$)/.test(lowerName);
}

function field(name: string, form: HeaderForm, isAll = false): HeaderProperty {
  return { name, lowerName: name.toLowerCase(), form, isAll };
}

function allow(names: readonly string[], ...forms: HeaderForm[]): [string, HeaderForm[]][] {
  return names.map((name) => [name, forms]);
}
