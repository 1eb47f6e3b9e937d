/** The help desk's questions and changes: each answer is complete, and each confirmation is true. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS } from '../../src/base/units.ts';
import { directoryLimits } from '../../src/copy-api/limits.ts';
import { FLAG_DELETED } from '../../src/mail/flags.ts';
import { UidSet } from '../../src/mail/uid-set.ts';
import { newMessage } from '../../src/store/testing/store-world.ts';
import { startWorld } from '../life-cycle/start-world.ts';
import { HELP_DESK, SECOND, SPAMMER, STRANGER } from '../life-cycle/world/names.ts';

const [ANNA, BO, HELD, TEAM, ALL] = ['anna@a.test', 'bo@a.test', 'held@b.test', 'team@a.test', 'all@a.test'];

async function start(t: TestContext) {
  const parts = await startWorld(t, [[ANNA, HELD], [BO]]);
  const { world } = parts;
  const send = (sender: string, to: string, subject: string) => {
    const bytes = Buffer.from(`From: Somebody <${sender}>\r\nSubject: ${subject}\r\n\r\nHello\r\n`);
    return world.finish(world.frontEnd.connect('smtp').transmit(sender, [to], { bytes }));
  };
  const said = () => world.cluster.progress.splice(0).join('\n');
  return { ...parts, send, said };
}

test('deleted items: filters: they select by folder, sender, subject and date, behind more than one page', async (t) => {
  const { world, run, send, said, subjectsOf } = await start(t);
  const { store } = world.groups[0] ?? assert.fail();
  const id = store.mailboxByAddress(ANNA)?.id ?? 0;
  const idOf = (name: string) => store.folderByName(id, name)?.id ?? 0;
  const discard = async (name: string) => {
    const uids = () => UidSet.of(store.uids(idOf(name)));
    await world.finish(store.changeFlags(idOf(name), uids(), { operation: 'add', flags: FLAG_DELETED, keywords: [] }));
    await world.finish(store.move(idOf(name), uids(), idOf('Trash')));
    await world.finish(store.expunge(idOf('Trash')));
  };
  await send(STRANGER, ANNA, 'mail-1');
  await send('jo@shop.test', ANNA, 'mail-2');
  await discard('INBOX');
  const filler = Array.from({ length: directoryLimits.deletedItemsPerPage + 1 }, () => newMessage('old'));
  await world.finish(store.append(idOf('Archive'), filler));
  await discard('Archive');
  const count = async (filter: object) =>
    (await run('Get-RecoverableItems', { Identity: ANNA, ResultSize: 5_000, ...filter })).length;
  const day = (offset: number) => new Date(world.clock.wallMs() + offset * DAY_MS).toISOString();
  for (const [filter, expected] of [
    [{ Folder: 'inbox' }, 2],
    [{ Folder: 'Archive' }, filler.length],
    [{ Folder: 'Trash' }, 0],
    [{ From: 'shop.test' }, 1],
    [{ From: 'o@shop.test' }, 0],
    [{ Subject: 'MAIL-', DeletedAfter: day(-1), DeletedBefore: day(1) }, 2],
    [{ DeletedAfter: day(1) }, 0],
    [{ ReceivedAfter: day(-1) }, 2],
  ] as const)
    assert.equal(await count(filter), expected, JSON.stringify(filter));
  assert.deepEqual(await run('Restore-RecoverableItems', { Identity: ANNA, Subject: 'none' }), [{ Restored: 0 }]);
  assert.match(said(), /^Warning: no deleted item matches/m);
  await run('Restore-RecoverableItems', { Identity: ANNA, From: 'jo@shop.test' });
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(ANNA, 'Trash'), await count({})], [['mail-2'], [], filler.length + 1]);
});

test('spam quarantine: mail for a group: it is found under a nested member, and under nobody else', async (t) => {
  const { run, send } = await start(t);
  await run('Set-ContentFilterConfig', { QuarantineMailbox: HELD });
  await run('New-DistributionGroup', { Identity: TEAM, Members: [ANNA], StorageGroup: SECOND });
  await run('New-DistributionGroup', { Identity: ALL, Members: [TEAM] });
  await send(SPAMMER, ALL, 'mail-1');
  const heldFor = async (RecipientAddress: string) =>
    (await run('Get-QuarantineMessage', { RecipientAddress })).map((row) => row['RecipientAddress']);
  assert.deepEqual([await heldFor(ANNA), await heldFor(BO)], [[[ALL]], []]);
});

test("journal: the help desk: she cannot make the organisation's journal lose mail", async (t) => {
  const { world, run, said } = await start(t);
  await run('New-TransportRule', { Name: 'journal', BlindCopyTo: [HELD] });
  const set = (Identity: string, change: object) => world.execute(HELP_DESK, 'Set-Mailbox', { Identity, ...change });
  for (const change of [
    { AgeLimitForAllMail: '1' },
    { RetainDeletedItemsFor: '0' },
    { MessageLimit: '1' },
    { ForwardingAddress: BO },
  ]) {
    await assert.rejects(set(HELD, change), { code: 'PermissionDenied', message: /rule journal/ });
    await set(ANNA, change);
  }
  await set(HELD, { DisplayName: 'Journal' });
  await run('Set-Mailbox', { Identity: HELD, AgeLimitForAllMail: '3650' });
  assert.match(said(), /^Warning: rule journal copies mail to/m);
});

test('automatic replies: a locked mailbox: they cannot be turned on, and earlier ones show as withheld', async (t) => {
  const { run } = await start(t);
  const set = (change: object) => run('Set-MailboxAutoReplyConfiguration', { Identity: ANNA, ...change });
  const shown = async () => (await run('Get-MailboxAutoReplyConfiguration', { Identity: ANNA }))[0];
  await set({ AutoReplyState: 'Scheduled', StartTime: '2020-01-01', EndTime: '2090-01-01', InternalMessage: 'Away' });
  await set({ EndTime: 'none' });
  assert.partialDeepStrictEqual(await shown(), { AutoReplyState: 'Scheduled', EndTime: null, Withheld: null });
  await assert.rejects(set({ AutoReplyState: 'Scheduled', StartTime: 'none' }), /Scheduled needs/);
  await run('Set-Mailbox', { Identity: ANNA, Type: 'Shared', AccountDisabled: true });
  assert.match(String((await shown())?.['Withheld']), /locked/);
  await assert.rejects(set({ AutoReplyState: 'Enabled' }), /locked.*Unlock it/);
  await set({ AutoReplyState: 'Disabled' });
});

test('mistakes: the answer names what was asked for, and the next step', async (t) => {
  const { run } = await start(t);
  const restore = (given: object) => run('Restore-Mailbox', { Identity: ANNA, Path: '/backup', ...given });
  await assert.rejects(restore({ RestorePoint: '2999-01-01T00:00Z' }), /in the future/);
  await assert.rejects(restore({ RestorePoint: 'yesterday' }), /RestorePoint.*a time with its zone/);
  await run('Remove-Mailbox', { Identity: ANNA });
  await assert.rejects(restore({}), /Connect-Mailbox.*-SourceMailbox/);
  await assert.rejects(run('New-DistributionGroup', { Identity: TEAM, Members: ['boo@a.test'] }), /Cannot find boo@/);
});
