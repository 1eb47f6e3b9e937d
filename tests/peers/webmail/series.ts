/** A series with a room and an attendee in Tokyo: conflicts, later dates, the search and tasks that ring. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { HOUR_MS } from '../../../src/base/units.ts';
import { addDays, instantIn, weekStart } from '../../../src/web/webmail/calendar/dates.ts';
import type { Demo } from '../../support/demo.ts';
import { waitForEqual } from '../../support/wait.ts';
import { callAction, post } from '../../support/webmail/collections.ts';
import { useBerlin, ZONE } from '../../support/webmail/sample-events.ts';
import { checkView, logIn, type Walk, webmailUrl, withWebmail } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

const [ORGANISER, GUEST, ROOM] = ['user1@example.test', 'user2@example.test', 'loft@example.test'];
const MONDAY = weekStart(addDays(new Date().toISOString().slice(0, 10), 21), 1);
const monday = (weeks: number): string => addDays(MONDAY, 7 * weeks);
const at = (weeks: number): number => instantIn(ZONE, `${monday(weeks)}T18:00`);
const IN_ROOM = { invite: [{ address: ROOM, name: 'Loft', isRoom: true, isOptional: false }] };
const dialogOf = (page: Page) => page.locator('dialog');
const rowOf = (page: Page, hasText: string) => page.locator('dialog .attendees li', { hasText });

interface Scene {
  readonly demo: Demo;
  readonly page: Page;
  /** The guest, on a phone in Tokyo. */
  readonly tokyo: Page;
}

export const walk: Walk = async (page, demo) => {
  await demo.cmdlet('New-Mailbox', { Identity: ROOM, DisplayName: 'Loft', Room: true });
  await useBerlin(page);
  await logIn(page, demo, ORGANISER, `#calendar?view=day&date=${MONDAY}`);
  const phone = { timezoneId: 'Asia/Tokyo', viewport: { width: 390, height: 800 }, isMobile: true, hasTouch: true };
  const together = async (tokyo: Page): Promise<void> => {
    await logIn(tokyo, demo, GUEST);
    for (const step of [invite, askAgain, readInTokyo, changeLater, cancelLater, remindOfTasks])
      await step({ demo, page, tokyo });
  };
  await withWebmail(page.context().browser()!, together, phone);
};

async function refOf(page: Page, name: string) {
  const { owner } = (await callAction(page, 'collections', {})).collections[0]!;
  return { collection: { owner, kind: 'calendar', name: 'default' }, name, zone: ZONE } as const;
}

async function create(page: Page, title: string, weeks: number, more: object = {}): Promise<void> {
  const changes = { title, time: { startMs: at(weeks), endMs: at(weeks) + HOUR_MS, isAllDay: false }, ...more };
  const request = { ...(await refOf(page, `${title}.ics`)), key: crypto.randomUUID(), version: null, changes };
  await callAction(page, 'save-event', { ...request, scope: 'series' });
}

function untilBookings(page: Page, count: number): Promise<void> {
  const range = { startMs: at(0), endMs: at(8) };
  const look = async () => (await callAction(page, 'availability', { addresses: [ROOM], range }))[0]?.periods.length;
  return waitForEqual('the room has its bookings', look, count);
}

async function openSeries({ page, demo }: Scene, weeks: number, ...buttons: string[]): Promise<void> {
  await page.goto(webmailUrl(demo, `#calendar?view=day&date=${monday(weeks)}`));
  await page.locator(`[data-day="${monday(weeks)}"] .event`, { hasText: 'Review' }).click();
  for (const name of buttons) await press(dialogOf(page), name);
}

async function submit(page: Page, name: string): Promise<void> {
  await press(dialogOf(page), name);
  await dialogOf(page).waitFor({ state: 'detached' });
}

async function invite({ page, tokyo }: Scene): Promise<void> {
  await create(tokyo, 'Call', 2, IN_ROOM);
  await create(tokyo, 'Dinner', 0);
  await untilBookings(page, 1);
  const card = (...lines: string[]) => [
    'BEGIN:VCARD',
    'VERSION:3.0',
    ...lines,
    'CATEGORIES:Asia desk',
    'END:VCARD',
    '',
  ];
  const cards = [...card('FN:Guest', `EMAIL:${GUEST}`), ...card('FN:Kenji')].join('\r\n');
  await post(page, '/transfer/import?kind=addressBook&name=default', cards);
  await page.reload();
  await page.locator('.calendar-entry').first().waitFor();
  await press(page, 'New event');
  const form = dialogOf(page);
  await form.getByLabel('Title').fill('Review');
  await form.getByLabel('Start time').fill('18:00');
  await form.getByLabel('Invite').fill('Asia');
  await form.getByRole('option', { name: 'Asia desk' }).click();
  await form.getByText('no email address: Kenji').waitFor();
  await form.getByLabel('Room', { exact: true }).selectOption('Loft');
  await rowOf(page, ROOM).getByText('Available').waitFor();
  await form.getByLabel('Repeat', { exact: true }).selectOption('Monthly');
  await rowOf(page, ROOM).getByText('Choose an earlier end').waitFor();
  await form.getByLabel('Repeat', { exact: true }).selectOption('Weekly');
  await form.getByLabel('Series ends').selectOption('After a number');
  await form.getByLabel('Number of events').fill('5');
  await rowOf(page, ROOM)
    .getByText(/Busy on Mon.*18:00–19:00\./)
    .waitFor();
  await checkView(page, 'series-conflicts');
  await submit(page, 'Save and send');
}

async function askAgain(scene: Scene): Promise<void> {
  const { page, tokyo } = scene;
  await openSeries(scene, 0);
  await dialogOf(page)
    .getByText(/Busy on Mon.*18:00–19:00/)
    .waitFor();
  await checkView(page, 'series-room-declined');
  const call = await refOf(tokyo, 'Call.ics');
  const { version } = await callAction(tokyo, 'event', call);
  await callAction(tokyo, 'delete-event', { ...call, version, scope: 'series', key: crypto.randomUUID() });
  await untilBookings(page, 0);
  for (const name of ['Edit', 'The series', `Remove ${ROOM}`]) await press(dialogOf(page), name);
  await dialogOf(page).getByLabel('Room', { exact: true }).selectOption('Loft');
  await rowOf(page, ROOM).getByText('Available').waitFor();
  // The guest's dinner has exactly the meeting's time.
  await rowOf(page, GUEST).getByText('Conflict').waitFor();
  await rowOf(page, ORGANISER).getByText('Available').waitFor();
  await submit(page, 'Save and send');
  await untilBookings(page, 5);
}

async function readInTokyo({ demo, tokyo }: Scene): Promise<void> {
  const rule = /Every week on Monday, 5 times \((18:00|6:00.PM) in the time zone Europe\/Berlin\)/;
  await tokyo.locator('.mail-row a', { hasText: 'Review' }).click();
  await tokyo.locator('.invitation').getByText(rule).waitFor();
  await press(tokyo, 'Accept');
  await tokyo.locator('.invitation').getByText('Accepted').waitFor();
  await tokyo.goto(webmailUrl(demo, '#calendar'));
  for (const [text, shown] of [
    ['nothing', 'No events found'],
    ['loft review', 'Upcoming'],
  ] as const) {
    await tokyo.getByLabel('Search events').fill(text);
    await tokyo.keyboard.press('Enter');
    await tokyo.getByText(shown).waitFor();
  }
  await checkView(tokyo, 'series-search');
  await tokyo.locator('.event', { hasText: 'Tue' }).click();
  await dialogOf(tokyo).getByText(rule).waitFor();
  await checkView(tokyo, 'series-other-zone');
  await press(dialogOf(tokyo), 'Close');
}

async function changeLater(scene: Scene): Promise<void> {
  const { page } = scene;
  const form = dialogOf(page);
  await openSeries(scene, 2, 'Edit', 'This and following');
  await form.getByTitle('Wednesday').click();
  await form.getByLabel('Start date').fill(addDays(monday(2), 1));
  await form.getByText('which the attendees answer again').waitFor();
  await press(form, 'Save and send');
  await form.getByRole('alert').getByText('not one of the days').waitFor();
  await submit(page, 'Cancel');
  await openSeries(scene, 2, 'Edit', 'This and following');
  await form.getByLabel('Notes').fill('With the figures');
  await submit(page, 'Save and send');
  await openSeries(scene, 3);
  await form.getByText('With the figures').waitFor();
  await form.getByText('Accepted').nth(1).waitFor();
  await press(form, 'Close');
}

async function cancelLater(scene: Scene): Promise<void> {
  const { demo, page, tokyo } = scene;
  await create(tokyo, 'Audit', 4, IN_ROOM);
  await tokyo.goto(webmailUrl(demo, '#calendar?search=audit'));
  await tokyo.locator('.event', { hasText: 'Loft has declined' }).waitFor();
  await openSeries(scene, 3, 'Delete', 'This and following');
  await untilBookings(page, 3);
  await tokyo.goto(webmailUrl(demo, '#mail'));
  await tokyo.locator('.mail-row a', { hasText: 'Cancelled from Monday' }).click();
  await tokyo
    .locator('.invitation')
    .getByText(/All dates from Tue.* on are cancelled/)
    .waitFor();
  await checkView(tokyo, 'series-cancelled-dates');
  await tokyo.goto(webmailUrl(demo, '#calendar?search=audit'));
  await tokyo.locator('.event', { hasText: 'Audit' }).click();
  await dialogOf(tokyo).getByText('no other booking').waitFor();
  await press(dialogOf(tokyo), 'Ask again');
  await dialogOf(tokyo).getByText('Accepted').waitFor();
}

async function remindOfTasks({ demo, page }: Scene): Promise<void> {
  const { collection } = await refOf(page, '');
  await callAction(page, 'create-collection', { collection: { ...collection, name: 'work' }, displayName: 'Work' });
  await page.goto(webmailUrl(demo, '#calendar?view=tasks'));
  await page.getByRole('checkbox', { name: 'Calendar', exact: true }).uncheck();
  await page.getByPlaceholder('Add a task to Work').waitFor();
  const yesterday = addDays(new Date().toISOString().slice(0, 10), -1);
  for (const [title, label, value] of [
    ['Pay the rent', 'Due date', yesterday],
    ['Ring the bank', 'Reminder', `${yesterday}T08:00`],
  ] as const) {
    await press(page, 'New task');
    await dialogOf(page).getByLabel('Title').fill(title);
    await dialogOf(page).getByLabel(label).fill(value);
    await submit(page, 'Save');
    await page.locator('.reminder', { hasText: title }).waitFor();
  }
  await checkView(page, 'task-reminders');
  await page.getByLabel('Completed: Pay the rent').click();
  await page.locator('.reminder', { hasText: 'rent' }).waitFor({ state: 'detached' });
  assert.equal(await page.getByRole('checkbox', { name: 'Calendar', exact: true }).isChecked(), false);
}
