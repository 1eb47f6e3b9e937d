/**
 * TbSync, a real ActiveSync 14.0 client, exchanges events, series, tasks and contacts with a CalDAV and CardDAV client,
 * through a failover. Newer Thunderbirds do not load TbSync, so HOLDFAST_TBSYNC names a folder with Debian 12's
 * `thunderbird` 140 and Debian 13's `webext-tbsync` and `webext-eas4tbsync`, unpacked with `dpkg-deb -x`.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { calendarText, event, task } from '../../src/calendar/testing/sample-objects.ts';
import { cardText } from '../../src/dav/testing/dav-world.ts';
import { newDavAccount } from '../support/dav/dav-account.ts';
import { objectsIn, Vdirsyncer } from '../support/dav/vdirsyncer.ts';
import { Demo } from '../support/demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';
import { Thunderbird } from './thunderbird.ts';

const ROOT = process.env['HOLDFAST_TBSYNC'];
const skip = ROOT
  ? skipWithout(['vdirsyncer'])
  : 'HOLDFAST_TBSYNC does not name a folder with Thunderbird 140 and TbSync';

const hour = (zone: string, day: string, start = 9): string =>
  [`DTSTART;TZID=${zone}:2040${day}T${start}0000`, `DTEND;TZID=${zone}:2040${day}T${start + 1}0000`]
    .join('|')
    .replace(/T(\d0000)\b/, 'T0$1');
const OSLO = 'Europe/Oslo';
const NEW_YORK = 'America/New_York';

/** The clocks change on 11 March 2040 in New York, and on 25 March in Oslo. */
const FROM_DAV = {
  'weekly.ics': calendarText(
    event(
      `SUMMARY:Weekly|URL:https://kept.test|${hour(OSLO, '0312')}|RRULE:FREQ=WEEKLY;COUNT=4|EXDATE;TZID=${OSLO}:20400319T090000`,
      'weekly',
    ),
    event(`SUMMARY:Moved|RECURRENCE-ID;TZID=${OSLO}:20400402T090000|${hour(OSLO, '0403', 14)}`, 'weekly'),
  ),
  'twice.ics': calendarText(
    event(`SUMMARY:Twice|${hour(OSLO, '0301')}|RRULE:FREQ=MONTHLY;BYMONTHDAY=1,15;COUNT=3`, 'twice'),
  ),
  'days.ics': calendarText(event('SUMMARY:Days|DTSTART;VALUE=DATE:20400320|RRULE:FREQ=WEEKLY;COUNT=2', 'days')),
  'one.ics': calendarText(task('SUMMARY:Tax|DUE:20400305T100000Z|PERCENT-COMPLETE:40|RELATED-TO:kept')),
  'al.vcf': cardText(
    'al',
    'Al Berg',
    'N:Berg;Al;;;',
    'EMAIL;TYPE=WORK:al@example.test',
    'BDAY:1965-04-12',
    'X-OWN:kept',
  ),
  'team.vcf': cardText('team', 'Team', 'N:Team;;;;', 'X-ADDRESSBOOKSERVER-KIND:group'),
};

type Scene = Awaited<ReturnType<typeof prepare>>;

async function prepare(t: TestContext, root: string) {
  const demo = await Demo.start({ users: 1 });
  t.after(() => demo.stop());
  await demo.cmdlet('Set-SelfServiceSettings', { ActiveSyncEnabled: true });
  const account = await newDavAccount(demo, 'anna@example.test');
  const dav = await Vdirsyncer.discover(t, account);
  const thunderbird = await Thunderbird.start(t, account, root);
  await thunderbird.installTbSync(root);
  await thunderbird.call('addEasAccount', account);
  const folders = [
    dav.folders('caldav')[0] ?? '',
    dav.folders('carddav').find((each) => each.endsWith('default')) ?? '',
  ];
  return {
    demo,
    thunderbird,
    put: async (files: Readonly<Record<string, string>>): Promise<void> => {
      for (const [name, text] of Object.entries(files))
        writeFileSync(join(folders[Number(name.endsWith('vcf'))] ?? '', name), text);
      await dav.sync();
    },
    synced: async () => {
      assert.equal(await thunderbird.call('syncEas'), 'success');
      return await thunderbird.call('easItems', '20400101T000000Z', '20410101T000000Z');
    },
    /** The unfolded text of the object that has these words. */
    stored: async (): Promise<(words: string) => string> => {
      await dav.sync();
      const texts = [...objectsIn(...folders).values()].map((text) => text.replace(/\r?\n /g, ''));
      return (words) => texts.filter((text) => text.includes(words)).join('and another');
    },
  };
}

async function receive({ put, synced }: Scene): Promise<void> {
  await put(FROM_DAV);
  assert.deepEqual(await synced(), {
    events: [
      '20400301T080000Z Twice',
      '20400312T080000Z Weekly',
      '20400315T080000Z Twice',
      '20400320 Days',
      '20400326T070000Z Weekly',
      '20400327 Days',
      '20400401T070000Z Twice',
      '20400403T120000Z Moved',
    ],
    tasks: ['20400305T100000Z Tax'],
    contacts: ['Al Berg al@example.test 1965-04-12'],
  });
}

function assertHas(text: string, ...lines: readonly string[]): void {
  for (const line of lines) assert(text.includes(line), `${line} is not in ${text}`);
  assert(!text.includes('and another'));
}

async function send({ thunderbird, synced, stored }: Scene): Promise<void> {
  const series = `SUMMARY:Standup|${hour(NEW_YORK, '0309')}|RRULE:FREQ=DAILY;COUNT=4|EXDATE;TZID=${NEW_YORK}:20400310T090000`;
  await thunderbird.call('addEasItem', 'events', calendarText(event(series, 'standup')));
  await thunderbird.call(
    'addEasItem',
    'events',
    calendarText(event('SUMMARY:Off|DTSTART;VALUE=DATE:20400501|DTEND;VALUE=DATE:20400503', 'off')),
  );
  await thunderbird.call('addEasItem', 'tasks', calendarText(task('SUMMARY:Call|DUE:20400306T110000Z|PRIORITY:1')));
  await thunderbird.call(
    'addEasItem',
    'contacts',
    cardText('bo', 'Bø Dahl', 'N:Dahl;Bø;;;', 'EMAIL:bo@example.test', 'BDAY:1990-12-31'),
  );
  const { events } = await synced();
  const standups = ['20400309T140000Z Standup', '20400311T130000Z Standup', '20400312T130000Z Standup'];
  assert.deepEqual(
    events.filter((each) => each.endsWith('Standup')),
    standups,
  );
  const find = await stored();
  assertHas(
    find('Standup'),
    `DTSTART;TZID=${NEW_YORK}:20400309T090000`,
    'COUNT=4',
    `EXDATE;TZID=${NEW_YORK}:20400310T090000`,
  );
  assertHas(find('SUMMARY:Off'), 'DTSTART;VALUE=DATE:20400501', 'DTEND;VALUE=DATE:20400503');
  assertHas(find('SUMMARY:Call'), 'DUE:20400306T110000Z', 'PRIORITY:1');
  assertHas(find('Dahl'), 'FN:Bø Dahl', 'EMAIL:bo@example.test', 'BDAY:1990-12-31');
}

async function editAfterFailover({ demo, thunderbird, synced, stored }: Scene): Promise<void> {
  await demo.kill(await demo.waitUntilHealthy());
  await waitFor('the other node has the address', stored);
  await thunderbird.call('editEasItem', 'events', 'Weekly', { title: 'Renamed' });
  await thunderbird.call('editEasItem', 'events', 'Twice', { title: 'Listed' });
  await thunderbird.call('editEasItem', 'events', 'Off', null);
  await thunderbird.call('editEasItem', 'tasks', 'Tax', { isCompleted: true });
  await thunderbird.call('editEasItem', 'contacts', 'Al Berg', { primaryEmail: 'berg@example.test' });
  await thunderbird.call('editEasItem', 'contacts', 'Bø Dahl', null);
  await synced();
  const find = await stored();
  assertHas(
    find('UID:weekly'),
    'SUMMARY:Renamed',
    'SUMMARY:Moved',
    'URL:https://kept.test',
    hour(OSLO, '0312').split('|')[0] ?? '',
  );
  assertHas(find('UID:twice'), 'SUMMARY:Listed', 'RRULE:FREQ=MONTHLY;BYMONTHDAY=1,15;COUNT=3');
  assert.doesNotMatch(find('UID:twice'), /RECURRENCE-ID/);
  assertHas(find('SUMMARY:Tax'), 'STATUS:COMPLETED', 'RELATED-TO:kept', 'DUE:20400305T100000Z');
  assertHas(find('UID:al'), 'berg@example.test', 'X-OWN:kept', 'BDAY:1965-04-12');
  assert.deepEqual([find('SUMMARY:Off'), find('Dahl')], ['', '']);
}

async function receiveEdits({ put, synced, thunderbird }: Scene): Promise<void> {
  const before = await synced();
  await put({ 'days.ics': FROM_DAV['days.ics'].replace('SUMMARY:Days', 'SUMMARY:Fair') });
  assert.deepEqual(await synced(), { ...before, events: before.events.map((each) => each.replace('Days', 'Fair')) });
  assert.deepEqual((await thunderbird.call('observed')).prompts, []);
}

test('tbsync: events, series, tasks and contacts: sync both ways, also after a failover', { skip }, async (t) => {
  const scene = await prepare(t, ROOT ?? '');
  for (const step of [receive, send, editAfterFailover, receiveEdits]) await step(scene);
});
