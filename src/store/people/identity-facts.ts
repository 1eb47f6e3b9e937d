/**
 * The record that binds a mailbox to a person of a directory. Part of the table of facts.ts, whose rules hold here too:
 * numbers and bytes stay as they are for ever.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { readOptionalString, writeOptionalString } from '../database/fact-fields.ts';

/** Whichever mailbox had this identity before has none from now on. */
export interface IdentityBound {
  readonly type: 'IdentityBound';
  readonly mailboxId: number;
  /** Null: the mailbox is nobody's in particular. */
  readonly identity: string | null;
}

export const identityKinds = {
  IdentityBound: {
    kind: 98,
    level: neededLevel.identities,
    write(writer: ByteWriter, fact: IdentityBound): void {
      writeOptionalString(writer.varint(fact.mailboxId), fact.identity);
    },
    read: (reader: ByteReader): IdentityBound => ({
      type: 'IdentityBound',
      mailboxId: reader.varint(),
      identity: readOptionalString(reader),
    }),
  },
};
