import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HANG_LIMIT_MS } from '../base/testing/hang-limit.ts';
import { Rpc } from '../base/wire/rpc.ts';
import { PERSONAL_PROPERTIES } from '../mail/collection-names.ts';
import { newDelivery } from '../store/testing/store-world.ts';
import { mailTypes } from './changes/mail-changes.ts';
import { jmapLimits } from './core/limits.ts';
import type { TypeStates } from './core/protocol.ts';
import { JmapWorld } from './testing/jmap-world.ts';

async function until(isTrue: () => boolean): Promise<void> {
  for (const signal = AbortSignal.timeout(HANG_LIMIT_MS); !isTrue(); await nextTurn()) signal.throwIfAborted();
}

async function follow(t: TestContext, types: readonly string[] | null) {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const events: TypeStates[] = [];
  const asks = t.mock.method(Rpc.prototype, 'ask');
  const count = (name: string): number => asks.mock.calls.filter(({ arguments: [method] }) => method === name).length;
  const stream = world.front.stateStream({
    user: jo.user,
    types,
    onChange: (changed) => events.push(changed[jo.accountId] ?? {}),
    onFailure: (error) => assert.fail(String(error)),
  });
  t.after(() => stream.close());
  await stream.start();
  await until(() => count('jmap-states') === 2);
  const nextTypes = async (): Promise<string[]> => {
    await until(() => events.length > 0);
    return Object.keys(events.shift() ?? {});
  };
  return { world, jo, stream, count, events, nextTypes };
}

test("JMAP push: the webmail's types: follow scripts, labels and calendars, also after a failover", async (t) => {
  const { world, jo, nextTypes } = await follow(t, ['HoldfastSettings', 'HoldfastLabels', 'HoldfastCollections']);
  const { id } = jo.mailbox;
  await jo.store.scripts.change(id, () => [{ name: 'own', text: 'keep;', isActive: true }]);
  assert.deepEqual(await nextTypes(), ['HoldfastSettings']);
  await jo.store.collections.create(id, PERSONAL_PROPERTIES);
  assert.deepEqual(await nextTypes(), ['HoldfastLabels']);
  const { folder } = await jo.store.collections.create(id, { kind: 'calendar', name: 'work' });
  assert.deepEqual(await nextTypes(), ['HoldfastCollections']);
  world.failOver();
  await jo.store.collections.setProperties(folder, { displayName: 'Work' });
  assert.deepEqual(await nextTypes(), ['HoldfastCollections']);
  await jo.store.collections.delete(folder);
  assert.deepEqual(await nextTypes(), ['HoldfastCollections']);
});

test('JMAP push: all types: each kind of write is pushed while the clock stands still', async (t) => {
  const { jo, nextTypes } = await follow(t, null);
  await jo.call('VacationResponse/set', { update: { singleton: { isEnabled: true, textBody: 'Away' } } });
  assert.deepEqual(await nextTypes(), ['VacationResponse']);
  const { created } = await jo.call('Mailbox/set', { create: { it: { name: 'Plans' } } });
  assert.deepEqual(await nextTypes(), ['Mailbox']);
  for (const patch of [{ name: 'Ideas' }, { sortOrder: 3 }, { role: 'memos' }]) {
    await jo.call('Mailbox/set', { update: { [created.it.id]: patch } });
    while (!(await nextTypes()).includes('Mailbox'));
  }
  await jo.call('Identity/get');
  while (!(await nextTypes()).includes('Identity'));
});

test("JMAP push: only messages change: the Mailboxes are not listed again, and the state is /get's", async (t) => {
  const { jo, events } = await follow(t, ['Mailbox']);
  const deliver = async (count = events.length): Promise<void> => {
    await jo.store.deliver(newDelivery(count, [jo.user.address]));
    await until(() => events.length > count);
  };
  for (const name of ['Plans', 'Ideas']) {
    const { newState } = await jo.call('Mailbox/set', { create: { it: { name } } });
    await until(() => events.at(-1)?.['Mailbox'] === newState);
    // The folder's subscription may cause one more listing, which has ended after this delivery.
    await deliver();
    const listings = t.mock.method(jo.store, 'subscriptions');
    await deliver();
    assert.equal(listings.mock.callCount(), 0);
    assert.equal(events.at(-1)?.['Mailbox'], (await jo.call('Mailbox/get')).state);
    assert.equal(listings.mock.callCount(), 1);
    listings.mock.restore();
  }
});

test('JMAP push: a wait times out, or its stream ends: no state is computed, and nothing stays', async (t) => {
  const { world, jo, stream, count, nextTypes } = await follow(t, ['EmailDelivery']);
  const computed = t.mock.method(mailTypes.at(-1) ?? assert.fail(), 'state');
  await jo.call('Core/echo');
  await world.clock.advance(jmapLimits.stateWaitMs + 1_000);
  await until(() => count('jmap-states') === 3);
  assert.equal(computed.mock.callCount(), 0);
  await jo.store.deliver(newDelivery(1, [jo.user.address]));
  assert.deepEqual(await nextTypes(), ['EmailDelivery']);
  const [before, timers] = [computed.mock.callCount(), world.clock.pending];
  await jo.call('Email/set', { update: { [(await jo.call('Email/query')).ids[0]]: { 'keywords/$seen': true } } });
  await until(() => count('jmap-states') >= 4);
  stream.close();
  await until(() => world.clock.pending < timers);
  assert.equal(computed.mock.callCount(), before, 'a change of flags does not concern this stream');
});

test('JMAP sessions: an outdated list of accounts: is loaded again only after a change of sharing', async (t) => {
  t.mock.property(jmapLimits as { sharingVersionMs: number }, 'sharingVersionMs', 0);
  const { world, jo, count } = await follow(t, ['Email']);
  const accounts = async () => Object.keys((await world.front.sessions.cached(jo.user, 0)).accounts).length;
  const info = await world.addUser('info@example.org', 1);
  const renewFiveTimes = async (): Promise<void> => {
    for (let times = 0; times < 5; times++)
      await accounts()
        .then(() => jo.call('Core/echo'))
        .then(() => nextTurn());
  };
  await renewFiveTimes();
  const before = count('jmap-accounts');
  await jo.store.deliver(newDelivery(1, [jo.user.address]));
  await renewFiveTimes();
  assert.equal(count('jmap-accounts'), before);
  await info.store.recipients.access.setAccess(info.mailbox.id, jo.user.guid, 'full');
  await renewFiveTimes();
  assert.equal(await accounts(), 2);
});
