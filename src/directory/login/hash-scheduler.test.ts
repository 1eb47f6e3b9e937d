import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { sleep } from '../../base/clock.ts';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { HashScheduler } from './hash-scheduler.ts';

const limits = { maxConcurrentHashes: 1, maxFirstHashes: 1, maxWaitingHashes: 40, maxWaitingPerAddress: 30 };

test('hash turns: one address guesses passwords: a login from another one is next but one', async () => {
  const turns = new HashScheduler(limits);
  const first = Promise.withResolvers<void>();
  const order: string[] = [];
  const ask = (address: string, name: string): Promise<unknown> =>
    turns.run(address, async () => {
      if (name === 'guess 0') await first.promise;
      order.push(name);
    });
  const all = Array.from({ length: 20 }, (_, index) => ask('192.0.2.1', `guess ${index}`));
  all.push(ask('192.0.2.7', 'anna'), ask('192.0.2.7', 'anna again'), ask('2001:db8::1', 'ben'));
  first.resolve();
  await Promise.all(all);
  assert.deepEqual(order.slice(0, 6), ['guess 0', 'guess 1', 'anna', 'ben', 'guess 2', 'anna again']);
  assert.equal(order.length, 23);
  assert.equal(await turns.run('192.0.2.1', async () => 'free again'), 'free again');
});

test('hash turns: more than may wait, of one address and of all: told at once, and the others are served', async () => {
  const turns = new HashScheduler(limits);
  const first = Promise.withResolvers<void>();
  const running = turns.run('192.0.2.1', () => first.promise);
  const asked = Array.from({ length: 60 }, (_, index) =>
    turns.run(index < 35 ? '192.0.2.1' : `198.51.100.${index}`, async () => 'checked'),
  );
  first.resolve();
  await running;
  const responses = await Promise.all(asked);
  assert.equal(responses.slice(0, 35).filter((response) => response === 'checked').length, 30);
  assert.equal(responses.slice(35).filter((response) => response === 'checked').length, 10);
});

test('hash turns: passwords of one address: the first alone, behind a right one side by side, behind a wrong one singly', async () => {
  for (const [isRight, wanted] of [
    [true, 2],
    [false, 1],
  ] as const) {
    const turns = new HashScheduler({ ...limits, maxConcurrentHashes: 2 });
    const atOnce: number[] = [];
    let running = 0;
    const check = async (): Promise<boolean> => {
      atOnce.push(++running);
      await turn();
      running -= 1;
      return isRight;
    };
    await Promise.all(Array.from({ length: 20 }, () => turns.run('192.0.2.1', check)));
    assert.deepEqual([...atOnce.slice(0, 2), Math.max(...atOnce)], [1, 1, wanted]);
    assert.equal(atOnce.length, 20);
  }
});

test('hash turns: one process has a queue of guesses: its sibling is next, and the limits hold for both', async () => {
  const clock = new ManualClock();
  const sibling = memorySiblings(clock);
  const scheduler = () => new HashScheduler(limits, sibling().counts('hashes'));
  const [busy, other] = [scheduler(), scheduler()];
  const events: string[] = [];
  const ask = (turns: HashScheduler, address: string, name: string) =>
    turns.run(address, async () => {
      events.push(name);
      await sleep(clock, 20);
      return events.push('end');
    });
  const all = Array.from({ length: 31 }, () => ask(busy, '192.0.2.1', 'guess'));
  assert.equal(await ask(other, '192.0.2.1', 'one too many'), undefined);
  all.push(ask(other, '192.0.2.7', 'anna'));
  for (let ms = 0; ms < 1_000; ms += 1) await clock.advance(1);
  const order = ['guess', 'anna', ...Array.from({ length: 30 }, () => 'guess')];
  assert.deepEqual(
    events,
    order.flatMap((name) => [name, 'end']),
  );
  await Promise.all(all);
});
