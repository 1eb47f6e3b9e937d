/**
 * Applies one delivered mail to its recipient's calendars (RFC 6638 4). A mail that must not change them, or cannot,
 * remains an ordinary message. Applying a mail again changes nothing and sends nothing.
 */

import { runToEnd } from '../../base/async/turns.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { applyReply, type Replier } from '../../calendar/scheduling/incoming-reply.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import { attendeeIn, setProperty, snapshotOf, stampOf } from '../../calendar/scheduling/parts.ts';
import { isGuid, type Sender, senderOf, speaksFor } from '../../calendar/scheduling/trust.ts';
import { utcProperty } from '../../calendar/zones.ts';
import { findCalendarPart } from '../../mail/message/calendar-part.ts';
import { decodeCharset } from '../../mail/message/encoding/charset.ts';
import { decodeTransferEncoding } from '../../mail/message/encoding/transfer-encoding.ts';
import type { MessageStructure } from '../../mail/message/mime.ts';
import { tnefMeetingIn } from '../../mail/outlook/tnef/meeting.ts';
import { fromAddressesOf } from '../../mail/transit/authors.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { isInSite } from '../../mail/transit/site.ts';
import type { ReceivedMessage } from '../../store/collections/pending-messages.ts';
import { isSameCustomer, MailboxContext, type Served } from '../service/context.ts';
import { fileInInbox, type Incoming, receiveFromOrganiser } from './incoming-invitation.ts';
import { schedulingLimits as limits } from './limits.ts';
import { type MeetingMemory, roleIn } from './meeting-memory.ts';
import { identify } from './outgoing-mails.ts';
import { meetingObject, placesOf, readMeeting, type StoredMeeting } from './stored-meetings.ts';

/** The caller holds the mailbox's `writers` lock. Only a temporary Problem is worth another attempt. */
export async function applyMessage(served: Served, pending: ReceivedMessage): Promise<void> {
  const mailbox = served.store.mailboxById(pending.mailboxId);
  if (mailbox === undefined) return;
  const context = new MailboxContext(served, mailbox, mailbox);
  const incoming = await readMessage(context, pending);
  const method = incoming?.message.object.method;
  if (incoming && (method === 'REQUEST' || method === 'CANCEL')) await receiveFromOrganiser(context, incoming);
  if (incoming && method === 'REPLY') await receiveReply(context, incoming, pending.internalDateMs);
  await context.slice.step();
}

export async function readMessage(context: MailboxContext, pending: ReceivedMessage): Promise<Incoming | undefined> {
  const { served, store, owner } = context;
  const structure = store.structure(pending.bodyId);
  const trace = decodeTrace(pending.trace ?? '');
  const sender = senderOf({
    authors: runToEnd(fromAddressesOf(store.body(pending.bodyId, 0, structure.root.headerEnd))),
    envelopeSender: pending.sender ?? '',
    trace,
    isLocal: (address) => isInSite(address, owner.address, served.site),
  });
  if (sender === undefined) return undefined;
  const isLocal = isGuid(sender.identity) || sender.isNeighbour === true;
  const isColleague = isLocal && isSameCustomer(served, owner.address, sender.address);
  // With a redirect, any attendee could book a room in the organiser's name.
  if (owner.type === 'room' && (!isColleague || trace.redirects)) return undefined;
  const text = await calendarTextOf(context, pending.bodyId, structure);
  if (text === undefined) return undefined;
  const message = Meeting.parseMessage(text);
  const { object } = message;
  const isSupported = object.componentType === 'VEVENT' || (object.componentType === 'VTODO' && owner.type !== 'room');
  for (const each of message.parts.values())
    if (stampOf(each) === 0) setProperty(each, utcProperty('dtstamp', pending.internalDateMs));
  const warnings = isColleague ? undefined : trace.warnings;
  return isSupported && !message.hasSeveralOrganisers ? { message, sender, isColleague, warnings } : undefined;
}

/** Returns the text of the calendar part, or else of a meeting in winmail.dat. */
async function calendarTextOf({ store, slice }: MailboxContext, bodyId: number, structure: MessageStructure) {
  const part = findCalendarPart(structure);
  if (part === undefined) {
    const read = async (start: number, length: number): Promise<Buffer> => {
      const end = Math.min(start + length, structure.root.bodyEnd);
      await slice.through(store.stored.checkBody(bodyId, { start, end }));
      return store.body(bodyId, start, end);
    };
    const text = await tnefMeetingIn({ sizeBytes: structure.root.bodyEnd, read }, structure, slice.step);
    return text !== undefined && text.length <= limits.encodedPartBytes ? text : undefined;
  }
  if (part.sizeBytes > limits.encodedPartBytes) return undefined;
  const bytes = decodeTransferEncoding(store.body(bodyId, part.bodyStart, part.bodyEnd), part.encoding);
  return decodeCharset(bytes, part.parameters.find(({ name }) => name === 'charset')?.value);
}

async function receiveReply(context: MailboxContext, incoming: Incoming, arrivedMs: number): Promise<void> {
  const { message, sender } = incoming;
  const [place] = await placesOf(context, message.object.uid);
  if (place === undefined) return;
  const stored = readMeeting(place);
  const { meeting, memory } = stored;
  const role = roleIn(context, meeting, memory);
  const replier = role?.isOrganiser ? await findReplier(context, stored, incoming, arrivedMs) : undefined;
  if (replier === undefined) return;
  await context.slice.step();
  const before = snapshotOf(meeting.parts.values());
  applyReply(meeting, new Meeting(message.object, meeting), replier);
  if (snapshotOf(meeting.parts.values()) === before) return;
  await context.slice.step();
  memory.self = role?.self;
  memory.remember(replier.listed, sender.identity);
  const { entry: previous, index } = place;
  const next = { ...meetingObject(meeting.print(), memory), requestKey: previous.requestKey };
  await fileInInbox(context, message);
  await context.store.collections.change(index, {
    writes: [{ name: previous.name, previous, next }],
    isAutomatic: true,
    news: 'answers',
  });
}

/** Undefined unless the sender answers for herself, and is invited by name or through a group. */
async function findReplier(
  context: MailboxContext,
  { meeting, memory }: StoredMeeting,
  { message, sender }: Incoming,
  arrivedMs: number,
): Promise<Replier | undefined> {
  const written = message.attendees.find((address) => speaksFor(sender, address, memory.identityOf(address)));
  if (written === undefined) return undefined;
  const { attendees } = meeting;
  const listed = attendees.includes(written)
    ? written
    : attendees.find((address) => speaksFor(sender, address, memory.identityOf(address)));
  const isInAll = listed !== undefined && meeting.parts.values().every((part) => attendeeIn(part, listed));
  const groups = isInAll ? [] : await invitedGroupsOf(context, sender, attendees, memory);
  if (groups === undefined && !listed && context.served.clock.wallMs() < arrivedMs + limits.membershipWaitMs)
    throw temporaryProblem(
      'Busy',
      "Cannot apply the reply: a storage group with the sender's groups does not respond.",
    );
  return listed || groups?.length ? { written, listed: listed ?? sender.address, groups: groups ?? [] } : undefined;
}

/** Returns the invited groups that contain the sender. Undefined if none was found and the look-up was incomplete. */
export async function invitedGroupsOf(
  context: MailboxContext,
  sender: Sender,
  attendees: readonly string[],
  memory: MeetingMemory,
) {
  await identify(context, attendees, memory);
  if (!attendees.some((address) => isInSite(address, context.owner.address, context.served.site))) return [];
  const found = await context.store.submissions.sender?.groupsOf(
    isGuid(sender.identity) ? sender.identity : sender.address,
  );
  const groups = attendees.filter((address) => found?.guids.includes(memory.identityOf(address) ?? ''));
  return groups.length > 0 || found?.isComplete ? groups : undefined;
}
