/** The RPC method that searches a host's tracking log. service/tracking has the handler. */
import * as v from 'valibot';
import { commandHosts } from '../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, text, unchecked } from '../../base/wire/schemas.ts';
import { addedTimesSchema } from '../../copy-api/recipients/domain-methods.ts';
import { type TrackingEvent, trackingKinds } from '../../mail/transit/tracking.ts';
import { adminLimits } from '../limits.ts';

export interface LoggedEvent extends TrackingEvent {
  readonly atMs: number;
}

export interface FoundEvents {
  /** Newest first. */
  readonly events: readonly LoggedEvent[];
  /** Whether older events match too, and were left out. */
  readonly isCut: boolean;
}

const word = text(1_000);

/** An event must match all given filters. Addresses may be `@domain`. */
const querySchema = v.object({
  ids: v.optional(list(word, adminLimits.maxLogEntries)),
  sender: v.optional(word),
  recipients: v.optional(list(word, adminLimits.searchedNames)),
  messageId: v.optional(word),
  subject: v.optional(word),
  kind: v.optional(v.picklist(trackingKinds)),
  /** Events are matched as a domain administrator sees them. Those of `ids` are returned whole: see `eventsWithin`. */
  domains: v.optional(list(word, adminLimits.acceptedDomains)),
  addedMs: addedTimesSchema,
  startMs: v.optional(v.number()),
  endMs: v.optional(v.number()),
  limit: v.pipe(count, v.maxValue(adminLimits.maxLogEntries)),
});
export type TrackingQuery = Checked<typeof querySchema>;

export const trackingMethods = {
  search: defineMethod('search-tracking-log', {
    callers: commandHosts,
    timeoutMs: 30_000,
    request: querySchema,
    response: unchecked<FoundEvents>(),
  }),
};
