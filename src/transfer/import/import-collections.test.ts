import assert from 'node:assert/strict';
import { mkdirSync, readdirSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { present } from '../../base/assert.ts';
import { cardText, eventText, readAll, startDavWorld, targetOf } from '../../dav/testing/dav-world.ts';
import type { TestUser } from '../../jmap/testing/jmap-world.ts';
import { liveCollections, writeCollections } from '../export/collection-files.ts';
import { ownerRequests } from '../merge/owner-requests.ts';
import { importCollections } from './import-collections.ts';
import { folderWith, found } from './testing/old-files.ts';

const NO_MAIL = { inSource: 0, imported: 0, alreadyThere: 0, leftOut: 0, report: [] };

async function start(t: TestContext) {
  const world = await startDavWorld(t);
  const { rpc } = present(world.finders[0]?.active(), 'The world has started');
  const port = { ask: rpc.ask.bind(rpc), rest: () => assert.fail('No request is retried') };
  const bring = (user: { address: string; guid: string }, path: string, targetFolder: string | null = null) =>
    importCollections(found(path).collections, { ...user, targetFolder }, port, NO_MAIL);
  const contents = async (owner: TestUser) => {
    const { collections } = await world.client.call('home', targetOf(owner));
    const described = collections.map(async ({ kind, name, properties }) => {
      const objects = await readAll(world, targetOf(owner, { kind, name }));
      return objects.map(({ text = '' }) => `${properties['displayName']}: ${/^UID:(.*)/m.exec(text)?.[1]}`);
    });
    return (await Promise.all(described)).flat().sort();
  };
  return { world, port, bring, contents, anna: await world.addUser('anna@a.test') };
}

test('Export-Mailbox and Import-Mailbox: several collections: each comes back on its own', async (t) => {
  const { world, port, bring, contents, anna } = await start(t);
  const collections = [
    ['calendar', 'default', 'Calendar'],
    ['calendar', 'one', 'Calendar'],
    ['calendar', 'two', '../Work'],
    ['addressBook', 'default', 'Contacts'],
    ['addressBook', 'three', 'Club'],
  ] as const;
  for (const [kind, name, displayName] of collections) {
    const target = targetOf(anna, { kind, name });
    if (name !== 'default') await world.client.call('createCollection', { ...target, properties: { displayName } });
    const text = kind === 'calendar' ? eventText(name, 'CLASS:PRIVATE') : cardText(name, 'Zoë');
    await world.client.call('put', { ...target, name: 'object', text });
  }
  const folder = folderWith({});
  mkdirSync(folder, { recursive: true });
  const written = await writeCollections(folder, await liveCollections(ownerRequests(port, anna.user)));
  assert.deepEqual([written, readdirSync(folder).length], [{ calendarItems: 3, contacts: 2 }, 5]);
  const [ben, cleo] = [await world.addUser('ben@a.test'), await world.addUser('cleo@a.test')];
  assert.deepEqual(await bring(ben.user, folder), { ...NO_MAIL, inSource: 5, imported: 5 });
  assert.deepEqual(await bring(ben.user, folder), { ...NO_MAIL, inSource: 5, alreadyThere: 5 });
  const expected = ['../Work: two', 'Calendar (2): one', 'Calendar: default', 'Club: three', 'Contacts: default'];
  assert.deepEqual(await contents(ben), expected);
  await bring(cleo.user, folder, 'Anna');
  assert.ok((await contents(cleo)).every((line) => line.startsWith('Anna')));
});

test("Import-Mailbox: Outlook's and Google's main calendars bear their owner's name: they go to the default", async (t) => {
  const { bring, contents, anna } = await start(t);
  const file = (uid: string, header: string) => eventText(uid).replace('BEGIN:VEVENT', `${header}\r\n$&`);
  const folder = folderWith({
    'a.ics': file('outlook', 'X-WR-CALNAME:Anna Berg\r\nX-PRIMARY-CALENDAR:TRUE'),
    'b.ics': file('google', 'X-WR-CALNAME:Anna@a.test'),
    'c.ics': file('other', 'X-WR-CALNAME:ben@a.test'),
  });
  await bring(anna.user, folder);
  assert.deepEqual(await contents(anna), ['Calendar: google', 'Calendar: outlook', 'ben@a.test: other']);
});

test('Import-Mailbox: changed, damaged and foreign files: nothing is replaced, and all is counted', async (t) => {
  const { world, bring, anna } = await start(t);
  await world.client.call('put', { ...targetOf(anna), name: 'own', text: eventText('e', 'SUMMARY:Edited here') });
  const folder = folderWith({
    'a.ics': eventText('e', 'SUMMARY:Old'),
    'b.csv': 'Name,Spouse\nZoë,Kim',
    'c.csv': 'Price,Amount\n1,2',
    contacts: `${cardText('c', 'Cleo')}BEGIN:VCARD\r\nFN:Cut`,
    'invitation.eml': `From: a@b.test\r\nSubject: Hi\r\n\r\n${eventText('mail')}`,
  });
  assert.equal(found(folder).messages.length, 1);
  const { report, ...counts } = await bring(anna.user, folder);
  assert.deepEqual(counts, { inSource: 5, imported: 2, alreadyThere: 0, leftOut: 3 });
  assert.deepEqual(
    report.map(({ place, why }) => `${place.slice(folder.length + 1)}: ${why.slice(0, 35)}`),
    [
      'a.ics, line 4 (Old): the mailbox has another version of ',
      'b.csv, line 2: the column "Spouse" is not imported',
      'c.csv: it is neither a vCard file nor a ta',
      'contacts, line 6 (Cut): it does not end with END:VCARD',
    ],
  );
});
