/**
 * Turns the outcomes of transport rules into deliveries. Everything that can fail happens here, before the first
 * delivery, so that the client can still be told to retry.
 */

import { sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { listedMailbox } from '../../directory/locator.ts';
import type { RecipientMailbox } from '../../directory/recipients.ts';
import { canonicalAddress, parseAddress } from '../../mail/address.ts';
import { areSeparated } from '../../mail/customers.ts';
import type { QuarantineCause } from '../../mail/quarantine/envelope.ts';
import { type Delivery, REJECTED, sizeOf } from '../../mail/transit/delivery.ts';
import type { DeliveryTrace, OnwardChecks } from '../../mail/transit/delivery-trace.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { addressIn, asKeeper, guidIn } from '../../mail/transit/recipient-reference.ts';
import { noTracking, type RecipientOutcome, type Track, trackOutcomes } from '../../mail/transit/tracking.ts';
import { changesMessage } from '../../mail/transport-rules/edits.ts';
import { ruleLimits } from '../../mail/transport-rules/limits.ts';
import { actedMark } from '../../mail/transport-rules/onward-rules.ts';
import { actionNamesOf } from '../../mail/transport-rules/outcome.ts';
import { ruleIdentity, type TransportRule, trackingDetailOf } from '../../mail/transport-rules/rule.ts';
import { deliveryClientLimits } from '../limits.ts';
import { type RecipientReplies, type Reply, refusalOf, replies } from '../replies.ts';
import type { PrimaryAddresses } from './primary-addresses.ts';
import { type Arrival, type MatcherOptions, type RuledRecipient, RuleMatcher } from './rule-matcher.ts';
import { editedVersion, journalCopy, journalMark, withOwnId, withPolicyState, withWarnings } from './versions.ts';

export interface PlannerOptions extends MatcherOptions {
  readonly primaries: Pick<PrimaryAddresses, 'of'>;
  readonly bounceFor: (delivery: Delivery, refusals: RecipientReplies) => Delivery | undefined;
  /** Whether the hub's queue has reached its limit for this full mailbox. */
  readonly owesMuchTo: (mailbox: RecipientMailbox) => boolean;
  /** Whether another server may have this address of an accepted domain. */
  readonly isRelayed: (address: string) => boolean;
  readonly track?: Track | undefined;
  readonly logger: Logger;
}

export interface Version {
  readonly delivery: Delivery;
  readonly recipients: readonly MarkedRecipient[];
  /** The rules that have edited this version. */
  readonly edits?: readonly TransportRule[];
}

/** A journal copy or a bounce. It is sent if the client gets a success reply for one of the recipients in `about`. */
export interface FollowUp extends Version {
  readonly about: readonly string[];
}

export interface RulePlan {
  readonly versions: readonly Version[];
  readonly rejections: RecipientReplies;
  readonly followUps: readonly FollowUp[];
}

/** One reason for a copy to `target`. */
interface Copying {
  readonly target: string;
  readonly rule: TransportRule;
  readonly ruled: RuledRecipient;
}

const NO_REJECTIONS: RecipientReplies = new Map();
const NO_JOURNALS: ReturnType<typeof journalsOf> = { journals: new Map(), marks: new Map() };

export interface MarkedRecipient extends RecipientMailbox {
  /** Asks for the spam quarantine in place of the delivery. */
  readonly quarantine?: QuarantineCause | undefined;
}

export class RulePlanner {
  readonly #options: PlannerOptions;
  readonly #matcher: RuleMatcher;
  readonly #yieldTurn = (): Promise<void> => sleep(this.#options.clock, 0);

  constructor(options: PlannerOptions) {
    this.#options = options;
    this.#matcher = new RuleMatcher(options);
  }

  /** Undefined if the message is delivered unchanged. A reply refuses the whole message. */
  async plan(arrival: Arrival): Promise<RulePlan | Reply | undefined> {
    try {
      const all = await this.#matcher.match(arrival);
      if (all === undefined) return replies.rulesUndecided;
      const checks = this.#matcher.checksFor(arrival);
      if (all.length === 0) {
        const delivery = checks && withPolicyState(arrival.delivery, checks);
        return delivery && { versions: [{ ...arrival, delivery }], rejections: NO_REJECTIONS, followUps: [] };
      }
      return await this.#planFor(arrival, all, checks);
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.#options.logger.warn(
        { problem: error.code },
        'transport rules: a message cannot be read back from its file',
      );
      return replies.memory;
    }
  }

  /** The recipients that `plan` would reject. It has no effects. */
  async rejections(arrival: Arrival): Promise<RecipientReplies> {
    return rejectionsOf((await this.#matcher.match(arrival)) ?? []);
  }

  async #planFor(arrival: Arrival, all: readonly RuledRecipient[], checks?: OnwardChecks): Promise<RulePlan | Reply> {
    const accepted = all.filter(({ rejection }) => rejection === undefined);
    const alike = Map.groupBy(accepted, (ruled) => this.#versionKey(ruled));
    const isCopied = accepted.some(({ rules }) => rules.some(({ actions }) => actions.BlindCopyTo));
    const { journals, marks } = isCopied ? journalsOf(arrival, accepted) : NO_JOURNALS;
    const eachBytes = Math.min(sizeOf(arrival.delivery), deliveryClientLimits.largeMessageBytes);
    const editedBytes = alike.values().reduce((sum, [first]) => sum + bytesToEdit(eachBytes, first?.edits), 0);
    if (editedBytes + journals.size * eachBytes > ruleLimits.versionsBytes) return replies.tooManyVersions;
    const rejections = rejectionsOf(all);
    // The outbox reports a recipient that was added later.
    const bounces = accepted[0] !== undefined && accepted[0].recipient.passedBy === undefined && rejections.size > 0;
    const followUps = bounces ? await this.#bounce(arrival, rejections) : [];
    if (followUps === undefined) return replies.rulesUndecided;
    for (const reasons of journals.values()) {
      const copies = await this.#copy(arrival, reasons, marks);
      if (copies === undefined) return replies.rulesUndecided;
      followUps.push(...copies);
    }
    const versions: Version[] = [];
    const copied = [...marks.keys()].map((rule) => actedMark(rule, 'copy'));
    for (const same of alike.values()) {
      if (versions.length > 0) await this.#yieldTurn();
      const { edits = [], rules = [] } = same[0] ?? {};
      const mayBeForwarded = same.some(({ recipient }) => !recipient.isOutgoing);
      const edited = await editedVersion(arrival, { edits, mayBeForwarded }, this.#yieldTurn);
      const acted = [...rules.filter(shapesVersion).map((rule) => actedMark(rule, 'version')), ...copied];
      const delivery = withPolicyState(withWarnings(edited, arrival, edits), checks, acted);
      versions.push({ delivery, recipients: same.map(marked), edits });
    }
    trackOutcomes(this.#options.track ?? noTracking, arrival.delivery, all.flatMap(eventsOf));
    return { versions, rejections, followUps };
  }

  /** The trace names the rules that have quarantined a version too, so that its release does not meet them again. */
  #versionKey({ edits, rules }: RuledRecipient): string {
    const holding = rules.filter(({ actions }) => actions.Quarantine);
    return [...edits, ...holding].map((rule) => `${rule.secret} ${actionNamesOf(rule).join(' ')}`).join();
  }

  async #bounce(arrival: Arrival, rejections: RecipientReplies): Promise<FollowUp[] | undefined> {
    const delivery = this.#options.bounceFor(arrival.delivery, rejections);
    if (delivery === undefined) return [];
    const recipients = await this.#locate(asKeeper(delivery.recipients[0] ?? ''), arrival);
    return recipients && [{ delivery, recipients, about: [...rejections.keys()] }];
  }

  /** A journal that cannot take its copy must not stop the mail, which may be for other customers too. */
  async #copy(
    arrival: Arrival,
    reasons: readonly Copying[],
    marks: ReadonlyMap<TransportRule, string>,
  ): Promise<FollowUp[] | undefined> {
    const { owesMuchTo, primaries, track = noTracking, logger } = this.#options;
    const { target, rule, ruled } = reasons[0] as Copying;
    const recipients = await this.#locate(target, arrival);
    if (recipients === undefined) return undefined;
    if (recipients.every(owesMuchTo)) {
      const state = recipients.length === 0 ? 'no longer exists' : 'is full';
      logger.warn({ rule: ruleIdentity(rule) }, `transport rules: a journal mailbox ${state}`);
      trackOutcomes(track, arrival.delivery, ruleEvents(ruled, rule, `no copy, because the journal mailbox ${state}`));
      return [];
    }
    const names = new Set(reasons.flatMap((each) => each.ruled.names));
    // A mark switches its rule off for this message, so another customer's journal must not get it.
    const owners = new Set(reasons.map((each) => each.rule.domain));
    const own = [...marks].flatMap(([{ domain }, mark]) => (owners.has(domain) ? mark : []));
    // Only a domain's copies depend on the journal's customer.
    const journal = owners.has(undefined)
      ? recipients[0]
      : recipients[0] && (await primaries.of(recipients[0], arrival.policy));
    if (journal === undefined) return undefined;
    const isForeign = (domain: string | undefined): boolean =>
      Boolean(domain) && areSeparated(this.#options.customers?.() ?? {}, `@${domain}`, journal.address);
    const copy = originOfCopy(reasons, isForeign);
    const content = await journalCopy(arrival.delivery, { names, marks: own, copy }, this.#yieldTurn);
    // A journal takes one id once. Rules from before and after its rename name it by different addresses.
    const named = { ...content, recipients: [journalKey(target)] };
    const delivery = { ...withOwnId(named, 'journal', false), recipients: [target] };
    const quarantine = malwareMark(ruled.recipient);
    const copied = recipients.map((each) => ({
      ...each,
      // Another customer's policy is applied on the way through an outbox.
      ...(isForeign(copy.domain) && { isOutgoing: true as const }),
      quarantine,
    }));
    return [{ delivery, recipients: copied, about: reasons.map((each) => each.ruled.recipient.address) }];
  }

  /** Empty if there is no such recipient, and undefined if that is unknown. Mostly the address lists suffice. */
  async #locate(
    address: string,
    { recipients: [first], delivery }: Arrival,
  ): Promise<readonly RecipientMailbox[] | undefined> {
    const { finders, directory, isRelayed } = this.#options;
    const guid = guidIn(address);
    const listed = guid === undefined ? undefined : listedMailbox(finders(), addressIn(address));
    if (listed !== undefined && (listed.finder.addresses.guidOf(listed.address) ?? guid) === guid)
      return [{ address, storageGroup: listed.finder.storageGroup }];
    const [found] = await directory.locateAll([address]);
    if (found === undefined || found.outcome === 'undecided' || first === undefined) return undefined;
    if (found.outcome === 'known') return [found, ...(found.others ?? [])];
    // An address literal would let senders probe the ports of internal machines.
    const hasDomain = parseAddress(address)?.domain.startsWith('[') === false;
    const leaves = hasDomain && (found.outcome === 'not-local' || isRelayed(address));
    const storageGroup = first.passedBy === undefined ? first.storageGroup : this.#commonOutbox(delivery);
    return leaves ? [{ address, storageGroup, isOutgoing: true }] : [];
  }

  /** Later recipients are checked in several batches. Their copies must meet in one outbox, which takes an id once. */
  #commonOutbox({ deliveryId }: Delivery): string {
    const names = this.#options.finders().map(({ storageGroup }) => storageGroup);
    return names.sort()[deliveryId.readUInt16BE() % names.length] ?? '';
  }
}

function journalKey(reference: string): string {
  return guidIn(reference) ?? canonicalAddress(reference);
}

/** One copy for each target, however many rules and recipients ask for it, and also if it is a recipient. */
function journalsOf(arrival: Arrival, accepted: readonly RuledRecipient[]) {
  const all = accepted.flatMap((ruled) =>
    ruled.rules.flatMap((rule) => rule.actions.BlindCopyTo?.map((target): Copying => ({ target, rule, ruled })) ?? []),
  );
  const rules = [...new Set(all.map(({ rule }) => rule))];
  const marks = new Map(rules.map((rule) => [rule, journalMark(rule, arrival)]));
  const header = arrival.delivery.bytes.subarray(0, arrival.parsed.root.headerEnd);
  const returned = new Set(rules.filter((rule) => header.includes(marks.get(rule) ?? '')));
  const journals = Map.groupBy(
    all.filter(({ rule }) => !returned.has(rule)),
    ({ target }) => journalKey(target),
  );
  return { journals, marks };
}

/**
 * If the organisation wants the copy too, it is the organisation's, and no customer's limit or lock can drop it. The
 * same holds for the journal's own customer against another.
 */
function originOfCopy(
  reasons: readonly Copying[],
  isForeign: (domain: string | undefined) => boolean,
): NonNullable<DeliveryTrace['copy']> {
  const own = reasons.find((each) => !isForeign(each.rule.domain)) ?? (reasons[0] as Copying);
  const { rule, ruled } = reasons.find((each) => each.rule.domain === undefined) ?? own;
  if (rule.domain === undefined) return { domain: '' };
  const isForOwnUser = domainOf(ruled.recipient.address) === rule.domain;
  return { domain: rule.domain, guid: isForOwnUser ? guidIn(ruled.recipient.address) : undefined };
}

function shapesVersion(rule: TransportRule): boolean {
  return rule.actions.Quarantine === true || changesMessage(rule);
}

/** Each disclaimer rewrites the text, which has grown by those before it. */
function bytesToEdit(messageBytes: number, edits: readonly TransportRule[] = []): number {
  const texts = edits.flatMap(({ actions }) => actions.ApplyHtmlDisclaimerText ?? []);
  return Math.max(1, texts.length) * texts.reduce((sum, { length }) => sum + length, messageBytes);
}

function malwareMark({ quarantine }: MarkedRecipient): MarkedRecipient['quarantine'] {
  return quarantine?.type === 'Malware' ? quarantine : undefined;
}

function marked({ recipient, quarantinedBy }: RuledRecipient): MarkedRecipient {
  // The administrator who releases the message must still learn that it has a virus.
  if (quarantinedBy === undefined || malwareMark(recipient) !== undefined) return recipient;
  return { ...recipient, quarantine: { type: 'TransportRule', reason: ruleIdentity(quarantinedBy) } };
}

function eventsOf(ruled: RuledRecipient): readonly RecipientOutcome[] {
  const { rules, rejection } = ruled;
  return rules.flatMap((rule) =>
    ruleEvents(ruled, rule, rejection === undefined ? actionNamesOf(rule).join(', ') : `rejected: ${rejection}`),
  );
}

function ruleEvents({ names }: RuledRecipient, rule: TransportRule, effect: string): readonly RecipientOutcome[] {
  return names.map((recipient) => ({ recipient, kind: 'RULE', detail: trackingDetailOf(rule, effect) }));
}

function rejectionsOf(all: readonly RuledRecipient[]): RecipientReplies {
  const rejections = new Map<string, Reply>();
  for (const { recipient, rejection: message } of all)
    if (message !== undefined) rejections.set(recipient.address, refusalOf({ code: REJECTED, message }));
  return rejections;
}
