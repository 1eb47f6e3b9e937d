/** The record of one turn of message-identities.ts. Part of the table of facts.ts, whose rules hold here too. */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { IDENTITY_BYTES, type MessageIdentity } from '../../mail/message/identity.ts';
import { readList, writeList } from '../database/fact-fields.ts';

export interface IdentifiedBody extends MessageIdentity {
  readonly bodyId: number;
}

export interface MessagesIdentified {
  readonly type: 'MessagesIdentified';
  /** All bodies up to this one have had their turn. */
  readonly throughBodyId: number;
  readonly bodies: readonly IdentifiedBody[];
}

export const messageIdentityKinds = {
  MessagesIdentified: {
    kind: 94,
    level: neededLevel.messageIdentities,
    write(writer: ByteWriter, { throughBodyId, bodies }: MessagesIdentified): void {
      writeList(writer.varint(throughBodyId), bodies, ({ bodyId, emailId, threadId }) =>
        writer.varint(bodyId).raw(emailId).raw(threadId),
      );
    },
    read: (reader: ByteReader): MessagesIdentified => ({
      type: 'MessagesIdentified',
      throughBodyId: reader.varint(),
      bodies: readList(reader, () => ({
        bodyId: reader.varint(),
        emailId: reader.raw(IDENTITY_BYTES),
        threadId: reader.raw(IDENTITY_BYTES),
      })),
    }),
  },
};
