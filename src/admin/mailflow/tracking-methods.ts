/** The RPC methods that search and copy tracking logs. service/tracking has the handlers. */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { commandHosts } from '../../base/wire/callers.ts';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { count, list, matching, text, unchecked } from '../../base/wire/schemas.ts';
import { addedTimesSchema } from '../../copy-api/recipients/domain-methods.ts';
import { type TrackingEvent, trackingKinds } from '../../mail/transit/tracking.ts';
import { adminLimits } from '../limits.ts';

export interface LoggedEvent extends TrackingEvent {
  readonly atMs: number;
}

export interface FoundEvent extends LoggedEvent {
  /** The host that recorded it, and its file and offset there. The last release sends neither. */
  readonly host?: string;
  readonly place?: string;
}

export interface FoundEvents {
  /** Newest first. */
  readonly events: readonly FoundEvent[];
  /** The host's own log, then all that it knows of. The last release sends none. */
  readonly logs?: readonly LogState[];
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

export const MAX_GAPS = 50;
export const TRACKING_FILE_NAME = /^(\d{4}-\d\d-\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z-([\d-]+)\.jsonl$/;

/** A period in which a host may have had events that are not in its log. */
const gapSchema = v.object({ startMs: count, endMs: count, reason: v.picklist(['unwritten', 'crashed', 'off']) });
export type LogGap = Checked<typeof gapSchema>;

/** A host that gets a new data folder begins a log with a new id. */
const logName = { host: text(253), id: matching(/^[0-9a-f]{1,32}$/) };

export const logStateSchema = v.object({
  ...logName,
  /** When the log began; 0 if unknown. */
  sinceMs: count,
  /** When its host was found to have left the cluster, or to have another log. */
  endedMs: v.optional(count),
  /** The cluster may have handled mail before its logs began. */
  hasPast: v.boolean(),
  gaps: list(gapSchema, MAX_GAPS),
  /** The reporting host has all of the log for this period. 0 to 0 if it has no complete copy. */
  fromMs: count,
  untilMs: count,
});
export type LogState = Checked<typeof logStateSchema>;

const fileName = matching(TRACKING_FILE_NAME);
const offerSchema = v.object({
  state: logStateSchema,
  files: v.array(v.object({ name: fileName, sizeBytes: count, lastMs: count, ageMs: count })),
});
export type LogOffer = Checked<typeof offerSchema>;

const wantsSchema = v.object({ wanted: v.array(v.object({ name: fileName, offset: count })), untilMs: count });
export type LogWants = Checked<typeof wantsSchema>;

const chunkSchema = v.object({ ...logName, name: fileName, offset: count, ageMs: count, base64: v.string() });
export type LogChunk = Checked<typeof chunkSchema>;

const copying = { callers: commandHosts, timeoutMs: 5_000, level: neededLevel.trackingCopies };

export const trackingMethods = {
  /** Both hosts send the state of their own log, and then those of logs that have ended. */
  introduce: defineMethod('introduce-tracking-logs', {
    ...copying,
    request: v.array(logStateSchema),
    response: v.array(logStateSchema),
  }),
  offer: defineMethod('offer-tracking-log', { ...copying, request: offerSchema, response: wantsSchema }),
  append: defineMethod('append-tracking-log', { ...copying, request: chunkSchema }),
  search: defineMethod('search-tracking-log', {
    callers: commandHosts,
    timeoutMs: 30_000,
    request: querySchema,
    response: unchecked<FoundEvents>(),
  }),
};
