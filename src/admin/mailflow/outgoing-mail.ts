/** Lists and changes the queued mail for other domains, by requests to the active copies. */

import { Problem } from '../../base/problem.ts';
import type { Method, ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { outgoingMethods } from '../../copy-api/mailflow/outgoing-methods.ts';
import { type HoldReason, senderMethods } from '../../copy-api/mailflow/sender-methods.ts';
import type { Identified } from '../../mail/transit/recipient-reference.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { askEach, listEach } from '../each-storage-group.ts';
import { isoTime, quoted, type StorageGroup, storageGroupsOf } from '../objects.ts';
import { changeOrganisation } from '../organisation.ts';
import { printSize } from '../parameters/quantities.ts';

type Queue = ResponseOf<typeof outgoingMethods.queues>[number];
type Message = ResponseOf<typeof outgoingMethods.messages>[number];

function asking<Q, A>(context: AdminContext, method: Method<Q, A>, request: NoInfer<Q>) {
  return ({ name: storageGroup }: StorageGroup): Promise<A> => context.askActiveCopy(storageGroup, method, request);
}

/** The number of queued messages for other domains. A message to two domains counts twice. Problem('NotActive') */
export async function waitingIn(context: AdminContext, storageGroup: string): Promise<number> {
  const queues = await context.askActiveCopy(storageGroup, outgoingMethods.queues, undefined);
  return queues.reduce((sum, { messages }) => sum + messages, 0);
}

/** One queue for each domain, combined over all storage groups. */
export async function listQueues(context: AdminContext): Promise<readonly Queue[]> {
  const groups = storageGroupsOf(await context.register());
  const all = await listEach(context, groups, asking(context, outgoingMethods.queues, undefined));
  return [...Map.groupBy(all, ({ domain }) => domain)]
    .map(([domain, parts]) => {
      const times = parts.flatMap(({ nextAttemptMs }) => nextAttemptMs ?? []);
      return {
        domain,
        messages: parts.reduce((sum, { messages }) => sum + messages, 0),
        isHeld: parts.some(({ isHeld }) => isHeld),
        nextAttemptMs: times.length === 0 ? null : Math.min(...times),
        lastReply: parts.find(({ lastReply }) => lastReply !== '')?.lastReply ?? '',
      };
    })
    .sort((left, right) => (left.domain < right.domain ? -1 : 1));
}

export interface MessageSelection {
  readonly domain: string | null;
  readonly messageId: string | null;
  readonly from?: string;
}

interface GivenSelection {
  readonly Identity?: string | undefined;
  readonly Sender?: string | undefined;
}

/** Problem('ParameterInvalid') */
export function selectionOf(verb: string, { Identity: messageId, Sender: from }: GivenSelection): MessageSelection {
  if ((messageId ?? from) === undefined)
    throw new Problem('ParameterInvalid', `Cannot ${verb} messages: none is selected. Give -Identity or -Sender.`);
  return { domain: null, messageId: messageId ?? null, ...(from !== undefined && { from }) };
}

export function describeSelection(verb: string, given: GivenSelection): string {
  const { messageId, from } = selectionOf(verb, given);
  return messageId === null ? `all queued messages from ${from}` : `message ${messageId}`;
}

/** Sorted oldest first. */
export async function listMessages(
  context: AdminContext,
  selection: MessageSelection,
  limit: number,
): Promise<readonly Message[]> {
  const groups = storageGroupsOf(await context.register());
  const ask = asking(context, outgoingMethods.messages, { ...selection, limit });
  const all = await listEach(context, groups, ask);
  return await withHolds(context, all.toSorted((left, right) => left.acceptedMs - right.acceptedMs).slice(0, limit));
}

/** The storage group whose outbox has the message. Problem('MessageNotFound') */
export async function placeOfMessage(context: AdminContext, messageId: string): Promise<StorageGroup> {
  const request = { domain: null, messageId, limit: 1 };
  const ask = asking(context, outgoingMethods.messages, request);
  const { answers, silent } = await askEach(storageGroupsOf(await context.register()), async (group) => {
    return { group, messages: await ask(group) };
  });
  const place = answers.find(({ messages }) => messages.length > 0);
  if (place !== undefined) return place.group;
  throw silent[0]?.problem ?? messageNotFound(messageId);
}

/** Returns the number of messages changed. Problem('QueueNotFound' | 'MessageNotFound') if none matches. */
export async function changeMessages(
  context: AdminContext,
  selection: MessageSelection,
  action: 'retry' | 'remove' | 'return' | 'resume',
): Promise<number> {
  const method = selection.from === undefined ? outgoingMethods.change : outgoingMethods.changeBySender;
  const ask = asking(context, method, { ...selection, action });
  const { answers, silent } = await askEach(storageGroupsOf(await context.register()), ask);
  if (silent[0] !== undefined && (selection.messageId === null || answers.every(({ changed }) => changed === 0)))
    throw silent[0].problem;
  const total = answers.reduce((sum, { changed }) => sum + changed, 0);
  if (total > 0) return total;
  const { domain, messageId } = selection;
  if (messageId !== null) throw messageNotFound(messageId);
  if (domain !== null)
    throw new Problem('QueueNotFound', `Cannot find queue ${quoted(domain)}: no mail is queued for it. See Get-Queue.`);
  return 0;
}

/** Holds the queued mail of an account in every storage group, and warns of it. */
export async function holdRevokedMail(context: AdminContext, { guid, address }: Identified): Promise<void> {
  const ask = asking(context, outgoingMethods.holdRevoked, { guid });
  const { answers, silent } = await askEach(storageGroupsOf(await context.register()), ask);
  const count = answers.reduce((sum, each) => sum + each, 0);
  if (count > 0)
    context.reportProgress(
      `Warning: the queued messages of ${address} (${count}) stay held, also after an unlock. Get-Message lists them. Delete them with Remove-Message, or release them with Resume-Message`,
    );
  for (const { group, problem } of silent)
    context.reportProgress(
      `Warning: mail that ${address} has queued in ${group.identity} is held only by a lock. Run this command again before you unlock the account. ${problem.message}`,
    );
}

export async function holdQueue(context: AdminContext, domain: string, isHeld: boolean): Promise<void> {
  await changeOrganisation(context, outgoingMethods.holdQueue, { domain, isHeld });
}

export function messageNotFound(identity: string): Problem {
  return new Problem(
    'MessageNotFound',
    `Cannot find message ${quoted(identity)}: it is not queued here. Get-Message lists the queue.`,
  );
}

/** Why a message is held (mailbox/outbox/held-mail.ts). */
export const holdTexts: Readonly<Record<HoldReason, string>> = {
  locked: 'The account that sent it is locked.',
  removed: 'The account that sent it was locked and then removed.',
  purged: 'The account that sent it was deleted permanently.',
  unavailable: 'The storage group of the account that sent it does not respond.',
};

const REVOKED = 'It was queued when the access to its account was revoked. Resume-Message releases it.';

/** Adds the holds that the storage group with the message cannot know, because the account is in another one. */
async function withHolds(context: AdminContext, messages: readonly Message[]): Promise<readonly Message[]> {
  const all = [...new Set(messages.flatMap(({ accountsElsewhere = [] }) => accountsElsewhere))];
  const holds = new Map<string, HoldReason>();
  for (let from = 0; from < all.length; from += directoryLimits.maxAccountsAtOnce) {
    const guids = all.slice(from, from + directoryLimits.maxAccountsAtOnce);
    const { answers, silent } = await askEach(storageGroupsOf(await context.register()), ({ name }) =>
      context.askActiveCopy(name, senderMethods.states, { guids }),
    );
    for (const [index, guid] of guids.entries()) {
      const [state = silent.length > 0 ? 'unavailable' : 'purged'] = answers.flatMap((states) => states[index] ?? []);
      if (state !== 'open') holds.set(guid, state);
    }
  }
  return messages.map((message) => {
    const [hold = message.hold] = (message.accountsElsewhere ?? []).flatMap((guid) => holds.get(guid) ?? []);
    return { ...message, hold };
  });
}

export const queueColumns: readonly Column[] = [
  {
    name: 'Identity',
    type: 'text',
    description: 'The destination domain, or the hub and the storage group.',
  },
  { name: 'Status', type: 'text', description: 'Ready: being sent. Retry: deferred until later. Suspended.' },
  { name: 'MessageCount', type: 'number', description: 'Messages queued for recipients there.' },
  { name: 'NextRetryTime', type: 'time', description: 'The time of the next retry.' },
  { name: 'LastError', type: 'text', description: 'The last reply of the remote server, or why it was unreachable.' },
];

export function queueRow({ domain, messages, isHeld, nextAttemptMs, lastReply }: Queue): Row {
  const status = lastReply === '' ? 'Ready' : 'Retry';
  return {
    Identity: domain,
    Status: isHeld ? 'Suspended' : status,
    MessageCount: messages,
    NextRetryTime: isoTime(nextAttemptMs),
    LastError: lastReply === '' ? null : lastReply,
  };
}

export const messageColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'Its id, as in the logs.' },
  { name: 'FromAddress', type: 'text', description: 'The sender.' },
  { name: 'Recipients', type: 'list', description: 'Each recipient and its status.' },
  { name: 'Size', type: 'text', description: 'The size of the message.' },
  { name: 'DateReceived', type: 'time', description: 'When it was accepted.' },
  { name: 'NextRetryTime', type: 'time', description: 'The time of its next retry.' },
  { name: 'LastError', type: 'text', description: 'The last reply for a pending recipient.' },
  { name: 'HoldReason', type: 'text', description: 'Why it is held for some or all recipients; null if it is not.' },
];

export function messageRow({ id, sender, recipients, sizeBytes, acceptedMs, hold }: Message): Row {
  const waiting = recipients.filter(({ state }) => state === 'waiting');
  const tried = waiting.filter(({ attempts }) => attempts > 0);
  const nextMs = tried.length === 0 ? null : Math.min(...tried.map(({ nextAttemptMs }) => nextAttemptMs));
  const lastReply = waiting.find((recipient) => recipient.lastReply !== '')?.lastReply;
  const holds = [hold && holdTexts[hold], waiting.some(({ isRevoked }) => isRevoked) && REVOKED].filter(Boolean);
  return {
    Identity: id,
    FromAddress: sender,
    Recipients: recipients.map(({ address, state }) => `${address} (${state})`),
    Size: printSize(sizeBytes),
    DateReceived: isoTime(acceptedMs),
    NextRetryTime: isoTime(nextMs),
    LastError: lastReply ?? null,
    HoldReason: holds.join(' ') || null,
  };
}
