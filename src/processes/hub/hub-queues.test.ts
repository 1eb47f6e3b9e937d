import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { openMemoryFile } from '../../base/testing/memory-file.ts';
import { GroupFinders } from '../../directory/known-groups.ts';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { TransactionLog } from '../../log/transaction-log.ts';
import { Copies } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { HubCore } from '../../transport/hub-core.ts';
import { HubQueues, OPEN_AGAIN_MS, type QueueLog } from './hub-queues.ts';

const [ANNA, EVA] = ['anna@example.test', 'eva@example.test'];

/** Anna is in First, Eva in Second. The host knows `known` to begin with. */
async function world(known: readonly string[]) {
  const [clock, random, logger] = [new ManualClock(), new SeededRandom(1), silentLogger];
  const copies = { First: new Copies(clock, undefined, 'First'), Second: new Copies(clock, undefined, 'Second') };
  const stores = { First: new MemoryStore([ANNA]), Second: new MemoryStore([EVA]) };
  const state = { known, there: known, hasQuorum: true, isDiskFull: false, questions: 0, openLogs: 0 };
  const groups = new GroupFinders({
    read: () => new Map(state.known.map((name) => [name, ['node1', 'node2']])),
    askCluster: async () => {
      state.questions += 1;
      if (!state.hasQuorum) throw new Problem('NoQuorum', 'Cannot read the register');
      state.known = state.there;
      return state.there;
    },
    open: (name) => copies[name as keyof typeof copies].finder(),
    clock,
    logger,
  });
  const openLog = async (storageGroup: string): Promise<QueueLog> => {
    if (state.isDiskFull) throw new Problem('DiskFull', 'Cannot make a folder');
    const disk = new MemoryDisk();
    const parts = { disk, device: disk.device(), folder: '', clock, random, logger };
    const { log } = await TransactionLog.open({ ...parts, ifMissing: 'empty' });
    state.openLogs += 1;
    const close = async (): Promise<void> => {
      await log.close();
      state.openLogs -= 1;
    };
    return { storageGroup, disk, log, close };
  };
  const queues = new HubQueues({ groups, openLog, modes: { modeOf: () => () => 'sync' }, clock, logger });
  const hub = await HubCore.open({
    storageGroups: await queues.openFirst(),
    catchUp: () => queues.catchUp(),
    acceptedDomains: ['example.test'],
    directoryCache: { load: async () => undefined, save: async () => undefined },
    openFile: openMemoryFile,
    onFatal: (error) => assert.fail(error),
    clock,
    random,
    logger,
  });
  queues.follow(hub);
  copies.First.activate('node1', stores.First);
  copies.Second.activate('node1', stores.Second);
  const within = async <T>(ms: number, work?: Promise<T>): Promise<T | undefined> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 50) await clock.advance(50);
    return await Promise.race([Promise.resolve(work), Promise.resolve(undefined)]);
  };
  const send = async (address: string, storageGroup: string): Promise<number | undefined> => {
    const message = { sender: '', bytes: Buffer.from('\r\nhello\r\n'), trace: '', hasOneReply: true };
    const verdict = await hub.accept({ ...message, recipients: [{ address, storageGroup }] });
    return verdict.kind === 'answer' ? verdict.replies[0]?.code : undefined;
  };
  const resolve = async (address: string) => (await within(500, hub.resolve(address)))?.outcome;
  const hostHears = (...names: string[]): void => {
    state.known = names;
    state.there = names;
    groups.reread();
  };
  await within(100);
  return { copies, queues, stores, state, hub, within, send, resolve, hostHears };
}

test('hub queues: the hub has not heard of a storage group: the first mail for it finds it', async () => {
  const { state, stores, resolve, send, within } = await world(['First']);
  state.there = ['First', 'Second'];
  assert.deepEqual([await resolve(ANNA), state.questions], ['known', 0]);
  assert.equal(await resolve(EVA), 'known');
  assert.equal(await within(100, send(EVA, 'Second')), 250);
  assert.equal(stores.Second.messagesOf(EVA).length, 1);
});

test('hub queues: nobody can say which storage groups there are: no address is refused for good', async () => {
  const { state, resolve } = await world(['First']);
  state.hasQuorum = false;
  assert.deepEqual([await resolve(ANNA), await resolve(EVA)], ['known', 'undecided']);
  state.hasQuorum = true;
  assert.equal(await resolve(EVA), 'unknown');
});

test('hub queues: many unknown addresses at once: they share their questions to the host', async () => {
  const { state, hub, within } = await world(['First']);
  const all = Promise.all(Array.from({ length: 50 }, (_, index) => hub.resolve(`nobody${index}@example.test`)));
  assert.ok((await within(500, all))?.every(({ outcome }) => outcome === 'unknown'));
  assert.ok(state.questions <= 2, `${state.questions} questions`);
});

test('hub queues: the queue of a new storage group cannot be made: its mail is put off until it can', async () => {
  const { state, resolve, hostHears, within } = await world(['First']);
  state.isDiskFull = true;
  hostHears('First', 'Second');
  assert.deepEqual([await resolve(ANNA), await resolve(EVA)], ['known', 'undecided']);
  state.isDiskFull = false;
  await within(OPEN_AGAIN_MS);
  assert.equal(await resolve(EVA), 'known');
});

test('hub queues: a storage group is removed: what was answered for follows its mailbox, the rest is put off', async () => {
  const { state, copies, stores, hub, hostHears, within, send } = await world(['First', 'Second']);
  stores.First.add(EVA, null);
  copies.Second.crash('node1');
  assert.equal(await within(5_000, send(EVA, 'Second')), 250);
  const underWay = send(EVA, 'Second');
  await within(100);
  hostHears('First');
  assert.deepEqual([await within(5_000, underWay), await within(100, send(EVA, 'Second'))], [451, 451]);
  assert.equal(stores.First.messagesOf(EVA).length, 1);
  assert.deepEqual([hub.status().queues.map(({ storageGroup }) => storageGroup), state.openLogs], [['First'], 1]);
});

test('hub queues: a storage group goes and comes back at once under its name: it has one log, and takes mail', async () => {
  const { state, hostHears, within, send } = await world(['First', 'Second']);
  hostHears('First');
  hostHears('First', 'Second');
  await within(500);
  assert.deepEqual([await within(100, send(EVA, 'Second')), state.openLogs], [250, 2]);
});

test('hub queues: the queue has just synced a message: the probe is skipped, but not later or on request', async () => {
  const { copies, queues, send, within } = await world(['First']);
  const { disk, log } = present(queues.logs[0], 'The queue is open');
  copies.First.crash('node1');
  const before = log.durableLsn;
  void send(ANNA, 'First');
  for (let step = 0; step < 1_000 && log.durableLsn === before; step++) await within(50);
  assert.equal(await queues.probe(500), 'skipped');
  assert.equal(await disk.size('probe'), undefined);
  assert.equal(await queues.probe(), undefined);
  assert.notEqual(await disk.size('probe'), undefined);
  await within(500);
  assert.equal(await queues.probe(500), undefined);
});
