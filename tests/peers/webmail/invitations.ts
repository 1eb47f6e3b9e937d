/** Two colleagues: one shares her calendar and invites the other, who answers in the message. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { eventText } from '../../../src/dav/testing/dav-world.ts';
import { callAction, chooseCommand, post } from '../../support/webmail/collections.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, openFolder, USER, type Walk, withWebmail } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

const COLLEAGUE = 'user2@example.test';
const DAY = `${new Date().getFullYear() + 1}-03-04`;
const SPAN = { startMs: Date.parse(`${DAY}T09:00Z`), endMs: Date.parse(`${DAY}T10:00Z`) };
const TITLE = 'Budget <b>review</b>';

const eventAt = (hour: string, title: string, ...lines: string[]): string =>
  eventText(title, `SUMMARY:${title}`, `DTSTART:${DAY.replaceAll('-', '')}T${hour}0000Z`, 'DURATION:PT1H', ...lines);
const cardOf = (page: Page, name = 'Invitation') => page.getByRole('region', { name, exact: true });

async function openMessage(page: Page, folder: string, subject: RegExp): Promise<void> {
  await page.getByRole('link', { name: 'Mail', exact: true }).click();
  await openFolder(page.getByRole('navigation', { name: 'Folders' }).getByRole('link', { name: folder }));
  await page.locator('.rows').getByRole('link', { name: subject }).click();
}

export const walk: Walk = async (owner, demo) => {
  const spam = eventAt('12', 'Prize', 'ORGANIZER:mailto:x@spam.test', `ATTENDEE:mailto:${COLLEAGUE}`);
  const content = spam.replace('VERSION:2.0', '$&\r\nMETHOD:REQUEST');
  const mails = [
    { subject: 'Prize', folder: 'Junk', text: 'Come', icalEvent: { method: 'REQUEST', content } },
    { subject: 'Ticket', text: 'Enjoy', attachments: [{ filename: 'ticket.ics', content: eventAt('09', 'Concert') }] },
  ];
  await fillMailbox(demo, mails, COLLEAGUE);
  await logIn(owner, demo, USER, `#calendar?view=day&date=${DAY}`);
  await share(owner);
  await withWebmail(owner.context().browser()!, async (colleague) => {
    const devTools = await colleague.context().newCDPSession(colleague);
    await devTools.send('Emulation.setTimezoneOverride', { timezoneId: 'Asia/Tokyo' });
    await logIn(colleague, demo, COLLEAGUE);
    await addAttachedEvent(colleague);
    const cancel = await invite(owner);
    await answer(colleague, owner);
    await seeSharedCalendar(colleague);
    await cancel();
    await openMessage(colleague, 'Inbox', /Cancel/);
    await cardOf(colleague, 'Cancellation').getByText('This event has been cancelled.').waitFor();
    await openMessage(colleague, 'Junk', /Prize/);
    await cardOf(colleague).getByText('move this message out of Junk').waitFor();
    assert.equal(await cardOf(colleague).getByRole('button').count(), 0);
  });
};

async function share(page: Page): Promise<void> {
  const dialog = page.locator('dialog');
  for (const text of [eventAt('05', 'Doctor', 'CLASS:PRIVATE'), eventAt('07', 'Workshop')])
    await post(page, '/transfer/import?kind=calendar&name=default', text);
  await chooseCommand(page, 'Calendar', 'Share');
  await dialog.getByLabel('User or group').fill('user3@example.test');
  await press(dialog, 'Share');
  await dialog.getByLabel('Access of user3').waitFor();
  await dialog.getByLabel('User or group').fill('user');
  await dialog.getByRole('button', { name: /User 2/ }).waitFor();
  await checkView(page, 'share');
  await dialog.getByRole('button', { name: /User 2/ }).click();
  await dialog.getByLabel('Access', { exact: true }).selectOption('freeBusy');
  await press(dialog, 'Share');
  await dialog.getByLabel('Access of user2').selectOption('read');
  await press(dialog, 'Stop sharing with user3@example.test');
  await dialog.getByLabel('Access of user3').waitFor({ state: 'detached' });
  await press(dialog, 'Close');
}

async function addAttachedEvent(page: Page): Promise<void> {
  await openMessage(page, 'Inbox', /Ticket/);
  await press(page, 'Add to calendar');
  await Promise.all([page.waitForRequest(/existing=keep/), press(page.locator('dialog'), 'Import')]);
  await page.getByText('1 added').waitFor();
  await press(page.locator('dialog'), 'Close');
}

/** Resolves with the function that cancels the meeting. */
async function invite(page: Page): Promise<() => Promise<unknown>> {
  const event = { ...(await ownCalendar(page)), name: `${crypto.randomUUID()}.ics` };
  const changes = {
    title: TITLE,
    location: 'Room 2',
    time: { ...SPAN, isAllDay: false },
    repeat: { frequency: 'DAILY', interval: 1, weekdays: [], by: 'date', count: 3 },
    invite: [{ address: COLLEAGUE, name: '', isRoom: false, isOptional: false }],
  } as const;
  await callAction(page, 'save-event', { ...event, scope: 'series', key: crypto.randomUUID(), version: null, changes });
  return async () => {
    const { version } = await callAction(page, 'event', event);
    await callAction(page, 'delete-event', { ...event, scope: 'series', key: crypto.randomUUID(), version });
  };
}

async function answer(colleague: Page, owner: Page): Promise<void> {
  const card = cardOf(colleague);
  await openMessage(colleague, 'Inbox', /Budget/);
  await card.getByRole('heading', { name: TITLE }).waitFor();
  assert.match(await card.ariaSnapshot(), /18:00–19:00.*3 times.*Room 2.*user1@example.test.*Concert.*Not answered/s);
  for (const [verb, result] of [
    ['Accept', 'Accepted'],
    ['Decline', 'Declined'],
  ] as const) {
    await press(card, verb);
    await card.getByRole('status').getByText(result).waitFor();
    if (verb === 'Accept') await checkView(colleague, 'invitation');
    await openMessage(owner, 'Inbox', new RegExp(result));
    await cardOf(owner, 'Reply to an invitation').getByText(result).waitFor();
  }
  await openMessage(owner, 'Sent', /Budget/);
  await cardOf(owner).getByRole('heading', { name: TITLE }).waitFor();
  assert.equal(await cardOf(owner).getByRole('button').count(), 0);
}

async function seeSharedCalendar(page: Page): Promise<void> {
  await cardOf(page).getByRole('link', { name: 'Show in calendar' }).click();
  await page.getByRole('checkbox', { name: 'User 1' }).check();
  await page.getByRole('button', { name: /^Workshop/ }).waitFor();
  await page.getByRole('button', { name: /^Private/ }).waitFor();
  assert.doesNotMatch(await page.content(), /Doctor/);
}

async function ownCalendar(page: Page) {
  const { collections } = await callAction(page, 'collections', {});
  return { collection: { owner: collections[0]!.owner, kind: 'calendar', name: 'default' }, zone: 'UTC' } as const;
}
