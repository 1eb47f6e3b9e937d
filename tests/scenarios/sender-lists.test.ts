import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { execute } from '../../src/admin/registry.ts';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { UNCHECKABLE } from '../../src/integrations/mailauth/author-check.ts';
import { MAX_UID, MAX_USER_LIST_ENTRIES } from '../../src/mail/limits.ts';
import { defaultTransportSettings } from '../../src/settings/transport-settings.ts';
import type { AuthorCheck } from '../../src/transport/policy/sender-filter.ts';
import type { SpamVerdict } from '../../src/transport/reception/spam-filter.ts';
import { replies } from '../../src/transport/replies.ts';
import { withoutCryptography } from '../life-cycle/world/front-end.ts';
import { FRIEND, OPERATOR, SECOND } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const [ANNA, BO, EVA, SENDER] = ['anna@a.test', 'bo@a.test', 'eva@b.test', 'x@far.test'];
const ALL = [ANNA, BO, EVA];
const SPAM = { kind: 'judged', status: 'Yes, score=9.0', quarantine: { type: 'Spam', reason: '' } } as const;
const VERIFIED = { domain: 'far.test', isVerified: true };

interface Mail {
  readonly to?: readonly string[];
  readonly sender?: string;
  /** The value of From, and any further fields. Null: there is no From. */
  readonly from?: string | null;
  readonly client?: string;
  readonly login?: string;
  readonly spam?: SpamVerdict;
  readonly author?: AuthorCheck;
}

async function start(t: TestContext) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World();
  t.after(() => world.close());
  const tracked: string[] = [];
  const signed: Buffer[] = [];
  let [current, count]: [Mail, number] = [{}, 0];
  await world.start({
    settings: () => ({ ...defaultTransportSettings, ...world.cluster.transport }),
    checks: {
      check: async ({ bytes, isExempt }) => ({
        bytes,
        results: undefined,
        author: isExempt ? undefined : current.author,
      }),
    },
    spamFilter: { judge: async () => current.spam ?? { kind: 'unknown' } },
    signer: {
      sign: async (message) => {
        signed.push(message);
        return Buffer.alloc(0);
      },
    },
    track: ({ kind, detail }) => tracked.push(`${kind} ${detail}`),
  });
  const run = (command: string, given: Record<string, unknown> = {}) => world.execute(OPERATOR, command, given);
  for (const Identity of ALL) await run('New-Mailbox', { Identity, StorageGroup: GROUP, Password: 'a-long-password' });
  /** Returns the reply codes, and the folder in which each of ALL has the message. */
  const send = async (mail: Mail = {}): Promise<string> => {
    const { to = ALL, login, sender = login ?? SENDER, from = sender } = mail;
    const subject = `Subject: ${++count}\r\n`;
    current = mail;
    const client = world.frontEnd.connect(login ? 'submission' : 'smtp', mail.client);
    if (login) assert.ok(await world.finish(client.logIn(login, 'a-long-password')));
    const author = from === null ? '' : `From: ${from}\r\n`;
    const codes = await world.finish(client.replyCodes(sender, to, `${author}${subject}\r\nHello\r\n`));
    await world.deliverNewMail();
    return [...codes, ...ALL.map((address) => foldersWith(world, address, subject) || '-')].join(' ');
  };
  const set = (given: Record<string, unknown>, caller = OPERATOR) =>
    world.execute(caller, 'Set-SenderFilterConfig', given);
  return { world, run, send, set, tracked, signed };
}

function foldersWith({ groups }: World, address: string, text: string): string {
  const folders = groups.flatMap(({ store }) =>
    store
      .folders(store.mailboxByAddress(address)?.id ?? -1)
      .filter(({ id }) => store.messages(id, 1, MAX_UID, 100).some(({ bodyId }) => store.body(bodyId).includes(text))),
  );
  return folders.map(({ name }) => name).join();
}

const filed = (folders: string): string => `250 250 250 250 ${folders}`;

test('sender lists: the organisation blocks: by envelope, From and client, and tracking names the entry', async (t) => {
  const { send, set, tracked } = await start(t);
  await set({ Block: '*.spam.test, 2001:db8::/32, a.test' });
  assert.equal(await send({ sender: 'x@mx.spam.test', from: SENDER }), '550 550 550 - - -');
  assert.equal(await send({ client: '2001:db8::7', sender: '' }), '550 550 550 - - -');
  assert.equal(await send({ from: `${SENDER}, Boss <boss@A.test>` }), '250 250 250 550 - - -');
  assert.match(tracked.at(-1) ?? '', /\(a\.test is on the block list/);
  assert.equal(await send({ from: `"x@spam.test via list" <${SENDER}>` }), filed('INBOX INBOX INBOX'));
  assert.equal(await send({ login: BO, client: '2001:db8::7' }), filed('INBOX INBOX INBOX'));
  await set({ Remove: '*.spam.test' });
  assert.equal(await send({ sender: 'x@spam.test' }), filed('INBOX INBOX INBOX'));
});

test('sender lists: a domain blocks: other customers get the mail, and cannot reach its lists', async (t) => {
  const { world, send, set } = await start(t);
  await set({ Domain: 'A.test', Block: `${SENDER} ${EVA}` }, 'a.test');
  assert.equal(await send(), '550 550 250 250 - - INBOX');
  assert.equal(await send({ login: EVA }), '550 550 250 250 - - INBOX');
  assert.equal(await send({ sender: 'y@far.test', from: SENDER }), filed('Junk Junk INBOX'));
  for (const [owner, code] of [
    [{}, 'PermissionDenied'],
    [{ Domain: 'a.test' }, 'DomainNotFound'],
    [{ Mailbox: ANNA }, 'MailboxNotFound'],
  ] as const) {
    await assert.rejects(set({ ...owner, Block: SENDER }, 'b.test'), { code });
    await assert.rejects(world.execute('b.test', 'Get-SenderFilterConfig', owner), { code });
  }
});

test('sender lists: a user blocks: only her copy is junk, also behind a group, a move and a failover', async (t) => {
  const { world, run, send, set } = await start(t);
  await run('New-DistributionGroup', { Identity: 'team@a.test', Members: [ANNA, BO] });
  assert.equal(await send(), filed('INBOX INBOX INBOX'));
  await Promise.all([SENDER, '2001:db8::7'].map((Block) => set({ Mailbox: ANNA, Block })));
  for (const mail of [{ from: FRIEND }, { sender: FRIEND, from: SENDER }, { sender: FRIEND, client: '2001:db8::7' }])
    assert.equal(await send(mail), filed('Junk INBOX INBOX'));
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await world.failOver(SECOND);
  assert.equal(await send({ to: ['team@a.test'] }), '250 250 Junk INBOX -');
  await set({ Mailbox: ANNA, BlockedSenders: ['none'], BlockedIPRanges: ['none'] });
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: GROUP });
  assert.equal(await send(), filed('INBOX INBOX INBOX'));
});

test('sender lists: an allowed sender: leaves Junk only for its owner, when verified and free of viruses', async (t) => {
  const { send, set } = await start(t);
  const good = { spam: SPAM, author: VERIFIED };
  for (const [owner, folders] of [
    [{ Mailbox: ANNA }, 'INBOX Junk Junk'],
    [{ Domain: 'a.test' }, 'INBOX INBOX Junk'],
    [{}, 'INBOX INBOX INBOX'],
  ] as const) {
    await set({ ...owner, Allow: 'far.test 192.0.2.7' });
    assert.equal(await send(good), filed(folders));
    assert.equal(await send({ spam: SPAM, client: '192.0.2.7' }), filed(folders));
    for (const flaw of [
      { author: { ...VERIFIED, isVerified: false } },
      { author: { ...VERIFIED, domain: 'forger.test' } },
      { from: 'x@forger.test', author: { ...VERIFIED, domain: 'forger.test' } },
      { client: '192.0.2.7', spam: { ...SPAM, quarantine: { type: 'Malware', reason: 'Eicar' } } as const },
    ])
      assert.equal(await send({ ...good, ...flaw }), filed('Junk Junk Junk'));
  }
  assert.equal(
    await send({ ...good, spam: { kind: 'stopped', reply: replies.spam.virus('Eicar') } }),
    '250 250 250 550 - - -',
  );
  await set({ Mailbox: BO, Block: SENDER });
  assert.equal(await send(good), filed('INBOX Junk INBOX'));
});

const failing = (dmarcAction: AuthorCheck['dmarcAction']) => ({
  author: { ...VERIFIED, isVerified: false, dmarcAction },
});

test('DMARC: by default: a failure is junk, whatever list names the author and however it reaches a mailbox', async (t) => {
  const { world, run, send, set } = await start(t);
  await run('New-Mailbox', { Identity: 'held@a.test', Shared: true, StorageGroup: GROUP });
  await run('Set-ContentFilterConfig', { QuarantineMailbox: 'held@a.test', SCLQuarantineEnabled: true });
  await set({ Allow: `${SENDER} 192.0.2.7` });
  await set({ Domain: 'a.test', Allow: SENDER });
  await set({ Mailbox: EVA, Allow: SENDER });
  for (const action of ['reject', 'quarantine'] as const)
    assert.equal(await send(failing(action)), filed('Junk Junk Junk'));
  assert.equal(await send(failing(undefined)), filed('INBOX INBOX INBOX'));
  assert.equal(await send({ ...failing('reject'), client: '192.0.2.7' }), filed('INBOX INBOX INBOX'));
  assert.equal(await send({ ...failing('reject'), spam: SPAM }), filed('- - -'), 'the quarantine still holds spam');
  assert.equal(await send({ author: UNCHECKABLE, from: `${SENDER}, ${BO}` }), filed('Junk Junk Junk'));
  for (const from of [null, 'root'])
    assert.equal(await send({ author: UNCHECKABLE, from }), filed('INBOX INBOX INBOX'));

  await run('New-Mailbox', { Identity: 'far@a.test', StorageGroup: SECOND, Password: 'a-long-password' });
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [ANNA, BO, 'far@a.test'] });
  await run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: FRIEND });
  await run('Set-MailboxAutoReplyConfiguration', { Identity: BO, AutoReplyState: 'Enabled', ExternalMessage: 'Away' });
  const from = `${SENDER}\r\nTo: ${BO}\r\nX-Mark: forged`;
  assert.equal(await send({ ...failing('reject'), from, to: ['all@a.test', BO] }), '250 250 250 Junk Junk -');
  await world.deliverWaitingMail();
  assert.equal(foldersWith(world, 'far@a.test', 'X-Mark: forged'), 'Junk');
  assert.deepEqual([...world.frontEnd.left.keys()], []);
  await send({ from, to: ['all@a.test', BO] });
  await world.deliverWaitingMail();
  assert.deepEqual([...world.frontEnd.left.keys()].sort(), [FRIEND, SENDER].sort());
});

test('sender checks: a private client: is exempt only if listed, or under an address of ours that nobody has', async (t) => {
  const { world, run, send } = await start(t);
  await run('Set-Mailbox', { Identity: BO, AddEmailAddress: ['info@a.test'] });
  await run('Set-Mailbox', { Identity: EVA, AddEmailAddress: ['*@b.test'] });
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [BO] });
  const SCANNER = 'scanner@a.test';
  const forged = { ...failing('reject'), client: '10.0.0.1', sender: SCANNER, to: [ANNA] };
  const expect = async (folder: string, ...mails: readonly Mail[]) => {
    for (const mail of mails)
      assert.equal(await send({ ...forged, ...mail }), `250 250 ${folder} - -`, JSON.stringify(mail));
  };
  const as = (...authors: readonly (string | null)[]) => authors.map((from) => ({ from }));
  const at = (...clients: readonly string[]) => clients.map((client) => ({ client }));
  const privateOnes = ['::ffff:192.168.1.9', '172.16.0.9', 'fd00::9', 'fe80::9%eth0'];
  await expect('INBOX', ...at(...privateOnes), ...as(`"${SCANNER}" <Scanner@A.test>`, 'nas@b.test', 'Scanner', null));
  await expect('INBOX', ...['', 'scanner', 'root@nas.lan'].map((sender) => ({ sender, from: SCANNER })));
  await expect('Junk', ...at('192.0.2.9', '2001:db8::9'), { spam: SPAM }, { sender: BO, from: SCANNER });
  await expect('Junk', ...privateOnes.map((client) => ({ client, sender: BO })));
  await expect(
    'Junk',
    ...as(BO, 'BO+x@A.test', '"bo"@a.test', `${BO}.`, 'b\u200bo@a.test', 'info@a.test', 'all@a.test'),
  );
  await expect('Junk', ...as(EVA, 'postmaster@a.test', SENDER, 'scanner@sub.a.test', `"${BO}" <${SCANNER}>`));
  await expect('Junk', ...as(...[', ', '\r\nFrom: ', '\r\nSender: '].map((between) => SCANNER + between + BO)));
  await run('Set-TransportConfig', { InternalSMTPServers: ['10.0.0.0/8'] });
  await expect('INBOX', ...['10.0.0.1', '127.0.0.1', '::1'].map((client) => ({ client, sender: BO })));

  await run('Set-TransportConfig', { InternalSMTPServers: ['none'], HonorDmarcPolicy: true });
  assert.equal(await send({ ...forged, sender: BO }), '250 550 - - -');
  world.frontEnd.cutOffHub(true);
  assert.equal(await send(forged), '250 451 - - -', 'no permanent refusal while the address may be free');
});

test("DMARC: when enforced: a failure is rejected or junk, except from the organisation's allowed IP", async (t) => {
  const { run, send, set, tracked } = await start(t);
  await run('Set-TransportConfig', { JunkDmarcFailures: false });
  assert.equal(await send(failing('reject')), filed('INBOX INBOX INBOX'));
  await run('Set-TransportConfig', { HonorDmarcPolicy: true });
  await set({ Allow: 'far.test 192.0.2.7' });
  assert.equal(await send(failing('reject')), '250 250 250 550 - - -');
  assert.match(tracked.at(-1) ?? '', /DMARC policy of far\.test/);
  assert.equal(await send(failing('quarantine')), filed('Junk Junk Junk'));
  assert.equal(await send({ ...failing('reject'), client: '192.0.2.7' }), filed('INBOX INBOX INBOX'));
});

test('sender lists: with a spam quarantine: it holds DMARC failures, and spam for domains that do not allow it', async (t) => {
  const { run, send, set } = await start(t);
  await run('New-Mailbox', { Identity: 'held@a.test', Shared: true, StorageGroup: GROUP });
  await run('Set-ContentFilterConfig', { QuarantineMailbox: 'held@a.test', SCLQuarantineEnabled: true });
  await run('Set-TransportConfig', { HonorDmarcPolicy: true });
  await set({ Domain: 'a.test', Allow: SENDER });
  assert.equal(await send({ spam: SPAM, author: VERIFIED }), filed('INBOX INBOX -'));
  assert.equal(await send({ author: { ...VERIFIED, isVerified: false, dmarcAction: 'quarantine' } }), filed('- - -'));
  assert.deepEqual((await run('Get-QuarantineMessage')).map((row) => String(row['Type'])).sort(), ['Dmarc', 'Spam']);
});

test("sender lists: Exchange's parameters: each replaces or changes its own kind, and bad input changes nothing", async (t) => {
  const { world, run, set } = await start(t);
  await set({ BlockedSenders: ['a@x.test'], BlockedDomainsAndSubdomains: ['y.test'], BlockedDomains: ['z.test'] });
  await set({ BlockedSenders: ['b@x.test', 'c@x.test'], Allow: 'z.test' });
  assert.ok(world.cluster.progress.includes('Warning: the new list replaces these entries: a@x.test'));
  await set({ BlockedSenders: ['@{Add="d@x.test"', "'e@x.test'; Remove=b@x.test}"] });
  const tooMany = Array.from({ length: MAX_USER_LIST_ENTRIES + 1 }, (_, index) => `d${index}.test`).join('\n');
  for (const [given, code] of [
    [{ Block: '' }, 'NothingToSet'],
    [{ BlockedSenders: [''] }, 'ParameterInvalid'],
    [{ BlockedSenders: ['x.test'] }, 'ParameterInvalid'],
    [{ Block: 'x.test', Allow: 'X.test' }, 'ParameterInvalid'],
    [{ Mailbox: ANNA, BlockFromFile: tooMany }, 'TooManyEntries'],
  ] as const)
    await assert.rejects(set(given), { code });
  const request = { command: 'Set-SenderFilterConfig', parameters: { Block: 'x.test' } };
  await assert.rejects(execute(world.cluster, request, 'Recipient Administrator'), { code: 'PermissionDenied' });
  const [shown = {}] = await run('Get-SenderFilterConfig');
  assert.deepEqual(
    ['BlockedSenders', 'BlockedDomains', 'BlockedDomainsAndSubdomains', 'AllowedDomains'].map((name) => shown[name]),
    [['c@x.test', 'd@x.test', 'e@x.test'], [], ['*.y.test'], ['z.test']],
  );
});

test('receive connectors: only a listed device relays, from our domains, and never a gateway', async (t) => {
  const { world, run, send, signed } = await start(t);
  const scan = { client: '::ffff:10.0.5.20', sender: 'scanner@a.test', to: [FRIEND] };
  const create = (range: string) => run('New-ReceiveConnector', { Name: 'Scanners', RemoteIPRanges: [range] });
  await run('Set-TransportConfig', { InternalSMTPServers: ['10.9.0.5/24'] });
  for (const range of ['0.0.0.0/0', '::/0', '0.0.0.0-255.255.255.255', '198.18.0.0/23', '10.9.0.200', '10.9.0.0/16'])
    await assert.rejects(create(range), { code: 'OpenRelay' }, range);
  assert.equal(await send(scan), '550 - - -');
  await create('10.0.5.0/24');
  assert.equal(await send({ ...scan, to: [FRIEND, ANNA] }), '250 250 250 INBOX - -');
  for (const other of [{ client: '10.0.6.20' }, { sender: SENDER }, { sender: '' }])
    assert.equal(await send({ ...scan, ...other }), '550 - - -');
  assert.equal(await send({ ...scan, spam: SPAM }), '250 550 - - -');
  await run('Set-TransportConfig', { InternalSMTPServers: ['10.0.5.21'] });
  assert.equal(await send({ ...scan, client: '10.0.5.21' }), '550 - - -');
  await run('Set-ReceiveConnector', { Identity: 'scanners', Enabled: false });
  assert.equal(await send(scan), '550 - - -');
  await world.deliverWaitingMail();
  assert.equal(world.frontEnd.left.get(FRIEND)?.length, 1);
  assert.equal(signed.length, 1);
});
