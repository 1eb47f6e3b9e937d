import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import { present } from '../../base/assert.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { FLAG_DELETED, FLAG_SEEN } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { EMAIL_INDEX_TABLES } from '../database/migrations.ts';
import { digestApplied } from '../digest.ts';
import { recount } from '../maintenance/repair-rows.ts';
import { Replayer } from '../replay.ts';
import { StorageGroup } from '../storage-group.ts';
import { changeRandomly, modelEmails, numberedMessage } from '../testing/email-model.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { move } from '../testing/store-moves.ts';
import { makeMailbox, makeWorld, rebuild, type World } from '../testing/store-world.ts';
import { sequenceOf } from './email-rows.ts';
import { EmailView } from './email-view.ts';
import type { Changes } from './emails.ts';
import { emailLimits } from './limits.ts';

const SEEDS = 4;
const MAILBOX = 1;
const SEEN = { operation: 'add', flags: FLAG_SEEN, keywords: [] } as const;
const upTo = (last: number) => UidSet.fromRanges([{ first: 1, last }]);
const newJournal = (epoch = 1) => new MemoryJournal({ epoch });

async function start(messages = 0) {
  const world = makeWorld({ journal: newJournal(), packBytes: 1 << 20 });
  const { mailbox, inbox } = await makeMailbox(world.store, 'anna@example.test');
  for (let number = 0; number < messages; number++) await world.store.append(inbox.id, [numberedMessage(number)]);
  return { ...world, mailbox, inbox: inbox.id, archive: world.store.folderByName(MAILBOX, 'Archive')?.id ?? 0 };
}

async function open(
  { store }: World,
  folderIds?: readonly number[],
  step = () => Promise.resolve(),
): Promise<EmailView> {
  const scope = {
    mailboxId: MAILBOX,
    folderIds: folderIds && new Set(folderIds),
    pacer: { isOver: () => false, step },
  };
  const view = new EmailView(store.emailIndex, () => scope);
  await view.refresh();
  return view;
}

/** Another copy that has the first `count` records. It reuses the LSNs of the others, as a fork would. */
function takeOver(world: World, count = world.journal.records.length): World {
  const journal = newJournal();
  for (const { kind, payload } of world.journal.records.slice(0, count)) journal.append(kind, payload);
  const parts = { ...world, ...rebuild({ ...world, journal }), journal };
  return { ...parts, store: new StorageGroup({ ...parts, random: new SeededRandom(count) }) };
}

/** A client that fetches only what /changes names, two ids at a time. */
class Follower {
  #state: string | undefined;
  #cache = new Map<string, unknown>();

  async check(truth: Map<string, unknown>, state: string, changes: (since: string) => Promise<Changes | undefined>) {
    if (this.#state === undefined) [this.#state, this.#cache] = [state, new Map(truth)];
    for (let hasMore = true; hasMore;) {
      const page: Changes | undefined = await changes(this.#state);
      assert.ok(page);
      assert.ok(page.created.length + page.updated.length + page.destroyed.length <= 2);
      for (const id of page.created) assert.ok(!this.#cache.has(id));
      for (const id of [...page.updated, ...page.destroyed]) assert.ok(this.#cache.delete(id));
      for (const id of [...page.created, ...page.updated]) this.#cache.set(id, truth.get(id));
      [this.#state, hasMore] = [page.newState, page.hasMoreChanges];
    }
    assert.deepEqual([this.#state, this.#cache], [state, truth]);
  }
}

function newClient(folderIds?: readonly number[]) {
  return { folderIds, emails: new Follower(), threads: new Follower(), mailboxes: new Follower() };
}

async function compare(world: World, client = newClient()): Promise<void> {
  const view = await open(world, client.folderIds);
  const folderIds = client.folderIds ?? world.store.folders(MAILBOX).map(({ id }) => id);
  const model = modelEmails(world.store, folderIds);
  assert.deepEqual(await view.ids('emailId', Infinity), model.map(({ id }) => id).reverse());
  for (const { id, keywords, folderIds: expected } of model)
    assert.deepEqual(
      [view.email(id)?.keywords.toSorted(), view.email(id)?.folderIds.toSorted((one, other) => one - other)],
      [keywords, expected],
    );
  const threads = new Map<string, string[]>();
  for (const { id, threadId } of model) threads.set(threadId, [...(threads.get(threadId) ?? []), id]);
  for (const [id, emailIds] of threads) assert.deepEqual(await view.thread(id), emailIds);
  const counts = new Map<string, unknown>();
  for (const id of folderIds) {
    const all = model.filter((email) => email.folderIds.includes(id));
    const unread = all.filter(({ keywords }) => !keywords.includes('$seen') && !keywords.includes('$draft'));
    const [totalThreads, unreadThreads] = [all, unread].map((some) => new Set(some.map((each) => each.threadId)).size);
    counts.set(`F${id}`, { totalEmails: all.length, unreadEmails: unread.length, totalThreads, unreadThreads });
    assert.deepEqual(await view.counts(id), counts.get(`F${id}`));
  }
  const outline = folderIds.map((folderId) => ({ id: `F${folderId}`, folderId, properties: null }));
  const emails = new Map(model.map((email) => [email.id, email]));
  await client.emails.check(emails, view.state('Email'), (since) => view.changes('Email', since, 2));
  await client.threads.check(threads, view.state('Thread'), (since) => view.changes('Thread', since, 2));
  await client.mailboxes.check(counts, await view.mailboxState(outline), (since) =>
    view.mailboxChanges(outline, since, 2),
  );
}

for (let seed = 1; seed <= SEEDS; seed++)
  test(`email index: random changes and failovers, seed ${seed}: owner and grantee follow the model`, async () => {
    const first = await start();
    const random = new SeededRandom(seed);
    const clients = [newClient(), newClient([first.inbox, first.archive])];
    let world: World = first;
    const change = () => changeRandomly(world.store, MAILBOX, random);
    for (let round = 1; round <= 120; round++) {
      await change();
      if (round % 50 === 0) world = takeOver(world);
      if (round % 13 === 0) await open(world, undefined, async () => (random.below(2) === 0 ? change() : undefined));
      for (const client of clients) if (random.below(5) === 0) await compare(world, client);
    }
    assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  });

test('email index: a large folder: first use yields, a bulk move pages, and one change takes one step', async () => {
  const world = await start(1_100);
  let steps = 0;
  const view = await open(world, undefined, async () => void steps++);
  assert.ok(steps > 1_100 / emailLimits.messagesPerRecord);
  await world.store.changeFlags(world.inbox, upTo(1), SEEN);
  steps = 0;
  await view.refresh();
  assert.equal(steps, 1);
  await world.store.changeFlags(world.inbox, UidSet.of([2, 1_098]), SEEN);
  await view.refresh();
  const [client, before] = [newClient(), view.state('Email')];
  await compare(world, client);
  await world.store.move(world.inbox, upTo(100), world.archive);
  await view.refresh();
  assert.equal((await view.changes('Email', before, 7))?.updated.length, 7);
  // More than the backlog keeps apart.
  for (let uid = 1_100; uid > 200; uid -= 3) await world.store.changeFlags(world.inbox, UidSet.of([uid]), SEEN);
  await compare(world, client);
  await world.store.changeFlags(world.inbox, UidSet.of([1_099]), SEEN);
  await compare(takeOver(world), client);
});

test('email index: a state from a lost tail, before a move or before a new folder id: no changes are given', async () => {
  const world = await start(1);
  const [shared, count] = [(await open(world)).state('Email'), world.journal.records.length];
  await world.store.append(world.inbox, [numberedMessage(1)]);
  const lost = (await open(world)).state('Email');
  const other = takeOver(world, count);
  await other.store.append(world.inbox, [numberedMessage(2), numberedMessage(3)]);
  const since = async (where: World, state: string) => (await open(where)).changes('Email', state, 9);
  assert.equal((await since(other, shared))?.created.length, 2);
  for (const state of [lost, '', '-1', '9'.repeat(400), `${shared} `])
    assert.equal(await since(other, state), undefined);
  await other.store.renewUidValidity(world.inbox);
  assert.equal(await since(other, shared), undefined);
  const target = makeWorld({ journal: newJournal(2), seed: 2 });
  await move(world.store, target.store, world.mailbox.guid);
  assert.equal(await since(target, lost), undefined);
  assert.equal((await (await open(target)).ids('emailId', 9)).length, 2);
});

test('email index: more changes than the log holds: old states end, and recent ones work', async (t) => {
  t.mock.property(emailLimits, 'changes', 10);
  const world = await start(12);
  const old = (await open(world)).state('Email');
  await world.store.changeFlags(world.inbox, upTo(6), SEEN);
  const recent = (await open(world)).state('Email');
  await world.store.changeFlags(world.inbox, upTo(12), SEEN);
  const view = await open(world);
  assert.equal(await view.changes('Email', old, 99), undefined);
  assert.equal((await view.changes('Email', recent, 99))?.updated.length, 6);
});

test('email index: changes in an unreadable folder: a grantee sees neither them nor a new state', async () => {
  const world = await start(1);
  const before = (await open(world, [world.inbox])).state('Email');
  await world.store.append(world.archive, [numberedMessage(7), { ...numberedMessage(0), flags: FLAG_SEEN }]);
  const view = await open(world, [world.inbox]);
  const [hidden = ''] = await (await open(world)).ids('emailId', 1);
  assert.deepEqual([view.state('Email'), view.email(hidden)], [before, undefined]);
  assert.equal((await view.counts(world.archive)).totalEmails, 0);
  assert.equal(await (await open(world, [world.inbox, world.archive])).changes('Email', before, 9), undefined);
});

test('email index: duplicates beyond the limit: they appear when the others are gone', async () => {
  const world = await start();
  const { messagesPerEmail } = emailLimits;
  await world.store.append(world.inbox, Array(messagesPerEmail).fill(numberedMessage(1)));
  await open(world);
  await world.store.append(world.archive, [numberedMessage(1)]);
  assert.equal((await (await open(world)).counts(world.archive)).totalEmails, 0);
  await world.store.changeFlags(world.inbox, upTo(messagesPerEmail), { ...SEEN, flags: FLAG_DELETED });
  await compare(world);
});

test('email index: a full disk: the earlier state stays readable, and catches up afterwards', async (t) => {
  const world = await start(1);
  const before = (await open(world)).state('Email');
  await world.store.append(world.inbox, [numberedMessage(1)]);
  const admit = t.mock.method(world.journal, 'admit', () => {
    throw temporaryProblem('DiskFull', 'Cannot write: the disk is full.');
  });
  assert.equal((await open(world)).state('Email'), before);
  admit.mock.restore();
  await compare(world);
});

for (const code of ['DiskFull', 'NotRedundant'])
  test(`email index: writes fail with ${code}: Mailbox states stay valid, also after a failover`, async (t) => {
    const world = await start(1);
    const client = new Follower();
    const follow = async (active: World, ids: string): Promise<void> => {
      const view = await open(active);
      const outline = ids.split(' ').map((id) => ({ id, folderId: undefined, properties: ids }));
      const expected = new Map(outline.map(({ id, properties }) => [id, properties]));
      await client.check(expected, await view.mailboxState(outline), async (since) =>
        present(await view.mailboxChanges(outline, since, 2), 'No state is refused'),
      );
    };
    await follow(world, 'a b c');
    t.mock.method(world.journal, 'admit', () => {
      throw temporaryProblem(code, 'Cannot write.');
    });
    await follow(world, 'a c d e');
    await follow(takeOver(world), 'a d f');
  });

test('email index: a Mailbox state with a malformed or oversized list: is refused', async () => {
  const view = await open(await start());
  const current = await view.mailboxState([]);
  const changesSince = (json: string) =>
    view.mailboxChanges([], current.replace(/^[^_]+/, `z${deflateRawSync(json).toString('hex')}`), 9);
  assert.deepEqual((await changesSince('[["a",[0,""]]]'))?.destroyed, ['a']);
  for (const json of ['', '{}', '[1]', '[["a",null]]', '[]'.padEnd(emailLimits.inlineOutlineBytes + 1)])
    assert.equal(await changesSince(json), undefined);
});

test('email index: records replayed after a repair: the index is built again in full', async () => {
  const world = await start(3);
  await open(world);
  const repaired = rebuild(world);
  recount(repaired.database.connection);
  repaired.database.commit();
  await world.store.append(world.inbox, [numberedMessage(9)]);
  await open(world);
  const replayer = new Replayer(repaired);
  for (const record of world.journal.records) replayer.apply(record);
  await compare({ ...world, store: new StorageGroup({ ...world, ...repaired, random: new SeededRandom(2) }) });
});

test('email index: before the first use and after an erasure: a mailbox has no rows', async () => {
  const world = await start(3);
  const filled = () => EMAIL_INDEX_TABLES.filter((name) => world.database.prepare(`SELECT 1 FROM ${name}`).get());
  assert.deepEqual(filled(), []);
  await compare(world);
  assert.deepEqual(filled(), EMAIL_INDEX_TABLES);
  await world.store.deletedItems.erasure.erase(world.mailbox.guid, true);
  await open(world);
  assert.deepEqual(filled(), []);
});

test('email index: a damaged message: the others are listed, and it appears after its repair', async (t) => {
  const world = await start(1);
  await open(world);
  await world.store.append(world.inbox, [numberedMessage(1)]);
  const read = t.mock.method(world.device, 'read', () => Buffer.alloc(0));
  assert.equal((await (await open(world)).counts(world.inbox)).totalEmails, 1);
  read.mock.restore();
  world.clock.nowMs += emailLimits.damageRetryMs;
  await compare(world);
});

test('email index: an email is moved while a reader catches up: the reader finds it', async () => {
  const world = await start(2);
  const [id = ''] = await (await open(world)).ids('emailId', 1);
  await world.store.append(world.inbox, [numberedMessage(2)]);
  const view = await open(
    world,
    undefined,
    async () => void (await world.store.move(world.inbox, upTo(2), world.archive)),
  );
  assert.deepEqual(view.email(id)?.folderIds, [world.archive]);
});

test('email index: a failover and a retry during the first use: each message is indexed once', async () => {
  const world = await start(100);
  const count = world.journal.records.length;
  await open(world);
  const firstRows = world.journal.records.findIndex(({ payload }, index) => index >= count && payload.length > 1_000);
  const other = takeOver(world, firstRows + 1);
  const [view] = await Promise.all([open(other), open(other)]);
  // The change log begins with one entry of its own.
  assert.equal(sequenceOf(view.state('Email')), 101);
  await compare(other);
});

test('email index: a mailbox with very many folders: each step indexes one message', async (t) => {
  t.mock.property(emailLimits, 'folderLookupsPerRecord', 2);
  const world = await start(30);
  let steps = 0;
  await open(world, undefined, async () => void steps++);
  assert.ok(steps >= 30);
  await compare(world);
});
