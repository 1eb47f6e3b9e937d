/**
 * Decides who gets a delivered message: one fact, and one body, for all accepted recipients of the storage group. A
 * mailbox that has the message from an earlier attempt does not get it again, also when the answer to that attempt was
 * lost, the message was deleted since, or another copy is active now.
 *
 * Who gets it by way of a group or a forwarding and lives in another storage group is owed it by this one: with the
 * same record it is in the outbox, and a hub takes it there (transport/sending/sending-on.ts).
 */
import { assert } from '../../base/assert.ts';
import { sha256 } from '../../base/checksum.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import {
  type Delivery,
  type DeliveryResult,
  deliveryLimits,
  MAILBOX_MOVED,
  maxRecipientsAt,
  sizeOf,
} from '../../mail/transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { saysSpam } from '../../mail/transit/spam-status.ts';
import { printTraceHeader, traceFields } from '../../mail/transit/trace-header.ts';
import type { Fact, FactOf } from '../facts.ts';
import { EARLIER_DELIVERY_INBOXES, MAX_DELIVERY_INBOXES, MAX_MESSAGE_BYTES } from '../limits.ts';
import type { Folder, Mailbox } from '../mail-store.ts';
import { mailboxesServed } from '../messages/delivery-memory.ts';
import type { Present } from '../messages/plan-folders.ts';
import { messageTooLarge } from '../messages/plan-messages.ts';
import { checkUidsLeft, deliveryProblem, quotaOf } from '../messages/room.ts';
import { planOutgoing, whyNotOut } from '../outbox/plan-outgoing.ts';
import { type DeliveryTarget, deliveredWithHeads } from './delivery-facts.ts';
import { recipientsOf } from './further-recipients.ts';

const WHY = {
  MailboxFull: 'the mailbox is full',
  MailboxTooSmall: 'the mailbox may not hold so much',
  MailboxUnknown: 'there is no such mailbox here',
  GroupTooLarge: 'more people would get the message than one message may have',
  TooManyAtOnce: 'with the other recipients more people would get the message than one message may have',
};

export interface DeliveryPlan {
  /** None when nobody gets it. */
  readonly facts: readonly Fact[];
  /** One for each recipient, in their order. */
  readonly results: readonly DeliveryResult[];
  /** After groups and forwardings. */
  readonly destinations: readonly Destination[];
}

export interface Destination {
  readonly address: string;
  /** The recipient as the envelope has it. */
  readonly via: string;
  /** Absent: the message goes on to another storage group or domain. */
  readonly folder?: string;
}

export function planDelivery(present: Present, delivery: Delivery): DeliveryPlan {
  const { deliveryId, acceptedMs, sender, trace, recipients, bytes, structure } = delivery;
  assert(deliveryId.length === deliveryLimits.idBytes, 'A delivery id has 16 bytes');
  assert(recipients.length <= deliveryLimits.maxRecipients, 'The hub splits a longer list of recipients');
  const messageBytes = sizeOf(delivery);
  if (messageBytes > MAX_MESSAGE_BYTES) {
    const { code, message } = messageTooLarge(messageBytes);
    return {
      facts: [],
      destinations: [],
      results: recipients.map((recipient) => ({ recipient, outcome: 'refused', code, message })),
    };
  }
  const served = mailboxesServed(present.queries.delivery(deliveryId), acceptedMs);
  const targets: DeliveryTarget[] = [];
  const destinations: Destination[] = [];
  const known = new Set<number>();
  const elsewhere = new Map<string, string>();
  const bodyId = present.tally.nextBodyId;
  const { received, names, ...found } = decodeTrace(trace);
  const withHeads = present.formatLevel >= deliveredWithHeads.level;
  const about = { sender, received, ...(present.formatLevel >= neededLevel.findings && found) };
  const isJunk = saysSpam(about.spam ?? '');
  const results = recipients.map((recipient) => {
    const traced = { ...about, recipient: names.get(recipient) ?? recipient };
    const fields = withHeads ? printTraceHeader(traceFields(traced), bytes) : undefined;
    const sizeBytes = messageBytes + (fields?.length ?? 0);
    const incoming = { recipient, fields, firstHeadId: bodyId + 1, sizeBytes, isJunk, name: traced.recipient };
    return planRecipient(present, incoming, served, { targets, destinations, known, elsewhere });
  });
  const nextBodyId = targets.length === 0 ? bodyId : bodyId + 1 + targets.length;
  const sentOn = elsewhere.size === 0 ? [] : planSendingOn(present, delivery, elsewhere, nextBodyId);
  for (const [address, via] of elsewhere) destinations.push({ address, via });
  if (targets.length === 0) return { facts: sentOn, results, destinations };
  const fact: FactOf<'MessageDelivered'> = {
    type: 'MessageDelivered',
    deliveryId,
    acceptedMs,
    sender,
    trace,
    targets,
    internalDateMs: acceptedMs,
    bodyId,
    structure,
    bytes,
  };
  return { facts: [fact, ...sentOn], results, destinations };
}

/** An id that follows from who is to have it: an attempt that comes again finds what the first one has left. */
function planSendingOn(
  present: Present,
  delivery: Delivery,
  elsewhere: ReadonlyMap<string, string>,
  nextBodyId: number,
): readonly Fact[] {
  const recipients = [...elsewhere.keys()].sort();
  const about = Buffer.from(['sent on', ...recipients].join('\n'));
  const deliveryId = sha256(delivery.deliveryId, about).subarray(0, deliveryLimits.idBytes);
  const trace = encodeTrace({ ...decodeTrace(delivery.trace), names: elsewhere });
  const behind = { ...present, tally: { ...present.tally, nextBodyId } };
  return planOutgoing(behind, { ...delivery, deliveryId, recipients, trace }, delivery.deliveryId).facts;
}

/** Whoever gets the message, as far as its recipients were looked at. */
interface Audience {
  readonly targets: DeliveryTarget[];
  readonly destinations: Destination[];
  /** Their mailboxes. */
  readonly known: Set<number>;
  /** Addresses of other storage groups, with what the envelope names instead. */
  readonly elsewhere: Map<string, string>;
}

interface Incoming {
  readonly recipient: string;
  /** As the envelope has it. */
  readonly name: string;
  /** What stands before the message for everybody who gets it by this name. */
  readonly fields: Buffer | undefined;
  /** Of the delivery's first target; each has the next one. */
  readonly firstHeadId: number;
  readonly sizeBytes: number;
  /** It goes into the folder for that, where there is one, and is not forwarded. */
  readonly isJunk: boolean;
}

interface Recipient {
  readonly mailbox: Mailbox;
  readonly inbox: Folder;
}

/**
 * A mailbox that is named twice, or by a group too, gets the message once, and
 * all names are told that it was delivered.
 */
function planRecipient(
  present: Present,
  incoming: Incoming,
  served: ReadonlySet<number>,
  { targets, destinations, known, elsewhere }: Audience,
): DeliveryResult {
  const { recipient, sizeBytes, isJunk } = incoming;
  const plain = present.plain.byAddress(recipient);
  const named = plain ?? present.queries.mailboxByAddress(recipient);
  const found = plain === undefined ? recipientsWithInbox(present, named, isJunk) : withInboxes(present, [plain], []);
  if (found === undefined) return refused(recipient, 'GroupTooLarge', WHY.GroupTooLarge);
  const { recipients, away } = found;
  if (recipients.length + away.length === 0) return withoutMailbox(present, recipient, served);
  const missing = recipients.filter(({ mailbox }) => !served.has(mailbox.id));
  if (missing.length + away.length === 0) return { recipient, outcome: 'duplicate' };
  const added = missing.filter(({ mailbox }) => !known.has(mailbox.id));
  const { formatLevel } = present;
  const maxInboxes = formatLevel >= neededLevel.largeGroups ? MAX_DELIVERY_INBOXES : EARLIER_DELIVERY_INBOXES;
  const awayCount = elsewhere.size + away.filter((address) => !elsewhere.has(address)).length;
  if (known.size + added.length > maxInboxes || awayCount > maxRecipientsAt(formatLevel))
    return refused(recipient, 'TooManyAtOnce', WHY.TooManyAtOnce);
  const isForAll = added.length === recipients.length && away.length === 0;
  const problem = isForAll && plain === undefined ? problemOfAll(present, added, sizeBytes) : undefined;
  if (problem !== undefined) return refused(recipient, problem, WHY[problem]);
  const whyNot = away.length === 0 ? undefined : whyNotOut(present, sizeBytes);
  if (whyNot !== undefined) return { recipient, outcome: 'refused', ...whyNot };
  for (const address of away) if (!elsewhere.has(address)) elsewhere.set(address, incoming.name);
  for (const { mailbox } of added) known.add(mailbox.id);
  for (const recipient of isJunk ? added.map((each) => withJunkFolder(present, each)) : added) {
    targets.push(targetOf(recipient, incoming, targets.length, recipient.mailbox.id === named?.id));
    destinations.push({ address: recipient.mailbox.address, via: incoming.name, folder: recipient.inbox.name });
  }
  return { recipient, outcome: 'delivered' };
}

/** A mailbox that went to another storage group: what it has from here it has there, and the rest goes after it. */
function withoutMailbox({ queries }: Present, recipient: string, served: ReadonlySet<number>): DeliveryResult {
  if (queries.people.isExpected(recipient))
    throw temporaryProblem('Busy', `Cannot deliver to ${recipient}: the mailbox is just being moved here.`);
  const departure = queries.people.departureOf(recipient);
  if (departure === undefined) return refused(recipient, 'MailboxUnknown', WHY.MailboxUnknown);
  if (served.has(departure.mailboxId)) return { recipient, outcome: 'duplicate' };
  return { recipient, outcome: 'refused', code: MAILBOX_MOVED, message: departure.storageGroup };
}

/** What a recipient would hear of a message of this size now; undefined when it would be taken. */
export function planRefusal(
  present: Present,
  recipient: string,
  sizeBytes: number,
): 'MailboxUnknown' | 'MailboxFull' | 'MailboxTooSmall' | undefined {
  const found = recipientsWithInbox(present, present.queries.mailboxByAddress(recipient));
  if (found === undefined || found.away.length > 0) return undefined;
  if (found.recipients.length === 0) return isElsewhere(present, recipient) ? undefined : 'MailboxUnknown';
  return problemOfAll(present, found.recipients, sizeBytes);
}

function isElsewhere({ queries }: Present, recipient: string): boolean {
  return queries.people.isExpected(recipient) || queries.people.departureOf(recipient) !== undefined;
}

interface Found {
  readonly recipients: readonly Recipient[];
  /** Addresses of other storage groups. */
  readonly away: readonly string[];
}

/** Undefined: they are too many. Most mail goes nowhere else: that costs one look. */
function recipientsWithInbox(present: Present, named: Mailbox | undefined, isJunk = false): Found | undefined {
  if (named === undefined) return { recipients: [], away: [] };
  if (present.queries.people.recipientsOf(named.id) === undefined) return withInboxes(present, [named], []);
  const found = recipientsOf(present.queries, [named.id], isJunk);
  return found && withInboxes(present, found.mailboxes, found.elsewhere);
}

function withInboxes({ queries }: Present, mailboxes: readonly Mailbox[], away: readonly string[]): Found {
  const recipients = mailboxes.flatMap((mailbox) => {
    const inbox = queries.folderByName(mailbox.id, INBOX);
    return inbox === undefined ? [] : { mailbox, inbox };
  });
  return { recipients, away };
}

function withJunkFolder({ queries }: Present, { mailbox, inbox }: Recipient): Recipient {
  const junk = queries.folders(mailbox.id).find(({ specialUse }) => specialUse === '\\Junk');
  return { mailbox, inbox: junk ?? inbox };
}

/**
 * Why nobody of them takes the message. One answer speaks for all: while some take it, the others get it beyond their
 * limits, because nobody would send it to them again.
 */
function problemOfAll(
  present: Present,
  recipients: readonly Recipient[],
  sizeBytes: number,
): 'MailboxFull' | 'MailboxTooSmall' | undefined {
  const problems = recipients.map(({ mailbox }) => deliveryProblem(quotaOf(present, mailbox.id), sizeBytes));
  return problems.every((problem) => problem !== undefined) ? problems[0] : undefined;
}

/** `isNamed`: by the recipient itself, and not by way of a group or of somebody else. */
function targetOf(
  { mailbox, inbox }: Recipient,
  { recipient, fields, firstHeadId }: Incoming,
  index: number,
  isNamed: boolean,
): DeliveryTarget {
  checkUidsLeft(inbox, 1);
  const name = isNamed ? recipient : mailbox.address;
  const target = { mailboxId: mailbox.id, folderId: inbox.id, uid: inbox.uidNext, recipient: name };
  return fields === undefined ? target : { head: { bodyId: firstHeadId + index, fields }, ...target };
}

function refused(recipient: string, code: string, why: string): DeliveryResult {
  return { recipient, outcome: 'refused', code, message: `Cannot deliver to ${recipient}: ${why}.` };
}
