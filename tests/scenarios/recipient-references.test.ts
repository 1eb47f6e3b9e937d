/** Members, forwarding targets and queued mail when addresses change hands, on the real commands, stores and hub. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { storageGroupsOf } from '../../src/admin/objects.ts';
import { migrateReferences } from '../../src/admin/recipients/reference-migration.ts';
import { GROUP as FIRST } from '../../src/admin/testing/fake-cluster.ts';
import { sleep } from '../../src/base/clock.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { MAX_UID } from '../../src/mail/limits.ts';
import { addressIn } from '../../src/mail/transit/recipient-reference.ts';
import { referenceMigrator } from '../../src/service/organisation/reference-migrator.ts';
import { recipientsSet } from '../../src/store/recipients/plan-recipients.ts';
import { redeliveryLimits } from '../../src/transport/limits.ts';
import { subjectOf } from '../life-cycle/checks.ts';
import { withoutCryptography } from '../life-cycle/world/front-end.ts';
import { FRIEND, OPERATOR, SECOND, STORAGE_GROUPS, STRANGER } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const [ANNA, BO, CY, DORA, TEAM] = ['anna@a.test', 'bo@a.test', 'cy@a.test', 'dora@a.test', 'team@a.test'] as const;

/** Anna and Bo are in the first storage group, Cy and Dora in the second. */
async function begin(t: TestContext) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World();
  t.after(() => world.close());
  await world.start();
  const run = (command: string, Identity?: string, more = {}, caller = OPERATOR) =>
    world.execute(caller, command, { ...(Identity && { Identity }), ...more });
  const create = async (address: string, StorageGroup: string) =>
    String((await run('New-Mailbox', address, { StorageGroup }))[0]?.['Guid']);
  for (const address of [ANNA, BO]) await create(address, FIRST);
  const [cy, dora] = [await create(CY, SECOND), await create(DORA, SECOND)];
  const storeOf = (address: string) => world.groups.find(({ store }) => store.mailboxByAddress(address))?.store;
  return {
    world,
    run,
    create,
    guids: { cy, dora },
    column: async (command: string, identity: string, name: string) =>
      (await run(command, identity)).map((row) => row[name]),
    send: async (to: string, subject: string) => {
      assert.ok(await world.finish(world.frontEnd.connect('smtp').send(STRANGER, to, subject)), `${subject} is taken`);
      await world.deliverNewMail();
    },
    inbox: (address: string) => {
      const store = storeOf(address);
      const folder = store?.folderByName(store.mailboxByAddress(address)?.id ?? 0, 'INBOX');
      return store
        ?.messages(folder?.id ?? 0, 1, MAX_UID, 99)
        .flatMap(({ bodyId }) => subjectOf(store.body(bodyId)) ?? []);
    },
    bounces: () => world.frontEnd.left.get(STRANGER)?.map(subjectOf) ?? [],
  };
}

test('references: a newcomer joins the group of the leaver whose address he has: they are two members', async (t) => {
  const { run, create, send, inbox, bounces, column, guids } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [ANNA, CY], StorageGroup: FIRST });
  await run('Remove-Mailbox', CY);
  const newcomer = await create(CY, SECOND);
  await send(TEAM, 'mail-1');
  assert.deepEqual(await column('Get-DistributionGroupMember', TEAM, 'PrimarySmtpAddress'), [ANNA]);
  assert.deepEqual(await column('Get-DistributionGroup', TEAM, 'MemberCount'), [1]);
  assert.deepEqual(await run('Get-DistributionGroup', undefined, { Member: CY }), []);
  await assert.rejects(run('Remove-DistributionGroupMember', TEAM, { Member: [CY] }), { code: 'MemberUnknown' });
  await run('Add-DistributionGroupMember', TEAM, { Member: [CY] });
  await run('Connect-Mailbox', guids.cy, { User: 'cy.former@a.test' });
  await send(TEAM, 'mail-2');
  assert.deepEqual((await column('Get-DistributionGroupMember', TEAM, 'Guid')).slice(1), [guids.cy, newcomer]);
  await run('Remove-DistributionGroupMember', TEAM, { Member: [CY] });
  await send(TEAM, 'mail-3');
  assert.deepEqual([inbox(CY), inbox('cy.former@a.test'), bounces()], [['mail-2'], ['mail-2', 'mail-3'], []]);
});

test('references: all members elsewhere are gone: the sender gets a bounce, and a forwarding mailbox keeps its mail', async (t) => {
  const { run, send, inbox, bounces } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [CY, DORA], StorageGroup: FIRST });
  await run('Set-Mailbox', ANNA, { ForwardingAddress: TEAM });
  await run('Remove-Mailbox', CY);
  await send(ANNA, 'mail-1');
  assert.deepEqual([inbox(ANNA), inbox(DORA)], [[], ['mail-1']]);
  await run('Remove-Mailbox', DORA);
  await send(ANNA, 'mail-2');
  await send(TEAM, 'mail-3');
  assert.deepEqual([inbox(ANNA), bounces()], [['mail-2'], ['the bounce of mail-3']]);
});

test('references: two mailboxes forward to one that is renamed and then removed: each keeps its mail', async (t) => {
  const { run, create, send, inbox, bounces, column } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [ANNA, BO], StorageGroup: FIRST });
  for (const address of [ANNA, BO]) await run('Set-Mailbox', address, { ForwardingAddress: CY });
  await run('Set-Mailbox', CY, { PrimarySmtpAddress: 'cy.new@a.test' });
  await run('Set-Mailbox', CY, { RemoveEmailAddress: [CY] });
  await create(CY, FIRST);
  await send(TEAM, 'mail-1');
  assert.deepEqual(await column('Get-Mailbox', ANNA, 'ForwardingAddress'), ['cy.new@a.test']);
  assert.deepEqual(inbox('cy.new@a.test'), ['mail-1']);
  await run('Remove-Mailbox', 'cy.new@a.test');
  await send(TEAM, 'mail-2');
  assert.deepEqual(await column('Get-Mailbox', ANNA, 'ForwardingAddress'), [null]);
  assert.deepEqual([inbox(ANNA), inbox(BO), inbox(CY), bounces()], [['mail-2'], ['mail-2'], [], []]);
});

for (const [script, target] of [
  [`redirect "${BO}";`, BO],
  [`redirect "${CY}";`, CY],
  [`redirect "${CY}"; redirect "${DORA}";`, CY],
  [`redirect "${CY}"; keep;`, CY],
] as const)
  test(`references: the target of \`${script}\` is gone: the mail is in the mailbox once, without a bounce`, async (t) => {
    const { run, send, inbox, bounces } = await begin(t);
    await run('Set-SieveScript', 'main', { Mailbox: ANNA, Script: script, Active: true });
    await run('Remove-Mailbox', target);
    await send(ANNA, 'mail-1');
    assert.deepEqual([inbox(ANNA), bounces()], [['mail-1'], []]);
  });

test('references: a loop through a removed mailbox or another customer: it is refused', async (t) => {
  const { run, create } = await begin(t);
  await create('eva@b.test', SECOND);
  await run('Set-Mailbox', CY, { ForwardingAddress: 'eva@b.test' });
  await run('Set-Mailbox', 'eva@b.test', { ForwardingAddress: ANNA });
  await assert.rejects(run('Set-Mailbox', ANNA, { ForwardingAddress: CY }, 'a.test'), { code: 'MailLoop' });
  await run('Remove-Mailbox', 'eva@b.test');
  await assert.rejects(run('Set-Mailbox', ANNA, { ForwardingAddress: CY }), { code: 'MailLoop' });
});

test('references: mail waits on the hub for a full mailbox whose address passes on: it stays hers', async (t) => {
  const { world, run, create, inbox } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [CY], StorageGroup: FIRST });
  await run('Set-Mailbox', CY, { MessageLimit: '0' });
  world.cluster.hosted(SECOND).stop();
  for (const to of [CY, TEAM])
    assert.ok(await world.finish(world.frontEnd.connect('smtp').send(STRANGER, to, `mail-${to}`)));
  await world.failOver(SECOND);
  await world.deliverWaitingMail();
  assert.deepEqual(inbox(CY), []);
  await run('Set-Mailbox', CY, { PrimarySmtpAddress: 'cy.new@a.test' });
  await run('Set-Mailbox', CY, { RemoveEmailAddress: [CY] });
  await create(CY, SECOND);
  await run('Set-Mailbox', 'cy.new@a.test', { MessageLimit: 'unlimited' });
  for (let round = 0; round < 3; round++) await world.deliverWaitingMail();
  assert.deepEqual([inbox(CY), inbox('cy.new@a.test')?.sort()], [[], [`mail-${CY}`, `mail-${TEAM}`]]);
});

test('references: mail waits on the hub for a full mailbox: it comes as soon as there is room, not at its next retry', async (t) => {
  const { world, run, inbox } = await begin(t);
  await run('Set-Mailbox', CY, { MessageLimit: '0' });
  world.cluster.hosted(SECOND).stop();
  assert.ok(await world.finish(world.frontEnd.connect('smtp').send(STRANGER, CY, 'mail-1')));
  await world.failOver(SECOND);
  await world.finish(sleep(world.clock, redeliveryLimits.parkedLookMs));
  await run('Set-Mailbox', CY, { PrimarySmtpAddress: 'cy.new@a.test' });
  await run('Set-Mailbox', CY, { RemoveEmailAddress: [CY], MessageLimit: '5' });
  await world.finish(sleep(world.clock, 2 * redeliveryLimits.parkedLookMs));
  assert.deepEqual(inbox('cy.new@a.test'), ['mail-1']);
});

test("references: a member elsewhere refuses the mail: the bounce comes from the group's domain", async (t) => {
  const { world, run, create, send } = await begin(t);
  await create('eva@b.test', SECOND);
  await run('New-DistributionGroup', 'team@b.test', { Members: ['eva@b.test'], StorageGroup: FIRST });
  await run('Remove-Mailbox', 'eva@b.test');
  await send('team@b.test', 'mail-1');
  const bounce = String(world.frontEnd.left.get(STRANGER));
  assert.match(bounce, /^From: .*@b\.test/m);
  assert.doesNotMatch(bounce, /a\.test|eva/);
});

test('references: a target and member elsewhere is renamed, then removed: commands and notices name who it is now', async (t) => {
  const { world, run, create, column } = await begin(t);
  const entries = async (identity: string, type: string) =>
    (await run('Get-MailboxAccess', identity)).filter((row) => row['Type'] === type).map((row) => row['Name']);
  const notices = () => {
    const { store } = world.cluster.hosted(FIRST);
    const folder = store.folderByName(store.mailboxByAddress(ANNA)?.id ?? 0, 'INBOX');
    const messages = store.messages(folder?.id ?? 0, 1, MAX_UID, 99);
    return messages.map(({ bodyId }) => /to <(.*)>/.exec(store.body(bodyId).toString())?.[1]);
  };
  await run('New-DistributionGroup', TEAM, { Members: [CY], StorageGroup: FIRST });
  await run('Set-Mailbox', ANNA, { ForwardingAddress: CY });
  await run('Set-Mailbox', CY, { PrimarySmtpAddress: 'cy.new@a.test' });
  await run('Set-Mailbox', CY, { RemoveEmailAddress: [CY] });
  await create(CY, SECOND);
  assert.deepEqual(await entries(ANNA, 'Forwarding'), ['cy.new@a.test']);
  assert.deepEqual([await entries('cy.new@a.test', 'MemberOf'), await entries(CY, 'MemberOf')], [[TEAM], []]);
  await run('Set-Mailbox', ANNA, { ForwardingAddress: 'cy.new@a.test' });
  assert.deepEqual(notices(), [CY]);
  await run('Remove-Mailbox', 'cy.new@a.test');
  assert.deepEqual(
    [await entries(ANNA, 'Forwarding'), await column('Get-Mailbox', ANNA, 'ForwardingAddress')],
    [[], [null]],
  );
});

test('references: the operator gives a target to another customer: its first customer still sees where the mail goes', async (t) => {
  const { run } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [CY], StorageGroup: FIRST });
  await run('Set-Mailbox', ANNA, { ForwardingAddress: CY });
  await run('Set-Mailbox', CY, { PrimarySmtpAddress: 'cy@b.test', DisplayName: 'Secret' });
  await run('Set-Mailbox', 'cy@b.test', { RemoveEmailAddress: [CY] });
  const members = () => run('Get-DistributionGroupMember', TEAM, {}, 'a.test');
  assert.equal((await run('Get-Mailbox', ANNA, {}, 'a.test'))[0]?.['ForwardingAddress'], 'cy@b.test');
  assert.deepEqual(await members(), [
    { Name: 'cy@b.test', PrimarySmtpAddress: 'cy@b.test', RecipientType: 'MailContact', Guid: null },
  ]);
  await run('Remove-DistributionGroupMember', TEAM, { Member: ['cy@b.test'] }, 'a.test');
  assert.deepEqual(await members(), []);
});

/**
 * The rows of an old release name recipients by address. Cy is renamed, Dora is removed, and nobody has the address of
 * a third member any more.
 */
async function upgraded(t: TestContext) {
  const story = await begin(t);
  const { world, run, create } = story;
  await create('info@a.test', SECOND);
  await run('New-DistributionGroup', TEAM, { Members: [CY, DORA, 'info@a.test', FRIEND], StorageGroup: FIRST });
  await run('Set-Mailbox', ANNA, { ForwardingAddress: 'info@a.test' });
  await run('Set-Mailbox', CY, { PrimarySmtpAddress: 'cy.new@a.test' });
  await run('Remove-Mailbox', DORA);
  await run('Set-Mailbox', 'info@a.test', { PrimarySmtpAddress: 'shop@a.test' });
  await run('Set-Mailbox', 'shop@a.test', { RemoveEmailAddress: ['info@a.test'] });
  const first = world.cluster.hosted(FIRST);
  for (const owner of [TEAM, ANNA]) {
    const { id } = first.store.mailboxByAddress(owner) ?? assert.fail();
    const stored = first.store.recipients.recipients(id) ?? assert.fail();
    // As the migration of the schema leaves them.
    const elsewhere = stored.elsewhere.map((reference) => `? ${addressIn(reference)}`);
    first.appendUnapplied(recipientsSet(id, { ...stored, elsewhere }, stored));
  }
  for (const name of STORAGE_GROUPS) await world.failOver(name);
  return story;
}

test('references: rows of an old release: addresses become GUIDs, and what cannot be resolved is kept and reported', async (t) => {
  const { world, run, create, send, inbox, bounces, column } = await upgraded(t);
  const groups = storageGroupsOf(await world.cluster.register());
  const report = await world.finish(migrateReferences(world.cluster, groups));
  assert.equal(report.isComplete, true);
  assert.deepEqual(
    report.warnings.map((warning) => /(\S+@a.test) .*no recipient had (\S+)/.exec(warning)?.slice(1)),
    [ANNA, TEAM].map((owner) => [owner, 'info@a.test']),
  );
  await run('Set-Mailbox', 'cy.new@a.test', { RemoveEmailAddress: [CY] });
  for (const address of [CY, DORA, 'info@a.test']) await create(address, SECOND);
  assert.deepEqual(await world.finish(migrateReferences(world.cluster, groups)), report);
  await send(TEAM, 'mail-1');
  await send(ANNA, 'mail-2');
  assert.deepEqual([CY, DORA, 'info@a.test', 'cy.new@a.test', ANNA].map(inbox), [[], [], [], ['mail-1'], ['mail-2']]);
  assert.deepEqual([world.frontEnd.left.get(FRIEND)?.map(subjectOf), bounces()], [['mail-1'], []]);
  const members = () => column('Get-DistributionGroupMember', TEAM, 'PrimarySmtpAddress');
  assert.deepEqual(await members(), ['cy.new@a.test', 'info@a.test', FRIEND]);
  await run('Remove-DistributionGroupMember', TEAM, { Member: ['info@a.test'] });
  assert.deepEqual(await members(), ['cy.new@a.test', FRIEND]);
});

test('references: a storage group was not migrated by the command: mail goes by address until its node has done it', async (t) => {
  const { world, run, create, send, inbox } = await upgraded(t);
  await send(TEAM, 'mail-1');
  const { cluster, clock } = world;
  const keeper = referenceMigrator({
    host: cluster.group.active ?? '',
    context: () => cluster,
    clock,
    logger: silentLogger,
  });
  await keeper.seen(await cluster.register());
  await world.deliverWaitingMail();
  await world.finish(keeper.seen(await cluster.register()));
  await run('Set-Mailbox', 'cy.new@a.test', { RemoveEmailAddress: [CY] });
  await create(CY, SECOND);
  await send(TEAM, 'mail-2');
  assert.deepEqual([inbox('cy.new@a.test'), inbox(CY)], [['mail-1', 'mail-2'], []]);
});

test('references: the move of a member never ends: its mail is deferred like any other, so that it can expire', async (t) => {
  const { world, run, send, guids } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [CY], StorageGroup: FIRST });
  const { departing } = world.cluster.hosted(SECOND).store;
  assert.ok(await departing.leave(guids.cy, departing.describe(guids.cy).digest, 'Lost'));
  const { outbox } = world.cluster.hosted(FIRST).store;
  await send(TEAM, 'mail-1');
  assert.equal(outbox.message(outbox.lastId)?.recipients[0]?.attempts, 0);
  await world.deliverWaitingMail();
  assert.match(outbox.message(outbox.lastId)?.recipients[0]?.lastReply ?? '', /^451 /);
});

test("references: a member moves into its group's storage group: it cannot be added twice", async (t) => {
  const { run } = await begin(t);
  await run('New-DistributionGroup', TEAM, { Members: [CY], StorageGroup: FIRST });
  await run('Move-Mailbox', undefined, { Identity: [CY], TargetDatabase: FIRST });
  await assert.rejects(run('Add-DistributionGroupMember', TEAM, { Member: [CY] }), { code: 'MemberExists' });
  await run('Remove-DistributionGroupMember', TEAM, { Member: [CY] });
  assert.deepEqual(await run('Get-DistributionGroupMember', TEAM), []);
});
