/** The webmail's actions for the calendar part of a message, whose text the page sends. Both can be repeated. */
import * as v from 'valibot';
import { text } from '../../../base/wire/schemas.ts';
import { action, davUser, idempotencyKey } from '../calendar/dav-user.ts';
import { eventRequests } from '../calendar/event-requests.ts';

const { answer, recurrenceIdMs } = eventRequests.respond;
const { zone } = eventRequests.read;

export const invitationActions = {
  /** It compares the message with the user's own calendars. */
  invitation: action({ text: v.string(), zone }, async (visit, given) => {
    const user = davUser(visit);
    const described = await visit.dav.call('invitation', { user, owner: user.guid, text: given.text });
    const { time, series } = (await import('./invitation-times.ts')).timesOf(given.text, given.zone);
    // A reply or a cancellation need not have a time.
    return { ...described, time: described.time && time, series };
  }),
  'answer-invitation': action(
    { text: v.string(), uid: text(4_096), recurrenceIdMs, answer, key: idempotencyKey },
    async (visit, given) => {
      const user = davUser(visit);
      await visit.dav.call('respond', { user, owner: user.guid, ...given });
    },
  ),
};
