/** Splitting a meeting, the card of an update, free/busy times, printing, tasks and the search for colleagues. */
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';
import type { Invitee } from '../../../src/calendar/editing/fields.ts';
import { addDays, instantIn, weekNumber, weekStart } from '../../../src/web/webmail/calendar/dates.ts';
import type { Demo } from '../../support/demo.ts';
import { waitForEqual } from '../../support/wait.ts';
import { callAction } from '../../support/webmail/collections.ts';
import { type Device, onBothDevices, showSidebar } from '../../support/webmail/devices.ts';
import { fillWeek, useBerlin, ZONE } from '../../support/webmail/sample-events.ts';
import { checkView, logIn, type Walk, webmailUrl, withWebmail } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

const MONDAY = weekStart(addDays(new Date().toISOString().slice(0, 10), 21), 1);
const tuesday = (weeks: number): string => addDays(MONDAY, 1 + 7 * weeks);
const at = (weeks: number, time: string): number => instantIn(ZONE, `${tuesday(weeks)}T${time}`);
const weekUrl = (weeks: number): string => `#calendar?view=week&date=${tuesday(weeks)}`;
const dialogOf = (page: Page) => page.locator('dialog');
const eventOn = (page: Page, weeks: number, hasText: string) =>
  page.locator(`[data-day="${tuesday(weeks)}"] .event`, { hasText });

/** `his` is the colleague's page, on the same kind of device. */
interface Scene extends Device {
  readonly demo: Demo;
  readonly his: Page;
  readonly checkHis: Device['check'];
  readonly room: Invitee;
}

export const walk: Walk = (blank, demo) =>
  onBothDevices(blank, async (device) => {
    const { page, user, other, isPhone } = device;
    const name = isPhone ? 'Cellar' : 'Attic';
    const room = { address: `${name.toLowerCase()}@example.test`, name, isRoom: true, isOptional: false };
    await demo.cmdlet('New-Mailbox', { Identity: room.address, DisplayName: name, Room: true });
    const options = { viewport: page.viewportSize(), isMobile: isPhone, hasTouch: isPhone };
    const together = async (his: Page): Promise<void> => {
      for (const each of [page, his]) {
        await useBerlin(each);
        await logIn(each, demo, each === his ? other : user, weekUrl(0));
      }
      await fillWeek(page, MONDAY);
      const checkHis = (view: string) => checkView(his, `${isPhone ? 'touch' : 'laptop'}-${view}`);
      const scene = { ...device, demo, his, checkHis, room };
      for (const step of [invite, moveOne, split, warn, compare, endBooking]) await step(scene);
    };
    await withWebmail(page.context().browser()!, together, options);
    for (const step of [print, keepTasks, findColleague]) await step(device);
  });

/** Answers arrive by mail. The page looks for changes whenever its window gets the focus. */
async function refreshUntil(page: Page, shown: Locator, state: 'visible' | 'detached' = 'visible'): Promise<void> {
  const timer = await page.evaluate<number>("setInterval(() => dispatchEvent(new Event('focus')), 500)");
  await shown.waitFor({ state });
  await page.evaluate(`clearInterval(${timer})`);
}

async function create(page: Page, title: string, startMs: number, more: object): Promise<void> {
  const { owner, kind, name } = (await callAction(page, 'collections', {})).collections[0]!;
  const key = crypto.randomUUID();
  const changes = { title, time: { startMs, endMs: startMs + HOUR_MS, isAllDay: false }, ...more };
  const event = { collection: { owner, kind, name }, name: `${key}.ics`, zone: ZONE, key };
  await callAction(page, 'save-event', { ...event, version: null, scope: 'series', changes });
}

function untilBusy(page: Page, address: string, starts: readonly number[]): Promise<void> {
  const range = { startMs: at(0, '00:00'), endMs: at(0, '00:00') + 50 * DAY_MS };
  const look = async () => {
    const [found] = await callAction(page, 'availability', { addresses: [address], range });
    return found?.periods.map(({ startMs }) => startMs);
  };
  return waitForEqual(`${address} is busy as expected`, look, [...starts]);
}

async function edit({ page, demo, check }: Scene, weeks: number, scope: string, time: string): Promise<void> {
  await page.goto(webmailUrl(demo, weekUrl(weeks)));
  await eventOn(page, weeks, 'Team').click();
  await press(dialogOf(page), 'Edit');
  await dialogOf(page).getByRole('button', { name: scope }).waitFor();
  if (scope !== 'This event') await check('calendar-scopes');
  await press(dialogOf(page), scope);
  await dialogOf(page).getByLabel('Start time').fill(time);
  await press(dialogOf(page), 'Save and send');
  await dialogOf(page).waitFor({ state: 'detached' });
}

async function invite({ page, his, demo, other, room }: Scene): Promise<void> {
  const repeat = { frequency: 'WEEKLY', interval: 1, weekdays: [2], by: 'date', count: 5 };
  const colleague = { address: other, name: '', isRoom: false, isOptional: false };
  await create(page, 'Team', at(0, '10:00'), { repeat, location: room.name, invite: [room, colleague] });
  await his.goto(webmailUrl(demo, '#mail'));
  await his.locator('.mail-row a', { hasText: 'Team' }).click();
  await press(his, 'Accept');
  await his.locator('.invitation').getByText('Accepted').waitFor();
  await his.goto(webmailUrl(demo, weekUrl(0)));
  await eventOn(his, 0, 'Team').click();
  await dialogOf(his).locator('select:has(option[value="15"]:checked)').waitFor();
  await press(dialogOf(his), 'Close');
  await refreshUntil(page, eventOn(page, 0, 'Team'));
  await eventOn(page, 0, 'Team').click();
  await refreshUntil(page, dialogOf(page).getByText('Accepted').nth(1));
  await press(dialogOf(page), 'Close');
}

async function moveOne(scene: Scene): Promise<void> {
  const { his, demo, checkHis } = scene;
  await edit(scene, 1, 'This event', '14:00');
  await his.goto(webmailUrl(demo, '#mail'));
  await his.locator('.mail-row a', { hasText: 'Updated' }).click();
  const card = his.locator('.invitation', { hasText: '14:00–15:00' });
  await card.getByText('Not answered').waitFor();
  await checkHis('invitation-occurrence');
  await press(card, 'Tentative');
  await card.getByRole('status').getByText('Tentative').waitFor();
}

/** The new time overlaps the old one, so the room must have ended the old series first. */
async function split(scene: Scene): Promise<void> {
  const { page, his, demo, other, room } = scene;
  await edit(scene, 3, 'This and following', '10:30');
  await eventOn(page, 3, '10:30–11:30').waitFor();
  const starts = ['10:00', '14:00', '10:00', '10:30', '10:30'].map((time, weeks) => at(weeks, time));
  for (const address of [room.address, other]) await untilBusy(page, address, starts);
  for (const [weeks, state] of [
    [2, 'confirmed'],
    [3, 'unanswered'],
  ] as const) {
    await his.goto(webmailUrl(demo, weekUrl(weeks)));
    await refreshUntil(his, eventOn(his, weeks, 'Team').and(his.locator(`[data-state=${state}]`)));
  }
}

async function warn({ his, demo, room, checkHis }: Scene): Promise<void> {
  const nobody = { address: 'nobody@example.test', name: '', isRoom: false, isOptional: false };
  await create(his, 'Clash', at(0, '10:30'), { location: room.name, invite: [{ ...room, isRoom: false }, nobody] });
  await his.goto(webmailUrl(demo, weekUrl(0)));
  await refreshUntil(his, eventOn(his, 0, `${room.name} has declined`).locator('s'));
  await checkHis('calendar-room-declined');
  await eventOn(his, 0, 'Clash').click();
  await dialogOf(his).getByText(`${room.name} has declined and is not booked.`).waitFor();
  await refreshUntil(his, dialogOf(his).getByText('No such user'));
  await checkHis('calendar-room-details');
  await press(dialogOf(his), 'Close');
}

async function compare({ page, other, room, check }: Scene): Promise<void> {
  await showSidebar(page);
  for (let turns = 0; turns < 2; turns++) await press(page, 'Show the month before');
  const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'long', year: 'numeric', timeZone: ZONE });
  const button = page.locator('.small-month').getByLabel(` ${day.format(at(0, '12:00'))}`);
  while ((await button.count()) === 0) await press(page, 'Show the month after');
  assert.ok((await button.boundingBox())!.width >= 24, 'a day is wide enough for a finger');
  await check('small-month');
  await button.click();
  await page.getByTitle(`Week ${weekNumber(MONDAY)}`).waitFor();
  await showSidebar(page);
  await press(page, 'Show free/busy times');
  await dialogOf(page).getByLabel('Colleague').fill(other.split('@')[0]!);
  await dialogOf(page).getByRole('option', { name: other }).waitFor();
  await check('calendar-add-other');
  await dialogOf(page).getByRole('option', { name: other }).click();
  await showSidebar(page);
  await press(page, 'Show free/busy times');
  await dialogOf(page).getByLabel('Room', { exact: true }).selectOption(room.name);
  const boxes = [eventOn(page, 0, 'Team'), page.getByLabel(/Busy.*10:00–11:30/), page.getByLabel(`${room.name}, Busy`)];
  for (const view of ['Day', 'Week']) {
    await page.getByRole('link', { name: view, exact: true }).click();
    await page.locator(`[data-view=${view.toLowerCase()}]`).waitFor();
    await page.locator('.busy-box').nth(1).waitFor();
    const [own, first, second] = await Promise.all(boxes.map(async (box) => (await box.boundingBox())!));
    assert.ok(own!.x + own!.width <= first!.x && first!.x + first!.width <= second!.x, 'they stand side by side');
    await check(`calendar-others-${view.toLowerCase()}`);
  }
}

async function endBooking({ page, his, demo, other, room }: Scene): Promise<void> {
  await demo.cmdlet('Add-MailboxPermission', { Identity: room.address, User: other });
  const repeat = { frequency: 'WEEKLY', interval: 1, weekdays: [2], by: 'date', count: 2 };
  await create(page, 'Secret', at(5, '16:00'), { isPrivate: true, repeat, invite: [room] });
  const others = ['10:00', '14:00', '10:00', '10:30', '10:30'].map((time, weeks) => at(weeks, time));
  await untilBusy(page, room.address, [...others, at(5, '16:00'), at(6, '16:00')]);
  await showSidebar(his);
  await refreshUntil(his, his.getByRole('checkbox', { name: room.name }));
  await his.getByRole('checkbox', { name: room.name }).check();
  await his.keyboard.press('Escape');
  for (const [weeks, scope, left] of [
    [6, 'This event', [at(5, '16:00')]],
    [5, 'The series', []],
  ] as const) {
    await his.goto(webmailUrl(demo, weekUrl(weeks)));
    await eventOn(his, weeks, 'Private').click();
    await press(dialogOf(his), 'Delete');
    await press(dialogOf(his), scope);
    await untilBusy(page, room.address, [...others, ...left]);
    await refreshUntil(his, eventOn(his, weeks, 'Private').and(his.locator('[data-state=confirmed]')), 'detached');
  }
}

async function print({ page, check, isPhone }: Device): Promise<void> {
  const pdf = (await page.pdf({ format: 'A4', preferCSSPageSize: true })).toString('latin1');
  assert.equal(pdf.match(/\/Type \/Page\b/g)?.length, 1, 'the week fits one page');
  await page.emulateMedia({ media: 'print' });
  const frame = (await page.locator('.hours').boundingBox())!;
  const { y } = (await page.getByRole('button', { name: 'Workshop' }).boundingBox())!;
  assert.ok(y > frame.y && y < frame.y + frame.height && !(await page.locator('.sidebar').isVisible()));
  if (!isPhone) await check('calendar-print');
  await page.emulateMedia({ media: null });
  await page.getByRole('link', { name: 'Month', exact: true }).click();
  await page
    .locator('.month-view')
    .getByTitle(`Week ${weekNumber(MONDAY)}`)
    .waitFor();
  await check('calendar-week-numbers');
}

async function keepTasks({ page, check }: Device): Promise<void> {
  const group = (name: string, title: string) => page.locator(`[data-group=${name}] li`, { hasText: title });
  await page.getByRole('link', { name: 'Tasks' }).click();
  for (const title of ['Order <b>toner</b>', 'Book the flight']) {
    await page.getByLabel('Add a task').fill(title);
    await press(page, 'Add');
    await group('undated', title).waitFor();
  }
  await press(page, 'New task');
  await dialogOf(page).getByLabel('Title').fill('Send the report');
  await dialogOf(page).getByLabel('Due date').fill('2020-03-02');
  await dialogOf(page).getByLabel('Notes').fill('With the figures of February');
  await check('task-form');
  await press(dialogOf(page), 'Save');
  await group('overdue', 'Send the report').waitFor();
  await page.getByLabel('Completed: Book the flight').click();
  await group('done', 'Book the flight').waitFor();
  await check('tasks');
  await press(page, 'Delete: Order <b>toner</b>');
  await press(dialogOf(page), 'Delete');
  await group('undated', 'toner').waitFor({ state: 'detached' });
}

async function findColleague({ page, other, check }: Device): Promise<void> {
  await page.getByRole('link', { name: 'Contacts', exact: true }).click();
  await page.getByLabel('Search contacts').fill(other.split('@')[0]!);
  await page.locator('.contact-row a', { hasText: 'Global address list' }).click();
  await page.locator('.contact').getByRole('button', { name: 'Write a message' }).waitFor();
  await check('contacts-colleague');
}
