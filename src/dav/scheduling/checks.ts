/** Performs one meeting check whose mailbox is in this storage group (check-worker.ts). */
import { temporaryProblem } from '../../base/problem.ts';
import { noteOutcome } from '../../calendar/scheduling/organiser-messages.ts';
import { noteGone } from '../../calendar/scheduling/shared-state.ts';
import { relayMethods } from '../../copy-api/mailflow/meeting-methods.ts';
import { guidIn } from '../../mail/transit/recipient-reference.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import type { CheckOf, MeetingCheck } from '../../store/meeting-checks/check-kinds.ts';
import { checksWithoutParties, localPartiesOf } from '../../store/meeting-checks/meeting-checks.ts';
import { asOwner, type MailboxContext, type Served } from '../service/context.ts';
import { calendarsOf } from './busy-time.ts';
import { compareCopy } from './compared-copy.ts';
import { schedulingLimits as limits } from './limits.ts';
import { editMeeting, findMeeting } from './stored-meetings.ts';

/** Throws a temporary Problem if the check should be retried. */
export async function performCheck(served: Served, check: MeetingCheck): Promise<void> {
  const { meetingChecks, recipients } = served.store;
  switch (check.kind) {
    case 'changed':
      return await meetingChecks.add(checksOfParties(check), served.pacer);
    case 'copy':
      return recipients.isGroup(recipients.withGuid(check.guid)?.id ?? 0)
        ? await meetingChecks.add(checksOfMembers(served, check), served.pacer)
        : await compareCopy(served, check);
    case 'parties':
      return await checkParties(served, check);
    case 'outcome':
      return await asOwner(served, check.guid, async (context) => {
        const stored = await findMeeting(context, check.uid);
        const news = stored?.role.isOrganiser ? 'nothing' : undefined;
        if (stored)
          await editMeeting(context, stored, news, () => noteOutcome(stored.meeting, stored.role, check.replies));
      });
    case 'mailbox':
      return await asOwner(served, check.guid, async (context) =>
        meetingChecks.add(await checksOfMailbox(context, check), context.slice),
      );
    case 'all':
      return await checkNextMailboxes(served, check);
    case 'loss': {
      const passed = await served.store.submissions.sender?.askHub(relayMethods.passChecks, [
        { kind: 'all', afterId: 0 },
      ]);
      if (!passed?.[0]) throw unreachable();
    }
  }
}

function checksOfParties({ guid: organiser, uid, parties, isEnded, isAnswer }: CheckOf<'changed'>): MeetingCheck[] {
  const depth = isAnswer ? 0 : limits.groupDepth;
  return parties.map((guid) => ({ kind: 'copy', guid, uid, organiser, isEnded, depth }));
}

function checksOfMembers({ store }: Served, check: CheckOf<'copy'>): MeetingCheck[] {
  const { depth = 0, guid: group } = check;
  const members = depth === 0 ? [] : (store.recipients.references.targets(`${group} `)?.targets ?? []);
  return members.flatMap((member) => guidIn(member) ?? []).map((guid) => ({ ...check, guid, depth: depth - 1 }));
}

async function checkParties(served: Served, { guid, uid }: CheckOf<'parties'>): Promise<void> {
  const before = await asOwner(served, guid, (context) => findMeeting(context, uid));
  if (!before?.role.isOrganiser) return;
  const gone = await served.store.submissions.sender?.askHub(relayMethods.findGone, localPartiesOf(before.place.entry));
  if (!gone) throw unreachable();
  await asOwner(served, guid, async (context) => {
    const stored = await findMeeting(context, uid);
    if (!stored?.role.isOrganiser) return;
    const { meeting, memory } = stored;
    const guids = new Set(gone);
    const addresses = meeting.attendees.filter((address) => guids.has(memory.identityOf(address) ?? ''));
    // The edit causes a check of all parties, including a mailbox that was reconnected after the hub responded.
    await editMeeting(context, stored, undefined, () => noteGone(meeting, new Set(addresses)));
  });
}

/** The mailbox's events that are not over, one for each UID. */
export async function futureEvents(context: MailboxContext): Promise<ObjectEntry[]> {
  const [found, nowMs] = [new Map<string, ObjectEntry>(), context.served.clock.wallMs()];
  for (const calendar of calendarsOf(context)) {
    const index = await context.index(calendar);
    for (const entry of index?.entries(0, { startMs: nowMs, endMs: Infinity }) ?? []) {
      if (entry.summary?.component === 'VEVENT') found.set(entry.uid, entry);
      if (context.slice.isOver()) await context.slice.step();
    }
  }
  return [...found.values()];
}

/**
 * An object's header does not always show whether the owner is organiser or attendee. Checks for both roles are then
 * returned, and those for the wrong role do nothing.
 */
async function checksOfMailbox(context: MailboxContext, check: CheckOf<'mailbox'>): Promise<MeetingCheck[]> {
  const { guid } = check;
  return (await futureEvents(context)).flatMap((entry): MeetingCheck[] => {
    const [{ uid, scheduling }, parties] = [entry, localPartiesOf(entry)];
    const own = { ...check, kind: 'copy', uid } as const;
    if (parties.length === 0) return checksWithoutParties(own, scheduling);
    if (scheduling?.['invited'] !== undefined) return [own];
    return [
      own,
      { kind: 'parties', guid, uid },
      { kind: 'changed', guid, uid, parties, isEnded: false, isAnswer: false },
    ];
  });
}

async function checkNextMailboxes({ store }: Served, { afterId }: CheckOf<'all'>): Promise<void> {
  for await (const { mailboxes, next } of store.recipients.all.byId(afterId, limits.sweptMailboxes)) {
    const checks = mailboxes.map(({ guid }): MeetingCheck => ({ kind: 'mailbox', guid }));
    return await store.meetingChecks.add(next === undefined ? checks : [...checks, { kind: 'all', afterId: next }]);
  }
}

function unreachable() {
  return temporaryProblem('Busy', 'Cannot compare the meeting: a hub or a storage group does not respond.');
}
