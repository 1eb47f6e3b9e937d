import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { decodeFact } from '../../store/facts.ts';
import { returnIdOfCommand } from '../../store/messages/append-facts.ts';
import { newMessage } from '../../store/testing/store-world.ts';
import { appendEmail, assertEmail, createEmail, folderOf, getEmail, mailboxIdsOf } from '../testing/emails.ts';
import { JmapWorld, type Json, type TestUser } from '../testing/jmap-world.ts';

const FIRST = UidSet.of([1]);

async function start(...options: Parameters<typeof JmapWorld.start>) {
  const world = await JmapWorld.start(...options);
  const jo = await world.addUser('jo@example.org');
  return { world, jo, id: await appendEmail(jo, 'Subject: One\n\nText\n') };
}

/** Returns the type of the error, or what the server changed beyond the patch. */
async function update(user: TestUser, id: string, patch: object, args: object = {}): Promise<Json> {
  const response = await user.call('Email/set', { update: { [id]: patch }, ...args });
  return response.type ?? response.notUpdated?.[id].type ?? response.updated[id];
}

/** What IMAP shows. */
function messagesOf({ store, mailbox }: TestUser): string[] {
  const rows = store
    .folders(mailbox.id)
    .flatMap(({ id, name }) =>
      store.messages(id, 1, 1_000_000, 1_000).map(({ flags, keywords }) => [name, flags, ...keywords].join(' ')),
    );
  return rows.sort();
}

test('Email/set: an email with several messages: changes in all, and keeps the keywords of a removed one', async (t) => {
  const { jo, id } = await start(t);
  for (const name of ['INBOX', 'Archive']) await jo.store.copy(jo.inbox.id, FIRST, folderOf(jo, name).id);
  await jo.store.changeFlags(folderOf(jo, 'Archive').id, FIRST, { operation: 'add', flags: FLAG_SEEN, keywords: [] });
  await update(jo, id, { mailboxIds: mailboxIdsOf(jo, 'INBOX'), 'keywords/A~1b': true });
  assert.deepEqual(messagesOf(jo), ['INBOX 1 a/b', 'INBOX 1 a/b']);
  await update(jo, id, { mailboxIds: mailboxIdsOf(jo, 'Sent', 'Trash'), 'keywords/$SEEN': null });
  assert.deepEqual(messagesOf(jo), ['Sent 0 a/b', 'Trash 0 a/b']);
  assert.equal(await update(jo, id, { ...(await getEmail(jo, id)), keywords: null }), null);
  assert.deepEqual(messagesOf(jo), ['Sent 0', 'Trash 0']);
});

test('Email/set: an invalid update: changes nothing', async (t) => {
  const { jo, id } = await start(t);
  const [inbox] = Object.keys(mailboxIdsOf(jo, 'INBOX'));
  const invalid = [{ [`mailboxIds/${inbox}`]: null }, { 'mailboxIds/x': true }, { subject: 'Two' }, { other: null }];
  for (const patch of invalid)
    assert.equal(await update(jo, id, { ...patch, 'keywords/a': true }), 'invalidProperties');
  for (const patch of [[], { keywords: {}, 'keywords/a': true }, { '__proto__/a': true }])
    assert.equal(await update(jo, id, patch), 'invalidPatch');
  assert.equal(await update(jo, 'M1', {}), 'notFound');
  assert.equal(await update(jo, id, { 'keywords/a': true }, { ifInState: 'old' }), 'stateMismatch');
  assert.deepEqual(messagesOf(jo), ['INBOX 0']);
});

test('Email/set: 500 moves in a full mailbox: are one move, which the spam filter learns of', async (t) => {
  const { world, jo, id } = await start(t);
  await jo.store.append(
    jo.inbox.id,
    Array.from({ length: 499 }, (_, index) => newMessage(`${index}`)),
  );
  await jo.store.settings.setLimits(jo.mailbox.id, { messages: 500 });
  const { ids } = await jo.call('Email/query');
  const { records } = world.groups[0].journal;
  const before = records.length;
  const patch = { mailboxIds: mailboxIdsOf(jo, 'Junk'), 'keywords/$seen': true };
  await jo.call('Email/set', { update: Object.fromEntries(ids.map((each: string) => [each, patch])) });
  const types = records.slice(before).map(({ kind, payload }) => decodeFact(kind, payload).type);
  assert.deepEqual(
    types.filter((type) => /^(Flags|Messages)/.test(type)),
    ['FlagsChanged', 'MessagesMoved', 'MessagesSaved'],
  );
  const taught = records.slice(before).flatMap(({ kind, payload }) => {
    const fact = decodeFact(kind, payload);
    return fact.type === 'LessonsSet' ? [[fact.isSpam, fact.bodyIds.length]] : [];
  });
  assert.deepEqual(taught, [[true, 500]]);
  assert.equal((await createEmail(jo, {})).type, 'overQuota');
  await jo.store.settings.setLimits(jo.mailbox.id, { messages: 501 });
  assert.equal(
    await update(jo, id, { mailboxIds: mailboxIdsOf(jo, 'Junk', 'Sent', 'INBOX'), keywords: {} }),
    'overQuota',
  );
  assert.equal((await createEmail(jo, { mailboxIds: mailboxIdsOf(jo, 'Sent', 'INBOX') })).type, 'overQuota');
  assert.deepEqual(messagesOf(jo), Array(500).fill('Junk 1'));
  const copy = { mailboxIds: mailboxIdsOf(jo, 'Junk', 'Sent') };
  const { updated, notUpdated } = await jo.call('Email/set', { update: { [ids[0]]: copy, [ids[1]]: copy } });
  assert.deepEqual([updated, notUpdated[ids[1]].type], [{ [ids[0]]: null }, 'overQuota']);
});

test('Email/set: destroy: leaves a deleted item, and without retention only on hold', async (t) => {
  const { jo, id } = await start(t);
  const destroy = async (emailId: string): Promise<number> => {
    assert.deepEqual((await jo.call('Email/set', { destroy: [emailId] })).destroyed, [emailId]);
    return jo.store.deletedItems.list(jo.mailbox.id, 9).length;
  };
  assert.equal(await destroy(id), 1);
  await jo.store.settings.setLimits(jo.mailbox.id, { retentionMs: 0 });
  assert.equal(await destroy(await appendEmail(jo, 'Subject: Two\n\n')), 1);
  await jo.store.settings.set(jo.mailbox.id, { isOnHold: true });
  assert.equal(await destroy(await appendEmail(jo, 'Subject: Three\n\n')), 2);
  assert.equal((await jo.call('Email/set', { destroy: [id] })).notDestroyed[id].type, 'notFound');
});

test('Email/set: destroying drafts: only a replaced, unsent version without a hold leaves no deleted item', async (t) => {
  const { world, jo } = await start(t);
  let saves = 0;
  const save = async (messageId = 'a@x'): Promise<string> => {
    const header = { messageId: [messageId], references: ['a@x'], subject: `${saves++}` };
    const addresses = [{ email: 'jo@example.org' }];
    return (await createEmail(jo, { ...header, from: addresses, to: addresses, keywords: { $draft: true } })).id;
  };
  const retained = async (...destroy: string[]): Promise<number> => {
    const before = jo.store.deletedItems.list(jo.mailbox.id, 99).length;
    assert.deepEqual((await jo.call('Email/set', { destroy })).destroyed, destroy);
    return jo.store.deletedItems.list(jo.mailbox.id, 99).length - before;
  };
  const received = await appendEmail(jo, 'Message-ID: <a@x>\n\n');
  await update(jo, received, { 'keywords/$draft': true, mailboxIds: mailboxIdsOf(jo, 'Drafts') });
  const [otherReply, replaced, sent, held] = [await save('b@x'), await save(), await save(), await save()];
  const identityId = (await jo.call('Identity/get')).list[0].id;
  assert.ok((await jo.call('EmailSubmission/set', { create: { a: { identityId, emailId: sent } } })).created);
  world.failOver();
  assert.equal(await retained(replaced, received), 1);
  assert.equal(await retained(otherReply, sent), 2);
  assert.equal(await retained(await save(), await save()), 2);
  await save();
  await jo.store.settings.set(jo.mailbox.id, { isOnHold: true });
  assert.equal(await retained(held), 1);
});

test('Email/set: another session writes between planning and recording: its change is not lost', async (t) => {
  const { jo, id } = await start(t);
  const edit = jo.store.editMessages.bind(jo.store);
  const { mock } = t.mock.method(jo.store, 'editMessages');
  const beforeEdit = (change: () => Promise<unknown>) =>
    mock.mockImplementationOnce((...args) => change().then(() => edit(...args)));
  const flag = (flags: number) => () =>
    jo.store.changeFlags(jo.inbox.id, FIRST, { operation: 'add', flags, keywords: [] });
  beforeEdit(flag(FLAG_FLAGGED));
  await update(jo, id, { 'keywords/a': true });
  assert.deepEqual(messagesOf(jo), ['INBOX 4 a']);
  const state = async (): Promise<string> => (await jo.call('Email/get', { ids: [] })).state;
  beforeEdit(flag(FLAG_SEEN));
  assert.equal(await update(jo, id, { keywords: {} }, { ifInState: await state() }), 'stateMismatch');
  const ifInState = await state();
  const { oldState, newState } = await jo.call('Email/set', { ifInState, update: { [id]: { keywords: {} } } });
  assert.deepEqual([oldState, newState], [ifInState, await state()]);
  beforeEdit(flag(FLAG_FLAGGED));
  const create = { a: { mailboxIds: mailboxIdsOf(jo, 'Sent') } };
  const { notDestroyed } = await jo.call('Email/set', { ifInState: newState, create, destroy: [id] });
  assert.deepEqual([notDestroyed[id].type, messagesOf(jo)], ['stateMismatch', ['INBOX 4', 'Sent 0']]);
  beforeEdit(() => appendEmail(jo, 'Subject: Two\n\n'));
  assert.equal((await jo.call('Email/set', { destroy: [id] })).oldState, null);
});

test("Email/set: shared folders: allow what the user's rights allow, and hide the other folders", async (t) => {
  const { world, jo, id } = await start(t);
  const [al, shared] = [await world.addUser('al@example.org'), { accountId: jo.accountId }];
  const grant = (name: string, rights: string) =>
    jo.store.settings.setRights(folderOf(jo, name).id, { ...al.mailbox, rights });
  const hidden = await createEmail(jo, {});
  await jo.store.copy(jo.inbox.id, FIRST, folderOf(jo, 'Sent').id);
  await grant('INBOX', 'lrs');
  await grant('Archive', 'lri');
  await assertEmail(al, id, { mailboxIds: mailboxIdsOf(jo, 'INBOX') }, shared);
  assert.equal(await al.download(hidden.blobId, jo.accountId), undefined);
  const move = { mailboxIds: mailboxIdsOf(jo, 'Archive') };
  for (const patch of [move, { 'keywords/a': true }]) assert.equal(await update(al, id, patch, shared), 'forbidden');
  const create = { a: { mailboxIds: mailboxIdsOf(jo, 'Archive', 'INBOX') } };
  const { notCreated, notDestroyed } = await al.call('Email/set', { ...shared, create, destroy: [id, hidden.id] });
  assert.deepEqual(
    [notCreated.a.type, notDestroyed[id].type, notDestroyed[hidden.id].type],
    ['forbidden', 'forbidden', 'notFound'],
  );
  assert.equal(await update(al, id, { 'keywords/$seen': true }, shared), null);
  await grant('INBOX', 'lrte');
  assert.deepEqual(await update(al, id, move, shared), { keywords: {} });
  assert.deepEqual(messagesOf(jo), ['Archive 0', 'Drafts 0', 'Sent 0']);
});

test('Email/set: a failover after any record: no email is in no folder, and the retry does the rest once', async (t) => {
  for (let [lost, recorded] = [0, 0]; lost <= recorded; lost++) {
    const { world, jo, id } = await start(t);
    const old = await appendEmail(jo, 'Subject: Old\n\n');
    const args = {
      ifInState: (await jo.call('Email/get', { ids: [] })).state,
      create: { draft: { mailboxIds: mailboxIdsOf(jo, 'Drafts', 'Junk'), subject: 'New' } },
      update: { [id]: { mailboxIds: mailboxIdsOf(jo, 'Sent', 'Archive'), 'keywords/a': true } },
      destroy: [old],
    };
    const send = async () =>
      (await jo.request([['Email/set', args, '0']], { idempotencyKey: 'key' })).methodResponses[0][1];
    const { records } = world.groups[0].journal;
    const before = records.length;
    await send();
    recorded = records.length - before;
    world.failOver(lost, { isLossy: false });
    await world.clock.advance(2_000);
    await getEmail(jo, id);
    const { created, updated, destroyed } = await send();
    assert.deepEqual([updated, destroyed], [{ [id]: null }, [old]], `${lost} records lost`);
    assert.deepEqual(messagesOf(jo), ['Archive 0 a', 'Drafts 0', 'Junk 0', 'Sent 0 a'], `${lost} records lost`);
    await assertEmail(jo, created.draft.id, args.create.draft);
  }
});

test('Email/set: the old copy returns a lost draft before the retry: the retry reports that draft', async (t) => {
  const { world, jo } = await start(t);
  const create = { draft: { mailboxIds: mailboxIdsOf(jo, 'Drafts', 'Junk') } };
  const send = async () =>
    (await jo.request([['Email/set', { create }, '0']], { idempotencyKey: 'key' })).methodResponses[0][1].created.draft;
  const { records } = world.groups[0].journal;
  const before = records.length;
  const { mock } = t.mock.method(jo.store, 'append');
  const created = await send();
  const [folderId, [message], once]: Json = mock.calls[0]?.arguments ?? assert.fail();
  world.failOver(records.length - before);
  await world.clock.advance(2_000);
  await jo.store.returnMessage(folderId, { ...message, returnId: returnIdOfCommand(once, 0) });
  assert.deepEqual(await send(), created);
  assert.deepEqual(messagesOf(jo), ['Drafts 0', 'INBOX 0', 'Junk 0']);
});

test('Email/copy: to another storage group: keeps bytes and metadata, and destroys only what was copied', async (t) => {
  const { world, jo, id } = await start(t);
  const team = await world.addUser('team@example.org', 1);
  const kept = await appendEmail(jo, 'Subject: Kept\n\n');
  const mailboxIds = mailboxIdsOf(team, 'INBOX');
  const create = { a: { id, mailboxIds }, b: { id: kept, mailboxIds, subject: 'x' }, c: { id: 'M1', mailboxIds } };
  const args = { fromAccountId: jo.accountId, accountId: team.accountId, create, onSuccessDestroyOriginal: true };
  assert.equal((await team.call('Email/copy', args)).type, 'fromAccountNotFound');
  await team.store.recipients.access.setAccess(team.mailbox.id, jo.mailbox.guid, 'full');
  assert.equal((await jo.call('Email/copy', { ...args, ifFromInState: 'old' })).type, 'stateMismatch');
  assert.equal((await jo.call('Email/copy', { ...args, accountId: jo.accountId })).type, 'invalidArguments');
  await update(jo, id, { 'keywords/a': true });
  const original = await getEmail(jo, id);
  const [[, { created, notCreated }], [name, { destroyed }]] = (await jo.request([['Email/copy', args, '0']]))
    .methodResponses;
  assert.deepEqual(
    [notCreated.b.type, notCreated.c.type, name, destroyed],
    ['invalidProperties', 'notFound', 'Email/set', [id]],
  );
  assert.deepEqual(await getEmail(team, created.a.id), { ...original, mailboxIds });
});
