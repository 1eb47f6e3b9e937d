/** The calendar in Europe/Berlin: a weekly meeting with a colleague and a room across a change of the clocks. */
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { MINUTE_MS } from '../../../src/base/units.ts';
import { addDays, instantIn, weekStart } from '../../../src/web/webmail/calendar/dates.ts';
import type { Demo } from '../../support/demo.ts';
import { callAction } from '../../support/webmail/collections.ts';
import { fillWeek, useBerlin, ZONE } from '../../support/webmail/sample-events.ts';
import { checkView, logIn, USER, type Walk } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

const [ROOM, COLLEAGUE] = ['harbour@example.test', 'user2@example.test'];
const TITLE = 'Planning <b>now</b>';

/** The Monday before a change of the clocks that is at least three weeks away. */
const MONDAY = (() => {
  const earliest = addDays(new Date().toISOString().slice(0, 10), 21);
  const years = [0, 1].map((more) => Number(earliest.slice(0, 4)) + more);
  const changes = years.flatMap((year) => [`${year}-03-31`, `${year}-10-31`]).map((day) => weekStart(day, 0));
  return addDays(changes.find((day) => day > earliest)!, -6);
})();
const [TUESDAY, WEDNESDAY] = [addDays(MONDAY, 1), addDays(MONDAY, 2)];

const dialogOf = (page: Page) => page.locator('dialog');
const weekUrl = (weeks: number): string => `#calendar?view=week&date=${addDays(MONDAY, weeks * 7)}`;
const showWeek = (page: Page, weeks: number) => page.evaluate(`location.hash = '${weekUrl(weeks)}'`);
const eventOn = (page: Page, day: string, ...texts: string[]): Locator =>
  texts.reduce((found, hasText) => found.filter({ hasText }), page.locator(`[data-day="${day}"] .event`));
const attendeeOf = (page: Page, hasText: string) => dialogOf(page).getByRole('listitem').filter({ hasText });

export const walk: Walk = async (page, demo) => {
  await demo.cmdlet('New-Mailbox', { Identity: ROOM, DisplayName: 'Harbour room', Room: true });
  await useBerlin(page);
  await logIn(page, demo, USER, weekUrl(0));
  await fillWeek(page, MONDAY);
  await bookMeeting(page);
  await changeMeeting(page);
  await visitViews(page);
  await remind(page);
  await asColleague(page, demo);
};

async function dragBetween(page: Page, ...slots: readonly (readonly [day: string, hours: number])[]): Promise<void> {
  for (const [at, [day, hours]] of slots.entries()) {
    const { x, y, width, height } = (await page.locator(`[data-hours][data-day="${day}"]`).boundingBox())!;
    await page.mouse.move(x + width / 2, y + (height * hours) / 24);
    if (at === 0) await page.mouse.down();
  }
  await page.mouse.up();
}

/** Answers arrive by mail. The page looks for changes whenever its window gets the focus. */
async function refreshUntil(page: Page, shown: Locator): Promise<void> {
  const timer = await page.evaluate<number>("setInterval(() => dispatchEvent(new Event('focus')), 250)");
  await shown.waitFor();
  await page.evaluate(`clearInterval(${timer})`);
}

/** Leaves the event's details open. */
async function openWithAnswer(page: Page, event: Locator, attendee: string, answer: string): Promise<void> {
  await event.click();
  await refreshUntil(page, attendeeOf(page, attendee).getByText(answer));
}

async function bookMeeting(page: Page): Promise<void> {
  const form = dialogOf(page);
  await refreshUntil(page, page.getByText('Trade fair'));
  await dragBetween(page, [TUESDAY, 10.1], [TUESDAY, 10.9]);
  await form.getByLabel('Title').fill(TITLE);
  await form.getByLabel('Repeat', { exact: true }).selectOption('Weekly');
  await form.getByLabel('Series ends').selectOption('After a number');
  await form.getByLabel('Number of events').fill('3');
  await form.getByLabel('Invite').fill('user2');
  await form.getByRole('option', { name: COLLEAGUE }).click();
  await form.getByLabel('Room', { exact: true }).selectOption('Harbour room');
  await attendeeOf(page, ROOM).getByText('Available').waitFor();
  await form.getByText('Saving sends invitations').waitFor();
  await page.keyboard.press('Escape');
  await press(page, 'Undo');
  await attendeeOf(page, ROOM).getByText('Available').waitFor();
  await checkView(page, 'calendar-editor');
  await press(form, 'Save and send');
  await openWithAnswer(page, eventOn(page, TUESDAY, TITLE, '10:00–11:00', 'Harbour room'), ROOM, 'Accepted');
  await form.getByText('Every week on Tuesday, 3 times').waitFor();
  await checkView(page, 'calendar-details');
  await press(form, 'Close');
  await press(page, 'Next');
  await eventOn(page, addDays(TUESDAY, 7), TITLE, '10:00–11:00').waitFor();
  const range = { startMs: Date.parse(MONDAY), endMs: Date.parse(addDays(MONDAY, 14)) };
  const [room] = await callAction(page, 'availability', { addresses: [ROOM], range });
  const expected = [TUESDAY, addDays(TUESDAY, 7)].map((day) => instantIn(ZONE, `${day}T10:00`));
  assert.deepEqual(
    room?.periods.map(({ startMs }) => startMs),
    expected,
  );
  assert.equal(Math.abs(expected[1]! - expected[0]! - 7 * 24 * 60 * MINUTE_MS), 60 * MINUTE_MS);
}

async function editOn(page: Page, event: Locator, scope: string, label: string, value: string): Promise<void> {
  await event.click();
  await press(dialogOf(page), 'Edit');
  await press(dialogOf(page), scope);
  await dialogOf(page).getByLabel(label).fill(value);
  await press(dialogOf(page), 'Save and send');
}

async function changeMeeting(page: Page): Promise<void> {
  await dragBetween(page, [addDays(TUESDAY, 7), 10.25], [addDays(WEDNESDAY, 7), 14.25]);
  await press(dialogOf(page), 'This event');
  await eventOn(page, addDays(WEDNESDAY, 7), TITLE, '14:00–15:00').waitFor();
  await showWeek(page, 2);
  await editOn(page, eventOn(page, addDays(TUESDAY, 14), TITLE), 'This event', 'Title', 'Retrospective');
  await editOn(page, eventOn(page, addDays(TUESDAY, 14), 'Retrospective'), 'The series', 'Start time', '11:00');
  await eventOn(page, addDays(TUESDAY, 14), 'Retrospective', '11:00–12:00').waitFor();
  await showWeek(page, 1);
  await eventOn(page, addDays(WEDNESDAY, 7), TITLE, '14:00–15:00').waitFor();
  await showWeek(page, 0);
  await openWithAnswer(page, eventOn(page, TUESDAY, TITLE, '11:00–12:00'), ROOM, 'Accepted');
  await press(dialogOf(page), 'Close');
  await eventOn(page, MONDAY, 'Dentist').focus();
  for (const keys of ['Shift+ArrowUp', 'Alt+Shift+ArrowDown', 'Enter']) await page.keyboard.press(keys);
  await eventOn(page, MONDAY, 'Dentist', '14:45–16:00').waitFor();
  await press(page, 'Undo');
  await eventOn(page, MONDAY, 'Dentist', '15:00–16:00').waitFor();
  await page.locator('.event-ghost').waitFor({ state: 'detached' });
  await dragBetween(page, [MONDAY, 15.95], [MONDAY, 16.95]);
  await eventOn(page, MONDAY, 'Dentist', '15:00–17:00').waitFor();
}

async function visitViews(page: Page): Promise<void> {
  for (const view of ['Week', 'Day', 'Month', 'Agenda']) {
    await page.getByRole('link', { name: view, exact: true }).click();
    await page.locator('[aria-busy=false]').getByRole('button', { name: 'Budget review' }).waitFor();
    // A day is a week with one column.
    if (view !== 'Day') await checkView(page, `calendar-${view.toLowerCase()}`);
  }
  await page.getByRole('link', { name: 'Month', exact: true }).click();
  const saturday = page.locator(`[data-day="${addDays(MONDAY, -2)}"]`);
  await page.getByRole('button', { name: 'Budget review' }).dragTo(saturday);
  await page.getByText(/Changed to Sat.*10:00–12:00/).waitFor();
  assert.equal(await page.locator('.event b').count(), 0);
}

async function remind(page: Page): Promise<void> {
  const { owner, kind, name } = (await callAction(page, 'collections', {})).collections[0]!;
  const startMs = Date.now() + 30 * MINUTE_MS;
  const time = { startMs, endMs: startMs, isAllDay: false };
  for (const title of ['Train', 'Tea', 'Taxi']) {
    const event = { collection: { owner, kind, name }, name: `${title}.ics`, zone: ZONE, key: crypto.randomUUID() };
    const changes = { title, reminderMinutes: 60, time };
    await callAction(page, 'save-event', { ...event, version: null, scope: 'series', changes });
  }
  const reminderOf = (hasText: string) => page.locator('.reminder', { hasText });
  await refreshUntil(page, reminderOf('Taxi'));
  await page.getByRole('link', { name: 'Mail', exact: true }).click();
  await checkView(page, 'calendar-reminder');
  await press(reminderOf('Train'), 'Dismiss');
  await press(reminderOf('Tea'), 'Snooze for 5 minutes');
  await reminderOf('Tea').waitFor({ state: 'detached' });
  await page.reload();
  await reminderOf('Taxi').waitFor();
  assert.equal(await reminderOf('Train').count(), 0);
}

async function asColleague(page: Page, demo: Demo): Promise<void> {
  await page.context().clearCookies();
  await page.goto('about:blank');
  await logIn(page, demo, COLLEAGUE, weekUrl(0));
  const invitation = eventOn(page, TUESDAY, TITLE, '11:00–12:00');
  await refreshUntil(page, invitation.and(page.locator('[data-state=unanswered]')));
  await invitation.click();
  await dialogOf(page).getByLabel('Reminder').selectOption('1 hour before');
  await press(dialogOf(page), 'Accept');
  await press(dialogOf(page), 'The series');
  await invitation.and(page.locator('[data-state=confirmed]')).waitFor();
  await invitation.click();
  await refreshUntil(page, dialogOf(page).locator('select:has(option[value="60"]:checked)'));
  await press(dialogOf(page), 'Close');
  await dragBetween(page, [TUESDAY, 13.1]);
  await dialogOf(page).getByLabel('Title').fill('Second booking');
  await dialogOf(page).getByLabel('Start time').fill('11:30');
  await dialogOf(page).getByLabel('Room', { exact: true }).selectOption('Harbour room');
  await attendeeOf(page, ROOM).getByText('Conflict').waitFor();
  await press(dialogOf(page), 'Save and send');
  await openWithAnswer(page, eventOn(page, TUESDAY, 'Second booking', '11:30–12:30'), ROOM, 'Declined');
}
