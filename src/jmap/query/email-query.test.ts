import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Random, SeededRandom } from '../../base/random.ts';
import { FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import { CheckedRows } from '../../store/database/row-sum.ts';
import {
  changeRandomly,
  MODEL_START_MS,
  type ModelEmail,
  modelEmails,
  numberedMessage,
  pick,
} from '../../store/testing/email-model.ts';
import { mailCapability } from '../core/capabilities.ts';
import { printUtcDate } from '../core/json.ts';
import { JmapWorld, type Json, type TestUser } from '../testing/jmap-world.ts';

/** A filter or comparator, with its meaning in the model. */
type Meaning<T> = readonly [object, (email: ModelEmail, thread: readonly ModelEmail[]) => T];

const MIDDLE_MS = MODEL_START_MS + 10_000;
const SIZE = numberedMessage(10).bytes.length;
const isWork = ({ keywords }: ModelEmail): boolean => keywords.includes('work');
const SORTS: readonly Meaning<number>[] = [
  [{ property: 'size' }, ({ text }) => text.length],
  [{ property: 'subject', isAscending: false }, ({ text }) => -Number(/Subject: s(\d)/.exec(text)?.[1])],
  [{ property: 'hasKeyword', keyword: 'Work' }, (email) => Number(isWork(email))],
  [{ property: 'someInThreadHaveKeyword', keyword: 'work' }, (_, thread) => Number(thread.some(isWork))],
  [{ property: 'allInThreadHaveKeyword', keyword: 'work' }, (_, thread) => Number(thread.every(isWork))],
];

function filtersFor({ store, inbox }: TestUser, random: Random): Meaning<boolean>[] {
  const id = folderObjectId(store, inbox);
  const isInInbox = ({ folderIds }: ModelEmail): boolean => folderIds.includes(inbox.id);
  const filters: Meaning<boolean>[] = [
    [{}, () => true],
    [{ inMailbox: id }, isInInbox],
    [{ inMailbox: 'unknown' }, () => false],
    [{ inMailboxOtherThan: [id] }, ({ folderIds }) => folderIds.some((each) => each !== inbox.id)],
    [{ before: printUtcDate(MIDDLE_MS) }, ({ receivedMs }) => receivedMs < MIDDLE_MS],
    [{ after: printUtcDate(MIDDLE_MS) }, ({ receivedMs }) => receivedMs >= MIDDLE_MS],
    [{ minSize: SIZE }, ({ text }) => text.length >= SIZE],
    [{ maxSize: SIZE }, ({ text }) => text.length < SIZE],
    [{ hasKeyword: 'WORK' }, isWork],
    [{ notKeyword: '$seen' }, ({ keywords }) => !keywords.includes('$seen')],
    [{ inMailbox: id, notKeyword: '$seen' }, (email) => isInInbox(email) && !email.keywords.includes('$seen')],
    [{ inMailbox: id, hasKeyword: '$flagged' }, (email) => isInInbox(email) && email.keywords.includes('$flagged')],
    [
      { inMailboxOtherThan: [id], body: 'word' },
      ({ folderIds, text }) => text.includes('word') && folderIds.some((each) => each !== inbox.id),
    ],
    [{ allInThreadHaveKeyword: 'work' }, (_, thread) => thread.every(isWork)],
    [{ someInThreadHaveKeyword: 'work' }, (_, thread) => thread.some(isWork)],
    [{ noneInThreadHaveKeyword: 'work' }, (_, thread) => !thread.some(isWork)],
    [{ text: 'word S1' }, ({ text }) => /s1\s+word/.test(text)],
    [{ body: '"word word"' }, ({ text }) => text.includes('word word')],
  ];
  for (const operator of ['AND', 'OR', 'NOT', 'AND', 'OR'] as const) {
    const [[one, first], [other, second]] = [pick(random, filters), pick(random, filters)];
    const combine = (a: boolean, b: boolean) => ({ AND: a && b, OR: a || b, NOT: !a && !b })[operator];
    filters.push([{ operator, conditions: [one, other] }, (...args) => combine(first(...args), second(...args))]);
  }
  return [...filters, ...filters.slice(0, 2)];
}

function randomQuery([filter, matches]: Meaning<boolean>, random: Random) {
  const sorts = random.below(3) === 0 ? [pick(random, SORTS), pick(random, SORTS)] : [];
  const [isAscending, collapseThreads] = [sorts.length === 0 && random.below(2) === 0, random.below(2) === 0];
  const sort = [...sorts.map(([comparator]) => comparator), { property: 'receivedAt', isAscending }];
  const expected = (model: readonly ModelEmail[]): string[] => {
    const threadOf = (email: ModelEmail) => model.filter(({ threadId }) => threadId === email.threadId);
    const found = (isAscending ? model : model.toReversed()).filter((email) => matches(email, threadOf(email)));
    for (const [, key] of sorts.toReversed()) found.sort((a, b) => key(a, threadOf(a)) - key(b, threadOf(b)));
    const isFirst = (email: ModelEmail) => found.find(({ threadId }) => threadId === email.threadId) === email;
    return found.filter((email) => !collapseThreads || isFirst(email)).map(({ id }) => id);
  };
  return { args: { filter, sort, collapseThreads }, expected, state: '', ids: [] as string[] };
}

async function check(call: TestUser['call'], query: ReturnType<typeof randomQuery>, ids: string[], random: Random) {
  const args = { ...query.args, calculateTotal: random.below(2) === 0 };
  const total = args.calculateTotal ? ids.length : undefined;
  const [offset, anchor] = [random.below(7) - 3, ids[random.below(20)]];
  const start = Math.max(0, offset + (anchor ? ids.indexOf(anchor) : offset < 0 ? ids.length : 0));
  const page = await call('Email/query', { ...args, position: offset, anchor, anchorOffset: offset, limit: 4 });
  assert.deepEqual([args, page.ids, page.position, page.total], [args, ids.slice(start, start + 4), start, total]);
  if (query.state !== '') {
    const changes = await call('Email/queryChanges', { ...args, sinceQueryState: query.state });
    const patched = query.ids.filter((id) => !changes.removed.includes(id));
    for (const { id, index } of changes.added) patched.splice(index, 0, id);
    assert.deepEqual([args, patched, changes.total, changes.newQueryState], [args, ids, total, page.queryState]);
  }
  Object.assign(query, { state: page.queryState, ids });
}

for (const seed of [1, 2])
  test(`Email/query: random changes, seed ${seed}: windows and queryChanges agree with the model`, async (t) => {
    const world = await JmapWorld.start(t);
    const [jo, bo] = [await world.addUser('jo@example.org'), await world.addUser('bo@example.org')];
    const random = new SeededRandom(seed);
    const reader = seed % 2 === 0 ? bo : jo;
    const readable = () =>
      jo.store.folders(jo.mailbox.id).filter(({ name }) => reader === jo || /INBOX|Sent/.test(name));
    for (const { id } of readable()) await jo.store.settings.setRights(id, { ...bo.mailbox, rights: 'lr' });
    const call: TestUser['call'] = (name, args) => reader.call(name, { ...args, accountId: jo.accountId });
    const queries = filtersFor(jo, random).map((filter) => randomQuery(filter, random));
    for (let round = 0; round < 8; round++) {
      for (let count = round === 0 ? 60 : 10; count > 0; count--) await changeRandomly(jo.store, jo.mailbox.id, random);
      const model = modelEmails(
        jo.store,
        readable().map(({ id }) => id),
      );
      for (const query of queries) await check(call, query, query.expected(model), random);
    }
  });

test('Email/query: header fields and attachments: each filter and sort reads its own', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const messages = [
    'From: anna <z@x.test>\r\nTo: al@x.test\r\nCc: cleo@x.test\r\nSubject: Re: apples\r\nDate: 1 Jan 2020 00:00 +0000',
    'From: Bert <a@x.test>\r\nTo: bo@x.test\r\nBcc: hidden@x.test\r\nSubject: Pears\r\nContent-Type: application/pdf',
  ].map((header, index) => {
    const bytes = Buffer.from(`${header}\r\n\r\nhello\r\n`);
    return { ...numberedMessage(index * 2), bytes, structure: parseMessage(bytes) };
  });
  await jo.store.append(jo.inbox.id, messages);
  const ids = async (args: object): Promise<Json> => (await jo.call('Email/query', args)).ids;
  const [second, first] = await ids({});
  for (const filter of [
    { from: 'ANNA' },
    { to: 'al@' },
    { cc: 'cleo' },
    { header: ['date'] },
    { hasAttachment: false },
  ])
    assert.deepEqual(await ids({ filter }), [first]);
  for (const filter of [{ bcc: 'hidden' }, { subject: 'pears' }, { header: ['To', 'bo'] }, { hasAttachment: true }])
    assert.deepEqual(await ids({ filter }), [second]);
  for (const property of ['from', 'to', 'subject', 'sentAt'])
    assert.deepEqual(await ids({ sort: [{ property }] }), [first, second]);
  const sort = mailCapability.emailQuerySortOptions.map((property) => ({ property, keyword: '$seen' }));
  assert.deepEqual(await ids({ sort }), [first, second]);
});

test("Email/query: bad arguments: each gets the RFC's error", async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const refusals: Record<string, object[]> = {
    unsupportedFilter: [{ filter: { constructor: 1 } }, { filter: { text: [...Array(40).keys()].join(' ') } }],
    unsupportedSort: [{ sort: [{ property: 'constructor' }] }, { sort: [{ property: 'to', collation: 'i;other' }] }],
    invalidArguments: [
      { filter: { before: 'today' } },
      { filter: { header: [] } },
      { sort: [{ property: 'hasKeyword' }] },
    ],
    anchorNotFound: [{ anchor: 'M1' }],
  };
  for (const [type, cases] of Object.entries(refusals))
    for (const args of cases) assert.equal((await jo.call('Email/query', args)).type, type);
  const sinceQueryState = (await jo.call('Email/query')).queryState;
  await jo.store.append(jo.inbox.id, [numberedMessage(1), numberedMessage(2)]);
  assert.equal((await jo.call('Email/queryChanges', { sinceQueryState, maxChanges: 1 })).type, 'tooManyChanges');
  assert.equal((await jo.call('Email/queryChanges', { sinceQueryState: 'x' })).type, 'cannotCalculateChanges');
});

test('Email/query: a folder that has grown fivefold: its first page, a resync and flag filters read as many rows', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const args = {
    filter: { inMailbox: folderObjectId(jo.store, jo.inbox) },
    collapseThreads: true,
    calculateTotal: true,
  };
  let number = 0;
  const add = (length: number) =>
    jo.store.append(
      jo.inbox.id,
      Array.from({ length }, () => ({
        ...numberedMessage(number++, 999),
        flags: number < 4 ? FLAG_FLAGGED : FLAG_SEEN,
      })),
    );
  const rowsAfter = async (count: number): Promise<number> => {
    await add(count);
    const { queryState } = await jo.call('Email/query', args);
    await add(2);
    const { mock } = t.mock.method(CheckedRows.prototype, 'all');
    assert.equal((await jo.call('Email/query', { ...args, limit: 20 })).total, number);
    assert.equal((await jo.call('Email/queryChanges', { ...args, sinceQueryState: queryState })).added.length, 2);
    for (const filter of [{ notKeyword: '$seen' }, { ...args.filter, hasKeyword: '$flagged' }])
      assert.equal((await jo.call('Email/query', { ...args, filter })).total, 3);
    mock.restore();
    return mock.calls.flatMap(({ result }) => result).length;
  };
  assert.equal(await rowsAfter(150), await rowsAfter(600));
});

test('Email/queryChanges: the folder was deleted: its emails are removed', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const folder = await jo.store.createFolder(jo.mailbox.id, 'Plans');
  await jo.store.append(folder.id, [numberedMessage(1)]);
  const filter = { inMailbox: folderObjectId(jo.store, folder) };
  const { ids, queryState } = await jo.call('Email/query', { filter });
  await jo.store.deleteFolder(jo.mailbox.id, 'Plans');
  assert.deepEqual((await jo.call('Email/queryChanges', { filter, sinceQueryState: queryState })).removed, [ids[0]]);
});
