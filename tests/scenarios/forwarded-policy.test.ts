/** The mail policy holds for the recipients that groups, forwardings, scripts and copies add. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QUARANTINE_FOLDER } from '../../src/mail/mailbox-name.ts';
import { probeSender } from '../../src/mail/transit/probe-sender.ts';
import { ANNA, BO, EVA, FIRST, HELLO, LOG, PASSWORD, REJECT, startRules, TEAM } from '../life-cycle/start-rules.ts';
import { FRIEND, PARTNER, SECOND, STORAGE_GROUPS, STRANGER } from '../life-cycle/world/names.ts';

type Story = Awaited<ReturnType<typeof startRules>>;

const VIA = 'via@a.test';
const about = (subject: string): string => `To: ${VIA}\nSubject: ${subject}\n\nText\n`;
const mailbox = ({ run }: Story, Identity = VIA) => run('New-Mailbox', { Identity, StorageGroup: FIRST });

async function script(story: Story, Script: string): Promise<void> {
  await mailbox(story);
  await story.run('Set-SieveScript', { Identity: 'own', Mailbox: VIA, Script, Active: true });
}

/** Each makes mail to VIA reach `target` with its subject. */
const ways: Readonly<Record<string, (story: Story, target: string) => Promise<unknown>>> = {
  group: ({ run }, target) => run('New-DistributionGroup', { Identity: VIA, Members: [target], StorageGroup: FIRST }),
  'nested group': async ({ run }, target) => {
    await run('New-DistributionGroup', { Identity: 'inner@a.test', Members: [target], StorageGroup: FIRST });
    await run('New-DistributionGroup', { Identity: VIA, Members: ['inner@a.test'], StorageGroup: SECOND });
  },
  forwarding: async (story, target) => {
    await mailbox(story);
    await story.run('Set-Mailbox', { Identity: VIA, ForwardingAddress: target });
  },
  redirect: (story, target) => script(story, `redirect "${target}";`),
  notification: (story, target) =>
    script(
      story,
      `require ["enotify", "variables"]; if header :matches "subject" "*" { notify :message "\${1}" "mailto:${target}"; }`,
    ),
};

for (const [name, prepare] of Object.entries(ways))
  for (const mode of ['sync', 'async'] as const)
    test(`forwarded mail: by a ${name}, ${mode}: each kind of target meets its rules, and the journal has it once`, async (t) => {
      for (const [target, condition, owner] of [
        [FRIEND, { SentToScope: 'NotInOrganization' }, 'a.test'],
        [BO, { SentTo: [BO] }, 'a.test'],
        [EVA, { FromScope: 'NotInOrganization' }, 'b.test'],
      ] as const)
        await t.test(target, async (own) => {
          const story = await startRules(own);
          const { world, rule, send, subjects } = story;
          world.frontEnd.mode = mode;
          await prepare(story, target);
          await rule('Stop', { ...condition, SubjectContainsWords: ['secret'], ...REJECT }, owner);
          await rule('Tag', { ...condition, PrependSubject: '[T]' }, owner);
          await rule('Journal', { ...condition, SubjectContainsWords: ['open'], BlindCopyTo: [LOG] }, 'a.test');
          for (const subject of ['secret', 'open']) assert.equal(await send(ANNA, [VIA], about(subject)), 250);
          assert.deepEqual(await subjects(target, LOG), ['[T] open', target === EVA ? '' : 'open']);
        });
    });

test('forwarded mail: a rule stops it, and the mailbox kept no copy: the mailbox gets it after all', async (t) => {
  for (const name of ['forwarding', 'redirect'])
    await t.test(name, async (own) => {
      const story = await startRules(own);
      await ways[name]?.(story, FRIEND);
      await story.rule('Stop', { SentToScope: 'NotInOrganization', ...REJECT });
      await story.send(ANNA, [VIA]);
      assert.match((await story.subjects(FRIEND, VIA)).join(), /^,.*Hello$/);
      assert.match(story.mailOf(ANNA).join(), /Subject: Your message was not delivered/);
    });
});

test('forwarded mail: two mailboxes without a copy send it to one target in different steps: both get it after all', async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  await run('New-DistributionGroup', { Identity: VIA, Members: [BO], StorageGroup: SECOND });
  for (const Identity of [ANNA, BO])
    await run('Set-Mailbox', { Identity, ForwardingAddress: FRIEND, DeliverToMailboxAndForward: false });
  await rule('Stop', { SentToScope: 'NotInOrganization', ...REJECT });
  await send(STRANGER, [VIA, ANNA]);
  assert.match((await subjects(FRIEND, ANNA, BO)).join(), /^,[^,]*Hello,[^,]*Hello$/);
});

test('forwarded mail: the sender forwards everything to outside: the bounce of a stopped message stays here', async (t) => {
  for (const [name, recipients] of [
    ['redirect', [ANNA]],
    ['forwarding', [ANNA]],
    ['forwarding', [BO, FRIEND]],
  ] as const)
    await t.test(`${name} ${recipients.join()}`, async (own) => {
      const { run, rule, send, mailOf, subjects } = await startRules(own);
      const Script = `redirect "${FRIEND}";`;
      if (name === 'redirect') await run('Set-SieveScript', { Identity: 'own', Mailbox: ANNA, Script, Active: true });
      else await run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: FRIEND });
      await rule('Stop', { SentToScope: 'NotInOrganization', SubjectContainsWords: ['secret'], ...REJECT });
      await send(ANNA, [...recipients], about('secret'));
      assert.deepEqual(await subjects(FRIEND), ['']);
      assert.match(mailOf(ANNA).join(), /Subject: Your message was not delivered/);
    });
});

test("forwarded mail: outgoing rules: replies and own authors get the disclaimer, and an outsider's mail does not", async (t) => {
  const story = await startRules(t);
  const { rule, send, mailOf, subjects } = story;
  await script(
    story,
    `require ["vacation", "copy"]; vacation :subject "Away" "Back soon"; redirect :copy "${FRIEND}";`,
  );
  await rule('Footer', { SentToScope: 'NotInOrganization', ApplyHtmlDisclaimerText: 'A Ltd' }, 'a.test');
  await send(STRANGER, [VIA], about('theirs'));
  await subjects();
  await send(ANNA, [VIA], about('ours'));
  assert.deepEqual(await subjects(STRANGER, FRIEND), ['Away', 'theirs | ours']);
  const hasFooter = [...mailOf(STRANGER), ...mailOf(FRIEND)].map((text) => text.includes('A Ltd'));
  assert.deepEqual(hasFooter, [true, false, true]);
});

for (const [mode, lines] of [
  ['sync', 1],
  ['async', 1],
  ['sync', 200_000],
] as const)
  test(`forwarded mail: an outsider's, ${mode}, ${lines} lines: it leaves as it came, and local recipients keep their tags`, async (t) => {
    const { world, run, rule, send, mailOf, subjects } = await startRules(t);
    world.frontEnd.mode = mode;
    const warning = { FromScope: 'NotInOrganization', ApplyHtmlDisclaimerText: 'Von außen' };
    await rule('External', { ...warning, PrependSubject: '[External]' });
    await rule('Own', { PrependSubject: '[B]', SetHeaderName: 'X-By', SetHeaderValue: 'b' }, 'b.test');
    await run('New-DistributionGroup', { Identity: VIA, Members: [LOG, EVA, PARTNER], StorageGroup: FIRST });
    await run('Set-Mailbox', { Identity: EVA, ForwardingAddress: FRIEND, DeliverToMailboxAndForward: true });
    const text = `Subject: Hello\n\n${'A line of signed text\n'.repeat(lines)}`;
    await send(STRANGER, [VIA], text);
    await subjects();
    await world.failOver(FIRST);
    world.frontEnd.partnerOutcome = 'delivered';
    world.clock.skip(3_600_000);
    assert.deepEqual(await subjects(LOG, EVA, PARTNER, FRIEND), [
      '[External] Hello',
      'Your mail is forwarded to a new address | [B] [External] Hello',
      'Hello',
      'Hello',
    ]);
    const sent = `From: ${STRANGER}\n${text}`.replaceAll('\n', '\r\n');
    // Of a large message, the remote server keeps only the beginning.
    for (const left of [...mailOf(PARTNER), ...mailOf(FRIEND)])
      assert.equal(left.slice(left.indexOf('\nFrom: ') + 1).slice(0, 500), sent.slice(0, 500));
    assert.deepEqual([/^X-By: b/m.test(mailOf(FRIEND).join()), /Von au/.test(mailOf(EVA).join())], [true, true]);
  });

test('forwarded mail: an external address is in two nested groups, and a forwarding target: it gets the message once', async (t) => {
  const { world, run, rule, send, subjects } = await startRules(t);
  await rule('Tag', { SentTo: [BO], PrependSubject: '[Bo]' });
  await run('Add-DistributionGroupMember', { Identity: TEAM, Member: [FRIEND] });
  await run('New-DistributionGroup', { Identity: VIA, Members: [TEAM, FRIEND], StorageGroup: FIRST });
  await run('Set-Mailbox', { Identity: BO, ForwardingAddress: FRIEND, DeliverToMailboxAndForward: true });
  await send(STRANGER, [VIA]);
  await world.failOver(FIRST);
  await subjects();
  assert.deepEqual(await subjects(FRIEND, ANNA), ['Hello', 'Hello']);
});

test('journal: it was removed while its rule was disabled: it cannot come back in another customer', async (t) => {
  const { run, rule } = await startRules(t);
  await rule('Journal', { BlindCopyTo: [LOG], Enabled: false });
  await run('Set-AcceptedDomain', { Identity: 'b.test', Customer: 'B' });
  await run('Remove-Mailbox', { Identity: LOG });
  await assert.rejects(run('Connect-Mailbox', { Identity: LOG, User: 'log@b.test' }), { code: 'JournalInUse' });
  await run('Connect-Mailbox', { Identity: LOG, User: 'journal@a.test' });
});

test("between customers: a sender's rule adds a tag or a field: the receiver's conditions see it", async (t) => {
  const { rule, send, subjects } = await startRules(t);
  await rule('Advert', { SubjectContainsWords: ['one'], PrependSubject: 'Lottery' }, 'a.test');
  await rule('Field', { SubjectContainsWords: ['two'], SetHeaderName: 'X-Bulk', SetHeaderValue: 'yes' }, 'a.test');
  await rule('No lottery', { SubjectContainsWords: ['lottery'], ...REJECT }, 'b.test');
  await rule(
    'Bulk',
    { HeaderContainsMessageHeader: 'X-Bulk', HeaderContainsWords: ['yes'], PrependSubject: '[Bulk]' },
    'b.test',
  );
  assert.equal(await send(ANNA, [EVA], about('one')), 550);
  await send(ANNA, [EVA, BO], about('two'));
  assert.deepEqual(await subjects(EVA, BO), ['[Bulk] two', 'two']);
});

for (const mode of ['sync', 'async'] as const)
  test(`forwarded mail: a member is named directly and through groups, ${mode}: it arrives once, and no rule acts twice`, async (t) => {
    const { world, run, rule, send, mailOf, subjects } = await startRules(t);
    world.frontEnd.mode = mode;
    await run('New-DistributionGroup', { Identity: VIA, Members: [TEAM, BO], StorageGroup: FIRST });
    for (const text of ['One', 'Two'])
      await rule(text, { ApplyHtmlDisclaimerText: text, ApplyHtmlDisclaimerLocation: 'Prepend' });
    await rule('Journal', { ExceptIfSentTo: [EVA], BlindCopyTo: [FRIEND] });
    await send(STRANGER, [VIA, TEAM, BO]);
    await world.deliverNewMail();
    for (const name of STORAGE_GROUPS) await world.failOver(name);
    assert.deepEqual(await subjects(ANNA, BO, FRIEND), ['Hello', 'Hello', 'Hello']);
    assert.match(mailOf(ANNA).join(), /\r\n\r\nOne\r\n\r\nTwo\r\n\r\nText\r\n$/);
    assert.equal(mailOf(ANNA).join().match(/^One/gm)?.length, 1);
  });

test('forwarded mail: a rule has an exception for a group: it covers the local members only', async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  await run('New-DistributionGroup', { Identity: VIA, Members: [TEAM, FRIEND], StorageGroup: FIRST });
  await rule('Stop', { SubjectContainsWords: ['hello'], ExceptIfSentTo: [VIA], ...REJECT });
  await send(STRANGER, [VIA]);
  assert.deepEqual(await subjects(ANNA, BO, FRIEND), ['Hello', 'Hello', '']);
});

test("forwarded mail: a chain enters the customer's other domain: its rules see the first and the last link", async (t) => {
  const INNER = 'inner@a.test';
  for (const StorageGroup of STORAGE_GROUPS) {
    const { world, run, rule, send, subjects } = await startRules(t);
    world.readCustomersFromRegister();
    await run('New-DistributionGroup', { Identity: INNER, Members: [EVA], StorageGroup });
    await run('New-DistributionGroup', { Identity: VIA, Members: [INNER], StorageGroup: FIRST });
    await rule('First', { SentTo: [VIA], PrependSubject: '[first] ' }, 'b.test');
    await rule('Last', { SentTo: [INNER], PrependSubject: '[last] ' }, 'b.test');
    await send(STRANGER, [VIA]);
    assert.deepEqual((await subjects(EVA)).join().split(' ').sort(), ['Hello', '[first]', '[last]'], StorageGroup);
  }
});

test("forwarded mail: a quarantine rule: it holds a member's version, and a released message is not held again", async (t) => {
  const { run, rule, send, mailOf, subjects } = await startRules(t);
  await run('Set-ContentFilterConfig', { QuarantineMailbox: LOG });
  await rule('Member', { SentTo: [BO], SubjectContainsWords: ['one'], Quarantine: true });
  await rule('All', { SubjectContainsWords: ['two'], Quarantine: true });
  for (const subject of ['one', 'two']) await send(STRANGER, [TEAM], about(subject));
  assert.deepEqual(await subjects(ANNA, BO), ['one', '']);
  assert.equal(mailOf(LOG, QUARANTINE_FOLDER).length, 2);
  for (const { Identity } of await run('Get-QuarantineMessage')) await run('Release-QuarantineMessage', { Identity });
  const released = (await subjects(ANNA, BO)).map((each) => each.split(' | ').sort());
  assert.deepEqual(released, [
    ['one', 'two'],
    ['one', 'two'],
  ]);
});

test("forwarded mail: a customer blocks another: that one's groups, forwardings, scripts and copies reach Junk", async (t) => {
  const copy = async (story: Story, target: string) => {
    await mailbox(story);
    await story.rule('Copy', { BlindCopyTo: [target] }, 'a.test');
  };
  for (const [name, prepare] of Object.entries({ ...ways, copy }))
    await t.test(name, async (own) => {
      const story = await startRules(own);
      await prepare(story, EVA);
      await story.world.execute('b.test', 'Set-SenderFilterConfig', { Domain: 'b.test', Block: 'a.test' });
      await story.send(STRANGER, [VIA], about('Hello'));
      assert.deepEqual([await story.subjects(EVA), story.mailOf(EVA, 'Junk').length], [[''], 1]);
    });
});

test("forwarded mail: between customers: the receiver's field wins, and the sender's rules end at the border", async (t) => {
  const { run, rule, send, mailOf, subjects } = await startRules(t);
  for (const owner of ['a.test', 'b.test'])
    await rule('Field', { SetHeaderName: 'X-By', SetHeaderValue: owner }, owner);
  await rule('Watch', { SentTo: [FRIEND], BlindCopyTo: [LOG] }, 'a.test');
  await run('Set-Mailbox', { Identity: EVA, ForwardingAddress: FRIEND, DeliverToMailboxAndForward: true });
  await send(ANNA, [EVA]);
  assert.deepEqual(await subjects(FRIEND, LOG), ['Hello', '']);
  assert.deepEqual(
    mailOf(EVA)
      .join()
      .match(/^X-By: .*/gm),
    ['X-By: b.test'],
  );
});

test("copies to outside: a limit and a lock stop a domain's, and never the organisation's", async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  const [ours, theirs] = ['archive@near.test', FRIEND];
  await rule('Ours', { BlindCopyTo: [ours] });
  await rule('Theirs', { BlindCopyTo: [theirs] }, 'a.test');
  await rule('Stop', { SentTo: [ours], ...REJECT }, 'a.test');
  await run('Set-Mailbox', { Identity: ANNA, ExternalRecipientsPerHour: '1' });
  for (const subject of ['one', 'two']) {
    await send(ANNA, [BO], about(subject));
    await subjects();
  }
  await run('Set-Mailbox', { Identity: BO, AccountDisabled: true });
  await send(STRANGER, [BO], about('locked'));
  assert.deepEqual(await subjects(ours, theirs, ANNA), ['one | two | locked', 'one', '']);
  await run('Set-Mailbox', { Identity: BO, AccountDisabled: false });
  assert.deepEqual(await subjects(theirs), ['one | locked']);
});

test("copies to outside: Get-MailboxAccess lists them, and a domain administrator sees only her rules'", async (t) => {
  const { world, run, rule } = await startRules(t);
  await rule('Ours', { BlindCopyTo: ['archive@near.test', LOG] });
  await rule('Theirs', { From: [ANNA], BlindCopyTo: [FRIEND] }, 'a.test');
  const ends = (rows: Awaited<ReturnType<typeof run>>) =>
    rows.filter(({ Type }) => Type === 'RuleCopy').map(({ EndWith }) => EndWith);
  const both = ['Disable-TransportRule Ours', "Disable-TransportRule 'a.test\\Theirs'"];
  assert.deepEqual(ends(await run('Get-MailboxAccess')), both);
  assert.deepEqual(ends(await run('Get-MailboxAccess', { Identity: ANNA })), both);
  assert.deepEqual(ends(await run('Get-MailboxAccess', { Identity: BO })), both.slice(0, 1));
  assert.deepEqual(ends(await world.execute('a.test', 'Get-MailboxAccess', { Identity: ANNA })), both.slice(1));
});

test('journal: two rules name it from before and after a rename, and act in different steps: it gets one copy', async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  await rule('Member', { SentTo: [BO], BlindCopyTo: [LOG] });
  await run('Set-Mailbox', { Identity: LOG, PrimarySmtpAddress: VIA });
  await rule('All', { BlindCopyTo: [VIA] });
  await send(STRANGER, [TEAM]);
  assert.deepEqual(await subjects(VIA), ['Hello']);
});

test('journal: it is named as a recipient: it still gets its copy, with the Bcc', async (t) => {
  const { rule, send, mailOf, subjects } = await startRules(t);
  await rule('Journal', { BlindCopyTo: [LOG] });
  await send(ANNA, [LOG, FRIEND]);
  assert.deepEqual(await subjects(LOG), ['Hello | Hello']);
  assert.match(mailOf(LOG).join(), /^X-Envelope-To: .*<friend@near.test>/m);
});

test('journal: commands that would end it or give it to a customer are refused, and others warn', async (t) => {
  const { world, run, rule } = await startRules(t);
  const inUse = { code: 'JournalInUse', message: /rule Journal copies mail/ };
  const warned = async (command: string, parameters: object) => {
    world.cluster.progress.length = 0;
    await run(command, parameters);
    assert.match(world.cluster.progress.join(), /Warning: rule Journal/, command);
  };
  await rule('Journal', { From: [ANNA], BlindCopyTo: [LOG, TEAM] });
  await assert.rejects(world.execute('a.test', 'Remove-Mailbox', { Identity: LOG }), inUse);
  await assert.rejects(run('Remove-Mailbox', { Identity: LOG, Permanent: true }), inUse);
  await assert.rejects(run('Remove-DistributionGroup', { Identity: TEAM }), inUse);
  const administrator = { Identity: 'carla', Role: 'ServerAdmin', Password: PASSWORD, Domains: ['a.test'] };
  await assert.rejects(run('Add-ExchangeAdministrator', administrator), inUse);
  await assert.rejects(run('Set-AcceptedDomain', { Identity: 'a.test', Customer: 'A' }), inUse);
  await run('Set-AcceptedDomain', { Identity: 'b.test', Customer: 'B' });
  await assert.rejects(run('Set-Mailbox', { Identity: LOG, PrimarySmtpAddress: 'log@b.test' }), inUse);
  await assert.rejects(run('Set-DistributionGroup', { Identity: TEAM, PrimarySmtpAddress: 'team@b.test' }), inUse);
  await warned('Set-Mailbox', { Identity: LOG, ForwardingAddress: FRIEND });
  await warned('Add-MailboxPermission', { Identity: LOG, User: BO, AccessRights: 'FullAccess' });
  await warned('Remove-DistributionGroupMember', { Identity: TEAM, Member: [BO] });
  await warned('Remove-Mailbox', { Identity: ANNA });
});

test('journal: its copies cannot be delivered: a health check fails until they can', async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  const error = async () =>
    (await run('Test-ReplicationHealth')).find(({ Check }) => Check === 'JournalCopies')?.['Error'];
  assert.equal(await error(), undefined);
  await rule('Journal', { BlindCopyTo: [LOG, TEAM, FRIEND] });
  await send(STRANGER, [EVA]);
  await subjects();
  for (const [command, Identity, change, undoing, fault] of [
    ['Set-Mailbox', LOG, { MessageLimit: '1' }, { MessageLimit: '9' }, /rule Journal: log@a.test is full/],
    [
      'Set-DistributionGroup',
      TEAM,
      { AcceptMessagesOnlyFrom: [BO] },
      { AcceptMessagesOnlyFrom: ['none'] },
      /some senders/,
    ],
  ] as const) {
    assert.equal(await error(), null);
    await run(command, { Identity, ...change });
    assert.match(String(await error()), fault);
    await run(command, { Identity, ...undoing });
  }
  await run('Disable-TransportRule', { Identity: 'Journal' });
  await run('Remove-Mailbox', { Identity: LOG });
  await run('Enable-TransportRule', { Identity: 'Journal' });
  assert.match(String(await error()), /log@a.test is removed/);
});

test('attachment conditions: a file inside an invitation counts, however it is written, and a link does not', async (t) => {
  const { rule, send } = await startRules(t);
  await rule('Name', { AttachmentExtensionMatchesWords: ['xlsx'], ...REJECT });
  await rule('Type', { AttachmentContentTypeIs: ['video/*'], ...REJECT });
  for (const [line, code] of [
    ['ATTACH;ENCODING=BASE64;VALUE=BINARY;X-FILENAME=pay.xlsx:AAAA', 550],
    ['attach;x-a="b:c;d";value=binary;X-APPLE-FILENAME="pay;1.XL\r\n SX":AAAA', 550],
    ['ATTACH;FMTTYPE=Video/MP4;ENCODING=BASE64:AAAA', 550],
    ['ATTACH:data:video/mp4;base64,AAAA', 550],
    [`ATTACH;X-A=${'a'.repeat(5_000)};VALUE=BINARY;FILENAME=pay.xlsx:AAAA`, 550],
    ['ATTACH;FILENAME=pay.xlsx;FMTTYPE=video/mp4:https://a.test/pay.xlsx', 250],
    ['ATTACH;VALUE=BINARY;FILENAME=pay.pdf:AAAA', 250],
  ] as const) {
    const body = Buffer.from(`BEGIN:VEVENT\r\n${line}\r\nEND:VEVENT\r\n`).toString('base64').replace(/.{76}/g, '$&\n');
    const text = `Content-Type: text/calendar\nContent-Transfer-Encoding: base64\n\n${body}\n`;
    assert.equal(await send(ANNA, [FRIEND], text), code, line.slice(0, 80));
  }
});

test("probes: the policy stops all mail: a sealed sender's arrives unchanged, and only for its recipient", async (t) => {
  const key = Buffer.alloc(32, 2);
  const { world, run, rule, subjects } = await startRules(t, { probeKey: () => key });
  await rule('Stop', { FromScope: 'NotInOrganization', ...REJECT });
  await run('Set-SenderFilterConfig', { Block: 'probe.invalid, a.test' });
  const codes = (sender: string) =>
    world.finish(
      world.frontEnd.connect('smtp').replyCodes(sender, [BO, ANNA], `From: ${ANNA}\n${HELLO}`.replaceAll('\n', '\r\n')),
    );
  const nowMs = world.clock.wallMs();
  assert.deepEqual(await codes(probeSender(ANNA, key, nowMs)), [550, 250, 250]);
  assert.deepEqual(await codes(probeSender(ANNA, Buffer.alloc(32, 3), nowMs)), [550, 550]);
  assert.deepEqual(await codes(probeSender(ANNA, key, nowMs - 2 * 86_400_000)), [550, 550]);
  assert.deepEqual(await subjects(ANNA, BO), ['Hello', '']);
});

test("revocation: a thief has blocked a sender: the entry is listed and ends, and the sender's mail arrives", async (t) => {
  const { run, send, subjects } = await startRules(t);
  await run('Set-SenderFilterConfig', { Mailbox: ANNA, Block: STRANGER });
  const lists = async (command: string) =>
    (await run(command, { Identity: ANNA })).filter(({ Type }) => Type === 'SenderList').map(({ Details }) => Details);
  assert.deepEqual(await lists('Get-MailboxAccess'), [STRANGER]);
  assert.deepEqual(await lists('Revoke-MailboxAccess'), [STRANGER]);
  await send(STRANGER, [ANNA]);
  assert.deepEqual([await subjects(ANNA), await lists('Get-MailboxAccess')], [['Hello'], []]);
});
