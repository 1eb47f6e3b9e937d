/** Two storage groups get the same changes, and Anna is on hold in one of them. She must see the same in both. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { SeededRandom } from '../../base/random.ts';
import { DAY_MS } from '../../base/units.ts';
import { DEFAULT_ADDRESS_BOOK } from '../../mail/collection-names.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { keeperReference } from '../../mail/transit/recipient-reference.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { digestApplied } from '../digest.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { ANNA, BO, idOf, letter, mailOf, rulesWorld, setScript, takenOver } from '../testing/rules-world.ts';
import { newMessage, rebuild, type World } from '../testing/store-world.ts';

const FAR = 'anna@far.test';
const inboxOf = (world: World, address = ANNA) =>
  world.store.folderByName(idOf(world, address), 'INBOX') ?? assert.fail();

function deletedOf(world: World, isOwner: boolean): string[] {
  const { store } = world;
  const items = store.deletedItems.list(idOf(world, ANNA), 1_000, isOwner);
  return items.map(({ folderName, bodyId }) => `${folderName}: ${store.structure(bodyId).envelope.subject}`).sort();
}

function seenByAnna(world: World) {
  const folders = world.store.folders(idOf(world, ANNA)).map(({ name, uidNext }) => [name, uidNext]);
  const { usedBytes } = world.store.settings.quota(idOf(world, ANNA));
  return { folders, usedBytes, mail: mailOf(world, ANNA), deleted: deletedOf(world, true) };
}

const forward = (world: World, to: string | null) =>
  world.store.recipients.forward(idOf(world, ANNA), {
    to,
    ...(to && { keepsCopy: false, elsewhere: to === FAR ? [FAR] : [] }),
  });

async function withOne(world: World, serial: number) {
  const { id } = inboxOf(world);
  const { uids } = await world.store.append(id, [newMessage(`letter ${serial}`, { flags: FLAG_DELETED })]);
  return { id, uids: UidSet.of(uids), row: world.store.message(id, uids[0] ?? 0) ?? assert.fail() };
}

/** Each of the first group brings a message with the subject "letter SERIAL" into the mailbox, or through it. */
const bringing: ((world: World, serial: number) => Promise<unknown>)[] = [
  (world, serial) => world.store.deliver(letter(serial)),
  (world, serial) => world.store.deliver(letter(serial, { recipients: [BO, ANNA] })),
  async (world, serial) => world.store.expunge((await withOne(world, serial)).id),
  async (world, serial) => {
    const { id, uids } = await withOne(world, serial);
    await world.store.move(id, uids, inboxOf(world, BO).id);
  },
  async (world, serial) => {
    const { row } = await withOne(world, serial);
    const edit = { folder: inboxOf(world), messages: [row], targets: [], isLeaving: true, isReplaced: true };
    await world.store.editMessages([edit], () => ({ flags: 31, keywords: true }));
  },
  async (world, serial) => {
    const { collections } = world.store;
    const { folder } = await collections.create(idOf(world, ANNA), DEFAULT_ADDRESS_BOOK);
    const index = runToEnd(collections.index(folder));
    const next = { uid: 'c', text: 'card', subject: `letter ${serial}` };
    await collections.change(index, { writes: [{ name: 'c', previous: index.get('c'), next }] });
  },
];

const changing: ((world: World, choice: number) => Promise<unknown>)[] = [
  (world, choice) => setScript(world, ANNA, ['keep;', 'discard;', `redirect "${BO}";`][choice] ?? ''),
  (world, choice) => setScript(world, '', ['keep;', 'keep;', 'discard; stop;'][choice] ?? ''),
  (world, choice) => forward(world, [null, BO, FAR][choice] ?? null),
  (world, choice) => world.store.settings.setLimits(idOf(world, ANNA), { retentionMs: choice * 2 * DAY_MS }),
  async ({ store, clock }, choice) => {
    clock.nowMs += choice * DAY_MS;
    await store.deletedItems.timePassed(choice * DAY_MS);
    await store.deletedItems.purgeExpired();
  },
];

test('a hold: any changes: its user sees what she would see without it, and no message is lost', async () => {
  for (let seed = 1; seed <= 25; seed++) {
    const random = new SeededRandom(seed);
    const [free, held] = [await rulesWorld({}), await rulesWorld({})];
    await held.store.settings.set(idOf(held, ANNA), { isOnHold: true });
    const expected: string[] = [];
    for (let step = 1; step <= 30; step++) {
      const isBringing = random.below(2) === 0;
      const steps = isBringing ? bringing : changing;
      const [run, value] = [steps[random.below(steps.length)], isBringing ? step : random.below(3)];
      if (isBringing) expected.push(`letter ${step}`);
      for (const world of [free, held]) {
        world.clock.nowMs += 1_000;
        await run?.(world, value);
      }
      assert.deepEqual(seenByAnna(held), seenByAnna(free), `seed ${seed}, step ${step}`);
    }
    const card = held.store.collections.find(idOf(held, ANNA), DEFAULT_ADDRESS_BOOK)?.folder;
    const cards = held.store.messages(card?.id ?? 0, 1, 1e9, 9).map(({ bodyId }) => held.store.body(bodyId));
    const kept = [...mailOf(held, ANNA), ...deletedOf(held, false), ...cards.map(String)];
    assert.deepEqual(kept.map((each) => /letter \d+/.exec(each)?.[0] ?? '').sort(), expected.sort(), `seed ${seed}`);
    assert.equal(rebuild(held).digest, digestApplied(held.database).sha256);
  }
});

test('a hold: the user names a hidden item: it stays deleted, and an administrator restores it to the inbox', async () => {
  const world = await rulesWorld({ '': 'discard; stop;' });
  const [id, { deletedItems }] = [idOf(world, ANNA), world.store];
  await world.store.settings.set(id, { isOnHold: true });
  await world.store.deliver(letter(1));
  const items = deletedItems.list(id, 9);
  assert.equal(await deletedItems.restore(id, items, null, { isOwner: true }), 0);
  assert.equal(await deletedItems.restore(id, items, null), 1);
  await world.store.changeFlags(inboxOf(world).id, UidSet.of([1]), {
    operation: 'add',
    flags: FLAG_DELETED,
    keywords: [],
  });
  await world.store.expunge(inboxOf(world).id);
  assert.deepEqual(deletedOf(world, true), ['INBOX: letter 1']);
});

test('a hold: a forwarding, and the log ends at any record: one copy is kept, and returned mail reaches the inbox', async () => {
  const world = await rulesWorld({});
  await world.store.settings.set(idOf(world, ANNA), { isOnHold: true });
  await forward(world, FAR);
  const before = world.journal.records.length;
  const delivery = letter(1, { recipients: [ANNA, BO] });
  await world.store.deliver(delivery);
  for (let count = before; count <= world.journal.records.length; count++) {
    const next = takenOver(world, count);
    await next.store.deliver(delivery);
    await next.store.deliver(letter(2));
    assert.deepEqual(deletedOf(next, false), ['INBOX: letter 1', 'INBOX: letter 2'], `after ${count} records`);
    assert.deepEqual([mailOf(next, ANNA), mailOf(next, BO)], [[], ['INBOX: letter 1']]);
    const anna = next.store.mailboxByAddress(ANNA) ?? assert.fail();
    await next.store.deliver({ ...delivery, recipients: [keeperReference(anna)] });
    assert.deepEqual(mailOf(next, ANNA), ['INBOX: letter 1']);
    next.database.writeTally();
    assert.deepEqual(checkRows({ connection: next.database.connection, name: 'database', sizeBytes: 0 }), []);
  }
});
