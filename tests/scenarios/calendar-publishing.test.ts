/** Published calendars where they meet locks, removals, moves, restores, customers and the organisation's policy. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { publishingLimits } from '../../src/dav/publishing/limits.ts';
import { PublishedFiles } from '../../src/dav/publishing/published-files.ts';
import { parsePublishedPath } from '../../src/dav/publishing/published-path.ts';
import { DEFAULT_CALENDAR } from '../../src/mail/collection-names.ts';
import { defaultAccountPolicy } from '../../src/settings/account-policy.ts';
import { addPublishedRoutes } from '../../src/web/server/dav/published-routes.ts';
import { openApp } from '../../src/web/server/http.ts';
import { ANNA, BEN, CY, event, PROJECTS, startCalendarWorld } from '../life-cycle/calendar-world.ts';
import { SECOND } from '../life-cycle/world/names.ts';

const SET = 'Set-MailboxCalendarFolder';
const [CALENDAR, OTHER] = [`${ANNA}:/Calendar`, `${ANNA}:/Calendar/Projekte`];
const summariesIn = ({ body }: { body: string }) => body.match(/(?<=^SUMMARY:).*/gm) ?? [];

async function startPublishing(t: TestContext) {
  const story = await startCalendarWorld(t);
  const { world, run } = story;
  const logged: unknown[] = [];
  const note = (...line: unknown[]): void => void logged.push(line);
  const logger = { ...silentLogger, info: note, warn: note, error: note };
  const { app } = openApp({ logger });
  const accountPolicy = () => ({ ...defaultAccountPolicy, ...world.cluster.document().accountPolicy });
  const disabledInDirectory = new Set<string>();
  const authenticator = { isEnabledInDirectory: async ({ guid }: { guid: string }) => !disabledInDirectory.has(guid) };
  addPublishedRoutes(app, { dav: world.dav, accountPolicy, authenticator, logger });
  await app.ready();
  const allow = (isOn: boolean) => run('Set-OrganizationConfig', { CalendarPublishingEnabled: isOn });
  await allow(true);
  const get = (url: string, headers = {}, method: 'GET' | 'HEAD' = 'GET') =>
    world.finish(app.inject({ method, url, headers }));
  const publish = async (Identity = CALENDAR, more = {}): Promise<string> => {
    const [row] = await run(SET, { Identity, PublishEnabled: true, DetailLevel: 'FullDetails', ...more });
    return new URL(String(row?.['PublishedICalUrl'])).pathname;
  };
  const statusOf = async (url: string) => (await get(url)).statusCode;
  const listed = async (parameters: object = { Identity: ANNA }, caller = 'operator') =>
    (await world.execute(caller, 'Get-MailboxAccess', { ...parameters }))
      .filter((row) => row['Type'] === 'PublishedCalendar')
      .map((row) => [row['Name'], row['Details'], row['SuspendedBy']]);
  return { ...story, allow, get, publish, statusOf, listed, logged, disabledInDirectory };
}

test('publishing: a subscriber: gets one valid file, then 304 until it changes, and the same for HEAD', async (t) => {
  const { put, get, publish, remove } = await startPublishing(t);
  const url = await publish();
  assert.match((await get(url)).body, /^BEGIN:VCALENDAR\r\n.*X-WR-CALNAME:anna.*END:VCALENDAR\r\n$/s);
  const start = 'DTSTART;TZID=Europe/Berlin:20270301T090000';
  await put('a', event('a', 'Workshop', start));
  await put('b', event('b', 'Doctor', start, 'CLASS:PRIVATE'));
  await put('c', event('c', 'Holiday', 'TRANSP:TRANSPARENT'));
  await put('d', event('d', 'Task').replaceAll('VEVENT', 'VTODO'));
  const first = await get(`${url}?again=1`);
  assert.deepEqual(summariesIn(first), ['Workshop', 'Private', 'Holiday']);
  assert.equal(first.headers['content-type'], 'text/calendar; charset=utf-8');
  assert.equal(first.body.match(/BEGIN:VTIMEZONE/g)?.length, 1);
  assert.match(first.body, /METHOD:PUBLISH\r\nREFRESH-INTERVAL;VALUE=DURATION:PT1H\r\nX-PUBLISHED-TTL:PT1H\r\n/);
  const head = await get(url, {}, 'HEAD');
  const { etag, 'content-length': length } = head.headers;
  assert.deepEqual([head.body, etag, Number(length)], ['', first.headers.etag, first.rawPayload.length]);
  const poll = () => get(url, { 'if-none-match': `"other", ${etag}` });
  assert.deepEqual([(await poll()).statusCode, (await poll()).body], [304, '']);
  await remove('a');
  assert.deepEqual(summariesIn(await poll()), ['Private', 'Holiday']);
  assert.equal(await publish(CALENDAR, { DetailLevel: 'AvailabilityOnly' }), url);
  assert.deepEqual(summariesIn(await get(url)), ['Busy']);
});

test('publishing: the level rises while a free/busy file is built: that file gets no details', async (t) => {
  const { world, put, publish } = await startPublishing(t);
  await put('a', event('a', 'Workshop'));
  const key = parsePublishedPath(await publish(CALENDAR, { DetailLevel: 'AvailabilityOnly' })) ?? assert.fail();
  const state = (await world.finish(world.dav.published('publishedState', key))) ?? assert.fail();
  await publish();
  await assert.rejects(world.finish(new PublishedFiles(world.dav, async () => undefined).read(key, state)), {
    code: 'PublicationChanged',
  });
});

test('publishing: a wrong, renewed, ended or malformed URL: gets the same 404, also with a valid ETag', async (t) => {
  const { get, publish, run, at, statusOf } = await startPublishing(t);
  const [old, ended] = [await publish(), await publish(`${BEN}:/Calendar`)];
  const headers = { 'if-none-match': (await get(old)).headers.etag };
  const url = await publish(CALENDAR, { ResetUrl: true });
  await run(SET, { Identity: `${BEN}:/Calendar`, PublishEnabled: false });
  const others = [at(CY).guid, '0'.repeat(32)].map((guid) => url.replace(at(ANNA).guid, guid));
  const responses = new Set<string>();
  for (const each of [old, ended, ...others, url.replace(/.\.ics/, '.ics'), `${url}/`, '/published/']) {
    const { statusCode, body, headers: sent } = await get(each, headers);
    responses.add(`${statusCode} ${Object.keys(sent).join()} ${body}`);
  }
  assert.deepEqual([responses.size, [...responses][0]?.slice(0, 3), await statusOf(url)], [1, '404', 200]);
  await assert.rejects(run(SET, { Identity: `${BEN}:/Calendar`, ResetUrl: true }), { code: 'NotPublished' });
  await assert.rejects(publish(`${ANNA}:/Contacts`), { code: 'NotPermitted' });
});

test('publishing: renames, a failover and a move there and back: keep the URL, and revive no earlier one', async (t) => {
  const { world, run, put, dav, target, get, publish, statusOf, createProjects } = await startPublishing(t);
  await createProjects();
  await put('a', event('a', 'Kick-off'), PROJECTS);
  const [url, old] = [await publish(OTHER), await publish()];
  await dav('changeCollection', { ...target(PROJECTS), properties: { displayName: 'Plans, 2027' } });
  await world.failOver(GROUP);
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: SECOND });
  assert.equal(await statusOf(old), 200);
  await run(SET, { Identity: CALENDAR, PublishEnabled: false });
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: GROUP });
  await run('Set-Mailbox', { Identity: ANNA, PrimarySmtpAddress: 'anne@a.test' });
  assert.match((await get(url)).body, /X-WR-CALNAME:Plans\\, 2027\r\n.*SUMMARY:Kick-off/s);
  assert.equal(await statusOf(old), 404);
});

test('publishing: a lock, removal, conversion or revocation: ends the URL, and nothing brings it back', async (t) => {
  const { world, run, at, put, publish, statusOf, listed } = await startPublishing(t);
  await put('a', event('a'));
  const set = (parameters: object) => () => run('Set-Mailbox', { Identity: ANNA, ...parameters });
  const { guid } = at(ANNA);
  const steps = {
    lock: [set({ AccountDisabled: true, ExternalRecipientsPerDay: '5' }), set({ AccountDisabled: false })],
    removal: [() => run('Remove-Mailbox', { Identity: ANNA }), () => run('Connect-Mailbox', { Identity: guid })],
    revocation: [() => run('Revoke-MailboxAccess', { Identity: ANNA })],
    conversion: [set({ Type: 'Shared' }), set({ Type: 'Regular' })],
  };
  for (const [name, [end, undo]] of Object.entries(steps)) {
    const url = await publish();
    await run('Set-SenderFilterConfig', { Mailbox: ANNA, BlockedSenders: ['pest@outside.test'] });
    world.cluster.backups.set('/backup', at(ANNA).group.log);
    assert.deepEqual([await statusOf(url), await listed()], [200, [['\\Calendar', 'FullDetails', null]]]);
    const rows = await end?.();
    if (name === 'revocation')
      assert.deepEqual(
        rows?.map((row) => row['Type']),
        ['PublishedCalendar', 'SenderList'],
      );
    if (name === 'lock') await assert.rejects(publish(), { code: 'AccountLocked' });
    assert.equal(await statusOf(url), 404, name);
    await undo?.();
    await run('Restore-Mailbox', { Identity: ANNA, Path: '/backup' });
    assert.deepEqual([await statusOf(url), await listed()], [404, []], name);
  }
});

test('publishing: a user whom the directory has disabled: her URL stops, and stays so without the link', async (t) => {
  const { at, publish, statusOf, disabledInDirectory } = await startPublishing(t);
  const { store, id, guid } = at(ANNA);
  await store.setCredential(id, null);
  await store.recipients.identities.bind(ANNA, 'entry');
  const url = await publish();
  assert.equal(await statusOf(url), 200);
  disabledInDirectory.add(guid);
  assert.equal(await statusOf(url), 404);
  await store.recipients.identities.unbind(null);
  assert.equal(await statusOf(url), 404);
});

test('publishing: the calendar is deleted: its URL ends, and a new one of that name does not get it', async (t) => {
  const { dav, target, publish, statusOf, listed, createProjects } = await startPublishing(t);
  await createProjects();
  const [url, kept] = [await publish(OTHER), await publish()];
  await dav('deleteCollection', target(PROJECTS));
  await createProjects();
  assert.deepEqual([await statusOf(url), await statusOf(kept), (await listed()).length], [404, 200, 1]);
});

test('publishing: forbidden: stops existing URLs and new ones', async (t) => {
  const { run, allow, publish, statusOf, listed } = await startPublishing(t);
  const url = await publish();
  await allow(false);
  const suspended = [['\\Calendar', 'FullDetails', 'CalendarPublishingEnabled']];
  assert.deepEqual([await statusOf(url), await listed(), await listed({})], [404, suspended, suspended]);
  await assert.rejects(publish(`${BEN}:/Calendar`), { code: 'PublishingForbidden' });
  await allow(true);
  assert.equal(await statusOf(url), 200);
  await allow(false);
  await run(SET, { Identity: CALENDAR, PublishEnabled: false });
  assert.deepEqual(await listed(), []);
});

test("publishing: delegates, editors and another customer's administrator: neither publish nor see it", async (t) => {
  const { world, run, dav, target, publish, statusOf, listed } = await startPublishing(t);
  const info = 'info@a.test';
  await run('New-Mailbox', { Identity: info, Shared: true });
  for (const Identity of [ANNA, info]) await run('Add-MailboxPermission', { Identity, User: CY });
  await run('Add-MailboxFolderPermission', { Identity: CALENDAR, User: BEN, AccessRights: 'Editor' });
  const urls = [await publish(), await publish(`${info}:/Calendar`)];
  const change = { detail: 'full', secret: 'a'.repeat(48), renews: true } as const;
  for (const [owner, user] of [
    [ANNA, BEN],
    [ANNA, CY],
    [info, CY],
  ]) {
    const request = { ...target(DEFAULT_CALENDAR, owner, user), source: 'self-service' } as const;
    await assert.rejects(dav('publication', request), { code: 'NotPermitted' });
    for (const each of [change, null])
      await assert.rejects(dav('publish', { ...request, change: each }), { code: 'NotPermitted' });
  }
  await assert.rejects(world.execute('b.test', SET, { Identity: CALENDAR, PublishEnabled: true }), {
    code: 'MailboxNotFound',
  });
  await assert.rejects(world.execute('b.test', 'Get-MailboxCalendarFolder', { Identity: ANNA }), {
    code: 'MailboxNotFound',
  });
  assert.deepEqual([await listed({}, 'b.test'), (await listed({}, 'a.test')).length], [[], 2]);
  const [row] = await world.execute('a.test', SET, { Identity: CALENDAR, PublishEnabled: true });
  assert.equal(new URL(String(row?.['PublishedICalUrl'])).pathname, urls[0]);
  for (const url of urls) assert.equal(await statusOf(url), 200);
});

test('publishing: the secret: is in no listing, notice or log line, even while its storage group is down', async (t) => {
  const { world, run, get, publish, messagesOf, logged } = await startPublishing(t);
  const url = await publish(CALENDAR, { DetailLevel: 'AvailabilityOnly' });
  for (const DetailLevel of ['AvailabilityOnly', 'FullDetails', 'AvailabilityOnly'])
    await publish(CALENDAR, { DetailLevel });
  const notices = messagesOf(ANNA).map(String);
  assert.deepEqual(
    notices.map((each) => /its (busy times|events)/.exec(each)?.[1]),
    ['busy times', 'events'],
  );
  const shown: unknown[] = [notices, logged];
  for (const command of ['Get-Mailbox', 'Get-MailboxAccess', 'Get-MailboxCalendarFolder'])
    shown.push(await run(command, { Identity: ANNA }));
  await get(url);
  world.cluster.hosted(GROUP).stop();
  const { statusCode, headers, body } = await get(url);
  assert.deepEqual([statusCode, headers['retry-after']], [503, '60']);
  assert.ok(!JSON.stringify([shown, body]).includes(url.slice(-52, -4)));
});

test('publishing: a calendar above the limits: has the events that are nearest to today, in several pages', async (t) => {
  const { world, put, get, publish } = await startPublishing(t);
  const before = { ...publishingLimits };
  t.after(() => Object.assign(publishingLimits, before));
  const thisYear = new Date(world.clock.wallMs()).getUTCFullYear();
  for (const years of [-9, 2, -3, 7, 1]) {
    const lines = [`DTSTART:${thisYear + years}0601T090000Z`, `DESCRIPTION:${'x'.repeat(600_000)}`];
    await put(`e${years}`, event(`e${years}`, String(years), ...lines));
  }
  publishingLimits.events = 3;
  assert.deepEqual(summariesIn(await get(await publish())), ['2', '-3', '1']);
  publishingLimits.storedBytes = 1_300_000;
  assert.deepEqual(summariesIn(await get(await publish(CALENDAR, { ResetUrl: true }))).length, 2);
});
