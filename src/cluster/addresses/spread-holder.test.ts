import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { HOUR_MS } from '../../base/units.ts';
import { addMachine, removeMachine } from '../register/configuration/configuration-changes.ts';
import { endMaintenance, markMaintenance } from '../register/configuration/node-maintenance.ts';
import { parseRegisterDocument } from '../register/document-schema.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { ClusterWorld, GROUP } from '../testing/cluster-world.ts';
import { documentOf } from '../testing/documents.ts';
import { defaultTiming } from '../timing.ts';
import { giveAddressesBack, setAddresses, takeAddresses } from './address-changes.ts';
import { decideTaking } from './address-holder.ts';
import { addressOwner, CLUSTER } from './address-owners.ts';
import { countHeld, pairAddresses, sharesOf } from './address-shares.ts';
import { RETURN_MS, returnDelayMs, SETTLE_MS, withFault } from './spread-holder.ts';

const [FIRST, SECOND] = ['192.0.2.20', '192.0.2.21'];
const STEP_MS = 50;
const MARK = { sinceMs: 0, comment: '', served: [] };

type Node = 'A' | 'B';
const heldBy = (world: ClusterWorld, host: Node): string => world.hosts[host].held.map(({ address }) => address).join();
const isSpread = (world: ClusterWorld): boolean => heldBy(world, 'A') === FIRST && heldBy(world, 'B') === SECOND;
const hasBoth = (world: ClusterWorld, host: Node): boolean => world.hosts[host].held.length === 2;

/** A serves the mail and holds FIRST; B holds SECOND. */
async function spreadWorld(owner = 'mbx01'): Promise<ClusterWorld> {
  const world = await ClusterWorld.running();
  const set = (isSpread: boolean) =>
    world.administer(
      (it) => it && setAddresses(it, owner, { addresses: [FIRST, SECOND], command: undefined, isSpread }),
    );
  await set(false);
  await world.passUntil(() => hasBoth(world, 'A') && heldBy(world, 'B') === '');
  await set(true);
  await passKeeping(world, 'A', () => isSpread(world), SETTLE_MS + 1_500);
  return world;
}

/** Passes time until `isDone`, and checks that `host` holds its own address throughout. Returns the time passed. */
async function passKeeping(world: ClusterWorld, host: Node, isDone: (ms: number) => boolean, limitMs = 200_000) {
  let ms = 0;
  for (; !isDone(ms); ms += STEP_MS) {
    assert(ms < limitMs, `A holds ${heldBy(world, 'A')}, and B holds ${heldBy(world, 'B')}`);
    await world.pass(STEP_MS);
    assert(heldBy(world, host).includes(host === 'A' ? FIRST : SECOND), `${host} lost its address after ${ms} ms`);
  }
  return ms;
}

for (const [whose, owner] of [
  ['of a server', 'mbx01'],
  ['of the cluster', CLUSTER],
] as const)
  for (const [failed, survivor] of [
    ['A', 'B'],
    ['B', 'A'],
  ] as const)
    test(`spread addresses ${whose}: ${failed} dies and returns: only its address moves, there and back`, async () => {
      const world = await spreadWorld(owner);
      world.kill(failed);
      await passKeeping(world, survivor, () => hasBoth(world, survivor) && world.copy(survivor).isServing, 2_600);
      world.start(failed);
      const afterMs = await passKeeping(world, survivor, () => isSpread(world), RETURN_MS + 3_000);
      assert(afterMs >= RETURN_MS - 1_000, `after ${afterMs} ms`);
    });

test('spread addresses: the active node dies: one change of the register brings the mail and its address', async () => {
  const world = await spreadWorld();
  world.kill('A');
  await world.passUntil(() => world.copy('B').isServing);
  assert(hasBoth(world, 'B'));
});

test('spread addresses: the server is moved: neither address moves', async () => {
  const world = await spreadWorld();
  assert.deepEqual(await world.clock.until(world.service('A').handOff(GROUP, 'B')), { kind: 'moved' });
  await passKeeping(world, 'A', (ms) => ms > 10_000);
  assert(world.copy('B').isServing && isSpread(world));
});

test('spread addresses: a node flaps: its address stays away, and waits twice as long after a second fault', async () => {
  const world = await spreadWorld();
  const closeFor = async (ms: number) => {
    world.hosts.B.frontEnd = 'closed';
    await passKeeping(world, 'A', (passedMs) => passedMs >= ms);
    world.hosts.B.frontEnd = 'open';
  };
  for (let round = 0; round < 3; round++) {
    await closeFor(2_000);
    await passKeeping(world, 'A', (ms) => ms > RETURN_MS - 5_000 || heldBy(world, 'B') !== '');
    assert.equal(heldBy(world, 'B'), '');
  }
  await passKeeping(world, 'A', () => isSpread(world), 7_000);
  await closeFor(2_000);
  assert((await passKeeping(world, 'A', () => isSpread(world))) >= 2 * RETURN_MS);
});

test('spread addresses: a node loses the votes again and again: the time without them does not count', async () => {
  const world = await spreadWorld();
  for (let round = 0; round < 3; round++) {
    world.cut('B', 'A', 'B', 'W');
    await world.pass(6_000);
    world.heal('B');
    await passKeeping(world, 'A', (ms) => ms > 20_000);
    assert(hasBoth(world, 'A'));
  }
});

test('spread addresses: the survivor is still doubtful when the other node returns: it keeps both', async () => {
  const world = await spreadWorld();
  world.kill('A');
  world.hosts.B.frontEnd = 'doubtful';
  await world.passUntil(() => hasBoth(world, 'B'));
  world.start('A');
  await passKeeping(world, 'B', (ms) => ms > 2_000);
  assert(hasBoth(world, 'B'));
});

test('spread addresses: a holder cannot reach the mail: the node that serves takes over until it can', async () => {
  const world = await spreadWorld();
  world.hosts.B.isCutOff = true;
  await passKeeping(world, 'A', () => hasBoth(world, 'A'), 4_000);
  world.hosts.A.frontEnd = 'doubtful';
  await passKeeping(world, 'A', (ms) => ms > 2 * RETURN_MS);
  assert(hasBoth(world, 'A'));
  world.hosts.A.frontEnd = 'open';
  await world.pass(1_000);
  world.hosts.B.isCutOff = false;
  await passKeeping(world, 'A', () => isSpread(world), RETURN_MS + 2_000);
});

test('spread addresses: maintenance with a restart: the address leaves, and returns as soon as it ends', async () => {
  const world = await spreadWorld();
  await world.administer((document) => document && markMaintenance(document, 'B', MARK));
  await passKeeping(world, 'A', () => hasBoth(world, 'A'), 1_500);
  world.kill('B');
  world.start('B');
  await passKeeping(world, 'A', (ms) => ms > RETURN_MS + 5_000);
  assert(hasBoth(world, 'A'));
  await world.administer((document) => document && endMaintenance(document, 'B'));
  await passKeeping(world, 'A', () => isSpread(world), SETTLE_MS + 1_500);
});

test('spread addresses: a holder stops in good order: the other node has its address before it lets go', async () => {
  const world = await spreadWorld();
  const stopped = world.service('B').stop();
  await passKeeping(world, 'B', () => hasBoth(world, 'A'), 1_000);
  await world.clock.until(stopped);
});

test('spread addresses: both families: the n-th addresses pair up, however they are ordered', () => {
  assert.deepEqual(pairAddresses([FIRST, SECOND, '2001:db8::20/64']), [[FIRST, '2001:db8::20/64'], [SECOND]]);
  assert.deepEqual(pairAddresses(['::a', FIRST, '::b', SECOND]), [
    ['::a', FIRST],
    ['::b', SECOND],
  ]);
});

const sharesIn = (document: RegisterDocument) => sharesOf(addressOwner(document, 'mbx01') ?? {});

test('spread addresses: the list is edited: the remaining addresses keep their holders', () => {
  const shares = [{ holder: 'B', home: 'B' }, { holder: 'A' }];
  const document = documentOf({ active: 'A' }, { addresses: [FIRST, SECOND], shares });
  const holders = (addresses: string[], isSpread?: boolean) =>
    sharesIn(setAddresses(document, 'mbx01', { addresses, command: undefined, isSpread }) ?? assert.fail()).map(
      ({ holder }) => holder,
    );
  assert.deepEqual(holders(['192.0.2.19', `${SECOND}/24`, FIRST]), [undefined, 'A', 'B']);
  assert.deepEqual(holders([FIRST]), ['B']);
  assert.deepEqual(holders([FIRST, SECOND], false), ['A']);
});

test('spread addresses: faults: the wait has a limit, and starts again after a quiet hour', () => {
  let faults = withFault({}, 0);
  for (let more = 0; more < 20; more++) faults = withFault({ faults }, 1_000);
  assert.equal(returnDelayMs({ faults }), 32 * RETURN_MS);
  assert.equal(returnDelayMs({ faults: withFault({ faults }, 1_000 + HOUR_MS) }), RETURN_MS);
});

/** Lets the hosts that are `up` take shares, the shortest delay first, until none wants one. */
function settled(start: RegisterDocument, up: readonly string[]): RegisterDocument {
  let document = start;
  for (let moves = 0; moves < 50; moves++) {
    const current = document;
    const wishes = sharesIn(current).flatMap(({ holder = '' }, share) =>
      up.flatMap((host) => {
        const stoodStillMs = up.includes(holder) ? 0 : HOUR_MS;
        const facts = { document: current, owner: 'mbx01', share, host, reach: { isReached: true }, stoodStillMs };
        const taking = decideTaking({ ...facts, frontEnd: 'open' }, defaultTiming);
        return taking ? { ...facts, ...taking, faultMs: taking.isPlanned ? undefined : 0 } : [];
      }),
    );
    const [first] = wishes.toSorted((one, other) => one.delayMs - other.delayMs);
    if (first === undefined) return parseRegisterDocument(current);
    document = takeAddresses(current, first) ?? assert.fail();
  }
  return assert.fail('the addresses never come to rest');
}

test('spread addresses: nodes fail, return, join and leave: the shares come to rest evenly, and at home', () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const addresses = Array.from({ length: 2 + random.below(5) }, (_, index) => `192.0.2.${20 + index}`);
    let document = settled(documentOf({}, { addresses, shares: addresses.map(() => ({})) }), ['A', 'B']);
    let up: readonly string[] = ['A', 'B'];
    for (let step = 0; step < 12; step++) {
      const host = 'ABCDE'.charAt(random.below(5));
      const before = sharesIn(document);
      const isNew = addressOwner(document, 'mbx01')?.redundantMachines.includes(host) !== true;
      if (!up.includes(host)) [up, document] = [[...up, host], addMachine(document, 'mbx01', host) ?? document];
      else if (up.length > 1) {
        up = up.filter((other) => other !== host);
        const ways = [document, giveAddressesBack(document, host), removeMachine(document, 'mbx01', host)];
        document = ways[random.below(3)] ?? document;
      }
      document = settled(document, up);
      const shares = sharesIn(document);
      const counts = up.map((each) => countHeld(shares, each));
      const story = `seed ${seed}, step ${step}: ${JSON.stringify({ up, before, shares })}`;
      assert(
        shares.every(({ holder = '', home = '' }) => up.includes(holder) && (home === holder || !up.includes(home))),
        story,
      );
      assert(Math.max(...counts) - Math.min(...counts) <= 1, story);
      const isKept = ({ holder = '', home }: (typeof before)[number], index: number): boolean =>
        holder !== home || !up.includes(holder) || shares[index]?.holder === holder;
      assert(isNew || up.includes(host) || before.every(isKept), story);
    }
  }
});
