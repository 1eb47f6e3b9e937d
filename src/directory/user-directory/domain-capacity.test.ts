import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { peopleWorld } from '../testing/people-world.ts';
import type { DirectoryUser } from './user-directory.ts';

async function story() {
  const entries = new Map<string, DirectoryUser>();
  const find = (address: string) => entries.values().find(({ addresses }) => addresses.includes(address));
  const resolve = async (address: string) => {
    const person = find(address);
    return person && ({ kind: 'person', person } as const);
  };
  const ownerOf = async (address: string) => ({ identity: find(address)?.identity });
  const limits = { 'small.test': { mailboxes: 3, spaceBytes: 10_000, defaultQuotaBytes: 1_000 } };
  const call = (identity: string, address: string): DirectoryUser => {
    entries.set(identity, { id: `cn=${identity}`, identity, addresses: [address], displayName: identity });
    return present(entries.get(identity), 'It was just set');
  };
  return { ...(await peopleWorld({ resolve, ownerOf, verify: async () => undefined }, limits)), call };
}

test('limits of a domain: people of the directory get mailboxes with its quota until it is full, then mail waits', async () => {
  const { call, mailTo, loginOf, first, second } = await story();
  const addresses = ['a', 'b', 'c'].map((name) => call(name, `${name}@small.test`).addresses[0] ?? '');
  for (const address of addresses) assert.match(await mailTo(address), /\d/);
  const quotas = [first, second].flatMap(({ world: { store } }) =>
    addresses
      .flatMap((address) => store.mailboxByAddress(address) ?? [])
      .map(({ id }) => store.settings.quota(id).storageBytes),
  );
  assert.deepEqual(quotas, [1_000, 1_000, 1_000]);
  const late = call('d', 'd@small.test');
  assert.equal(await mailTo('d@small.test'), 'undecided');
  await assert.rejects(loginOf(late), /small.test may have 3 mailboxes, and has 3/);
});

test('limits of a domain: somebody is renamed into a full one: his mailbox stays where it is', async () => {
  const { call, loginOf, first, second } = await story();
  for (const name of ['a', 'b', 'c']) await loginOf(call(name, `${name}@small.test`));
  const his = await loginOf(call('d', 'd@example.test'));
  assert.equal(await loginOf(call('d', 'd@small.test')), his);
  for (const { world } of [first, second]) assert.equal(world.store.mailboxByAddress('d@small.test'), undefined);
});
