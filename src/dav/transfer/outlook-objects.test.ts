/** Outlook's meetings, tasks, contacts and meeting mails, converted and then read as an import or a delivery does. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isProblem } from '../../base/problem.ts';
import { sampled } from '../../base/testing/sample.ts';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import { parseMessageObject } from '../../calendar/files/ics-message.ts';
import { applyRequest } from '../../calendar/scheduling/incoming-request.ts';
import { MASTER, Meeting } from '../../calendar/scheduling/meeting.ts';
import { answerIn } from '../../calendar/scheduling/parts.ts';
import { parseCard } from '../../contacts/card.ts';
import { contactOf } from '../../contacts/contact.ts';
import { categoriesOf, membersOf } from '../../contacts/group.ts';
import { calendarObjectOf } from '../../mail/outlook/calendar/calendar-object.ts';
import { keys, olderKeys, taskKeys } from '../../mail/outlook/calendar/keys.ts';
import { meetingMailOf } from '../../mail/outlook/calendar/meeting-mail.ts';
import { cardOf } from '../../mail/outlook/contacts/card.ts';
import { addressKey } from '../../mail/outlook/contacts/contact.ts';
import { named, propertySets } from '../../mail/outlook/properties.ts';
import {
  appointmentPattern,
  globalId,
  taskPattern,
  u16,
  u32,
  zoneDefinition,
  zoneRules,
} from '../../mail/outlook/testing/appointments.ts';
import { conversionWith, itemOf, type PlainItem, type Values } from '../../mail/outlook/testing/items.ts';
import { readFile } from './read-file.ts';

const [CLASS, SUBJECT, BODY, SEARCH_KEY, NAME] = [0x001a, 0x0037, 0x1000, 0x300b, 0x3001];
const [AUTHOR_NAME, AUTHOR, SENSITIVITY, FILE_NAME] = [0x0042, 0x0065, 0x0036, 0x3707];
const KEYWORDS = named(propertySets.publicStrings, 'Keywords');
const [ANNA, BO] = ['anna@a.test', 'bo@a.test'];
const x500 = (name: string): string => `/o=Firm/cn=${name}`;
const MONDAY_MS = Date.UTC(2027, 0, 4);
const WEEKLY = { frequency: 0x200b, type: 1, period: 1, days: [2], firstDayMs: MONDAY_MS, weekStart: 1 };
const ID = Buffer.from('0123456789abcdef');
const EVENT: Values = {
  [SUBJECT]: 'Plan',
  [keys.globalId]: globalId(ID),
  [keys.start]: new Date(MONDAY_MS + 8 * HOUR_MS),
  [keys.end]: new Date(MONDAY_MS + 9 * HOUR_MS),
  [keys.startZone]: zoneDefinition('W. Europe Standard Time', [1601, zoneRules.berlin]),
  [keys.issued]: new Date(Date.UTC(2026, 5)),
};

function recipient(address: string, type = 1, answer = 0, more: Values = {}): Values {
  const [ADDRESS, TYPE, ANSWER] = [0x3003, 0x0c15, 0x5fff];
  return { [NAME]: address.replace(/.*=|@.*/g, ''), [ADDRESS]: address, [TYPE]: type, [ANSWER]: answer, ...more };
}

/** The unfolded text that the import would store. It must have no complaint. */
function accepted(text: string, kind = 'calendar'): string {
  const items = [...readFile(Buffer.from(text), kind)].filter((each) => !['progress', 'calendar'].includes(each.kind));
  assert.deepEqual(
    items.map((each) => ('reason' in each ? each.reason : each.kind)),
    ['object'],
  );
  return (items[0] as { text: string }).text.replaceAll('\r\n ', '');
}

function converted(item: PlainItem, owner = ANNA) {
  const conversion = { ...conversionWith({ [x500('bo')]: BO }), owner };
  const text = accepted(calendarObjectOf(itemOf(item), conversion));
  const linesOf = (names: string): string[] =>
    text
      .replace(/BEGIN:VTIMEZONE.*END:VTIMEZONE/s, '')
      .split('\r\n')
      .filter((line) => new RegExp(`^(${names})[;:]`).test(line));
  return { text, linesOf, remarks: conversion.remarks };
}

test("Outlook meeting: the organiser's copy: has roles, rooms and answers, and keeps a person without an address", () => {
  const [FLAGS, DISPLAY_TYPE] = [0x5ffd, 0x3905];
  const recipients = [
    recipient(x500('anna'), 1, 0, { [FLAGS]: 3 }),
    recipient(x500('bo'), 1, 3),
    recipient('cy@b.test', 2, 4),
    recipient('room@a.test', 3, 3, { [DISPLAY_TYPE]: 0x40000007 }),
    recipient(x500('gone'), 1, 2),
  ];
  const { linesOf, remarks } = converted({ values: { ...EVENT, [keys.state]: 1, [keys.sequence]: 4 }, recipients });
  assert.deepEqual(
    linesOf('UID|SEQUENCE|DTSTAMP|ORGANIZER|ATTENDEE').map((line) => line.replace(/-\w{12}$/, '')),
    [
      `UID:040000008200E00074C5B7101A82E008${'0'.repeat(40)}10000000${ID.toString('hex').toUpperCase()}`,
      'SEQUENCE:4',
      'DTSTAMP:20260601T000000Z',
      'ORGANIZER;CN=anna:mailto:anna@a.test',
      'ATTENDEE;CN=bo;ROLE=REQ-PARTICIPANT;PARTSTAT=ACCEPTED:mailto:bo@a.test',
      'ATTENDEE;CN=cy;ROLE=OPT-PARTICIPANT;PARTSTAT=DECLINED:mailto:cy@b.test',
      'ATTENDEE;CN=room;CUTYPE=ROOM;ROLE=NON-PARTICIPANT;PARTSTAT=ACCEPTED:mailto:room@a.test',
      'ATTENDEE;CN=gone;ROLE=REQ-PARTICIPANT;PARTSTAT=TENTATIVE:invalid:nomail',
    ],
  );
  assert.deepEqual(remarks, [
    `its organiser "/o=Firm/cn=anna" has no mail address, and is taken to be ${ANNA}, because this mailbox has sent it`,
    'attendees without a mail address get no updates: "/o=Firm/cn=gone"',
  ]);
});

test("Outlook meeting: another person's: never becomes the owner's, and has her answer also through a group", () => {
  const received = { ...EVENT, [keys.state]: 7, [keys.ownAnswer]: 2 };
  const throughGroup = converted({
    values: { ...received, [AUTHOR]: x500('gone') },
    recipients: [recipient('team@a.test')],
  });
  assert.match(
    throughGroup.text,
    /STATUS:CANCELLED.*ORGANIZER[^:]*:invalid:.*TENTATIVE[^:]*:mailto:anna.*mailto:team/s,
  );
  assert.match(throughGroup.remarks.join(), /its organiser "\/o=Firm\/cn=gone" has no mail address/);
  const RECEIVED_FOR = 0x0078;
  const values = { ...received, [AUTHOR]: BO, [RECEIVED_FOR]: x500('anna') };
  assert.deepEqual(converted({ values, recipients: [recipient(x500('ANNA'))] }).linesOf('ATTENDEE'), [
    'ATTENDEE;CN=ANNA;ROLE=REQ-PARTICIPANT;PARTSTAT=TENTATIVE:mailto:anna@a.test',
  ]);
  const sentBy = (address: string) =>
    converted({
      values: { ...EVENT, [keys.state]: 1, [AUTHOR]: address },
      recipients: [recipient('cy@b.test')],
    }).linesOf('ORGANIZER');
  const unexplained = converted({ values: { ...EVENT, [AUTHOR]: x500('gone') }, recipients: [recipient('cy@b.test')] });
  assert.match(unexplained.linesOf('ORGANIZER').join(), /:invalid:/, 'nothing says that the mailbox has sent it');
  assert.deepEqual([sentBy(BO), sentBy('Anna@old.test')], [[`ORGANIZER:mailto:${BO}`], [`ORGANIZER:mailto:${ANNA}`]]);
});

test("Outlook meeting: Exchange's later update of an imported series: matches it, and keeps her answer", () => {
  const pattern = appointmentPattern({ ...WEEKLY, lastDayMs: MONDAY_MS + 28 * DAY_MS });
  const foreignId = globalId(Buffer.from('vCal-Uid\x01\0\0\0ab,c@b.test\0'));
  const values = {
    ...EVENT,
    [keys.globalId]: foreignId,
    [keys.pattern]: pattern,
    [keys.state]: 3,
    [keys.ownAnswer]: 3,
    [AUTHOR]: BO,
  };
  const stored = Meeting.parse(converted({ values, recipients: [recipient(ANNA)] }).text);
  const update = Meeting.parse(
    [
      'BEGIN:VCALENDAR|METHOD:REQUEST|BEGIN:VEVENT|UID:ab\\,c@b.test|SEQUENCE:0|DTSTAMP:20260602T000000Z|SUMMARY:New',
      'DTSTART;TZID=W. Europe Standard Time:20270104T090000|DTEND;TZID=W. Europe Standard Time:20270104T100000',
      'RRULE:FREQ=WEEKLY;UNTIL=20270201T080000Z;INTERVAL=1;BYDAY=MO;WKST=MO',
      `ORGANIZER:mailto:${BO}|ATTENDEE;PARTSTAT=NEEDS-ACTION:mailto:${ANNA}|END:VEVENT|END:VCALENDAR|`,
    ]
      .join('|')
      .replaceAll('|', '\r\n'),
  );
  const { parts, taken } = applyRequest(stored, update, ANNA);
  assert.deepEqual(
    [stored.object.uid, taken.size, answerIn(parts.get(MASTER), ANNA)],
    [update.object.uid, 1, 'ACCEPTED'],
  );
});

test('Outlook series: a changed date: has its own title, text, answer, busy status and no reminder, and the rest of the series', () => {
  const originalMs = MONDAY_MS + 7 * DAY_MS + 9 * HOUR_MS;
  const change = { originalMs, startMs: originalMs + HOUR_MS, endMs: originalMs + 2 * HOUR_MS };
  const changes = [{ ...change, subject: 'Größer', hasReminder: false, busyStatus: 0 }];
  const series = {
    [keys.pattern]: appointmentPattern({ ...WEEKLY, changes }),
    [keys.state]: 3,
    [keys.ownAnswer]: 3,
    [AUTHOR]: BO,
  };
  const details = {
    [BODY]: 'Usual',
    [keys.hasReminder]: true,
    [keys.reminderMinutes]: 30,
    [SENSITIVITY]: 2,
    [keys.importance]: 2,
  };
  const own = {
    [keys.replacedStart]: new Date(originalMs - HOUR_MS),
    [keys.hasOwnBody]: true,
    [BODY]: 'Own',
    [keys.ownAnswer]: 4,
  };
  const ATTACHMENT_FLAGS = 0x7ffd;
  const { text, remarks } = converted({
    values: { ...EVENT, ...series, ...details, [keys.location]: 'Oslo', [KEYWORDS]: ['a,b', 'c'] },
    recipients: [recipient(ANNA)],
    attachments: [{ values: { [ATTACHMENT_FLAGS]: 2 }, item: { values: own } }],
  });
  const [master = '', override = ''] = text.split('BEGIN:VEVENT').slice(1);
  assert.match(master, /SUMMARY:Plan.*OPAQUE.*ACCEPTED.*DESCRIPTION:Usual.*TRIGGER:-PT30M/s);
  assert.match(
    override,
    /RECURRENCE-ID;[^:]*:20270111T090000.*T100000.*SUMMARY:Größer.*TRANSPARENT.*DECLINED.*DESCRIPTION:Own/s,
  );
  for (const part of [master, override])
    assert.match(part, /LOCATION:Oslo.*CLASS:PRIVATE\r\nPRIORITY:1\r\nCATEGORIES:a\\,b,c/s);
  assert.deepEqual([override.includes('VALARM'), remarks], [false, []]);
});

test('Outlook series: one occurrence without its series: has the UID of the series, and its original start', () => {
  const single = { ...EVENT, [keys.globalId]: globalId(ID, [2027, 1, 3]) };
  const idOf = (more: Values) => converted({ values: { ...single, ...more } }).linesOf('UID|RECURRENCE-ID');
  const [uid] = converted({ values: EVENT }).linesOf('UID');
  const expected = [uid, 'RECURRENCE-ID;TZID=W. Europe Standard Time:20270103T143000'];
  assert.deepEqual(idOf({ [keys.replacedStart]: new Date(Date.UTC(2027, 0, 3, 13, 30)) }), expected);
  assert.deepEqual(idOf({ [keys.replacedTimeOfDay]: (14 << 12) | (30 << 6) }), expected);
});

test('Outlook events: files and texts beyond what a calendar holds: give way with a remark, and the event stays', () => {
  const file = (name: string, bytes: number) => ({ values: { [FILE_NAME]: name }, content: Buffer.alloc(bytes, 'a') });
  const attachments = [
    file('a; "b".txt', 3),
    file('large.bin', 600_000),
    { values: { [FILE_NAME]: 'mail' }, item: { values: {} } },
  ];
  const { linesOf, remarks } = converted({ values: EVENT, attachments });
  assert.match(linesOf('ATTACH').join(), /^ATTACH;ENCODING=BASE64;VALUE=BINARY;FILENAME="a; \^'b\^'.txt";.*:YWFh$/);
  assert.match(
    remarks.join('\n'),
    /^its attachment "large.bin" is left out.*\nits attachment "mail" is left out[^\n]*$/,
  );
  const starts = Array.from({ length: 300 }, (_, week) => MONDAY_MS + week * 7 * DAY_MS + 9 * HOUR_MS);
  const changes = starts.map((startMs) => ({ originalMs: startMs, startMs, endMs: startMs + HOUR_MS }));
  const long = converted({
    values: { ...EVENT, [keys.pattern]: appointmentPattern({ ...WEEKLY, changes }), [BODY]: '語,'.repeat(20_000) },
  });
  assert.deepEqual([long.linesOf('RECURRENCE-ID').length, long.remarks.length], [300, 1]);
  assert.throws(() => converted({ values: { [SUBJECT]: 'x' } }), {
    code: 'SourceDamaged',
    message: 'it has no start time',
  });
});

test('Outlook tasks: keep their days, progress, reminder and repetition, and report what has no equivalent', () => {
  const task = { [CLASS]: 'IPM.Task', [SUBJECT]: 'Report', [taskKeys.due]: new Date(MONDAY_MS + 7 * DAY_MS) };
  const linesOf = (more: Values) =>
    converted({ values: { ...task, ...more } }).linesOf('DTSTART|DUE|RRULE|STATUS|COMPLETED|TRIGGER');
  const repeating = {
    [taskKeys.recurs]: true,
    [taskKeys.pattern]: taskPattern({ ...WEEKLY, lastDayMs: Date.UTC(2027, 1, 1) }),
  };
  const reminder = { [keys.hasReminder]: true, [keys.reminderTime]: new Date(MONDAY_MS) };
  assert.deepEqual(linesOf({ ...repeating, ...reminder, [taskKeys.status]: 1 }), [
    'DTSTART;VALUE=DATE:20270111',
    'DUE;VALUE=DATE:20270111',
    'RRULE:FREQ=WEEKLY;UNTIL=20270201;INTERVAL=1;BYDAY=MO;WKST=MO',
    'STATUS:IN-PROCESS',
    'TRIGGER;VALUE=DATE-TIME:20270104T000000Z',
  ]);
  assert.deepEqual(
    linesOf({ ...repeating, [taskKeys.isComplete]: true, [taskKeys.completed]: new Date(MONDAY_MS - HOUR_MS) }),
    ['DUE;VALUE=DATE:20270111', 'STATUS:COMPLETED', 'COMPLETED:20270104T120000Z'],
  );
  const sliding = { ...task, ...repeating, [taskKeys.pattern]: taskPattern({ ...WEEKLY, days: [0], isSliding: true }) };
  assert.match(converted({ values: sliding }).remarks.join(), /depends on the day of completion/);
});

test('Outlook meeting mails: each class, also of Schedule+: becomes its iTIP message about the same UID', () => {
  const mailOf = (name: string, more: Values = {}, base = EVENT) => {
    const values = { ...base, [CLASS]: name, [AUTHOR]: ANNA, [BODY]: 'Text', ...more };
    const mail = meetingMailOf(itemOf({ values, recipients: base === EVENT ? [recipient(BO)] : [] }), conversionWith());
    if (mail !== undefined) assert.equal(parseMessageObject(mail.text).method, mail.method);
    return mail?.text.replaceAll('\r\n ', '') ?? '';
  };
  assert.match(mailOf('IPM.Schedule.Meeting.Request'), /METHOD:REQUEST.*ORGANIZER:mailto:anna.*RSVP=TRUE:mailto:bo/s);
  assert.match(mailOf('IPM.Schedule.Meeting.Canceled'), /METHOD:CANCEL.*UID:04000000.*STATUS:CANCELLED/s);
  assert.match(
    mailOf('IPM.Schedule.Meeting.Resp.Neg'),
    /METHOD:REPLY.*COMMENT:Text.*ORGANIZER[^:]*:mailto:bo.*DECLINED:mailto:anna/s,
  );
  const proposal = {
    [keys.isProposal]: true,
    [keys.proposedStart]: new Date(MONDAY_MS),
    [keys.proposedEnd]: new Date(MONDAY_MS + HOUR_MS),
  };
  assert.match(mailOf('IPM.Schedule.Meeting.Resp.Tent', proposal), /METHOD:COUNTER.*DTSTART;[^:]*:20270104T010000/s);
  const older = {
    [olderKeys.start[1]]: new Date(MONDAY_MS),
    [olderKeys.id]: 7,
    [olderKeys.location]: 'Oslo',
    [olderKeys.requiredNames]: `${BO}; Cy`,
  };
  assert.match(
    mailOf('IPM.Microsoft Schedule.MtgReq', {}, older),
    /UID:schedule-plus-7.*DTSTART:20270104T000000Z.*Oslo.*mailto:bo.*CN=Cy/s,
  );
  assert.match(mailOf('IPM.Microsoft Schedule.MtgRespP', {}, older), /UID:schedule-plus-7.*ACCEPTED/s);
  assert.equal(mailOf('IPM.Schedule.Meeting.Notification.Forward') + mailOf('IPM.Note'), '');
});

const CONTACT: Values = {
  [CLASS]: 'IPM.Contact',
  [SEARCH_KEY]: ID,
  [NAME]: 'Bo Berg',
  [addressKey(0x8083)]: x500('bo'),
  [addressKey(0x8093)]: 'bo@home.test',
};

function card(item: PlainItem, members: readonly PlainItem[] = []) {
  const find = (entryId: Buffer) => members.map(itemOf)[entryId.at(-1) ?? 0];
  const conversion = { ...conversionWith({ [x500('bo')]: BO }), itemOf: find };
  const text = accepted(cardOf(itemOf(item), conversion), 'addressBook');
  return { text, parsed: parseCard(text), remarks: conversion.remarks };
}

test('Outlook contact: its fields: are those of our form, and what vCard lacks is in the note', () => {
  const [SURNAME, GIVEN, COMPANY, MOBILE, CITY, MANAGER, URL, IS_PHOTO] = [
    0x3a11, 0x3a06, 0x3a16, 0x3a1c, 0x3a59, 0x3a4e, 0x3a51, 0x7fff,
  ];
  const fields = {
    [SURNAME]: 'Berg',
    [GIVEN]: 'Bo',
    [COMPANY]: 'A; B',
    [MOBILE]: '1',
    [CITY]: 'Oslo',
    [MANAGER]: 'Anna',
    [URL]: 'https://a.test/?a,b',
  };
  const { text, parsed, remarks } = card({
    values: { ...CONTACT, ...fields, [BODY]: 'Note', [KEYWORDS]: ['Work'], [addressKey(0x80a3)]: x500('gone') },
    attachments: [
      { values: { [IS_PHOTO]: true }, content: Buffer.from('ffd8ff', 'hex') },
      { values: { [FILE_NAME]: 'cv.pdf' } },
    ],
  });
  const { familyName, organisation, emails, phones, addresses, note, url } = contactOf(parsed);
  assert.deepEqual(
    [familyName, organisation, emails.map(({ value }) => value), phones, addresses[0]?.city, url, categoriesOf(parsed)],
    ['Berg', 'A; B', [BO, 'bo@home.test'], [{ type: 'mobile', value: '1' }], 'Oslo', 'https://a.test/?a,b', ['Work']],
  );
  assert.equal(note, 'Note\n\nManager: Anna\nEmail: /o=Firm/cn=gone');
  assert.match(text, /PHOTO;ENCODING=b;TYPE=JPEG:\/9j\//);
  assert.match(remarks.join('\n'), /cn=gone.*\n.*"cv.pdf" is left out/);
  const CREATED = 0x3007;
  assert.equal(card({ values: { ...CONTACT, [CREATED]: new Date(0) } }).parsed.uid, parsed.uid, 'a later export');
  assert.notEqual(card({ values: { ...CONTACT, [NAME]: 'Cy' } }).parsed.uid, parsed.uid, 'a changed copy');
});

test('Outlook contact: a birthday that was entered in any zone, or without a year: is on its day', () => {
  const BIRTHDAY = 0x3a42;
  const birthdayOf = (ms: number) =>
    contactOf(card({ values: { ...CONTACT, [BIRTHDAY]: new Date(ms) } }).parsed).birthday;
  for (const hours of [-10, -8, 0, 2, 9, 12, 13, -11 - 59 / 60])
    assert.equal(birthdayOf(Date.UTC(1960, 2, 1) - Math.round(hours * HOUR_MS)), '1960-03-01');
  assert.equal(birthdayOf(Date.UTC(1604, 2, 1, 11, 59)), '--03-01');
});

const GROUP: Values = { [CLASS]: 'IPM.DistList', [NAME]: 'Team' };
const oneOff = (name: string, address: string): Buffer =>
  Buffer.concat([
    Buffer.from('00000000812b1fa4bea310199d6e00dd010f5402', 'hex'),
    u16(0, 0x8001),
    Buffer.from(`${name}\0SMTP\0${address}\0`, 'utf16le'),
  ]);
const wrapped = (kind: number, item: number): Buffer =>
  Buffer.concat([
    Buffer.from('00000000c091add3519dcf11a4a900aa0047faa4', 'hex'),
    Buffer.of(kind),
    Buffer.alloc(24, item),
  ]);
const MEMBERS = [
  [wrapped(0xc3, 0), oneOff('Bo', BO)],
  [wrapped(0xd3, 0), oneOff('Bo', 'bo@home.test')],
  [wrapped(0xb4, 1), oneOff('Inner', 'Unknown')],
  [wrapped(0xc3, 9), oneOff('Deleted', 'old@a.test')],
  [oneOff('Cy', 'cy@b.test'), oneOff('Cy', 'cy@b.test')],
  [wrapped(0xb4, 9), oneOff('Lost', 'Unknown')],
] as const;
const STREAM = Buffer.concat([
  u32(1, 0, 0, MEMBERS.length, 0, 0, 0),
  ...MEMBERS.flatMap(([id, own]) => [u32(id.length), id, u32(own.length), own, u32(0)]),
]);

test('Outlook contact group: as two lists or as a stream: has cards, nested groups and addresses, and names who is lost', () => {
  const items = [{ values: CONTACT }, { values: { ...GROUP, [NAME]: 'Inner' } }];
  const [bo, inner] = items.map((item) => `urn:uuid:${card(item).parsed.uid}`);
  const lists = {
    [addressKey(0x8055)]: MEMBERS.map(([id]) => id),
    [addressKey(0x8054)]: MEMBERS.map(([, own]) => own),
  };
  for (const form of [lists, { [addressKey(0x8064)]: STREAM }]) {
    const { parsed, remarks } = card({ values: { ...GROUP, ...form } }, items);
    assert.deepEqual(membersOf(parsed), [bo, 'mailto:bo@home.test', inner, 'mailto:old@a.test', 'mailto:cy@b.test']);
    assert.deepEqual(remarks, ['members without a mail address are left out: "Lost"']);
  }
});

test('Outlook contact: a note that is folded just before BEGIN:VCARD: stays one card', () => {
  const note = `${'a'.repeat(70)}BEGIN:VCARD`;
  assert.equal(contactOf(card({ values: { ...CONTACT, [BODY]: note } }).parsed).note, note);
});

test('Outlook items: any text in any field, and a damaged stream: stay inside their properties', async () => {
  const texts = fc.string({
    unit: fc.constantFrom(
      ...'\r\n\t\x01\x7f\u0085\uffff":;,\\^ =aé'.split(''),
      '🗓',
      '\r\nEND:VEVENT',
      '\nBEGIN:VCARD\n',
    ),
    size: 'medium',
  });
  const property = fc.property(texts, fc.nat(STREAM.length - 1), fc.nat(255), (text, at, byte) => {
    const foreignId = globalId(Buffer.from(`vCal-Uid\x01\0\0\0${text}`));
    const zone = zoneDefinition(text, [1601, zoneRules.berlin]);
    const described = {
      [SUBJECT]: text,
      [BODY]: text,
      [KEYWORDS]: [text],
      [NAME]: text,
      [AUTHOR_NAME]: text,
      [keys.location]: text,
    };
    const rest = {
      recipients: [recipient(BO, 1, 0, { [NAME]: text })],
      attachments: [{ values: { [FILE_NAME]: text }, content: ID }],
    };
    const { linesOf } = converted({
      values: { ...EVENT, ...described, [keys.globalId]: foreignId, [keys.startZone]: zone },
      ...rest,
    });
    assert.equal(linesOf('BEGIN|END').length, 4);
    converted({ values: { ...described, [CLASS]: 'IPM.Task' }, ...rest });
    card({ values: { ...CONTACT, ...described, [addressKey(0x802b)]: text, [addressKey(0x8083)]: text } });
    try {
      card({ values: { ...GROUP, ...described, [addressKey(0x8064)]: Buffer.from(STREAM).fill(byte, at, at + 1) } });
    } catch (error) {
      if (!isProblem(error, 'SourceDamaged')) throw error;
    }
  });
  await fc.assert(property, { numRuns: sampled(200) });
});
