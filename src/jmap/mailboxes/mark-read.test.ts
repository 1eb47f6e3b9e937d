import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import { newMessage } from '../../store/testing/store-world.ts';
import { jmapLimits } from '../core/limits.ts';
import { folderOf } from '../testing/emails.ts';
import { JmapWorld } from '../testing/jmap-world.ts';

/** Archive has a message with each of these flags. */
async function start(t: TestContext, flags: readonly number[]) {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const folder = folderOf(jo, 'Archive');
  for (let at = 0; at < flags.length; at += 100) {
    const messages = flags.slice(at, at + 100).map((each, n) => newMessage(`news ${at + n}`, { flags: each }));
    await jo.store.append(folder.id, messages);
  }
  const stored = () => jo.store.messages(folder.id, 1, flags.length, flags.length).map((row) => row.flags);
  return { world, jo, folder, stored, id: folderObjectId(jo.store, folder) };
}

test('Mailbox/markRead: more messages than one call takes: all are read, and markUnread undoes exactly that', async (t) => {
  const { markedMessages } = jmapLimits;
  const flagsAt = (at: number) => (at % 9 === 0 ? FLAG_SEEN : 0) | (at % 7 === 0 ? FLAG_FLAGGED : 0);
  const flags = Array.from({ length: markedMessages + 1_000 }, (_, at) => flagsAt(at));
  const { jo, id, stored } = await start(t, flags);
  const first = await jo.call('Mailbox/markRead', { id });
  const second = await jo.call('Mailbox/markRead', { id, afterUid: first.afterUid });
  assert.deepEqual([typeof first.afterUid, second.afterUid], ['number', null]);
  assert.deepEqual(
    stored(),
    flags.map((each) => each | FLAG_SEEN),
  );
  assert.partialDeepStrictEqual(await jo.call('Mailbox/markRead', { id }), { uids: null, afterUid: null });
  for (const { uids } of [first, second]) await jo.call('Mailbox/markUnread', { id, uids });
  assert.deepEqual(stored(), flags);
});

test('Mailbox/markRead: a failover after any record: the retry reports every message that was unread', async (t) => {
  for (let [lost, recorded] = [0, 0]; lost <= recorded; lost++) {
    const { world, jo, id, stored } = await start(t, [0, FLAG_SEEN, 0, 0]);
    const send = () => jo.request([['Mailbox/markRead', { id }, '0']], { idempotencyKey: 'key' });
    const { records } = world.groups[0].journal;
    const before = records.length;
    await send();
    recorded = records.length - before;
    world.failOver(lost, { isLossy: false });
    await world.clock.advance(2_000);
    assert.equal((await send()).methodResponses[0][1].uids, '1,3:4', `${lost} records lost`);
    assert.deepEqual(stored(), Array(4).fill(FLAG_SEEN));
  }
});

test('Mailbox/markRead and markUnread: a missing right, an unlisted mailbox or too many UIDs: nothing changes', async (t) => {
  const { world, jo, id, folder, stored } = await start(t, [0, FLAG_SEEN]);
  const kim = await world.addUser('kim@example.org');
  const errors = (user = kim, accountId = jo.accountId) =>
    Array.fromAsync(['markRead', 'markUnread'], async (name) => {
      return (await user.call(`Mailbox/${name}`, { accountId, id, uids: '2' })).type;
    });
  await jo.store.settings.setRights(jo.inbox.id, { ...kim.user, rights: 'lrs' });
  assert.deepEqual(await errors(), ['notFound', 'notFound']);
  assert.deepEqual(await errors(kim, kim.accountId), ['notFound', 'notFound']);
  for (const rights of ['lr', 'ls']) {
    await jo.store.settings.setRights(folder.id, { ...kim.user, rights });
    assert.deepEqual(await errors(), ['forbidden', 'forbidden'], rights);
  }
  assert.equal((await jo.call('Mailbox/markRead', { id, afterUid: Number.MAX_SAFE_INTEGER })).uids, null);
  for (const uids of ['1:*', '', `1:${jmapLimits.markedMessages + 1}`])
    assert.equal((await jo.call('Mailbox/markUnread', { id, uids })).type, 'invalidArguments', uids);
  assert.deepEqual(stored(), [0, FLAG_SEEN]);
});
