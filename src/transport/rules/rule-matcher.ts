/** Describes a message's sender and recipients to the transport rules, and returns each recipient's outcome. */

import { mapInTurns, runInTurns } from '../../base/async/turns.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { piecesOf } from '../../base/pieces.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import type { RecipientDirectory, RecipientMailbox } from '../../directory/recipients.ts';
import { areSeparated, type Customers } from '../../mail/customers.ts';
import type { MessageStructure } from '../../mail/message/mime.ts';
import { senderListsPart } from '../../mail/policy/sender-lists.ts';
import { type Delivery, sizeOf } from '../../mail/transit/delivery.ts';
import { type DeliveryTrace, decodeTrace, type OnwardChecks } from '../../mail/transit/delivery-trace.ts';
import { hasOutsideAuthor, originOf } from '../../mail/transit/origin.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { embeddedFilesIn } from '../../mail/transport-rules/embedded-files.ts';
import {
  authorsIn,
  compileRules,
  type Identity,
  identityOf,
  ownersOf,
  type Party,
  type RuledMessage,
  type RuleSet,
  recipientDomains,
  withAliases,
} from '../../mail/transport-rules/evaluation.ts';
import { ruleLimits } from '../../mail/transport-rules/limits.ts';
import { dueRules, type OnwardStep } from '../../mail/transport-rules/onward-rules.ts';
import { outcomeOf, type RuleOutcome } from '../../mail/transport-rules/outcome.ts';
import { matchBothSteps } from '../../mail/transport-rules/receivers-step.ts';
import { transportRules } from '../../mail/transport-rules/rule.ts';
import type { MailPolicy } from '../policy/mail-policy.ts';
import { GroupCache } from './group-cache.ts';

export interface MatcherOptions {
  readonly directory: Pick<RecipientDirectory, 'guidFor' | 'identify' | 'aliasOwner' | 'namesFor' | 'locateAll'>;
  readonly finders: () => readonly CopyFinder[];
  readonly customers?: (() => Customers) | undefined;
  readonly clock: Clock;
}

/** `name`: the address in RCPT. `passedBy`: as in OutgoingRecipient, for one that was added later. */
export type NamedRecipient = RecipientMailbox & { readonly name?: string; readonly passedBy?: string | undefined };

export interface Arrival {
  readonly delivery: Delivery;
  readonly parsed: MessageStructure;
  readonly login: string | undefined;
  readonly recipients: readonly NamedRecipient[];
  readonly policy: MailPolicy;
}

export interface RuledRecipient extends RuleOutcome {
  readonly recipient: NamedRecipient;
  /** All addresses in the envelope that led to it. */
  readonly names: readonly string[];
}

type DistinctRecipient = Pick<RuledRecipient, 'recipient' | 'names'> & Pick<Party, 'domains' | 'left'>;

export class RuleMatcher {
  readonly #options: MatcherOptions;
  readonly #groups: GroupCache;
  readonly #yieldTurn = (): Promise<void> => sleep(this.#options.clock, 0);
  readonly #isSameCustomer: RuledMessage['isSameCustomer'] = (one, other) =>
    !areSeparated(this.#options.customers?.() ?? {}, one, other);

  constructor(options: MatcherOptions) {
    this.#options = options;
    this.#groups = new GroupCache(options.finders, options.clock);
  }

  /**
   * Empty if no rule applies to any recipient. Undefined if the result depends on a group that cannot be read. Throws
   * the Problems of `Pieces`.
   */
  async match(arrival: Arrival): Promise<readonly RuledRecipient[] | undefined> {
    const { delivery, parsed } = arrival;
    const { domains, distinct, sets, trace } = this.#concerned(arrival);
    if (sets.length === 0) return [];
    const [envelope, authors, aliasesOf, named] = await Promise.all([
      this.#withDirectoryOwners([delivery.sender, arrival.login ?? '']),
      this.#withDirectoryOwners(authorsIn(parsed)),
      this.#aliasesIn(sets),
      this.#withDirectoryOwners([...(trace?.names.values() ?? [])]),
    ]);
    const owners = new Map(named.map(({ address, guid }) => [address, guid]));
    const recipients = await mapInTurns(distinct, ruleLimits.testsPerTurn, this.#yieldTurn, (each) => ({
      ...each,
      identities: withAliases(
        this.#identitiesOf(each, trace, authors).map((one) => ({ ...one, guid: one.guid ?? owners.get(one.address) })),
        aliasesOf,
      ),
    }));
    const message: RuledMessage = {
      bytes: delivery.bytes,
      sizeBytes: sizeOf(delivery),
      root: parsed.root,
      embedded: sets.some((each) => each.testsAttachments)
        ? await embeddedFilesIn(delivery.remote ?? piecesOf(delivery.bytes), parsed.root, this.#yieldTurn)
        : undefined,
      sender: { domains, identities: withAliases([...envelope, ...authors], aliasesOf) },
      recipients,
      isMember: await this.#groups.membership(sets.flatMap(({ groups }) => groups)),
      isSameCustomer: this.#isSameCustomer,
    };
    const matched = await runInTurns(matchBothSteps(sets, message), this.#yieldTurn);
    if (matched === undefined || matched.every(({ length }) => length === 0)) return matched && [];
    return await mapInTurns(recipients, ruleLimits.testsPerTurn, this.#yieldTurn, (each, index) => {
      const rules = matched[index] ?? [];
      const due = trace === undefined ? rules : dueRules(rules, this.#stepTo(each, trace));
      return { recipient: each.recipient, names: each.names, ...outcomeOf(due, each, message) };
    });
  }

  /** Which members and targets the store must hand back for another check. */
  checksFor(arrival: Arrival): OnwardChecks | undefined {
    const { policy } = arrival;
    const wanted = policy.has(transportRules) ? this.#concerned(arrival).sets.map(({ checks }) => checks) : [];
    if (wanted.includes('all')) return 'all';
    const hasDomainParts = policy.hasForDomains(transportRules) || policy.hasForDomains(senderListsPart);
    return hasDomainParts || wanted.includes('domains') ? 'domains' : undefined;
  }

  /** `trace` is set for recipients that were added later. A customer's rules do not judge its own copies. */
  #concerned(arrival: Arrival) {
    const passedBy = arrival.recipients[0]?.passedBy;
    const trace = passedBy === undefined ? undefined : decodeTrace(arrival.delivery.trace);
    const isReply = trace !== undefined && originOf(trace) === 'ourselves';
    const domains = isReply ? [domainOf(this.#writerOf(arrival.parsed, passedBy))] : this.#provenDomains(arrival);
    const distinct = this.#distinct(arrival.recipients, domains);
    const copiedBy = trace?.copy?.domain;
    const sets = ownersOf({ domains }, distinct)
      .filter((owner) => owner === undefined || copiedBy === undefined || !this.#isSameCustomer(owner, copiedBy))
      .flatMap((owner) => arrival.policy.compiled(transportRules, compileRules, owner) ?? []);
    return { domains, distinct, sets, trace };
  }

  /**
   * The mailbox that has written a reply or a notification. A report counts as mail of the mailbox that passes it on.
   */
  #writerOf(parsed: MessageStructure, passedBy = ''): string {
    const [author = passedBy] = parsed.root.subtype === 'report' ? [] : authorsIn(parsed);
    return this.#isSameMailbox(author, passedBy) ? passedBy : author;
  }

  #isSameMailbox(one: string, other: string): boolean {
    const { directory } = this.#options;
    return (directory.guidFor(one) ?? one) === (directory.guidFor(other) ?? other);
  }

  /** Within a customer, a member also counts as its group, so that an exception for the group covers it. */
  #identitiesOf(
    { recipient, names, domains: [domain] }: DistinctRecipient,
    trace: DeliveryTrace | undefined,
    authors: readonly Identity[],
  ) {
    const address = addressIn(recipient.address);
    const own = identityOf(address, guidIn(recipient.address) ?? this.#options.directory.guidFor(address));
    const [passer] = this.#identities([recipient.passedBy ?? '']);
    // The recipient of a reply or a notification is not a member or target of the mailbox that has written it. If
    // the trace has `checks`, the rules have seen the message before: it has come back, and its author passes it on.
    const isOwnMail =
      trace !== undefined &&
      trace.checks === undefined &&
      originOf(trace) === 'ourselves' &&
      authors.some((author) => (author.guid ?? author.address) === (passer?.guid ?? passer?.address));
    const passers = [isOwnMail ? undefined : recipient.passedBy, trace?.names.get(address)].flatMap((each) =>
      each !== undefined && domain !== undefined && this.#isSameCustomer(domain, each) ? each : [],
    );
    return [own, ...this.#identities([...names, ...passers].filter((name) => name !== address))];
  }

  #stepTo({ recipient: { passedBy = '' }, domains: [domain] }: DistinctRecipient, trace: DeliveryTrace): OnwardStep {
    return {
      acted: trace.acted ?? [],
      copiedBy: trace.copy?.domain,
      entered: domain === undefined || this.#isSameCustomer(domain, passedBy) ? undefined : domain,
      staysSigned: domain === undefined && hasOutsideAuthor(trace),
      isSameCustomer: this.#isSameCustomer,
    };
  }

  /** Anybody can claim a sender address, so it counts only after a login or from a trusted device. */
  #provenDomains({ login, delivery: { sender, trace } }: Arrival): readonly string[] {
    const isDevice = trace.includes('neighbour') && decodeTrace(trace).origin === 'neighbour';
    if (login === undefined && !isDevice) return [];
    return [login ?? '', sender].filter((address) => this.#isOurs(address)).map(domainOf);
  }

  /** Once a message has entered another customer, the rules of its sender's domains no longer concern it. */
  #distinct(all: readonly NamedRecipient[], senderDomains: readonly string[]): readonly DistinctRecipient[] {
    return [...Map.groupBy(all, ({ address }) => address)].map(([reference, same]) => {
      const [address, recipient] = [addressIn(reference), same[0] as NamedRecipient];
      const names = same.map(({ name = address }) => name);
      const isOurs = !recipient.isOutgoing || this.#isOurs(address);
      const domains = isOurs ? recipientDomains(address, names, this.#isSameCustomer) : [];
      if (recipient.passedBy === undefined) return { recipient, names, domains };
      const passer = domainOf(recipient.passedBy);
      const left = [...senderDomains.filter((each) => this.#isSameCustomer(each, passer)), passer];
      return { recipient, names, domains, left };
    });
  }

  #identities(addresses: readonly string[]) {
    const distinct = [...new Set(addresses)].filter((address) => address.includes('@'));
    return distinct.map((address) => identityOf(address, this.#options.directory.guidFor(address)));
  }

  /** A sender, or the envelope name that has led to a recipient, may be an alias in the user directory. */
  #withDirectoryOwners(addresses: readonly string[]) {
    return Promise.all(
      this.#identities(addresses).map(async (each) => ({
        ...each,
        guid: each.guid ?? (await this.#options.directory.identify(each.address)),
      })),
    );
  }

  /** A rule names an alias of the user directory by its address if the mailbox was not known when it was saved. */
  async #aliasesIn(sets: readonly RuleSet[]): Promise<(guid: string) => readonly string[] | undefined> {
    const local = sets.flatMap(({ addresses }) =>
      [...addresses.values()].filter(([first = '']) => this.#isOurs(first)).flat(),
    );
    const owners = await Promise.all(local.map((address) => this.#options.directory.aliasOwner(address)));
    const byOwner = Map.groupBy(local, (_, index) => owners[index]);
    return (guid) => byOwner.get(guid);
  }

  #isOurs(address: string): boolean {
    return this.#options.directory.namesFor(address).length > 0;
  }
}
