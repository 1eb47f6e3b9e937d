import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { unshared } from '../../../base/shared/shared-state.ts';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { parseCard } from '../../../contacts/card.ts';
import { contactOf } from '../../../contacts/contact.ts';
import { directoryLimits } from '../../../copy-api/limits.ts';
import { AddressList } from '../../../dav/directory/address-list.ts';
import { addressListLimits } from '../../../dav/directory/limits.ts';
import { startDavWorld } from '../../../dav/testing/dav-world.ts';
import type { TestUser } from '../../../jmap/testing/jmap-world.ts';
import { photoOf } from '../../../mail/testing/photos.ts';
import type { ProfileChange } from '../../../store/recipients/profiles/plan-profile.ts';
import { move } from '../../../store/testing/store-moves.ts';
import { DirectoryBook } from './directory-book.ts';
import type { Query } from './object-source.ts';

const WHOLE: Query = { data: {} };
const change = ({ store, mailbox }: TestUser, profile: ProfileChange) =>
  store.recipients.change(mailbox.id, { profile });
const photoIn = (text = '') => parseCard(text).properties.find(({ name }) => name === 'PHOTO')?.value;

async function start(t: TestContext) {
  const world = await startDavWorld(t);
  const clock = new ManualClock();
  const list = new AddressList({ finders: world.finders, clock, customers: () => ({ 'a.test': 'A' }) });
  const book = new DirectoryBook(list, unshared);
  const [anna, ben] = [await world.addUser('anna@a.test'), await world.addUser('ben@a.test', 1)];
  const open = async (user = anna.user) => {
    await clock.advance(addressListLimits.maxFreshMs);
    return await book.open(user);
  };
  const read = async (objects: Awaited<ReturnType<typeof open>>, query = WHOLE, { user } = ben) =>
    (await Array.fromAsync(objects.get([`${user.guid}.vcf`], query))).flat()[0];
  return { world, clock, list, anna, ben, open, read };
}

test('directory book: a profile whose texts look like vCard syntax: the card has them as texts', async (t) => {
  const { ben, open, read } = await start(t);
  const odd = (name: string) => `${name}; a, b\\n\\ END:VCARD <ü>`;
  const [title, department, company, office] = ['title', 'department', 'company', 'office'].map(odd);
  const phones = { phone: '+49 30 1,2;3', mobilePhone: '2', homePhone: '3', fax: '4' };
  await change(ben, { texts: { title, department, company, office, ...phones }, photo: photoOf(1) });
  const text = (await read(await open()))?.text ?? '';
  const contact = contactOf(parseCard(text));
  assert.deepEqual(
    [contact.title, contact.department, contact.organisation, contact.addresses[0]?.street],
    [title, department, company, office],
  );
  assert.deepEqual(
    contact.phones.map(({ type, value }) => `${type} ${value}`),
    ['work +49 30 1,2;3', 'mobile 2', 'home 3', 'fax 4'],
  );
  assert.equal(photoIn(text), photoOf(1));
});

test('directory book: each change of a profile: a sync reports that entry, and a repetition nothing', async (t) => {
  const { ben, open, read } = await start(t);
  const photos = [...Array.from({ length: 60 }, (_, at) => photoOf(at, 20 + 2 * at)), ''].map((photo) => ({ photo }));
  for (const profile of [{ texts: { fax: '1' } }, { texts: { office: 'B' } }, ...photos, { texts: { fax: '' } }]) {
    const before = await open();
    await change(ben, profile);
    const after = await open();
    const [whole, listed] = [await read(after), await read(after, {})];
    const { changed } = await after.changes(before.token, undefined);
    assert.deepEqual(changed, [{ name: whole?.name, etag: whole?.etag, modifiedMs: 0 }]);
    assert.deepEqual([whole?.sizeBytes, listed?.sizeBytes], Array(2).fill(Buffer.byteLength(whole?.text ?? '')));
    await change(ben, profile);
    assert.equal((await open()).token, after.token);
  }
});

test("directory book: a hidden user, and another customer's: no card, also by its name", async (t) => {
  const { world, ben, open, read } = await start(t);
  await change(ben, { texts: { phone: '1' }, photo: photoOf(1) });
  assert.equal(await read(await open((await world.addUser('rival@b.test')).user)), null);
  await ben.store.settings.set(ben.mailbox.id, { isHidden: true });
  assert.equal(await read(await open()), null);
});

test('directory book: the photo changes or moves after the list was read: the ETag is that of the card', async (t) => {
  const { anna, ben, open, read } = await start(t);
  await change(anna, { photo: photoOf(1) });
  const stale = await open();
  await change(anna, { photo: photoOf(2) });
  await move(anna.store, ben.store, anna.user.guid);
  const served = await read(stale, WHOLE, anna);
  assert.equal(photoIn(served?.text), photoOf(2));
  assert.deepEqual(await read(await open(), WHOLE, anna), served);
});

test('directory book: the storage group of a photo is offline: a search finds the entry under another ETag', async (t) => {
  const { world, ben, open, read } = await start(t);
  await change(ben, { texts: { phone: '77' }, photo: photoOf(1) });
  const objects = await open();
  const before = await read(objects);
  for (const service of world.groups[1].copies.services.values()) service.deactivate(0);
  const found = (await Array.fromAsync(objects.query(WHOLE))).flat().find(({ name }) => name === before?.name);
  assert.match(found?.text ?? '', /:77\r\nEND:VCARD/);
  assert.notEqual(found?.etag, before?.etag);
  await assert.rejects(read(objects), { temporary: true });
});

test('directory book: many photos: they are fetched a few at a time, and only for a client that reads them', async (t) => {
  const { world, list, open } = await start(t);
  const { photosAtOnce } = directoryLimits;
  for (let at = 0; at < 2 * photosAtOnce + 1; at++)
    await change(await world.addUser(`user${at}@a.test`, at % 2 === 0 ? 0 : 1), { photo: photoOf(at) });
  const objects = await open();
  const fetches = t.mock.method(list, 'photos');
  const counts = () => fetches.mock.calls.map((call) => call.arguments[0].length);
  const only = (name: string): Query => ({ data: { card: { properties: [{ name }] } } });
  for (const query of [{}, only('FN')]) await Array.fromAsync(objects.query(query));
  assert.deepEqual(counts(), []);
  const photos = new Set<string | undefined>();
  for await (const page of objects.query(only('photo'))) {
    if (photos.size === 0) assert.deepEqual(counts(), [photosAtOnce]);
    for (const { text = '' } of page) photos.add(/PHOTO.*/s.exec(text)?.[0]);
  }
  assert.deepEqual(counts(), [photosAtOnce, photosAtOnce, 1]);
  assert.equal(photos.size, 2 * photosAtOnce + 2);
});
