/** What Search-Mailbox has deleted does not come back: not by its user, a hub's queue, a calendar or a restore. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { asOwner, ownerMethods } from '../../src/copy-api/accounts/owner-methods.ts';
import { moveMethods } from '../../src/copy-api/mailboxes/move-methods.ts';
import { SCHEDULING_INBOX } from '../../src/mail/collection-names.ts';
import { FLAG_DELETED } from '../../src/mail/flags.ts';
import { UidSet } from '../../src/mail/uid-set.ts';
import { beginSession } from '../../src/store/testing/store-world.ts';
import { ANNA, BO, CY, imipMail, meetingText, startMeetings } from '../life-cycle/start-meetings.ts';
import { startWorld } from '../life-cycle/start-world.ts';
import { SECOND } from '../life-cycle/world/names.ts';

const THIEF = 'billing@phish.test';
const PURGE = { From: THIEF, DeleteContent: true };

async function start(t: TestContext) {
  const started = await startWorld(t, [[ANNA, BO], [CY]]);
  const { world } = started;
  const at = (address: string) => {
    const group = world.groups.find(({ store }) => store.mailboxByAddress(address)) ?? assert.fail();
    return { group, store: group.store, ...(group.store.mailboxByAddress(address) ?? assert.fail()) };
  };
  const receive = async (subject: string, to: readonly string[], from = THIEF) => {
    const mail = `From: ${from}\r\nSubject: ${subject}\r\n\r\n${'Pay\r\n'.repeat(1_500)}`;
    await world.finish(world.frontEnd.connect('smtp').replyCodes(from, to, mail));
    await world.deliverWaitingMail();
  };
  /** As the self-service page does it, but it also names the items that an administrator sees. */
  const undelete = async (address: string) => {
    const { group, store, id, guid, credential: phc } = at(address);
    const session = await world.finish(beginSession(store, id));
    const ask = async ({ name: method }: { name: string }, question: Record<string, unknown>) => {
      const request = { owner: { guid, phc, session }, method, question };
      return JSON.parse(String(await world.finish(world.cluster.askActiveCopy(group.name, asOwner, request))));
    };
    const listed = await ask(ownerMethods.deletedItems, { limit: 9 });
    const items = store.deletedItems.list(id, 9).map(({ folderId, uid }) => ({ folderId, uid }));
    return [listed.length, (await ask(ownerMethods.restoreItems, { items, folderName: null })).restored];
  };
  const emptyInbox = async (address: string) => {
    const { store, id } = at(address);
    const folderId = store.folderByName(id, 'INBOX')?.id ?? 0;
    const change = { operation: 'add', flags: FLAG_DELETED, keywords: [] } as const;
    await world.finish(store.changeFlags(folderId, UidSet.of([...store.uids(folderId)]), change));
    await world.finish(store.expunge(folderId));
  };
  return { ...started, at, receive, undelete, emptyInbox };
}

test('a purge: also of what the user has deleted, during a move: only an administrator restores it', async (t) => {
  const { world, run, receive, undelete, emptyInbox, subjectsOf } = await start(t);
  await receive('mail-1', [ANNA]);
  await receive('mail-2', [ANNA], 'friend@near.test');
  await emptyInbox(ANNA);
  await receive('mail-3', [ANNA]);
  // The target has copied both as they were before the purge.
  world.cluster.crashesMoveAt = moveMethods.leaveMailbox.name;
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND }).catch(() => undefined);
  assert.partialDeepStrictEqual(await run('Search-Mailbox', PURGE), [{ Deleted: 1, Recoverable: 2, Success: true }]);
  world.cluster.crashesMoveAt = undefined;
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  await world.failOver(SECOND);
  assert.deepEqual([await undelete(ANNA), subjectsOf(ANNA)], [[1, 1], ['mail-2']]);
  assert.partialDeepStrictEqual(await run('Get-RecoverableItems', { Identity: ANNA }), [
    { Hidden: true },
    { Hidden: true },
  ]);
  await run('Restore-RecoverableItems', { Identity: ANNA });
  assert.deepEqual(subjectsOf(ANNA).sort(), ['mail-1', 'mail-2', 'mail-3']);
  assert.match(world.cluster.progress.at(-1) ?? '', /2 of the messages were purged/);
});

for (const scope of [{}, { Identity: BO }])
  test(`a purge ${JSON.stringify(scope)}: a copy waits in the hub, and its mailbox moves: it does not arrive`, async (t) => {
    const { world, run, receive, undelete, subjectsOf } = await start(t);
    await receive('mail-0', [BO], 'friend@near.test');
    await run('Set-Mailbox', { Identity: BO, ProhibitSendReceiveQuota: '12KB' });
    await receive('mail-2', [ANNA, BO]);
    await run('Search-Mailbox', { ...PURGE, ...scope });
    await run('Move-Mailbox', { Identity: [BO], TargetDatabase: SECOND });
    await run('Set-Mailbox', { Identity: BO, ProhibitSendReceiveQuota: 'unlimited' });
    world.clock.skip(3_600_000);
    await receive('mail-3', [BO]);
    assert.deepEqual(
      [await undelete(BO), subjectsOf(BO)],
      [
        [0, 0],
        ['mail-0', 'mail-3'],
      ],
    );
    assert.partialDeepStrictEqual(await run('Get-RecoverableItems', { Identity: BO }), [{ Subject: 'mail-2' }]);
  });

test('a restore: purged mail is left out unless it is asked for, and an erased source causes a warning', async (t) => {
  const { world, run, receive, emptyInbox, subjectsOf } = await start(t);
  await receive('mail-1', [ANNA]);
  await receive('mail-2', [ANNA], 'friend@near.test');
  world.cluster.backups.set('/backup', world.cluster.hosted(GROUP).log);
  await emptyInbox(ANNA);
  await run('Search-Mailbox', PURGE);
  const restore = (parameters = {}) => run('Restore-Mailbox', { Identity: ANNA, Path: '/backup', ...parameters });
  assert.partialDeepStrictEqual(await restore(), [{ Restored: 1, AlreadyThere: 0, InBackup: 2 }]);
  assert.deepEqual(subjectsOf(ANNA), ['mail-2']);
  assert.match(world.cluster.progress.join(), /Warning: Search-Mailbox has deleted 1 /);
  await restore({ IncludePurged: true });
  assert.deepEqual(subjectsOf(ANNA), ['mail-2', 'mail-1']);
  await restore({ Identity: BO, SourceMailbox: ANNA });
  assert.doesNotMatch(world.cluster.progress.join(), /erased/);
  await run('Remove-Mailbox', { Identity: ANNA, Permanent: true });
  await restore({ Identity: CY, SourceMailbox: ANNA });
  assert.match(world.cluster.progress.at(-1) ?? '', /^Warning: mailbox \w+ was erased at .*cy@a.test now has/);
});

test('a purge: invitations: an unanswered or pending one leaves the calendar, silently, and no other does', async (t) => {
  await import('../../src/dav/scheduling/purged-invitation.ts');
  const { world, run, put, receive, respond, settle, textOf, objectsOf, subjectsOf } = await startMeetings(t);
  const invite = (uid: string, organiser = THIEF) =>
    receive(THIEF, BO, imipMail(THIEF, 'REQUEST', meetingText(uid, organiser, [BO], 'DTSTAMP:20200101T000000Z')));
  await put(ANNA, meetingText('real', ANNA, [BO]));
  for (const uid of ['open', 'answered']) await invite(uid);
  await invite('real', ANNA);
  await respond(BO, 'answered', 'TENTATIVE');
  const { store } = world.cluster.hosted(GROUP);
  const blocked = Promise.withResolvers<void>();
  const writer = store.collections.writers.run(store.mailboxByAddress(BO)?.id ?? 0, () => blocked.promise);
  await invite('pending');
  const sent = subjectsOf(BO, 'Sent');
  world.clock.after(1_000, blocked.resolve);
  await Promise.all([run('Search-Mailbox', PURGE), writer]);
  await settle();
  const uids = ['real', 'answered', 'open', 'pending'];
  const inCalendar = await Array.fromAsync(uids, async (uid) => (await textOf(BO, uid)) !== '');
  assert.deepEqual([inCalendar, subjectsOf(BO, 'Sent')], [[true, true, false, false], sent]);
  assert.doesNotMatch(JSON.stringify(await objectsOf(BO, SCHEDULING_INBOX)), /UID:(open|pending)/);
  assert.deepEqual(store.deletedItems.list(store.mailboxByAddress(BO)?.id ?? 0, 9, true), []);
});
