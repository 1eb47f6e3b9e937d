/**
 * Delivers alerts into the cluster's own mailboxes, straight to the active copy. So they need no hub and no DNS, and no
 * filter takes them for forged mail. They have the null sender, and thus cause no bounce and no automatic reply.
 */
import { domainToASCII } from 'node:url';
import type { RaisedAlert } from '../../admin/monitoring/alerts.ts';
import { sha256 } from '../../base/checksum.ts';
import { call } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import type { PostmasterSetting } from '../../directory/configured-postmaster.ts';
import { isGone, type LocatedGuid, locateGuid } from '../../directory/guid-locator.ts';
import { askForMailbox, listedMailbox } from '../../directory/locator.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { belongsToCustomer, type Customers } from '../../mail/customers.ts';
import { isInDomains } from '../../mail/domains.ts';
import { MAX_POSTMASTER_DOMAINS } from '../../mail/limits.ts';
import { printAlertMessage } from '../../mail/transit/alert-message.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { postmasterOf } from '../../mail/transit/recipient-names.ts';
import { referenceTo } from '../../mail/transit/recipient-reference.ts';

export interface InboxAlertsOptions {
  readonly host: string;
  /** These two change in place. */
  readonly finders: readonly CopyFinder[];
  readonly acceptedDomains: readonly string[];
  readonly postmaster: () => PostmasterSetting | undefined;
  readonly customers: () => Customers;
}

type Target = LocatedGuid & { readonly guid: string };

const UNAVAILABLE = "the mailbox's storage group does not answer";
const NO_POSTMASTER =
  'the operator has no postmaster. Run Set-MailboxServer -Postmaster with a mailbox that belongs to no customer';

/** Its methods reject with the reason. An alert that is sent again to the same mailbox arrives once. */
export class InboxAlerts {
  readonly #options: InboxAlertsOptions;

  constructor(options: InboxAlertsOptions) {
    this.#options = options;
  }

  has(address: string): boolean {
    const { acceptedDomains, finders } = this.#options;
    return isInDomains(acceptedDomains.map(canonicalDomain), address) && listedMailbox(finders, address) !== undefined;
  }

  async sendTo(address: string, alert: RaisedAlert, { isForOperator = false } = {}): Promise<void> {
    const target = await this.#locate({ address });
    if (target === undefined) throw new Error(`${address} has no mailbox`);
    if (isForOperator && belongsToCustomer(this.#options.customers(), target.address))
      throw new Error(`${address} leads to a customer's mailbox`);
    await this.#deliver(target, alert);
  }

  /**
   * In the order in which mailboxes take mail to postmaster (recipient-names.ts), but without those of customers. None
   * is created, because it would take that mail away from a postmaster who is configured later.
   */
  async sendToPostmaster(alert: RaisedAlert): Promise<void> {
    const { acceptedDomains, postmaster, customers } = this.#options;
    const [main, ...others] = acceptedDomains
      .slice(0, MAX_POSTMASTER_DOMAINS)
      .map((domain) => ({ address: postmasterOf(domain) }))
      .map((each) => (belongsToCustomer(customers(), each.address) ? undefined : each));
    for (const wanted of [main, postmaster(), ...others]) {
      const target = wanted && (await this.#locate(wanted));
      // An alias or a renamed mailbox may lead into another domain.
      if (target && !belongsToCustomer(customers(), target.address)) return await this.#deliver(target, alert);
    }
    throw new Error(this.#options.finders.every((finder) => finder.active()) ? NO_POSTMASTER : UNAVAILABLE);
  }

  async #locate({ address, guid: known }: PostmasterSetting): Promise<Target | undefined> {
    const { finders } = this.#options;
    const guid = known ?? (await this.#guidOf(address));
    if (guid === undefined) return undefined;
    const found = await locateGuid(finders, { guid, address });
    if (found === 'undecided') throw new Error(UNAVAILABLE);
    return isGone(found) ? undefined : { ...found, guid };
  }

  /** A storage group that is down and is not known to have the address delays nothing. */
  async #guidOf(address: string): Promise<string | undefined> {
    const { finders } = this.#options;
    const found = listedMailbox(finders, address) ?? (await askForMailbox(finders, [address], 0));
    if (typeof found === 'string') return undefined;
    const guid = found.finder.addresses.guidOf(found.address);
    if (guid === undefined) throw new Error(UNAVAILABLE);
    return guid;
  }

  async #deliver(target: Target, alert: RaisedAlert): Promise<void> {
    const copy = target.finder.active();
    if (copy === undefined) throw new Error(UNAVAILABLE);
    const { host } = this.#options;
    const about = JSON.stringify(alert.key ? [alert.key, target.guid] : [host, target.guid, alert.atMs, alert.subject]);
    const id = sha256(Buffer.from(about)).toString('hex', 0, deliveryLimits.idBytes);
    const domain = domainToASCII(domainOf(target.address));
    const envelope = { from: `postmaster@${domain}`, to: target.address, messageId: `${id}@${host}.${domain}` };
    const message = printAlertMessage({ ...alert, ...envelope }).toString();
    const request = { id, acceptedMs: alert.atMs, recipient: referenceTo(target), message };
    const refusal = await call(copy.rpc, mailMethods.deliverAlert, request);
    if (refusal !== null) throw new Error(refusal);
  }
}
