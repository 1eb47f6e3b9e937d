/**
 * Decides how a deleted meeting returns, because its deletion has sent cancellations or a refusal. A user who takes it
 * out of the deleted items wants it back, so she invites or answers again. A restore from a backup brings back every
 * meeting that was ever deleted, so it sends nothing, and shows each as cancelled or declined.
 */
import { answerParts, replyMessages } from '../../calendar/scheduling/attendee-copy.ts';
import { Meeting } from '../../calendar/scheduling/meeting.ts';
import {
  answerIn,
  compareVersions,
  isCancelled,
  sequenceOf,
  setSequence,
  setText,
} from '../../calendar/scheduling/parts.ts';
import { etagOf } from '../../store/collections/object-message.ts';
import type { PlannedObject, ReturningObject } from '../../store/collections/old-objects.ts';
import type { SchedulingMail } from '../../store/collections/plan-objects.ts';
import { MailboxContext, type Served } from '../service/context.ts';
import { asOrganiser, occasionOf, type Write } from './client-changes.ts';
import { MeetingMemory, roleIn } from './meeting-memory.ts';
import { mailsOf } from './outgoing-mails.ts';
import { heldParts } from './room-bookings.ts';
import { findEnded, meetingObject, type StoredMeeting } from './stored-meetings.ts';

/** Undefined if the object is restored unchanged. The caller holds the mailbox's `writers` lock. */
export async function planReturn(
  served: Served,
  returning: ReturningObject,
): Promise<PlannedObject | 'ended' | undefined> {
  const { mailboxId, calendar, object, isUndeleted } = returning;
  const [mailbox, nowMs] = [served.store.mailboxById(mailboxId), served.clock.wallMs()];
  const isFuture = (object.summary?.endMs ?? 0) > nowMs;
  if (!mailbox || !isFuture) return undefined;
  if (!/^ORGANIZER/im.test(object.text)) return undefined;
  const context = new MailboxContext(served, mailbox, mailbox);
  const meeting = Meeting.parse(object.text);
  const memory = new MeetingMemory({ scheduling: object.scheduling, etag: etagOf(object.text) });
  const [role, ended] = [roleIn(context, meeting, memory), await findEnded(context, meeting)];
  if (role === undefined || ended === undefined) return undefined;
  memory.self = role.self;
  const write = { context, collection: context.open(calendar), key: `returned ${nowMs}` };
  const mails = await (role.isOrganiser ? asItsOrganiser : asItsAttendee)(
    write,
    { meeting, memory },
    ended,
    isUndeleted,
  );
  if (mails === undefined) return undefined;
  // A room's calendar shows only bookings.
  if (context.owner.type === 'room' && !role.isOrganiser && heldParts(meeting, role.self).length === 0) return 'ended';
  memory.tag = etagOf(meeting.print());
  return { next: meetingObject(meeting.print(), memory), mails };
}

/** Edits the restored meeting, and returns the mails to send. Undefined if the meeting is newer than the outline. */
type Decision = (
  write: Write,
  returned: StoredMeeting,
  ended: StoredMeeting,
  isUndeleted: boolean,
) => Promise<readonly SchedulingMail[] | undefined>;

const asItsOrganiser: Decision = async (write, { meeting, memory }, ended, isUndeleted) => {
  const sequence = Math.max(...ended.meeting.parts.values().map(sequenceOf));
  if (sequence <= Math.max(...meeting.parts.values().map(sequenceOf))) return undefined;
  memory.stampAfter(ended.memory.stampMs);
  if (!isUndeleted) return cancelled(meeting, sequence);
  return (await asOrganiser(write, { before: undefined, after: meeting, text: '', memory }, sequence)).mails;
};

const asItsAttendee: Decision = async (write, { meeting, memory }, ended, isUndeleted) => {
  const [{ main }, self = ''] = [ended.meeting, memory.self];
  const hasDeclined = answerIn(main, self) === 'DECLINED' && ended.memory.stampMs > memory.stampMs;
  if (!hasDeclined)
    return isCancelled(main) && compareVersions(main, meeting.main) >= 0 ? cancelled(meeting, 0) : undefined;
  memory.stampAfter(ended.memory.stampMs);
  if (!isUndeleted) answerParts(meeting.parts.values(), self, 'DECLINED');
  const answered = isUndeleted ? [...meeting.parts.values()] : [];
  const replies = replyMessages(meeting, { parts: meeting.parts, answered }, self);
  return await mailsOf(write.context, replies, occasionOf(write, memory, [meeting]));
};

function cancelled({ parts }: Meeting, sequence: number): [] {
  for (const part of parts.values()) {
    setText(part, 'status', 'CANCELLED');
    setSequence(part, Math.max(sequence, sequenceOf(part)));
  }
  return [];
}
