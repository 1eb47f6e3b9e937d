/** Shared folders and read-only access, as JMAP, CalDAV and logins honour them across storage groups. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { PREVIOUS_LEVEL } from '../../src/base/format-levels.ts';
import { accountIdOf } from '../../src/jmap/core/protocol.ts';
import { DEFAULT_CALENDAR } from '../../src/mail/collection-names.ts';
import { ANNA, BEN, CY, EVA, event, startCalendarWorld } from '../life-cycle/calendar-world.ts';
import { PASSWORD } from '../life-cycle/start-world.ts';
import { JmapAccess } from '../life-cycle/world/jmap-access.ts';
import { SECOND, STRANGER } from '../life-cycle/world/names.ts';

const [DORA, TEAM] = ['dora@a.test', 'team@a.test'];

/** Anna has one message. Cy, her team and Eva, who is another customer's, are in the second storage group. */
async function office(t: TestContext) {
  const started = await startCalendarWorld(t);
  const { world, run, at } = started;
  world.showCustomersToCopies();
  await run('New-Mailbox', { Identity: DORA, StorageGroup: GROUP });
  await run('New-DistributionGroup', { Identity: TEAM, Members: [CY], StorageGroup: SECOND });
  await world.finish(world.frontEnd.connect('smtp').send(STRANGER, ANNA, 'mail-1'));
  const jmap = new JmapAccess(world, world.cluster.finders);
  const [annas, users] = [
    accountIdOf(at(ANNA)),
    new Map([BEN, CY, DORA, EVA].map((each) => [each, jmap.userAt(each)])),
  ];
  const call = (user: string, name: string, args = {}) =>
    jmap.call(users.get(user) ?? assert.fail(user), name, { accountId: annas, ...args });
  /** The names of Anna's folders that the user may read, or the error. */
  const seenBy = async (user: string): Promise<string> => {
    const { list, type } = await call(user, 'Mailbox/get');
    const readable = list?.filter(({ myRights }: { myRights: { mayReadItems: boolean } }) => myRights.mayReadItems);
    return readable?.map(({ name }: { name: string }) => name).join() ?? type;
  };
  const permit = (verb: string, path: string, User: string, AccessRights?: string) =>
    world.execute('a.test', `${verb}-MailboxFolderPermission`, {
      Identity: `${ANNA}:${path}`,
      User,
      ...(AccessRights && { AccessRights }),
    });
  const shown = async (command: string, Identity: string, ...names: string[]) =>
    (await world.execute('a.test', command, { Identity })).map((row) => names.map((name) => row[name]).join(' '));
  const open = (user: string) => world.finish(world.frontEnd.logIn(`${user}/${ANNA}`, PASSWORD));
  return { ...started, jmap, call, seenBy, permit, shown, open };
}

test('folder sharing: a user, a group and Default: hold through moves and a failover, within the customer', async (t) => {
  const { world, run, jmap, seenBy, permit } = await office(t);
  await permit('Add', '\\inbox', CY, 'Reviewer');
  await permit('Add', '/Sent', TEAM, 'Editor');
  await permit('Set', '/Drafts', 'default', 'Reviewer');
  const check = async (): Promise<void> => {
    const seen = [await seenBy(CY), await seenBy(BEN), await seenBy(EVA)];
    assert.deepEqual(seen, ['Drafts,Inbox,Sent', 'Drafts', 'accountNotFound']);
    assert.deepEqual(await world.finish(jmap.accountNames(jmap.userAt(CY))), [CY, ANNA]);
  };
  await check();
  for (const [user, TargetDatabase] of [
    [ANNA, SECOND],
    [CY, GROUP],
  ] as const) {
    await run('Move-Mailbox', { Identity: [user], TargetDatabase });
    await check();
  }
  await world.failOver(SECOND);
  await check();
  await run('Remove-DistributionGroupMember', { Identity: TEAM, Member: [CY] });
  await permit('Set', '/Drafts', 'Default', 'None');
  assert.equal(await seenBy(CY), 'Inbox');
  await permit('Remove', '/Inbox', CY);
  assert.equal(await seenBy(CY), 'accountNotFound');
});

test('folder sharing: a user of another storage group: does by JMAP what her role allows', async (t) => {
  const { call, permit, at, subjectsOf } = await office(t);
  await permit('Add', '/Inbox', CY, 'Reviewer');
  const [[inbox], [id]] = [(await call(CY, 'Mailbox/get')).list, (await call(CY, 'Email/query')).ids];
  const create = { folder: { name: 'Plans', parentId: inbox.id } };
  assert.equal((await call(CY, 'Email/set', { destroy: [id] })).type, 'accountReadOnly');
  await permit('Set', '/Inbox', CY, 'PublishingEditor');
  assert.ok((await call(CY, 'Mailbox/set', { create })).created.folder);
  const { notUpdated } = await call(CY, 'Mailbox/set', { update: { [inbox.id]: { isSubscribed: false } } });
  assert.deepEqual([inbox.isSubscribed, notUpdated[inbox.id].properties], [true, ['isSubscribed']]);
  const accountId = accountIdOf(at(CY));
  const [own] = (await call(CY, 'Mailbox/query', { accountId, filter: { role: 'inbox' } })).ids;
  const move = { fromAccountId: accountIdOf(at(ANNA)), accountId, onSuccessDestroyOriginal: true };
  await call(CY, 'Email/copy', { ...move, create: { copy: { id, mailboxIds: { [own]: true } } } });
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(CY)], [[], ['mail-1']]);
});

test("folder sharing: a storage group is down: only its groups' members are told to retry", async (t) => {
  const { world, run, seenBy, permit } = await office(t);
  await run('Add-DistributionGroupMember', { Identity: TEAM, Member: [DORA] });
  await permit('Add', '/Inbox', 'Default', 'Reviewer');
  await permit('Add', '/Sent', TEAM, 'Reviewer');
  assert.deepEqual([await seenBy(BEN), await seenBy(DORA)], ['Inbox', 'Inbox,Sent']);
  world.cluster.hosted(SECOND).stop();
  assert.equal(await seenBy(BEN), 'Inbox');
  await assert.rejects(seenBy(DORA), { code: 'Busy' });
});

test('folder sharing: the commands: list, refuse and revoke as the manual says', async (t) => {
  const { world, run, at, read, put, seenBy, permit, shown } = await office(t);
  await put('a', event('a'));
  await permit('Add', '/Inbox', TEAM, 'Contributor');
  await permit('Add', '/Inbox', 'Default', 'Reviewer');
  await permit('Add', '/Calendar', 'Default', 'Reviewer');
  assert.deepEqual(await shown('Get-MailboxFolderPermission', ANNA, 'Identity', 'User', 'AccessRights'), [
    `${ANNA}:\\Calendar Default Reviewer`,
    `${ANNA}:\\Contacts  `,
    `${ANNA}:\\Inbox Default Reviewer`,
    `${ANNA}:\\Inbox ${TEAM} Contributor`,
  ]);
  assert.deepEqual(Object.keys(await read(DEFAULT_CALENDAR, ANNA, CY)), ['a']);
  await assert.rejects(read(DEFAULT_CALENDAR, ANNA, EVA), { code: 'CollectionNotFound' });
  assert.ok((await shown('Get-MailboxAccess', CY, 'Details')).includes(`INBOX (li), as a member of ${TEAM}`));
  const grant = { Identity: `${ANNA}:/Inbox`, User: EVA, AccessRights: 'Reviewer' };
  const refusals = [
    [() => permit('Set', '/Inbox', CY, 'Editor'), 'PermissionNotFound'],
    [() => permit('Add', '/Nothing', CY, 'Editor'), 'CollectionNotFound'],
    [() => permit('Add', '/Calendar', CY, 'Contributor'), 'ShareInvalid'],
    [() => permit('Add', '/Inbox', ANNA, 'Editor'), 'ShareInvalid'],
    [() => permit('Add', '/Inbox', EVA, 'Editor'), 'MailboxNotFound'],
    [() => run('Add-MailboxFolderPermission', grant), 'ShareInvalid'],
    [() => world.execute('b.test', 'Add-MailboxFolderPermission', grant), 'MailboxNotFound'],
  ] as const;
  for (const [refused, code] of refusals) await assert.rejects(refused, { code }, String(refused));
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await assert.rejects(permit('Add', '/Sent', CY, 'Reviewer'), { code: 'PermissionDenied' });
  assert.deepEqual(await shown('Revoke-MailboxAccess', ANNA, 'Name'), ['anyone', TEAM, 'anyone']);
  assert.equal(await seenBy(CY), 'accountNotFound');
  assert.deepEqual((await world.finish(world.dav.shared({ guid: at(CY).guid, address: CY }))).collections, []);
  world.cluster.formatLevel = PREVIOUS_LEVEL;
  await assert.rejects(run('Add-MailboxFolderPermission', { ...grant, User: CY }), { code: 'FormatLevelTooLow' });
});

test('read-only access: of a user, a group or Default: reads everything, and changes nothing', async (t) => {
  const { world, run, dav, target, put, read, call, seenBy, shown, open } = await office(t);
  await put('a', event('a'));
  for (const User of [CY, TEAM, 'Default']) {
    await world.execute('a.test', 'Add-MailboxPermission', { Identity: ANNA, User, AccessRights: 'ReadPermission' });
    assert.deepEqual(await shown('Get-MailboxPermission', ANNA, 'User', 'AccessRights'), [`${User} ReadPermission`]);
    assert.ok((await shown('Get-MailboxAccess', ANNA, 'Type', 'Name')).includes(`ReadPermission ${User}`));
    assert.match(await seenBy(CY), /Inbox.*Sent/);
    assert.equal((await call(CY, 'Email/set', { destroy: ['M1'] })).type, 'accountReadOnly');
    assert.deepEqual(Object.keys(await read(DEFAULT_CALENDAR, ANNA, CY)), ['a']);
    const write = dav('put', { ...target(DEFAULT_CALENDAR, ANNA, CY), name: 'b', text: event('b') });
    await assert.rejects(write, { code: 'NotPermitted' });
    const account = world.accountOf(await open(CY)) ?? assert.fail();
    assert.equal(account.rightsIn(account.findFolder('INBOX', 'r') ?? assert.fail()), 'lr');
    assert.deepEqual([(await open(EVA)).outcome, await seenBy(EVA)], ['wrong', 'accountNotFound']);
    await run('Remove-MailboxPermission', { Identity: ANNA, User });
    assert.deepEqual([(await open(CY)).outcome, await seenBy(CY)], ['wrong', 'accountNotFound']);
  }
});

test('read-only access: it replaces full access, or ends: the open sessions end, and a move keeps it', async (t) => {
  const { world, run, open, shown } = await office(t);
  const ended: string[] = [];
  const watch = async (name: string) => world.frontEnd.watch(await open(CY), () => ended.push(name));
  await run('Add-MailboxPermission', { Identity: ANNA, User: CY });
  await watch('full');
  await run('Add-MailboxPermission', { Identity: ANNA, User: CY, AccessRights: 'ReadOnly' });
  await world.deliverWaitingMail();
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await watch('read');
  await world.deliverWaitingMail();
  assert.deepEqual([ended, await shown('Get-MailboxPermission', ANNA, 'AccessRights')], [['full'], ['ReadPermission']]);
  const other = run('Remove-MailboxPermission', { Identity: ANNA, User: CY, AccessRights: 'FullAccess' });
  await assert.rejects(other, { code: 'PermissionNotFound' });
  await run('Remove-MailboxPermission', { Identity: ANNA, User: CY });
  await world.deliverWaitingMail();
  assert.deepEqual(ended, ['full', 'read']);
});
