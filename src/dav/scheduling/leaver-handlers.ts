/** Handles the requests that come before the removal of a mailbox, so that its future meetings are not forgotten. */
import { sleep } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { recipientsOf } from '../../calendar/scheduling/organiser-messages.ts';
import { isCancelled } from '../../calendar/scheduling/parts.ts';
import { isGuid } from '../../calendar/scheduling/trust.ts';
import type { MeetingCheck } from '../../store/meeting-checks/check-kinds.ts';
import { localPartiesOf } from '../../store/meeting-checks/meeting-checks.ts';
import { asOwner, type Handlers, type MailboxContext, type Served } from '../service/context.ts';
import { futureEvents } from './checks.ts';
import { planRemoval } from './client-changes.ts';
import { schedulingLimits as limits } from './limits.ts';
import { ownAddresses } from './meeting-memory.ts';
import { heldParts } from './room-bookings.ts';
import { endedIndex, type FoundMeeting, findMeeting } from './stored-meetings.ts';

export const leaverHandlers = {
  announceRemoval: (served, { owner: leaver }) =>
    asOwner(served, leaver, async (context) => {
      const checks: MeetingCheck[] = [];
      let meetings = 0;
      for await (const found of meetingsOf(context)) {
        const { meeting, memory, role } = found;
        const guid = memory.identityOf(meeting.organiser ?? '');
        if (!role.isOrganiser && isGuid(guid)) checks.push({ kind: 'parties', guid, uid: meeting.object.uid, leaver });
        if (dependsOnOwner(context, found)) meetings += 1;
      }
      // The organiser may not have learnt yet that the owner has deleted a meeting.
      for (const outline of (await endedIndex(context))?.entries() ?? [])
        for (const guid of localPartiesOf(outline)) checks.push({ kind: 'parties', guid, uid: outline.uid, leaver });
      await served.store.meetingChecks.add(checks, context.slice);
      return { meetings };
    }),

  async cancelMeetings(served, { owner, key }) {
    // Waiting for the earlier batch keeps the mailbox within its limit of open submissions.
    if (!(await untilSent(served, owner))) return { cancelled: 0, isDone: false };
    return await asOwner(served, owner, async (context) => {
      const { store, mailbox } = context;
      if (store.settings.of(mailbox.id).isOnHold)
        throw new Problem(
          'MailboxOnHold',
          `Cannot remove ${mailbox.address}: it is on litigation hold. Lift the hold.`,
        );
      let cancelled = 0;
      for await (const found of meetingsOf(context)) {
        if (!dependsOnOwner(context, found)) continue;
        const { collection, index, entry: previous } = found.place;
        const mails = await planRemoval({ context, collection, key }, found.place);
        const writes = [{ name: previous.name, previous, next: undefined }];
        await store.collections.change(index, { writes, mails });
        if (++cancelled === limits.cancelledAtOnce) break;
      }
      return { cancelled, isDone: cancelled === 0 };
    });
  },
} satisfies Partial<Handlers>;

/** False if no hub has taken the mailbox's mail about meetings in time. */
async function untilSent({ store, clock }: Served, guid: string): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < limits.cancellationWaitMs; waitedMs += limits.cancellationPollMs) {
    if (!store.submissions.isSendingMeetings(store.recipients.withGuid(guid)?.id ?? 0)) return true;
    await sleep(clock, limits.cancellationPollMs);
  }
  return false;
}

async function* meetingsOf(context: MailboxContext): AsyncGenerator<FoundMeeting> {
  for (const { uid } of await futureEvents(context)) {
    const found = await findMeeting(context, uid);
    if (found !== undefined) yield found;
    await context.slice.step();
  }
}

/** A meeting to which the owner has invited others, or a room's booking. */
function dependsOnOwner(context: MailboxContext, { meeting, role }: FoundMeeting): boolean {
  if (!role.isOrganiser) return context.owner.type === 'room' && heldParts(meeting, role.self).length > 0;
  const own = new Set([...ownAddresses(context), role.self]);
  return meeting.parts.values().some((part) => !isCancelled(part) && recipientsOf(part, own).size > 0);
}
