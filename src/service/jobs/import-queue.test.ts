import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle } from '../../base/testing/manual-clock.ts';
import { ImportQueue } from './import-queue.ts';

test('import: the same command given again, and more than a host does at once: all wait for their turn', async () => {
  const turns = new ImportQueue();
  const begun: string[] = [];
  const ends = new Map<string, PromiseWithResolvers<string>>();
  const said: string[] = [];
  const take = (name: string, address = name): Promise<string> => {
    const end = Promise.withResolvers<string>();
    ends.set(name, end);
    const task = (): Promise<string> => {
      begun.push(name);
      return end.promise;
    };
    return turns.take(address, task, (line) => said.push(`${name}: ${line}`));
  };
  const first = take('anna');
  const again = take('again', 'anna');
  const others = ['bo', 'cy', 'di', 'eva'].map((name) => take(name));
  await settle();
  assert.deepEqual(begun, ['anna', 'bo', 'cy', 'di']);
  assert.match(said.join(), /^again: another import into this mailbox is under way/);
  const failure = new Error('the old server is gone');
  ends.get('anna')?.reject(failure);
  await assert.rejects(first, failure);
  await settle();
  ends.get('bo')?.resolve('done');
  await settle();
  assert.deepEqual(begun.slice(4).sort(), ['again', 'eva']);
  for (const end of ends.values()) end.resolve('done');
  assert.deepEqual(await Promise.all([again, ...others]), ['done', 'done', 'done', 'done', 'done']);
});
