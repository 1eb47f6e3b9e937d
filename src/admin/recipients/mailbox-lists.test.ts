import assert from 'node:assert/strict';
import { test } from 'node:test';
import { call, type Method } from '../../base/wire/method.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { makeWorld } from '../../store/testing/store-world.ts';
import { execute } from '../registry.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const COUNT = 2_500;

/** Its active copy answers from a store. */
class Crowded extends FakeCluster {
  readonly store = makeWorld().store;
  readonly #handlers = handlersOver(this.store);
  /** How many mailboxes each answer of a listing had. */
  told: number[] = [];

  override askActiveCopy<Q, A>(_storageGroup: string, method: Method<Q, A>, request: Q): Promise<A> {
    const ask = async (name: string, body: Uint8Array): Promise<Buffer> => {
      const response = Buffer.from((await this.#handlers[name]?.(Buffer.from(body), 'hub')) ?? '');
      if (name !== 'redirect-targets') this.told.push(String(response).split('"guid"').length - 1);
      return response;
    };
    return call({ ask }, method, request);
  }

  async rows(command: string, parameters: Record<string, unknown>) {
    this.told = [];
    return (await execute(this, { command, parameters }, 'Server Administrator')).rows;
  }
}

async function crowded(): Promise<Crowded> {
  const cluster = new Crowded();
  for (let number = 1; number <= COUNT; number++) {
    const displayName = number % 1_000 === 0 ? 'Anna Berg' : `Person ${number}`;
    await cluster.store.createMailbox({ address: `user${number}@example.test`, displayName, credential: null });
  }
  return cluster;
}

test('lists of mailboxes: thousands: the copy tells a page at a time, and no more than is shown', async () => {
  const cluster = await crowded();
  assert.equal((await cluster.rows('Get-Mailbox', { ResultSize: 10_000 })).length, COUNT);
  assert.deepEqual(cluster.told, [1_024, 1_024, 452]);
  assert.equal((await cluster.rows('Get-Mailbox', { ResultSize: 10 })).length, 10);
  assert.deepEqual(cluster.told, [10]);
  assert.match(cluster.progress.join(), /2490 of 2500 mailboxes/);
  await cluster.rows('Get-Mailbox', { Identity: 'user77@example.test' });
  assert.deepEqual(cluster.told, [1]);
  await assert.rejects(cluster.rows('Remove-Mailbox', { Identity: 'anna berg' }), /Cannot tell which mailbox/);
  assert.deepEqual(cluster.told, [2]);
});
