/** Handles the requests by which other mailboxes compare their copies of a meeting with the organiser's. */
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import type { Replier } from '../../calendar/scheduling/incoming-reply.ts';
import { attendeeIn, sequenceOf } from '../../calendar/scheduling/parts.ts';
import { isInvitedTo, lastReplyMs, sharedState, takeAnswers } from '../../calendar/scheduling/shared-state.ts';
import type { Finding, Question } from '../../copy-api/mailflow/meeting-methods.ts';
import { localPartiesOf, sharesAnswers } from '../../store/meeting-checks/meeting-checks.ts';
import { asOwner, type Handlers, isSameCustomer, type MailboxContext } from '../service/context.ts';
import { invitedGroupsOf } from './incoming-message.ts';
import { MeetingMemory } from './meeting-memory.ts';
import { identify } from './outgoing-mails.ts';
import { editMeeting, endedWithUid, findMeeting, type StoredMeeting } from './stored-meetings.ts';

export const organiserHandlers = {
  askOrganiser: (served, question) => asOwner(served, question.owner, (context) => respondTo(context, question)),
  async addChecks({ store }, checks) {
    await store.meetingChecks.add(checks);
    return true as const;
  },
} satisfies Partial<Handlers>;

async function respondTo(context: MailboxContext, question: Question): Promise<Finding> {
  const { uid, user, self, answers, stampMs } = question;
  const stored = await findMeeting(context, uid);
  const ended = stored?.role.isOrganiser ? [] : await endedWithUid(context, uid);
  const own = stored?.role.isOrganiser
    ? [stored]
    : ended.filter(({ meeting, memory }) => memory.self === meeting.organiser);
  if (question.seeksHeir)
    return { state: own.some(({ memory }) => memory.formerSelf === question.organiser) ? 'heir' : 'absent' };
  if (!stored?.role.isOrganiser) {
    const sequences = own.flatMap(({ meeting }) => [...meeting.parts.values()].map(sequenceOf));
    return own.length === 0 ? { state: 'absent' } : { state: 'ended', sequence: Math.max(...sequences) };
  }
  const { meeting, memory, place } = stored;
  const replier = await findParty(context, stored, question);
  if (!meeting.parts.values().some((part) => isInvitedTo(part, replier))) {
    const attendees = new Set(meeting.attendees);
    if (attendees.has(self) || attendees.has(replier.listed)) return { state: 'foreign' };
    const former = question.through.filter((each) => !attendees.has(each));
    const groups = await groupsAmong(context, user, former, new MeetingMemory());
    return { state: groups.length > 0 ? 'cancelled' : 'unlisted' };
  }
  const isStored = await editMeeting(context, stored, 'answers', () => {
    takeAnswers(meeting, replier, answers, stampMs);
    memory.remember(replier.listed, user.guid);
  }).then(() => true, falseIfFull);
  await context.slice.step();
  const isColleague = isSameCustomer(context.served, context.owner.address, user.address);
  const text = sharedState(meeting, replier, isColleague && isStored && sharesAnswers(localPartiesOf(place.entry)));
  if (text === undefined) return { state: 'cancelled' };
  return { state: 'invited', text, repliedMs: lastReplyMs(meeting, replier.listed), isAsImported: memory.isAsImported };
}

/** If the meeting has no space for another answer, the attendee's copy keeps it, and must still follow the times. */
function falseIfFull(error: unknown): false {
  if (isProblem(error, 'max-attendees-per-instance') || isProblem(error, 'max-resource-size')) return false;
  throw error;
}

/**
 * Finds how the requesting user is invited: by name, or through groups. Only her GUID proves her identity, so if her
 * address is listed for another attendee, she is not accepted as a member of a group either.
 */
async function findParty(context: MailboxContext, stored: StoredMeeting, { user, self }: Question): Promise<Replier> {
  const { meeting, memory } = stored;
  const { attendees } = meeting;
  const isHers = (address: string): boolean => memory.identityOf(address) === user.guid;
  const find = () => (attendees.includes(self) && isHers(self) ? self : attendees.find(isHers));
  if (find() === undefined) await identify(context, attendees, memory);
  const listed = find();
  const isInAll = listed !== undefined && meeting.parts.values().every((part) => attendeeIn(part, listed));
  const groups = isInAll ? [] : await groupsAmong(context, user, attendees, memory);
  const isTaken = listed === undefined && attendees.includes(user.address);
  return { written: self, listed: listed ?? (isTaken ? '' : user.address), groups: isTaken ? [] : groups };
}

async function groupsAmong(
  context: MailboxContext,
  { address, guid }: Question['user'],
  addresses: readonly string[],
  memory: MeetingMemory,
): Promise<readonly string[]> {
  const groups = await invitedGroupsOf(context, { address, identity: guid }, addresses, memory);
  if (groups !== undefined) return groups;
  throw temporaryProblem('Busy', "Cannot compare the meeting: a storage group with the user's groups is offline.");
}
