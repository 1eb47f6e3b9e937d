/**
 * A mailbox on its way from one storage group to another (store/departing-mailboxes.ts, store/arriving-mailboxes.ts):
 * what the active copies of both are asked. An answer of the one is the question to the other, so that the host between
 * them only passes on. Only hosts that have copies may ask: they hold all mail anyway.
 */
import * as v from 'valibot';
import { ByteReader, ByteWriter } from '../base/bytes.ts';
import type { RpcHandler } from '../base/rpc.ts';
import { MAX_UID } from '../mail/limits.ts';
import {
  readBoolean,
  readDate,
  readFlags,
  readList,
  readOptionalString,
  readUid,
  writeBoolean,
  writeDate,
  writeFlags,
  writeList,
  writeOptionalString,
} from '../store/fact-fields.ts';
import type { MailStore } from '../store/mail-store.ts';
import type { MovedMessage, MovedMessages } from '../store/moving-mailbox.ts';
import { answeringFrom } from './committed-answers.ts';
import { copyMethods, decodeBody } from './copy-protocol.ts';

const text = v.string();
const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const optionalCount = v.nullable(count);

const annotations = v.array(v.strictObject({ owner: optionalCount, name: text, value: text }));
const specialUse = v.nullable(v.picklist(['\\Drafts', '\\Sent', '\\Trash', '\\Junk', '\\Archive']));

const place = { guid: text, id: count, name: text, uidValidity: optionalCount };

const movedMailboxSchema = v.strictObject({
  guid: v.pipe(text, v.regex(/^[0-9a-f]{32}$/)),
  address: text,
  otherAddresses: v.array(text),
  displayName: text,
  credential: v.nullable(text),
  createdMs: count,
  limits: v.strictObject({
    retentionMs: optionalCount,
    warningBytes: optionalCount,
    storageBytes: optionalCount,
    messages: optionalCount,
  }),
  keepsCopy: v.boolean(),
  ties: v.strictObject({ sendsOnTo: v.array(text), sharedFolders: count }),
  subscriptions: v.array(text),
  annotations,
  folders: v.array(
    v.strictObject({
      id: count,
      name: text,
      uidValidity: optionalCount,
      version: text,
      modseq: count,
      specialUse,
      untoldFrom: count,
      rights: text,
      annotations,
    }),
  ),
});

export const describedMailboxSchema = v.strictObject({
  mailbox: movedMailboxSchema,
  digest: text,
  leftFor: v.nullable(text),
});
export const preparedFoldersSchema = v.array(v.strictObject({ id: count, uidNext: count }));
export const throughUidSchema = v.strictObject({ throughUid: count });
export const missingItemsSchema = v.strictObject({ missing: v.array(count) });
export const leftSchema = v.strictObject({ left: v.boolean() });

/** `from`: the storage group that it leaves. */
const prepareQuestionSchema = v.strictObject({ mailbox: movedMailboxSchema, from: text });
const mailboxQuestionSchema = v.strictObject({ guid: text });
const messagesQuestionSchema = v.strictObject({ ...place, afterUid: count, sinceModseq: count, newFrom: count });
const outlineQuestionSchema = v.strictObject(place);
const itemsQuestionSchema = v.strictObject({ ...place, uids: v.array(count) });
const deliveriesQuestionSchema = v.strictObject({ guid: text, afterMs: count });
export const deliveriesSchema = v.strictObject({
  guid: text,
  deliveries: v.array(v.strictObject({ id: v.pipe(text, v.regex(/^[0-9a-f]{32}$/)), acceptedMs: count })),
  throughMs: optionalCount,
});
const leaveQuestionSchema = v.strictObject({ guid: text, digest: text, storageGroup: text });
const outlineSchema = v.strictObject({
  place: v.strictObject(place),
  outline: v.strictObject({
    uidNext: count,
    runs: v.array(count),
    items: v.array(v.strictObject({ uid: count, removedMs: count })),
  }),
});

export type MovingStore = Pick<MailStore, 'settled' | 'departing' | 'arriving'>;
type Place = v.InferOutput<typeof outlineQuestionSchema>;

/** `activeStore` throws Problem('NotActive') while the copy serves nobody. */
export function movingHandlers(activeStore: () => MovingStore): Readonly<Record<string, RpcHandler>> {
  return { ...departureHandlers(activeStore), ...arrivalHandlers(activeStore) };
}

function departureHandlers(activeStore: () => MovingStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  const giving =
    (give: (store: MovingStore, body: Buffer) => [Place, MovedMessages]): RpcHandler =>
    async (body) => {
      const store = activeStore();
      const [from, messages] = give(store, body);
      await store.settled();
      return encodeMessages(from, messages);
    };
  return {
    [copyMethods.describeMailbox]: answer((store, body) =>
      store.departing.describe(decodeBody(mailboxQuestionSchema, body).guid),
    ),
    [copyMethods.giveMessages]: giving((store, body) => {
      const { afterUid, sinceModseq, newFrom, ...from } = decodeBody(messagesQuestionSchema, body);
      return [from, store.departing.messages({ folderId: from.id, afterUid, sinceModseq, newFrom })];
    }),
    [copyMethods.giveOutline]: answer((store, body) => {
      const from = decodeBody(outlineQuestionSchema, body);
      return { place: from, outline: store.departing.outline(from.id) };
    }),
    [copyMethods.giveItems]: giving((store, body) => {
      const { uids, ...from } = decodeBody(itemsQuestionSchema, body);
      return [from, store.departing.items(from.id, uids)];
    }),
    [copyMethods.giveDeliveries]: answer((store, body) => {
      const { guid, afterMs } = decodeBody(deliveriesQuestionSchema, body);
      return { guid, ...store.departing.deliveries(guid, afterMs) };
    }),
    [copyMethods.leaveMailbox]: answer(async (store, body) => {
      const { guid, digest, storageGroup } = decodeBody(leaveQuestionSchema, body);
      return { left: await store.departing.leave(guid, digest, storageGroup) };
    }),
  };
}

function arrivalHandlers(activeStore: () => MovingStore): Readonly<Record<string, RpcHandler>> {
  const answer = answeringFrom(activeStore);
  return {
    [copyMethods.prepareMailbox]: answer((store, body) => {
      const { mailbox, from } = decodeBody(prepareQuestionSchema, body);
      return store.arriving.prepare(mailbox, from);
    }),
    [copyMethods.takeMessages]: answer(async (store, body) => {
      const { from, messages, throughUid } = decodeMessages(body);
      await store.arriving.takeMessages(from, messages);
      return { throughUid };
    }),
    [copyMethods.takeOutline]: answer(async (store, body) => {
      const { place: from, outline } = decodeBody(outlineSchema, body);
      return { missing: await store.arriving.takeOutline(from, outline) };
    }),
    [copyMethods.takeItems]: answer(async (store, body) => {
      const { from, messages, throughUid } = decodeMessages(body);
      await store.arriving.takeItems(from, messages);
      return { throughUid };
    }),
    [copyMethods.takeDeliveries]: answer(async (store, body) => {
      const { guid, ...told } = decodeBody(deliveriesSchema, body);
      await store.arriving.takeDeliveries(guid, told);
      return {};
    }),
    [copyMethods.expectMailbox]: answer(async (store, body) => {
      await store.arriving.expect(decodeBody(describedMailboxSchema, body).mailbox);
      return {};
    }),
    [copyMethods.arriveMailbox]: answer(async (store, body) => {
      await store.arriving.arrive(decodeBody(describedMailboxSchema, body).mailbox);
      return {};
    }),
  };
}

function encodeMessages(from: Place, { messages, throughUid }: MovedMessages): Buffer {
  const roomBytes = messages.reduce((sum, { contents }) => sum + 256 + lengthOf(contents), 4_096);
  const writer = new ByteWriter(roomBytes).string(JSON.stringify(from)).varint(throughUid);
  writeList(writer, messages, ({ uid, flags, keywords, internalDateMs, removedMs, contents }) => {
    writeFlags(writer.varint(uid), flags, keywords);
    writeBoolean(writeDate(writer, internalDateMs).varint(removedMs), contents !== undefined);
    if (contents === undefined) return;
    writer.bytes(contents.structure).bytes(contents.bytes);
    writeOptionalString(writer, contents.sender);
    writeOptionalString(writer, contents.trace);
  });
  return writer.finish();
}

function lengthOf(contents: MovedMessage['contents']): number {
  if (contents === undefined) return 0;
  const { structure, bytes, sender, trace } = contents;
  return structure.length + bytes.length + 4 * ((sender?.length ?? 0) + (trace?.length ?? 0));
}

/** Problem('Malformed') */
function decodeMessages(encoded: Uint8Array): MovedMessages & { readonly from: Place } {
  const reader = new ByteReader(encoded);
  const from = decodeBody(outlineQuestionSchema, Buffer.from(reader.string()));
  const throughUid = Math.min(MAX_UID, reader.varint());
  const messages = readList(reader, () => ({
    uid: readUid(reader),
    ...readFlags(reader),
    internalDateMs: readDate(reader),
    removedMs: reader.varint(),
    contents: readBoolean(reader) ? readContents(reader) : undefined,
  }));
  reader.end();
  return { from, messages, throughUid };
}

function readContents(reader: ByteReader): NonNullable<MovedMessage['contents']> {
  return {
    structure: reader.bytes(),
    bytes: reader.bytes(),
    sender: readOptionalString(reader),
    trace: readOptionalString(reader),
  };
}
