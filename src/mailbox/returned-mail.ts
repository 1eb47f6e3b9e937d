/**
 * Both ends of returning quarantined mail through the active copy. A delivery is simply delivered again. An appended
 * message goes to its folder, which is created if needed, with its flags and date.
 */

import { decode } from '../base/binary.ts';
import type { Clock } from '../base/clock.ts';
import { Problem } from '../base/problem.ts';
import { call, type Method } from '../base/wire/method.ts';
import type { Network } from '../base/wire/network.ts';
import { Rpc } from '../base/wire/rpc.ts';
import { copyEndpoint, encodeHello, MAIL_SERVICE } from '../copy-api/copy-protocol.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { messageMethods } from '../copy-api/mailboxes/message-methods.ts';
import { mailMethods } from '../copy-api/mailflow/mail-methods.ts';
import { transferTimeMs } from '../copy-api/transfer-time.ts';
import { collectionOf } from '../mail/collection-names.ts';
import { sentFolderName } from '../mail/mailbox-name.ts';
import { parseMessageInTurns } from '../mail/message/mime.ts';
import {
  type Delivery,
  type DeliveryResult,
  decodeDeliveryResults,
  deliveryLimits,
  encodeDelivery,
} from '../mail/transit/delivery.ts';
import { parseObjectHeader } from '../store/collections/object-message.ts';
import type { MailPlace } from '../store/delivery/divergent-tail.ts';
import type { CollectionProperties, ReturnedMessage } from '../store/mail-types.ts';
import { committed, mailboxAt } from './committed.ts';
import { encodeImport, folderFor, messageImport } from './handlers/merge-handlers.ts';

export interface ReturnedMailOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly storageGroup: string;
  readonly responseTimeoutMs: number;
}

export interface ReturnedMail {
  /** Throws the copy's Problems. After Problem('TimedOut' | 'ChannelClosed'), the outcome is unknown. */
  deliver(delivery: Delivery): Promise<readonly DeliveryResult[]>;
  /** Throws the same Problems as `deliver`. */
  put(place: MailPlace, message: Omit<ReturnedMessage, 'structure'>): Promise<void>;
  /** Throws the same Problems as `deliver`. Does nothing if the folder does not exist. */
  renewUidValidity(place: MailPlace): Promise<void>;
  close(): void;
}

/** Connects to the copy on `host`. Throws Problem('Unreachable'). */
export async function returnMailTo(host: string, options: ReturnedMailOptions): Promise<ReturnedMail> {
  const { network, clock, storageGroup, responseTimeoutMs } = options;
  const channel = await network.connect(copyEndpoint(host, storageGroup), directoryLimits.connectTimeoutMs);
  const rpc = new Rpc(channel, { clock });
  channel.send(encodeHello({ service: MAIL_SERVICE }));
  const ask = <A>(method: Method<Buffer, A>, body: Buffer): Promise<A> =>
    call(rpc, method, body, responseTimeoutMs + transferTimeMs(rpc, body.length));
  return {
    deliver: async (delivery) => decodeDeliveryResults(await ask(mailMethods.deliver, encodeDelivery(delivery))),
    put: async ({ guid, folderName, properties }, { returnId, ...message }) => {
      const collection = collectionOf(folderName);
      if (collection !== undefined && properties) {
        const request = { address: guid, collection, properties: JSON.parse(properties) as CollectionProperties };
        await call(rpc, messageMethods.restoreObjects, { ...request, objects: [] }, responseTimeoutMs);
      }
      const encoded = encodeImport({ address: guid, folderName, messages: [message] });
      await ask(messageMethods.returnMessage, Buffer.concat([returnId, encoded]));
    },
    renewUidValidity: ({ guid, folderName }) =>
      call(rpc, messageMethods.renewUidValidity, { address: guid, folderName }, responseTimeoutMs),
    close: () => channel.close('nothing more is to be brought back'),
  };
}

export const renewalHandler = committed(messageMethods.renewUidValidity, async (store, { address, folderName }) => {
  const mailbox = store.recipients.withGuid(address) ?? store.mailboxByAddress(address);
  if (mailbox === undefined) return;
  const collection = collectionOf(folderName);
  const folder = collection
    ? store.collections.find(mailbox.id, collection)?.folder
    : store.folderByName(mailbox.id, folderName);
  if (folder !== undefined) await store.renewUidValidity(folder.id);
});

export const returnHandler = committed(messageMethods.returnMessage, async (store, body, { yieldTurn }) => {
  const returnId = Buffer.from(body.subarray(0, deliveryLimits.idBytes));
  const { address, folderName, messages } = decode(messageImport, body.subarray(deliveryLimits.idBytes));
  const [message] = messages;
  if (message === undefined || messages.length > 1)
    throw new Problem('Malformed', 'Cannot restore quarantined mail: the request must contain exactly one message');
  const returned = { ...message, structure: await parseMessageInTurns(message.bytes, yieldTurn), returnId };
  if (!address.includes('@') && store.recipients.withGuid(address) === undefined)
    throw new Problem('MailboxGone', 'Cannot restore quarantined mail: its mailbox is not in this storage group.');
  const [{ id }, collection] = [mailboxAt(store, address), collectionOf(folderName)];
  if (collection?.kind === 'scheduling' || (collection && parseObjectHeader(message.bytes)))
    return await store.returnObject(id, collection, returned);
  // A scheduling message passes through its calendar on the way to Sent.
  const folder = await folderFor(store, id, collection ? sentFolderName(store.folders(id)) : folderName);
  await store.returnMessage(folder.id, returned);
});
