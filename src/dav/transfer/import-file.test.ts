import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DEFAULT_ADDRESS_BOOK, DEFAULT_CALENDAR } from '../../mail/collection-names.ts';
import type { Target } from '../protocol.ts';
import { cardText, eventText, readAll, startDavWorld, targetOf } from '../testing/dav-world.ts';
import { exportCollection } from './export-file.ts';
import { importItems } from './import-file.ts';
import { transferLimits } from './limits.ts';
import { type FileFormat, readFile } from './read-file.ts';

async function start(t: TestContext) {
  const world = await startDavWorld(t);
  const { client } = world;
  const anna = await world.addUser('anna@a.test');
  const bring = async (target: Target, file: string, onStored = (): void => undefined) => {
    const store = (texts: readonly string[]) =>
      client.call('importObjects', { ...target, texts, mayReplace: true }).finally(onStored);
    const items = readFile(Buffer.from(file), target.collection.kind);
    const { added, updated, unchanged, skipped } = await importItems(items, store, () => Promise.resolve());
    return [added, updated, unchanged, ...skipped.map(({ line, reason }) => `${line}: ${reason}`)];
  };
  const exported = async (target: Target, format: FileFormat) =>
    (await Array.fromAsync(exportCollection(client, target, format, {}))).join('');
  return { world, client, anna, bring, exported, calendar: targetOf(anna), book: targetOf(anna, DEFAULT_ADDRESS_BOOK) };
}

test('import: several batches with a failover after each, then again: every contact is stored once', async (t) => {
  const { world, bring, book } = await start(t);
  const file = ['Name', ...Array.from({ length: 120 }, (_, at) => `Person ${at}`), 'Person 0'].join('\n');
  const duplicate = '122: it is a duplicate of the entry in line 2';
  assert.deepEqual(await bring(book, file, () => world.failOver()), [120, 0, 0, duplicate]);
  assert.deepEqual(await bring(book, file), [0, 0, 120, duplicate]);
  assert.equal((await readAll(world, book)).length, 120);
});

test("import: an export of what clients have written: nothing changes, and the clients' bytes stay", async (t) => {
  const { world, client, bring, exported, calendar, book } = await start(t);
  const event = eventText('e', 'DTSTART;TZID=Europe/Oslo:20270104T090000', `SUMMARY:${'long '.repeat(40)}`);
  const card = `BEGIN:VCARD\nUID:c\nVERSION:3.0\nFN:Zo\n ë\nEND:VCARD`;
  for (const [target, text, format] of [
    [calendar, event, 'ics'],
    [book, card, 'vcf'],
  ] as const) {
    await client.call('put', { ...target, name: 'own', text });
    assert.deepEqual(await bring(target, await exported(target, format)), [0, 0, 1]);
    assert.equal((await readAll(world, target))[0]?.text, text);
  }
});

test('import: meetings that the user organises or attends, in several versions: nobody is mailed', async (t) => {
  const { client, anna, bring, exported, calendar } = await start(t);
  const future = 'DTSTART:29990104T090000Z';
  const own = [
    'ORGANIZER;CN="Berg, Anna":mailto:anna@a.test',
    'ATTENDEE;CN=Guest;RSVP=TRUE:mailto:guest@b.test',
    'ATTENDEE;CN="Former colleague";RSVP=TRUE:invalid:nomail',
  ];
  const invited = ['ORGANIZER:mailto:host@b.test', 'ATTENDEE;PARTSTAT=ACCEPTED;X-NUM-GUESTS=0:mailto:anna@a.test'];
  const file = (sequence: number) =>
    [own, invited].map((people, at) => eventText(`m${at}`, future, `SEQUENCE:${sequence}`, ...people)).join('');
  const mailCount = () => anna.store.folders(anna.mailbox.id).reduce((sum, { messageCount }) => sum + messageCount, 0);
  assert.deepEqual(await bring(calendar, file(1).replaceAll('\n', '')), [2, 0, 0]);
  assert.deepEqual(await bring(calendar, file(2)), [0, 2, 0]);
  assert.match((await bring(calendar, file(0))).join(), /^0,0,0,4: the calendar has a newer version of it,/);
  assert.deepEqual((await exported(calendar, 'ics')).match(/SEQUENCE:\d/g), ['SEQUENCE:2', 'SEQUENCE:2']);
  assert.equal(mailCount(), 0);
  // A client's write of such a meeting does leave its invitation in Sent.
  await client.call('put', { ...calendar, name: 'new', text: eventText('new', future, ...own) });
  assert.equal(mailCount(), 1);
});

test('import: an older version: is skipped, and any other replaces the stored one, which becomes a deleted item', async (t) => {
  const { anna, bring, calendar, book } = await start(t);
  const zone = 'BEGIN:VTIMEZONE\r\nTZID:Z\r\nLAST-MODIFIED:20300101T000000Z\r\nEND:VTIMEZONE\r\nBEGIN:VEVENT';
  const event = (title: string, stamp: string, ...lines: string[]) =>
    eventText('e', `SUMMARY:${title}`, ...lines).replace(/(?<=DTSTAMP:)\d+/, stamp);
  const modified = (day: string) => `LAST-MODIFIED:${day}T000000Z`;
  await bring(calendar, event('stored', '20270105', modified('20270105')));
  await bring(book, cardText('c', 'Stored', 'REV:2027-01-05T10:00:00Z'));
  const steps = [
    [calendar, event('older', '20270104'), 0],
    [calendar, event('exported later', '20270109', modified('20270104')), 0],
    [calendar, event('with a new zone', '20270104').replace('BEGIN:VEVENT', zone), 0],
    [calendar, event('edited by hand', '20270105', modified('20270105')), 1],
    [calendar, event('moved', '20270101', 'SEQUENCE:1'), 1],
    [book, cardText('c', 'Older', 'REV:20270105T095959Z'), 0],
    [book, cardText('c', 'Newer', 'REV;VALUE=timestamp:20270105T100001Z'), 1],
    [book, cardText('c', 'Undated'), 1],
  ] as const;
  for (const [target, text, updated] of steps) {
    const [, count, , reason = 'newer version'] = await bring(target, text);
    assert.deepEqual([count, /newer version/.test(String(reason))], [updated, true], text);
  }
  assert.equal(anna.store.deletedItems.list(anna.mailbox.id, 10).length, 4);
});

test('import: the same contact file after an edit: the edit stays, whatever the file lacks', async (t) => {
  const { world, client, bring, book } = await start(t);
  const files = ['Name\nAda', cardText('c', 'Bea'), cardText('', 'Cy').replace('UID:\r\n', '')];
  for (const file of files) await bring(book, file);
  for (const { name, text = '' } of await readAll(world, book)) {
    // The last release gave imported cards other names.
    if (text.includes('Ada')) await client.call('remove', { ...book, name });
    const edited = text.replace('END:VCARD', 'NOTE:Mine\r\nEND:VCARD');
    await client.call('put', { ...book, name: text.includes('Ada') ? 'older.vcf' : name, text: edited });
  }
  for (const file of files) assert.match((await bring(book, file)).join(), /^0,0,0,\d: .*edited since/);
  assert.equal((await readAll(world, book)).filter(({ text }) => text?.includes('NOTE:Mine')).length, 3);
  assert.deepEqual(await bring(book, cardText('c', 'Bea Berg')), [0, 1, 0]);
});

test('export: groups in a CSV file: are categories of their members, and no people', async (t) => {
  const { bring, exported, book } = await start(t);
  const group = (uid: string, ...members: string[]) =>
    cardText(uid, uid, 'X-ADDRESSBOOKSERVER-KIND:group', ...members.map((uri) => `X-ADDRESSBOOKSERVER-MEMBER:${uri}`));
  const people = cardText('a', 'Ada', 'CATEGORIES:Golf') + cardText('b', 'Bea', 'EMAIL:Bea@b.test');
  const groups = group('Board', 'urn:uuid:A', 'All') + group('All', 'Board', 'mailto:bea@b.test');
  await bring(book, people + groups + cardText('c', 'Cy'));
  const rows = (await exported(book, 'csv')).trim().split('\r\n').slice(1);
  const cells = rows.map((row) => row.split(',').filter(Boolean).join(' '));
  assert.deepEqual(cells.sort(), ['Ada "Golf;Board;All"', 'Bea Bea@b.test "All;Board"', 'Cy']);
});

test('export: by a user with a share: private events are masked at every level', async (t) => {
  const { world, client, anna, bring, exported, calendar } = await start(t);
  const foreign = targetOf(await world.addUser('ben@a.test', 1), DEFAULT_CALENDAR, anna);
  await bring(calendar, eventText('a', 'CLASS:CONFIDENTIAL', 'SUMMARY:Doctor') + eventText('b', 'SUMMARY:Lunch'));
  for (const level of ['read', 'write', 'freeBusy'] as const) {
    await client.share(calendar, 'ben@a.test', level);
    const titles = (await exported(foreign, 'ics')).match(/(?<=SUMMARY:)\w+/g);
    assert.deepEqual(titles, ['Private', level === 'freeBusy' ? 'Private' : 'Lunch']);
  }
});

test('import: into a shared calendar: a private event is neither replaced nor confirmed', async (t) => {
  const { world, client, anna, bring, calendar } = await start(t);
  const foreign = targetOf(await world.addUser('ben@a.test', 1), DEFAULT_CALENDAR, anna);
  await bring(calendar, eventText('secret', 'CLASS:PRIVATE'));
  await client.share(calendar, 'ben@a.test', 'write');
  const refusal = '4: the calendar has a private event with its UID';
  assert.deepEqual(await bring(foreign, eventText('secret') + eventText('open')), [1, 0, 0, refusal]);
});

test('import: more warnings than a report lists: its last one counts the others', async () => {
  const warning = { kind: 'warning', line: 2, name: 'A', reason: 'it is odd' } as const;
  const items = Array.from({ length: transferLimits.listedRemarks + 2 }, () => warning);
  const { warnings } = await importItems(
    items,
    () => assert.fail(),
    () => Promise.resolve(),
  );
  assert.equal(warnings.at(-1)?.reason, '2 more warnings are not listed');
});

test('import: the wrong kind of file: the refusal says what it is', async (t) => {
  const { bring, calendar, book } = await start(t);
  await assert.rejects(bring(book, eventText('e')), /it is a calendar/);
  await assert.rejects(bring(calendar, cardText('c', 'C')), /it has contacts/);
  await assert.rejects(bring(book, 'PK\x03\x04'), /ZIP archive/);
  assert.deepEqual(await bring(book, `Name,Notes\nA,"\n${cardText('c', 'C')}"`), [1, 0, 0]);
});

test('import: edited copies that have kept their UID: each is stored once, and only an exact one is dropped', async (t) => {
  const { bring, book, calendar } = await start(t);
  const cards = ['1', '2', '1', '2'].map(
    (phone) => `BEGIN:VCARD\nVERSION:3.0\nUID:a\nFN:Bo\nTEL:${phone}\nEND:VCARD\n`,
  );
  const dropped = ['13: it is a duplicate of the entry in line 1', '19: it is a duplicate of the entry in line 7'];
  assert.deepEqual(await bring(book, cards.join('')), [2, 0, 0, ...dropped]);
  assert.deepEqual(await bring(book, cards.join('')), [0, 0, 2, ...dropped]);
  const events = ['A', 'B'].map(
    (room) => `BEGIN:VEVENT\nUID:a\nDTSTART:20270104T090000Z\nLOCATION:${room}\nEND:VEVENT\n`,
  );
  assert.deepEqual(await bring(calendar, `BEGIN:VCALENDAR\n${events.join('')}END:VCALENDAR\n`), [2, 0, 0]);
  const series = ['DAILY', 'WEEKLY'].map(
    (rate) => `BEGIN:VEVENT\nUID:b\nDTSTART:20270104T090000Z\nRRULE:FREQ=${rate}\nEND:VEVENT\n`,
  );
  assert.deepEqual(await bring(calendar, `BEGIN:VCALENDAR\n${series.join('')}END:VCALENDAR\n`), [2, 0, 0]);
});
