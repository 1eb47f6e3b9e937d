/** Invitations, answers, updates and cancellations between storage groups and to outsiders, with the real hub. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventText } from '../../src/dav/testing/dav-world.ts';
import { DEFAULT_CALENDAR, SCHEDULING_INBOX } from '../../src/mail/collection-names.ts';
import { ANNA, BO, CY, EVA, imipMail, meetingText, startMeetings } from '../life-cycle/start-meetings.ts';
import { FRIEND, SECOND, STRANGER } from '../life-cycle/world/names.ts';

const ALARM = 'BEGIN:VALARM\r\nACTION:DISPLAY\r\nTRIGGER:-PT5M\r\nEND:VALARM';
const WEEKLY = 'RRULE:FREQ=WEEKLY;COUNT=5';
const SECOND_WEEK = Date.UTC(2027, 0, 11, 9);
const WORK = { kind: 'calendar', name: 'work' } as const;

test('meetings: from invitation to cancellation: each party has the present state', async (t) => {
  const { put, edit, remove, respond, answersOf, textOf, find, objectsOf, subjectsOf, left, receive } =
    await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [BO, CY, FRIEND], ALARM));
  assert.doesNotMatch(await textOf(CY, 'm'), /VALARM|SCHEDULE-|METHOD/);
  const tag = (await find(ANNA, 'm'))?.scheduleTag;
  await edit(
    BO,
    'm',
    /PARTSTAT=NEEDS-ACTION(;RSVP=TRUE:mailto:bo.*?)END:VEVENT/s,
    `PARTSTAT=ACCEPTED$1${ALARM}\r\nEND:VEVENT`,
  );
  await respond(CY, 'm', 'TENTATIVE');
  const reply = meetingText('m', ANNA, [], `ATTENDEE;PARTSTAT=DECLINED:mailto:${FRIEND}`);
  await receive(FRIEND, ANNA, imipMail(FRIEND, 'REPLY', reply));
  assert.deepEqual(await answersOf(ANNA, 'm'), ['bo ACCEPTED, cy TENTATIVE, friend DECLINED']);
  assert.equal((await objectsOf(ANNA, SCHEDULING_INBOX)).length, 3);

  // The client has not seen the answers, and its Schedule-Tag still holds.
  await put(ANNA, meetingText('m', ANNA, [BO, CY, FRIEND], 'LOCATION:Oslo'), ANNA, { ifScheduleTagMatch: tag });
  assert.deepEqual(await answersOf(ANNA, 'm'), ['bo ACCEPTED, cy TENTATIVE, friend DECLINED']);
  assert.match(await textOf(BO, 'm'), /ACCEPTED.*mailto:bo.*LOCATION:Oslo.*VALARM/s);
  await assert.rejects(put(ANNA, await textOf(ANNA, 'm'), ANNA, { ifScheduleTagMatch: tag }), {
    code: 'PreconditionFailed',
  });
  await edit(ANNA, 'm', 'END:VEVENT', `${ALARM}\r\nEND:VEVENT`);

  await edit(ANNA, 'm', 'T090000Z', 'T100000Z');
  for (const each of [ANNA, BO])
    assert.deepEqual(await answersOf(each, 'm'), ['bo NEEDS-ACTION, cy NEEDS-ACTION, friend NEEDS-ACTION']);
  assert.match(await textOf(BO, 'm'), /T100000Z.*SEQUENCE:1.*VALARM/s);
  await edit(ANNA, 'm', /ATTENDEE.*cy@a.test\r\n/, '');
  assert.deepEqual(await answersOf(CY, 'm'), ['cancelled']);
  await remove(BO, 'm');
  assert.deepEqual(await answersOf(ANNA, 'm'), ['bo DECLINED, friend NEEDS-ACTION']);
  await remove(ANNA, 'm');
  assert.equal(await textOf(BO, 'm'), '');
  const subjects = ['Invitation: m', 'Updated invitation: m', 'Updated invitation: m', 'Cancelled: m'];
  assert.deepEqual([subjectsOf(BO), subjectsOf(CY), left()], [subjects, subjects, subjects]);

  await put(ANNA, meetingText('m', ANNA, [CY]));
  assert.deepEqual(await answersOf(CY, 'm'), ['cy NEEDS-ACTION'], 'a new meeting continues the SEQUENCE of its UID');
});

test('meetings: single occurrences: are answered, excluded and cancelled on their own', async (t) => {
  const { put, edit, respond, answersOf, subjectsOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [BO, CY], WEEKLY));
  await respond(BO, 'm', 'DECLINED', { recurrenceIdMs: SECOND_WEEK });
  await respond(BO, 'm', 'ACCEPTED');
  await respond(CY, 'm', 'ACCEPTED');
  await edit(CY, 'm', 'RRULE', 'EXDATE:20270118T090000Z\r\nRRULE');
  const answers = ['bo ACCEPTED, cy ACCEPTED', 'bo DECLINED, cy ACCEPTED', 'bo ACCEPTED, cy DECLINED'];
  assert.deepEqual(await answersOf(ANNA, 'm'), answers);
  await put(ANNA, meetingText('m', ANNA, [BO, CY], WEEKLY, 'EXDATE:20270125T090000Z'));
  assert.deepEqual(await answersOf(ANNA, 'm'), answers);
  assert.deepEqual(subjectsOf(BO), ['Invitation: m', 'Cancelled: m']);
  assert.equal((await answersOf(BO, 'm')).at(-1), 'cancelled');
  await put(ANNA, meetingText('m', ANNA, [BO, CY], WEEKLY, 'EXDATE:20270125T090000Z', 'LOCATION:Oslo'));
  assert.deepEqual([await answersOf(BO, 'm'), await answersOf(CY, 'm')], [answers, answers]);
});

test('meetings: what needs no scheduling: is stored byte for byte, and sends nothing', async (t) => {
  const { put, call, targetOf, remove, find, subjectsOf } = await startMeetings(t);
  const past = ['DTSTART:20200101T090000Z', `ATTENDEE;PARTSTAT=ACCEPTED:mailto:${CY}`];
  const texts = {
    plain: eventText('plain', 'x-odd;a="b":c'),
    alone: meetingText('alone', ANNA, []),
    past: meetingText('past', ANNA, [BO], ...past),
    answered: meetingText('answered', BO, [], past[0] ?? '', `ATTENDEE;PARTSTAT=ACCEPTED:mailto:${ANNA}`),
    client: meetingText('client', ANNA, [], `ATTENDEE;SCHEDULE-AGENT=CLIENT;PARTSTAT=ACCEPTED:mailto:${BO}`),
    others: meetingText('others', BO, [CY]),
  };
  for (const [uid, text] of Object.entries(texts)) {
    await put(ANNA, text);
    assert.equal((await find(ANNA, uid))?.text, text);
    await remove(ANNA, uid);
  }
  assert.deepEqual([subjectsOf(BO), subjectsOf(CY)], [[], []]);
  await put(BO, meetingText('m', BO, [ANNA]));
  await call('createCollection', { ...targetOf(BO, BO, WORK), properties: {} });
  const twin = { ...targetOf(BO, BO, WORK), name: 'm.ics', text: meetingText('m', BO, [ANNA]) };
  await assert.rejects(call('put', twin), { code: 'unique-scheduling-object-resource' });
  await call('move', { ...targetOf(BO), name: 'm.ics', to: { collection: WORK, name: 'm.ics', mayOverwrite: false } });
  await call('deleteCollection', targetOf(BO, BO, WORK));
  await remove(ANNA, 'm', true);
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(BO)], [['Invitation: m'], []]);
});

test('meetings: a client stores its answer under a name of its own: the delivered copy takes it', async (t) => {
  const { put, call, targetOf, answersOf, objectsOf } = await startMeetings(t);
  const clients = { thunderbird: 'ORGANIZER;SCHEDULE-AGENT=CLIENT', python: 'ORGANIZER' };
  for (const [uid, organiser] of Object.entries(clients)) {
    await put(ANNA, meetingText(uid, ANNA, [BO]));
    const request = { ...targetOf(BO), name: `${uid}.ics` };
    assert.ok('conflictsWith' in (await call('put', { ...request, text: meetingText(uid, ANNA, [BO]) })));
    const text = meetingText(uid, ANNA, [], `ATTENDEE;PARTSTAT=ACCEPTED:mailto:${BO}`, 'X-MOZ-GENERATION:1');
    await call('put', { ...request, text: text.replace('ORGANIZER', organiser) });
    assert.deepEqual(await answersOf(ANNA, uid), ['bo ACCEPTED']);
  }
  assert.deepEqual((await objectsOf(BO)).map(({ name }) => name).sort(), ['python.ics', 'thunderbird.ics']);
});

test('meetings: through a group, a tag and a forwarding: all get it, and only those invited can answer', async (t) => {
  const { run, put, edit, respond, answersOf } = await startMeetings(t);
  await run('New-DistributionGroup', { Identity: 'team@a.test', Members: [ANNA, CY] });
  await run('Set-Mailbox', { Identity: BO, ForwardingAddress: EVA, DeliverToMailboxAndForward: true });
  await put(ANNA, meetingText('m', ANNA, ['team@a.test', 'bo+x@a.test']));
  for (const each of [BO, CY, EVA]) await respond(each, 'm', 'ACCEPTED');
  assert.deepEqual(await answersOf(ANNA, 'm'), ['team NEEDS-ACTION, bo+x ACCEPTED, cy ACCEPTED']);
  await edit(ANNA, 'm', /ATTENDEE.*mailto:team@a.test\r\n/, '');
  assert.deepEqual([await answersOf(ANNA, 'm'), await answersOf(CY, 'm')], [['bo+x ACCEPTED'], ['cancelled']]);
});

test('meetings: renames, a move and reused addresses: the parties stay, and the next owners gain nothing', async (t) => {
  const { run, put, edit, respond, answersOf, textOf, subjectsOf, submit } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [BO]));
  const [ANN, BOB] = ['ann@a.test', 'bob@a.test'];
  for (const [old, address] of [
    [ANNA, ANN],
    [BO, BOB],
  ]) {
    await run('Set-Mailbox', { Identity: old, PrimarySmtpAddress: address });
    await run('Set-Mailbox', { Identity: address, RemoveEmailAddress: [old] });
    await run('New-Mailbox', { Identity: old, Password: 'password-1' });
  }
  await run('Move-Mailbox', { Identity: [BOB], TargetDatabase: SECOND });
  await respond(BOB, 'm', 'ACCEPTED');
  const declined = meetingText('m', ANNA, [], `ATTENDEE;PARTSTAT=DECLINED:mailto:${BO}`).replace(
    '20270101',
    '20270102',
  );
  await submit(BO, ANN, imipMail(BO, 'REPLY', declined));
  await submit(ANNA, BOB, imipMail(ANNA, 'CANCEL', meetingText('m', ANNA, [BO], 'SEQUENCE:9')));
  assert.deepEqual([await answersOf(ANN, 'm'), await answersOf(BOB, 'm')], [['bo ACCEPTED'], ['bo ACCEPTED']]);
  await edit(ANN, 'm', 'T090000Z', 'T100000Z');
  assert.match(await textOf(BOB, 'm'), /mailto:ann@.*T100000Z|T100000Z.*mailto:ann@/s);
  await respond(BOB, 'm', 'TENTATIVE');
  assert.deepEqual([await answersOf(ANN, 'm'), subjectsOf(ANNA), subjectsOf(BO)], [['bo TENTATIVE'], [], []]);
});

test('meetings: a user who writes the calendar of another: sends for the owner, under her own limits', async (t) => {
  const { world, run, put, targetOf, textOf, messagesOf, subjectsOf, left } = await startMeetings(t);
  await world.finish(world.dav.share(targetOf(ANNA), CY, 'write'));
  await run('Set-Mailbox', { Identity: CY, ExternalRecipientsPerHour: '1' });
  await put(ANNA, meetingText('m1', ANNA, [BO, FRIEND, 'nobody@a.test']), CY);
  assert.match(await textOf(BO, 'm1'), /ORGANIZER;SENT-BY="mailto:cy@a.test":mailto:anna/);
  assert.match(String(messagesOf(ANNA)), /nobody@a.test\s+550/);
  await put(ANNA, meetingText('m2', ANNA, [FRIEND]), CY);
  for (const Identity of [CY, ANNA]) {
    await run('Set-Mailbox', { Identity, AccountDisabled: true });
    await put(ANNA, meetingText(Identity, ANNA, [BO]), CY);
    await run('Set-Mailbox', { Identity, AccountDisabled: false });
  }
  assert.deepEqual([left(), subjectsOf(BO), messagesOf(ANNA).length], [['Invitation: m1'], ['Invitation: m1'], 4]);
  await run('New-Mailbox', { Identity: 'info@a.test', Shared: true });
  await run('Add-MailboxPermission', { Identity: 'info@a.test', User: CY });
  await put('info@a.test', meetingText('m3', 'info@a.test', [BO]), CY);
  assert.match(await textOf(BO, 'm3'), /:mailto:info@a.test/);
});

test('meetings: an invitation that stayed mail: the webmail shows it, and adds it with the answer', async (t) => {
  const { put, call, targetOf, respond, answersOf, left } = await startMeetings(t);
  const request = (text: string): string => text.replace('VERSION:2.0', 'VERSION:2.0\r\nMETHOD:REQUEST');
  const show = (text: string) => call('invitation', { ...targetOf(BO), text });
  await put(BO, eventText('dentist', 'SUMMARY:Dentist'));
  const text = request(meetingText('m', FRIEND, [BO], 'LOCATION:Oslo', 'SEQUENCE:1'));
  const shown = await show(text);
  assert.deepEqual(
    [shown.state, shown.canRespond, shown.location, shown.conflicts[0]?.summary],
    ['current', true, 'Oslo', 'Dentist'],
  );
  await respond(BO, 'm', 'ACCEPTED', { text });
  assert.deepEqual([await answersOf(BO, 'm'), left()], [['bo ACCEPTED'], ['Accepted: m']]);
  const { answer, stored } = await show(text);
  assert.deepEqual([answer, stored?.collection], ['ACCEPTED', DEFAULT_CALENDAR]);
  await put(ANNA, meetingText('a', ANNA, [BO]));
  const refused = [
    ['m', 'outdated', meetingText('m', FRIEND, [BO])],
    ['m', 'foreign', meetingText('m', STRANGER, [BO], 'SEQUENCE:2')],
    ['a', 'foreign', meetingText('a', ANNA, [BO], 'SEQUENCE:2')],
    ['dentist', 'foreign', meetingText('dentist', STRANGER, [BO])],
  ] as const;
  for (const [uid, state, other] of refused) {
    assert.equal((await show(request(other))).state, state);
    await assert.rejects(respond(BO, uid, 'DECLINED', { text: request(other) }), { code: 'InvitationInvalid' });
  }
});

test('meetings: an update is opened while messages are pending: it counts as foreign only after them', async (t) => {
  const { world, put, targetOf, userAt, settle, receive } = await startMeetings(t);
  await put(ANNA, meetingText('a', ANNA, [BO]));
  const mail = imipMail(FRIEND, 'REQUEST', meetingText('m', FRIEND, [BO], 'SEQUENCE:1'));
  const forged = imipMail(ANNA, 'REQUEST', meetingText('a', ANNA, [BO], 'SEQUENCE:1'));
  const stateOf = async (message: string) => {
    const text = message.slice(message.indexOf('BEGIN:'));
    return (await world.finish(world.dav.call('invitation', { ...targetOf(BO), text }))).state;
  };
  const { store } = world.groups[0]!;
  const release = Promise.withResolvers<void>();
  void store.collections.writers.run(store.recipients.withGuid(userAt(BO).guid)!.id, () => release.promise);
  await receive(FRIEND, BO, mail);
  assert.equal(await stateOf(forged), 'pending');
  release.resolve();
  await settle();
  assert.equal(await stateOf(forged), 'foreign');
});

test('free/busy: across storage groups: shows the times of opaque calendars, within the customer only', async (t) => {
  const { world, put, call, targetOf, userAt } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [CY]));
  await call('createCollection', { ...targetOf(CY, CY, WORK), properties: { transparent: 'true' } });
  await call('put', { ...targetOf(CY, CY, WORK), name: 'x.ics', text: eventText('x') });
  const range = { startMs: Date.UTC(2027, 0, 1), endMs: Date.UTC(2027, 1, 1) };
  const found = await world.finish(world.dav.freeBusy(userAt(BO), [ANNA, CY, EVA, FRIEND, 'no address'], range));
  const hour = { startMs: Date.UTC(2027, 0, 4, 9), endMs: Date.UTC(2027, 0, 4, 10) };
  assert.deepEqual(
    found.map((each) => (typeof each === 'string' ? each : each.periods)),
    [[{ ...hour, type: 'BUSY' }], [{ ...hour, type: 'BUSY-TENTATIVE' }], 'unknown', 'unknown', 'unknown'],
  );
  const { collection: _, ...byEva } = targetOf(EVA, CY);
  await assert.rejects(call('freeBusy', { ...byEva, range }), { code: 'MailboxNotFound' });
  await assert.rejects(call('freeBusy', { ...targetOf(BO, CY, WORK), range }), { code: 'CollectionNotFound' });
  const tooLong = { ...targetOf(BO), range: { ...range, startMs: 0 } };
  await assert.rejects(call('freeBusy', tooLong), { code: 'number-of-matches-within-limits' });
});
