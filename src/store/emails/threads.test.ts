import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { present } from '../../base/assert.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { savedData } from '../data/mailbox-data.ts';
import { MailboxStateQueries } from '../mailbox-state-queries.ts';
import { Queries } from '../queries.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { activated, asOldData } from '../testing/old-data.ts';
import { move } from '../testing/store-moves.ts';
import { makeMailbox, makeWorld, newMessage, type World } from '../testing/store-world.ts';
import { threadLimits } from './limits.ts';

const ANNA = 'anna@example.test';
const pacer = { step: async () => undefined, isOver: () => false };

/** `a`, or `c>b` for a reply with In-Reply-To, or `c>b:b,a` for one that also has References. */
function message(outline: string, flags = 0) {
  const [id, parent, references] = outline
    .split(/[>:]/)
    .map((ids) => ids.replace(/[^,]+,?/g, (each) => `<${each.replace(',', '')}@x> `));
  const fields = [`Message-ID: ${id}`, parent && `In-Reply-To: ${parent}`, references && `References: ${references}`];
  const bytes = Buffer.from(`${fields.filter(Boolean).join('\r\n')}\r\n\r\n${outline}`);
  return newMessage('', { bytes, structure: parseMessage(bytes), flags });
}

async function open(epoch = 1): Promise<World> {
  const world = makeWorld({ seed: epoch, packBytes: 1 << 24, journal: new MemoryJournal({ epoch }) });
  return world;
}

async function start(): Promise<World> {
  const world = await open();
  await makeMailbox(world.store, ANNA);
  return world;
}

const annaOf = ({ store }: World) => present(store.mailboxByAddress(ANNA), 'She exists');

async function add(world: World, outlines: string, folderName = 'INBOX'): Promise<void> {
  const { id } = present(world.store.folderByName(annaOf(world).id, folderName), 'It exists');
  await world.store.append(
    id,
    outlines.split(' ').map((each) => message(each)),
  );
}

/** By the first letter of each outline, as IMAP shows them. JMAP's index must agree. */
async function threadsOf(world: World): Promise<Record<string, string>> {
  const { store } = world;
  const { id: mailboxId } = annaOf(world);
  await store.emailIndex.decideThreads(mailboxId, pacer);
  await store.emailIndex.catchUp(mailboxId, pacer);
  const threads: Record<string, string> = {};
  for (const folder of store.folders(mailboxId))
    for (const { bodyId, uid } of store.messages(folder.id, 1, folder.uidNext, 100)) {
      const threadId = store.emailIndex.threads.of(mailboxId, store.messageIdentities.of(bodyId).threadId);
      const printed = `T${Buffer.from(threadId).toString('hex')}`;
      assert.equal(store.emailIndex.queries.emails.message(mailboxId, folder.id, uid)?.threadId, printed);
      threads[String(store.body(bodyId)).split('\r\n\r\n')[1]?.[0] ?? ''] = printed;
    }
  return threads;
}

const groupsOf = (threads: Record<string, string>): string =>
  [...Map.groupBy(Object.keys(threads).sort(), (name) => threads[name]).values()]
    .map((names) => names.join(''))
    .join(' ');

/** Migrates a mailbox with this mail from schema 28, in which each message has the thread id that it names. */
async function upgradedWith(outlines: string): Promise<{ world: World; before: Record<string, string> }> {
  const today = await start();
  await add(today, outlines);
  const old = asOldData(today, { schemaVersion: 28, packBytes: 1 << 24 });
  const ids = outlines
    .split(' ')
    .map((each, at) => [each[0], `T${Buffer.from(old.store.messageIdentities.of(at + 1).threadId).toString('hex')}`]);
  return { world: activated(old), before: Object.fromEntries(ids) };
}

const CONVERSATION = ['a', 'b>a:a', 'c>b:b,a', 'd>c:c', 'e>d', 'f>e:d,e'];

test('threads: replies that lack the first message, in any order and folder: are one thread at the first read', async () => {
  const orders = fc.shuffledSubarray([...CONVERSATION, 'x', 'y>z'], { minLength: 8 });
  const property = fc.property(orders, fc.nat(255), async (outlines, folderBits) => {
    const world = await start();
    for (const [index, each] of outlines.entries())
      await add(world, each, folderBits & (1 << index) ? 'Sent' : 'INBOX');
    assert.equal(groupsOf(await threadsOf(world)), 'abcdef x y');
  });
  await fc.assert(property, { numRuns: 15 });
});

test('threads: a client reads after each message: oldest or newest first gives one thread, and no order changes an id', async () => {
  const ordered = [CONVERSATION, CONVERSATION.toReversed()];
  const property = fc.property(fc.shuffledSubarray(CONVERSATION, { minLength: 6 }), async (outlines) => {
    const world = await start();
    let known = {};
    for (const each of outlines) {
      await add(world, each);
      const threads = await threadsOf(world);
      assert.partialDeepStrictEqual(threads, known);
      known = threads;
    }
    if (ordered.includes(outlines)) assert.equal(groupsOf(known), 'abcdef');
  });
  await fc.assert(property, { numRuns: 15, examples: ordered.map((outlines) => [outlines]) });
});

test('threads: mail from before the links: keeps its ids through the upgrade or a move, and new replies join it', async () => {
  for (const isMoved of [false, true]) {
    let { world, before } = await upgradedWith('a b>a c>b');
    assert.equal(groupsOf(before), 'ab c');
    if (isMoved) {
      const target = await open(2);
      await move(world.store, target.store, annaOf(world).guid);
      world = target;
    }
    await add(world, 'd>c', 'Archive');
    const after = await threadsOf(world);
    assert.deepEqual(after, { ...before, d: before['c'] });
  }
});

test('threads: a move, and a restore into another storage group: keep the links whose parent is gone', async () => {
  const world = await start();
  const { id, guid } = annaOf(world);
  await add(world, 'a c>b');
  await add(world, 'b>a', 'Trash');
  const { b, ...before } = await threadsOf(world);
  assert.equal(groupsOf(before), 'ac');
  await world.store.deleteFolder(id, 'Trash');
  const queries = new Queries(world.database);
  const saved = savedData({ queries, mailboxState: new MailboxStateQueries(world.database) }, annaOf(world));
  const [target, restored] = [await open(2), await start()];
  await move(world.store, target.store, guid);
  await add(target, 'd>c');
  assert.deepEqual(await threadsOf(target), { ...before, d: b });
  await add(restored, 'a c>b');
  await restored.store.data.restore(annaOf(restored).id, saved);
  assert.deepEqual(await threadsOf(restored), before);
});

test('threads: much mail comes and goes: its rows are removed, and the other threads stay as they were', async (t) => {
  t.mock.property(threadLimits, 'spareMessages', 10);
  const world = await start();
  const { store, database } = world;
  await add(world, 'a b>a c>b z>y');
  await threadsOf(world);
  await add(world, 'w');
  await threadsOf(world);
  await add(world, 'y>w');
  const before = await threadsOf(world);
  assert.equal(groupsOf(before), 'abc wy z');
  const { id: trashId } = present(store.folderByName(annaOf(world).id, 'Trash'), 'It exists');
  for (let round = 0; round < 40; round++) {
    await store.append(
      trashId,
      [0, 1, 2, 3, 4].map((each) => message(`m${round}.${each}`, FLAG_DELETED)),
    );
    await store.emailIndex.decideThreads(annaOf(world).id, pacer);
    await store.expunge(trashId);
  }
  await add(world, 'd>c');
  assert.deepEqual(await threadsOf(world), { ...before, d: before['a'] });
  assert.ok(database.connection.prepare('SELECT key FROM thread_key').all().length < 70);
});

test('threads: the newest replies are decided first: older mail joins them, and settled mail keeps its ids', async () => {
  for (const isUpgraded of [false, true]) {
    const { world, before } = isUpgraded ? await upgradedWith('s>p') : { world: await start(), before: {} };
    if (!isUpgraded) await add(world, 's>q');
    const { store } = world;
    await add(world, 'a b>a c>b d>c e>d p>o r>p', 'Archive');
    const { id: mailboxId } = annaOf(world);
    const rows = store.messages(store.folderByName(mailboxId, 'Archive')?.id ?? 0, 4, 7, 4);
    const bodyIds = rows.map(({ bodyId }) => bodyId);
    await store.emailIndex.threads.decideEarly(mailboxId, bodyIds, pacer);
    const threads = await threadsOf(world);
    assert.partialDeepStrictEqual(threads, before);
    assert.equal(groupsOf(threads), isUpgraded ? 'abcde prs' : 'abcde pr s');
  }
});
