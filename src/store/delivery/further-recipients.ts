/** Expands groups and forwardings, in a step for each recipient. The state may change between two steps. */
import { runToEnd, type Steps } from '../../base/async/turns.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { MAX_FALLBACK_RECIPIENTS } from '../../mail/transit/outgoing/fallbacks.ts';
import type { Fallback } from '../../mail/transit/outgoing/outgoing-message.ts';
import {
  addressIn,
  guidIn,
  keeperReference,
  referenceOrAddress,
  referenceTo,
  UNRESOLVED_GUID,
} from '../../mail/transit/recipient-reference.ts';
import { MAX_DELIVERY_INBOXES } from '../limits.ts';
import type { FurtherRecipients, Mailbox } from '../mail-types.ts';
import type { Queries } from '../queries.ts';

export const NO_RECIPIENTS: FurtherRecipients = { keepsCopy: true, recipientIds: [], elsewhere: [] };

export interface FoundRecipients {
  /** The mailboxes whose inboxes get the mail. */
  readonly mailboxes: readonly Mailbox[];
  /** References to recipients in other storage groups or domains: the mail goes there by way of the outbox. */
  readonly elsewhere: readonly string[];
  /** For each reference in `elsewhere`, the address of the group or forwarding mailbox that names it. */
  readonly passers: ReadonlyMap<string, string>;
  /** One for each mailbox that keeps no copy and forwards only to recipients elsewhere. */
  readonly fallbacks: readonly Fallback<string>[];
}

export interface Gates {
  /** Asked once for each mailbox with a forwarding. If false, it gets the mail. `isKept`: it keeps a copy anyway. */
  readonly mayForward?: (mailbox: Mailbox, isKept: boolean) => boolean;
  /** A group for which this is false counts as empty. */
  readonly accepts?: (group: Mailbox) => boolean;
  /** A member or target for which this is true counts as one in another storage group. */
  readonly needsHub?: ((target: Mailbox) => boolean) | undefined;
}

/** The live mailbox or group of this storage group that a reference means. */
export function mailboxFor(queries: Queries, reference: string): Mailbox | undefined {
  const guid = guidIn(reference);
  if (guid === undefined) return queries.mailboxByAddress(addressIn(reference));
  const found = queries.mailboxByGuid(guid);
  return found?.isRemoved === false ? found.mailbox : undefined;
}

/**
 * The mailboxes whose inbox gets what is sent to these mailboxes and groups, each once, however groups and forwardings
 * are nested. A mailbox whose forwarding reaches nobody keeps the mail. Undefined: they are too many for one message.
 * `isSpam`: no mailbox forwards it.
 */
export function* recipientsOf(
  queries: Queries,
  ids: readonly number[],
  isSpam = false,
  gates: Gates = {},
): Steps<FoundRecipients | undefined> {
  const { mayForward, accepts, needsHub } = gates;
  const mailboxes: Mailbox[] = [];
  const elsewhere = new Set<string>();
  const passers = new Map<string, string>();
  const fallbacks: Fallback<string>[] = [];
  const seen = new Set(ids);
  // The set grows during the iteration.
  for (const id of seen) {
    yield;
    const mailbox = queries.mailboxById(id);
    if (mailbox === undefined) {
      for (const reference of departed(queries, id)) elsewhere.add(reference);
      continue;
    }
    const isGroup = queries.recipients.isGroup(id);
    if (isGroup && accepts?.(mailbox) === false) continue;
    const recipients = (isSpam && !isGroup ? undefined : queries.recipients.recipientsOf(id)) ?? NO_RECIPIENTS;
    const targets = yield* targetsOf(queries, recipients, needsHub);
    const relied = isGroup ? undefined : recipients.keepsCopy ? [] : yield* onlyElsewhere(queries, targets, gates);
    const isKept = relied?.length === 0;
    if (!isGroup && recipients !== NO_RECIPIENTS && mayForward?.(mailbox, isKept) === false) {
      mailboxes.push(mailbox);
      continue;
    }
    if (isKept) mailboxes.push(mailbox);
    else if (relied !== undefined) fallbacks.push({ recipients: relied, keeper: keeperReference(mailbox) });
    for (const reference of targets.away) {
      elsewhere.add(reference);
      passers.getOrInsert(reference, mailbox.address);
    }
    if (mailboxes.length > MAX_DELIVERY_INBOXES || elsewhere.size > deliveryLimits.maxRecipients) return undefined;
    for (const target of targets.ids) seen.add(target);
  }
  return { mailboxes, elsewhere: [...elsewhere], passers, fallbacks };
}

/** The reference to a recipient that has moved to another storage group since its group was read. */
function departed(queries: Queries, id: number): readonly string[] {
  const mailbox = queries.mailboxEvenIfRemoved(id);
  return mailbox && queries.recipients.moveOf(id).storageGroup !== undefined ? [referenceTo(mailbox)] : [];
}

interface Targets {
  /** Includes the recipients that have moved here since they were named, and removed ones. */
  readonly ids: readonly number[];
  readonly away: readonly string[];
}

function* targetsOf(
  queries: Queries,
  { recipientIds, elsewhere }: FurtherRecipients,
  needsHub?: Gates['needsHub'],
): Steps<Targets> {
  const [ids, away] = [[...recipientIds], [] as string[]];
  for (const reference of elsewhere) {
    yield;
    const [id, guid] = [idFor(queries, reference), guidIn(reference)];
    if (id !== undefined) ids.push(id);
    else if (guid !== UNRESOLVED_GUID) away.push(referenceOrAddress(addressIn(reference), guid));
  }
  if (needsHub === undefined) return { ids, away };
  const local: number[] = [];
  for (const id of ids) {
    yield;
    const target = queries.mailboxById(id);
    if (target !== undefined && needsHub(target)) away.push(referenceTo(target));
    else local.push(id);
  }
  return { ids: local, away };
}

/**
 * The local id that a reference means. It finds a mailbox that was removed here, but none that has left or is arriving.
 */
export function idFor(queries: Queries, reference: string): number | undefined {
  const guid = guidIn(reference);
  if (guid === undefined) return mailboxFor(queries, reference)?.id;
  const found = queries.mailboxByGuid(guid);
  const isMoving = found?.isRemoved === true && queries.recipients.moveOf(found.mailbox.id).storageGroup !== undefined;
  return isMoving ? undefined : found?.mailbox.id;
}

/** The first recipients elsewhere that the targets lead to. Undefined if they lead to a mailbox here. */
function* onlyElsewhere(
  queries: Queries,
  targets: Targets,
  { accepts, needsHub }: Gates,
): Steps<readonly string[] | undefined> {
  const away = new Set(targets.away);
  const seen = new Set(targets.ids);
  for (const id of seen) {
    const target = queries.mailboxById(id);
    if (target === undefined) continue;
    if (!queries.recipients.isGroup(id)) return undefined;
    if (accepts?.(target) === false) continue;
    const members = yield* targetsOf(queries, queries.recipients.recipientsOf(id) ?? NO_RECIPIENTS, needsHub);
    for (const member of members.ids) seen.add(member);
    for (const reference of members.away) away.add(reference);
  }
  return away.values().take(MAX_FALLBACK_RECIPIENTS).toArray();
}

/** Whether mail to `from` can reach `to`, also through removed mailboxes, which may be restored. */
export function leadsTo(queries: Queries, from: readonly number[], to: number): boolean {
  const [seen, senders] = [new Set(from), queries.recipients.whoSendOn()];
  for (const each of seen) {
    if (each === to) return true;
    const recipients = senders.has(each) ? queries.recipients.recipientsOf(each) : undefined;
    if (recipients !== undefined) for (const id of runToEnd(targetsOf(queries, recipients)).ids) seen.add(id);
  }
  return false;
}
