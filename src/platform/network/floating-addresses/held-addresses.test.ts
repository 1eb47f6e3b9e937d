/** Two hosts move an address with a program that acts like a cloud: `remove` unassigns it, whoever has it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../../base/logger.ts';
import { Problem } from '../../../base/problem.ts';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { REPEAT_ADD_MS } from '../../../cluster/addresses/repeated-add.ts';
import { HeldAddresses } from './held-addresses.ts';

const ADDRESS = [{ address: '192.0.2.20', command: '/usr/local/bin/move-address' }];

function twoHosts() {
  const clock = new ManualClock();
  const cloud = { assignedTo: '', calls: [] as string[], isCut: false, refusesTwice: false, addsToRefuse: 0 };
  const listening = new Map<string, readonly string[]>();
  const told: string[] = [];
  const host = (name: string, other: () => HeldAddresses) =>
    new HeldAddresses({
      neighbours: () => [],
      listenAt: (addresses, announced) => {
        listening.set(name, addresses);
        told.push(`${addresses.join()} / ${announced.join()}`);
      },
      runCommand: async (_program, verb) => {
        cloud.calls.push(`${name} ${verb}`);
        const isRefused =
          verb === 'add' && (cloud.addsToRefuse-- > 0 || (cloud.refusesTwice && cloud.assignedTo === name));
        if (isRefused) throw new Problem('AddressNotSet', 'refused');
        cloud.assignedTo = verb === 'add' ? name : '';
      },
      notifyNodes: async (address) => (cloud.isCut ? undefined : other().commandRanElsewhere(address)),
      isNodeUnreachable: () => cloud.isCut,
      clock,
      logger: silentLogger,
    });
  const old: HeldAddresses = host('old', () => next);
  const next: HeldAddresses = host('next', () => old);
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 500) await clock.advance(500);
  };
  /** The old holder releases the address `lateMs` after the next one has added it. */
  const move = async (lateMs: number) => {
    old.hold(ADDRESS);
    await pass(1_000);
    next.hold(ADDRESS);
    await pass(lateMs);
    old.hold([]);
    await pass(2_000);
  };
  return { cloud, next, pass, move, listening, told };
}

test('cloud address: a late remove is followed by another add, and then the program is left alone', async () => {
  for (const lateMs of [500, 10_000, 10 * REPEAT_ADD_MS]) {
    const { cloud, pass, move } = twoHosts();
    await move(lateMs);
    assert.equal(cloud.assignedTo, 'next');
    await pass(3 * REPEAT_ADD_MS);
    const { length } = cloud.calls;
    await pass(3 * REPEAT_ADD_MS);
    assert.equal(cloud.calls.length, length);
  }
});

test('cloud address: the old holder cannot send its notice: the address still ends up assigned', async () => {
  for (const lateMs of [500, 10 * REPEAT_ADD_MS + 500]) {
    const { cloud, pass, move } = twoHosts();
    cloud.isCut = true;
    await move(lateMs);
    assert.equal(cloud.assignedTo, '');
    cloud.isCut = false;
    await pass(REPEAT_ADD_MS);
    assert.equal(cloud.assignedTo, 'next');
  }
});

test('cloud address: a program that refuses a second add gets a remove first, and is no fault', async () => {
  const { cloud, next, pass, move } = twoHosts();
  cloud.refusesTwice = true;
  await move(500);
  await pass(2 * REPEAT_ADD_MS);
  assert.deepEqual(cloud.calls.slice(-3), ['next add', 'next remove', 'next add']);
  assert.deepEqual([cloud.assignedTo, next.fault], ['next', undefined]);
});

test('cloud address: the program fails while the address is held: it is still served, and removed in the end', async () => {
  const { cloud, next, pass, move, listening } = twoHosts();
  await move(500);
  cloud.addsToRefuse = Number.POSITIVE_INFINITY;
  await pass(REPEAT_ADD_MS + 10_000);
  assert.deepEqual(listening.get('next'), ['192.0.2.20']);
  next.hold([]);
  await pass(2_000);
  assert.equal(cloud.calls.at(-1), 'next remove');
});

test('cloud address: the cloud refuses the repeated add for a while: it is reported and retried', async () => {
  const { cloud, next, pass, move } = twoHosts();
  await move(500);
  cloud.addsToRefuse = 5;
  await pass(REPEAT_ADD_MS + 10_000);
  assert.deepEqual([cloud.assignedTo, next.fault], ['next', 'refused']);
});

test('cloud address: it counts as announced only after the front ends were told to listen, and until it leaves', async () => {
  const { told, next, pass } = twoHosts();
  next.hold(ADDRESS);
  await pass(1_000);
  next.hold([]);
  await pass(1_000);
  assert.deepEqual([...new Set(told)], ['192.0.2.20 / ', '192.0.2.20 / 192.0.2.20', ' / ']);
});
