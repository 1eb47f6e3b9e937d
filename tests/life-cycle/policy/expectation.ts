/**
 * Turns the paths of a message into what each recipient must get and may get. A recipient that several paths lead to
 * gets the message once, by whichever is first, so only what holds on all of them is required.
 */
import { type Model, type Recipient, reachedFrom } from '../model.ts';
import { Journey, type Message, type Visit } from './journey.ts';
import type { Rule } from './policy.ts';

/** What the policy can change in a message. */
export interface Version {
  /** The names of the rules whose tags and disclaimers it has, sorted. */
  readonly marks: readonly string[];
  /** Empty: it does not have the rules' field. */
  readonly field: string;
  readonly isJunk: boolean;
}

export interface Count {
  readonly least: number;
  readonly most: number;
}

export interface Expectation {
  readonly originals: ReadonlyMap<Recipient, Count & { readonly versions: readonly Version[] }>;
  /** `isJunk`: the copy must be in Junk. */
  readonly copies: ReadonlyMap<Recipient, Count & { readonly isJunk: boolean }>;
}

export interface Forecast {
  readonly message: Expectation;
  /** For the automatic reply of its first recipient. */
  readonly reply: Expectation;
  /** How many effects of the policy there are on recipients that were added later. */
  readonly detours: number;
}

const NOTHING: Expectation = { originals: new Map(), copies: new Map() };

/** Undefined if the manual leaves the outcome open. */
export function forecast(model: Model, message: Message): Forecast | undefined {
  const journey = new Journey(model, message);
  if (!journey.isDefined) return undefined;
  const reach = new Reach(journey, true);
  const reply = replyTo(model, reach);
  if (reply?.journey.isDefined === false) return undefined;
  const visits = [...journey.visits.filter(({ previous }) => previous), ...(reply?.journey.visits ?? [])];
  return {
    message: expectationOf(model, reach),
    reply: reply === undefined ? NOTHING : expectationOf(model, reply),
    detours: visits.filter(isAffected).length,
  };
}

function isAffected({ isRejected, isJunk, acted, previous }: Visit): boolean {
  return isRejected || isJunk !== (previous?.isJunk ?? false) || acted.length > (previous?.acted.length ?? 0);
}

class Reach {
  readonly journey: Journey;
  /** By recipient: the visits that nothing has rejected. */
  readonly accepted: ReadonlyMap<Recipient, readonly Visit[]>;
  /** Those that the message reaches whichever path is first. */
  readonly sure = new Set<Recipient>();

  /** `isSent`: it is certain that the message exists. */
  constructor(journey: Journey, isSent: boolean) {
    this.journey = journey;
    const visits = journey.visits.filter(({ isRejected }) => !isRejected);
    this.accepted = Map.groupBy(visits, ({ recipient }) => recipient);
    for (const { recipient, previous } of visits) if (isSent && previous === undefined) this.sure.add(recipient);
    for (const from of this.sure)
      for (const to of this.#alwaysNext(from))
        if (!this.#visitsOf(to).some((each) => each.isRejected)) this.sure.add(to);
  }

  /** A mailbox that passes its mail on without a copy has it only if nobody else can take it. */
  mustKeep(mailbox: Recipient): boolean {
    const { forwarding, script } = mailbox;
    const next = this.journey.visits.filter(({ previous }) => previous?.recipient === mailbox);
    const relied = next.filter(({ isRedirect }) =>
      isRedirect ? script?.redirect?.keepsCopy === false : forwarding?.keepsCopy === false,
    );
    return this.sure.has(mailbox) && relied.every(({ recipient }) => !this.accepted.has(recipient));
  }

  /** A group's copy counts only if the message reaches somebody behind it. */
  isSurelyCopiedBy(rules: readonly Rule[]): boolean {
    const isCopied = ({ acted }: Visit): boolean => acted.some((rule) => rules.includes(rule));
    return this.sure.values().some((each) => this.isReader(each) && this.accepted.get(each)?.every(isCopied));
  }

  /** Spam does not leave. */
  isReader({ kind }: Recipient): boolean {
    return kind === 'mailbox' || (kind === 'external' && !this.journey.isSpam);
  }

  #visitsOf(recipient: Recipient): readonly Visit[] {
    return this.journey.visits.filter((each) => each.recipient === recipient);
  }

  #alwaysNext(from: Recipient): readonly Recipient[] {
    const [first = [], ...others] = (this.accepted.get(from) ?? []).map((visit) =>
      this.journey.visits.flatMap(({ recipient, previous }) => (previous === visit ? recipient : [])),
    );
    return first.filter((recipient) => others.every((next) => next.includes(recipient)));
  }
}

/** Only the first recipient is in the To field, so no other mailbox answers. */
function replyTo(model: Model, { journey, accepted, sure }: Reach): Reach | undefined {
  const { author, isSecret, to } = journey.message;
  const replier = to[0]?.recipient;
  if (!replier?.script?.replies || replier === author || replier.lockedBy !== undefined) return undefined;
  const answers = (accepted.get(replier) ?? []).map((visit) => !journey.isJunkFor(visit));
  if (!answers.includes(true)) return undefined;
  const reply = { author: replier, isSecret, isReply: true, to: [{ recipient: author, address: author.address }] };
  return new Reach(new Journey(model, reply), sure.has(replier) && !answers.includes(false));
}

function expectationOf(model: Model, reach: Reach): Expectation {
  const readers = [...reach.accepted].filter(([recipient]) => reach.isReader(recipient));
  const originals = readers.map(([recipient, visits]) => {
    const isExternal = recipient.kind === 'external';
    const isSure = isExternal ? reach.sure.has(recipient) : reach.mustKeep(recipient);
    const versions = visits.flatMap((visit) => versionsOf(reach.journey, visit));
    // Only a mailbox can tell that it has a message already. Another server may get it once for each path.
    return [recipient, { least: Number(isSure), most: isExternal ? visits.length : 1, versions }] as const;
  });
  return { originals: new Map(originals), copies: copiesOf(model, reach) };
}

function versionsOf(journey: Journey, visit: Visit): readonly Version[] {
  const staysSigned = journey.message.author.kind === 'external' && visit.recipient.kind === 'external';
  const acted = staysSigned ? [] : visit.acted;
  const marks = acted.flatMap(({ action, name }) => (action === 'tag' || action === 'disclaimer' ? name : []));
  return visit.fields.map((field) => ({ marks: marks.toSorted(), field, isJunk: journey.isJunkFor(visit) }));
}

/**
 * A journal gets one copy, and perhaps a further one from another customer's rule. Its own forwarding passes them on,
 * and other rules may stop them there.
 */
function copiesOf(model: Model, reach: Reach): Expectation['copies'] {
  const acted = new Set([...reach.accepted.values()].flat().flatMap((visit) => visit.acted));
  const copies = new Map<Recipient, Count & { isJunk: boolean }>();
  for (const [journal, rules] of Map.groupBy(acted, (rule) => rule.journal)) {
    if (journal === undefined || !journal.isLive || !reach.isReader(journal)) continue;
    const reliable = rules.filter((rule) => !mayStopCopy(model, reach.journey, rule, journal));
    const isSure = reach.isSurelyCopiedBy(reliable) && journal.forwarding?.keepsCopy !== false;
    const count = new Set(rules.map((rule) => leavesCustomer(model, rule, journal))).size;
    const isJunk = reach.journey.isSpam || rules.every((rule) => isCopyBlocked(model, reach.journey, rule, journal));
    for (const each of reachedFrom(journal, ({ isLive }) => isLive)) {
      const before = copies.get(each);
      const least = Math.max(before?.least ?? 0, Number(each === journal && isSure));
      const most = (before?.most ?? 0) + count * (each === journal || each.kind !== 'external' ? 1 : model.live.length);
      copies.set(each, { least, most, isJunk: before === undefined && each === journal && isJunk });
    }
  }
  return copies;
}

function leavesCustomer({ policy }: Model, { owner }: Rule, { kind, domain }: Recipient): boolean {
  return owner !== undefined && (kind === 'external' || !policy.isSameCustomer(owner, domain));
}

/** A domain's copy that leaves the customer is a forwarding: a lock holds it, and others' rules can reject it. */
function mayStopCopy(model: Model, { message, visits }: Journey, rule: Rule, journal: Recipient): boolean {
  if (!leavesCustomer(model, rule, journal)) return false;
  const parties = [message.author, ...visits.map(({ recipient }) => recipient)];
  const rejects = model.policy.rules.some(({ action, owner }) => action === 'reject' && owner !== rule.owner);
  return (message.isSecret && rejects) || parties.some(({ lockedBy }) => lockedBy !== undefined);
}

/** A user who has logged in is exempt from her own domain's lists. */
function isCopyBlocked(model: Model, { message }: Journey, rule: Rule, journal: Recipient): boolean {
  if (!message.isReply && message.author.domain === journal.domain) return false;
  return leavesCustomer(model, rule, journal) && model.policy.listsOf(journal.domain).blocked.has(rule.owner ?? '');
}
