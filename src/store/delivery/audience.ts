/**
 * Collects the mailboxes and onward recipients of one delivery (plan-delivery.ts), and builds its records.
 *
 * The log may end between two records, and the hub then retries. The order of the records makes that safe: first the
 * outbox, whose ids the next attempt finds, then the scripts' marks and the hidden copies, and the delivery last.
 */

import { sha256 } from '../../base/checksum.ts';
import { isMailFolder, PENDING_FOLDER } from '../../mail/collection-names.ts';
import { type Delivery, deliveryLimits } from '../../mail/transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../../mail/transit/delivery-trace.ts';
import type { Fallback } from '../../mail/transit/outgoing/outgoing-message.ts';
import { addressIn, guidIn, keeperReference } from '../../mail/transit/recipient-reference.ts';
import type { Fact } from '../facts.ts';
import { mailboxesServed } from '../idempotency/known-delivery.ts';
import { MAX_DELIVERY_INBOXES, MAX_DELIVERY_REPLIES } from '../limits.ts';
import type { Destination, Folder, Mailbox } from '../mail-types.ts';
import { planRemoval } from '../messages/plan-messages.ts';
import { checkUidsLeft } from '../messages/quota.ts';
import { forEachRecipient, type Leaving, planLeaving } from '../outbox/plan-outgoing.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Mark } from '../rules/rule-facts.ts';
import type { DeliveryTarget } from './delivery-facts.ts';
import { withoutRepeats } from './external-repeats.ts';
import { planHiddenCopies, type Share } from './hidden-copies.ts';
import { splitInvitation } from './private-invitations.ts';

interface Onward {
  /** Maps each reference to the envelope recipient that led to it. */
  readonly names: Map<string, string>;
  readonly fallbacks: Fallback<string>[];
  readonly passers: Map<string, string>;
  readonly ruleOwners?: Map<string, string>;
}

interface Sent {
  readonly leaving: readonly Leaving[];
  readonly marks: readonly Mark[];
}

type Filter = (folder: Folder) => boolean;

export class Audience {
  /** The final destinations, after groups and forwardings are expanded. */
  readonly destinations: Destination[] = [];
  readonly #delivery: Delivery;
  /** By mailbox. */
  readonly #shares = new Map<number, Share>();
  readonly #hidden = new Map<number, Share>();
  /** Recipients elsewhere that groups and forwardings reach, and those that scripts redirect to. */
  readonly #elsewhere: Onward = { names: new Map(), fallbacks: [], passers: new Map() };
  readonly #redirected: Onward = { names: new Map(), fallbacks: [], passers: new Map(), ruleOwners: new Map() };
  /** By mailbox. */
  readonly #replies = new Map<number, Leaving>();
  /** By delivery id. */
  readonly #notifications = new Map<string, Leaving>();

  constructor(delivery: Delivery) {
    this.#delivery = delivery;
  }

  /** A mailbox that only forwards the message can still receive it as the keeper of a fallback. */
  has(mailboxId: number, orForwards = false): boolean {
    const share = this.#shares.get(mailboxId);
    return share !== undefined && (orForwards || share.fate.forwarding !== 'only');
  }

  hasRoom(mailboxes: number, away: readonly string[]): boolean {
    const { names } = this.#elsewhere;
    const awayCount = names.size + away.filter((address) => !names.has(address)).length;
    return this.#shares.size + mailboxes <= MAX_DELIVERY_INBOXES && awayCount <= deliveryLimits.maxRecipients;
  }

  /** How many more replies and redirects the scripts may send. */
  room(): { replies: number; redirects: number } {
    const replies = MAX_DELIVERY_REPLIES - this.#replies.size - this.#notifications.size;
    return { replies, redirects: deliveryLimits.maxRecipients - this.#redirected.names.size };
  }

  add(shares: readonly Share[], name: string): void {
    for (const share of shares) {
      const {
        filed,
        redirects,
        ownRedirects = [],
        exemptRedirects,
        reply,
        notifications = [],
        forwarding,
      } = share.fate;
      const { id, guid, address: own } = share.mailbox;
      if (share.fate.hiddenIn && !this.#hidden.has(id)) this.#hidden.set(id, share);
      this.#shares.set(id, share);
      this.destinations.push(...destinationsOf(share));
      for (const address of redirects)
        this.#sendOn(this.#redirected, address, name, exemptRedirects?.includes(address) ? undefined : own);
      for (const address of ownRedirects) this.#redirected.ruleOwners?.set(address, guid);
      for (const address of filed.length === 0 && forwarding !== 'only' ? redirects : [])
        this.#redirected.fallbacks.push({ recipients: [address], keeper: keeperReference(share.mailbox) });
      if (reply !== undefined) this.#replies.set(id, leavingReply(reply, share.mailbox));
      for (const each of notifications) this.#notifications.set(each.delivery.deliveryId.toString('hex'), each);
    }
  }

  /** Transport rules see the envelope's `name` as the first link of a chain, and a recipient's passer as the last. */
  addAway(
    away: readonly string[],
    name: string,
    passerOf: (reference: string) => string,
    fallbacks: readonly Fallback<string>[],
  ): void {
    for (const address of away) this.#sendOn(this.#elsewhere, address, name, passerOf(address));
    for (const fallback of fallbacks) this.#elsewhere.fallbacks.push(fallback);
  }

  get mailboxes(): readonly Mailbox[] {
    return [...this.#shares.values()].map(({ mailbox }) => mailbox);
  }

  /** All records, for a plan that was made in this step. */
  facts(state: PlanContext): readonly Fact[] {
    const facts = this.#leaving(state, [this.#sentOn(state), this.#sentByScripts()]);
    const bodyId = state.tally.nextBodyId + facts.filter(({ type }) => type === 'OutgoingAccepted').length;
    return facts.concat(this.#filed(state, [...this.#shares.values()], [...this.#hidden.values()], bodyId));
  }

  /** The three parts of `facts`, for a delivery that takes several turns (long-delivery.ts). */
  factsOfScripts(state: PlanContext): readonly Fact[] {
    return this.#leaving(state, [this.#sentByScripts()]);
  }

  factsOfOnwardMail(state: PlanContext): readonly Fact[] {
    return this.#leaving(state, [this.#sentOn(state)]);
  }

  /** `outdated` are the mailboxes that get nothing, because `renew` has no share for them in the present state. */
  factsOfMailboxes(state: PlanContext, mailboxes: readonly Mailbox[], renew: (share: Share) => Share | undefined) {
    const [shares, hidden, outdated] = [[] as Share[], [] as Share[], [] as Mailbox[]];
    for (const mailbox of mailboxes) {
      const planned = [this.#shares, this.#hidden].flatMap((each) => each.get(mailbox.id) ?? []);
      const renewed = planned.flatMap((share) => renew(share) ?? []);
      if (renewed.length < planned.length) outdated.push(mailbox);
      else {
        shares.push(...renewed.slice(0, 1));
        hidden.push(...renewed.slice(1));
      }
    }
    return { facts: this.#filed(state, shares, hidden, state.tally.nextBodyId), outdated };
  }

  #filed(state: PlanContext, shares: readonly Share[], hidden: readonly Share[], firstBodyId: number): Fact[] {
    const delivery = this.#delivery;
    const copies = hidden.length === 0 ? undefined : planHiddenCopies(state, delivery, hidden, firstBodyId);
    const facts: Fact[] = [...(copies?.facts ?? [])];
    let bodyId = firstBodyId + (copies?.bodyIds ?? 0);
    const file = (message: Delivery, takes?: Filter): void => {
      const { targets, removals } = targetsOf(state, shares, bodyId + 1, takes);
      if (targets.length === 0) return;
      const { deliveryId, acceptedMs, sender, trace, structure, bytes } = message;
      facts.push({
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
      });
      for (const removal of removals) facts.push(removal);
      bodyId += 1 + targets.length;
    };
    const split = splitInvitation(delivery);
    if (split === undefined) file(delivery);
    else {
      const served = mailboxesServed(state.queries.delivery(split.details.deliveryId), delivery.acceptedMs);
      file(split.details, (folder) => folder.name === PENDING_FOLDER && !served.has(folder.mailboxId));
      file(split.masked, (folder) => folder.name !== PENDING_FOLDER);
    }
    return facts;
  }

  #leaving(state: PlanContext, parts: readonly Sent[]): Fact[] {
    const [leaving, marks] = [parts.flatMap((part) => part.leaving), parts.flatMap((part) => part.marks)];
    const facts = [...planLeaving(state, leaving)];
    if (marks.length > 0) facts.push({ type: 'MarksSet', nowMs: Math.floor(state.wallMs), marks });
    return facts;
  }

  #sentOn(state: PlanContext): Sent {
    const leaving = onwardOf(this.#delivery, this.#elsewhere, 0);
    const [onward] = leaving;
    return onward && decodeTrace(this.#delivery.trace).checks ? withoutRepeats(state, onward) : { leaving, marks: [] };
  }

  #sentByScripts(): Sent {
    const redirected = onwardOf(this.#delivery, this.#redirected, 1);
    const leaving = [...redirected, ...this.#replies.values(), ...this.#notifications.values()];
    return { leaving, marks: [...this.#shares.values()].flatMap(({ fate }) => fate.marks) };
  }

  #sendOn({ names, passers }: Onward, reference: string, via: string, passedBy: string | undefined): void {
    if (names.has(reference)) return;
    if (passedBy !== undefined) passers.set(reference, passedBy);
    names.set(reference, via);
    this.destinations.push({ address: addressIn(reference), via, kind: 'onward' });
  }
}

function targetsOf(state: PlanContext, shares: readonly Share[], firstHeadId: number, takes?: Filter) {
  const removals: Fact[] = [];
  const targets: DeliveryTarget[] = [];
  // By folder. The scripts of several recipients can file into the same shared one.
  const counts = new Map<number, number>();
  for (const { mailbox, fate, recipient, fields } of shares) {
    for (const { folder, flags, keywords, isDeleted } of fate.filed) {
      if (takes?.(folder) === false) continue;
      const before = counts.get(folder.id) ?? 0;
      counts.set(folder.id, before + 1);
      checkUidsLeft(folder, before + 1);
      const head = { bodyId: firstHeadId + targets.length, fields };
      const marked = (flags !== 0 || keywords.length > 0) && { marked: { flags, keywords } };
      const uid = folder.uidNext + before;
      if (isDeleted) removals.push(planRemoval(state, folder, [{ first: uid, last: uid }]));
      targets.push({ head, ...marked, mailboxId: mailbox.id, folderId: folder.id, uid, recipient });
    }
  }
  return { targets, removals };
}

function leavingReply(delivery: Delivery, { guid, address }: Mailbox): Leaving {
  const [ruleOwners, passers] = [guid, address].map((value) => forEachRecipient(delivery, value));
  return { delivery, originalId: delivery.deliveryId, ruleOwners, passers };
}

function destinationsOf({ mailbox: { address }, fate, name: via }: Share): readonly Destination[] {
  const { filed, redirects, rejection, notes, forwarding, discardedBy = 'a rule' } = fate;
  const isDropped = filed.length + redirects.length === 0 && forwarding !== 'only';
  const dropped = isDropped ? [rejection ? 'rejected' : 'discarded'] : [];
  return [
    ...notes.map((detail) => ({ address, via, kind: 'note', detail }) as const),
    ...filed.filter(isMailFolder).map(({ name }) => ({ address, via, kind: 'filed', folder: name }) as const),
    ...dropped.map((how) => ({ address, via, kind: 'dropped', detail: `${how} by ${discardedBy}` }) as const),
  ];
}

/**
 * The id is derived from the recipients and the redirect count, so a retry finds what the first attempt queued, and a
 * message that has been redirected since gets another id. So does a message that another mailbox sends to the same
 * recipients without keeping a copy: that mailbox needs its own fallback. `moreHops` is 1 for a redirect.
 */
function onwardOf(delivery: Delivery, onward: Onward, moreHops: number): readonly Leaving[] {
  const { names, ruleOwners, passers } = onward;
  if (names.size === 0) return [];
  const recipients = [...names.keys()].sort();
  const before = decodeTrace(delivery.trace);
  const redirects = (before.redirects ?? 0) + moreHops;
  const kind = redirects === 0 ? 'sent on' : `redirected ${redirects} ${moreHops}`;
  const keepers = onward.fallbacks.flatMap(guidOfKeeper);
  const about = Buffer.from([kind, ...recipients, ...[...new Set(keepers)].sort()].join('\n'));
  const deliveryId = sha256(delivery.deliveryId, about).subarray(0, deliveryLimits.idBytes);
  const byAddress = new Map(names.entries().map(([reference, via]) => [addressIn(reference), via]));
  const trace = encodeTrace({ ...before, names: byAddress, redirects });
  return [
    {
      delivery: { ...delivery, deliveryId, recipients, trace },
      originalId: delivery.deliveryId,
      fallbacks: onward.fallbacks,
      ruleOwners,
      passers,
    },
  ];
}

/** Identifies the keeper by GUID and not by its address, which may change between two attempts. */
function guidOfKeeper({ keeper }: Fallback<string>): string[] {
  return keeper === undefined ? [] : [guidIn(keeper) ?? keeper];
}
