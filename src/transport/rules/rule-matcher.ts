/** Describes a message's sender and recipients to the transport rules, and returns each recipient's outcome. */
import { runInTurns } from '../../base/async/turns.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import type { RecipientDirectory, RecipientMailbox } from '../../directory/recipients.ts';
import { areSeparated, type Customers } from '../../mail/customers.ts';
import type { MessageStructure } from '../../mail/message/mime.ts';
import { type Delivery, sizeOf } from '../../mail/transit/delivery.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import {
  authorsIn,
  compileRules,
  identityOf,
  matchRules,
  ownersOf,
  type RuledMessage,
  recipientDomains,
} from '../../mail/transport-rules/evaluation.ts';
import { outcomeOf, type RuleOutcome } from '../../mail/transport-rules/outcome.ts';
import { transportRules } from '../../mail/transport-rules/rule.ts';
import type { MailPolicy } from '../policy/mail-policy.ts';
import { GroupCache } from './group-cache.ts';

export interface MatcherOptions {
  readonly directory: Pick<RecipientDirectory, 'guidFor' | 'namesFor' | 'locateAll'>;
  readonly finders: () => readonly CopyFinder[];
  readonly customers?: (() => Customers) | undefined;
  readonly clock: Clock;
}

/** `name`: the address in RCPT. */
export type NamedRecipient = RecipientMailbox & { readonly name?: string };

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

export class RuleMatcher {
  readonly #options: MatcherOptions;
  readonly #groups: GroupCache;
  readonly #isSameCustomer: RuledMessage['isSameCustomer'] = (one, other) =>
    !areSeparated(this.#options.customers?.() ?? {}, one, other);

  constructor(options: MatcherOptions) {
    this.#options = options;
    this.#groups = new GroupCache(options.finders, options.clock);
  }

  /** Empty if no rule applies to any recipient. Undefined if the result depends on a group that cannot be read. */
  async match(arrival: Arrival): Promise<readonly RuledRecipient[] | undefined> {
    const { delivery, parsed, policy } = arrival;
    const { clock, directory } = this.#options;
    const domains = this.#provenDomains(arrival);
    const distinct = this.#distinct(arrival.recipients);
    const sets = ownersOf({ domains }, distinct).flatMap(
      (owner) => policy.compiled(transportRules, compileRules, owner) ?? [],
    );
    if (sets.length === 0) return [];
    const recipients = distinct.map(({ recipient, names, domains }) => {
      const address = addressIn(recipient.address);
      const own = identityOf(address, guidIn(recipient.address) ?? directory.guidFor(address));
      const aliases = this.#identities(names.filter((name) => name !== address));
      return { recipient, names, domains, identities: [own, ...aliases] };
    });
    const message: RuledMessage = {
      bytes: delivery.bytes,
      sizeBytes: sizeOf(delivery),
      root: parsed.root,
      sender: { domains, identities: this.#identities([delivery.sender, arrival.login ?? '', ...authorsIn(parsed)]) },
      recipients,
      isMember: await this.#groups.membership(sets.flatMap(({ groups }) => groups)),
      isSameCustomer: this.#isSameCustomer,
    };
    const matched = await runInTurns(matchRules(sets, message), () => sleep(clock, 0));
    if (matched === undefined || matched.every(({ length }) => length === 0)) return matched && [];
    return recipients.map((each, index) => ({
      recipient: each.recipient,
      names: each.names,
      ...outcomeOf(matched[index] ?? [], each, message),
    }));
  }

  /** Anybody can claim a sender address, so it counts only after a login or from a trusted device. */
  #provenDomains({ login, delivery: { sender, trace } }: Arrival): readonly string[] {
    const isDevice = trace.includes('neighbour') && decodeTrace(trace).origin === 'neighbour';
    if (login === undefined && !isDevice) return [];
    return [login ?? '', sender].filter((address) => this.#isOurs(address)).map(domainOf);
  }

  #distinct(all: readonly NamedRecipient[]) {
    return [...Map.groupBy(all, ({ address }) => address)].map(([reference, same]) => {
      const [address, recipient] = [addressIn(reference), same[0] as NamedRecipient];
      const names = same.map(({ name = address }) => name);
      const isOurs = !recipient.isOutgoing || this.#isOurs(address);
      return { recipient, names, domains: isOurs ? recipientDomains(address, names, this.#isSameCustomer) : [] };
    });
  }

  #identities(addresses: readonly string[]) {
    const distinct = [...new Set(addresses)].filter((address) => address.includes('@'));
    return distinct.map((address) => identityOf(address, this.#options.directory.guidFor(address)));
  }

  #isOurs(address: string): boolean {
    return this.#options.directory.namesFor(address).length > 0;
  }
}
