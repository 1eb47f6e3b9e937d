/**
 * The requests by which the copies of a meeting are compared (docs/internals/meetings.md). Storage groups have no
 * channels to each other, so a copy sends them to a hub, which finds the mailbox and passes them on.
 */
import * as v from 'valibot';
import { type Checked, defineMethod, type RequestOf, type ResponseOf } from '../../base/wire/method.ts';
import { count, list } from '../../base/wire/schemas.ts';
import { meetingCheckSchema } from '../../store/meeting-checks/check-kinds.ts';
import { checkLimits } from '../../store/meeting-checks/limits.ts';
import { byHubs, mailboxGuid } from '../copy-protocol.ts';

const checks = list(meetingCheckSchema, checkLimits.checksPerRecord);

/** A null id is that of the series. */
const answers = v.array(v.object({ id: v.nullable(v.number()), answer: v.string(), sequence: count }));
const party = v.object({ guid: mailboxGuid, address: v.string() });

const question = v.object({
  /** The attendee. `self` is her address in the meeting. */
  user: party,
  self: v.string(),
  /** The organiser's mailbox, and her address in the meeting. */
  owner: mailboxGuid,
  organiser: v.string(),
  uid: v.string(),
  /** The attendees in her copy, if she may have been invited through one of them. */
  through: v.array(v.string()),
  /** The DTSTAMP of the attendee's last reply, and all her answers. */
  stampMs: count,
  answers,
  /** Her copy remembers another mailbox as its organiser, which is gone. */
  seeksHeir: v.optional(v.boolean()),
});
export type Question = Checked<typeof question>;

const finding = v.variant('state', [
  /**
   * `text`: her parts of the meeting, with times and answers only. `repliedMs`: the DTSTAMP of her last reply.
   * `isAsImported`: the meeting was imported, and the organiser has sent nothing about it since.
   */
  v.object({ state: v.literal('invited'), text: v.string(), repliedMs: count, isAsImported: v.optional(v.boolean()) }),
  /** The organiser has deleted the meeting, with this SEQUENCE. */
  v.object({ state: v.literal('ended'), sequence: count }),
  /**
   * `cancelled`: all her parts are, or her group is no longer invited. `unlisted`: it goes on without her. `foreign`:
   * it names her address, but the server does not invite her.
   */
  v.object({ state: v.picklist(['cancelled', 'unlisted', 'foreign']) }),
  /** `absent`: the mailbox knows no such meeting. `gone`: the mailbox no longer exists. */
  v.object({ state: v.picklist(['absent', 'gone']) }),
  /** Only for `seeksHeir`: an administrator has restored the organiser's meeting into this mailbox. */
  v.object({ state: v.literal('heir') }),
]);
export type Finding = Checked<typeof finding>;

/** An imported meeting, and its local attendees with their addresses in it. Only their mailboxes know the rooms. */
const bookingRequest = v.object({
  organiser: party,
  parties: list(party, checkLimits.checkedParties),
  text: v.string(),
});
export type BookingRequest = Checked<typeof bookingRequest>;

/** A room's answers, and the reasons for what it has refused. */
const booking = v.object({ address: v.string(), answers, stampMs: count, refusals: v.array(v.string()) });
export type Booking = Checked<typeof booking>;

/** A hub sends these to an active copy. */
export const partyMethods = {
  /** Records the attendee's answers, and returns what her copy must say. Problem('MailboxMoved') */
  askOrganiser: defineMethod('meeting-state', {
    ...byHubs,
    timeoutMs: 10_000,
    request: question,
    response: finding,
  }),
  addChecks: defineMethod('meeting-checks', {
    ...byHubs,
    timeoutMs: 10_000,
    request: checks,
    response: v.literal(true),
  }),
  /** Problem('MailboxMoved') */
  bookRooms: defineMethod('book-imported', {
    ...byHubs,
    timeoutMs: 10_000,
    request: bookingRequest,
    response: v.array(booking),
  }),
};

const viaHub = { callers: ['mailbox'], timeoutMs: 20_000 } as const;

/** A copy sends these on the channels that hubs have opened to it. */
export const relayMethods = {
  /** Null: the organiser's storage group does not respond. */
  askOrganiser: defineMethod('relay-meeting-state', { ...viaHub, request: question, response: v.nullable(finding) }),
  /** For each check: whether its storage group has it now, or its mailbox is gone. */
  passChecks: defineMethod('relay-meeting-checks', { ...viaHub, request: checks, response: v.array(v.boolean()) }),
  /** Null: the storage group of a party does not respond. */
  bookRooms: defineMethod('relay-book-imported', {
    ...viaHub,
    request: bookingRequest,
    response: v.nullable(v.array(booking)),
  }),
  /** The parties that no longer exist. Null while that is unknown for any of them. */
  findGone: defineMethod('find-gone-parties', {
    ...viaHub,
    request: list(mailboxGuid, checkLimits.checkedParties),
    response: v.nullable(v.array(mailboxGuid)),
  }),
};

type Relay = typeof relayMethods;
export type MeetingRelay = {
  readonly [K in keyof Relay]: (request: RequestOf<Relay[K]>) => Promise<ResponseOf<Relay[K]>>;
};
