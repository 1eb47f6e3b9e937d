/** The records for what imported mail keeps from its old server (imported-rows.ts). The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { type FactsOf, flagFields, id, optionalString, uid } from '../database/fact-fields.ts';

/** A POP3 id. RFC 1939 allows 70 characters, but Dovecot sends longer file names, and clients have stored them. */
export const UIDL = /^[!-~]{1,255}$/;

/** Why a folder cannot keep its UIDs. */
export const ID_REFUSALS = ['HeldMail', 'UsedBefore', 'UidsTooHigh', 'ModseqsOverlap'] as const;
export type IdRefusal = (typeof ID_REFUSALS)[number];

/**
 * Who chose a message's UID. 'old': the old server. 'interim': the import, in a folder that keeps the old UIDs.
 * 'own': the store, as for local mail.
 */
export const UID_KINDS = ['old', 'interim', 'own'] as const;
export const uidKind = b.oneOf('a kind of UID', UID_KINDS);

/** `flags` and `keywords`: as the last import found them in the source. `uidl`: its POP3 id there. */
export const importedMessage = b.struct({ uid, ...flagFields, uidKind, uidl: optionalString });
export type ImportedMessage = b.ValueOf<typeof importedMessage>;

export type ImportedFact = FactsOf<typeof importedKinds>;

export const importedKinds = {
  /** An empty folder gets a UIDVALIDITY of our counter, and its UIDs start at 1 again. */
  FolderRestarted: { kind: 181, fields: { folderId: id, uidValidity: b.u32 } },
  /** Sets the row of `name` and `oldValidity`. With `isEnded`, or with folder 0, the row refers to no folder. */
  FolderImported: {
    kind: 182,
    fields: {
      mailboxId: id,
      name: b.string,
      oldValidity: b.u32,
      folderId: id,
      ownValidity: b.u32,
      isShown: b.boolean,
      isEnded: b.boolean,
    },
  },
  MessagesImported: { kind: 183, fields: { folderId: id, messages: b.list(importedMessage) } },
};
