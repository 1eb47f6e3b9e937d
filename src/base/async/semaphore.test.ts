import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { settle } from '../testing/manual-clock.ts';
import { Semaphore } from './semaphore.ts';

/** Tasks that end when they are told to. */
class Tasks {
  readonly entered: number[] = [];
  readonly #ends: PromiseWithResolvers<void>[] = [];
  readonly #semaphore: Semaphore;

  constructor(semaphore: Semaphore) {
    this.#semaphore = semaphore;
  }

  /** Queues a task; the first has the number 0. */
  come(sizeBytes: number): Promise<void> {
    const end = Promise.withResolvers<void>();
    const number = this.#ends.push(end) - 1;
    return this.#semaphore.run(() => {
      this.entered.push(number);
      return end.promise;
    }, sizeBytes);
  }

  async end(number: number): Promise<void> {
    this.#ends[number]?.resolve();
    await settle();
  }
}

test('semaphore: more tasks than places: they enter in the order of their coming', async () => {
  const tasks = new Tasks(new Semaphore(2, 100));
  const all = [1, 1, 1, 1].map((size) => tasks.come(size));
  await settle();
  assert.deepEqual(tasks.entered, [0, 1]);
  await tasks.end(1);
  assert.deepEqual(tasks.entered, [0, 1, 2]);
  for (const number of [0, 2, 3]) await tasks.end(number);
  await Promise.all(all);
  assert.deepEqual(tasks.entered, [0, 1, 2, 3]);
});

test('semaphore: more bytes than fit: a large task waits, and nobody small overtakes it', async () => {
  const tasks = new Tasks(new Semaphore(10, 10));
  const all = [6, 500, 1].map((size) => tasks.come(size));
  await settle();
  assert.deepEqual(tasks.entered, [0]);
  await tasks.end(0);
  assert.deepEqual(tasks.entered, [0, 1], 'alone, although it is larger than the bound');
  await tasks.end(1);
  await tasks.end(2);
  await Promise.all(all);
  assert.deepEqual(tasks.entered, [0, 1, 2]);
});

test('semaphore: a task that fails: its place is free again', async () => {
  const semaphore = new Semaphore(1, 10);
  await assert.rejects(semaphore.run(() => Promise.reject(new Error('no'))));
  assert.equal(await semaphore.run(() => Promise.resolve('next')), 'next');
});

test('semaphore: any sizes: all pass, and the bounds hold unless one is alone', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(30), { maxLength: 40 }), async (sizes) => {
      const semaphore = new Semaphore(4, 20);
      let inside = 0;
      let insideBytes = 0;
      let passed = 0;
      const task = async (size: number): Promise<void> => {
        inside += 1;
        insideBytes += size;
        assert.ok(inside === 1 || (inside <= 4 && insideBytes <= 20));
        await settle();
        inside -= 1;
        insideBytes -= size;
        passed += 1;
      };
      await Promise.all(sizes.map((size) => semaphore.run(() => task(size), size)));
      assert.equal(passed, sizes.length);
    }),
    { numRuns: 30 },
  );
});
