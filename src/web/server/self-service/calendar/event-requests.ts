/** The input of the webmail's actions for events. */
import * as v from 'valibot';
import type { Checked } from '../../../../base/wire/method.ts';
import { list, text } from '../../../../base/wire/schemas.ts';
import { eventChanges, instant, taskChanges } from '../../../../calendar/editing/fields.ts';
import { MAX_ADDRESS_BYTES } from '../../../../mail/limits.ts';
import { collectionRef, idempotencyKey } from './dav-user.ts';
import { calendarActionLimits as limits } from './limits.ts';

const range = v.pipe(
  v.object({ startMs: instant, endMs: instant }),
  v.check(({ startMs, endMs }) => endMs > startMs && endMs - startMs <= limits.rangeMs),
);

/** `zone` is the browser's, in which dates and floating times are read. */
const calendar = { collection: collectionRef, zone: text(200) };
const occurrence = { collection: collectionRef, name: text(1_024), recurrenceIdMs: v.optional(instant) };
const event = { ...calendar, ...occurrence };
/** `version` is the Schedule-Tag or the ETag that the user has seen. */
const change = { ...event, key: idempotencyKey, version: text(200) };

const scope = v.picklist(['occurrence', 'following', 'series']);
const addresses = list(text(MAX_ADDRESS_BYTES), limits.availabilityAddresses);

export const eventRequests = {
  list: { ...calendar, range },
  search: { ...calendar, text: text(limits.searchCharacters) },
  /** `except`: what the user is editing. The time that it takes already is no conflict. */
  availability: { addresses, range, except: v.optional(v.object({ ...event, scope })) },
  /** For the event as `save` would leave it. It need not exist yet. */
  conflicts: { ...event, scope, addresses, changes: v.pick(eventChanges, ['time', 'repeat']) },
  read: event,
  save: {
    ...change,
    /** Null creates the event. Its name is then a random UID and ".ics". */
    version: v.nullable(change.version),
    /** With 'following' the event is split, and the later part is named after `key`. */
    scope,
    changes: eventChanges,
    /** For a new event in another user's calendar: she also gets its reminder. */
    remindsOwner: v.optional(v.boolean()),
    /** The name of another calendar of the same owner. */
    moveTo: v.optional(collectionRef.entries.name),
  },
  remove: { ...change, scope },
  listTasks: calendar,
  readTask: event,
  saveTask: { ...change, version: v.nullable(change.version), changes: taskChanges },
  removeTask: change,
  respond: { ...occurrence, key: idempotencyKey, answer: v.picklist(['ACCEPTED', 'TENTATIVE', 'DECLINED']) },
};

type Input<E> = E extends v.ObjectEntries ? Checked<v.StrictObjectSchema<E, undefined>> : never;
export type EventRequest<K extends keyof typeof eventRequests> = Input<(typeof eventRequests)[K]>;
