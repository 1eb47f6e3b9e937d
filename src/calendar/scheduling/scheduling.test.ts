import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../../base/async/turns.ts';
import { sampled } from '../../base/testing/sample.ts';
import { decodeEncodedWords } from '../../mail/message/encoding/encoded-word.ts';
import { decodeTransferEncoding } from '../../mail/message/encoding/transfer-encoding.ts';
import { parseHeader } from '../../mail/message/header/header.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { textOf } from '../jcal.ts';
import { utcProperty } from '../zones.ts';
import { printMail } from './imip-mail.ts';
import { applyReply } from './incoming-reply.ts';
import { applyCancel, applyRequest } from './incoming-request.ts';
import { Meeting, type Message, printMessage } from './meeting.ts';
import { completeOrganiserCopy } from './organiser-copy.ts';
import { organiserMessages } from './organiser-messages.ts';
import { answerIn, attendeeIn, isCancelled, setProperty, setText } from './parts.ts';
import { senderOf } from './trust.ts';

const [ANNA, BO, CY] = ['anna@a.test', 'bo@a.test', 'cy@a.test'];
const OWN = new Set([ANNA]);
const [WITH_BO, WITH_CY] = [`ATTENDEE:mailto:${BO}`, `ATTENDEE:mailto:${CY}`];
const SERIES = ['DTSTART;TZID=Europe/Oslo:20270104T100000', 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY;COUNT=4'];
const SECOND = ['RECURRENCE-ID:20270111T090000Z', 'DTSTART:20270111T090000Z', 'DURATION:PT1H'];
const WEEKS = [4, 11, 18, 25].map((day) => Date.UTC(2027, 0, day, 9));

function meetingOf(...parts: readonly (readonly string[])[]): Meeting {
  const events = parts.flatMap((lines) => [
    'BEGIN:VEVENT',
    'UID:m',
    `ORGANIZER:mailto:${ANNA}`,
    ...lines,
    'END:VEVENT',
  ]);
  return Meeting.parse(['BEGIN:VCALENDAR', 'VERSION:2.0', ...events, 'END:VCALENDAR'].join('\r\n'));
}

function change(before: Meeting | undefined, after: Meeting): Message[] {
  runToEnd(completeOrganiserCopy(before, after, { own: OWN, lowestSequence: 0 }));
  return runToEnd(organiserMessages(before, after, OWN));
}

const outline = ({ method, recipients, parts }: Message): string => `${method} ${recipients.join()} ${parts.length}`;

test('organiser: attendees of different occurrences: each gets only her own, with the zone', () => {
  const meeting = meetingOf([...SERIES, WITH_BO], [...SECOND, WITH_CY, 'SUMMARY:Secret']);
  const [toBo = '', toCy = ''] = change(undefined, meeting).map(({ parts }) =>
    printMessage('REQUEST', parts, [meeting]),
  );
  assert.match(toBo, /BEGIN:VTIMEZONE.*RRULE:FREQ=YEARLY.*EXDATE;TZID=Europe\/Oslo:20270111T100000/s);
  assert.doesNotMatch(toBo, /Secret|cy@/);
  assert.doesNotMatch(toCy, /RRULE|bo@/);
});

test('organiser: changes: only those that matter are sent, and only a reschedule resets the answers', () => {
  const accepted = `ATTENDEE;PARTSTAT=ACCEPTED:mailto:${BO}`;
  const edited = (from: string, to: string) => SERIES.map((line) => line.replace(from, to));
  const cases: [readonly string[], string[], string][] = [
    [[...edited('Europe/Oslo', 'W. Europe Standard Time'), WITH_BO, 'X-A:b', 'STATUS:CONFIRMED'], [], 'ACCEPTED'],
    [[...SERIES, `ATTENDEE;PARTSTAT=DECLINED:mailto:${BO}`, WITH_CY], [`REQUEST ${CY} 1`], 'ACCEPTED'],
    [[...SERIES, `ATTENDEE;SCHEDULE-FORCE-SEND=REQUEST:mailto:${BO}`], [`REQUEST ${BO} 1`], 'ACCEPTED'],
    [[...SERIES, `ATTENDEE;SCHEDULE-AGENT=NONE:mailto:${BO}`], [`CANCEL ${BO} 1`], 'NEEDS-ACTION'],
    [[...SERIES, WITH_BO, 'STATUS:CANCELLED'], [`CANCEL ${BO} 1`], 'ACCEPTED'],
    [[...edited('COUNT=4', 'COUNT=3'), WITH_BO], [`REQUEST ${BO} 1`], 'ACCEPTED'],
    [[...edited('COUNT=4', 'COUNT=5'), accepted], [`REQUEST ${BO} 1`], 'NEEDS-ACTION'],
    [[...edited('Europe/Oslo', 'Africa/Lagos'), accepted], [`REQUEST ${BO} 1`], 'NEEDS-ACTION'],
  ];
  for (const [lines, messages, answer] of cases) {
    const after = meetingOf(lines);
    assert.deepEqual(change(meetingOf([...SERIES, accepted]), after).map(outline), messages, lines.join(' '));
    assert.equal(answerIn(after.master, BO), answer, lines.join(' '));
    assert.doesNotMatch(after.print(), /FORCE/);
  }
});

test('attendee: the messages of several changes in any order, some twice: she ends with the last version', async () => {
  const version = fc.record({
    location: fc.constantFrom('A', 'B'),
    length: fc.constantFrom('PT1H', 'PT2H'),
    inSeries: fc.constantFrom(true, true, false),
    second: fc.constantFrom('plain', 'excluded', 'with her', 'without her'),
  });
  const property = fc.property(
    fc.array(version, { minLength: 1, maxLength: 4 }),
    fc.iterator(fc.nat()),
    (versions, random) => {
      const sent: { text: string; rank: number }[] = [];
      let organiser: Meeting | undefined;
      for (const { location, length, inSeries, second } of versions) {
        const master = [...SERIES.with(1, `DURATION:${length}`), `LOCATION:${location}`, inSeries ? WITH_BO : WITH_CY];
        const override = second.includes('her')
          ? [[...SECOND, 'LOCATION:C', second === 'with her' ? WITH_BO : WITH_CY]]
          : [];
        const after = meetingOf(
          [...master, ...(second === 'excluded' ? ['EXDATE:20270111T090000Z'] : [])],
          ...override,
        );
        for (const { method, parts } of change(organiser, after).filter(({ recipients }) => recipients.includes(BO))) {
          for (const part of parts) setProperty(part, utcProperty('dtstamp', 1_000 * (sent.length + 1)));
          const text = printMessage(method, parts, [after]);
          sent.push({ text, rank: random.next().value! }, { text, rank: random.next().value! });
        }
        organiser = Meeting.parse(after.print());
      }
      let stored: Meeting | undefined;
      for (const { text } of sent.toSorted((one, other) => one.rank - other.rank)) {
        const message = new Meeting(Meeting.parse(text).object, stored);
        const { parts } = (message.object.method === 'CANCEL' ? applyCancel : applyRequest)(stored, message, BO);
        stored = Meeting.parse(message.print(parts.values(), stored && [stored]));
      }
      const viewOf = (meeting: Meeting | undefined) =>
        WEEKS.map((id) => {
          const part = meeting?.at(id);
          const isHers = part && !isCancelled(part) && attendeeIn(part, BO);
          return isHers ? `${textOf(part, 'location')} ${meeting?.timeKey(part)}` : '';
        });
      assert.deepEqual(viewOf(stored), viewOf(organiser));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: sampled(400) });
});

test('organiser: replies out of order: neither an older one nor one for another time counts', () => {
  const first = meetingOf([...SERIES, WITH_BO, WITH_CY]);
  const stored = meetingOf([...SERIES.with(1, 'DURATION:PT2H'), WITH_BO, WITH_CY]);
  change(first, stored);
  const later = meetingOf([...SERIES.with(1, 'DURATION:PT2H'), WITH_BO]);
  change(stored, later);
  const answers = (
    [
      [0, 9, 'DECLINED'],
      [1, 5, 'ACCEPTED'],
      [1, 4, 'DECLINED'],
      [2, 6, 'TENTATIVE'],
    ] as const
  ).map(([sequence, second, answer]) => {
    const lines = [
      `SEQUENCE:${sequence}`,
      `DTSTAMP:20270101T00000${second}Z`,
      `ATTENDEE;PARTSTAT=${answer}:mailto:${BO}`,
    ];
    applyReply(later, meetingOf([...SERIES, ...lines]), { written: BO, listed: BO, groups: [] });
    return answerIn(later.master, BO);
  });
  assert.deepEqual(answers, ['NEEDS-ACTION', 'ACCEPTED', 'ACCEPTED', 'TENTATIVE']);
});

test('iMIP mail: any text of a user: adds no header field and no part, and comes back from the calendar part', async () => {
  const hostile = fc.array(
    fc.constantFrom('\r\n', '\n', 'Bcc: x@y.test', '--=_ab', '=?', '"', 'ø', '😀', 'x'.repeat(500)),
  );
  const property = fc.property(
    hostile.map((pieces) => pieces.join('')),
    (text) => {
      const meeting = meetingOf([...SERIES, WITH_BO]);
      for (const name of ['summary', 'location', 'description']) setText(meeting.main, name, text);
      const [message] = change(undefined, meeting) as [Message];
      const calendar = printMessage('REQUEST', message.parts, [meeting]);
      const facts = { id: 'cd', nowMs: 0, sentBy: undefined, isAutomatic: false, zoneName: undefined, meeting };
      const bytes = printMail(message, calendar, { ...facts, from: { address: ANNA, name: text } });
      const names = parseHeader(bytes).map(({ lowerName }) => lowerName);
      assert.deepEqual(names, ['from', 'to', 'subject', 'date', 'message-id', 'mime-version', 'content-type']);
      assert.match(decodeEncodedWords(String(bytes)), /^Subject: Invitation: /m);
      assert.ok(
        String(bytes)
          .split('\r\n')
          .every((line) => /^[ -~]{0,998}$/.test(line)),
      );
      const decoded = parseMessage(bytes).root.children.map(({ bodyStart, bodyEnd, encoding }) =>
        String(decodeTransferEncoding(bytes.subarray(bodyStart, bodyEnd), encoding)),
      );
      assert.match(decoded[0] ?? '', /When: Monday,? 4 January 2027, 10:00 to 11:00 \(Europe\/Oslo\)/);
      assert.deepEqual(decoded.slice(1), [calendar]);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: sampled(200) });
});

test('trust: the origin and the results of authentication: decide whether the author counts', () => {
  const identityOf = (author: string, trace: object, envelopeSender = author) => {
    const isLocal = (address: string): boolean => address.endsWith('@a.test');
    const whole = { received: 'from x', names: new Map<string, string>(), ...trace };
    const sender = senderOf({ authors: author.split(','), envelopeSender, trace: whole, isLocal });
    return sender && (sender.identity ?? 'unproven');
  };
  const [login, outsider] = [{ origin: 'login', senderGuid: 'guid' }, 'x@y.test'];
  assert.equal(identityOf(ANNA, login), 'guid');
  assert.equal(identityOf(outsider, { results: 'a.test; dmarc=none; spf=fail; dkim=pass' }), 'unproven');
  assert.equal(identityOf(ANNA, { origin: 'neighbour' }), 'unproven');
  const refused = [
    identityOf(ANNA, login, BO),
    identityOf(`${ANNA},${BO}`, login, ANNA),
    identityOf(ANNA, { origin: 'neighbour' }, BO),
    identityOf(ANNA, { results: 'a.test; dmarc=pass' }),
    identityOf(outsider, { ...login, origin: 'redirect' }),
    identityOf(outsider, { origin: 'ourselves' }),
    identityOf(outsider, { results: 'a.test; dmarc=permerror' }),
    identityOf(outsider, { results: 'a.test; dmarc=none; spf=fail smtp.mailfrom="; dmarc=pass"' }),
  ];
  assert.deepEqual(refused, Array(refused.length).fill(undefined));
});
