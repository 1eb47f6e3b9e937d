import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import { addressIn } from '../../mail/transit/recipient-reference.ts';
import { GatheredPieces } from '../bodies/gathered-pieces.ts';
import { digestApplied } from '../digest.ts';
import { decodeFact, formatLevelOfKind } from '../facts.ts';
import { DELIVERY_TURN } from '../limits.ts';
import type { Destination } from '../mail-types.ts';
import { Queries } from '../queries.ts';
import { RecipientTables } from '../recipients/recipient-tables.ts';
import { idOf, letter, mailOf, outboxOf, rulesWorld, takenOver } from '../testing/rules-world.ts';
import { assertBodiesReadable, makeMailbox, makeWorld, rebuild, type World } from '../testing/store-world.ts';
import { PurgedMail } from './purged-mail.ts';

const GROUP = 'all@example.test';
const OUTSIDER = 'outsider@elsewhere.test';
const memberOf = (number: number): string => `m${number}@example.test`;
const MEMBERS = Array.from({ length: 9 }, (_, number) => memberOf(number));
const MAIL = letter(1, { recipients: [GROUP] });
const LARGE = letter(1, { recipients: [GROUP], body: 'A line of a long text.\r\n'.repeat(5_000) });

/** A group of MEMBERS and OUTSIDER, to which mail goes in slices of two mailboxes. */
async function groupWorld(t: TestContext, scripts: Readonly<Record<string, string>> = {}): Promise<World> {
  const before = { ...DELIVERY_TURN };
  Object.assign(DELIVERY_TURN, { steps: 4, mailboxes: 2 });
  t.after(() => Object.assign(DELIVERY_TURN, before));
  const world = await rulesWorld({ ...Object.fromEntries(MEMBERS.map((each) => [each, 'keep;'])), ...scripts });
  await world.store.recipients.createGroup({ address: GROUP, displayName: '' }, [...MEMBERS, OUTSIDER], [OUTSIDER]);
  return world;
}

/** Calls `action` whenever the store yields, with the number of that turn. */
function onTurns(t: TestContext, { clock }: World, action: (turn: number) => unknown): void {
  let turns = 0;
  t.mock.method(clock, 'after', (_delayMs: number, fire: () => void) => {
    void Promise.resolve(turns++).then(action).then(fire);
    return () => undefined;
  });
}

async function leave({ store }: World, address: string): Promise<void> {
  const guid = store.mailboxByAddress(address)?.guid ?? '';
  while (!(await store.departing.leave(guid, store.departing.describe(guid).digest, 'Second Storage Group')));
}

const countsOf = (world: World): number[] => MEMBERS.map((each) => mailOf(world, each).length);
const sentTo = (world: World): string[] =>
  outboxOf(world)
    .flatMap(({ to }) => to.map(addressIn))
    .sort();
const ONCE = MEMBERS.map(() => 1);

test('long delivery: a group of 3,000: no turn reads or fills more than a slice of the mailboxes', async (t) => {
  const world = makeWorld({ packBytes: 1 << 24 });
  const members = Array.from({ length: 3_000 }, (_, number) => memberOf(number));
  for (const address of members) await makeMailbox(world.store, address);
  const lookups = t.mock.method(RecipientTables.prototype, 'recipientsOf').mock;
  await world.store.recipients.createGroup({ address: GROUP, displayName: '' }, members);
  assert.ok(lookups.callCount() < 10, 'the checks for loops and size skip plain members');
  lookups.resetCalls();
  const reads = (['mailboxById', 'folderByName'] as const).map((name) => t.mock.method(Queries.prototype, name).mock);
  let mostReads = 0;
  const endTurn = (): void => {
    mostReads = Math.max(mostReads, ...reads.map((each) => each.callCount()));
    for (const each of reads) each.resetCalls();
  };
  onTurns(t, world, endTurn);
  assert.equal(world.store.recipients.refusal(GROUP, 100), undefined);
  assert.equal(lookups.callCount(), 0, 'a check that has one turn does not read the members');
  endTurn();
  assert.deepEqual(await world.store.recipients.sending.targetsOf([GROUP]), []);
  endTurn();
  const first = world.journal.records.length;
  lookups.resetCalls();
  assert.equal((await world.store.deliver(MAIL))[0]?.outcome, 'delivered');
  endTurn();
  assert.equal(lookups.calls.filter(({ result }) => result !== undefined).length, 1, 'the members are read once');
  assert.ok(mostReads < 600, `${mostReads} reads in one turn`);
  const facts = world.journal.records.slice(first).map(({ kind, payload }) => decodeFact(kind, payload));
  assert.deepEqual(
    facts.map((fact) => 'targets' in fact && fact.targets.length),
    Array(12).fill(250),
  );
});

test('long delivery: a failover after any record: the retry files, redirects and passes on the message once', async (t) => {
  const redirect = 'redirect "friend@elsewhere.test";';
  const world = await groupWorld(t, {
    [memberOf(1)]: `${redirect} keep;`,
    [memberOf(4)]: 'discard;',
    [memberOf(7)]: redirect,
  });
  const first = world.journal.records.length;
  await world.store.deliver(MAIL);
  assert.ok(world.journal.records.length > first + 6);
  for (let count = first; count <= world.journal.records.length; count++) {
    const next = takenOver(world, count);
    await Promise.all([next.store.deliver(MAIL), next.store.deliver(MAIL)]);
    assert.deepEqual(countsOf(next), ONCE.with(4, 0).with(7, 0), `after record ${count}`);
    assert.deepEqual(sentTo(next), ['friend@elsewhere.test', OUTSIDER], `after record ${count}`);
  }
});

const CHANGES: Readonly<Record<string, (world: World) => Promise<unknown>>> = {
  'gets other mail': ({ store }) => store.deliver(letter(2, { recipients: [memberOf(5)] })),
  'gets the same mail by another way': ({ store }) => store.deliver({ ...MAIL, recipients: [memberOf(5)] }),
  'renames the folder of her script': (world) => world.store.renameFolder(idOf(world, memberOf(5)), 'News', 'Old'),
  'is removed': (world) => world.store.recipients.remove(idOf(world, memberOf(5))),
  'moves to another storage group': (world) => leave(world, memberOf(5)),
};

for (const [name, change] of Object.entries(CHANGES))
  test(`long delivery: a member ${name}, in any turn: everybody gets the message once`, async (t) => {
    const start = await groupWorld(t, { [memberOf(5)]: 'fileinto "News";' });
    await start.store.createFolder(idOf(start, memberOf(5)), 'News');
    for (let [at, isReached] = [0, true]; isReached; at++) {
      const world = takenOver(start);
      const id = idOf(world, memberOf(5));
      let changed: Promise<unknown> | undefined;
      onTurns(t, world, (turn) => {
        if (turn === at) changed = change(world);
      });
      let destinations: readonly Destination[] = [];
      const [result] = await world.store.deliver(MAIL, { onPlanned: (planned) => (destinations = planned) });
      await changed;
      isReached = changed !== undefined;
      const subjects = world.store
        .folders(id)
        .flatMap((folder) => world.store.messages(folder.id, 1, 9, 9))
        .map(({ bodyId }) => world.store.structure(bodyId).envelope.subject);
      const copies = [
        ...subjects.filter((each) => each === 'letter 1'),
        ...sentTo(world).filter((each) => each === memberOf(5)),
      ];
      assert.equal(result?.outcome, 'delivered');
      assert.ok(
        copies.length === 1 || (name === 'is removed' && copies.length === 0),
        `${copies.length} in turn ${at}`,
      );
      assert.deepEqual(countsOf(world).with(5, 1), ONCE, `in turn ${at}`);
      assert.equal(sentTo(world).filter((each) => each === OUTSIDER).length, 1, `in turn ${at}`);
      assert.equal(destinations.filter(({ address }) => address === memberOf(0)).length, 1, `in turn ${at}`);
    }
  });

test('long delivery: Search-Mailbox deletes the message after the first slice: no later member gets it', async (t) => {
  const world = await groupWorld(t);
  t.mock.method(PurgedMail.prototype, 'isPurgedIn', () => countsOf(world)[0] === 1);
  await world.store.deliver(MAIL);
  assert.deepEqual(countsOf(world), [1, 1, 0, 0, 0, 0, 0, 0, 0]);
});

test('long delivery: the log refuses a later slice: the outcome is unknown, and the retry completes it', async (t) => {
  const world = await groupWorld(t);
  world.journal.isBusy = true;
  await assert.rejects(world.store.deliver(MAIL), (error) => isProblem(error, 'LogBusy'));
  onTurns(t, world, () => (world.journal.isBusy = countsOf(world)[0] === 1));
  await assert.rejects(world.store.deliver(MAIL), (error) => isProblem(error, 'OutcomeUnknown'));
  t.mock.restoreAll();
  world.journal.isBusy = false;
  await world.store.deliver(MAIL);
  assert.deepEqual(countsOf(world), ONCE);
});

for (const [situation, level, bodies] of [
  ['at the highest level', 10, 1],
  ['during an upgrade', 9, 5],
] as const)
  test(`long delivery: a large message ${situation}: ${bodies} of its bodies are stored, and each record is whole`, async (t) => {
    const world = await groupWorld(t);
    t.mock.method(world.journal, 'admit', (_bytes = 0, kinds: readonly number[] = []) => {
      if (kinds.some((kind) => (formatLevelOfKind(kind) ?? 0) > level)) throw temporaryProblem('FormatLevelTooLow', '');
    });
    await world.store.deliver(LARGE);
    assert.deepEqual(countsOf(world), ONCE);
    // Each member has a head, and the outbox a body of its own.
    assert.equal(assertBodiesReadable(world), MEMBERS.length + 1 + bodies);
    assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
    const pieces = new GatheredPieces();
    for (const fact of world.journal.records.map(({ kind, payload }) => decodeFact(kind, payload))) {
      if (fact.type === 'MessagePiece') pieces.add(fact);
      const whole = pieces.whole(fact);
      if (fact.type === 'MessageDelivered') assert.ok(whole && 'targets' in whole && whole.bytes.equals(LARGE.bytes));
    }
    const references = world.database
      .prepare('SELECT total(references_count) FROM body WHERE size_bytes > ?')
      .get(100_000);
    assert.deepEqual(references, [MEMBERS.length + 1]);
  });

test('long delivery: the hub times out and retries: only the refused recipients are planned again', async (t) => {
  const world = await groupWorld(t);
  const late = 'late@example.test';
  const mail = letter(1, { recipients: [GROUP, late, ...MEMBERS] });
  const outcomes = async () => (await world.store.deliver(mail)).map(({ outcome }) => outcome).join();
  const lookups = t.mock.method(Queries.prototype, 'folderByName').mock;
  const expected = (others: string, ofLate: string) => [others, ofLate, ...MEMBERS.map(() => others)].join();
  assert.deepEqual(await Promise.all([outcomes(), outcomes()]), [
    expected('delivered', 'refused'),
    expected('duplicate', 'refused'),
  ]);
  await makeMailbox(world.store, late);
  lookups.resetCalls();
  assert.equal(await outcomes(), expected('duplicate', 'delivered'));
  assert.ok(lookups.callCount() < MEMBERS.length, `${lookups.callCount()} inboxes were looked up`);
  assert.deepEqual([countsOf(world), mailOf(world, late).length, sentTo(world)], [ONCE, 1, [OUTSIDER]]);
});
