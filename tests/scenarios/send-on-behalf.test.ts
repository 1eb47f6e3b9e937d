/** Send on Behalf and the copies in a mailbox's Sent folder, with the real hub, commands, failovers and moves. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { HOUR_MS } from '../../src/base/units.ts';
import { accountIdOf } from '../../src/jmap/core/protocol.ts';
import { FLAG_SEEN } from '../../src/mail/flags.ts';
import { parseMessage } from '../../src/mail/message/mime.ts';
import { UidSet } from '../../src/mail/uid-set.ts';
import { emailIdOf } from '../../src/mailbox/account/object-ids.ts';
import { SENT_COPY_SEARCH_UIDS } from '../../src/store/limits.ts';
import { newMessage } from '../../src/store/testing/store-world.ts';
import type { HubOptions } from '../../src/transport/hub.ts';
import { Route } from '../../src/transport/route.ts';
import { startWorld } from '../life-cycle/start-world.ts';
import { JmapAccess } from '../life-cycle/world/jmap-access.ts';
import { FRIEND, HELP_DESK, SECOND, STORAGE_GROUPS } from '../life-cycle/world/names.ts';
import { replace } from '../life-cycle/world/replace.ts';

const [ANNA, BO, CY, INFO, EVA] = ['anna@a.test', 'bo@a.test', 'cy@a.test', 'info@a.test', 'eva@b.test'];

const textOf = (subject: string, fields = `From: ${INFO}`): string =>
  `${fields}\r\nTo: ${BO}\r\nSubject: ${subject}\r\nMessage-ID: <${subject}@a.test>\r\n\r\nHello\r\n`;
const sendersIn = (message: unknown) => String(message).match(/^Sender: .*$/gim) ?? [];

/** Anna may send on behalf of Info, which is in the other storage group, and gets a copy. */
async function start(t: TestContext, hub: Partial<HubOptions> = {}) {
  const started = await startWorld(
    t,
    [
      [ANNA, BO],
      [CY, EVA],
    ],
    hub,
  );
  const { world, run, logIn } = started;
  await run('New-Mailbox', { Identity: INFO, Shared: true, StorageGroup: SECOND });
  const set = (parameters: object, caller = 'a.test') =>
    world.execute(caller, 'Set-Mailbox', { Identity: INFO, ...parameters });
  await set({ GrantSendOnBehalfTo: [ANNA], MessageCopyForSendOnBehalfEnabled: true });
  /** Resolves to the code of the last reply. */
  const submit = async (text: string, { user = ANNA, sender = INFO, to = [BO] } = {}) =>
    (await world.finish((await logIn(user)).replyCodes(sender, to, text))).at(-1);
  const folderOf = (address: string, name: string) => {
    const { store } = present(
      world.groups.find((each) => each.store.mailboxByAddress(address)),
      'It exists',
    );
    const mailboxId = store.mailboxByAddress(address)?.id ?? 0;
    return { store, mailboxId, id: store.folderByName(mailboxId, name)?.id ?? 0 };
  };
  const append = async (address: string, name: string, text: string) => {
    const [{ store, id }, bytes] = [folderOf(address, name), Buffer.from(text)];
    const { uids } = await world.finish(store.append(id, [newMessage('', { bytes, structure: parseMessage(bytes) })]));
    return emailIdOf(store, store.message(id, uids[0] ?? 0)?.bodyId ?? 0);
  };
  const wait = async () => {
    world.clock.skip(HOUR_MS);
    await world.deliverWaitingMail();
    await world.deliverWaitingMail();
  };
  return { ...started, set, submit, folderOf, append, wait };
}

test('send on behalf: SMTP: the Sender field names the user, whatever the client writes, until she has Send As', async (t) => {
  const { run, submit, messagesOf, subjectsOf } = await start(t);
  const headers = [
    `From: ${INFO}`,
    `From: Info <info+shop@a.test>\r\nSender: ${CY}\r\nsender: ${INFO}`,
    `From: "${INFO}" <${ANNA}>`,
    `From: ${ANNA}\r\nSender: ${INFO}`,
    `From: ${FRIEND}\r\nResent-From: ${INFO}`,
    `From: ${INFO}, ${FRIEND}\r\nResent-From: ${ANNA}`,
  ];
  for (const [index, fields] of headers.entries())
    assert.equal(await submit(textOf(`mail-${index}`, fields), { sender: index % 2 ? ANNA : INFO }), 250, fields);
  assert.deepEqual(messagesOf(BO).map(sendersIn), Array(headers.length).fill([`Sender: <${ANNA}>`]));
  assert.deepEqual(subjectsOf(INFO, 'Sent'), ['mail-0', 'mail-1']);
  assert.equal(await submit(textOf('mail-x', `From: ${INFO}, ${CY}`)), 550);
  assert.equal(await submit(textOf('mail-x', `From: ${ANNA}\r\nSender: ${CY}`)), 550);
  assert.equal(await submit(textOf('mail-x'), { user: CY, sender: CY }), 550);
  await run('Add-ADPermission', { Identity: INFO, User: ANNA });
  await submit(textOf('mail-as'));
  assert.deepEqual([sendersIn(messagesOf(BO).at(-1)), subjectsOf(INFO, 'Sent').length], [[], 2]);
  await run('Set-Mailbox', { Identity: INFO, MessageCopyForSentAsEnabled: true });
  await submit(textOf('mail-copied'));
  assert.equal(subjectsOf(INFO, 'Sent').at(-1), 'mail-copied');
});

test('send on behalf: the mail is signed with its Sender, journaled once, and judged and counted as hers', async (t) => {
  const signed: string[] = [];
  const sign = async (message: Buffer) => Buffer.alloc(0, signed.push(String(message)));
  const { world, run, submit, subjectsOf } = await start(t, { signer: { sign } });
  await run('New-TransportRule', { Name: 'journal', From: [INFO], BlindCopyTo: [CY] });
  await run('New-TransportRule', { Name: 'stop', From: [ANNA], SentTo: [EVA], RejectMessageReasonText: 'No' });
  await run('Set-Mailbox', { Identity: ANNA, ExternalRecipientsPerHour: '1' });
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [BO] });
  await run('Set-DistributionGroup', { Identity: 'all@a.test', AcceptMessagesOnlyFrom: [INFO] });
  const codes = [];
  for (const [index, to] of [FRIEND, FRIEND, EVA, 'all@a.test'].entries())
    codes.push((await submit(textOf(`mail-${index}`), { to: [to] })) === 250);
  await world.deliverWaitingMail();
  assert.deepEqual(codes, [true, false, false, false]);
  assert.deepEqual(signed.map(sendersIn), [[`Sender: <${ANNA}>`]]);
  assert.deepEqual([subjectsOf(CY), subjectsOf(INFO, 'Sent')], [['mail-0'], ['mail-0']]);
});

test('sent copy: is read and in Sent, even a deleted one, and meets no script, forwarding or automatic reply', async (t) => {
  const { world, run, set, submit, folderOf, messagesOf, subjectsOf } = await start(t);
  const Script = `require ["vacation"]; vacation "Away"; redirect "${FRIEND}"; discard;`;
  await run('Set-SieveScript', { Identity: 'own', Mailbox: INFO, Script, Active: true });
  await set({ ForwardingAddress: CY });
  const { store, mailboxId } = folderOf(INFO, 'Sent');
  await world.finish(store.deleteFolder(mailboxId, 'Sent'));
  await submit(textOf('mail-1'));
  const receipt = textOf('mail-2', `From: ${INFO}\r\nContent-Type: multipart/report; boundary=b`);
  assert.equal(await submit(receipt, { sender: '' }), 250);
  await world.deliverWaitingMail();
  assert.deepEqual([subjectsOf(INFO, 'Sent'), world.frontEnd.left.size], [['mail-1'], 0]);
  assert.deepEqual([subjectsOf(INFO), subjectsOf(CY), messagesOf(ANNA)], [[], [], []]);
  assert.match(
    String(messagesOf(INFO, 'Sent')),
    /^Received: [^<]*logged in as\s+anna@a\.test.*\r\nSender: <anna@a\.test>\r\n/s,
  );
  assert.equal(store.message(folderOf(INFO, 'Sent').id, 1)?.flags, FLAG_SEEN);
  assert.equal(store.folderByName(mailboxId, 'Sent')?.specialUse, '\\Sent');
});

test('sent copy: a full mailbox: the mail leaves, and the copy follows when there is room, after a rename and a move', async (t) => {
  const { run, set, submit, append, wait, subjectsOf } = await start(t);
  await append(INFO, 'INBOX', textOf('filler'));
  await set({ MessageLimit: '1' });
  assert.equal(await submit(textOf('mail-1')), 250);
  await wait();
  assert.deepEqual([subjectsOf(BO), subjectsOf(INFO, 'Sent'), subjectsOf(ANNA)], [['mail-1'], [], []]);
  await set({ PrimarySmtpAddress: 'shop@a.test' });
  await set({ RemoveEmailAddress: [INFO] });
  await run('New-Mailbox', { Identity: INFO, Shared: true, StorageGroup: SECOND });
  await run('Move-Mailbox', { Identity: ['shop@a.test'], TargetDatabase: STORAGE_GROUPS[0] });
  await set({ Identity: 'shop@a.test', MessageLimit: 'unlimited' });
  await wait();
  assert.deepEqual([subjectsOf('shop@a.test', 'Sent'), subjectsOf(INFO, 'Sent')], [['mail-1'], []]);
});

test('sent copy: its storage group fails before or after it has taken the copy: the mail leaves, and there is one copy', async (t) => {
  for (const mode of ['sync', 'sync-strict', 'async'] as const)
    for (const isTaken of [false, true]) {
      const { world, submit, wait, subjectsOf } = await start(t);
      world.frontEnd.mode = mode;
      const undo = replace(
        Route.prototype,
        'take',
        (take) =>
          async function (this: Route, delivery) {
            if (this.storageGroup !== SECOND) return take.call(this, delivery);
            if (isTaken) await take.call(this, delivery);
            world.cluster.hosted(SECOND).stop();
            return isTaken ? { kind: 'unknown' } : take.call(this, delivery);
          },
      );
      assert.equal(await submit(textOf('mail-1')).finally(undo), 250);
      await world.failOver(SECOND);
      await wait();
      assert.deepEqual([subjectsOf(BO), subjectsOf(INFO, 'Sent')], [['mail-1'], ['mail-1']], `${mode} ${isTaken}`);
    }
});

test("sent copy: the mail client files the message there too, before or afterwards: only the client's copy stays", async (t) => {
  const { world, submit, append, folderOf, messagesOf } = await start(t);
  const own = (subject: string) => textOf(subject, `From: ${INFO}\r\nBcc: ${CY}`);
  await append(INFO, 'Sent', own('mail-1'));
  for (const subject of ['mail-1', 'mail-2', 'mail-3']) await submit(textOf(subject));
  await append(INFO, 'Sent', own('mail-2'));
  await append(INFO, 'Drafts', own('mail-3'));
  const { store, id } = folderOf(INFO, 'Drafts');
  await world.finish(store.move(id, UidSet.of([1]), folderOf(INFO, 'Sent').id));
  assert.deepEqual(messagesOf(INFO, 'Sent').map(String), ['mail-1', 'mail-2', 'mail-3'].map(own));
  await submit(textOf('mail-1').replace(`To: ${BO}`, `To: ${CY}`));
  assert.equal(messagesOf(INFO, 'Sent').length, 4, 'another message with a known Message-ID');
});

test('send on behalf: JMAP: at once, scheduled or undone, from either account: a Sender field, and one copy', async (t) => {
  const { world, run, set, append, folderOf, wait, messagesOf, subjectsOf } = await start(t);
  await run('Add-MailboxPermission', { Identity: INFO, User: ANNA });
  const access = new JmapAccess(world);
  const call = (owner: string, name: string, args: object = {}) =>
    access.call(access.userAt(ANNA), name, { accountId: accountIdOf(access.userAt(owner)), ...args });
  const send = async (owner: string, subject: string, parameters: object | null = null, isFiled = true) => {
    const emailId = await append(owner, 'Drafts', textOf(subject));
    const identity = (await call(owner, 'Identity/get')).list.find(({ email }: { email: string }) => email === INFO);
    const [sent] = (await call(owner, 'Mailbox/query', { filter: { role: 'sent' } })).ids;
    const envelope = { mailFrom: { email: INFO, parameters }, rcptTo: [{ email: BO }] };
    const after = isFiled
      ? { onSuccessUpdateEmail: { '#s': { mailboxIds: { [sent]: true } } } }
      : { onSuccessDestroyEmail: ['#s'] };
    const create = { s: { emailId, identityId: identity.id, envelope } };
    return (await call(owner, 'EmailSubmission/set', { create, ...after })).created.s.id;
  };
  await send(ANNA, 'mail-1');
  await send(INFO, 'mail-2');
  await send(INFO, 'mail-3', null, false);
  await send(ANNA, 'mail-4', { HOLDFOR: '600' });
  await send(INFO, 'mail-5', { HOLDFOR: '1200' });
  const undone = await send(ANNA, 'mail-undone', { HOLDFOR: '600' });
  await call(ANNA, 'EmailSubmission/set', { update: { [undone]: { undoStatus: 'canceled' } } });
  const { store, id } = folderOf(INFO, 'Sent');
  await world.finish(
    store.append(
      id,
      Array.from({ length: SENT_COPY_SEARCH_UIDS }, () => newMessage('other')),
    ),
  );
  for (const group of STORAGE_GROUPS) await world.failOver(group);
  await wait();
  const all = ['mail-1', 'mail-2', 'mail-3', 'mail-4', 'mail-5'];
  assert.deepEqual([subjectsOf(BO).sort(), subjectsOf(INFO, 'Sent').sort()], [all, all]);
  assert.deepEqual(messagesOf(BO).map(sendersIn), Array(5).fill([`Sender: <${ANNA}>`]));
  const delegations = async () =>
    (await call(ANNA, 'Identity/get', { properties: ['delegation'] })).list.map(
      (each: { delegation: unknown }) => each.delegation,
    );
  const accountId = accountIdOf(access.userAt(INFO));
  assert.deepEqual(await delegations(), [null, { accountId, isOnBehalf: true }]);
  await run('Add-MailboxPermission', { Identity: INFO, User: ANNA, SendAs: true });
  assert.deepEqual(await delegations(), [null, { accountId, isOnBehalf: false }]);
  await run('Remove-ADPermission', { Identity: INFO, User: ANNA, ExtendedRights: 'Send-As' });
  await send(ANNA, 'mail-revoked', { HOLDFOR: '600' });
  await set({ GrantSendOnBehalfTo: ['none'] });
  await wait();
  assert.deepEqual([subjectsOf(BO).length, subjectsOf(INFO, 'Sent').length], [5, 5]);
  assert.equal((await call(ANNA, 'Identity/get')).list.length, 1);
});

test('send on behalf: who may grant and see it: a customer only within its domains, the help desk only while it is shared', async (t) => {
  const { world, run, set } = await start(t);
  const listed = async (caller = 'operator') =>
    (await world.execute(caller, 'Get-Mailbox', { Identity: INFO }))[0]?.['GrantSendOnBehalfTo'];
  await assert.rejects(set({ AddSendOnBehalfTo: [EVA], DisplayName: 'Other' }), { code: 'MailboxNotFound' });
  await set({ AddSendOnBehalfTo: [EVA] }, 'operator');
  await set({ GrantSendOnBehalfTo: [BO] });
  assert.deepEqual([await listed(), await listed('a.test')], [[EVA, BO], [BO]]);
  const rights = async (Identity: string) =>
    (await run('Get-MailboxAccess', { Identity })).filter((row) => /Behalf/.test(String(row['Type'])));
  assert.deepEqual(
    (await rights(INFO)).map((row) => row['Name']),
    [EVA, BO],
  );
  assert.equal((await rights(BO))[0]?.['EndWith'], `Set-Mailbox ${INFO} -RemoveSendOnBehalfTo ${BO}`);
  await assert.rejects(set({ RemoveSendOnBehalfTo: [CY] }), { code: 'PermissionNotFound' });
  await assert.rejects(set({ Identity: CY, GrantSendOnBehalfTo: [BO] }, HELP_DESK), { code: 'PermissionDenied' });
  await set({ AddSendOnBehalfTo: [CY] }, HELP_DESK);
  await set({ Type: 'Regular' }, HELP_DESK);
  assert.deepEqual(await listed(), []);
});
