import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventsWithin } from '../../src/admin/hosting/confined-tracking.ts';
import { execute, registry } from '../../src/admin/registry.ts';
import { QUARANTINE_FOLDER } from '../../src/mail/mailbox-name.ts';
import { Acceptance } from '../../src/transport/reception/acceptance.ts';
import { Route } from '../../src/transport/route.ts';
import { ANNA, BO, EVA, FIRST, HELLO, LOG, REJECT, startRules, TEAM } from '../life-cycle/start-rules.ts';
import { FRIEND, SECOND, STORAGE_GROUPS, STRANGER } from '../life-cycle/world/names.ts';
import { replace } from '../life-cycle/world/replace.ts';

const attached = (fields: string): string =>
  `Content-Type: multipart/mixed; boundary=b\n\n--b\n\nText\n--b\n${fields}\n\nAAAA\n--b--\n`;

test('transport rules: each condition and its exception: the hub and Test-TransportRule agree', async (t) => {
  const { run, rule, send } = await startRules(t);
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [TEAM], StorageGroup: SECOND });
  await run('Set-Mailbox', { Identity: BO, AddEmailAddress: ['robert@a.test'], ForwardingAddress: LOG });
  type Sample = { from?: string; to?: string; text?: string };
  const subject = (text: string): Sample => ({ text: `Subject: ${text}\n\nText\n` });
  const nested = { text: `${'Content-Type: message/rfc822\n\n'.repeat(120)}Content-Type: a/b; name=a.exe\n\nA\n` };
  const cases: [condition: object, matching: Sample, other?: Sample][] = [
    [{ FromScope: 'InOrganization' }, { from: BO }],
    [{ From: ['robert@a.test'] }, { from: BO }, { from: ANNA }],
    [{ FromMemberOf: ['all'] }, { from: BO }, { from: LOG }],
    [{ SenderDomainIs: ['@Outside.test'] }, { from: 'a@mx.outside.test' }, { from: 'a@notoutside.test' }],
    [{ SentToScope: 'NotInOrganization' }, { from: BO, to: FRIEND }, { from: BO }],
    [{ SentTo: [BO] }, { to: 'Robert+tag@a.test' }],
    [{ SentToMemberOf: ['all@a.test'] }, { to: TEAM }, { to: LOG }],
    [{ RecipientDomainIs: ['b.test'] }, { to: EVA }],
    [{ SubjectContainsWords: ['öl'] }, subject('=?iso-8859-1?Q?Mehr_=D6L!?='), subject('Köln')],
    [{ SubjectContainsWords: ['機密'] }, subject('社外機密です')],
    [{ SubjectMatchesPatterns: ['^no [0-9]{2', '3}$'] }, subject('No 123'), subject('No 1234')],
    [
      { HeaderContainsMessageHeader: 'X-A', HeaderContainsWords: ['b c'] },
      subject('a\nx-a: a\nX-a: b\n c'),
      subject('b c'),
    ],
    [{ HeaderMatchesMessageHeader: 'X-A', HeaderMatchesPatterns: ['.'] }, subject('a\nX-A: 1')],
    [
      { AttachmentExtensionMatchesWords: ['*.exe'] },
      { text: attached("Content-Disposition: inline; filename*=utf-8''a.pdf%2EEXE.") },
      { text: attached('Content-Type: a/b; name=a.exe.txt') },
    ],
    [{ AttachmentContentTypeIs: ['video/*', 'text/plain'] }, { text: attached('Content-Type: Video/MP4') }],
    [{ MessageSizeOver: '1KB' }, { text: HELLO + 'Text\n'.repeat(200) }],
  ];
  const results = async ({ from = STRANGER, to = ANNA, text = HELLO }: Sample) => {
    const [row] = await run('Test-TransportRule', { Sender: from, Recipients: [to], MessageFileData: text });
    return `${await send(from, [to], text, from.endsWith('@a.test'))} ${String(row?.['Result'])}`;
  };
  for (const [condition, matching, other = {}] of cases) {
    const exception = Object.fromEntries(Object.entries(condition).map(([name, value]) => [`ExceptIf${name}`, value]));
    for (const [given, stopped, passed] of [
      [condition, matching, other],
      [exception, other, matching],
    ] as const) {
      await rule('R', { ...given, ...REJECT });
      assert.deepEqual(
        [await results(stopped), await results(passed)],
        ['550 Rejected', '250 Delivered'],
        JSON.stringify(given),
      );
      await run('Remove-TransportRule', { Identity: 'r' });
    }
  }
  await rule('R', { AttachmentExtensionMatchesWords: ['exe'], ...REJECT });
  assert.equal(await results(nested), '550 Rejected');
});

test("transport rules: two customers under one reply: neither's rules touch or show the other's copy", async (t) => {
  const { world, rule, send, mailOf, subjects } = await startRules(t);
  await rule('No', { SentTo: [BO], ...REJECT }, 'a.test');
  await rule('Tag', { PrependSubject: '[A]', BlindCopyTo: [LOG], StopRuleProcessing: true }, 'a.test');
  await rule('Skipped', { PrependSubject: '[never]' }, 'a.test');
  await rule('Tag', { FromScope: 'NotInOrganization', PrependSubject: '[B]' }, 'b.test');
  assert.equal(await send(STRANGER, [ANNA, BO, EVA]), 250);
  assert.deepEqual(await subjects(ANNA, BO, EVA, LOG), ['[A] Hello', '', '[B] Hello', 'Hello']);
  assert.match(mailOf(STRANGER).join(), /rfc822; bo@a.test\r\nAction: failed\r\n.*\r\n.*550 5.7.1 Not here/);
  assert.match(mailOf(LOG).join(), /^X-Envelope-To: <anna@a.test>\r$/m);
  await send(ANNA, [EVA], 'Subject: Forged\n\n', false);
  await send(ANNA, [EVA], 'Subject: Own\n\n');
  assert.deepEqual(await subjects(EVA, LOG), ['[B] Hello | [B] Forged | [B] [A] Own', 'Hello | Own']);
  const seen = eventsWithin(['b.test'], world.frontEnd.tracked).filter(({ kind }) => kind === 'RULE');
  assert.deepEqual([...new Set(seen.map(({ detail }) => detail))], ['transport rule "b.test\\Tag": subject tag']);
  assert.deepEqual(
    (await world.execute('b.test', 'Get-TransportRule')).map((row) => row['Identity']),
    ['b.test\\Tag'],
  );
  await assert.rejects(world.execute('b.test', 'Disable-TransportRule', { Identity: 'a.test\\No' }), {
    code: 'RuleNotFound',
  });
  await assert.rejects(rule('X', { Domain: 'a.test', PrependSubject: 'x' }, 'b.test'), /not an accepted domain/);
  await assert.rejects(rule('X', { FromMemberOf: [TEAM], ...REJECT }, 'b.test'), { code: 'GroupNotFound' });
});

test('transport rules: several versions, queued in a failover: each mailbox gets one, beside its copy', async (t) => {
  const { world, rule, send, subjects } = await startRules(t);
  await rule('Anna', { SentTo: [ANNA], PrependSubject: '[1]' });
  await rule('Eva', { SentTo: [EVA], PrependSubject: '[2]', BlindCopyTo: [BO, LOG] });
  assert.equal(await world.finish(world.frontEnd.connect('smtp').from(STRANGER)), true);
  for (const group of world.groups) group.stop();
  assert.equal(await send(STRANGER, [ANNA, TEAM, EVA]), 250);
  for (const name of STORAGE_GROUPS) await world.failOver(name);
  assert.deepEqual(await subjects(ANNA, BO, EVA, LOG), ['[1] Hello', 'Hello | Hello', '[2] Hello', 'Hello']);
});

test('transport rules: the response to any one delivery is lost: the retry duplicates nothing', async (t) => {
  const { run, rule, send, mailOf, subjects } = await startRules(t);
  const [other, archive] = ['other@near.test', 'archive@near.test'];
  await rule('No', { SentTo: [EVA], ...REJECT });
  await rule('Footer', { SentTo: [FRIEND], ApplyHtmlDisclaimerText: 'Example Ltd', BlindCopyTo: [LOG, archive] });
  let untilLost = 0;
  t.after(
    replace(
      Route.prototype,
      'take',
      (take) =>
        async function (this: Route, delivery) {
          const result = await take.call(this, delivery);
          return --untilLost === 0 ? { kind: 'unknown' } : result;
        },
    ),
  );
  const all = [BO, FRIEND, other, ANNA, LOG, archive];
  for (let round = 1; round <= all.length; round++) {
    untilLost = round;
    for (const expected of ['no-answer', 250]) assert.equal(await send(ANNA, [BO, EVA, FRIEND, other]), expected);
    assert.deepEqual(await subjects(EVA), ['']);
    for (const address of all) assert.equal(mailOf(address).length, round, address);
  }
  assert.deepEqual(
    all.filter((address) => mailOf(address).join().includes('Example Ltd')),
    [FRIEND],
  );
  untilLost = 1;
  assert.equal(await send(ANNA, [FRIEND, other]), 'no-answer');
  await run('Remove-TransportRule', { Identity: 'Footer' });
  assert.equal(await send(ANNA, [FRIEND, other]), 250);
  await subjects();
  for (const address of [FRIEND, other, LOG]) assert.equal(mailOf(address).length, all.length + 1, address);
});

test('transport rules: a spooled message: the text after its attachment gets the disclaimer', async (t) => {
  const { rule, send, mailOf } = await startRules(t);
  await rule('R', { PrependSubject: '[A]', ApplyHtmlDisclaimerText: 'Example Ltd', BlindCopyTo: [LOG] });
  const file = Array.from({ length: 5_000 }, (_, line) => `${String(line).padEnd(900, 'A')}\r\n`).join('');
  const text = `Hello\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Type: a/b\r\n\r\n${file}--b\r\n\r\nText\r\n`;
  assert.equal(await send(STRANGER, [ANNA], `Subject: ${text}--b--\r\n`), 250);
  assert.ok(mailOf(ANNA)[0]?.endsWith(`Subject: [A] ${text}\r\nExample Ltd\r\n\r\n--b--\r\n`));
  assert.ok(mailOf(LOG)[0]?.endsWith(`Subject: ${text}--b--\r\n`));
});

test('transport rules: the journal is renamed, moved, full, removed and restored: copies follow it', async (t) => {
  const { world, run, rule, send, subjects } = await startRules(t);
  const Identity = 'journal@a.test';
  const mail = async (subject: string) => assert.equal(await send(STRANGER, [ANNA], `Subject: ${subject}\n\n`), 250);
  const shown = async () => (await run('Get-TransportRule'))[0]?.['BlindCopyTo'];
  await rule('Journal', { BlindCopyTo: [LOG] });
  await run('Set-Mailbox', { Identity: LOG, PrimarySmtpAddress: Identity });
  await run('Set-Mailbox', { Identity, RemoveEmailAddress: [LOG] });
  await run('New-Mailbox', { Identity: LOG, StorageGroup: SECOND });
  await mail('renamed');
  await run('Move-Mailbox', { Identity: [Identity], TargetDatabase: FIRST, Force: true });
  await mail('moved');
  await run('Set-Mailbox', { Identity, MessageLimit: '2' });
  await mail('full');
  assert.deepEqual([await subjects(Identity), await shown()], [['renamed | moved'], [Identity]]);
  await run('Set-Mailbox', { Identity, MessageLimit: '100' });
  await world.failOver(FIRST);
  await world.deliverWaitingMail();
  await assert.rejects(run('Remove-Mailbox', { Identity }), /rule Journal copies mail to it/);
  await run('Disable-TransportRule', { Identity: 'Journal' });
  await run('Remove-Mailbox', { Identity });
  await run('Enable-TransportRule', { Identity: 'Journal' });
  await mail('removed');
  assert.deepEqual(await shown(), [`${LOG} (removed)`]);
  assert.ok(world.frontEnd.tracked.some(({ detail }) => detail?.endsWith('journal mailbox no longer exists')));
  await run('Set-TransportRule', { Identity: 'Journal', BlindCopyTo: await shown() });
  await run('Connect-Mailbox', { Identity });
  await mail('restored');
  assert.deepEqual(await subjects(Identity, LOG, STRANGER), ['renamed | moved | full | restored', '', '']);
});

test('transport rules: the journal forwards to a server that sends it back: it is not copied again', async (t) => {
  const { run, rule, send, mailOf, subjects } = await startRules(t);
  await run('Set-Mailbox', { Identity: LOG, ForwardingAddress: FRIEND });
  await rule('Journal', { BlindCopyTo: [LOG] });
  await send(STRANGER, [ANNA], `Message-ID: <1@x>\n${HELLO}`);
  assert.deepEqual(await subjects(FRIEND), ['Hello']);
  const [copy = ''] = mailOf(FRIEND);
  await send(STRANGER, [BO], copy);
  await send(STRANGER, [BO], copy.replace('<1@x>', '<2@x>').replace('Hello', 'Other'));
  assert.deepEqual(await subjects(BO, FRIEND), ['Hello | Other', 'Hello | Other']);
});

test("transport rules: a group's storage group is down: only mail that depends on unknown members waits", async (t) => {
  const { world, run, rule, send } = await startRules(t);
  await rule('R', { SentToMemberOf: [TEAM], SubjectContainsWords: ['hello'], ...REJECT });
  const codes = async () => [await send(STRANGER, [LOG]), await send(STRANGER, [LOG], 'Subject: Other\n\n')];
  world.cluster.hosted(FIRST).stop();
  assert.deepEqual(await codes(), [451, 250]);
  await world.failOver(FIRST);
  await run('Add-DistributionGroupMember', { Identity: TEAM, Member: [LOG] });
  await world.deliverWaitingMail();
  assert.deepEqual(await codes(), [550, 250]);
  await world.deliverWaitingMail();
  world.cluster.hosted(FIRST).stop();
  assert.deepEqual(await codes(), [550, 250]);
});

test('transport rules: quarantine for one recipient: its edited version is held, and the others get theirs', async (t) => {
  const { run, rule, send, mailOf, subjects } = await startRules(t);
  await run('Set-ContentFilterConfig', { QuarantineMailbox: LOG });
  await rule('Hold', { SentToScope: 'NotInOrganization', Quarantine: true, PrependSubject: '[Held]' }, 'a.test');
  assert.deepEqual([await send(ANNA, [BO, FRIEND]), await send(ANNA, [EVA])], [250, 550]);
  assert.deepEqual(await subjects(BO, FRIEND, EVA), ['Hello', '', '']);
  assert.match(mailOf(LOG, QUARANTINE_FOLDER).join(), /^Subject: \[Held\] Hello/m);
  const [held] = await run('Get-QuarantineMessage');
  await run('Release-QuarantineMessage', { Identity: held?.['Identity'] });
  assert.deepEqual(await subjects(BO, FRIEND), ['Hello', '[Held] Hello']);
});

test('transport rules: malware: its journal copy is quarantined too, and can be released', async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  await run('Set-ContentFilterConfig', { QuarantineMailbox: LOG });
  await rule('Journal', { BlindCopyTo: [BO] });
  const accept = Reflect.get(Acceptance.prototype, 'accept');
  const quarantine = { type: 'Malware', reason: 'Eicar' } as const;
  t.mock.method(Acceptance.prototype, 'accept', function (this: Acceptance, message: Parameters<typeof accept>[0]) {
    return accept.call(this, { ...message, recipients: message.recipients.map((each) => ({ ...each, quarantine })) });
  });
  assert.equal(await send(STRANGER, [ANNA]), 250);
  assert.deepEqual(await subjects(ANNA, BO), ['', '']);
  for (const { Identity } of await run('Get-QuarantineMessage')) await run('Release-QuarantineMessage', { Identity });
  assert.deepEqual(await subjects(ANNA, BO), ['Hello', 'Hello']);
});

test('transport rules: too much work for a hub: the rule or the message is refused for good', async (t) => {
  const { rule, send } = await startRules(t);
  const many = async (name: string, count: number, parametersOf: (index: number) => object) => {
    for (let index = 0; index < count; index++) await rule(`${name}${index}`, parametersOf(index));
  };
  const journals = (index: number) => ({ BlindCopyTo: 'abcdefg'.split('').map((each) => `${each}${index}@near.test`) });
  await assert.rejects(many('Copy', 3, journals), /Copy2: .* 20 journal addresses/);
  const patterns = () => ({ SubjectMatchesPatterns: Array(100).fill('a'.repeat(128)), ...REJECT });
  await assert.rejects(many('Long', 8, patterns), /Long7: .* characters in conditions/);
  await many('Footer', 18, (index) => ({ ApplyHtmlDisclaimerText: `Footer ${index}` }));
  await many('Tag', 2, (index) => ({ SentTo: [[ANNA, BO][index]], PrependSubject: '[A]' }));
  assert.equal(await send(STRANGER, [ANNA, BO, EVA], HELLO + `${'x'.repeat(900)}\n`.repeat(5_000)), 554);
});

test('transport rules: commands: order, state and removed values take effect, and bad rules are refused', async (t) => {
  const { world, run, rule } = await startRules(t);
  const subject = async (more = {}) =>
    (await run('Test-TransportRule', { Sender: STRANGER, Recipients: [ANNA], Subject: 'Ä', ...more }))[0]?.['Subject'];
  await rule('One', { PrependSubject: '[1]' });
  await rule('Two', { PrependSubject: '[2]', SentTo: [BO], MessageSizeOver: '1MB', Enabled: false });
  await run('Set-TransportRule', { Identity: 'Two', Priority: 0, SentTo: ['none'], MessageSizeOver: 'none' });
  assert.deepEqual([await subject(), await subject({ Identity: 'Two' })], ['[1] Ä', '[2] Ä']);
  await run('Enable-TransportRule', { Identity: 'Two' });
  assert.equal(await subject(), '[2] [1] Ä');
  await run('Disable-TransportRule', { Identity: 'One' });
  assert.equal(await subject(), '[2] Ä');
  for (const [name, given] of [
    ['Get-TransportRule', {}],
    ['Test-TransportRule', { Sender: BO, Recipients: [BO] }],
  ] as const) {
    const columns = registry.find(name).columns.map((column) => column.name);
    assert.deepEqual(Object.keys((await run(name, given))[0] ?? {}).sort(), columns.sort());
  }
  for (const [given, message] of [
    [{}, /no action/],
    [REJECT, /stop all mail/],
    [{ ...REJECT, From: [BO], BlindCopyTo: [LOG] }, /other actions/],
    [{ Name: 'ONE', PrependSubject: 'x' }, /another rule/],
    [{ PrependSubject: 'x', Priority: 3 }, /from 0 to 2/],
    [{ PrependSubject: 'x\r\nBcc: a@b.test' }, /line breaks/],
    [{ SetHeaderName: 'X-A' }, /belong together/],
    [{ SetHeaderName: 'from', SetHeaderValue: EVA }, /cannot set this field/],
    [{ ...REJECT, SubjectMatchesPatterns: ['(a'] }, /SubjectMatchesPatterns/],
    [{ BlindCopyTo: ['nobody@a.test'] }, /Cannot find mailbox/],
    [{ ApplyHtmlDisclaimerText: '<img src=x>' }, /no text/],
  ] as const)
    await assert.rejects(rule('Bad', given), message);
  const request = { command: 'Remove-TransportRule', parameters: { Identity: 'One' } };
  await assert.rejects(world.finish(execute(world.cluster, request, 'Recipient Administrator')), {
    code: 'PermissionDenied',
  });
});
