/**
 * Follows one message along every path of groups, forwardings and redirects, and applies the policy at each recipient
 * as docs/guide/transport-rules.md and block-and-allow-lists.md describe it. It shares no code with the product, and
 * knows nothing of storage groups, outboxes or traces.
 */
import { holds, type Model, type Recipient } from '../model.ts';
import { BULK } from '../world/names.ts';
import { domainOf, type Policy, type Rule, type Scope } from './policy.ts';

export interface Message {
  /** A mailbox that logs in or replies, or an external sender. */
  readonly author: Recipient;
  readonly isSecret: boolean;
  readonly isReply: boolean;
  /** The envelope's recipients. */
  readonly to: readonly { readonly recipient: Recipient; readonly address: string }[];
}

/** One recipient on one path. */
interface Hop {
  readonly recipient: Recipient;
  /** As the envelope or a redirect has it. Otherwise the primary address. */
  readonly address: string;
  readonly previous?: Visit | undefined;
  readonly isRedirect?: boolean;
}

export interface Visit extends Hop {
  /** By a rule or a block list. */
  readonly isRejected: boolean;
  /** The rules that have acted on this path so far. */
  readonly acted: readonly Rule[];
  /** The values that the rules' common field can have. It has several if the manual gives no order. */
  readonly fields: readonly string[];
  /** The domains that have blocked the message on this path. */
  readonly blockedBy: readonly string[];
  /** It is spam, or the recipient's domain blocks it. A user's own list is not counted. */
  readonly isJunk: boolean;
}

export class Journey {
  readonly message: Message;
  readonly visits: Visit[] = [];
  readonly isSpam: boolean;
  /** False if the manual leaves the outcome open. Such a message is not sent. */
  isDefined = true;
  readonly #model: Model;
  readonly #policy: Policy;

  constructor(model: Model, message: Message) {
    this.#model = model;
    this.#policy = model.policy;
    this.message = message;
    this.isSpam = message.author.address === BULK && !message.to.every((hop) => this.#isAllowed(hop));
    for (const hop of message.to) this.#visit(hop);
    // A mailbox's folder also depends on the address in the envelope, which may be in a domain that blocks only later.
    const blockers = this.visits.flatMap(({ blockedBy }) => blockedBy);
    if (this.visits.some((each) => !each.isJunk && domainsOf(each).some((domain) => blockers.includes(domain))))
      this.isDefined = false;
  }

  /** Whether a mailbox files it into Junk, and neither redirects nor answers it. */
  isJunkFor({ recipient, isJunk }: Visit): boolean {
    return isJunk || recipient.blockedSenders.has(this.message.author.address);
  }

  #visit(hop: Hop): void {
    const { recipient, previous } = hop;
    if (pathTo(previous).some((each) => each.recipient === recipient)) this.isDefined = false;
    if (!this.isDefined) return;
    const matching = this.#matching(hop);
    const due = matching.filter((rule) => !previous?.acted.includes(rule) && !this.#wouldBreakSignature(rule, hop));
    const isPassedOn = previous !== undefined || this.message.isReply;
    const blockers = domainsOf(hop).filter((domain) => this.#blocks(domain, hop));
    const isBlocked = !isPassedOn && (blockers.length > 0 || this.#blocks(undefined, hop));
    const blockedBy = [...(previous?.blockedBy ?? []), ...(isPassedOn ? blockers : [])];
    const visit = {
      ...hop,
      isRejected: isBlocked || matching.some(({ action }) => action === 'reject'),
      acted: [...(previous?.acted ?? []), ...due],
      fields: this.#fieldsAt(hop, matching, due),
      blockedBy,
      isJunk: this.isSpam || domainsOf(hop).some((domain) => blockedBy.includes(domain)),
    };
    this.visits.push(visit);
    if (!visit.isRejected) for (const next of this.#nextHops(visit)) this.#visit(next);
  }

  #nextHops(previous: Visit): readonly Hop[] {
    const { recipient, isJunk } = previous;
    if (recipient.kind === 'group' ? !this.#accepts(previous) : isJunk) return [];
    const targets = recipient.targets.filter(({ isLive }) => isLive);
    const hops = targets.map((each) => ({ recipient: each, address: each.address, previous }));
    return [...hops, ...this.#redirectOf(previous)];
  }

  #redirectOf(previous: Visit): readonly Hop[] {
    const { script, forwarding, lockedBy } = previous.recipient;
    if (script?.redirect === undefined || this.isJunkFor(previous)) return [];
    if (forwarding?.keepsCopy === false) {
      // Whether its script runs when such a forwarding reaches nobody depends on the storage groups.
      if (!forwarding.to.isLive || forwarding.to.kind === 'group') this.isDefined = false;
      return [];
    }
    const { address } = script.redirect;
    const { live, friend } = this.#model;
    const targets = lockedBy === undefined ? [...live, friend] : live;
    const recipient = targets.find(({ mailAddresses }) => mailAddresses.includes(address));
    return recipient === undefined ? [] : [{ recipient, address, previous, isRedirect: true }];
  }

  #accepts({ recipient: group, blockedBy, isJunk }: Visit): boolean {
    const { author, isReply } = this.message;
    const isJunkByAlias = isJunk && !this.isSpam && !blockedBy.includes(domainOf(group.address));
    if (isJunkByAlias || (isReply && group.isClosed)) this.isDefined = false;
    if (!group.isClosed) return true;
    return author.kind === 'mailbox' && (group.acceptedSenders.size === 0 || holds(group.acceptedSenders, author));
  }

  // ── lists ────────────────────────────────────────────────────────────────────────────────────────────────────────

  #isAllowed(hop: Hop): boolean {
    return [undefined, ...domainsOf(hop)].some((owner) => this.#policy.listsOf(owner).allowsBulk);
  }

  #blocks(owner: string | undefined, hop: Hop): boolean {
    const { author, isReply } = this.message;
    const passer = this.#passerOf(hop);
    const isOwnUser = author.kind === 'mailbox' && !isReply && (owner ?? author.domain) === author.domain;
    if (isOwnUser || (passer !== undefined && passer.domain === owner)) return false;
    const isForeign = passer !== undefined && !this.#policy.isSameCustomer(passer.domain, owner ?? '');
    const { blocked } = this.#policy.listsOf(owner);
    return blocked.has(author.address) || blocked.has(author.domain) || (isForeign && blocked.has(passer.domain));
  }

  // ── rules ────────────────────────────────────────────────────────────────────────────────────────────────────────

  #passerOf({ previous }: Hop): Recipient | undefined {
    return previous?.recipient ?? (this.message.isReply ? this.message.author : undefined);
  }

  #wouldBreakSignature({ action }: Rule, { recipient }: Hop): boolean {
    const leavesAgain = this.message.author.kind === 'external' && recipient.kind === 'external';
    return leavesAgain && (action === 'tag' || action === 'disclaimer');
  }

  /** A condition covers the recipients behind a group. How far that reaches through further ones is not promised. */
  #matching(hop: Hop): readonly Rule[] {
    const owners = [undefined, ...this.#domainsLeft(hop), ...this.#domainsEntered(hop)];
    const rules = this.#policy.rules.filter(({ isEnabled, owner }) => isEnabled && owners.includes(owner));
    const path = hop.recipient.kind === 'external' ? [] : pathTo(hop.previous);
    const isNear = (domain: string): boolean => this.#policy.isSameCustomer(domain, hop.recipient.domain);
    const isDirect = ![hop, ...path].some(({ isRedirect }) => isRedirect);
    const isSure = (each: Visit) => each === hop.previous || (isDirect && each.previous === undefined);
    const sure = [hop, ...path.filter((each) => isSure(each) && domainsOf(each).every(isNear))];
    const possible = [hop, ...path.filter((each) => domainsOf(each).some(isNear))];
    if (rules.some((rule) => this.#holds(rule, hop, sure) !== this.#holds(rule, hop, possible))) this.isDefined = false;
    return rules.filter((rule) => this.#holds(rule, hop, sure));
  }

  /** The rules of the author's domain end where the message has entered another customer. */
  #domainsLeft(hop: Hop): readonly string[] {
    const [{ author }, passer] = [this.message, this.#passerOf(hop)];
    const isHome = author.kind === 'mailbox' && this.#policy.isSameCustomer(author.domain, (passer ?? author).domain);
    return [...(isHome ? [author.domain] : []), ...(passer === undefined ? [] : [passer.domain])];
  }

  #domainsEntered(hop: Hop): readonly string[] {
    return domainsOf(hop).filter((domain) => this.#policy.isSameCustomer(domain, hop.recipient.domain));
  }

  /** `covered`: the recipient, and those before it whose names count as its own. */
  #holds({ owner, action, conditions }: Rule, { recipient }: Hop, covered: readonly Hop[]): boolean {
    const { FromScope, From, SentToScope, SentTo, ExceptIfSentTo, RecipientDomainIs } = conditions;
    const { author, isSecret } = this.message;
    const scopeOf = ({ kind, domain }: Recipient): Scope =>
      kind !== 'external' && this.#policy.isSameCustomer(owner ?? domain, domain)
        ? 'InOrganization'
        : 'NotInOrganization';
    const names = (party: Recipient | undefined): boolean => covered.some((each) => each.recipient === party);
    return (
      (action !== 'reject' || isSecret) &&
      (FromScope === undefined || FromScope === scopeOf(author)) &&
      (From === undefined || From === author) &&
      (SentToScope === undefined || SentToScope === scopeOf(recipient)) &&
      (SentTo === undefined || names(SentTo)) &&
      !names(ExceptIfSentTo) &&
      (RecipientDomainIs === undefined || covered.some((each) => domainsOf(each).includes(RecipientDomainIs)))
    );
  }

  /** The organisation's first rule wins, then the receiving customer's, and another customer's last. */
  #fieldsAt(hop: Hop, matching: readonly Rule[], due: readonly Rule[]): readonly string[] {
    const { recipient, previous } = hop;
    const isForeign = (domain: string): boolean =>
      recipient.kind !== 'external' && !this.#policy.isSameCustomer(domain, recipient.domain);
    const rankOf = ({ owner }: Rule): number => (owner === undefined ? 0 : isForeign(owner) ? 2 : 1);
    const enters = previous !== undefined && isForeign(previous.recipient.domain);
    const rules = matching.filter(({ action }) => action === 'field');
    if (!rules.some((rule) => due.includes(rule) || (enters && rankOf(rule) === 1))) return previous?.fields ?? [''];
    const best = rules.filter((rule) => rules.every((other) => rankOf(rule) <= rankOf(other)));
    return [...Map.groupBy(best, ({ owner }) => owner).values()].map(([first]) => first?.name ?? '');
  }
}

function pathTo(visit: Visit | undefined): readonly Visit[] {
  return visit === undefined ? [] : [...pathTo(visit.previous), visit];
}

/** The accepted domains in which it is reached: its own, and that of an alias. */
function domainsOf({ recipient, address }: Hop): readonly string[] {
  return recipient.kind === 'external' ? [] : [recipient.domain, domainOf(address)];
}
