/**
 * Applies the sender lists of the organisation and of domains, and the sender's DMARC policy, to one transaction. A
 * block always wins. The users' own lists are applied at delivery (store/delivery/listed-senders.ts).
 */
import type { RecipientMailbox } from '../../directory/recipients.ts';
import {
  type CompiledLists,
  compileLists,
  entriesFor,
  type SenderIdentity,
  senderListsPart,
} from '../../mail/policy/sender-lists.ts';
import type { QuarantineCause } from '../../mail/quarantine/envelope.ts';
import type { ListFindings } from '../../mail/transit/delivery-trace.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { asAllowed, saysSpam, withCause } from '../../mail/transit/spam-status.ts';
import { type Reply, replies } from '../replies.ts';
import type { MailPolicy } from './mail-policy.ts';

/** What SPF, DKIM and DMARC say about the From field. */
export interface AuthorCheck {
  /** '' unless From has exactly one domain. */
  readonly domain: string;
  /** SPF or DKIM has passed for a domain that is aligned with it. */
  readonly isVerified: boolean;
  /** What to do with a message that has failed DMARC. */
  readonly dmarcAction?: 'quarantine' | 'reject' | undefined;
}

/** For mail against which its domain's policy asks for an action. `enforce`: that action is taken. */
export type DmarcHandling = 'enforce' | 'junk' | 'ignore';

interface Transaction {
  readonly policy: MailPolicy;
  readonly sender: string;
  readonly client: string;
  readonly login: string | undefined;
}

/** `name`: the address in RCPT. */
type Recipient = RecipientMailbox & { readonly name: string };

interface Scope {
  /** Undefined for the organisation. */
  readonly domain: string | undefined;
  readonly lists: CompiledLists;
}

interface MessageFacts {
  /** The addresses in From. */
  readonly authors: readonly string[];
  readonly check: AuthorCheck | undefined;
  readonly dmarc: DmarcHandling;
  /** The spam filter's verdict. */
  readonly spam: string | undefined;
  readonly quarantine: QuarantineCause | undefined;
}

export interface Filtered {
  readonly recipients: readonly (Recipient & { readonly quarantine?: QuarantineCause })[];
  readonly spam: string | undefined;
  readonly lists?: ListFindings | undefined;
}

export class SenderFilter {
  readonly #transaction: Transaction;
  readonly #recipients: readonly Recipient[];
  /** For each recipient. */
  readonly #scopes: readonly (readonly Scope[])[];

  constructor(transaction: Transaction, recipients: readonly Recipient[]) {
    this.#transaction = transaction;
    this.#recipients = recipients;
    this.#scopes = recipients.map((recipient) => (transaction.policy.isEmpty ? [] : scopesOf(transaction, recipient)));
  }

  get hasLists(): boolean {
    return this.#scopes.some((scopes) => scopes.length > 0);
  }

  /** A reply for each recipient, if all of them block the client, the envelope sender or one of `authors`. */
  refusals(authors: readonly string[] = []): readonly Reply[] | undefined {
    if (!this.hasLists) return undefined;
    const matches = this.#match('blocked', [this.#transaction.sender, ...authors]);
    if (!matches.every((match) => match !== undefined)) return undefined;
    return matches.map(({ entry, domain }) => ({
      ...replies.senderBlocked,
      reason: `${entry} is on the block list of ${domain === undefined ? 'the organisation' : "the recipient's domain"}`,
    }));
  }

  /** For a message without `refusals`. One reply covers all recipients, so those that block it get it as junk. */
  decide(facts: MessageFacts): Filtered | Reply {
    const author = verifiedAuthor(facts);
    const allowed = this.#match('allowed', [author]);
    const byOrganisation = allowed.find((match) => match !== undefined && match.domain === undefined);
    const action = facts.dmarc !== 'ignore' && byOrganisation === undefined ? facts.check?.dmarcAction : undefined;
    const spam = action === undefined ? facts.spam : withCause(facts.spam, 'dmarc=fail');
    if (action !== undefined && facts.dmarc === 'junk') return this.#marked(spam, facts.quarantine);
    if (action === 'reject') return { ...replies.dmarcRejected, reason: dmarcReason(facts) };
    if (facts.quarantine?.type === 'Malware') return this.#marked(spam, facts.quarantine);
    if (action === 'quarantine') return this.#marked(spam, { type: 'Dmarc', reason: dmarcReason(facts) });
    const blocks = this.#match('blocked', [this.#transaction.sender, ...facts.authors]);
    const blocked = blocks.some(Boolean) ? { blocked: domainsOf(blocks) } : undefined;
    if (spam === undefined || !saysSpam(spam)) return { ...this.#marked(spam), lists: blocked };
    if (allowed.every(Boolean)) return { ...this.#marked(asAllowed(spam)), lists: blocked };
    const marked = this.#marked(spam, facts.quarantine, (index) => allowed[index] !== undefined);
    return { ...marked, lists: { ...blocked, allowed: domainsOf(allowed), author } };
  }

  #marked(spam: string | undefined, quarantine?: QuarantineCause, isExempt?: (index: number) => boolean): Filtered {
    if (quarantine === undefined) return { spam, recipients: this.#recipients };
    return {
      spam,
      recipients: this.#recipients.map((each, index) => (isExempt?.(index) ? each : { ...each, quarantine })),
    };
  }

  /** For each recipient. A list is searched once, however many recipients share it. */
  #match(list: keyof CompiledLists, addresses: readonly string[]): readonly (Match | undefined)[] {
    if (!this.hasLists) return this.#scopes.map(() => undefined);
    const { client, login } = this.#transaction;
    const entries = [...new Set(addresses)].flatMap(entriesFor);
    const sender: SenderIdentity = { entries, client: login === undefined ? client : '' };
    const found = new Map<CompiledLists, string | undefined>();
    return this.#scopes.map((scopes) => {
      for (const { domain, lists } of scopes) {
        if (!found.has(lists)) found.set(lists, lists[list](sender));
        const entry = found.get(lists);
        if (entry !== undefined) return { domain, entry };
      }
      return undefined;
    });
  }
}

interface Match {
  readonly domain: string | undefined;
  readonly entry: string;
}

/** A user who has logged in is exempt from the lists of the organisation and of her own domain. */
function scopesOf({ policy, login }: Transaction, { name, address, isOutgoing }: Recipient): readonly Scope[] {
  const domains = [...new Set([domainOf(name), domainOf(isOutgoing ? name : address)])];
  const owners = login === undefined ? [undefined, ...domains] : domains.filter((each) => each !== domainOf(login));
  return owners.flatMap((domain) => {
    const lists = policy.compiled(senderListsPart, compileLists, domain);
    return lists === undefined ? [] : { domain, lists };
  });
}

/** '' if there is none. The domains are compared because the checks read From with another parser. */
function verifiedAuthor({ authors, check }: MessageFacts): string {
  const [author = ''] = authors;
  return check?.isVerified && authors.length === 1 && domainOf(author) === domainOf(check.domain) ? author : '';
}

function dmarcReason({ check }: MessageFacts): string {
  return check?.domain ? `DMARC policy of ${check.domain}` : 'DMARC cannot be checked for this From field';
}

function domainsOf(matches: readonly (Match | undefined)[]): readonly string[] {
  return [...new Set(matches.flatMap((match) => match?.domain ?? []))];
}
