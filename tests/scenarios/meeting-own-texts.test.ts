/** What an attendee writes into her own copy of a meeting: it is kept or refused, and reaches nobody else. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { unsampledTest as test } from '../../src/base/testing/sample.ts';
import { textOf as propertyText } from '../../src/calendar/jcal.ts';
import { MASTER, Meeting } from '../../src/calendar/scheduling/meeting.ts';
import { putFromClient } from '../../src/dav/front/editor-meetings.ts';
import { ANNA, BO, CY, imipMail, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND } from '../life-cycle/world/names.ts';

const REFUSED = { code: 'allowed-attendee-scheduling-object-change' };
const TEXTS = ['SUMMARY:Plan', 'LOCATION:Oslo', 'DESCRIPTION:Agenda'];
const WEEKLY = 'RRULE:FREQ=WEEKLY;COUNT=3';
const SECOND_WEEK = Date.UTC(2027, 0, 11, 9);

/** Adds an override for the second week, as a client makes it from the series. */
function withOverride(text: string, change: (event: string) => string): string {
  const [master = ''] = /BEGIN:VEVENT.*?END:VEVENT\r\n/s.exec(text) ?? [];
  const event = master.replace(/^RRULE.*/m, 'RECURRENCE-ID:20270111T090000Z').replaceAll('20270104T', '20270111T');
  return text.replace('END:VCALENDAR', `${change(event)}END:VCALENDAR`);
}

async function start(t: TestContext) {
  const story = await startMeetings(t);
  const textsOf = async (owner: string, id = MASTER) => {
    const part = Meeting.parse(await story.textOf(owner, 'm')).at(id);
    return ['summary', 'location', 'description'].map((name) => part && propertyText(part, name)).join(' | ');
  };
  const annotate = async (owner: string, user = owner) => {
    const text = await story.textOf(owner, 'm');
    const own = text.replace(/^(SUMMARY|LOCATION|DESCRIPTION):.*/gm, '$& mine');
    await story.put(owner, own, user);
  };
  const grant = (User: string, owner: string) =>
    story.run('Add-MailboxFolderPermission', { Identity: `${owner}:/Calendar`, User, AccessRights: 'Editor' });
  return { ...story, textsOf, annotate, grant };
}

test('own texts: of a user, her editor and a room: each stays until the organiser changes that field', async (t) => {
  const { world, put, edit, respond, textsOf, annotate, grant, textOf, messagesOf } = await start(t);
  await put(ANNA, meetingText('m', ANNA, [BO, CY, ROOM], ...TEXTS));
  await grant(BO, CY);
  await Promise.all([annotate(BO), annotate(CY, BO), annotate(ROOM)]);
  for (const { name } of world.groups) await world.failOver(name);
  const steps = [
    ['T090000Z', 'T080000Z', 'Plan mine | Oslo mine | Agenda mine'],
    ['Oslo', 'Bergen', 'Plan mine | Bergen | Agenda mine'],
    ['Bergen', 'Oslo', 'Plan mine | Oslo | Agenda mine'],
    ['DESCRIPTION:Agenda\r\n', '', 'Plan mine | Oslo | '],
  ] as const;
  for (const [from, to, expected] of steps) {
    await edit(ANNA, 'm', from, to);
    await respond(BO, 'm', 'ACCEPTED');
    for (const owner of [BO, CY, ROOM]) assert.equal(await textsOf(owner), expected, `${owner} ${to}`);
  }
  await edit(CY, 'm', 'SUMMARY:Plan mine', 'SUMMARY:Plan');
  assert.doesNotMatch(await textOf(CY, 'm'), /mine|X-HOLDFAST-SENT/);
  assert.match(messagesOf(ANNA).join(), /Subject: Accepted: Plan\r/);
  assert.doesNotMatch([await textOf(ANNA, 'm'), ...messagesOf(ANNA)].join(), /mine/);
});

test('own texts: of one occurrence: they outlast updates of the series, also when only a check brings them', async (t) => {
  const { run, put, edit, respond, textOf, textsOf, answersOf, subjectsOf } = await start(t);
  await put(ANNA, meetingText('m', ANNA, [CY], WEEKLY, ...TEXTS));
  await respond(CY, 'm', 'ACCEPTED');
  await edit(CY, 'm', 'SUMMARY:Plan', 'SUMMARY:Mine');
  await put(
    CY,
    withOverride(await textOf(CY, 'm'), (event) => event.replace('Agenda', 'Ask')),
  );
  assert.deepEqual([subjectsOf(ANNA), await answersOf(ANNA, 'm')], [['Accepted: Plan'], ['cy ACCEPTED']]);
  const both = async () => [await textsOf(CY), await textsOf(CY, SECOND_WEEK)];
  await edit(ANNA, 'm', 'Oslo', 'Bergen');
  assert.deepEqual(await both(), ['Mine | Bergen | Agenda', 'Mine | Bergen | Ask']);
  for (const AccountDisabled of [true, false]) {
    await run('Set-Mailbox', { Identity: ANNA, AccountDisabled });
    await edit(ANNA, 'm', /^(DTEND|DURATION).*/m, `DURATION:PT${AccountDisabled ? 2 : 3}H`);
    assert.deepEqual(await both(), ['Mine | Bergen | Agenda', 'Mine | Bergen | Ask']);
    assert.deepEqual(await answersOf(CY, 'm'), ['cy NEEDS-ACTION', 'cy NEEDS-ACTION']);
  }
  await put(
    ANNA,
    withOverride(await textOf(ANNA, 'm'), (event) => event.replace('Plan', 'Review')),
  );
  assert.deepEqual(await both(), ['Mine | Bergen | Agenda', 'Review | Bergen | Ask']);
});

test("own texts: an outsider's tagged meeting: the tag is no change of the title, and no reply has hers", async (t) => {
  const { world, run, receive, edit, respond, remove, textsOf } = await start(t);
  await run('New-TransportRule', { Name: 'Tag', FromScope: 'NotInOrganization', PrependSubject: '[Ext]' });
  const invite = (sequence: number, ...lines: string[]) =>
    receive(FRIEND, BO, imipMail(FRIEND, 'REQUEST', meetingText('m', FRIEND, [BO], `SEQUENCE:${sequence}`, ...lines)));
  await invite(0, ...TEXTS, 'X-ALT-DESC:Agenda');
  await edit(BO, 'm', 'Plan', 'mine');
  await edit(BO, 'm', 'LOCATION:Oslo\r\n', '');
  await invite(1, ...TEXTS.with(2, 'DESCRIPTION:Budget'), 'X-HOLDFAST-SENT-DESCRIPTION:Forged');
  assert.equal(await textsOf(BO), '[Ext] mine |  | Budget');
  await respond(BO, 'm', 'ACCEPTED');
  await invite(2, ...TEXTS);
  assert.equal(await textsOf(BO), 'mine |  | Agenda');
  await remove(BO, 'm');
  const replies = world.frontEnd.left.get(FRIEND)?.map(String) ?? [];
  assert.deepEqual(
    replies.map((each) => [/^SUMMARY:(.*)/m.exec(each)?.[1], each.includes('mine')]),
    [
      ['Plan', false],
      ['Plan', false],
    ],
  );
});

test('own texts: a client writes from a mail or an old version: neither her texts nor the new ones are lost', async (t) => {
  const { call, targetOf, put, edit, textOf, textsOf, answersOf } = await start(t);
  await put(ANNA, meetingText('m', ANNA, [BO], ...TEXTS));
  const old = await textOf(BO, 'm');
  await edit(ANNA, 'm', 'Oslo', 'Bergen');
  const mail = await textOf(BO, 'm');
  await edit(BO, 'm', 'Agenda', 'Ask');
  await assert.rejects(put(BO, old), REFUSED);
  const answering = (text: string, answer: string) => text.replace('NEEDS-ACTION', answer);
  const masked = answering(mail, 'DECLINED').replace(':Plan', ':Private');
  const ways = [
    ['TENTATIVE', () => put(BO, answering(old, 'TENTATIVE'))],
    ['ACCEPTED', () => put(BO, answering(mail, 'ACCEPTED'))],
    ['DECLINED', () => call('put', { ...targetOf(BO), name: 'new.ics', text: masked })],
  ] as const;
  for (const [answer, write] of ways) {
    await write();
    assert.deepEqual([await textsOf(BO), await answersOf(ANNA, 'm')], ['Plan | Bergen | Ask', [`bo ${answer}`]]);
  }
});

test('own texts: an imported copy: they outlast a later export', async (t) => {
  const { call, targetOf, edit, textsOf } = await start(t);
  const migrate = (...lines: string[]) => {
    const texts = [meetingText('m', ANNA, [BO], ...lines)];
    return call('importObjects', { ...targetOf(BO), texts, mayReplace: false, isMigration: true });
  };
  await migrate(...TEXTS);
  await edit(BO, 'm', /Agenda|Oslo/g, 'mine');
  await migrate(...TEXTS.with(1, 'LOCATION:Bergen'), 'SEQUENCE:1');
  assert.equal(await textsOf(BO), 'Plan | Bergen | mine');
});

test('own times: a user or a room moves a meeting, or one occurrence: it is refused with her other changes', async (t) => {
  const { put, textOf } = await start(t);
  await put(ANNA, meetingText('m', ANNA, [BO, ROOM], WEEKLY, ...TEXTS));
  const later = (text: string) => text.replace(/^(DTSTART:\d+)T09/m, '$1T08').replace('Agenda', 'Ask');
  for (const owner of [BO, ROOM]) {
    const before = await textOf(owner, 'm');
    for (const text of [later(before), withOverride(before, later)]) await assert.rejects(put(owner, text), REFUSED);
    assert.equal(await textOf(owner, 'm'), before);
  }
});

test('shared series: each editor names herself as the organiser of a date: it is stored, unless it has guests', async (t) => {
  const { world, call, targetOf, grant, textOf, subjectsOf } = await start(t);
  for (const user of [BO, CY]) await grant(user, ANNA);
  const write = (user: string, text: string) =>
    putFromClient({ call }, { ...targetOf(user, ANNA), name: 'm.ics', text }, world.clock.wallMs());
  const byCy = (text: string) => withOverride(text, (event) => event.replaceAll(BO, CY));
  for (const attendees of [[], [BO]]) {
    const series = meetingText('m', BO, attendees, WEEKLY);
    if (attendees.length === 0) await write(BO, series);
    await write(CY, byCy(series));
    assert.match(await textOf(ANNA, 'm'), /ORGANIZER:mailto:cy@a.test/);
  }
  const code = 'same-organizer-in-all-components';
  await assert.rejects(write(CY, byCy(meetingText('m', BO, [ROOM], WEEKLY))), { code });
  assert.deepEqual([subjectsOf(BO), subjectsOf(CY)], [[], []]);
});
