/** The webmail's actions for the calendar part of a message, whose text the page sends. Both can be repeated. */
import * as v from 'valibot';
import { text } from '../../../../base/wire/schemas.ts';
import type { Visit } from '../action.ts';
import { action, davUser, idempotencyKey } from '../calendar/dav-user.ts';
import { eventRequests } from '../calendar/event-requests.ts';

const { answer, recurrenceIdMs } = eventRequests.respond;
const { zone } = eventRequests.read;

async function describe(visit: Visit, text: string, zoneName: string) {
  const user = davUser(visit);
  const described = await visit.dav.call('invitation', { user, owner: user.guid, text });
  const { time, ...rule } = (await import('./invitation-times.ts')).timesOf(text, zoneName);
  // A reply or a cancellation need not have a time.
  return { ...described, time: described.time && time, ...rule };
}

export const invitationActions = {
  /** It compares the message with the user's own calendars. An update of one occurrence is described as that. */
  invitation: action({ text: v.string(), zone }, async (visit, given) => {
    const whole = await describe(visit, given.text, given.zone);
    if (!whole.isRecurring) return { ...whole, changed: [] };
    const user = davUser(visit);
    const { address, aliases } = (await visit.dav.call('home', { user, owner: user.guid })).principal;
    const addresses = [address, ...aliases].map((each) => each.toLowerCase());
    const { texts, isSeriesAnswered } = (
      await import('../../../../calendar/editing/changed-occurrences.ts')
    ).changedOccurrences(given.text, addresses);
    const changed: (typeof whole)[] = [];
    for (const each of texts) changed.push(await describe(visit, each, given.zone));
    const [only, second] = changed;
    const isApplied = whole.answer !== undefined && only?.state !== 'foreign' && !only?.unconfirmed;
    // While the series is unanswered, the buttons must answer all of it.
    if (only && !second && whole.cancelledFromMs === undefined && isApplied && (isSeriesAnswered || !only.answer))
      return {
        ...only,
        state: whole.state === 'current' ? only.state : whole.state,
        canRespond: whole.canRespond && only.canRespond,
        changed: [],
      };
    const isOpen = changed.some(({ state, answer }) => state === 'current' && answer === undefined);
    return { ...whole, answer: isOpen ? undefined : whole.answer, changed: changed.flatMap(({ time }) => time ?? []) };
  }),
  'answer-invitation': action(
    { text: v.string(), uid: text(4_096), recurrenceIdMs, answer, key: idempotencyKey },
    async (visit, given) => {
      const user = davUser(visit);
      await visit.dav.call('respond', { user, owner: user.guid, ...given });
    },
  ),
};
