import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import { directoryLimits } from '../../../copy-api/limits.ts';
import { withActive, withScript } from '../../../mail/sieve/script-set.ts';
import { readSimpleRules, withSimpleRules } from '../../../mail/sieve/simple-rules.ts';
import { granteeById } from '../../../store/testing/grantees.ts';
import { move } from '../../../store/testing/store-moves.ts';
import type { Row } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { GROUP } from '../../testing/fake-cluster.ts';
import { hostingWorld } from '../../testing/hosting-world.ts';

const [ANNA, BO, INFO, BOSS] = ['anna@own.test', 'bo@own.test', 'info@own.test', 'boss@rival.test'];
const REQUIRE = 'require ["include", "variables", "vacation", "enotify"];';
/** The store's ids for the organisation and for the grantee `anyone`. */
const [ALL_MAILBOXES, ANYONE] = [0, 0];
const DENIED = { code: 'PermissionDenied' };

const brief = (rows: readonly Row[]): string[] => rows.map((row) => [row['Type'], row['Name']].join(' ').trim());

/** Anna, Bo and another customer's boss are in the first storage group, and the shared mailbox is in the second. */
async function story() {
  const world = hostingWorld();
  const { cluster, first, hoster } = world;
  for (const Identity of [ANNA, BO, BOSS])
    await hoster('New-Mailbox', { Identity, StorageGroup: GROUP, Password: 'x' });
  await hoster('New-Mailbox', { Identity: INFO, StorageGroup: 'Second', Shared: true });
  const mailbox = (address: string) => first.mailboxByAddress(address) ?? assert.fail();
  const desk = world.as(undefined, 'Recipient Administrator');
  /** Without a mailbox it is the organisation's, of which each storage group has a copy. */
  const script = async (owner: string | undefined, name: string, text: string, isActive = false) => {
    for (const store of [first, world.second]) {
      const id = owner === undefined ? ALL_MAILBOXES : store.mailboxByAddress(owner)?.id;
      if (id !== undefined) await store.scripts.change(id, (all) => withScript(all, name, REQUIRE + text));
      if (id !== undefined && isActive) await store.scripts.change(id, (all) => withActive(all, name));
    }
  };
  const share = (owner: string, granteeId: number, rights = 'lr') =>
    first.settings.setRights(first.folderByName(mailbox(owner).id, 'INBOX')?.id ?? 0, {
      ...granteeById(first, granteeId),
      rights,
    });
  const warningsOf = async (command: string, parameters: Record<string, unknown>): Promise<string> => {
    const lines: string[] = [];
    cluster.onProgress = (line) => void lines.push(line);
    await desk(command, parameters);
    return lines.join('\n');
  };
  const access = async (Identity?: string, run = desk) =>
    brief(await run('Get-MailboxAccess', Identity ? { Identity } : {}));
  return { ...world, mailbox, desk, script, share, warningsOf, access };
}

/** Anna's account has everything that a thief can set up, and everything that an administrator can grant. */
async function compromised() {
  const world = await story();
  const { first, hoster, mailbox, script, share } = world;
  const { id } = mailbox(ANNA);
  await hoster('New-AppPassword', { Identity: ANNA, Name: 'Phone' });
  await first.recipients.access.addPasskey(id, { id: 'k', name: 'Laptop', site: 'own.test', publicKey: 'key' });
  await share(ANNA, ANYONE);
  await share(ANNA, mailbox(BO).id);
  await share(BO, id, 'lra');
  await script(ANNA, 'hidden', `set "to" "eve@far.test"; redirect "$\{to}"; vacation "Away";`);
  await script(ANNA, 'mine', 'include "hidden"; redirect "bo@own.test";', true);
  const forwarding = { isOn: true, to: ['thief@far.test'], keepsCopy: true };
  await first.scripts.change(id, (all) => withSimpleRules(all, { ...readSimpleRules(all).rules, forwarding }));
  await script(INFO, 'team', 'redirect "spy@far.test";', true);
  await hoster('Add-MailboxPermission', { Identity: INFO, User: ANNA, SendAs: true });
  for (const command of ['Add-MailboxPermission', 'Add-ADPermission'])
    await hoster(command, { Identity: ANNA, User: BO });
  await hoster('Set-Mailbox', { Identity: ANNA, ForwardingAddress: BO, DeliverToMailboxAndForward: true });
  await hoster('New-DistributionGroup', { Identity: 'team@own.test', Members: [ANNA], StorageGroup: 'Second' });
  return world;
}

const COMPUTED = `"$\{to}" (set to eve@far.test)`;
const SET_BY_USER = [
  'AppPassword Phone',
  'Passkey Laptop',
  'FolderRight anyone',
  `FolderRight ${BO}`,
  'UserForwarding thief@far.test',
  `Redirect ${COMPUTED}`,
  `Redirect ${BO}`,
  'AutoReply',
  'Script mine',
];
const KEPT = [
  'Password Local',
  `FullAccess ${BO}`,
  `SendAs ${BO}`,
  `Forwarding ${BO}`,
  `CanOpen ${INFO}`,
  `CanOpenFolder ${BO}`,
  `CanSendAs ${INFO}`,
  'DelegatedRule spy@far.test',
  'MemberOf team@own.test',
];

test('mailbox access: notifications: are listed, warned of and revoked like redirects', async () => {
  const { script, access, desk, warningsOf } = await story();
  await script(ANNA, 'mine', `notify "mailto:${BO}?cc=thief%40far.test"; notify "mailto:$\{to}";`, true);
  const external = ['Notification thief@far.test', `Notification "mailto:$\{to}"`];
  assert.deepEqual(await access(), external);
  assert.match(await warningsOf('Set-Mailbox', { Identity: ANNA, Password: 'y' }), /notifications to thief@far.test/);
  const revoked = brief(await desk('Revoke-MailboxAccess', { Identity: ANNA }));
  assert.deepEqual([revoked, await access()], [[...external, `Notification ${BO}`, 'Script mine'], []]);
});

test("mailbox access: a compromised account: everything is listed, and a revocation ends exactly the user's part", async () => {
  const { desk, access, first, mailbox, as } = await compromised();
  const { generation } = first.recipients.account(mailbox(ANNA).id);
  await desk('Revoke-MailboxAccess', { Identity: ANNA, WhatIf: true });
  const viewer = as(undefined, 'View-Only Administrator');
  await assert.rejects(viewer('Revoke-MailboxAccess', { Identity: ANNA }), DENIED);
  assert.deepEqual((await access(ANNA, viewer)).sort(), [...SET_BY_USER, ...KEPT].sort());
  const targets = async () =>
    (await desk('Get-Mailbox')).find((row) => row['Identity'] === ANNA)?.['UserForwardingAddresses'];
  assert.deepEqual(await targets(), ['thief@far.test', COMPUTED, BO]);

  assert.deepEqual(brief(await desk('Revoke-MailboxAccess', { Identity: ANNA })), SET_BY_USER);
  assert.deepEqual([await access(ANNA), await targets()], [KEPT, []]);
  assert.ok(first.recipients.account(mailbox(ANNA).id).generation > generation, 'her sessions end');
  const scripts = await desk('Get-SieveScript', { Mailbox: ANNA });
  assert.deepEqual(
    scripts.map((row) => `${String(row['Name'])} ${String(row['Active'])}`),
    ['hidden false', 'holdfast false', 'mine false'],
  );
  await desk('Set-MailboxAutoReplyConfiguration', {
    Identity: ANNA,
    AutoReplyState: 'Enabled',
    InternalMessage: 'Gone',
  });
  assert.deepEqual((await access(ANNA)).sort(), ['AutoReply', ...KEPT].sort(), 'a new reply revives no old rule');
});

test('mailbox access: the command in EndWith: ends its entry', async () => {
  const { hoster } = await compromised();
  const next = async () =>
    (await hoster('Get-MailboxAccess', { Identity: ANNA })).filter(
      (row) => row['Type'] !== 'Password' && row['EndWith'] !== null,
    );
  for (let rows = await next(); rows[0] !== undefined;) {
    const [command = '', Identity, option, value] = String(rows[0]['EndWith']).split(' ');
    await hoster(command, { Identity, ...(option && { [option.slice(1)]: option === '-Member' ? [value] : value }) });
    const left = await next();
    assert.ok(!brief(left).includes(brief(rows)[0] ?? ''), command);
    rows = left;
  }
});

test('mailbox access: a lock, reset, conversion or revocation: its warnings name what stays in effect', async () => {
  const { warningsOf } = await compromised();
  const byUser = [
    /shared with anyone \[INBOX \(lr\)\]/,
    /to thief@far.test/,
    /eve@far.test/,
    /automatic replies of anna/,
  ];
  const granted = [/bo@own.test can still open/, /can still send as/, /-ForwardingAddress none/];
  const delegated = /spy@far.test.*Revoke-MailboxAccess info@own.test/;
  const check = async (command: string, given: object, expected: readonly RegExp[]) => {
    const text = await warningsOf(command, { Identity: ANNA, ...given });
    for (const pattern of expected) assert.match(text, pattern, `${command} ${JSON.stringify(given)}`);
    return text;
  };
  const all = [...byUser, ...granted, delegated];
  await check('Set-Mailbox', { AccountDisabled: true }, [...all, /thief@far.test, except while the account is locked/]);
  await check('Remove-AppPassword', { All: true }, [...byUser, /Laptop/]);
  await check('Remove-Passkey', { All: true }, byUser);
  for (const given of [{ AccountDisabled: false }, { Password: 'y' }, { RemovePassword: true }, { Type: 'Shared' }])
    await check('Set-Mailbox', given, all);
  await check('Set-Mailbox', { Type: 'Regular', Password: 'z', PrimarySmtpAddress: 'a@own.test' }, [
    /of a@own.test/,
    /Send As .* has ended/,
  ]);
  assert.equal(await check('Set-Mailbox', { DisplayName: 'Anna' }, []), '');
  assert.doesNotMatch(
    await check('Revoke-MailboxAccess', {}, [
      ...granted.toSpliced(1, 1),
      delegated,
      /share folders of bo@/,
      /password .* can still log in/,
    ]),
    /thief/,
  );
});

test('mailbox access: a mailbox is undeleted, or a forwarding, reply or delegate removed: the warnings name what looks ended and is not', async () => {
  const { warningsOf, desk } = await compromised();
  await desk('Remove-Mailbox', { Identity: ANNA });
  assert.match(await warningsOf('Connect-Mailbox', { Identity: ANNA }), /thief@far.test/);
  const noReplies = { Identity: ANNA, AutoReplyState: 'Disabled' };
  assert.match(await warningsOf('Set-MailboxAutoReplyConfiguration', noReplies), /automatic replies .* stay on/);
  assert.match(await warningsOf('Set-Mailbox', { Identity: ANNA, ForwardingAddress: 'none' }), /thief@far.test/);
  assert.match(
    await warningsOf('Remove-MailboxPermission', { Identity: INFO, User: ANNA, SendAs: true }),
    /spy@far.test/,
  );
  assert.match(await warningsOf('Remove-MailboxPermission', { Identity: ANNA, User: BO }), /bo@own.test \[INBOX/);
});

test("mailbox access: the organisation's script includes a user's: that survives a revocation, and the warning says how to end it", async () => {
  const { script, warningsOf, access, customer } = await story();
  await script(undefined, 'first', 'redirect "archive@far.test"; include :personal :optional "it\'s";', true);
  await script(ANNA, "it's", 'redirect "thief@far.test";');
  const warnings = await warningsOf('Revoke-MailboxAccess', { Identity: ANNA });
  assert.match(warnings, /thief@far.test.*Remove-SieveScript 'it'\\''s' -Mailbox anna@own.test$/m);
  assert.deepEqual(await access(), ['OrganizationRedirect archive@far.test', 'Redirect thief@far.test']);
  assert.deepEqual(await access(undefined, customer), ['Redirect thief@far.test']);
  const ofLock = await warningsOf('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  assert.match(ofLock, /thief@far.test\. To end/, "a lock does not stop what runs as the organisation's");
});

test("mailbox access: the help desk: turns off and removes a user's script, also one behind an automatic reply, and nothing else", async () => {
  const { desk, script, access, warningsOf } = await story();
  await script(undefined, 'mine', 'keep;', true);
  await script(ANNA, 'inner', 'redirect "thief@far.test";');
  await script(ANNA, 'mine', 'include "inner";', true);
  await desk('Set-MailboxAutoReplyConfiguration', {
    Identity: ANNA,
    AutoReplyState: 'Enabled',
    InternalMessage: 'Ill',
  });
  assert.match(
    await warningsOf('Set-SieveScript', { Identity: 'inner', Mailbox: ANNA, Active: false }),
    /thief@far.test/,
  );
  await desk('Set-SieveScript', { Identity: 'mine', Mailbox: ANNA, Active: false });
  assert.deepEqual(await access(ANNA), ['Password Local', 'AutoReply']);
  await desk('Remove-SieveScript', { Identity: 'mine', Mailbox: ANNA });
  for (const owner of [{}, { Mailbox: '' }, { WhatIf: true }]) {
    await assert.rejects(desk('Set-SieveScript', { Identity: 'mine', Active: false, ...owner }));
    await assert.rejects(desk('Remove-SieveScript', { Identity: 'mine', ...owner }));
  }
  await assert.rejects(desk('Set-SieveScript', { Identity: 'new', Mailbox: ANNA, Script: 'keep;' }), DENIED);
  assert.equal((await desk('Get-SieveScript'))[0]?.['Active'], true);
});

test('mailbox access: a domain administrator: sees and ends nothing of another customer', async () => {
  const { hoster, customer, cluster, script, share, mailbox, access } = await story();
  for (const [Identity, User] of [
    [ANNA, BOSS],
    [BOSS, ANNA],
  ] as const) {
    for (const command of ['Add-MailboxPermission', 'Add-ADPermission']) await hoster(command, { Identity, User });
    await share(Identity, mailbox(User).id);
  }
  await script(BOSS, 'rival', 'redirect "home@far.test";', true);
  await script(undefined, 'rival', 'redirect "rival@far.test";');
  await script(ANNA, 'mine', 'include :global "rival"; redirect "x@example.test";', true);
  const session = { protocol: 'IMAP', from: '192.0.2.9', connections: 1, sinceMs: 0 };
  cluster.answers['open-sessions'] = [{ ...session, user: BOSS, userGuid: mailbox(BOSS).guid, mailbox: ANNA }];
  assert.deepEqual(await access(undefined, customer), ['Redirect x@example.test', 'Redirect (outside your domains)']);
  const seen: unknown[] = [];
  cluster.onProgress = (line) => void seen.push(line);
  for (const command of ['Get-Mailbox', 'Get-MailboxAccess', 'Revoke-MailboxAccess']) {
    seen.push(await customer(command, { Identity: ANNA }));
    await assert.rejects(customer(command, { Identity: BOSS }), { code: 'MailboxNotFound' });
  }
  assert.doesNotMatch(JSON.stringify(seen), new RegExp(`rival|home@|192.0.2.9|${mailbox(BOSS).guid}`));
  const open = (await hoster('Get-MailboxAccess', { Identity: ANNA })).find((row) => row['Type'] === 'Session');
  assert.equal(open?.['EndWith'], `Remove-MailboxPermission ${ANNA} -User ${mailbox(BOSS).guid}`);
  assert.deepEqual(await hoster('Revoke-MailboxAccess', { Identity: ANNA }), [], "a delegate's session stays open");
  assert.deepEqual(await access(), ['Redirect home@far.test']);
});

test('mailbox access: more forwardings than a page or a list holds: all pages are read, and a cut is reported', async (t) => {
  const { first, desk, script, access, warningsOf } = await story();
  const { scriptOwnersAPage } = directoryLimits;
  directoryLimits.scriptOwnersAPage = directoryLimits.scriptOwnersATurn;
  t.after(() => Object.assign(directoryLimits, { scriptOwnersAPage }));
  for (let index = 0; index < 30; index++) {
    const { address } = await first.createMailbox({ address: `u${index}@own.test`, displayName: '', credential: null });
    await script(address, 'mine', `redirect "${index}@${index % 3 === 0 ? 'own' : 'far'}.test";`, true);
  }
  assert.equal(new Set(await access()).size, 20);
  assert.equal((await desk('Get-MailboxAccess', { ResultSize: 7 })).length, 7);
  assert.match(await warningsOf('Get-MailboxAccess', { ResultSize: 7 }), /^Not shown: further forwardings/);
  const decoys = Array.from({ length: 150 }, (_, index) => `if false { redirect "${index}@own.test"; }`).join('');
  await script(ANNA, 'mine', `${decoys} redirect "thief@far.test";`, true);
  const listed = await access(ANNA);
  assert.deepEqual([listed[1], listed.at(-2)], ['Redirect thief@far.test', 'Redirect 51 more']);
});

test('mailbox access: hosts or requests that get no response: they are named, and a reset still succeeds', async () => {
  const { cluster, warningsOf } = await compromised();
  const answerCopy = cluster.answerCopy.bind(cluster);
  const refuse = (isRefused: (group: string, method: string) => boolean, code: string): void => {
    cluster.answerCopy = (group, method, body) =>
      isRefused(group, method) ? Promise.reject(new Problem(code, 'No response.')) : answerCopy(group, method, body);
  };
  cluster.silentHosts.add('hub1');
  refuse((group) => group === 'Second', 'NotActive');
  const warnings = await warningsOf('Get-MailboxAccess', { Identity: ANNA });
  for (const missing of [/the sessions of hub1/, /the rights of anna@own.test in mbx01\\Second/])
    assert.match(warnings, missing);
  refuse((_, method) => /^mailbox-(access|grants)$/.test(method), 'TimedOut');
  assert.match(await warningsOf('Set-Mailbox', { Identity: ANNA, Password: 'y' }), /may stay in effect.*\n.*\(Phone\)/);
});

test('Get-MailboxAccess: the user of a folder right has moved: both sides list it as in effect, by current address', async () => {
  const { first, second, mailbox, desk, share } = await story();
  await share(ANNA, mailbox(BO).id);
  await move(first, second, mailbox(BO).guid);
  await desk('Set-Mailbox', { Identity: BO, PrimarySmtpAddress: 'lind@own.test' });
  const rights = async (Identity: string) =>
    (await desk('Get-MailboxAccess', { Identity }))
      .filter((row) => String(row['Type']).includes('Folder'))
      .map((row) => [row['Name'], row['Details'], row['SuspendedBy']]);
  assert.deepEqual(await rights(ANNA), [['lind@own.test', 'INBOX (lr)', null]]);
  assert.deepEqual(await rights(BO), [[ANNA, 'INBOX (lr)', null]]);
  await desk('Revoke-MailboxAccess', { Identity: ANNA });
  assert.deepEqual([await rights(ANNA), await rights(BO)], [[], []]);
});

test("Revoke-MailboxAccess: a thief's automatic reply: no part of it returns with the help desk's own", async () => {
  const { desk, warningsOf } = await story();
  const reply = async (given: object) => {
    const parameters = { Identity: ANNA, AutoReplyState: 'Enabled', ...given };
    const warnings = await warningsOf('Set-MailboxAutoReplyConfiguration', parameters);
    return warnings + JSON.stringify(await desk('Get-MailboxAutoReplyConfiguration', { Identity: ANNA }));
  };
  await reply({ Subject: 'New bank', InternalMessage: 'Away', ExternalMessage: 'Pay to my new bank' });
  await reply({ AutoReplyState: 'Disabled' });
  assert.match(await reply({ ExternalMessage: 'Pay to my bank' }), /Warning.*"Away"/);
  await reply({ AutoReplyState: 'Disabled' });
  assert.match(await reply({ InternalMessage: 'Ill' }), /^Warning.*New bank.*\nWarning.*Pay to/, 'they are unchanged');
  await desk('Revoke-MailboxAccess', { Identity: ANNA });
  const afterwards = await reply({ InternalMessage: 'Anna has left' });
  assert.doesNotMatch(afterwards, /bank|Warning/);
  assert.match(afterwards, /"ExternalMessage":"This is an automatic reply/);
  assert.match(await reply({ ExternalMessage: '' }), /"ExternalMessage":"This is an automatic reply/);
});

test('Revoke-MailboxAccess: a session sets something up again before it closes: that is ended too', async (t) => {
  const { cluster, first, mailbox, desk, script, share, access } = await story();
  const { id, guid } = mailbox(ANNA);
  const { sessionEnd } = adminLimits;
  adminLimits.sessionEnd = { ...sessionEnd, pauseMs: 0 };
  t.after(() => Object.assign(adminLimits, { sessionEnd }));
  const session = { protocol: 'IMAP', from: '192.0.2.9', connections: 1, sinceMs: 0, userGuid: guid };
  const { generation } = first.recipients.account(id);
  const lastActions = [() => share(ANNA, ANYONE), () => script(ANNA, 'mine', 'redirect "thief@far.test";', true)];
  cluster.answerHost = async (host) => {
    if (host !== 'hub1') return [];
    const act = first.recipients.account(id).generation === generation ? () => undefined : lastActions.shift();
    await act?.();
    return act === undefined ? [] : [{ ...session, user: ANNA, mailbox: ANNA }];
  };
  assert.deepEqual(brief(await desk('Revoke-MailboxAccess', { Identity: ANNA })), [
    'Session IMAP from 192.0.2.9',
    'FolderRight anyone',
    'Redirect thief@far.test',
    'Script mine',
  ]);
  assert.deepEqual(await access(ANNA), ['Password Local']);
});
