/** Disturbances by JMAP: the largest requests, emails and mailboxes. */
import { coreLimits, jmapLimits } from '../../src/jmap/core/limits.ts';
import { draftLimits } from '../../src/jmap/mime/limits.ts';
import { queryLimits } from '../../src/jmap/query/limits.ts';
import { MAX_KEYWORDS } from '../../src/mail/limits.ts';
import { manyFolders, manyMessages } from './mailboxes.ts';
import {
  LARGEST_BYTES,
  LINE,
  mailOf,
  mailWithAddresses,
  mailWithFields,
  mailWithParts,
  mailWithUmlauts,
  textOf,
} from './messages.ts';
import { type Disturbance, type Disturbances, type Place, times, userWith, web } from './place.ts';

const USING = ['core', 'mail'].map((name) => `urn:ietf:params:jmap:${name}`);
const JSON_TYPE = { 'content-type': 'application/json' };
const SET_OBJECTS = coreLimits.maxObjectsInSet;

type Call = readonly [name: string, args: object];

interface Result {
  readonly ids: readonly string[];
  readonly list: readonly { readonly id: string; readonly role?: string; readonly threadId?: string }[];
  readonly created: Readonly<Record<string, { readonly id: string }>>;
  readonly state: string;
  readonly queryState: string;
}

class Client {
  readonly #place: Place;
  readonly #session: { apiUrl: string; uploadUrl: string; primaryAccounts: Record<string, string> };
  readonly #accountId: string;

  constructor(place: Place, session: string) {
    this.#place = place;
    this.#session = JSON.parse(session);
    this.#accountId = this.#session.primaryAccounts[USING[1] ?? ''] ?? '';
  }

  /** Resolves to the first result. Throws if a call, or one of its objects, is refused. */
  async request(...calls: readonly Call[]): Promise<Result> {
    const methodCalls = calls.map(([name, args], id) => [name, { accountId: this.#accountId, ...args }, `${id}`]);
    const body = JSON.stringify({ using: USING, methodCalls });
    const text = await web(this.#place, 'POST', new URL(this.#session.apiUrl).pathname, body, JSON_TYPE);
    const refusal = /(\["error",|"not(Created|Updated|Destroyed)":\{").{0,200}/.exec(text);
    if (refusal !== null) throw new Error(`A call is answered with ${refusal[0]}`);
    return JSON.parse(text).methodResponses[0][1];
  }

  async upload(text: string): Promise<string> {
    const path = new URL(this.#session.uploadUrl.replace('{accountId}', this.#accountId)).pathname;
    return JSON.parse(await web(this.#place, 'POST', path, text, { 'content-type': 'message/rfc822' })).blobId;
  }

  async inInbox(): Promise<object> {
    const { ids } = await this.request(['Mailbox/query', { filter: { role: 'inbox' } }]);
    return { mailboxIds: { [ids[0] ?? '']: true } };
  }
}

type Work = (client: Client, begin: () => void) => Promise<unknown>;

const WHOLE = {
  properties: ['headers', 'to', 'cc', 'preview', 'bodyStructure', 'bodyValues', 'attachments'],
  fetchAllBodyValues: true,
};
const addresses = times(draftLimits.listItems, (number) => ({
  name: `Person ${number}`,
  email: `p${number}@bench.test`,
}));

export const jmap: Disturbances = {
  'a request with 200,000 values': as(
    'echo',
    echoes(() => times(jmapLimits.jsonValues / 2 - 50, (n) => ({ [`k${n}`]: 'v'.repeat(70) }))),
  ),
  '32 calls refer to 100,000 values': as('echo', refers),
  'upload, import, Email/get and Email/parse of 50 MB': as(
    'large',
    imports(() => mailOf(LARGEST_BYTES - 1_000)),
  ),
  'the same with 45 MB of umlauts': as('umlauts', imports(mailWithUmlauts)),
  'the same with 10,000 parts': as('mime', imports(mailWithParts)),
  'the same with 99,000 header fields': as('fields', imports(mailWithFields)),
  'the same with 20,000 addresses': as('addresses', imports(mailWithAddresses)),
  'a new email of 9 MB': as(
    'drafts',
    creates(1, () => bodyOf(1, 9_000_000)),
  ),
  'a new email with 1,000 parts': as(
    'drafts',
    creates(1, () => bodyOf(draftLimits.parts - 1, 8_000)),
  ),
  'a new email with 5,000 fields and 2,000 addresses in each list': as('drafts', creates(1, manyFields)),
  '500 new emails': as(
    'drafts',
    creates(SET_OBJECTS, () => bodyOf(1, 15_000)),
  ),
  '500 new mailboxes, and emails in 100 of them with 100 keywords': as('spread', spreads),
  'the first query of 100,000 emails': on(manyMessages, indexes),
  '4 requests sort and search 100,000 emails': on(manyMessages, queries),
  '32 calls get 500 emails each, and a thread of 50,000': on(manyMessages, gets),
  '500 emails are changed and destroyed, and the changes listed': on(manyMessages, changes),
  'Mailbox/get and Mailbox/query of 10,000 folders': on(manyFolders, listsFolders),
};

function on(user: (place: Place) => Promise<Place>, work: Work): Disturbance {
  return async (place, begin) => {
    const own = await user(place);
    await work(new Client(own, await web(own, 'GET', '/.well-known/jmap')), begin);
  };
}

function as(name: string, work: Work): Disturbance {
  return on((place) => userWith(place, name), work);
}

function echoes(values: () => unknown): Work {
  return (client, begin) => {
    const call: Call = ['Core/echo', { values: values() }];
    begin();
    return client.request(call);
  };
}

function refers(client: Client, begin: () => void): Promise<unknown> {
  const values = times(jmapLimits.referenceSteps / 2 - 50, (id) => ({ id }));
  const reference = { '#ids': { resultOf: '0', name: 'Core/echo', path: '/values/*/id' } };
  begin();
  return client.request(
    ['Core/echo', { values }],
    ...times(coreLimits.maxCallsInRequest - 1, (): Call => ['Core/echo', reference]),
  );
}

function imports(mail: () => string): Work {
  return async (client, begin) => {
    const [text, place] = [mail(), await client.inInbox()];
    begin();
    const blobId = await client.upload(text);
    const { created } = await client.request(['Email/import', { emails: { mail: { blobId, ...place } } }]);
    const emailIds = [created['mail']?.id];
    await client.request(['Email/get', { ids: emailIds, ...WHOLE }]);
    await client.request(['SearchSnippet/get', { emailIds, filter: { text: 'nowhere' } }]);
    await client.request(['Email/parse', { blobIds: [blobId], ...WHOLE }]);
  };
}

function bodyOf(parts: number, bytes: number): object {
  const value = textOf(bytes);
  const subParts = times(parts, (number) => ({ partId: `${number}`, type: 'text/plain' }));
  const bodyValues = Object.fromEntries(subParts.map(({ partId }) => [partId, { value }]));
  return { bodyStructure: { type: 'multipart/mixed', subParts }, bodyValues };
}

function manyFields(): object {
  const fields = times(draftLimits.fields - 20, (number) => [`header:X-${number}:asText`, 'Grüße '.repeat(8)]);
  return { ...bodyOf(1, 100), ...Object.fromEntries(fields), to: addresses, cc: addresses, bcc: addresses };
}

function byKey<T>(keys: readonly string[], value: (key: string) => T): Record<string, T> {
  return Object.fromEntries(keys.map((key) => [key, value(key)]));
}

function creates(count: number, email: () => object): Work {
  return async (client, begin) => {
    const shared = { ...email(), ...(await client.inInbox()) };
    const create = byKey(times(count, String), (subject) => ({ ...shared, subject }));
    begin();
    await client.request(['Email/set', { create }]);
  };
}

async function spreads(client: Client, begin: () => void): Promise<void> {
  begin();
  const { created } = await client.request([
    'Mailbox/set',
    { create: byKey(times(SET_OBJECTS, String), (name) => ({ name })) },
  ]);
  const mailboxIds = byKey(
    Object.values(created)
      .map(({ id }) => id)
      .slice(0, 100),
    () => true,
  );
  const keywords = byKey(
    times(MAX_KEYWORDS, (number) => `keyword${number}`),
    () => true,
  );
  const create = byKey(times(10, String), (subject) => ({ subject, mailboxIds, keywords }));
  const emails = await client.request(['Email/set', { create }]);
  await client.request(['Email/set', { destroy: Object.values(emails.created).map(({ id }) => id) }]);
}

function indexes(client: Client, begin: () => void): Promise<unknown> {
  begin();
  return client.request(['Email/query', { calculateTotal: true }]);
}

function queries(client: Client, begin: () => void): Promise<unknown> {
  // Every message has them all.
  const words = LINE.match(/\w{3,}/g) ?? [];
  const conditions = times(queryLimits.terms, (number) => ({
    text: words[number % words.length]?.slice(number / words.length),
  }));
  const kinds = [
    { sort: [{ property: 'from' }, { property: 'subject' }], collapseThreads: true },
    { filter: { operator: 'AND', conditions } },
    { filter: { noneInThreadHaveKeyword: '$flagged' }, sort: [{ property: 'size' }] },
    { filter: { header: ['References', '999'] } },
  ];
  begin();
  return Promise.all(kinds.map((kind) => client.request(['Email/query', { ...kind, calculateTotal: true }])));
}

async function gets(client: Client, begin: () => void): Promise<void> {
  const { ids } = await client.request(['Email/query', {}]);
  const pageOf = (page: number) =>
    ids.slice(page * coreLimits.maxObjectsInGet, (page + 1) * coreLimits.maxObjectsInGet);
  const { list } = await client.request(['Email/get', { ids: [ids[0], ids.at(-1)], properties: ['threadId'] }]);
  begin();
  await client.request(...times(coreLimits.maxCallsInRequest, (page): Call => ['Email/get', { ids: pageOf(page) }]));
  await client.request(['Thread/get', { ids: list.map(({ threadId }) => threadId) }]);
}

async function changes(client: Client, begin: () => void): Promise<void> {
  const { ids: all, queryState } = await client.request(['Email/query', { collapseThreads: false }]);
  const { state } = await client.request(['Email/get', { ids: [] }]);
  const ids = all.filter((_, index) => index % 100 === 0).slice(-SET_OBJECTS);
  begin();
  await client.request(['Email/set', { update: byKey(ids, () => ({ 'keywords/$flagged': true })) }]);
  await client.request(['Email/set', { destroy: ids }]);
  await client.request(
    ['Email/changes', { sinceState: state }],
    ['Email/queryChanges', { sinceQueryState: queryState }],
  );
}

async function listsFolders(client: Client, begin: () => void): Promise<void> {
  begin();
  const { ids } = await client.request(['Mailbox/query', { sortAsTree: true, sort: [{ property: 'name' }] }]);
  await client.request(['Mailbox/get', { ids: ids.slice(0, coreLimits.maxObjectsInGet) }]);
  await client.request(['Mailbox/get', {}]);
}
