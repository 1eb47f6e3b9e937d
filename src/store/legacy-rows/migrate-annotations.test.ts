/** A database says the same of people, commands and the outbox, wherever in its history the migration stands. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { Packs } from '../bodies/packs.ts';
import { Database } from '../database/database.ts';
import { migrationsUpTo, SCHEMA_VERSION_WITH_OWN_TABLES } from '../database/migrations.ts';
import { SCHEMA_VERSION } from '../database/schema.ts';
import { encodeFact } from '../facts.ts';
import { commandId } from '../idempotency/command-history.ts';
import { checkRows } from '../maintenance/check-database.ts';
import { checkSums } from '../maintenance/check-sums.ts';
import { Queries } from '../queries.ts';
import { Replayer } from '../replay.ts';
import { MemoryJournal } from '../testing/memory-journal.ts';
import { MemoryPacks } from '../testing/memory-packs.ts';
import { asOldData, without } from '../testing/old-data.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage, SIGNATURE, type World } from '../testing/store-world.ts';

const ADDRESSES = Array.from({ length: 14 }, (_, index) => `p${index}@example.test`);
const IDS = Array.from({ length: 40 }, (_, index) => index + 1);
const STEPS = 150;
const CONNECTION = Buffer.alloc(16, 3);
const idsOf = (list: readonly { id: number }[]): number[] => list.map(({ id }) => id);

/** Leaves out the records of tables that annotations never held. */
const annotated = (world: World): World =>
  asOldData(world, {
    schemaVersion: SCHEMA_VERSION,
    rewrite: without('AccountSet', 'MeetingChecksSet', 'MessagesSaved', 'ThreadKeysSet'),
  });

/** What administrators, clients and moves do. Much of it is refused, which is as good. */
async function history(seed: number): Promise<World> {
  const [world, other, random] = [makeWorld({ seed }), makeWorld({ seed: seed + 1_000 }), new SeededRandom(seed)];
  const { store } = world;
  const { recipients, outbox, departing, arriving } = store;
  const one = <T>(list: readonly T[], otherwise: T): T => list[random.below(list.length || 1)] ?? otherwise;
  const address = (): string => one(ADDRESSES, '');
  const id = (): number => one(idsOf(store.mailboxes()), 1);
  const guid = (): string => store.mailboxById(id())?.guid ?? '';
  const comes = async (steps: number): Promise<void> => {
    const { mailbox: there } = await makeMailbox(other.store, address());
    const { mailbox } = other.store.departing.describe(there.guid);
    await other.store.recipients.remove(there.id);
    await arriving.prepare(mailbox, 'Other');
    const item = { ...newMessage('x'), uid: 1, removedMs: 5 };
    const contents = { ...newDelivery(1, []), sender: null, trace: null };
    await arriving.takeItems({ guid: there.guid, id: 77, name: 'Gone', uidValidity: null }, [{ ...item, contents }]);
    if (steps > 0) await arriving.expect(mailbox);
    if (steps > 1) await arriving.arrive(mailbox);
  };
  const leaves = (its: string) => departing.leave(its, departing.describe(its).digest, 'Other');
  const changes: readonly ((step: number) => Promise<unknown>)[] = [
    () => makeMailbox(store, address()),
    () => recipients.rename(id(), { added: [address()] }),
    () => recipients.rename(id(), { address: address() }),
    () => recipients.remove(id()),
    () => recipients.bringBack(one(idsOf(recipients.removed()), 1), random.below(2) === 0 ? null : address()),
    () => recipients.forward(id(), { to: 'far@example.test', elsewhere: ['far@example.test'], keepsCopy: true }),
    () => recipients.forward(id(), { to: random.below(2) === 0 ? null : address() }),
    () => recipients.createGroup({ address: address(), displayName: 'Group' }, [address()]),
    () => recipients.changeMembers(id(), { added: [address()], removed: [] }),
    () => recipients.changeMembers(id(), { added: [], removed: [address()] }),
    () => recipients.removeGroup(id()),
    () => recipients.setSenders(id(), [guid(), guid()].slice(random.below(3))),
    () => leaves(guid()),
    () => comes(random.below(3)),
    (step) => store.createFolder(id(), `F${step}`, { id: commandId(CONNECTION, step) }),
    (step) => outbox.accept(newDelivery(step, ['far@elsewhere.test'])),
    () => outbox.change(one(outbox.idsBehind(0, 100), 1), () => undefined),
  ];
  for (let step = 1; step <= STEPS; step++) {
    try {
      await changes[step < 5 ? 0 : random.below(changes.length)]?.(step);
    } catch (error) {
      if (!isProblem(error) || error.code === 'RecordNotApplied') throw error;
    }
  }
  return annotated(world);
}

/** All records, with those of the migrations before the record number `at`. */
function replayed({ journal }: World, at: number): Database {
  const database = new Database({ path: ':memory:', signature: SIGNATURE });
  const replayer = new Replayer({ database, packs: new Packs(new MemoryPacks()) });
  const steps = migrationsUpTo(SCHEMA_VERSION_WITH_OWN_TABLES).map(({ version }) =>
    encodeFact({ type: 'SchemaMigrated', version }),
  );
  const records = [...journal.records.slice(0, at), ...steps, ...journal.records.slice(at)];
  for (const [index, { kind, payload }] of records.entries())
    replayer.apply({ kind, payload, lsn: (journal.records[0]?.lsn ?? 0) + index });
  return database;
}

function answersOf(database: Database) {
  const { recipients, commands, outgoing } = new Queries(database);
  const halfLsn = database.tally.commandHalfLsn;
  const steps = Array.from({ length: STEPS }, (_, step) => step + 1);
  const hex = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString('hex');
  const outboxId = Number(database.connection.prepare('SELECT id FROM folder WHERE mailbox = 0').get()?.['id']);
  return {
    owners: ADDRESSES.map((each) => recipients.ownerOf(each)),
    departures: ADDRESSES.map((each) => recipients.departureOf(each)),
    expected: ADDRESSES.map((each) => recipients.isExpected(each) || undefined),
    addresses: IDS.map((id) => recipients.addressesOf(id).join() || undefined),

    removals: recipients.removals().sort((a, b) => a.mailboxId - b.mailboxId),
    groups: IDS.filter((id) => recipients.isGroup(id) && recipients.groupIds().has(id)),
    recipients: IDS.map((id) => recipients.recipientsOf(id)),
    sources: IDS.map((id) => recipients.whoSendOnTo(id).join() || undefined),
    senders: IDS.map((id) => recipients.sendersOf(id).join() || undefined),
    moves: IDS.map((id) => recipients.moveOf(id)),
    arrivingFolders: IDS.map((id) => recipients.arrivingFolder(id, 77)),
    commands: steps.map((step) => hex(commands.responseTo({ halfLsn, id: commandId(CONNECTION, step), part: 0 }))),
    outgoing: steps.map((uid) => hex(outgoing.stateOf(outboxId, uid))),
  };
}

test('leaving the annotations: at any place of a history: every answer is as without it, and nothing stays behind', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 12; seed++) {
    const world = await history(seed);
    const expected = answersOf(world.database);
    for (const [name, responses] of Object.entries(expected)) if (responses.some(Boolean)) seen.add(name);
    const count = world.journal.records.length;
    for (const at of [0, new SeededRandom(seed).below(count), count]) {
      const database = replayed(world, at);
      assert.deepEqual(answersOf(database), expected, `seed ${seed}, before record ${at}`);
      const { connection } = database;
      const left = connection.prepare("SELECT name FROM annotation WHERE name <> 'untold'").all();
      database.writeTally();
      const file = { connection, name: 'database', sizeBytes: 0 };
      assert.deepEqual([...left, ...checkSums(file), ...checkRows(file)], [], `seed ${seed}, before record ${at}`);
    }
  }
  assert.deepEqual([...seen].sort(), Object.keys(answersOf(makeWorld().database)).sort(), 'each was tried');
});

const DAMAGED: Readonly<Record<string, (store: World['store'], mailboxId: number) => Promise<unknown>>> = {
  'right-guid': (store, id) => store.recipients.setSenders(id, ['right-guid']),
  'far@elsewhere.test': (store) => store.outbox.accept(newDelivery(1, ['far@elsewhere.test'])),
  '0303030303030303': (store, id) => store.createFolder(id, 'New', { id: commandId(CONNECTION, 1) }),
};

test('leaving the annotations: a row is damaged: the step is refused, and the damage gets no new checksum', async () => {
  for (const [text, change] of Object.entries(DAMAGED)) {
    const today = makeWorld();
    await change(today.store, (await makeMailbox(today.store, 'anna@example.test')).mailbox.id);
    const { store, database } = annotated(today);
    await store.commitDatabase();
    const image = Buffer.from(database.connection.serialize());
    image.write('1', image.indexOf(text));
    const journal = new MemoryJournal({ epoch: 2 });
    assert.throws(() => makeWorld({ image, journal }), /annotation .* does not agree with its checksum/, text);
  }
});
