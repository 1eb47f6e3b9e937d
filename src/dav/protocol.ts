/**
 * The requests for calendars and address books that a front end sends to an active copy. All can be repeated. A refusal
 * is a Problem whose code is a WebDAV precondition in lower case, such as 'valid-calendar-data', or one of
 * 'MailboxNotFound', 'CollectionNotFound', 'ObjectNotFound', 'CollectionExists', 'NotPermitted', 'PreconditionFailed',
 * 'ObjectNameInvalid', 'SyncTokenInvalid', 'RoomBooked', and the store's (store/collections/collections.ts).
 */
import * as v from 'valibot';
import { commandHosts } from '../base/wire/callers.ts';
import { type Checked, defineMethod } from '../base/wire/method.ts';
import { count, list, mailAddress, matching, text } from '../base/wire/schemas.ts';
import { calendarFilter, dataRequest, timeRange } from '../calendar/filter-schema.ts';
import { cardFilter, cardRequest } from '../contacts/filter-schema.ts';
import { mailboxGuid } from '../copy-api/copy-protocol.ts';
import { partyMethods } from '../copy-api/mailflow/meeting-methods.ts';
import { COLLECTION_KINDS } from '../mail/collection-names.ts';
import { profileSchema } from '../mail/profile.ts';
import { davLimits } from './limits.ts';

const user = v.object({
  guid: mailboxGuid,
  address: mailAddress,
  /** The client's IP address, for the tracking log of scheduling messages. */
  remoteAddress: v.optional(text(64)),
  /** The GUIDs of the user's groups. They are looked up only for another mailbox. */
  groups: v.optional(v.object({ guids: v.array(mailboxGuid), isComplete: v.boolean() })),
});
export type DavUser = Checked<typeof user>;

/** `owner`: the GUID of the mailbox. */
const access = { user, owner: mailboxGuid };
const collectionName = v.object({ kind: v.picklist(COLLECTION_KINDS), name: v.string() });
const target = { ...access, collection: collectionName };
export type Access = Checked<v.ObjectSchema<typeof access, undefined>>;
export type Target = Checked<v.ObjectSchema<typeof target, undefined>>;

/** `key` is the idempotency key, the same in every attempt. `isRetry`: an earlier attempt may have taken effect. */
const attempt = { key: text(64), isRetry: v.boolean() };

/**
 * For a client that may send the scheduling messages of its change by mail itself. The server's messages wait for
 * `waitMs`, and leave out the recipients to whom the client has `sent` one already.
 */
const ownMail = v.optional(
  v.object({ waitMs: count, sent: v.array(v.object({ method: v.string(), recipients: v.array(v.string()) })) }),
);
export type OwnMail = Checked<typeof ownMail>;

const principal = v.object({
  guid: mailboxGuid,
  address: v.string(),
  aliases: v.array(v.string()),
  name: v.string(),
  type: v.picklist(['user', 'shared', 'room', 'group']),
});
export type Principal = Checked<typeof principal>;

export const SHARE_LEVELS = ['freeBusy', 'read', 'write'] as const;
const shareLevel = v.picklist(SHARE_LEVELS);
/** `manage` also changes properties and shares, and deletes the collection. */
const accessLevel = v.picklist([...SHARE_LEVELS, 'manage']);
export type ShareLevel = Checked<typeof shareLevel>;
export type AccessLevel = Checked<typeof accessLevel>;

/**
 * The server reads `displayName`, `colour`, `components` (such as "VEVENT,VTODO"), `zoneName` (the IANA zone of
 * floating times) and `transparent` ("true": it counts for no free/busy). Front ends may store further ones.
 */
const properties = v.record(v.string(), v.string());

const listedCollection = v.object({
  ...collectionName.entries,
  owner: principal,
  properties,
  access: accessLevel,
  /** 'create': the user may create a private event, but then sees only its times. */
  privateEvents: v.optional(v.picklist(['see', 'create', 'none'])),
  /** It changes whenever an object does. */
  syncToken: v.string(),
  /** In an address book, the size that a contact may have. */
  cardBytes: v.optional(count),
});
export type ListedCollection = Checked<typeof listedCollection>;

const share = v.object({ guid: mailboxGuid, address: v.string(), level: shareLevel });
export type Share = Checked<typeof share>;

/** As the user sees it: the text of a private event is masked, and has an ETag and a size of its own. */
const listedObject = v.object({
  name: v.string(),
  /** Without quotes, as is `scheduleTag`. */
  etag: v.string(),
  scheduleTag: v.optional(v.string()),
  /** The owner's address in a meeting. It may be a subaddress (user+tag), or her address from before a rename. */
  self: v.optional(v.string()),
  /** VEVENT, VTODO or VJOURNAL. */
  component: v.optional(v.string()),
  modifiedMs: count,
  /** Absent for a masked object whose text was not requested. */
  sizeBytes: v.optional(count),
  isMasked: v.optional(v.boolean()),
  text: v.optional(v.string()),
});
export type ListedObject = Checked<typeof listedObject>;

/**
 * `data` selects the text that is returned with each object, by default none. `zoneName` overrides the collection's.
 */
const reading = {
  data: v.optional(v.object({ calendar: v.optional(dataRequest), card: v.optional(cardRequest) })),
  zoneName: v.optional(text(256)),
};

/** ETags without quotes, or '*'. */
const etags = v.optional(v.array(v.string()));
const conditions = { ifMatch: etags, ifNoneMatch: etags, ifScheduleTagMatch: v.optional(v.string()) };
export type Conditions = Checked<v.ObjectSchema<typeof conditions, undefined>>;

/** `conflictsWith`: nothing was written, because the object of that name has the same UID. */
const writeResult = v.union([
  v.object({ conflictsWith: v.string() }),
  v.object({
    isCreated: v.boolean(),
    etag: v.string(),
    scheduleTag: v.optional(v.string()),
    /** The stored text differs from the client's, so an HTTP response must not carry the ETag (RFC 4791 5.3.4). */
    isRewritten: v.boolean(),
  }),
]);
export type WriteResult = Checked<typeof writeResult>;

const busyPeriod = v.object({ ...timeRange.entries, type: v.picklist(['BUSY-UNAVAILABLE', 'BUSY', 'BUSY-TENTATIVE']) });

/**
 * An event in the mailbox `owner` that does not count as busy time, or its occurrences with these `ids`. In other
 * mailboxes it must have this `organiser`, so that a UID does not reveal who attends somebody else's meeting.
 */
const ignoredEvent = v.object({
  uid: v.string(),
  owner: mailboxGuid,
  organiser: v.optional(v.string()),
  ids: v.optional(timeRange),
});
export type IgnoredEvent = Checked<typeof ignoredEvent>;

const answer = v.picklist(['ACCEPTED', 'TENTATIVE', 'DECLINED']);
/** What the webmail shows for the calendar part of a message. */
const invitation = v.object({
  /** REQUEST, CANCEL, REPLY, or a method that the server does not apply to calendars, such as COUNTER. */
  method: v.string(),
  uid: v.string(),
  /** Set if the message is about one occurrence. Pass it to `respond`. */
  recurrenceIdMs: v.optional(v.number()),
  summary: v.string(),
  location: v.string(),
  /** The first occurrence. The days of an all-day event begin at midnight in UTC. */
  time: v.optional(v.object({ ...timeRange.entries, isAllDay: v.boolean() })),
  isRecurring: v.boolean(),
  organiser: v.optional(v.object({ address: v.string(), name: v.string() })),
  /** For a REPLY: who has answered, and her PARTSTAT. */
  reply: v.optional(v.object({ address: v.string(), name: v.string(), answer: v.string() })),
  /** The user's present answer. Absent: none yet. */
  answer: v.optional(answer),
  /**
   * `outdated`: the calendar has a newer version. `foreign`: it has this UID, and nothing proves that the text is from
   * that organiser. `pending`: the same, but the proof may be among the messages that are not yet applied.
   */
  state: v.picklist(['current', 'outdated', 'cancelled', 'foreign', 'pending']),
  /** Accepting this update confirms a new organiser, or a new sender who writes for the present `organiser`. */
  unconfirmed: v.optional(v.object({ what: v.picklist(['organiser', 'sender']), organiser: v.string() })),
  /** Where the event is, if it is in a calendar. */
  stored: v.optional(v.object({ collection: collectionName, name: v.string() })),
  canRespond: v.boolean(),
  /** The first few other events at that time. */
  conflicts: v.array(v.object({ ...timeRange.entries, summary: v.string() })),
});
export type Invitation = Checked<typeof invitation>;

const stored = v.picklist(['added', 'updated', 'unchanged']);
/** `refusal` is a Problem's message. `warnings` are parts of sentences, and only returned with `isMigration`. */
const importOutcome = v.union([
  stored,
  v.object({ refusal: v.string() }),
  v.object({ outcome: stored, warnings: v.array(v.string()) }),
]);
export type ImportOutcome = Checked<typeof importOutcome>;

export const publishedDetail = v.picklist(['freeBusy', 'full']);
const secret = matching(/^[0-9a-f]{48}$/);
const publication = v.nullable(v.object({ calendar: v.string(), detail: publishedDetail, secret, createdMs: count }));
const publishedState = v.object({
  /** It changes whenever the published file may have changed. */
  version: v.string(),
  detail: publishedDetail,
  name: v.string(),
  colour: v.optional(v.string()),
  zoneName: v.optional(v.string()),
  /** The owner's address, if the user directory decides whether her account is enabled. */
  directoryUser: v.optional(v.string()),
});
export type PublishedState = Checked<typeof publishedState>;

const common = { callers: commandHosts, timeoutMs: davLimits.callTimeoutMs } as const;

const propertyValues = v.record(v.string(), v.nullable(v.string()));
/** Problem('PreconditionFailed') unless the `expected` properties still have these values. Null stands for none. */
const propertyChange = { properties: propertyValues, expected: v.optional(propertyValues) };

export const davMethods = {
  /** A mailbox or group of the user's customer, by address. Null if there is none in this storage group. */
  principal: defineMethod('dav-principal', {
    ...common,
    request: v.object({ user, address: mailAddress }),
    response: v.nullable(principal),
  }),
  /**
   * A mailbox of the user's customer, and the collections in it that the user may see. Only her own has `quota`, and
   * her `personal` properties of the requested subjects (front/personal-properties.ts).
   */
  home: defineMethod('dav-home', {
    ...common,
    request: v.object({ ...access, personal: v.optional(list(text(64), davLimits.personalSubjects)) }),
    response: v.object({
      principal,
      personal: v.optional(v.array(properties)),
      collections: v.array(listedCollection),
      quota: v.optional(v.object({ usedBytes: count, availableBytes: v.nullable(count) })),
    }),
  }),
  /** The calendars and address books of other mailboxes in this storage group that the user may see. */
  shared: defineMethod('dav-shared', { ...common, request: v.object({ user }), response: v.array(listedCollection) }),
  createCollection: defineMethod('dav-create-collection', {
    ...common,
    request: v.object({ ...target, ...attempt, properties }),
  }),
  /** Null removes a property. */
  changeCollection: defineMethod('dav-change-collection', {
    ...common,
    request: v.object({ ...target, ...propertyChange }),
  }),
  /** In the user's own mailbox. Null removes a property. */
  changePersonal: defineMethod('dav-change-personal', {
    ...common,
    request: v.object({ ...access, subject: text(64), ...propertyChange }),
  }),
  deleteCollection: defineMethod('dav-delete-collection', { ...common, request: v.object({ ...target, ...attempt }) }),
  /** The grantees' addresses are as stored in this storage group, and may be outdated. */
  shares: defineMethod('dav-shares', { ...common, request: v.object(target), response: v.array(share) }),
  /** A null level ends the share. */
  share: defineMethod('dav-share', {
    ...common,
    request: v.object({ ...target, grantee: v.object({ ...share.entries, level: v.nullable(shareLevel) }) }),
  }),
  /** For the calendar's owner. Null if it is not published. */
  publication: defineMethod('dav-publication', { ...common, request: v.object(target), response: publication }),
  /** A null `change` unpublishes the calendar. A published calendar keeps its secret, unless `renews` is set. */
  publish: defineMethod('dav-publish', {
    ...common,
    request: v.object({
      ...target,
      change: v.nullable(v.object({ detail: publishedDetail, secret, renews: v.boolean() })),
      source: v.picklist(['administrator', 'self-service']),
    }),
    response: publication,
  }),
  /** For a subscriber, who has only the secret. Null if the secret gives access to no calendar. */
  publishedState: defineMethod('dav-published-state', {
    ...common,
    request: v.object({ owner: mailboxGuid, secret }),
    response: v.nullable(publishedState),
  }),
  /**
   * One page of events as a subscriber sees them. `after` is 0, or the previous page's `next`. `detail` is the value
   * that `publishedState` returned.
   */
  publishedPage: defineMethod('dav-published-page', {
    ...common,
    request: v.object({ owner: mailboxGuid, secret, detail: publishedDetail, after: count }),
    response: v.nullable(
      v.object({ events: v.array(v.object({ id: v.string(), text: v.string() })), next: v.nullable(count) }),
    ),
  }),
  /** One page of the objects that match the filter. `next` is the `after` of the following page. */
  query: defineMethod('dav-query', {
    ...common,
    request: v.object({
      ...target,
      ...reading,
      calendarFilter: v.optional(calendarFilter),
      cardFilter: v.optional(cardFilter),
      after: v.optional(count),
    }),
    response: v.object({ objects: v.array(listedObject), next: v.nullable(count) }),
  }),
  /** The objects for as many of `names` as fit into one page, in order. Null for one that does not exist. */
  get: defineMethod('dav-get', {
    ...common,
    request: v.object({ ...target, ...reading, names: list(v.string(), davLimits.pageObjects) }),
    response: v.array(v.nullable(listedObject)),
  }),
  /** One page of changes, without texts. An absent token asks for all objects. */
  changes: defineMethod('dav-changes', {
    ...common,
    request: v.object({ ...target, token: v.optional(text(256)), limit: v.optional(v.pipe(count, v.minValue(1))) }),
    response: v.object({
      changed: v.array(listedObject),
      removed: v.array(v.string()),
      token: v.string(),
      hasMore: v.boolean(),
    }),
  }),
  /** Matches the objects by UID, and causes no scheduling message. The outcomes are in the order of `texts`. */
  importObjects: defineMethod('dav-import', {
    ...common,
    request: v.object({
      ...target,
      key: attempt.key,
      mayReplace: v.boolean(),
      /** Only for an administrator's import: the answers in meetings count, and their rooms are booked. */
      isMigration: v.optional(v.boolean()),
      texts: list(v.string(), davLimits.importedObjects),
    }),
    response: v.array(importOutcome),
  }),
  /** The mailboxes and groups of all customers, for the global address list. `after`: 0, or the last `next`. */
  addressPage: defineMethod('dav-address-page', {
    ...common,
    request: v.object({ after: count }),
    response: v.object({
      entries: v.array(
        v.object({
          ...v.omit(principal, ['aliases']).entries,
          isHidden: v.boolean(),
          profile: v.optional(profileSchema),
        }),
      ),
      next: v.nullable(count),
    }),
  }),
  /** `mayMove`: if another calendar of the mailbox has this meeting, the meeting is moved from there. */
  put: defineMethod('dav-put', {
    ...common,
    request: v.object({
      ...target,
      ...attempt,
      ...conditions,
      name: v.string(),
      text: v.string(),
      mayMove: v.optional(v.boolean()),
      ownMail,
      /** For a new object: the calendar's owner also gets the user's alarms. */
      remindsOwner: v.optional(v.boolean()),
      /** For a new object: the series in this mailbox that it continues. It takes the other users' alarms from it. */
      continues: v.optional(v.object({ collection: collectionName, name: v.string() })),
    }),
    response: writeResult,
  }),
  /** `isSilent`: an attendee sends no reply (RFC 6638 8.1). */
  remove: defineMethod('dav-remove', {
    ...common,
    request: v.object({
      ...target,
      ...attempt,
      ...conditions,
      name: v.string(),
      isSilent: v.optional(v.boolean()),
      ownMail,
    }),
  }),
  /** To a collection of the same mailbox and kind. It causes no scheduling message. */
  move: defineMethod('dav-move', {
    ...common,
    request: v.object({
      ...target,
      ...attempt,
      ...conditions,
      name: v.string(),
      to: v.object({
        collection: collectionName,
        name: v.string(),
        /** 'identical': only an object with the same text may be replaced. */
        mayOverwrite: v.union([v.boolean(), v.literal('identical')]),
      }),
    }),
    response: writeResult,
  }),
  /** The busy time of all opaque calendars, for any user of the customer; or of one that the user may see. */
  freeBusy: defineMethod('dav-free-busy', {
    ...common,
    request: v.object({
      ...access,
      range: timeRange,
      collection: v.optional(collectionName),
      except: v.optional(ignoredEvent),
    }),
    response: v.array(busyPeriod),
  }),
  /**
   * Answers an invitation, for the series or one occurrence (`Occurrence.recurrenceIdMs`). `text` is the calendar part
   * of a message that is not in Junk: it is added if no calendar has the event. Problem('InvitationInvalid')
   */
  respond: defineMethod('dav-respond', {
    ...common,
    request: v.object({
      ...access,
      ...attempt,
      uid: v.string(),
      answer,
      recurrenceIdMs: v.optional(v.number()),
      text: v.optional(v.string()),
      ownMail,
    }),
  }),
  /** Describes the calendar part of a message. It changes nothing. */
  invitation: defineMethod('dav-invitation', {
    ...common,
    request: v.object({ ...access, text: v.string() }),
    response: invitation,
  }),
  /**
   * Prepares the removal of a mailbox: the organisers of its meetings will be updated once it is gone. Returns the
   * number of future meetings that it organises or, for a room, is booked for.
   */
  announceRemoval: defineMethod('dav-announce-removal', {
    ...common,
    request: v.object(access),
    response: v.object({ meetings: count }),
  }),
  /**
   * Deletes a batch of the meetings that `announceRemoval` counts. `isDone`: none is left, and their mail is sent. If
   * nothing is cancelled and `isDone` is false, no hub has accepted the earlier mail yet.
   */
  cancelMeetings: defineMethod('dav-cancel-meetings', {
    ...common,
    request: v.object({ ...access, ...attempt }),
    response: v.object({ cancelled: count, isDone: v.boolean() }),
  }),
  ...partyMethods,
};

export type DavMethods = typeof davMethods;
