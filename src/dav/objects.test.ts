/** Storing and synchronising objects, also when the log ends in the middle of a change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../base/random.ts';
import { DEFAULT_ADDRESS_BOOK, DEFAULT_CALENDAR } from '../mail/collection-names.ts';
import { FLAG_DELETED } from '../mail/flags.ts';
import { UidSet } from '../mail/uid-set.ts';
import { SessionScheduler } from '../mailbox/account/session-scheduler.ts';
import { TimeSlice } from '../mailbox/account/time-slice.ts';
import { Prefetch } from '../store/bodies/prefetch.ts';
import { collectionLimits } from '../store/collections/limits.ts';
import { davLimits } from './limits.ts';
import type { Target } from './protocol.ts';
import { cardText, type DavWorld, eventText, readAll, startDavWorld, targetOf } from './testing/dav-world.ts';

async function start(t: Parameters<typeof startDavWorld>[0]) {
  const world = await startDavWorld(t);
  const anna = await world.addUser('anna@a.test');
  return { world, anna, client: world.client, target: targetOf(anna) };
}

/** A client's cache of ETags, which follows the changes in small pages. */
class Follower {
  readonly etags = new Map<string, string>();
  reloads = 0;
  #token: string | undefined;

  async sync({ client }: DavWorld, target: Target, maxPages = 1_000): Promise<void> {
    for (let page = 0; page < maxPages; page++) {
      const changes = await client.call('changes', { ...target, token: this.#token, limit: 2 }).catch((error) => {
        assert.equal(error.code, 'SyncTokenInvalid');
      });
      this.#token = changes?.token;
      if (changes === undefined) {
        this.reloads += 1;
        this.etags.clear();
        continue;
      }
      assert.ok(changes.changed.length + changes.removed.length <= 2);
      for (const { name, etag } of changes.changed) this.etags.set(name, etag);
      for (const name of changes.removed) this.etags.delete(name);
      if (!changes.hasMore) return;
    }
  }
}

test('objects: an event and a card: come back byte for byte, also after a failover', async (t) => {
  const { world, anna, client, target } = await start(t);
  const uid = 'ü'.repeat(400);
  const text = eventText(uid, 'summary:Grüße\\, 😀').replaceAll('\r\n', '\n');
  const book = targetOf(anna, DEFAULT_ADDRESS_BOOK);
  await client.call('put', { ...target, name: `${uid}.ics`, text });
  await client.call('put', { ...book, name: 'c.vcf', text: cardText('c', 'Ben', `NOTE:${'x'.repeat(1_048_400)}`) });
  world.failOver();
  assert.deepEqual(
    (await readAll(world, target)).map((each) => [each.name, each.text]),
    [[`${uid}.ics`, text]],
  );
  assert.equal((await readAll(world, book))[0]?.text, cardText('c', 'Ben', `NOTE:${'x'.repeat(1_048_400)}`));
  const { list } = await anna.call('Mailbox/get');
  assert.equal(list.length, 6);
  assert.deepEqual((await anna.call('Email/query')).ids, []);
});

test('objects: a batch changes while it is read ahead: the current texts come, and the batch is freed', async (t) => {
  const { client, target } = await start(t);
  const textOf = (name: string, note = 'old') => eventText(name, `DESCRIPTION:${`${note} `.repeat(400)}`);
  const names = Array.from({ length: 25 }, (_, number) => `event${number}`);
  for (const name of names) await client.call('put', { ...target, name, text: textOf(name) });
  t.mock.property(davLimits, 'batchObjects', 10);
  const change = async () => {
    await client.call('put', { ...target, name: 'event1', text: textOf('event1', 'new') });
    await client.call('remove', { ...target, name: 'event2' });
  };
  const loads = t.mock.method(Prefetch.prototype, 'load').mock;
  loads.mockImplementationOnce(function (this: Prefetch, places) {
    // This second call reaches the real method.
    const batch = this.load(places);
    return { loading: batch.loading?.then(change), release: () => batch.release() };
  });
  const objects = await client.call('get', { ...target, names, data: {} });
  assert.deepEqual(
    objects.map((object) => object?.text),
    names.map((name) => (name === 'event2' ? undefined : textOf(name, name === 'event1' ? 'new' : 'old'))),
  );
  const batches = loads.calls.slice(1);
  assert.equal(batches.length, 2, 'the last five objects are read one by one');
  for (const call of batches) assert.equal((call.this as Prefetch).heldBytes, 0);
});

test('objects: two writers with one ETag: one wins', async (t) => {
  const { world, client, target } = await start(t);
  const created = await client.call('put', { ...target, name: 'a', text: eventText('a'), ifNoneMatch: ['*'] });
  assert.ok('etag' in created);
  const write = (summary: string) =>
    client.call('put', { ...target, name: 'a', text: eventText('a', `SUMMARY:${summary}`), ifMatch: [created.etag] });
  const [first, second] = await Promise.allSettled([write('first'), write('second')]);
  assert.equal(first.status, 'fulfilled');
  assert.equal(second.status === 'rejected' && second.reason.code, 'PreconditionFailed');
  assert.match((await readAll(world, target))[0]?.text ?? '', /first/);
  assert.deepEqual(await client.call('put', { ...target, name: 'b', text: eventText('a') }), { conflictsWith: 'a' });
  assert.deepEqual(await client.call('put', { ...target, name: 'a', text: eventText('b') }), { conflictsWith: 'a' });
});

test('objects: the log ends after any record of a write: the retry succeeds, and leaves one object', async (t) => {
  const { world, anna, client, target } = await start(t);
  const other = { kind: 'calendar', name: 'other' } as const;
  await client.call('createCollection', { ...target, collection: other, properties: {} });
  for (let lost = 0; lost < 4; lost++) {
    const [name, follower] = [`e${lost}`, new Follower()];
    const created = await client.call('put', { ...target, name, text: eventText(name) });
    await follower.sync(world, target);
    const text = eventText(name, 'SUMMARY:new');
    const put = { ...target, name, text, ifMatch: ['etag' in created ? created.etag : ''], key: `put${lost}` };
    const move = { ...target, name, to: { collection: other, name, mayOverwrite: false }, key: `move${lost}` };
    const result = await client.call('put', put);
    world.failOver(lost, { isLossy: false });
    assert.deepEqual(await client.call('put', put), result);
    await follower.sync(world, target);
    assert.deepEqual([[...follower.etags], follower.reloads], [[[name, 'etag' in result && result.etag]], 0]);
    await client.call('move', move);
    world.failOver(lost, { isLossy: false });
    await client.call('move', move);
    assert.deepEqual(await readAll(world, target), []);
    assert.equal((await readAll(world, targetOf(anna, other))).at(-1)?.text, text);
  }
  assert.equal(anna.store.settings.quota(anna.mailbox.id).usedMessages, 4);
});

test('objects: a move is retried after another client has written the old name: that write stays', async (t) => {
  const { world, client, target } = await start(t);
  const other = { kind: 'calendar', name: 'other' } as const;
  await client.call('createCollection', { ...target, collection: other, properties: {} });
  await client.call('put', { ...target, name: 'a', text: eventText('a') });
  const move = { ...target, name: 'a', to: { collection: other, name: 'a', mayOverwrite: false }, key: 'move' };
  await client.call('move', move);
  await client.call('put', { ...target, name: 'a', text: eventText('b') });
  await client.call('move', move);
  assert.equal((await readAll(world, target))[0]?.text, eventText('b'));
});

test('objects: a move may replace an identical object: an edited one stays', async (t) => {
  const { world, anna, client, target } = await start(t);
  const other = targetOf(anna, { kind: 'calendar', name: 'other' });
  await client.call('createCollection', { ...other, properties: {} });
  const move = async (name: string, text: string) => {
    await client.call('put', { ...target, name, text: eventText(name) });
    await client.call('put', { ...other, name, text });
    await client.call('move', {
      ...target,
      name,
      to: { collection: other.collection, name, mayOverwrite: 'identical' },
    });
  };
  const edited = eventText('b', 'LOCATION:Attic');
  await move('a', eventText('a'));
  await assert.rejects(move('b', edited), { code: 'PreconditionFailed' });
  const textsOf = async (place: typeof target) => (await readAll(world, place)).map(({ text }) => text);
  assert.deepEqual([await textsOf(target), await textsOf(other)], [[eventText('b')], [eventText('a'), edited]]);
});

test('objects: the log ends after any record of a rename: the object has one of the two names', async (t) => {
  const { world, client, target } = await start(t);
  for (let lost = 0; lost < 5; lost++) {
    await client.call('put', { ...target, name: 'old', text: eventText('a') });
    await client.call('move', { ...target, name: 'old', to: { ...target, name: 'new', mayOverwrite: false } });
    world.failOver(lost, { isLossy: false });
    const names = (await readAll(world, target)).map(({ name }) => name);
    assert.match(names.join(), /^(old|new)$/, `${lost} lost`);
    await client.call('remove', { ...target, name: names.join() });
  }
});

test('sync: a client adds an object after its last sync, and another deletes it: the client is told', async (t) => {
  const { world, client, target } = await start(t);
  const follower = new Follower();
  const addAndDelete = async (names: string) => {
    await follower.sync(world, target);
    for (const name of names) {
      await client.call('put', { ...target, name, text: eventText(name) });
      follower.etags.set(name, 'own');
      await client.call('remove', { ...target, name });
    }
    await follower.sync(world, target);
    return [follower.etags.size, follower.reloads];
  };
  assert.deepEqual(await addAndDelete('abc'), [0, 0], 'the calendar had no folder yet');
  t.mock.property(collectionLimits, 'keptNames', 2);
  assert.deepEqual(await addAndDelete('def'), [0, 1], 'the first name is no longer kept');
});

test('sync: random writes, losses and deletions by an administrator: a follower converges', async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const { world, anna, client, target } = await start(t);
    const [random, follower, hasLosses] = [new SeededRandom(seed), new Follower(), seed % 2 === 0];
    const below = (limit: number): number => random.bytes(2).readUInt16BE() % limit;
    for (let step = 0; step < 60; step++) {
      const [name, choice] = [`e${below(8)}`, step < 6 ? 0 : below(10)];
      if (choice < 5) await client.call('put', { ...target, name, text: eventText(name, `SUMMARY:${step}`) });
      else if (choice < 7)
        await client.call('remove', { ...target, name }).catch(({ code }) => assert.equal(code, 'ObjectNotFound'));
      else if (choice === 7) world.failOver(hasLosses ? below(5) : 0);
      else if (choice === 8) await follower.sync(world, target, 1);
      else if (hasLosses) {
        const folderId = anna.store.collections.find(anna.mailbox.id, DEFAULT_CALENDAR)?.folder.id ?? 0;
        const uids = new UidSet().add(anna.store.uids(folderId)[0] ?? 1);
        await anna.store.changeFlags(folderId, uids, { operation: 'add', flags: FLAG_DELETED, keywords: [] });
        await anna.store.expunge(folderId);
      }
      if (below(4) > 0) continue;
      await follower.sync(world, target);
      const expected = new Map((await readAll(world, target)).map((each) => [each.name, each.etag]));
      assert.deepEqual(follower.etags, expected, `seed ${seed}, step ${step}`);
    }
    assert.equal(follower.reloads > 0, hasLosses, `seed ${seed}`);
  }
});

test('quota: a full mailbox: refuses a new event, and can still delete one', async (t) => {
  const { anna, client, target } = await start(t);
  await client.call('put', { ...target, name: 'a', text: eventText('a') });
  await client.call('put', { ...target, name: 'a', text: eventText('a', 'SUMMARY:second') });
  await anna.store.settings.setLimits(anna.mailbox.id, { storageBytes: 100 });
  await assert.rejects(client.call('put', { ...target, name: 'b', text: eventText('b') }), { code: 'MailboxFull' });
  await client.call('remove', { ...target, name: 'a' });
  assert.equal(anna.store.settings.usedBytes(anna.mailbox.id), 0);
});

test('DAV objects: parsing a contact uses up the time slice: it is stored in another turn', async (t) => {
  const { anna, client } = await start(t);
  const put = (name: string) =>
    client.call('put', { ...targetOf(anna, DEFAULT_ADDRESS_BOOK), name, text: cardText(name, 'Ben') });
  await put('first');
  const order: string[] = [];
  const [{ collections }, next] = [anna.store, Reflect.get(SessionScheduler.prototype, 'next')];
  const change = collections.change.bind(collections);
  t.mock.method(TimeSlice.prototype, 'isOver', () => true);
  t.mock.method(SessionScheduler.prototype, 'next', function (this: SessionScheduler, mailboxId: number) {
    order.push('yield');
    return next.call(this, mailboxId);
  });
  t.mock.method(collections, 'change', (...args: Parameters<typeof change>) => {
    order.push('store');
    return change(...args);
  });
  await put('second');
  assert.deepEqual(order, ['yield', 'store']);
});
