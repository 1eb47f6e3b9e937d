import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS } from '../../base/units.ts';
import { calendarText, task } from '../../calendar/testing/sample-objects.ts';
import { cardText, eventText, readAll, targetOf } from '../../dav/testing/dav-world.ts';
import { DEFAULT_ADDRESS_BOOK } from '../../mail/collection-names.ts';
import { compactTime } from '../items/values.ts';
import { CALENDAR, CONTACTS, startSyncScene, TASKS } from '../testing/sync-scene.ts';

const data = (space: string, xml: string): string =>
  `<ApplicationData>${xml.replace(/<(\/?)/g, `<$1${space}:`)}</ApplicationData>`;

async function start(t: TestContext) {
  const { world, jo, phone } = await startSyncScene(t);
  for (const id of [TASKS, CALENDAR, CONTACTS]) await phone.sync(id);
  const targetFor = (name: string) => targetOf(jo, name.endsWith('vcf') ? DEFAULT_ADDRESS_BOOK : undefined);
  return {
    world,
    sync: phone.sync.bind(phone),
    lose: phone.send.bind(phone),
    put: (name: string, text: string) => world.client.call('put', { ...targetFor(name), name, text }),
    texts: async (kind = 'ics') => (await readAll(world, targetFor(kind))).map(({ text = '' }) => text),
  };
}

test('activesync objects: written over DAV: each folder has its own class, and only visible changes are sent', async (t) => {
  const { sync, put, texts } = await start(t);
  const name = `${'long name '.repeat(20)}.ics`;
  await put(name, eventText('event', 'SUMMARY:Event'));
  await put('task.ics', calendarText(task('SUMMARY:Task')));
  await put('al.vcf', cardText('al', 'Al'));
  await put('team.vcf', cardText('team', 'Team', 'KIND:group'));
  const [events, tasks, contacts] = [await sync(CALENDAR), await sync(TASKS), await sync(CONTACTS)];
  assert.deepEqual(
    [events.texts('Subject'), tasks.texts('Subject'), contacts.texts('FileAs')],
    [['Event'], ['Task'], ['Al']],
  );
  await put(name, eventText('event', 'SUMMARY:Event', 'URL:https://kept.test'));
  assert.equal((await sync(CALENDAR)).all('Commands').length, 0);
  const id = `<ServerId>${events.text('ServerId')}</ServerId>`;
  await sync(CALENDAR, `<Commands><Change>${id}${data('Calendar', '<Subject>New</Subject>')}</Change></Commands>`);
  assert.match((await texts()).join(), /kept\.test.*SUMMARY:New/s);
  assert.equal((await sync(CALENDAR)).all('Commands').length, 0);
  await sync(CALENDAR, `<Commands><Delete>${id}</Delete></Commands>`);
  assert.equal((await texts()).length, 1);
});

test('activesync objects: an add that is repeated, also after a failover: makes one object and no echo', async (t) => {
  const { world, sync, lose, texts } = await start(t);
  const times = '<StartTime>20270104T090000Z</StartTime><EndTime>20270104T100000Z</EndTime>';
  const items = {
    [CALENDAR]: data('Calendar', `<UID>own</UID>${times}`),
    [TASKS]: data('Tasks', '<Subject>Task</Subject>'),
    [CONTACTS]: data('Contacts', '<FirstName>Al</FirstName>'),
  };
  const add = (item: string, clientId = 1): string =>
    `<Commands><Add><ClientId>${clientId}</ClientId>${item}</Add></Commands>`;
  for (const [folder, item] of Object.entries(items)) {
    const id = (await lose(folder, add(item))).text('ServerId');
    world.failOver();
    // Another window size keeps the server from replaying its response.
    const repeated = await sync(folder, `<WindowSize>9</WindowSize>${add(item)}`);
    assert.deepEqual([repeated.texts('ServerId'), repeated.text('Add/Status')], [[id], '1']);
    assert.equal((await sync(folder)).all('Commands').length, 0);
  }
  await sync(CALENDAR, add(items[CALENDAR] ?? '', 2));
  assert.deepEqual([(await texts()).length, (await texts('vcf')).length], [2, 1]);
});

test('activesync objects: a change that cannot be kept: the device gets the stored item back', async (t) => {
  const { sync, put } = await start(t);
  await put('m.ics', eventText('m', 'ORGANIZER:mailto:al@outside.test', 'ATTENDEE:mailto:jo@example.test'));
  const id = `<ServerId>${(await sync(CALENDAR)).text('ServerId')}</ServerId>`;
  const change = (xml: string) => sync(CALENDAR, `<Commands><Change>${id}${data('Calendar', xml)}</Change></Commands>`);
  const responses = [await change('<StartTime>20270105T090000Z</StartTime>'), await sync(CALENDAR)];
  assert.deepEqual(
    responses.flatMap((each) => each.texts('StartTime')),
    ['20270104T090000Z'],
  );
  assert.equal((await change('<StartTime>soon</StartTime>')).text('Change/Status'), '6');
});

test('activesync objects: an added item differs on the server: the response has MoreAvailable', async (t) => {
  const { sync } = await start(t);
  await sync(TASKS, '<Options><FilterType>8</FilterType></Options>');
  for (const isComplete of [false, true]) {
    const task = data('Tasks', `<Subject>Task</Subject><Complete>${Number(isComplete)}</Complete>`);
    const added = await sync(TASKS, `<Commands><Add><ClientId>1</ClientId>${task}</Add></Commands>`);
    assert.equal(added.text('MoreAvailable') !== undefined, isComplete);
    const next = await sync(TASKS);
    assert.deepEqual(next.texts('SoftDelete/ServerId'), isComplete ? added.texts('Add/ServerId') : []);
    assert.equal(next.text('MoreAvailable'), undefined);
  }
});

test('activesync objects: filters: old events and completed tasks leave, and a listed series is renewed', async (t) => {
  const { world, sync, put } = await start(t);
  const startsIn = (days: number): string => `DTSTART:${compactTime(world.clock.wallMs() + days * DAY_MS)}`;
  await put('old.ics', eventText('old', 'SUMMARY:Old', startsIn(-30)));
  await put('new.ics', eventText('new', 'SUMMARY:New', startsIn(1)));
  await put('listed.ics', eventText('listed', 'SUMMARY:Listed', startsIn(-300), 'RRULE:FREQ=HOURLY;INTERVAL=13'));
  await put('task.ics', calendarText(task('SUMMARY:Task')));
  const first = await sync(CALENDAR, '<Options><FilterType>4</FilterType></Options>');
  assert.deepEqual(first.texts('ApplicationData/Subject').sort(), ['Listed', 'New']);
  await sync(TASKS, '<Options><FilterType>8</FilterType></Options>');
  await put('task.ics', calendarText(task('SUMMARY:Task|STATUS:COMPLETED')));
  assert.equal((await sync(TASKS)).all('SoftDelete').length, 1);
  world.clock.skip(30 * DAY_MS);
  const later = await sync(CALENDAR);
  assert.deepEqual([later.all('SoftDelete').length, later.texts('Change/ApplicationData/Subject')], [1, ['Listed']]);
});
