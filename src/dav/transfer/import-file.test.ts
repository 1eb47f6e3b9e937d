import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DEFAULT_ADDRESS_BOOK, DEFAULT_CALENDAR } from '../../mail/collection-names.ts';
import type { Target } from '../protocol.ts';
import { cardText, eventText, readAll, startDavWorld, targetOf } from '../testing/dav-world.ts';
import { joinFile, textsOf } from './export-file.ts';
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
    (await Array.fromAsync(joinFile(format, {}, textsOf(client.query({ ...target, data: {} }))))).join('');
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

test('import: a meeting, then a newer and an older version: the newer stays, and no invitation is sent', async (t) => {
  const { world, anna, bring, calendar } = await start(t);
  const people = ['ORGANIZER:mailto:anna@a.test', 'ATTENDEE;RSVP=TRUE:mailto:guest@b.test'];
  const version = (sequence: number) => eventText('meeting', `SEQUENCE:${sequence}`, ...people);
  assert.deepEqual(await bring(calendar, version(1).replaceAll('\n', '')), [1, 0, 0]);
  assert.deepEqual(await bring(calendar, version(2)), [0, 1, 0]);
  assert.deepEqual(await bring(calendar, version(0)), [0, 0, 0, '4: the calendar has a newer version of it']);
  assert.match((await readAll(world, calendar)).map(({ text }) => text).join(), /SEQUENCE:2/);
  assert.deepEqual(
    anna.store.folders(anna.mailbox.id).filter(({ messageCount }) => messageCount > 0),
    [],
  );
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
