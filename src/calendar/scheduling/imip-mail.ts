/** Writes the mail that carries a scheduling message (RFC 6047): a readable text, and the calendar part beside it. */
import { formatMessageDate } from '../../mail/internal-date.ts';
import { asEncodedWords, encodeWords } from '../../mail/message/encoding/encoded-word.ts';
import { maskedCalendar, PRIVATE_TITLE, WITH_DETAILS } from '../../mail/message/private-invitation.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { type Jcal, parameterOf, propertyOf, textOf } from '../jcal.ts';
import { spanOf, timingOf } from '../timing.ts';
import { readTime, toWall, UTC, zoneNamed } from '../zones.ts';
import { meetingLimits as limits } from './limits.ts';
import type { Meeting, Message } from './meeting.ts';
import { addressOf, answerOf, attendeesOf, CANCELLED_FROM } from './parts.ts';

const ANSWER_TITLES = new Map([
  ['ACCEPTED', 'Accepted'],
  ['DECLINED', 'Declined'],
  ['TENTATIVE', 'Tentative'],
]);
const PRIVATE_NOTE = 'This meeting is private. Your calendar shows its details.';
const LISTED_OCCURRENCES = 10;
const dayFormat = new Intl.DateTimeFormat('en-GB', { timeZone: 'UTC', dateStyle: 'full' });

interface MailFacts {
  /** Hex digits that no user can choose. */
  readonly id: string;
  readonly nowMs: number;
  readonly from: { readonly address: string; readonly name: string };
  /** The user who acts for `from`. */
  readonly sentBy: string | undefined;
  readonly isAutomatic: boolean;
  /** If set, the title, place and description appear only in the calendar part of a REQUEST. */
  readonly isPrivate?: boolean;
  /** The zone in which the text gives times that are written in UTC. */
  readonly zoneName: string | undefined;
  /** The source of the VTIMEZONEs. */
  readonly meeting: Meeting;
}

export function printMail(message: Message, calendarText: string, facts: MailFacts): Buffer {
  const { id, from, sentBy, isPrivate } = facts;
  const title = isPrivate ? PRIVATE_TITLE : oneLine(textOf(message.parts[0] as Jcal, 'summary') || '(no title)');
  const subject = `${titleOf(message, facts)}: ${title}`;
  const hasDetails = message.method === 'REQUEST';
  const calendar = isPrivate && !hasDetails ? maskedCalendar(calendarText) : calendarText;
  const lines = [
    `From: ${displayName(from.name)}<${from.address}>`,
    ...(sentBy === undefined ? [] : [`Sender: <${sentBy}>`]),
    `To: ${message.recipients.join(',\r\n ')}`,
    `Subject: ${encodeWords(subject)}`,
    `Date: ${formatMessageDate(facts.nowMs)}`,
    `Message-ID: <${id}@${/^[!-~]+$/.test(from.address) ? domainOf(from.address) : 'calendar.invalid'}>`,
    ...(facts.isAutomatic ? ['Auto-Submitted: auto-replied'] : []),
    ...(isPrivate && hasDetails ? [WITH_DETAILS] : []),
    'MIME-Version: 1.0',
    `Content-Type: multipart/alternative; boundary="=_${id}"`,
    '',
    `--=_${id}`,
    mimePart('text/plain; charset=utf-8', readableText(subject, message, facts)),
    `--=_${id}`,
    mimePart(`text/calendar; charset=utf-8; method=${message.method}`, calendar),
    `--=_${id}--`,
    '',
  ];
  return Buffer.from(lines.join('\r\n'));
}

/** The first day that an update cancels, in the zone of the series. */
function cancelledFrom(series: Jcal, { meeting, zoneName = 'UTC' }: MailFacts): string | undefined {
  const property = propertyOf(series, CANCELLED_FROM);
  if (property === undefined) return undefined;
  const { wallMs, zone } = readTime(property, meeting.object.root);
  return dayFormat.format(zone === UTC ? toWall(zoneNamed(zoneName) ?? UTC, wallMs) : wallMs);
}

function titleOf({ method, parts, isUpdate, isShortening }: Message, facts: MailFacts): string {
  if (isShortening) return `Cancelled from ${cancelledFrom(parts[0] as Jcal, facts)}`;
  if (method === 'REPLY') return ANSWER_TITLES.get(answerOf(attendeesOf(parts[0])[0])) ?? 'Reply';
  return method === 'CANCEL' ? 'Cancelled' : isUpdate ? 'Updated invitation' : 'Invitation';
}

function oneLine(text: string): string {
  return text
    .slice(0, limits.headerCharacters)
    .toWellFormed()
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
}

/** A hub refuses a name that looks like another user's address. */
function displayName(name: string): string {
  if (name === '' || name.normalize('NFKC').includes('@') || name.includes('=?')) return '';
  return /^[\w ,.'-]+$/.test(name) ? `"${oneLine(name)}" ` : `${asEncodedWords(oneLine(name))} `;
}

function mimePart(type: string, text: string): string {
  const isPlain = text.split('\r\n').every((line) => /^[ -~]{0,900}$/.test(line));
  const body = isPlain ? text : Buffer.from(text).toString('base64').replace(/.{76}/g, '$&\r\n');
  return `Content-Type: ${type}\r\nContent-Transfer-Encoding: ${isPlain ? '7bit' : 'base64'}\r\n\r\n${body}`;
}

function readableText(subject: string, { method, parts }: Message, facts: MailFacts): string {
  const main = parts[0] as Jcal;
  const [organiser, id] = [propertyOf(main, 'organizer'), propertyOf(main, 'recurrence-id')];
  const field = (label: string, text: string | undefined): string[] => (text ? [`${label}: ${oneLine(text)}`] : []);
  const times = parts.slice(0, LISTED_OCCURRENCES).flatMap((part, at) => {
    const answer = method === 'REPLY' && at > 0 ? ` (${answerOf(attendeesOf(part)[0]).toLowerCase()})` : '';
    return field(at === 0 || id ? 'When' : 'Exception', timeOf(part, facts) + answer);
  });
  const description = facts.isPrivate ? PRIVATE_NOTE : textOf(main, 'description');
  const note = (method === 'REPLY' ? textOf(main, 'comment') : description)?.slice(0, limits.descriptionCharacters);
  const firstDay = cancelledFrom(main, facts);
  const isPartial = method === 'CANCEL' && id !== undefined && parameterOf(id, 'range') === undefined;
  const lines = [
    subject,
    '',
    ...(firstDay ? [`All dates from ${firstDay} on are cancelled. The earlier ones remain.`, ''] : []),
    ...(isPartial ? ['This cancels single dates of a series.', ''] : []),
    ...times,
    ...field('Where', facts.isPrivate ? undefined : textOf(main, 'location')),
    ...field('Organiser', organiser && `${parameterOf(organiser, 'cn') ?? ''} <${addressOf(organiser)}>`),
    ...(note ? ['', ...note.split(/\r?\n|\r/)] : []),
    '',
  ];
  return lines.join('\r\n');
}

function timeOf(part: Jcal, { meeting, zoneName = 'UTC' }: MailFacts): string {
  const timing = timingOf(part, meeting.object.root);
  if (timing === undefined) return '';
  const { startMs, endMs } = spanOf(timing, UTC);
  const tzid = parameterOf(propertyOf(part, 'dtstart') ?? propertyOf(part, 'due'), 'tzid');
  const preferred = tzid === undefined && timing.start.zone !== undefined ? zoneNamed(zoneName) : undefined;
  const zone = preferred ?? timing.start.zone;
  const [start, end] = [toWall(zone ?? UTC, startMs), toWall(zone ?? UTC, endMs)];
  const [firstDay, lastDay] = [dayFormat.format(start), dayFormat.format(Math.max(start, end - 1))];
  const clock = (wallMs: number): string => new Date(wallMs).toISOString().slice(-13, -8);
  const repeats = propertyOf(part, 'rrule') || propertyOf(part, 'rdate') ? ', and further dates' : '';
  if (timing.start.isDate) return `${firstDay}${lastDay === firstDay ? '' : ` to ${lastDay}`}${repeats}`;
  const until = `${lastDay === firstDay ? '' : `${dayFormat.format(end)}, `}${clock(end)}`;
  const label = zone === undefined ? '' : ` (${tzid ?? (preferred ? zoneName : 'UTC')})`;
  return `${firstDay}, ${clock(start)} to ${until}${label}${repeats}`;
}
