/** What the active copy answers about mail that leaves: to hubs, which send it, and to administrators. */
import { Problem } from '../base/problem.ts';
import { OUTGOING_LEASE_MS, outgoingMethods } from '../copy-api/outgoing-methods.ts';
import { domainOf } from '../mail/transit/outgoing.ts';
import { connectorFor } from '../mail/transit/send-connector.ts';
import { type CopyAnswer, committed } from './committed.ts';
import { holdQueue } from './outgoing-queues.ts';
import { sendConnectors, signingKeys } from './sending-settings.ts';

export const outgoingAnswers: readonly CopyAnswer[] = [
  committed(outgoingMethods.wayOut, (store, { address }) => ({
    isOpen: store.outbox.isOpen && connectorFor(sendConnectors(store), domainOf(address)) !== undefined,
  })),
  committed(outgoingMethods.take, async (store, question, { outgoing, caller }) => {
    const work = outgoing();
    const taken = await work.take(caller, question);
    const isIdle = taken.work.length === 0;
    const settings = isIdle
      ? { connectors: [] }
      : { connectors: sendConnectors(store), signingKeys: signingKeys(store) };
    const { retries } = work.queues;
    return { ...taken, leaseMs: OUTGOING_LEASE_MS, ...settings, ...(retries > 0 && { retries }) };
  }),
  committed(outgoingMethods.contents, (_, { id, from, asItCame }, { outgoing }) => {
    const piece = asItCame === true ? outgoing().pieceAsItCame(id, from) : outgoing().piece(id, from);
    if (piece !== undefined) return piece;
    throw new Problem('MessageNotFound', `Cannot send message ${id}: it is not in the outbox any more.`);
  }),
  committed(outgoingMethods.results, (_, { id, results }, { outgoing }) => outgoing().results(id, results)),
  committed(outgoingMethods.queues, (_, __, { outgoing }) => outgoing().queues.queues()),
  committed(outgoingMethods.queuesOfSenders, (_, own, { outgoing }) =>
    outgoing().queues.queues('senders' in own ? own : { senders: own }),
  ),
  committed(outgoingMethods.messages, async (_, { limit, ...selection }, { outgoing }) => {
    const { queues, held } = outgoing();
    return await queues.messages(selection, limit, (id, message) => held.describe(id, message));
  }),
  committed(outgoingMethods.export, async (_, { messageId, from }, { outgoing }) => {
    const work = outgoing();
    const id = await work.queues.idOf(messageId);
    const piece = id === undefined ? undefined : work.piece(id, from);
    if (piece !== undefined) return piece;
    throw new Problem('MessageNotFound', `Cannot read message ${messageId}: it does not wait any more.`);
  }),
  committed(outgoingMethods.change, async (_, { action, ...selection }, { outgoing }) => {
    const { queues, held } = outgoing();
    if (action === 'retry') held.forgetReports();
    const changed = action === 'retry' ? queues.retry(selection) : queues.remove(selection, action === 'return');
    return { changed: await changed };
  }),
  committed(outgoingMethods.holdQueue, (store, { domain, isHeld }) => holdQueue(store.outbox, domain, isHeld)),
];
