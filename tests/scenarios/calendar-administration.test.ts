/** Calendars and address books where they meet mail protocols, moves, searches, erasure and the commands for shares. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../../src/access/imap/testing/imap-world.ts';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { moveMethods } from '../../src/copy-api/mailboxes/move-methods.ts';
import { cardText } from '../../src/dav/testing/dav-world.ts';
import { accountIdOf } from '../../src/jmap/core/protocol.ts';
import { DEFAULT_ADDRESS_BOOK, DEFAULT_CALENDAR } from '../../src/mail/collection-names.ts';
import { emailIdOf } from '../../src/mailbox/account/object-ids.ts';
import { isTrash } from '../../src/store/messages/trash.ts';
import { ANNA, BEN, CY, EVA, event, LOOK, PROJECTS, startCalendarWorld } from '../life-cycle/calendar-world.ts';
import { PASSWORD } from '../life-cycle/start-world.ts';
import { replayed } from '../life-cycle/world/hosted-group.ts';
import { JmapAccess } from '../life-cycle/world/jmap-access.ts';
import { SECOND, STRANGER } from '../life-cycle/world/names.ts';

const share = (owner: string, User: string, AccessRights = 'Reviewer') =>
  ['Add-MailboxFolderPermission', { Identity: `${owner}:\\Calendar`, User, AccessRights }] as const;
const valuesOf = (rows: readonly Record<string, unknown>[], ...names: string[]): string[] =>
  rows.map((row) => names.map((name) => row[name]).join(' '));

test('hidden: a sharee, a delegate and the owner: reach no event through mail folders, Sieve or JMAP', async (t) => {
  const { world, run, put, at, subjectsOf } = await startCalendarWorld(t);
  await put('a', event('a', 'Doctor', 'CLASS:PRIVATE'));
  await run(...share(ANNA, BEN, 'Editor'));
  await run('Add-MailboxPermission', { Identity: ANNA, User: CY });
  const { store, id } = at(ANNA);
  const { folder } = store.collections.find(id, DEFAULT_CALENDAR) ?? assert.fail();
  const names = [folder.name, `Other Users/${ANNA}${folder.name}`, `Other Users/${ANNA}/${folder.name}`];
  for (const login of [ANNA, BEN, `${CY}/${ANNA}`]) {
    const account = world.accountOf(await world.finish(world.frontEnd.logIn(login, PASSWORD))) ?? assert.fail();
    assert.equal(account.folders().length, 6);
    for (const name of names) assert.equal(account.findFolder(name, 'l'), undefined);
  }
  await assert.rejects(store.renameFolder(id, folder.name, 'Mail'), { code: 'FolderNameInvalid' });
  await assert.rejects(store.renameFolder(id, 'Drafts', '/Calendars/x'), { code: 'FolderNameInvalid' });
  const Text = `require ["fileinto", "mailbox"]; fileinto :create "${folder.name}";`;
  await store.scripts.change(id, () => [{ name: 'rules', text: Text, isActive: true }]);
  await world.finish(world.frontEnd.connect('smtp').send(STRANGER, ANNA, 'mail-1'));
  assert.deepEqual([subjectsOf(ANNA).includes('mail-1'), store.folderById(folder.id)?.messageCount], [true, 1]);
  const jmap = new JmapAccess(world, world.cluster.finders);
  assert.deepEqual(await world.finish(jmap.accountNames(jmap.userAt(BEN))), [BEN]);
  const accountId = accountIdOf(at(ANNA));
  const ids = [emailIdOf(store, store.message(folder.id, 1)?.bodyId ?? 0)];
  assert.equal((await jmap.call(jmap.userAt(BEN), 'Email/get', { accountId, ids })).type, 'accountNotFound');
  for (const user of [ANNA, CY].map((each) => jmap.userAt(each))) {
    assert.deepEqual((await jmap.call(user, 'Email/get', { accountId, ids })).notFound, ids);
    assert.deepEqual((await jmap.call(user, 'Email/query', { accountId, filter: { text: 'Doctor' } })).ids, []);
    assert.equal((await jmap.call(user, 'Mailbox/get', { accountId })).list.length, 6);
  }
  assert.equal(isTrash({ name: '/Calendars/trash', specialUse: null }), false);
});

test('hidden: IMAP commands that name the folder of a calendar: are refused, and change nothing', async () => {
  const world = await makeWorld();
  const { store, mailboxId } = world;
  const { folder } = await store.collections.create(mailboxId, PROJECTS, LOOK);
  const client = new Client(world);
  const message = literal('Subject: a\r\n\r\nText\r\n');
  assert.match(await client.say(`a APPEND INBOX ${message}`), /^a OK/m);
  const state = () => [store.folders(mailboxId), store.collections.of(mailboxId), store.collections.properties(folder)];
  const before = state();
  const listed = await client.say('a LIST "" *', 'a LIST "/" *', 'a LIST "" "/%/%"', `a LIST "" "${folder.name}"`);
  assert.match(listed, /INBOX/);
  assert.doesNotMatch(listed, /Calendars/);
  const commands = [
    ...['SELECT', 'CREATE', 'DELETE', 'COPY 1', 'MOVE 1', 'RENAME Drafts', 'GETACL'].map((each) => `${each} NAME`),
    'STATUS NAME (MESSAGES)',
    'RENAME NAME Mail',
    'RENAME /Calendars Mail',
    `APPEND NAME ${message}`,
    'SETACL NAME anyone lr',
    'GETMETADATA (DEPTH infinity) NAME (/shared/vendor/holdfast)',
    'SETMETADATA NAME (/shared/vendor/holdfast/collection NIL)',
  ];
  for (const command of commands) {
    await client.say('a SELECT INBOX');
    assert.match(await client.say(`b ${command.replace(' NAME', ` "${folder.name}"`)}`), /^b NO [^\n]*\n$/m, command);
  }
  assert.deepEqual(state(), before);
});

test('move: interrupted, there and back: keeps objects and shares without -Force, and no token is wrong', async (t) => {
  const story = await startCalendarWorld(t);
  const { world, run, put, remove, dav, target, read, at } = story;
  await story.createProjects();
  for (const name of ['a', 'b']) await put(name, event(name));
  const stale = (await dav('changes', target())).token;
  await remove('b');
  await run(...share(ANNA, BEN));
  await run(...share(BEN, ANNA));
  assert.deepEqual(at(ANNA).store.departing.ties(), []);
  const before = await dav('changes', target());
  world.cluster.crashesMoveAt = moveMethods.arriveMailbox.name;
  await assert.rejects(run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND }));
  world.cluster.crashesMoveAt = undefined;
  const [{ guid } = assert.fail()] = at(BEN).store.departing.all();
  for (const TargetDatabase of [SECOND, GROUP]) {
    await run('Move-Mailbox', { Identity: [guid], TargetDatabase });
    await assert.rejects(remove('absent'), { code: 'ObjectNotFound' }, 'a stale route is no earlier attempt');
    assert.deepEqual((await dav('changes', target())).changed, before.changed);
    assert.deepEqual(
      [await read(DEFAULT_CALENDAR, ANNA, BEN), await read(DEFAULT_CALENDAR, BEN, ANNA)],
      [{ a: event('a') }, {}],
    );
    assert.deepEqual(await story.propertiesOf(PROJECTS), LOOK);
    assert.deepEqual((await dav('changes', { ...target(), token: before.token })).changed, []);
    await assert.rejects(dav('changes', { ...target(), token: stale }), { code: 'SyncTokenInvalid' });
  }
});

test('move: the source is connected again: a token of the target is refused', async (t) => {
  const { run, put, dav, target, at } = await startCalendarWorld(t);
  await put('a', event('a'));
  const { id } = at(ANNA);
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await put('there', event('there'));
  const { token } = await dav('changes', target());
  await run('Remove-Mailbox', { Identity: ANNA });
  await at(BEN).store.recipients.bringBack(id, null);
  await put('here', event('here'));
  await assert.rejects(dav('changes', { ...target(), token }), { code: 'SyncTokenInvalid' });
});

test('move: a scheduling message that no hub has taken: is sent once from the target', async (t) => {
  const { world, run, put, changeWithMail, subjectsOf } = await startCalendarWorld(t);
  await put('a', event('a'));
  world.frontEnd.cutOffHub(true);
  await changeWithMail('a', false, true);
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  assert.deepEqual(subjectsOf(CY), []);
  world.frontEnd.cutOffHub(false);
  await world.deliverWaitingMail();
  assert.deepEqual(subjectsOf(CY), ['mail-a']);
});

test('search and age limits: events and contacts are found and deleted by content, and never by age', async (t) => {
  const { world, run, put, read, at } = await startCalendarWorld(t);
  await put('a', event('a', 'Merger talks'));
  await put('c', cardText('c', 'Jo', 'NOTE:Leads the merger'), DEFAULT_ADDRESS_BOOK);
  const found = await run('Search-Mailbox', { Text: 'merger' });
  assert.deepEqual(valuesOf(found, 'ResultItemsCount', 'Folders'), ['2 \\Calendar,\\Contacts']);
  await at(ANNA).store.settings.set(at(ANNA).id, { mailAgeLimitMs: DAY_MS });
  for (const _ of [1, 2, 3]) {
    await at(ANNA).store.deletedItems.timePassed(2 * DAY_MS);
    await world.finish(at(ANNA).store.deletedItems.purgeExpired());
  }
  await run('Search-Mailbox', { Identity: ANNA, End: '2099-01-01', DeleteContent: true });
  assert.deepEqual(valuesOf(await run('Get-MailboxStatistics', { Identity: ANNA }), 'ItemCount'), ['2']);
  await run('Search-Mailbox', { Subject: 'merger', DeleteContent: true });
  assert.deepEqual([await read(), Object.keys(await read(DEFAULT_ADDRESS_BOOK))], [{}, ['c']]);
});

test('erasure: objects, and shares held in another storage group: no row has them or the address', async (t) => {
  const { world, run, put, remove, at } = await startCalendarWorld(t);
  for (const name of ['covert-1', 'covert-2']) await put(name, event(name));
  await remove('covert-2');
  await run('New-DistributionGroup', { Identity: 'team@a.test', StorageGroup: GROUP });
  for (const user of [ANNA, 'team@a.test']) await run(...share(CY, user));
  await assert.rejects(run('Remove-Mailbox', { Identity: at('team@a.test').guid, Permanent: true }), {
    code: 'MailboxNotFound',
  });
  await run('Remove-Mailbox', { Identity: ANNA, Permanent: true });
  for (const { log } of world.groups) {
    const { connection } = replayed(log).database;
    const tables = connection.prepare("SELECT name FROM sqlite_schema WHERE type = 'table'").all();
    const rows = tables.flatMap(({ name }) => connection.prepare(`SELECT * FROM ${String(name)}`).all());
    assert.doesNotMatch(JSON.stringify(rows), /covert|anna@/);
    assert.deepEqual(connection.prepare('SELECT id FROM body').all(), []);
  }
  assert.deepEqual(valuesOf(await run('Get-MailboxFolderPermission', { Identity: `${CY}:/calendar` }), 'User'), [
    'team@a.test',
  ]);
});

test('revocation: shares across storage groups: are listed as in effect, on both sides, and ended', async (t) => {
  const { run, read } = await startCalendarWorld(t);
  await run(...share(ANNA, CY, 'AvailabilityOnly'));
  await run('Set-Mailbox', { Identity: CY, PrimarySmtpAddress: 'cyril@a.test' });
  const listed = async (command: string, Identity: string) =>
    valuesOf(await run(command, { Identity }), 'Type', 'Name', 'Details', 'SuspendedBy').filter((row) =>
      row.includes('Folder'),
    );
  const details = '\\Calendar (AvailabilityOnly) ';
  assert.deepEqual(await listed('Get-MailboxAccess', ANNA), [`FolderRight cyril@a.test ${details}`]);
  assert.deepEqual(await listed('Get-MailboxAccess', 'cyril@a.test'), [`CanOpenFolder ${ANNA} ${details}`]);
  assert.equal((await listed('Revoke-MailboxAccess', ANNA)).length, 1);
  await assert.rejects(read(DEFAULT_CALENDAR, ANNA, 'cyril@a.test'), { code: 'CollectionNotFound' });
});

test('share commands: names, customers, the lock and a removed user: each as the manual says', async (t) => {
  const { world, run, dav, target, createProjects, at } = await startCalendarWorld(t);
  await createProjects();
  await dav('createCollection', { ...target({ ...PROJECTS, name: 'twin' }), properties: LOOK });
  const add = (Identity: string, User: string, caller = 'a.test') =>
    world.execute(caller, 'Add-MailboxFolderPermission', { Identity, User, AccessRights: 'AvailabilityOnly' });
  await assert.rejects(add(`${ANNA}:/Calendar/Projekte`, CY), { message: /Calendar\\7f3a-c1, .*Calendar\\twin/ });
  await assert.rejects(add(`${ANNA}:/Inbox`, CY), { code: 'ShareInvalid' });
  await assert.rejects(add(`${ANNA}:/Contacts`, CY), { code: 'ShareInvalid' });
  await assert.rejects(add(`${ANNA}:/Calendar`, EVA), { code: 'MailboxNotFound' });
  await assert.rejects(add(`${ANNA}:/Calendar`, EVA, 'b.test'), { code: 'MailboxNotFound' });
  await assert.rejects(run(...share(ANNA, EVA)), { code: 'ShareInvalid' });
  await add(`${ANNA}:/Calendar/twin`, CY);
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await assert.rejects(add(`${ANNA}:/Calendar`, CY), { code: 'PermissionDenied' });
  const { guid } = at(CY);
  await run('Remove-Mailbox', { Identity: CY });
  const shares = async () => {
    const rows = await world.execute('a.test', 'Get-MailboxFolderPermission', { Identity: ANNA });
    return valuesOf(rows, 'Identity', 'User', 'AccessRights').map((row) => row.slice(ANNA.length + 1).trim());
  };
  const unshared = ['\\Calendar', '\\Contacts', '\\Calendar\\7f3a-c1'];
  assert.deepEqual(await shares(), [...unshared, `\\Calendar\\twin ${guid} AvailabilityOnly`]);
  await world.execute('a.test', 'Remove-MailboxFolderPermission', { Identity: `${ANNA}:/Calendar/twin`, User: guid });
  assert.deepEqual(await shares(), [...unshared, '\\Calendar\\twin']);
});

test("a domain's next owner: gets no share of the earlier users, also when those are restored", async (t) => {
  const { world, run, dav, target, read, at } = await startCalendarWorld(t);
  const [OLGA, PIA, FORMER] = ['olga@b.test', 'pia@b.test', 'olga@a.test'];
  const asCustomer = (command: string, Identity: string) => world.execute('b.test', command, { Identity });
  for (const Identity of [OLGA, PIA]) await run('New-Mailbox', { Identity, StorageGroup: GROUP });
  await dav('put', { ...target(DEFAULT_CALENDAR, OLGA), name: 'a', text: event('a') });
  for (const user of [PIA, EVA]) await run(...share(OLGA, user));
  const [olga, pia] = [at(OLGA).guid, at(PIA).guid];
  for (const Identity of [OLGA, PIA, EVA]) await run('Remove-Mailbox', { Identity });
  await run('Remove-AcceptedDomain', { Identity: 'b.test' });
  await run('Add-AcceptedDomain', { DomainName: 'b.test' });
  for (const user of [OLGA, EVA]) await asCustomer('New-Mailbox', user);
  const shares = await asCustomer('Get-MailboxFolderPermission', OLGA);
  assert.deepEqual([valuesOf(shares, 'User'), await read(DEFAULT_CALENDAR, OLGA)], [['', ''], {}]);

  await run('Connect-Mailbox', { Identity: olga, User: FORMER });
  await run('Connect-Mailbox', { Identity: pia, User: PIA });
  for (const user of [PIA, EVA]) {
    await assert.rejects(read(DEFAULT_CALENDAR, FORMER, user), { code: 'CollectionNotFound' });
    assert.deepEqual((await world.finish(world.dav.shared({ guid: at(user).guid, address: user }))).collections, []);
    assert.doesNotMatch(JSON.stringify(await asCustomer('Get-MailboxAccess', user)), /a\.test/);
  }
  // The removed user is not shown by her address, which is somebody else's now.
  assert.doesNotMatch(JSON.stringify(await run('Get-MailboxAccess', { Identity: FORMER })), /eva@/);
});

test('a list: permissions of calendars: are added and raised once, and never lowered', async (t) => {
  const { run } = await startCalendarWorld(t);
  await run(...share(ANNA, BEN));
  const FromCsv = `Email,CalendarEditors,CalendarReviewers\n${ANNA},${BEN},${BEN};${CY}`;
  assert.deepEqual([(await run('New-Mailbox', { FromCsv })).length, await run('New-Mailbox', { FromCsv })], [1, []]);
  const rows = await run('Get-MailboxFolderPermission', { Identity: `${ANNA}:/Calendar` });
  assert.deepEqual(valuesOf(rows, 'User', 'AccessRights'), [`${BEN} Editor`, `${CY} Reviewer`]);
});
