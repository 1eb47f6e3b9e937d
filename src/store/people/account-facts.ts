/**
 * The records about an account: whether it is locked, and how much it sends. Part of the table of facts.ts, whose rules
 * hold here too: numbers and bytes stay as they are for ever.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { neededLevel } from '../../base/format-levels.ts';
import { readBoolean, writeBoolean } from '../database/fact-fields.ts';

export interface Account {
  /** Raised by a lock and by a removal: a session that began before it ends, also when that was taken back at once. */
  readonly generation: number;
  /** Since when nobody logs in; null: it is open. */
  readonly lockedMs: number | null;
}

export interface AccountSet extends Account {
  readonly type: 'AccountSet';
  readonly mailboxId: number;
}

/** What an account has sent to other domains in one period. */
export interface SentCount {
  readonly mailboxId: number;
  readonly fromMs: number;
  readonly recipients: number;
  /** It wanted more than its limits allow. */
  readonly isRefused: boolean;
}

/** The period's count from now on. */
export interface SentCounted extends SentCount {
  readonly type: 'SentCounted';
  /** The account's periods that began before are forgotten. */
  readonly keptFromMs: number;
}

export const accountKinds = {
  SentCounted: {
    kind: 92,
    level: neededLevel.accounts,
    write(writer: ByteWriter, fact: SentCounted): void {
      writer.varint(fact.mailboxId).varint(fact.fromMs).varint(fact.recipients).varint(fact.keptFromMs);
      writeBoolean(writer, fact.isRefused);
    },
    read: (reader: ByteReader): SentCounted => ({
      type: 'SentCounted',
      mailboxId: reader.varint(),
      fromMs: reader.varint(),
      recipients: reader.varint(),
      keptFromMs: reader.varint(),
      isRefused: readBoolean(reader),
    }),
  },
  AccountSet: {
    kind: 91,
    level: neededLevel.accounts,
    write(writer: ByteWriter, fact: AccountSet): void {
      writeOptional(writer.varint(fact.mailboxId).varint(fact.generation), fact.lockedMs);
    },
    read: (reader: ByteReader): AccountSet => ({
      type: 'AccountSet',
      mailboxId: reader.varint(),
      generation: reader.varint(),
      lockedMs: readOptional(reader),
    }),
  },
};

function writeOptional(writer: ByteWriter, value: number | null): void {
  writeBoolean(writer, value !== null);
  if (value !== null) writer.varint(value);
}

function readOptional(reader: ByteReader): number | null {
  return readBoolean(reader) ? reader.varint() : null;
}
