import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { registry } from '../../src/admin/registry.ts';
import { temporaryProblem } from '../../src/base/problem.ts';
import { DAY_MS } from '../../src/base/units.ts';
import { customersOf } from '../../src/cluster/register/configuration/customers.ts';
import { QUARANTINE_FOLDER } from '../../src/mail/mailbox-name.ts';
import { behindTraceHeader } from '../../src/mail/transit/trace-header.ts';
import { DeliveryIds } from '../../src/transport/reception/delivery-id.ts';
import { PASSWORD, startWorld } from '../life-cycle/start-world.ts';
import { FRIEND, OPERATOR, SECOND, SPAMMER, STORAGE_GROUPS, STRANGER } from '../life-cycle/world/names.ts';

const [FIRST = ''] = STORAGE_GROUPS;
const [ANNA, EVA, HELD] = ['anna@a.test', 'eva@b.test', 'held@b.test'] as const;

const messageOf = (sender: string, subject: string) =>
  Buffer.from(`From: ${sender}\r\nSubject: ${subject}\r\n\r\nHello\r\n`);

async function start(t: TestContext) {
  const parts = await startWorld(t, [[ANNA, HELD], [EVA]]);
  const { world, run } = parts;
  await run('Set-ContentFilterConfig', { QuarantineMailbox: HELD });
  const send = async (to: string | readonly string[], subject: string, sender = SPAMMER) =>
    assert.match(
      JSON.stringify(
        await world.finish(
          world.frontEnd.connect('smtp').transmit(sender, [to].flat(), { bytes: messageOf(sender, subject) }),
        ),
      ),
      /"code":250/,
    );
  const list = async (column: string, caller = OPERATOR, filter = {}) =>
    (await world.execute(caller, 'Get-QuarantineMessage', filter)).map((row) => row[column]);
  const releaseAll = async () => {
    for (const Identity of await list('Identity')) await run('Release-QuarantineMessage', { Identity });
    await world.deliverWaitingMail();
  };
  return { ...parts, send, list, releaseAll };
}

test('spam quarantine: its mailbox is full, forwards, is renamed and moved: a release has the original bytes', async (t) => {
  const { world, run, send, list, releaseAll, messagesOf } = await start(t);
  await run('Set-Mailbox', { Identity: HELD, MessageLimit: '1', ForwardingAddress: EVA });
  const subjects = ['mail-1', `mail-2\r\n\r\n${'a long line\r\n'.repeat(90_000)}`];
  for (const subject of subjects) await send('anna+tag@a.test', subject);
  const ids = await list('Identity', OPERATOR, { ResultSize: 2 });
  assert.doesNotMatch(world.cluster.progress.join('\n'), /^Not shown/m);
  assert.equal((await list('Identity', OPERATOR, { ResultSize: 1 })).length, 1);
  assert.match(world.cluster.progress.join('\n'), /^Not shown: .* cut at 1\. .*-ResultSize/m);
  await run('Set-Mailbox', { Identity: HELD, EmailAddresses: ['SMTP:kept@b.test'] });
  await run('Set-Mailbox', { Identity: 'kept@b.test', RemoveEmailAddress: [HELD] });
  await run('Move-Mailbox', { Identity: ['kept@b.test'], TargetDatabase: SECOND });
  await run('New-Mailbox', { Identity: HELD, Password: PASSWORD });
  assert.deepEqual(await list('Identity'), ids);
  await send('anna+tag@a.test', 'mail-3');
  assert.deepEqual([messagesOf(ANNA), messagesOf(EVA), messagesOf(HELD, QUARANTINE_FOLDER)], [[], [], []]);
  await releaseAll();
  const sent = [...subjects, 'mail-3'].map((subject) => messageOf(SPAMMER, subject));
  assert.ok(
    messagesOf(ANNA)
      .map((each) => String(behindTraceHeader(each)))
      .sort()
      .join() === sent.join(),
  );
  assert.match(String(messagesOf(ANNA)[0]), /^Return-Path: <spammer@.*\r\nDelivered-To: anna\+tag@a.test\r\nReceived/);
});

test('spam quarantine: a failover keeps only the first record of a release: the repeat sends nothing twice', async (t) => {
  const { world, run, list, logIn, releaseAll, subjectsOf } = await start(t);
  await run('New-TransportRule', { Name: 'hold', SubjectContainsWords: ['mail-1'], Quarantine: true });
  await world.finish((await logIn(EVA)).transmit(EVA, [FRIEND, ANNA], { bytes: messageOf(EVA, 'mail-1') }));
  await world.deliverWaitingMail();
  assert.deepEqual(
    [(await list('Direction')).map(String).sort(), await list('Identity', 'b.test'), world.frontEnd.left.size],
    [['Inbound', 'Outbound'], [], 0],
  );
  world.frontEnd.cutOffHub(true);
  for (const Identity of await list('Identity')) {
    await run('Release-QuarantineMessage', { Identity });
    world.cluster.hosted(FIRST).loseLastRecords(2);
    await world.failOver(FIRST);
  }
  world.frontEnd.cutOffHub(false);
  await world.deliverWaitingMail();
  const state = async () => [
    (await list('Identity')).length,
    subjectsOf(ANNA),
    world.frontEnd.left.get(FRIEND)?.length,
  ];
  assert.deepEqual(await state(), [2, ['mail-1'], 1]);
  await releaseAll();
  assert.deepEqual(await state(), [0, ['mail-1'], 1]);
});

test('spam quarantine: one message for two customers: each sees and settles only its own recipient', async (t) => {
  const { world, send, list, subjectsOf } = await start(t);
  await send([ANNA, EVA], 'mail-1');
  const [Identity] = await list('Identity');
  for (const name of ['Get-QuarantineMessage', 'Preview-QuarantineMessage']) {
    const [row = {}] = await world.execute('a.test', name, { Identity });
    assert.deepEqual(
      Object.keys(row),
      registry.find(name).columns.map((column) => column.name),
    );
    assert.doesNotMatch(JSON.stringify(row), /b\.test/);
  }
  assert.deepEqual(await list('RecipientAddress', 'a.test'), [[ANNA]]);
  assert.deepEqual(await list('Identity', 'a.test', { RecipientAddress: EVA }), []);
  await assert.rejects(world.execute('a.test', 'Release-QuarantineMessage', { Identity, User: [EVA] }), {
    code: 'RecipientNotFound',
  });
  await world.execute('a.test', 'Release-QuarantineMessage', { Identity });
  for (const verb of ['Get', 'Preview', 'Release', 'Delete'])
    await assert.rejects(world.execute('a.test', `${verb}-QuarantineMessage`, { Identity }), {
      code: 'MessageNotFound',
    });
  const { described } = world.cluster;
  world.cluster.described = {
    ...described,
    domainIds: { 'b.test': { id: 'next', addedMs: world.clock.wallMs() + 1 } },
  };
  assert.deepEqual(await list('Identity', 'b.test'), []);
  world.cluster.described = described;
  await world.execute('b.test', 'Delete-QuarantineMessage', { Identity });
  await world.deliverWaitingMail();
  assert.deepEqual([await list('Identity'), subjectsOf(ANNA), subjectsOf(EVA)], [[], ['mail-1'], []]);
});

test("spam quarantine: a customer's domain: it cannot have the mailbox, nor an earlier one", async (t) => {
  const { world, run } = await start(t);
  Object.assign(world.site, { customers: () => customersOf(world.cluster.document()) });
  await run('Set-ContentFilterConfig', { QuarantineMailbox: 'none' });
  const bind = (domain: string) =>
    run('Add-ExchangeAdministrator', {
      Identity: 'carla',
      Role: 'RecipientAdmin',
      Domains: [domain],
      Password: PASSWORD.repeat(2),
    });
  await assert.rejects(bind('b.test'), { code: 'QuarantineInUse' });
  const offline = t.mock.method(world.cluster, 'askActiveCopy', () =>
    Promise.reject(temporaryProblem('NotActive', 'Offline.')),
  );
  await assert.rejects(bind('b.test'), /Cannot give domains to a customer/);
  offline.mock.restore();
  await bind('a.test');
  await assert.rejects(run('Set-ContentFilterConfig', { QuarantineMailbox: ANNA }), { code: 'ParameterInvalid' });
  const refused = { code: 'QuarantineInUse' };
  await assert.rejects(run('Set-Mailbox', { Identity: HELD, PrimarySmtpAddress: 'held@a.test' }), refused);
  await run('Remove-Mailbox', { Identity: HELD });
  await assert.rejects(run('Connect-Mailbox', { Identity: HELD, User: 'held@a.test' }), refused);
});

test('spam quarantine: its storage group is down: the hub queues the message', async (t) => {
  const { world, send, list } = await start(t);
  await send(EVA, 'mail-1');
  world.cluster.hosted(FIRST).stop();
  await send(EVA, 'mail-2');
  await world.failOver(FIRST);
  await world.deliverWaitingMail();
  assert.deepEqual(await list('Subject'), ['mail-2', 'mail-1']);
});

test('spam quarantine: its mailbox is given up: it stays until it is empty, and later mail goes to Junk', async (t) => {
  const { world, run, send, releaseAll, subjectsOf } = await start(t);
  await assert.rejects(run('Remove-Mailbox', { Identity: HELD }), { code: 'QuarantineInUse' });
  await send(EVA, 'mail-1');
  world.frontEnd.cutOffHub(true);
  await send(EVA, 'mail-2');
  await run('Set-ContentFilterConfig', { QuarantineMailbox: 'none' });
  for (const how of [{}, { Permanent: true }])
    await assert.rejects(run('Remove-Mailbox', { Identity: HELD, ...how }), { code: 'QuarantineInUse' });
  await releaseAll();
  await run('Remove-Mailbox', { Identity: HELD });
  world.frontEnd.cutOffHub(false);
  await world.deliverWaitingMail();
  await send(EVA, 'mail-3');
  assert.deepEqual([subjectsOf(EVA), subjectsOf(EVA, 'Junk')], [['mail-1'], ['mail-2', 'mail-3']]);
});

test('spam quarantine: more than a page: all is listed, and only held mail expires, by counted time', async (t) => {
  const { world, run, send, list, subjectsOf } = await start(t);
  await run('Set-ContentFilterConfig', { QuarantineRetentionPeriod: 5 });
  await send(HELD, 'mail-own', STRANGER);
  for (let index = 0; index < 102; index++) await send(EVA, `mail-${index}`);
  const { deletedItems } = world.cluster.hosted(FIRST).store;
  const countAfter = async (days: number) => {
    await world.finish(deletedItems.timePassed(days * DAY_MS));
    await world.finish(deletedItems.purgeExpired());
    return new Set(await list('Identity')).size;
  };
  world.clock.skip(400 * DAY_MS);
  assert.deepEqual([await countAfter(1), await countAfter(3), await countAfter(6)], [102, 102, 0]);
  assert.deepEqual(subjectsOf(HELD), ['mail-own']);
});

for (const mode of ['sync', 'async'] as const)
  test(`spam quarantine: ${mode} mode, a retry gets another verdict: a release adds no second copy`, async (t) => {
    const { world, run, send, list, releaseAll, subjectsOf } = await start(t);
    world.frontEnd.mode = mode;
    t.mock.method(DeliveryIds.prototype, 'idOf', () => ({ deliveryId: Buffer.alloc(16, 1), isRetry: true }));
    await send(EVA, 'mail-1', STRANGER);
    await run('New-TransportRule', { Name: 'hold', SubjectContainsWords: ['mail-1'], Quarantine: true });
    await send([ANNA, EVA], 'mail-1', STRANGER);
    assert.deepEqual(await list('RecipientAddress'), [[ANNA, EVA]]);
    await releaseAll();
    assert.deepEqual([subjectsOf(ANNA), subjectsOf(EVA)], [['mail-1'], ['mail-1']]);
  });

test('spam quarantine: there is none, and a rule holds mixed mail: the bounce names each external recipient', async (t) => {
  const { world, run, logIn, messagesOf } = await startWorld(t, [[ANNA], [EVA]]);
  await run('New-TransportRule', { Name: 'hold', SubjectContainsWords: ['mail-1'], Quarantine: true });
  await world.finish((await logIn(EVA)).transmit(EVA, [ANNA, FRIEND, STRANGER], { bytes: messageOf(EVA, 'mail-1') }));
  for (let round = 0; round < 3; round++) await world.deliverWaitingMail();
  assert.deepEqual(
    messagesOf(EVA)
      .join()
      .match(/(?<=Final-Recipient: rfc822; ?)\S+/g),
    [FRIEND, STRANGER],
  );
  assert.deepEqual([messagesOf(ANNA, 'Junk').length, world.frontEnd.left.size], [1, 0]);
});
