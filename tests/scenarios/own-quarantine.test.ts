/** What a user sees of the spam quarantine, and what she can release. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { directoryLimits } from '../../src/copy-api/limits.ts';
import { defaultSelfServiceSettings } from '../../src/settings/self-service-settings.ts';
import { defaultTransportSettings } from '../../src/settings/transport-settings.ts';
import { QUARANTINE_INDEX } from '../../src/store/limits.ts';
import { Queries } from '../../src/store/queries.ts';
import { SpamQuarantine } from '../../src/store/spam-quarantine/spam-quarantine.ts';
import type { Visit } from '../../src/web/server/self-service/action.ts';
import { quarantineActions as actions } from '../../src/web/server/self-service/quarantine-actions.ts';
import { PASSWORD, startWorld } from '../life-cycle/start-world.ts';
import { SECOND, STORAGE_GROUPS } from '../life-cycle/world/names.ts';
import { FORGED, filterByWords } from '../support/filter-by-words.ts';

const [FIRST = ''] = STORAGE_GROUPS;
const [ANNA, BO, EVA, HELD, SENDER] = ['anna@a.test', 'bo@a.test', 'eva@b.test', 'held@b.test', 'x@far.test'];
const GONE = { code: 'NotQuarantined' };

/** The quarantine mailbox is in another storage group than Anna and Bo. */
async function start(t: TestContext) {
  const hub = { ...filterByWords, settings: () => defaultTransportSettings };
  const parts = await startWorld(
    t,
    [
      [ANNA, BO],
      [EVA, HELD],
    ],
    hub,
  );
  const { world, run } = parts;
  await run('Set-ContentFilterConfig', { QuarantineMailbox: HELD });
  const settings = { ...defaultSelfServiceSettings };
  const send = async (to: readonly string[], subject: string, text = 'Hello') => {
    const message = `From: Shop <${SENDER}>\r\nTo: ${to.join()}\r\nSubject: ${subject}\r\n\r\n${text}\r\n`;
    assert.equal((await world.finish(world.frontEnd.connect('smtp').replyCodes(SENDER, to, message))).at(-1), 250);
    await world.deliverWaitingMail();
    return String((await run('Get-QuarantineMessage', { Subject: subject }))[0]?.['Identity']);
  };
  const open = async (user: string) => {
    const mailbox = await world.finish(world.frontEnd.openSettings(user, PASSWORD));
    const visit = {
      mailbox,
      finders: world.cluster.finders,
      settings: () => settings,
      log: t.mock.fn(),
    } as unknown as Visit;
    const list = (search = '') => world.finish(actions.quarantine.run(visit, { search }));
    const preview = (id: string) => world.finish(actions['preview-quarantined'].run(visit, { id }));
    const release = (id: string) => world.finish(actions['release-quarantined'].run(visit, { id }));
    const subjects = async (search?: string) => (await list(search)).messages.map(({ subject }) => subject);
    const cannotReach = async (id: string, problem: object = GONE) => {
      assert.match(id, /^\d+-/);
      for (const request of [preview, release]) await assert.rejects(request(id), problem);
    };
    return { list, preview, release, subjects, cannotReach };
  };
  const inbox = async (user: string) => {
    await world.deliverWaitingMail();
    return parts.messagesOf(user).map((each) => /Subject: (.*)/.exec(String(each))?.[1]);
  };
  return { ...parts, settings, send, open, inbox };
}

test('own quarantine: one message for three users: each sees no other, and releases it once, for herself', async (t) => {
  const { world, run, send, open, inbox } = await start(t);
  const id = await send([ANNA, BO, EVA], 'spam 1');
  const [anna, secondTab, eva] = [await open(ANNA), await open(ANNA), await open(EVA)];
  const [listed, previewed] = [await anna.list(), await anna.preview(id)];
  assert.deepEqual(previewed, { attachments: [], lines: ['Hello'] });
  const [{ from, reason } = assert.fail()] = listed.messages;
  assert.deepEqual([from, reason.score, reason.required, listed.isComplete], [`${SENDER} (Shop)`, 9, 6, true]);
  assert.doesNotMatch(JSON.stringify(listed), /@[ab]\.test/);
  await anna.release(id);
  await secondTab.cannotReach(id);
  assert.deepEqual([await anna.subjects(), await eva.subjects()], [[], ['spam 1']]);
  assert.deepEqual([await inbox(ANNA), await inbox(BO), await inbox(EVA)], [['spam 1'], [], []]);
  const tracked = world.cluster.hosted(SECOND).tracked.map(({ kind, detail }) => `${kind} ${detail}`);
  assert.match(tracked.join('\n'), /^QUARANTINE .*spam begins at 6\.0: it resembles.*\nQUEUE .*by its recipient$/m);
  await run('Release-QuarantineMessage', { Identity: id });
  assert.deepEqual([await inbox(ANNA), await inbox(BO), await eva.subjects()], [['spam 1'], ['spam 1'], []]);
});

test('own quarantine: spam that also has a virus, fails DMARC or meets a rule: she cannot reach it', async (t) => {
  const { run, send, open } = await start(t);
  await run('New-TransportRule', { Name: 'hold', SubjectContainsWords: ['ruled'], Quarantine: true });
  const anna = await open(ANNA);
  for (const subject of ['spam virus', `spam ${FORGED}`, 'spam ruled', 'only ruled'])
    await anna.cannotReach(await send([ANNA], subject));
  assert.deepEqual(await anna.subjects(), []);
});

test('own quarantine: aliases, a rename and a reused address: the mail stays with its recipient', async (t) => {
  const { run, send, open, inbox } = await start(t);
  await run('Set-Mailbox', { Identity: ANNA, AddEmailAddress: ['sales@a.test'] });
  const id = await send(['sales+tag@a.test', ANNA], 'spam 1');
  await run('Set-Mailbox', { Identity: ANNA, EmailAddresses: ['SMTP:anne@a.test'] });
  await run('Set-Mailbox', { Identity: 'anne@a.test', RemoveEmailAddress: [ANNA] });
  await run('Move-Mailbox', { Identity: ['anne@a.test'], TargetDatabase: SECOND });
  await run('New-Mailbox', { Identity: ANNA, Password: PASSWORD });
  const [successor, renamed] = [await open(ANNA), await open('anne@a.test')];
  await successor.cannotReach(id);
  assert.deepEqual([await successor.subjects(), await renamed.subjects()], [[], ['spam 1']]);
  await renamed.release(id);
  assert.deepEqual([await inbox(ANNA), await inbox('anne@a.test'), await renamed.subjects()], [[], ['spam 1'], []]);
});

test("own quarantine: a group's member, a delegate and another customer: none reaches the mail", async (t) => {
  const { run, send, open } = await start(t);
  await run('New-DistributionGroup', { Identity: 'team@a.test', Members: [ANNA, BO] });
  await run('Add-MailboxPermission', { Identity: ANNA, User: BO, AccessRights: 'FullAccess' });
  const ids = [await send(['team@a.test'], 'spam 1'), await send([ANNA], 'spam 2')];
  for (const user of [await open(BO), await open(EVA)]) {
    for (const id of ids) await user.cannotReach(id);
    assert.deepEqual(await user.subjects(), []);
  }
});

test('own quarantine: Search-Mailbox has deleted such mail: it is hidden from those whom that covers', async (t) => {
  const { world, run, send, open } = await start(t);
  const ids = [await send([ANNA, BO, EVA], 'spam 1'), await send([ANNA, BO, EVA], 'spam 2', 'a secret')];
  const [anna, bo, eva] = [await open(ANNA), await open(BO), await open(EVA)];
  const seen = async () => [await anna.subjects(), await bo.subjects(), await eva.subjects()];
  await world.execute('a.test', 'Search-Mailbox', { Subject: 'spam 1', DeleteContent: true });
  await run('Search-Mailbox', { Identity: ANNA, Text: 'secret', DeleteContent: true });
  assert.deepEqual(await seen(), [[], ['spam 2'], ['spam 2', 'spam 1']]);
  for (const id of ids) await anna.cannotReach(id);
  await run('Search-Mailbox', { From: SENDER, DeleteContent: true });
  await world.clock.advance(1_000);
  await send([ANNA], 'spam 3', 'a secret');
  assert.deepEqual(await seen(), [['spam 3'], [], []]);
});

test('own quarantine: its mailbox is offline or on the move: the list says that it is incomplete', async (t) => {
  const { world, run, send, open, inbox } = await start(t);
  const id = await send([ANNA], 'spam 1');
  const anna = await open(ANNA);
  const isUnreachable = async () => {
    assert.deepEqual(await anna.list(), { messages: [], isCut: false, isComplete: false, isInUse: true });
    await anna.cannotReach(id, { temporary: true });
  };
  world.cluster.hosted(SECOND).stop();
  await isUnreachable();
  await world.failOver(SECOND);
  const between = t.mock.method(SpamQuarantine.prototype, 'mailboxes', () => [].values());
  await isUnreachable();
  between.mock.restore();
  await run('Move-Mailbox', { Identity: [HELD], TargetDatabase: FIRST });
  await run('New-Mailbox', { Identity: 'next@b.test', Shared: true, StorageGroup: SECOND });
  await run('Set-ContentFilterConfig', { QuarantineMailbox: 'next@b.test' });
  await send([ANNA], 'spam 2');
  assert.deepEqual((await anna.subjects()).sort(), ['spam 1', 'spam 2']);
  await anna.release(id);
  assert.deepEqual(await inbox(ANNA), ['spam 1']);
});

test('own quarantine: more than the page shows: the list says so, and a search finds the rest', async (t) => {
  const { world, send, open } = await start(t);
  t.mock.property(directoryLimits, 'ownQuarantined', 2);
  t.mock.property(QUARANTINE_INDEX, 'spareMessages', 0);
  t.mock.property(QUARANTINE_INDEX, 'messagesAStep', 1);
  const anna = await open(ANNA);
  for (const subject of ['spam über', 'spam 2', 'spam 3']) {
    assert.equal((await anna.list()).isCut, false);
    await world.clock.advance(1_000);
    await send([ANNA], subject);
  }
  assert.deepEqual([(await anna.list()).isCut, await anna.subjects()], [true, ['spam 3', 'spam 2']]);
  assert.equal((await anna.subjects('shop ÜBER')).length, 1);
  for (const { id } of (await anna.list()).messages) await anna.release(id);
  assert.deepEqual([(await anna.list()).isCut, (await anna.subjects()).length], [false, 1]);
});

test('own quarantine: turned off, before the upgrade has ended, or after a lock: nothing is served', async (t) => {
  const { run, settings, send, open } = await start(t);
  const id = await send([ANNA], 'spam 1');
  const anna = await open(ANNA);
  const isRefused = async (code: string) => {
    await assert.rejects(anna.list(), { code });
    await anna.cannotReach(id, { code });
  };
  settings.showsQuarantine = false;
  await isRefused('PermissionDenied');
  settings.showsQuarantine = true;
  const upgrading = t.mock.method(Queries.prototype, 'hasLevel', () => false);
  await isRefused('FormatLevelTooLow');
  upgrading.mock.restore();
  await run('Set-Mailbox', { Identity: ANNA, AccountDisabled: true });
  await isRefused('Unauthorized');
});
