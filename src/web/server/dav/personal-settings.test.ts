/** A user's own properties and alarms in shared calendars, and contacts with large photos. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MIB } from '../../../base/units.ts';
import { contactLimits } from '../../../contacts/limits.ts';
import { davLimits } from '../../../dav/limits.ts';
import { cardText, eventText, targetOf } from '../../../dav/testing/dav-world.ts';
import { importItems } from '../../../dav/transfer/import-file.ts';
import { readFile } from '../../../dav/transfer/read-file.ts';
import { DEFAULT_ADDRESS_BOOK, DEFAULT_CALENDAR } from '../../../mail/collection-names.ts';
import { serveDav } from './testing/dav-http.ts';

type Client = Awaited<ReturnType<typeof serveDav>>['anna'];

const [COLOUR, ORDER, ALERT] = ['A:calendar-color', 'A:calendar-order', 'C:default-alarm-vevent-datetime'];
const alarm = (minutes: number): string => `BEGIN:VALARM\r\nACTION:AUDIO\r\nTRIGGER:-PT${minutes}M\r\nEND:VALARM`;
const photo = (bytes: number): string => `PHOTO;ENCODING=b:${`${'A'.repeat(74)}\r\n `.repeat(bytes / 77)}AA`;

/** The statuses of the properties. */
async function patch({ xml }: Client, path: string, values: Record<string, string>): Promise<string> {
  const elements = Object.entries(values).map(([name, value]) => `<${name}>${value}</${name}>`);
  const answer = await xml(
    'PROPPATCH',
    path,
    'D:propertyupdate',
    `<D:set><D:prop>${elements.join('')}</D:prop></D:set>`,
  );
  return [...answer.text.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => status).join();
}

async function read({ find }: Client, path: string, names: readonly string[], from = path) {
  const found = (await find(from, names.join(' '), from === path ? '0' : '1'))[path];
  return names.map((name) => found?.[name]);
}

async function start(t: TestContext) {
  const served = await serveDav(t);
  const { world, anna, ben } = served;
  const own = { user: anna.user, owner: anna.user.guid, collection: DEFAULT_CALENDAR };
  await world.client.share(own, 'ben@a.test', 'write');
  return { ...served, own, shared: `${ben.home}${anna.user.guid}_default/` };
}

const alarmsAt = async ({ send }: Client, path: string) =>
  (await send('GET', path)).text.match(/(?<=TRIGGER:-PT)\d+/g)?.join();

test("personal settings: a shared calendar at each level: hers are kept across a failover, and the owner's stay", async (t) => {
  const { world, anna, ben, own, shared } = await start(t);
  const names = [COLOUR, ORDER, ALERT];
  await patch(anna, anna.calendar, { [COLOUR]: '#AA0000', [ORDER]: '1', [ALERT]: 'hers' });
  assert.deepEqual(await read(ben, shared, names), ['#AA0000', '1', '404']);
  for (const level of ['freeBusy', 'read', 'write'] as const) {
    await world.client.share(own, 'ben@a.test', level);
    assert.equal(await patch(ben, shared, { [COLOUR]: '#0000BBFF', [ORDER]: '7', [ALERT]: level }), '200');
    assert.deepEqual(await read(ben, shared, names, ben.home), ['#0000BBFF', '7', level]);
  }
  assert.equal(await patch(ben, shared, { [ORDER]: '8', 'D:displayname': 'Mine' }), '424,403');
  assert.equal(await patch(ben, shared, { [ORDER]: '8'.repeat(davLimits.personalBytes) }), '507');
  world.failOver();
  assert.deepEqual(await read(ben, anna.calendar, names), ['#0000BBFF', '7', 'write']);
  assert.deepEqual(await read(anna, anna.calendar, names), ['#AA0000', '1', 'hers']);
});

test("personal settings: a shared mailbox's managers: each has her own colour, and they share the name", async (t) => {
  const { world, anna, ben } = await start(t);
  const { store, mailbox } = await world.addUser('team@a.test');
  await store.recipients.access.setShared(mailbox.id, true);
  for (const { user } of [anna, ben]) await store.recipients.access.setAccess(mailbox.id, user.guid, 'full');
  const path = `/dav/calendars/${mailbox.guid}/default/`;
  assert.equal(await patch(anna, path, { [COLOUR]: '#AA0000', 'C:calendar-description': 'Ours' }), '200');
  assert.deepEqual(await read(anna, path, [COLOUR, 'C:calendar-description']), ['#AA0000', 'Ours']);
  assert.deepEqual(await read(ben, path, [COLOUR, 'C:calendar-description']), ['404', 'Ours']);
});

test("personal settings: Apple's properties of both homes: are kept apart, and others do not see them", async (t) => {
  const { anna, ben } = await start(t);
  const names = [ALERT, 'CS:me-card'];
  assert.equal(await patch(anna, anna.home, { [ALERT]: 'ring' }), '200');
  assert.equal(await patch(anna, anna.books, { 'CS:me-card': '<D:href>/me.vcf</D:href>' }), '200');
  assert.equal(await patch(anna, anna.home, { 'D:owner': 'x' }), '403');
  assert.deepEqual(await read(anna, anna.home, names), ['ring', '404']);
  assert.deepEqual(await read(anna, anna.books, names), ['404', '/me.vcf']);
  assert.deepEqual(await read(ben, anna.home, names), ['404', '404']);
});

test("personal settings: alarms in a shared calendar: each user gets her own, and no write loses another's", async (t) => {
  const { world, anna, ben, own, shared } = await start(t);
  const [hers, his] = [`${anna.calendar}e.ics`, `${shared}e.ics`];
  const both = async () => [await alarmsAt(anna, hers), await alarmsAt(ben, his)];
  const series = (...lines: string[]) => eventText('e', 'RRULE:FREQ=DAILY', ...lines);
  await anna.send('PUT', hers, series(alarm(5)));
  assert.deepEqual(await both(), ['5', undefined]);
  const { headers } = await ben.send('PUT', his, series('SUMMARY:His', alarm(30)));
  assert.deepEqual([await both(), headers.get('etag')], [['5', '30'], null]);
  await anna.send('PUT', hers, series(alarm(10)));
  assert.deepEqual(await both(), ['10', '30']);
  const texts = [series('END:VEVENT', 'BEGIN:VEVENT', 'UID:e', 'RECURRENCE-ID:20270105T090000Z')];
  await world.client.call('importObjects', { ...own, user: ben.user, texts, mayReplace: true });
  assert.deepEqual(await both(), ['10,10', undefined]);
});

test('contacts: a photo of several MB: is stored, but as much text is not', async (t) => {
  const { anna } = await serveDav(t);
  const put = async (line: string) => (await anna.send('PUT', `${anna.book}k.vcf`, cardText('k', 'Kim', line))).outcome;
  assert.equal(await put(photo(7 * MIB)), '201');
  assert.equal((await anna.send('GET', `${anna.book}k.vcf`)).text, cardText('k', 'Kim', photo(7 * MIB)));
  assert.equal(await put(`NOTE:${'a'.repeat(2 * MIB)}`), '403 CARD:max-resource-size');
  assert.deepEqual(await read(anna, anna.book, ['CARD:max-resource-size']), [String(contactLimits.cardBytes)]);
});

test('contacts: an import has left out a large photo: a repeated import that may only add finds the contact', async (t) => {
  const { world } = await serveDav(t);
  const cy = await world.addUser('cy@a.test');
  const text = cardText('k', 'Kim', photo(2 * MIB));
  const store = (texts: readonly string[]) =>
    world.client.call('importObjects', { ...targetOf(cy, DEFAULT_ADDRESS_BOOK), texts, mayReplace: false });
  await store([cardText('k', 'Kim')]);
  const { unchanged, warnings } = await importItems(
    readFile(Buffer.from(text), 'addressBook'),
    store,
    async () => undefined,
  );
  assert.deepEqual([unchanged, warnings.length], [1, 1]);
});
