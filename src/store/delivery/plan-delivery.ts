/**
 * Decides which mailboxes get a delivered message: in steps, because they may be thousands. A mailbox that has the
 * message from an earlier attempt does not get it again, even if the response to that attempt was lost, the message has
 * been deleted, or another copy is active now.
 *
 * Group members and forwarding targets in other storage groups get it through the outbox, and a hub carries it there
 * (transport/sending/internal-forwarder.ts). So do the redirects and replies of scripts, and the local members and
 * targets whom the mail policy may treat differently, because only a hub applies it.
 */

import { assert } from '../../base/assert.ts';
import { advance, type Steps } from '../../base/async/turns.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import type { Filing } from '../../mail/sieve/actions.ts';
import {
  type Delivery,
  type DeliveryResult,
  deliveryLimits,
  MAILBOX_MOVED,
  MAX_REJECTION_CHARACTERS,
  REJECTED,
  SENDER_NOT_ACCEPTED,
  sizeOf,
} from '../../mail/transit/delivery.ts';
import { decodeTrace, type OnwardChecks } from '../../mail/transit/delivery-trace.ts';
import { explainJunk, junkReasonOf, printJunkField } from '../../mail/transit/junk-reason.ts';
import { MAX_FALLBACK_RECIPIENTS } from '../../mail/transit/outgoing/fallbacks.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import type { Fallback } from '../../mail/transit/outgoing/outgoing-message.ts';
import { isTaggedForm } from '../../mail/transit/recipient-names.ts';
import { addressIn, guidIn, isKeeper, referenceTo } from '../../mail/transit/recipient-reference.ts';
import { saysSpam } from '../../mail/transit/spam-status.ts';
import { printTraceHeader, type TraceField, traceFields } from '../../mail/transit/trace-header.ts';
import { mailboxesServed } from '../idempotency/known-delivery.ts';
import { DELIVERY_TURN, MAX_MESSAGE_BYTES } from '../limits.ts';
import type { Folder, Mailbox } from '../mail-types.ts';
import { messageTooLarge } from '../messages/plan-messages.ts';
import { deliveryProblem, quotaOf } from '../messages/quota.ts';
import { outboxRefusal } from '../outbox/plan-outgoing.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Arrival } from '../rules/delivery-scripts.ts';
import type { Fate, Landing } from '../rules/plan-actions.ts';
import { Audience } from './audience.ts';
import { type FoundRecipients, type Gates, mailboxFor, recipientsOf } from './further-recipients.ts';
import { judgeSender, type SenderGroups, type SenderVerdict } from './group-senders.ts';
import type { Share } from './hidden-copies.ts';
import { junkCausesOf } from './junk-causes.ts';
import { ListedSenders } from './listed-senders.ts';

const REFUSAL_REASONS = {
  MailboxFull: 'the mailbox is full',
  MailboxTooSmall: 'the message is larger than the mailbox quota',
  MailboxUnknown: 'there is no such mailbox here',
  SenderUndecided: "a storage group that may have the sender's groups does not respond",
  GroupTooLarge: 'the message would exceed the recipient limit',
  TooManyAtOnce: 'together with the other recipients, the message would exceed the recipient limit',
};

export interface DeliveryPlan {
  readonly audience: Audience;
  /** One for each recipient, in their order. */
  readonly results: readonly DeliveryResult[];
}

export type WantedFolder = Pick<Filing, 'folder' | 'specialUse'>;

/** Runs the scripts of a mailbox on the message. `missing`: the folder in which it should have landed. */
export type FateOf = (landing: Landing, arrival: Omit<Arrival, 'mailboxId'>, missing?: WantedFolder) => Fate;

const JUNK = { folder: 'Junk', specialUse: '\\Junk' } as const;

export function* planDelivery(
  state: PlanContext,
  delivery: Delivery,
  fateOf: FateOf,
  senderGroups: SenderGroups,
): Steps<DeliveryPlan> {
  const { deliveryId, acceptedMs, sender, trace, recipients, bytes } = delivery;
  assert(deliveryId.length === deliveryLimits.idBytes, 'A delivery id has 16 bytes');
  assert(recipients.length <= deliveryLimits.maxRecipients, 'The hub splits a longer list of recipients');
  const messageBytes = sizeOf(delivery);
  const audience = new Audience(delivery);
  if (messageBytes > MAX_MESSAGE_BYTES) {
    const { code, message } = messageTooLarge(messageBytes);
    return { audience, results: recipients.map((recipient) => ({ recipient, outcome: 'refused', code, message })) };
  }
  const served = mailboxesServed(state.queries.delivery(deliveryId), acceptedMs);
  const found = decodeTrace(trace);
  const { received, names, results: checks, spam, redirects: hops = 0 } = found;
  const isSentCopy = found.sentCopy !== undefined;
  const listed = new ListedSenders(state.queries, delivery, found);
  const verdictOf = judgeSender(state.queries, sender, found, senderGroups);
  const shared = { listed, spam, hops, checks: found.checks, isSentCopy, fateOf, verdictOf };
  const results: DeliveryResult[] = [];
  for (const recipient of recipients) {
    yield;
    if (served.size > 0 && wasErased(state, recipient, served, acceptedMs)) {
      results.push({ recipient, outcome: 'duplicate' });
      continue;
    }
    const address = addressIn(recipient);
    const name = names.get(address) ?? address;
    const isJunk = saysSpam(spam ?? '') || listed.isListedByDomain('blocked', name, address);
    const about = { sender, recipient: name, received, results: checks, spam };
    // A copy for Sent has no envelope of its own. Its Received field shows who has sent the message.
    const isShown = (field: TraceField): boolean => !isSentCopy || field.name === 'Received';
    const fieldsWith = (junk?: string) => printTraceHeader(traceFields({ ...about, junk }).filter(isShown), bytes);
    const fields = fieldsWith();
    const sizeBytes = messageBytes + fields.length;
    const incoming = { recipient, name, fields, fieldsWith, sizeBytes, isJunk, ...shared };
    results.push(yield* planRecipient(state, incoming, served, audience));
  }
  return { audience, results };
}

/**
 * Whether a repeated delivery had reached this recipient's mailbox before that was erased. A refusal would keep the
 * message in the hub's queue and quote it in a bounce, and a plain address may have a new owner.
 */
function wasErased(
  { queries }: PlanContext,
  recipient: string,
  served: ReadonlySet<number>,
  acceptedMs: number,
): boolean {
  const guid = guidIn(recipient);
  if (guid !== undefined)
    return queries.former.withGuid(guid).some(({ id, erasedMs }) => erasedMs !== null && served.has(id));
  const owner = mailboxFor(queries, recipient);
  return (
    owner !== undefined && owner.createdMs > acceptedMs && served.values().some((id) => queries.former.isErased(id))
  );
}

interface Incoming {
  readonly recipient: string;
  /** The recipient's address as it appears in the envelope. */
  readonly name: string;
  /** The trace fields that are prepended for every mailbox reached through this name. */
  readonly fields: Buffer;
  /** The same for a copy in Junk, with its reason. */
  readonly fieldsWith: (junk: string) => Buffer;
  readonly spam: string | undefined;
  readonly sizeBytes: number;
  /** Junk goes into the Junk folder, and is not forwarded. */
  readonly isJunk: boolean;
  readonly listed: ListedSenders;
  readonly hops: number;
  readonly checks: OnwardChecks | undefined;
  /** The message is a copy for Sent, which goes to the named mailbox regardless of its forwarding. */
  readonly isSentCopy: boolean;
  readonly fateOf: FateOf;
  readonly verdictOf: (groupId: number) => SenderVerdict;
}

interface Recipient {
  readonly mailbox: Mailbox;
  readonly inbox: Folder;
}

/** A mailbox that is named twice, or also through a group, gets one copy. Each name is reported as delivered. */
function* planRecipient(
  state: PlanContext,
  incoming: Incoming,
  served: ReadonlySet<number>,
  audience: Audience,
): Steps<DeliveryResult> {
  const { recipient, name, sizeBytes, isJunk } = incoming;
  const plain = state.plain.byAddress(recipient);
  const named = plain ?? mailboxFor(state.queries, recipient);
  const staysThere = isKeeper(recipient) || incoming.isSentCopy;
  const isFinal =
    named !== undefined && (named === plain || (staysThere && !state.queries.recipients.isGroup(named.id)));
  const planner = new SharePlanner(state, incoming, named, audience.room());
  const found = yield* isFinal ? withInboxes(state, [named]) : recipientsWithInbox(state, named, isJunk, planner);
  if (found === undefined) return refused(recipient, 'GroupTooLarge', REFUSAL_REASONS.GroupTooLarge);
  const { recipients, away } = found;
  const closed = planner.refusalByGroups(recipients.length + away.length === 0, audience);
  if (closed !== undefined) return closed;
  if (recipients.length + away.length === 0) return withoutMailbox(state, recipient, served);
  const missing = recipients.filter(({ mailbox }) => !served.has(mailbox.id));
  const forwarding = planner.onlyForwarding.filter(({ mailbox: { id } }) => !served.has(id) && !audience.has(id, true));
  if (missing.length + away.length === 0) {
    if (audience.hasRoom(forwarding.length, [])) audience.add(forwarding, name);
    return { recipient, outcome: 'duplicate' };
  }
  const added = missing.filter(({ mailbox }) => !audience.has(mailbox.id));
  if (!audience.hasRoom(added.length + forwarding.length, away))
    return refused(recipient, 'TooManyAtOnce', REFUSAL_REASONS.TooManyAtOnce);
  const isForAll = added.length === recipients.length && away.length === 0;
  const problem = isForAll && plain === undefined ? yield* problemOfAll(state, added, sizeBytes) : undefined;
  if (problem !== undefined) return refused(recipient, problem, REFUSAL_REASONS[problem]);
  const outboxProblem = away.length === 0 ? undefined : outboxRefusal(state, sizeBytes);
  if (outboxProblem !== undefined) return { recipient, outcome: 'refused', ...outboxProblem };
  const shares = yield* planner.sharesOf(added);
  const reason = isForAll ? refusalBy(shares) : undefined;
  if (reason !== undefined) return { recipient, outcome: 'refused', code: REJECTED, message: reason };
  audience.add([...forwarding, ...shares], name);
  audience.addAway(away, name, (each) => found.passers?.get(each) ?? named?.address ?? name, fallbacksOf(found));
  return { recipient, outcome: 'delivered' };
}

/** Runs the scripts of each mailbox that one envelope recipient reaches, once. */
class SharePlanner implements Gates {
  /** The mailboxes that forward the message without keeping a copy, if their scripts had an effect. */
  readonly onlyForwarding: Share[] = [];
  readonly #shares = new Map<number, Share>();
  /** By address: the groups that do not accept the sender. */
  #closed: Map<string, SenderVerdict> | undefined;
  readonly #present: PlanContext;
  readonly #incoming: Incoming;
  readonly #named: Mailbox | undefined;
  readonly #room: ReturnType<Audience['room']>;

  constructor(state: PlanContext, incoming: Incoming, named: Mailbox | undefined, room: ReturnType<Audience['room']>) {
    this.#present = state;
    this.#incoming = incoming;
    this.#named = named;
    this.#room = room;
  }

  /** The organisation's script runs before an administrator's forwarding, and can stop it. */
  readonly mayForward = (mailbox: Mailbox, isKept: boolean): boolean => {
    const inbox = this.#present.queries.folderByName(mailbox.id, INBOX);
    const share = inbox && this.#shareOf({ mailbox, inbox }, isKept ? 'copy' : 'only');
    if (share?.fate.forwarding === 'only' && hasEffect(share.fate)) this.onlyForwarding.push(share);
    return share?.fate.forwarding !== 'stopped';
  };

  readonly accepts = (group: Mailbox): boolean => {
    const verdict = this.#incoming.verdictOf(group.id);
    if (verdict !== 'allowed') this.#closed = (this.#closed ?? new Map()).set(group.address, verdict);
    return verdict === 'allowed';
  };

  get needsHub(): Gates['needsHub'] {
    const { checks } = this.#incoming;
    return checks && (({ address }) => checks === 'all' || domainOf(address) !== domainOf(this.#named?.address ?? ''));
  }

  /** If others get the message, a group that does not accept its sender is only noted for tracking. */
  refusalByGroups(reachesNobody: boolean, audience: Audience): DeliveryResult | undefined {
    if (this.#closed === undefined) return undefined;
    const { recipient, name: via } = this.#incoming;
    if (this.#closed.values().some((verdict) => verdict === 'undecided'))
      return refused(recipient, 'SenderUndecided', REFUSAL_REASONS.SenderUndecided);
    if (reachesNobody) return { recipient, outcome: 'refused', code: REJECTED, message: SENDER_NOT_ACCEPTED };
    for (const address of this.#closed.keys())
      audience.destinations.push({ address, via, kind: 'dropped', detail: SENDER_NOT_ACCEPTED });
    return undefined;
  }

  *sharesOf(recipients: readonly Recipient[]): Steps<readonly Share[]> {
    const shares: Share[] = [];
    for (const each of recipients) {
      shares.push(this.#shareOf(each));
      yield;
    }
    return shares;
  }

  #shareOf(each: Recipient, forwarding?: Landing['forwarding']): Share {
    const known = this.#shares.get(each.mailbox.id);
    if (known !== undefined) return known;
    const [state, room] = [this.#present, this.#room];
    const { recipient, name, fields, fieldsWith, sizeBytes, isJunk, spam, listed, hops, fateOf } = this.#incoming;
    const verdict = listed.verdictFor(each.mailbox, name);
    const { mailbox } = each;
    const isBlocked = verdict && verdict.blockedBy !== undefined;
    const wanted = (isBlocked ?? isJunk) ? folderFor(state, mailbox.id, JUNK) : each.inbox;
    const isNamed = mailbox.id === this.#named?.id;
    const namedAs = isNamed && isOwnName(state, mailbox, name) ? name : undefined;
    const landing = {
      mailbox,
      folder: wanted ?? each.inbox,
      namedAs,
      sizeBytes,
      // Allowed spam is still not redirected: its trace has the spam status, so no hub would send it.
      isJunk: isJunk || isBlocked === true,
      hops,
      room,
      forwarding,
      isKeeper: isKeeper(recipient),
    };
    const ruled = fateOf(landing, { name, head: fields, isKeeper: landing.isKeeper }, wanted ? undefined : JUNK);
    const causes = junkCausesOf({ landing, fate: ruled, listed: verdict, spam });
    const junk = causes.length === 0 ? undefined : junkReasonOf(spam, causes);
    const notes = [verdict?.note ?? [], junk ? `in Junk, because ${explainJunk(junk)}` : []].flat();
    const fate = notes.length === 0 ? ruled : { ...ruled, notes: [...notes, ...ruled.notes] };
    room.redirects -= fate.redirects.length;
    room.replies -= (fate.reply === undefined ? 0 : 1) + (fate.notifications?.length ?? 0);
    const recorded = recordedAs(mailbox, isNamed ? recipient : mailbox.address);
    const share = {
      mailbox,
      fate,
      recipient: recorded,
      name,
      fields: junk ? fieldsWith(printJunkField(junk)) : fields,
    };
    this.#shares.set(mailbox.id, share);
    return share;
  }
}

function hasEffect({ filed, redirects, marks, notes }: Fate): boolean {
  // An automatic reply, a notification or a copy for a hold always has a note.
  return filed.length + redirects.length + marks.length + notes.length > 0;
}

/** The recipient as it is recorded. Mail that is returned from a lost tail of the log finds its mailbox by it. */
function recordedAs({ guid }: Mailbox, recipient: string): string {
  return guidIn(recipient) !== undefined ? recipient : referenceTo({ guid, address: recipient });
}

/** The fallback notifies the sender if a group turns out to have no members left. */
function fallbacksOf({ recipients, away, fallbacks }: Found): readonly Fallback<string>[] {
  return recipients.length + fallbacks.length > 0
    ? fallbacks
    : [{ recipients: away.slice(0, MAX_FALLBACK_RECIPIENTS) }];
}

/** Mail forwarded by a group in another storage group is addressed to the member, but `name` is the group's. */
function isOwnName({ queries }: PlanContext, mailbox: Mailbox, name: string): boolean {
  const isSame = (address: string): boolean => isTaggedForm(name, address);
  return name === mailbox.address || isSame(mailbox.address) || queries.aliasesOf(mailbox.id).some(isSame);
}

/**
 * The text of the SMTP refusal, if all mailboxes reject the message. That sends no mail to a possibly forged sender
 * (RFC 5429 2.1). A text that an SMTP reply cannot carry goes into a notice instead, if one may be sent.
 */
function refusalBy(shares: readonly Share[]): string | undefined {
  const { rejection, reply } = shares[0]?.fate ?? {};
  if (rejection === undefined || shares.some(({ fate }) => fate.rejection === undefined)) return undefined;
  const line = rejection.reason.replace(/\s+/g, ' ').trim();
  const words = line.slice(0, MAX_REJECTION_CHARACTERS).replace(/[^ -~]/g, '?');
  return words !== line && rejection.keepsWords && reply !== undefined && shares.length === 1 ? undefined : words;
}

/** A moved mailbox has taken its earlier deliveries along. The hub is told where to send the others. */
export function withoutMailbox(
  { queries }: PlanContext,
  recipient: string,
  served: ReadonlySet<number>,
): DeliveryResult {
  const [address, guid] = [addressIn(recipient), guidIn(recipient)];
  const departure = guid === undefined ? queries.recipients.departureOf(address) : departureByGuid(queries, guid);
  if ((guid === undefined || departure !== undefined) && queries.recipients.isExpected(address))
    throw temporaryProblem('Busy', `Cannot deliver to ${address}: the mailbox is being moved here.`);
  if (departure === undefined) return refused(recipient, 'MailboxUnknown', REFUSAL_REASONS.MailboxUnknown);
  if (served.has(departure.mailboxId)) return { recipient, outcome: 'duplicate' };
  return { recipient, outcome: 'refused', code: MAILBOX_MOVED, message: departure.storageGroup };
}

function departureByGuid(queries: PlanContext['queries'], guid: string) {
  const found = queries.mailboxByGuid(guid);
  const storageGroup = found?.isRemoved === true ? queries.recipients.moveOf(found.mailbox.id).storageGroup : undefined;
  return found && storageGroup !== undefined ? { mailboxId: found.mailbox.id, storageGroup } : undefined;
}

type Refusal = 'MailboxUnknown' | 'MailboxFull' | 'MailboxTooSmall';

/** Why a message of this size would be refused now. Undefined if it would be accepted, or one turn cannot tell. */
export function planRefusal(state: PlanContext, recipient: string, sizeBytes: number): Refusal | undefined {
  return advance(refusalOf(state, recipient, sizeBytes), DELIVERY_TURN.steps).value;
}

function* refusalOf(state: PlanContext, recipient: string, sizeBytes: number): Steps<Refusal | undefined> {
  const found = yield* recipientsWithInbox(state, mailboxFor(state.queries, recipient));
  if (found === undefined || found.away.length > 0) return undefined;
  if (found.recipients.length === 0) return isElsewhere(state, addressIn(recipient)) ? undefined : 'MailboxUnknown';
  return yield* problemOfAll(state, found.recipients, sizeBytes);
}

function isElsewhere({ queries }: PlanContext, recipient: string): boolean {
  return queries.recipients.isExpected(recipient) || queries.recipients.departureOf(recipient) !== undefined;
}

interface Found {
  readonly recipients: readonly Recipient[];
  /** References to recipients in other storage groups and domains. */
  readonly away: readonly string[];
  readonly passers?: FoundRecipients['passers'];
  readonly fallbacks: readonly Fallback<string>[];
}

/** Undefined if there are too many. Most mail is not forwarded, which takes one query to find out. */
function* recipientsWithInbox(
  state: PlanContext,
  named: Mailbox | undefined,
  isJunk = false,
  planner?: SharePlanner,
): Steps<Found | undefined> {
  if (named === undefined) return yield* withInboxes(state, []);
  if (!state.queries.recipients.hasMoreRecipients(named.id, 0)) return yield* withInboxes(state, [named]);
  // A long list is read in the next turn. A caller that has only one turn could not finish it, and so does not read it.
  if (state.queries.recipients.hasMoreRecipients(named.id, DELIVERY_TURN.steps))
    for (let step = 0; step < DELIVERY_TURN.steps; step++) yield;
  const found = yield* recipientsOf(state.queries, [named.id], isJunk, planner);
  if (found === undefined) return undefined;
  const { mailboxes, elsewhere: away, passers, fallbacks } = found;
  return { ...(yield* withInboxes(state, mailboxes)), away, passers, fallbacks };
}

function* withInboxes({ queries }: PlanContext, mailboxes: readonly Mailbox[]): Steps<Found> {
  const recipients: Recipient[] = [];
  for (const mailbox of mailboxes) {
    const inbox = queries.folderByName(mailbox.id, INBOX);
    if (inbox !== undefined) recipients.push({ mailbox, inbox });
    yield;
  }
  return { recipients, away: [], fallbacks: [] };
}

/** The folder with this special use, or else with this name. */
export function folderFor({ queries }: PlanContext, mailboxId: number, wanted: WantedFolder): Folder | undefined {
  const special = queries.folders(mailboxId).find(({ specialUse }) => specialUse === wanted.specialUse);
  return special ?? queries.folderByName(mailboxId, wanted.folder);
}

/**
 * The reason, if all mailboxes refuse. One reply covers them all: if any accepts, the others get the message beyond
 * their quota, because the sender would not retry for them.
 */
function* problemOfAll(
  state: PlanContext,
  recipients: readonly Recipient[],
  sizeBytes: number,
): Steps<Refusal | undefined> {
  let first: Refusal | undefined;
  for (const { mailbox } of recipients) {
    const problem = deliveryProblem(quotaOf(state, mailbox.id), sizeBytes);
    if (problem === undefined) return undefined;
    first ??= problem;
    yield;
  }
  return first;
}

function refused(recipient: string, code: string, why: string): DeliveryResult {
  return { recipient, outcome: 'refused', code, message: `Cannot deliver to ${addressIn(recipient)}: ${why}.` };
}
