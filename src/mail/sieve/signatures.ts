/** The vocabulary of Sieve: each command and test with its arguments, and the extension that brings it. */

/** As a script requires them, and as ManageSieve announces them. */
export const sieveExtensions = [
  'body', // RFC 5173
  'comparator-i;ascii-casemap',
  'comparator-i;ascii-numeric', // RFC 4790
  'comparator-i;octet',
  'copy', // RFC 3894
  'date', // RFC 5260
  'duplicate', // RFC 7352
  'encoded-character',
  'enotify', // RFC 5435
  'envelope',
  'ereject', // RFC 5429
  'fileinto',
  'imap4flags', // RFC 5232
  'imapflags', // draft-melnikov-sieve-imapflags
  'include', // RFC 6609
  'index', // RFC 5260
  'mailbox', // RFC 5490
  'mailboxid', // RFC 9042
  'regex', // draft-ietf-sieve-regex
  'reject', // RFC 5429
  'relational', // RFC 5231
  'special-use', // RFC 8579
  'subaddress', // RFC 5233
  'vacation', // RFC 5230
  'vacation-seconds', // RFC 6131
  'variables', // RFC 5229
] as const;

export type Extension = (typeof sieveExtensions)[number];

export type ArgumentKind = 'string' | 'list' | 'number';

export interface TagSignature {
  /** A command takes at most one tag of each group. The default is the tag's own name. */
  readonly group?: string;
  readonly takes?: ArgumentKind;
  readonly needs?: Extension;
}

type Tags = Readonly<Record<string, TagSignature>>;

export interface Signature {
  readonly needs?: Extension;
  readonly tags?: Tags;
  readonly takes?: readonly ArgumentKind[];
  /** The first of `takes` may be left out. */
  readonly isFirstOptional?: true;
  readonly tests?: 'one' | 'list';
  readonly hasBlock?: true;
}

function oneOf(group: string, names: readonly string[], rest: TagSignature = {}): Tags {
  return Object.fromEntries(names.map((name) => [name, { group, ...rest }]));
}

const matching: Tags = {
  comparator: { takes: 'string' },
  ...oneOf('match', ['is', 'contains', 'matches']),
  ...oneOf('match', ['regex'], { needs: 'regex' }),
  ...oneOf('match', ['value', 'count'], { takes: 'string', needs: 'relational' }),
};
const addressParts: Tags = {
  ...oneOf('part', ['all', 'localpart', 'domain']),
  ...oneOf('part', ['user', 'detail'], { needs: 'subaddress' }),
};
const index: Tags = { index: { takes: 'number', needs: 'index' }, last: { needs: 'index' } };
const zone: Tags = { zone: { takes: 'string' } };
const flags: Tags = { flags: { takes: 'list', needs: 'imap4flags' } };
const copy: Tags = { copy: { needs: 'copy' } };
const flagChange: Signature = { needs: 'imap4flags', takes: ['string', 'list'], isFirstOptional: true };

export const commandSignatures = {
  require: { takes: ['list'] },
  if: { tests: 'one', hasBlock: true },
  elsif: { tests: 'one', hasBlock: true },
  else: { hasBlock: true },
  stop: {},
  keep: { tags: flags },
  discard: {},
  fileinto: {
    needs: 'fileinto',
    tags: {
      ...flags,
      ...copy,
      create: { needs: 'mailbox' },
      specialuse: { takes: 'string', needs: 'special-use' },
      mailboxid: { takes: 'string', needs: 'mailboxid' },
    },
    takes: ['string'],
  },
  redirect: { tags: copy, takes: ['string'] },
  reject: { needs: 'reject', takes: ['string'] },
  ereject: { needs: 'ereject', takes: ['string'] },
  vacation: {
    needs: 'vacation',
    tags: {
      days: { group: 'period', takes: 'number' },
      seconds: { group: 'period', takes: 'number', needs: 'vacation-seconds' },
      subject: { takes: 'string' },
      from: { takes: 'string' },
      addresses: { takes: 'list' },
      mime: {},
      handle: { takes: 'string' },
    },
    takes: ['string'],
  },
  notify: {
    needs: 'enotify',
    tags: {
      from: { takes: 'string' },
      importance: { takes: 'string' },
      options: { takes: 'list' },
      message: { takes: 'string' },
    },
    takes: ['string'],
  },
  mark: { needs: 'imapflags' },
  unmark: { needs: 'imapflags' },
  setflag: flagChange,
  addflag: flagChange,
  removeflag: flagChange,
  set: {
    needs: 'variables',
    tags: {
      ...oneOf('case', ['lower', 'upper']),
      ...oneOf('first', ['lowerfirst', 'upperfirst']),
      ...oneOf('quote', ['quotewildcard']),
      ...oneOf('quote', ['quoteregex'], { needs: 'regex' }),
      encodeurl: { needs: 'enotify' },
      length: {},
    },
    takes: ['string', 'string'],
  },
  include: {
    needs: 'include',
    tags: { ...oneOf('location', ['personal', 'global']), once: {}, optional: {} },
    takes: ['string'],
  },
  return: { needs: 'include' },
  global: { needs: 'include', takes: ['list'] },
} as const satisfies Record<string, Signature>;

export const testSignatures = {
  true: {},
  false: {},
  not: { tests: 'one' },
  allof: { tests: 'list' },
  anyof: { tests: 'list' },
  exists: { takes: ['list'] },
  size: { tags: oneOf('bound', ['over', 'under']), takes: ['number'] },
  header: { tags: { ...matching, ...index }, takes: ['list', 'list'] },
  address: { tags: { ...matching, ...addressParts, ...index }, takes: ['list', 'list'] },
  envelope: { needs: 'envelope', tags: { ...matching, ...addressParts }, takes: ['list', 'list'] },
  body: {
    needs: 'body',
    tags: { ...matching, ...oneOf('transform', ['raw', 'text']), content: { group: 'transform', takes: 'list' } },
    takes: ['list'],
  },
  string: { needs: 'variables', tags: matching, takes: ['list', 'list'] },
  hasflag: { needs: 'imap4flags', tags: matching, takes: ['list', 'list'], isFirstOptional: true },
  date: {
    needs: 'date',
    tags: { ...matching, ...index, ...zone, originalzone: { group: 'zone' } },
    takes: ['string', 'string', 'list'],
  },
  currentdate: { needs: 'date', tags: { ...matching, ...zone }, takes: ['string', 'list'] },
  duplicate: {
    needs: 'duplicate',
    tags: {
      ...oneOf('id', ['header', 'uniqueid'], { takes: 'string' }),
      handle: { takes: 'string' },
      seconds: { takes: 'number' },
      last: {},
    },
  },
  valid_notify_method: { needs: 'enotify', takes: ['list'] },
  notify_method_capability: { needs: 'enotify', tags: matching, takes: ['string', 'string', 'list'] },
  mailboxexists: { needs: 'mailbox', takes: ['list'] },
  mailboxidexists: { needs: 'mailboxid', takes: ['list'] },
  specialuse_exists: { needs: 'special-use', takes: ['string', 'list'], isFirstOptional: true },
} as const satisfies Record<string, Signature>;

export type CommandName = keyof typeof commandSignatures;
export type TestName = keyof typeof testSignatures;
