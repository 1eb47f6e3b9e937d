/**
 * The first sync of a large folder, and many waiting Pings, in one process with real time. It prints the figures.
 * HOLDFAST_MESSAGES sets the size of the folder.
 */
import assert from 'node:assert/strict';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { test } from 'node:test';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { INBOX, startSyncScene } from '../../src/activesync/testing/sync-scene.ts';
import { SyncingDevice } from '../../src/activesync/testing/syncing-device.ts';
import { collectGarbage } from '../../src/base/testing/collect-garbage.ts';
import { stallProofClock as clock } from '../../src/base/testing/stall-proof-clock.ts';
import { HOUR_MS, KIB } from '../../src/base/units.ts';
import { SessionScheduler } from '../../src/mailbox/account/session-scheduler.ts';
import { newMessage } from '../../src/store/testing/store-world.ts';

const MESSAGES = Number(process.env['HOLDFAST_MESSAGES'] ?? 10_000);
const PINGS = 200;
const ports = () => ({ clock, turns: new SessionScheduler({ clock, sliceMs: 5, yieldTurn }) });

function heapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

test('ActiveSync: the first sync of a large folder: takes few comparisons, and little log and memory', async (t) => {
  const { world, jo, phone } = await startSyncScene(t, { ports: ports() });
  const firstMs = clock.wallMs() - MESSAGES * HOUR_MS;
  for (let from = 0; from < MESSAGES; from += 500) {
    const numbers = Array.from({ length: 500 }, (_, index) => from + index);
    const messages = numbers.map((number) => newMessage(`${number}`, { internalDateMs: firstMs + number * HOUR_MS }));
    await jo.store.append(jo.inbox.id, messages);
  }
  const { records } = world.groups[0].journal;
  const comparisons = t.mock.method(jo.store.devices, 'items');
  const indexedCount = () => jo.store.emailIndex.queries.emails.folder(jo.mailbox.id, 0)?.counts.totalEmails ?? 0;
  let longestTurnMs = 0;
  const [ids, times, heaps] = [new Set<string>(), [] as number[], [] as number[]];
  phone.take(await phone.send(INBOX));
  for (let hasMore = true; hasMore;) {
    if (times.length % 20 === 0) heaps.push(heapBytes());
    const startMs = performance.now();
    // A monitor that is enabled again would count the pause, with its garbage collection, as one turn.
    const delays = monitorEventLoopDelay();
    delays.enable();
    const response = await phone.send(INBOX, '<WindowSize>100</WindowSize>');
    delays.disable();
    longestTurnMs = Math.max(longestTurnMs, delays.max / 1e6);
    // Each window compares the part that is indexed, and the number of such windows depends on the machine.
    if (indexedCount() < MESSAGES) comparisons.mock.resetCalls();
    times.push(Math.round(performance.now() - startMs));
    phone.keys.set(INBOX, response.text('SyncKey') ?? '');
    for (const id of response.texts('Add/ServerId')) assert.notEqual(ids.size, ids.add(id).size);
    hasMore = response.text('MoreAvailable') !== undefined;
  }
  const logBytes = records.reduce((sum, { kind, payload }) => sum + (kind === 231 ? payload.length : 0), 0);
  const median = (some: number[]) => some.toSorted((one, other) => one - other)[some.length >> 1];
  const tenth = times.length / 10;
  t.diagnostic(
    `${MESSAGES} messages in ${times.reduce((sum, each) => sum + each)} ms; longest turn ${longestTurnMs} ms`,
  );
  t.diagnostic(`windows: first ${times[0]} ms, longest ${Math.max(...times)} ms`);
  t.diagnostic(
    `median of the first tenth ${median(times.slice(0, tenth))} ms, of the last ${median(times.slice(-tenth))} ms`,
  );
  t.diagnostic(
    `log ${Math.round(logBytes / MESSAGES)} bytes a message; heap ${heaps.map((each) => each >> 20).join(' ')} MiB`,
  );
  assert.equal(ids.size, MESSAGES);
  assert.ok(comparisons.mock.callCount() <= 3 + MESSAGES / 25_000, `${comparisons.mock.callCount()} comparisons`);
  assert.ok(logBytes < 200 * MESSAGES, `${logBytes} bytes of log`);
});

test('ActiveSync: waiting Pings: each holds little memory in the copy and the front end together', async (t) => {
  const { world } = await startSyncScene(t);
  const phones: SyncingDevice[] = [];
  for (let number = 0; number < PINGS; number++) {
    const phone = new SyncingDevice(world.device(await world.addUser(`user${number}@example.test`)));
    await phone.folderSync();
    await phone.sync(INBOX);
    phones.push(phone);
  }
  const round = async (): Promise<{ bytes: number; cpuMs: number }> => {
    const [before, usage] = [heapBytes(), process.cpuUsage()];
    const pings = phones.map((phone) => phone.ping([INBOX], 60));
    await world.untilWaiting(PINGS);
    const cpuMs = process.cpuUsage(usage).user / 1_000 / PINGS;
    const bytes = Math.round((heapBytes() - before) / PINGS);
    await world.clock.advance(60_000);
    for (const ping of pings) assert.equal((await ping).status, 1);
    return { bytes, cpuMs };
  };
  await round();
  const { bytes, cpuMs } = await round();
  t.diagnostic(`a waiting Ping holds ${bytes} bytes, and takes ${cpuMs} ms to begin`);
  assert.ok(bytes < 64 * KIB, `${bytes} bytes`);
});
