/**
 * The copy's answers about mail that leaves: to hubs, which send it, and to administrators, who say how. Part of the
 * mail service; no answer before it is committed.
 */
import { Problem } from '../base/problem.ts';
import type { RpcHandler } from '../base/rpc.ts';
import { domainOf } from '../mail/outgoing.ts';
import { connectorFor } from '../mail/send-connector.ts';
import type { MailStore } from '../store/mail-store.ts';
import { copyMethods, decodeBody, encodeBody } from './copy-protocol.ts';
import { OUTGOING_LEASE_MS } from './outgoing-leases.ts';
import {
  changeQuestionSchema,
  contentsOfOutgoingSchema,
  exportQuestionSchema,
  holdQuestionSchema,
  listQuestionSchema,
  resultsQuestionSchema,
  takeQuestionSchema,
  wayOutQuestionSchema,
} from './outgoing-protocol.ts';
import { holdQueue } from './outgoing-queues.ts';
import type { OutgoingWork } from './outgoing-work.ts';
import { sendConnectors, settingsHandlers, signingKeys } from './sending-settings.ts';

export interface OutgoingSide {
  readonly store: Pick<MailStore, 'outbox' | 'settled'>;
  readonly work: OutgoingWork;
}

/** How one question is answered. */
export type OutgoingAnswer = (side: OutgoingSide, body: Buffer, host: string) => Promise<Uint8Array> | Uint8Array;

/** `active` throws Problem('NotActive') while the copy serves nobody. */
export function outgoingHandlers(active: () => OutgoingSide): Readonly<Record<string, RpcHandler>> {
  const answer =
    (carryOut: OutgoingAnswer): RpcHandler =>
    async (body, host) => {
      const side = active();
      const result = await carryOut(side, body, host);
      await side.store.settled();
      return result;
    };
  return {
    [copyMethods.wayOut]: answer(({ store }, body) => {
      const domain = domainOf(decodeBody(wayOutQuestionSchema, body).address);
      return encodeBody({ isOpen: store.outbox.isOpen && connectorFor(sendConnectors(store), domain) !== undefined });
    }),
    [copyMethods.takeOutgoing]: answer(async ({ store, work }, body, host) => {
      const taken = await work.take(host, decodeBody(takeQuestionSchema, body));
      const isIdle = taken.work.length === 0;
      const settings = isIdle
        ? { connectors: [] }
        : { connectors: sendConnectors(store), signingKeys: signingKeys(store) };
      const { retries } = work.queues;
      return encodeBody({ ...taken, leaseMs: OUTGOING_LEASE_MS, ...settings, ...(retries > 0 && { retries }) });
    }),
    [copyMethods.outgoingContents]: answer(({ work }, body) => {
      const { id, from, asItCame } = decodeBody(contentsOfOutgoingSchema, body);
      const piece = asItCame === true ? work.pieceAsItCame(id, from) : work.piece(id, from);
      if (piece !== undefined) return piece;
      throw new Problem('MessageNotFound', `Cannot send message ${id}: it is not in the outbox any more.`);
    }),
    [copyMethods.outgoingResults]: answer(async ({ work }, body) => {
      const { id, results } = decodeBody(resultsQuestionSchema, body);
      await work.results(id, results);
      return encodeBody({});
    }),
    [copyMethods.outgoingQueues]: answer(async ({ work }) => encodeBody(await work.queues.queues())),
    [copyMethods.outgoingMessages]: answer(async ({ work }, body) => {
      const { limit, ...selection } = decodeBody(listQuestionSchema, body);
      return encodeBody(await work.queues.messages(selection, limit));
    }),
    [copyMethods.exportOutgoing]: answer(async ({ work }, body) => {
      const { messageId, from } = decodeBody(exportQuestionSchema, body);
      const id = await work.queues.idOf(messageId);
      const piece = id === undefined ? undefined : work.piece(id, from);
      if (piece !== undefined) return piece;
      throw new Problem('MessageNotFound', `Cannot read message ${messageId}: it does not wait any more.`);
    }),
    [copyMethods.changeOutgoing]: answer(async ({ work }, body) => {
      const { action, ...selection } = decodeBody(changeQuestionSchema, body);
      const changed =
        action === 'retry' ? work.queues.retry(selection) : work.queues.remove(selection, action === 'return');
      return encodeBody({ changed: await changed });
    }),
    [copyMethods.holdQueue]: answer(async ({ store }, body) => {
      const { domain, isHeld } = decodeBody(holdQuestionSchema, body);
      await holdQueue(store.outbox, domain, isHeld);
      return encodeBody({});
    }),
    ...settingsHandlers(answer),
  };
}
