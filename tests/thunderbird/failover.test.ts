/**
 * Thunderbird's calendar, address book and shared mail folders, through kills of the active node and then of both. A
 * colleague in another storage group uses python3-caldav, and the user's second device vdirsyncer.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { newDavAccount } from '../support/dav/dav-account.ts';
import { PythonCaldav } from '../support/dav/python-caldav.ts';
import { cardText, eventText, MEETING_DAY, meetingAt, meetingText } from '../support/dav/sample-objects.ts';
import { objectsIn, Vdirsyncer } from '../support/dav/vdirsyncer.ts';
import { Demo, NODES } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor, waitForEqual } from '../support/wait.ts';
import { Thunderbird } from './thunderbird.ts';

const [USER, COLLEAGUE, ROOM] = ['anna@example.test', 'bo@example.test', 'room@example.test'];
const [RECEIVED, SENT] = [meetingAt('received', 10), meetingAt('sent', 14)];

const isUnavailable = (refusal: string): boolean => refusal.startsWith('503');

type Scene = Awaited<ReturnType<typeof prepare>>;

async function prepare(t: TestContext) {
  const demo = await Demo.start({ users: 1 });
  t.after(() => demo.stop());
  await demo.cmdlet('New-StorageGroup', { Identity: 'Second' });
  await demo.cmdlet('New-Mailbox', { Identity: ROOM, Room: true, StorageGroup: 'Second' });
  const account = await newDavAccount(demo, USER, { StorageGroup: 'First Storage Group' });
  const colleague = await PythonCaldav.discover(t, await newDavAccount(demo, COLLEAGUE, { StorageGroup: 'Second' }));
  const phone = await Vdirsyncer.discover(t, account);
  const thunderbird = await Thunderbird.start(t, account);
  const synced = async () => {
    await thunderbird.call('sync');
    return { events: await thunderbird.call('events'), ...(await thunderbird.call('cards')) };
  };
  return { demo, account, colleague, phone, thunderbird, synced };
}

async function discover({ thunderbird, synced }: Scene): Promise<void> {
  assert.deepEqual(await thunderbird.call('discoverCalendars'), [{ name: 'Calendar', isReadOnly: false }]);
  assert.deepEqual(await thunderbird.call('discoverAddressBooks'), [
    { name: 'Contacts', isReadOnly: false },
    { name: 'Global Address List', isReadOnly: true },
  ]);
  const everyone = [USER, COLLEAGUE, ROOM, 'user1@example.test'];
  await waitForEqual('the address list arrives', async () => (await synced()).global.sort(), everyone);
}

async function writeDuringFailover({ demo, thunderbird, colleague, synced }: Scene): Promise<void> {
  await thunderbird.call('addEvent', eventText('deleted', 'Deleted'), []);
  const active = await demo.waitUntilHealthy();
  await colleague.call('invite', meetingText(RECEIVED), [USER]);
  await demo.kill(active);
  await thunderbird.call('addCard', cardText('from-thunderbird', 'From Thunderbird'));
  await thunderbird.call('addEvent', meetingText(SENT), [COLLEAGUE, ROOM]);
  await thunderbird.call('deleteEvent', 'deleted');
  await waitForEqual('the invitation and the answer of the room arrive', async () => (await synced()).events, {
    received: { [USER]: 'NEEDS-ACTION' },
    sent: { [COLLEAGUE]: 'NEEDS-ACTION', [ROOM]: 'ACCEPTED' },
  });
}

async function accept({ thunderbird, colleague, synced }: Scene): Promise<void> {
  await thunderbird.call('accept', RECEIVED.uid);
  await waitFor('the colleague accepts', () => colleague.call('acceptInCalendar', SENT.uid));
  const answers = { received: { [USER]: 'ACCEPTED' }, sent: { [COLLEAGUE]: 'ACCEPTED', [ROOM]: 'ACCEPTED' } };
  await waitForEqual('Thunderbird has all answers', async () => (await synced()).events, answers);
  const accepted = async () => (await colleague.call('events')).map((event) => [event.uid, event.answers[USER]]);
  await waitForEqual('the colleague has the answer', accepted, [
    ['received', 'ACCEPTED'],
    ['sent', undefined],
  ]);
  const [received, sent] = [RECEIVED, SENT].map(({ start, end }) => `${start}/${end}`);
  assert.deepEqual(await thunderbird.call('busyTimes', MEETING_DAY, COLLEAGUE), [received, sent]);
  assert.deepEqual(await thunderbird.call('busyTimes', MEETING_DAY, ROOM), [sent]);
}

async function exchangeCards({ phone, synced }: Scene): Promise<void> {
  const hasCard = (folder: string) => [...objectsIn(folder).values()].some((card) => card.includes('From Thunderbird'));
  const contacts = await waitFor('the phone has the card', async () => {
    await phone.sync();
    return phone.folders('carddav').find(hasCard);
  });
  writeFileSync(join(contacts, 'from-phone.vcf'), cardText('from-phone', 'From the phone'));
  await phone.sync();
  await waitForEqual('the card arrives', async () => (await synced()).own.sort(), [
    'From Thunderbird',
    'From the phone',
  ]);
}

async function fileInSharedFolder({ demo, account, thunderbird }: Scene): Promise<void> {
  const { address, ports } = demo.description;
  const logIn = async (user: string) => {
    const client = await ImapClient.open(address, ports.imap);
    await client.login(user, `"${account.password}"`);
    return client;
  };
  const owner = await logIn(COLLEAGUE);
  for (const command of ['CREATE Team', `SETACL Team ${USER} lrswite`]) await owner.ok(command);
  for (const subject of ['Offer', 'Order'])
    await owner.ok('APPEND Team', Buffer.from(`Subject: ${subject}\r\n\r\nThe ${subject}\r\n`));
  owner.close();
  const team = `Other Users/${COLLEAGUE}/Team`;
  await thunderbird.call('addMailAccount', address, ports.imaps);
  assert.ok((await thunderbird.call('folders')).includes(team));
  // Thunderbird shows a move at once, and sends it later. So the server's counts are read too.
  const both = async () => {
    const user = await logIn(USER);
    const count = async (path: string) => String((await user.ok(`STATUS "${path}" (MESSAGES)`)).untagged[0]?.text);
    const counts = [await count(team), await count('Archive')].map((line) => Number(/(\d+)\)/.exec(line)?.[1]));
    user.close();
    return [counts, await thunderbird.call('subjects', team), await thunderbird.call('subjects', 'Archive')];
  };
  await waitForEqual('the folder is read', both, [[2, 0], ['Offer', 'Order'], []]);
  await thunderbird.call('move', team, 'Offer', 'Archive');
  await waitForEqual('the message is in her own folder', both, [[1, 1], ['Order'], ['Offer']]);
  await demo.kill(await demo.waitUntilHealthy());
  await thunderbird.call('move', 'Archive', 'Offer', team);
  assert.match(await thunderbird.call('read', team, 'Order'), /The Order/);
  await waitForEqual('the message is back, once', both, [[2, 0], ['Offer', 'Order'], []]);
}

/** A failover is too short for a 503. */
async function outlastOutage({ demo, thunderbird, phone, synced }: Scene): Promise<void> {
  await demo.kill(...NODES);
  await waitFor('Thunderbird gets a 503', async () => {
    await Promise.allSettled([thunderbird.call('sync')]);
    return (await thunderbird.call('observed')).refusals.some(isUnavailable) || undefined;
  });
  await Promise.all(NODES.map((node) => demo.startHost(node)));
  await demo.waitUntilHealthy();
  writeFileSync(join(phone.folders('caldav')[0] ?? '', 'later.ics'), eventText('later', 'Later'));
  await phone.sync();
  const uids = async () => Object.keys((await synced()).events).sort();
  await waitForEqual('Thunderbird syncs again', uids, ['later', 'received', 'sent']);
}

const steps = {
  'discovery finds the calendar, the contacts and the global address list': discover,
  'writes during a failover take effect, and an invitation arrives': writeDuringFailover,
  'both sides accept, and see the answers and the busy times': accept,
  'cards sync in both directions': exchangeCards,
  'it syncs again after an outage of both nodes': outlastOutage,
  'it reads and files mail in a shared folder of another storage group, through a failover': fileInSharedFolder,
};

const skip = skipWithout(['thunderbird', 'vdirsyncer']);

test('Thunderbird: nodes are killed: it syncs and schedules without asking for the password', { skip }, async (t) => {
  const scene = await prepare(t);
  for (const [name, step] of Object.entries(steps)) {
    await step(scene);
    t.diagnostic(name);
    const { refusals, ...observed } = await scene.thunderbird.call('observed');
    assert.ok(refusals.every(isUnavailable), `${name}: ${refusals.join(', ')}`);
    assert.deepEqual(observed, { prompts: [], savedPasswords: 1, origins: [scene.account.origin] }, name);
  }
});
