import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import { emailLimits } from '../../store/emails/limits.ts';
import { newDelivery, newMessage } from '../../store/testing/store-world.ts';
import { JmapWorld, type Json, type TestUser } from '../testing/jmap-world.ts';

/** Each call of the result returns the changes since the call before. */
async function follow(user: TestUser, type: string, accountId = user.accountId): Promise<() => Promise<Json>> {
  let { state } = await user.call(`${type}/get`, { accountId, ids: [] });
  return async () => {
    const changes = await user.call(`${type}/changes`, { accountId, sinceState: state });
    state = changes.newState;
    return changes;
  };
}

test('mail changes: a delivery and a failover: the new email, its thread and only the counts are reported', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const [emails, threads, mailboxes] = await Promise.all([
    follow(jo, 'Email'),
    follow(jo, 'Thread'),
    follow(jo, 'Mailbox'),
  ]);
  await jo.store.deliver(newDelivery(1, ['jo@example.org']));
  world.failOver();
  const { list } = await jo.call('Thread/get');
  assert.deepEqual(list, [{ id: (await threads()).created[0], emailIds: (await emails()).created }]);
  const { updated, updatedProperties } = await mailboxes();
  assert.deepEqual(updated, [folderObjectId(jo.store, jo.inbox)]);
  assert.deepEqual(updatedProperties, ['totalEmails', 'unreadEmails', 'totalThreads', 'unreadThreads']);
  const bo = await world.addUser('bo@example.org');
  assert.deepEqual((await bo.call('Thread/get', { ids: [list[0]?.id] })).notFound, [list[0]?.id]);
});

test('mail changes: a folder is shared, renamed and withdrawn: the grantee follows it only while it is shared', async (t) => {
  const world = await JmapWorld.start(t);
  const [jo, bo] = [await world.addUser('jo@example.org'), await world.addUser('bo@example.org')];
  const grant = (id: number, rights: string) => jo.store.settings.setRights(id, { ...bo.mailbox, rights });
  await grant(jo.inbox.id, 'lr');
  const mailboxes = await follow(bo, 'Mailbox', jo.accountId);
  const folder = await jo.store.createFolder(jo.mailbox.id, 'Plans');
  const ids = [folderObjectId(jo.store, folder)];
  const hidden = await mailboxes();
  assert.deepEqual([hidden.newState, hidden.created], [hidden.oldState, []]);
  await grant(folder.id, 'lr');
  assert.deepEqual((await mailboxes()).created, ids);
  await jo.store.renameFolder(jo.mailbox.id, 'Plans', 'Ideas');
  const renamed = await mailboxes();
  assert.deepEqual([renamed.updated, renamed.updatedProperties], [ids, null]);
  await grant(folder.id, '');
  assert.deepEqual((await mailboxes()).destroyed, ids);
});

test('mail changes: an email with more duplicates than the index holds: a move and a destroy cover all', async (t) => {
  t.mock.property(emailLimits, 'messagesPerEmail', 4);
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  const fill = () => jo.store.append(jo.inbox.id, Array(10).fill(newMessage('again')));
  await fill();
  const emails = await follow(jo, 'Email');
  const { ids } = await jo.call('Email/query');
  const mailboxIds = { [folderObjectId(jo.store, await jo.store.createFolder(jo.mailbox.id, 'Plans'))]: true };
  await jo.call('Email/set', { update: { [ids[0]]: { mailboxIds } } });
  assert.deepEqual([(await emails()).updated, jo.inbox.messageCount], [ids, 0]);
  await fill();
  assert.deepEqual((await jo.call('Email/set', { destroy: ids })).destroyed, ids);
  assert.deepEqual([(await emails()).destroyed, jo.inbox.messageCount], [ids, 0]);
});
