/** What each level of a share shows and allows, across storage groups and customers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_CALENDAR } from '../mail/collection-names.ts';
import { eventText, readAll, startDavWorld, targetOf } from './testing/dav-world.ts';

const site = { acceptedDomains: ['a.test', 'b.test'], customers: () => ({ 'a.test': 'A' }) };

async function start(t: Parameters<typeof startDavWorld>[0]) {
  const world = await startDavWorld(t, { ports: { site } });
  const [anna, ben] = [await world.addUser('anna@a.test'), await world.addUser('ben@a.test', 1)];
  const [own, foreign] = [targetOf(anna), targetOf(ben, DEFAULT_CALENDAR, anna)];
  const events = {
    open: ['SUMMARY:Budget'],
    secret: ['SUMMARY:Doctor', 'CLASS:PRIVATE'],
    free: ['TRANSP:TRANSPARENT'],
  };
  for (const [name, lines] of Object.entries(events))
    await world.client.call('put', { ...own, name, text: eventText(name, ...lines) });
  const seen = async () =>
    (await readAll(world, foreign)).map(({ name, text }) => `${name} ${/Budget|Doctor/.exec(text ?? '')?.[0] ?? null}`);
  return { world, client: world.client, anna, ben, own, foreign, seen };
}

test('sharing: each level: shows and allows no more than it says', async (t) => {
  const { client, ben, own, foreign, seen } = await start(t);
  const put = (name: string, ...lines: string[]) =>
    client.call('put', { ...foreign, name, text: eventText(name, ...lines) });
  await assert.rejects(seen(), { code: 'CollectionNotFound' });
  await client.share(own, 'ben@a.test', 'freeBusy');
  assert.deepEqual(await seen(), ['open null', 'secret null']);
  const { token } = await client.call('changes', foreign);
  await client.share(own, 'ben@a.test', 'read');
  assert.deepEqual(await seen(), ['open Budget', 'secret null', 'free null']);
  await assert.rejects(client.call('changes', { ...foreign, token }), { code: 'SyncTokenInvalid' });
  await assert.rejects(put('new'), { code: 'NotPermitted' });
  await client.share(own, 'ben@a.test', 'write');
  await put('new');
  const refused = [
    () => put('secret'),
    // Another refusal for a wrong hash would confirm a guess of the private text.
    () => client.call('remove', { ...foreign, name: 'secret', ifScheduleTagMatch: 'guess' }),
    () => put('new', 'CLASS:PRIVATE'),
    () => client.call('remove', { ...foreign, name: 'secret' }),
    () => client.call('deleteCollection', foreign),
    () => client.share(foreign, 'ben@a.test', 'read'),
  ];
  for (const attempt of refused) await assert.rejects(attempt(), { code: 'NotPermitted' });
  const { collections } = await client.shared(ben.user);
  assert.deepEqual(
    collections.map(({ owner, access }) => [owner.address, access]),
    [['anna@a.test', 'write']],
  );
  await client.call('share', { ...own, grantee: { ...ben.user, level: null } });
  await assert.rejects(seen(), { code: 'CollectionNotFound' });
});

test('sharing: another customer: is not found, and finds nothing', async (t) => {
  const { world, client, anna, own } = await start(t);
  const eve = await world.addUser('eve@b.test');
  await assert.rejects(client.share(own, 'eve@b.test', 'read'), { code: 'ShareInvalid' });
  await assert.rejects(client.call('home', { user: eve.user, owner: anna.user.guid }), { code: 'MailboxNotFound' });
  assert.equal(await client.findPrincipal(eve.user, 'anna@a.test'), undefined);
});

test('sharing: a delegate with full access: writes, and private events stay private', async (t) => {
  const { client, anna, ben, foreign, seen } = await start(t);
  await anna.store.recipients.access.setAccess(anna.mailbox.id, ben.user.guid, 'full');
  const hiding = { ...foreign, name: 'open', text: eventText('open', 'CLASS:PRIVATE') };
  await assert.rejects(client.call('put', hiding), { code: 'NotPermitted' });
  await client.call('remove', { ...foreign, name: 'free' });
  assert.deepEqual(await seen(), ['open Budget', 'secret null']);
});
