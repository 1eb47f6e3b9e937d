/**
 * What the active copies answer about a mailbox on its way from one storage group to another
 * (copy-api/moving-methods.ts), and the pages in which its messages travel.
 */
import { ByteReader, ByteWriter } from '../base/bytes.ts';
import { type Checked, decodeBody } from '../base/wire/method.ts';
import { movingMethods, placeSchema } from '../copy-api/moving-methods.ts';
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
} from '../store/database/fact-fields.ts';
import type { MovedMessage, MovedMessages } from '../store/moving/moving-mailbox.ts';
import { type CopyAnswer, committed } from './committed.ts';

type Place = Checked<typeof placeSchema>;

export const movingAnswers: readonly CopyAnswer[] = [
  committed(movingMethods.describeMailbox, ({ departing }, { guid }) => departing.describe(guid)),
  committed(movingMethods.giveMessages, ({ departing }, { afterUid, sinceModseq, newFrom, ...from }) =>
    encodeMessages(from, departing.messages({ folderId: from.id, afterUid, sinceModseq, newFrom })),
  ),
  committed(movingMethods.giveOutline, ({ departing }, place) => ({ place, outline: departing.outline(place.id) })),
  committed(movingMethods.giveItems, ({ departing }, { uids, ...from }) =>
    encodeMessages(from, departing.items(from.id, uids)),
  ),
  committed(movingMethods.giveDeliveries, ({ departing }, { guid, afterMs }) => ({
    guid,
    ...departing.deliveries(guid, afterMs),
  })),
  committed(movingMethods.leaveMailbox, async ({ departing }, { guid, digest, storageGroup }) => ({
    left: await departing.leave(guid, digest, storageGroup),
  })),

  committed(movingMethods.prepareMailbox, ({ arriving }, { mailbox, from }) => arriving.prepare(mailbox, from)),
  committed(movingMethods.takeMessages, async ({ arriving }, body) => {
    const { from, messages, throughUid } = decodeMessages(body);
    await arriving.takeMessages(from, messages);
    return { throughUid };
  }),
  committed(movingMethods.takeOutline, async ({ arriving }, { place, outline }) => ({
    missing: await arriving.takeOutline(place, outline),
  })),
  committed(movingMethods.takeItems, async ({ arriving }, body) => {
    const { from, messages, throughUid } = decodeMessages(body);
    await arriving.takeItems(from, messages);
    return { throughUid };
  }),
  committed(movingMethods.takeDeliveries, ({ arriving }, { guid, ...told }) => arriving.takeDeliveries(guid, told)),
  committed(movingMethods.expectMailbox, ({ arriving }, { mailbox }) => arriving.expect(mailbox)),
  committed(movingMethods.arriveMailbox, ({ arriving }, { mailbox }) => arriving.arrive(mailbox)),
];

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
  const from = decodeBody(placeSchema, Buffer.from(reader.string()));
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
