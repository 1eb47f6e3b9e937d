/**
 * Mail that a locked account has submitted, or that its rules have queued, stays in the outbox for an administrator to
 * inspect. The account is identified by its GUID, so only unlocking that account releases the mail.
 *
 * That hold is not stored: it follows from the account's state whenever the message is due. If the account is in
 * another storage group, the hub asks there before it sends (transport/sending/clearance.ts), and reports a hold to
 * this copy. A revocation marks the same mail in every outbox, so that it stays held after the unlock.
 */
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { OutgoingWorkItem } from '../../copy-api/mailflow/outgoing-methods.ts';
import type { HoldReason } from '../../copy-api/mailflow/sender-methods.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { loginIn, originOf } from '../../mail/transit/origin.ts';
import type { OutgoingMessage, OutgoingRecipient } from '../../mail/transit/outgoing/outgoing-message.ts';
import { guidIn } from '../../mail/transit/recipient-reference.ts';
import { trackingIdOf } from '../../mail/transit/tracking.ts';
import type { MailStore } from '../../store/mail-store.ts';

type Store = Pick<MailStore, 'outbox' | 'recipients'>;

export class HeldMail {
  readonly #store: Store;
  readonly #clock: Clock;
  /** What hubs have reported of accounts in other storage groups, by GUID: until when their mail is held. */
  readonly #reported = new Map<string, number>();
  /** The submitters that `storeSubmitters` has yet to store, by outbox id. */
  readonly #unstored = new Map<number, string>();

  constructor(store: Store, clock: Clock) {
    this.#store = store;
    this.#clock = clock;
  }

  report(guid: string): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [each, untilMs] of this.#reported) if (untilMs <= nowMs) this.#reported.delete(each);
    this.#reported.set(guid, nowMs + directoryLimits.reportedHoldMs);
  }

  /** Makes the hubs ask again. */
  forgetReports(): void {
    this.#reported.clear();
  }

  /** Returns the recipients in `wanted` that are not held, and what the hub must check before it sends to them. */
  release(
    id: number,
    message: OutgoingMessage,
    wanted: readonly string[],
  ): Pick<OutgoingWorkItem, 'recipients' | 'checks'> {
    const revoked = new Set(message.recipients.flatMap(({ address, isRevoked }) => (isRevoked ? address : [])));
    const due = wanted.filter((address) => !revoked.has(address));
    if (due.length === 0) return { recipients: [] };
    const { writer, countsFor: submitter } = this.#responsibleFor(id, message);
    // The organisation's redirects leave first and by themselves, so that a user at her limit cannot escape an archive.
    const exempt = new Set(message.recipients.flatMap(({ address, isUncounted }) => (isUncounted ? address : [])));
    const first = submitter === undefined ? [] : due.filter((address) => exempt.has(address));
    const countsFor = first.length > 0 ? undefined : submitter;
    const owners = new Map(message.recipients.map(({ address, ruleOwner }) => [address, ruleOwner]));
    const guids = distinct([writer, ...owners.values()]);
    const held = new Set<string | undefined>(guids.filter((guid) => this.#localHold(guid) || this.#isReported(guid)));
    if (held.has(writer) || (countsFor && this.#isReported(countsFor.guid))) return { recipients: [] };
    const recipients = (first.length > 0 ? first : due).filter((address) => !held.has(owners.get(address)));
    const accounts = this.#elsewhere(distinct([writer, ...recipients.map((address) => owners.get(address))]));
    const hasChecks = accounts.length > 0 || countsFor !== undefined;
    return { recipients, ...(hasChecks && { checks: { accounts, countsFor } }) };
  }

  /** Marks the waiting recipients that a lock of this account would hold. Without any, returns the same message. */
  revoked(id: number, message: OutgoingMessage, guid: string): OutgoingMessage {
    const isWriter = this.#responsibleFor(id, message).writer === guid;
    const isMeant = ({ state, ruleOwner }: OutgoingRecipient) =>
      state === 'waiting' && (isWriter || ruleOwner === guid);
    if (!message.recipients.some(isMeant)) return message;
    return {
      ...message,
      recipients: message.recipients.map((each) => (isMeant(each) ? { ...each, isRevoked: true } : each)),
    };
  }

  /** For Get-Message, which asks the other storage groups about `accountsElsewhere`. */
  describe(id: number, message: OutgoingMessage): { hold?: HoldReason; accountsElsewhere?: readonly string[] } {
    const waiting = message.recipients.filter(({ state }) => state === 'waiting');
    const guids = distinct([this.#responsibleFor(id, message).writer, ...waiting.map(({ ruleOwner }) => ruleOwner)]);
    const [hold] = guids.flatMap((guid) => this.#localHold(guid) ?? []);
    return hold === undefined ? { accountsElsewhere: this.#elsewhere(guids) } : { hold };
  }

  /**
   * Stores the submitters that were found for messages whose trace names none, because the address in a Received
   * field may lead to nobody after a rename or a purge.
   */
  async storeSubmitters(): Promise<void> {
    const found = [...this.#unstored];
    this.#unstored.clear();
    for (const [id, submitter] of found) await this.#store.outbox.change(id, (message) => ({ ...message, submitter }));
  }

  /**
   * A bounce or an automatic reply names the submitter of the message that caused it. Her lock does not hold it, but
   * its redirects count: she controls much of its text.
   */
  #responsibleFor(id: number, message: OutgoingMessage) {
    const text = traceOf(this.#store, id);
    const trace = decodeTrace(text);
    const stored = trace.submitter ?? message.submitter;
    const guid = stored ?? formerOwner(this.#store, text, message);
    if (stored === undefined && guid !== undefined) this.#unstored.set(id, guid);
    const isGenerated = originOf(trace) === 'ourselves';
    const { originalId, acceptedMs } = message;
    // Direct recipients were counted at submission.
    const isCounted = guid !== undefined && originalId !== undefined && (!isGenerated || trace.redirects !== undefined);
    // All replies to one message have the same tracking id.
    const messageKey = isGenerated ? (originalId ?? '') : trackingIdOf({ acceptedMs, trace: text });
    const countsFor = isCounted ? { guid, messageKey } : undefined;
    return { writer: isGenerated ? undefined : guid, countsFor };
  }

  #localHold(guid: string): HoldReason | undefined {
    const account = this.#store.recipients.sending.find(guid);
    // For a moved mailbox, the hub asks its new storage group.
    if (account === undefined || !account.isLocked || account.place === 'moved') return undefined;
    return account.place === 'removed' ? 'removed' : 'locked';
  }

  #isReported(guid: string): boolean {
    return (this.#reported.get(guid) ?? 0) > this.#clock.monotonicMs();
  }

  #elsewhere(guids: readonly string[]): readonly string[] {
    return guids.filter((guid) => (this.#store.recipients.sending.find(guid)?.place ?? 'moved') === 'moved');
  }
}

function distinct(guids: readonly (string | undefined)[]): readonly string[] {
  return [...new Set(guids)].filter((guid) => guid !== undefined);
}

/** The GUID of the mailbox that had the login's address when the message was accepted. */
function formerOwner(store: Store, trace: string, { sender, acceptedMs }: OutgoingMessage): string | undefined {
  const login = loginIn(trace);
  if (login === undefined) return undefined;
  // A trace has '?' for brackets in an address.
  return store.recipients.sending.ownerAt(login.includes('?') ? sender : login, acceptedMs);
}

/**
 * The addresses of the users who chose the recipients of a message in the outbox: by submitting it, or by their rules.
 * Empty if any recipient was chosen in another way.
 */
export function originatorsOf(store: Store, id: number): readonly string[] {
  const message = store.outbox.message(id);
  if (message === undefined) return [];
  // If several mailboxes redirect to one address, only the last is its rule owner.
  const keepers = (message.fallbacks ?? []).map(({ keeper }) => keeper && guidIn(keeper));
  const guids = [...message.recipients.map(({ ruleOwner }) => ruleOwner), ...keepers];
  const addresses =
    message.originalId === undefined
      ? [loginIn(traceOf(store, id))]
      : guids.map((guid) => guid && store.recipients.sending.find(guid)?.address);
  return addresses.includes(undefined) ? [] : distinct(addresses);
}

/** Returns '' for a damaged message. The damage is reported when the message is read for sending. */
function traceOf({ outbox }: Pick<MailStore, 'outbox'>, id: number): string {
  try {
    return outbox.contents(id)?.trace ?? '';
  } catch (error) {
    if (isProblem(error, 'BodyDamaged')) return '';
    throw error;
  }
}
