import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle } from '../testing/manual-clock.ts';
import { Coalescer } from './coalescer.ts';
import { KeyedSemaphore } from './keyed-semaphore.ts';
import { BoundedMutex, Mutex } from './mutex.ts';
import { SingleFlight } from './single-flight.ts';

/** Tasks that run until the test ends them. */
function manualTasks() {
  const started: string[] = [];
  const ends: PromiseWithResolvers<number>[] = [];
  const task = (name: string) => () => {
    const end = Promise.withResolvers<number>();
    started.push(name);
    ends.push(end);
    return end.promise;
  };
  const end = async (index: number, error?: Error) => {
    await settle();
    if (error) ends[index]?.reject(error);
    else ends[index]?.resolve(index);
    await settle();
  };
  return { started, task, end };
}

test('mutex: a task fails: the next one starts only then, and idle follows the last one', async () => {
  const { started, task, end } = manualTasks();
  const mutex = new Mutex();
  const failed = assert.rejects(mutex.run(task('a')), /broken/);
  const second = mutex.run(task('b'));
  const idle = mutex.idle.then(() => started.push('idle'));
  await settle();
  assert.deepEqual(started, ['a']);
  await end(0, new Error('broken'));
  assert.deepEqual(started, ['a', 'b']);
  await end(1);
  await Promise.all([failed, idle]);
  assert.equal(await second, 1);
});

test('bounded mutex: a full queue: rejects the call, and accepts one again after a task has ended', async () => {
  const { started, task, end } = manualTasks();
  const mutex = new BoundedMutex('the share', 1);
  void mutex.run(task('a'));
  await assert.rejects(mutex.run(task('b')), /Cannot use the share/);
  await end(0);
  void mutex.run(task('c'));
  await end(1);
  assert.deepEqual(started, ['a', 'c']);
});

test('keyed semaphore: many tasks of one key: run in order, and do not starve another key', async () => {
  const { started, task, end } = manualTasks();
  const semaphore = new KeyedSemaphore<string>(1);
  for (const name of ['a1', 'a2', 'b1']) void semaphore.run(name.charAt(0), task(name));
  const idle = semaphore.idle(['b']).then(() => started.push('b is idle'));
  await end(0);
  assert.deepEqual(started, ['a1', 'b1']);
  await end(1);
  await idle;
  assert.deepEqual([semaphore.has('a'), semaphore.has('b')], [true, false]);
  await end(2);
  assert.equal(semaphore.has('a'), false);
});

test('coalescer: calls during a run or its cooldown: share the next run, also after a failure', async () => {
  const { started, task, end } = manualTasks();
  const coalescer = new Coalescer(task('run'), async () => void (await task('cooldown')()));
  const failed = assert.rejects(coalescer.run(), /broken/);
  await settle();
  const during = coalescer.run();
  await end(0, new Error('broken'));
  await failed;
  const later = coalescer.run();
  await settle();
  assert.deepEqual(started, ['run', 'cooldown']);
  await end(1);
  await end(2);
  assert.deepEqual([await during, await later], [2, 2]);
});

test('single flight: calls with one key: share the running task, and start a new one after it', async () => {
  const { started, task, end } = manualTasks();
  const flights = new SingleFlight<string, number>();
  const results = ['a', 'a', 'b'].map((key) => flights.run(key, task(key)));
  await end(0);
  results.push(...['a', 'b'].map((key) => flights.run(key, task(key))));
  await end(1);
  await end(2);
  assert.deepEqual(started, ['a', 'b', 'a']);
  assert.deepEqual(await Promise.all(results), [0, 0, 1, 2, 1]);
});
