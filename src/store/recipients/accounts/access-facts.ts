/** The records about delegates, app passwords and passkeys. The rules of facts.ts apply. */
import * as b from '../../../base/binary.ts';
import { guid, id } from '../../database/fact-fields.ts';

/** `hash` is computed by app-password-text.ts. */
const appPasswordFields = { name: b.string, hash: b.string, createdMs: b.varint };
/** `id` and `publicKey` (COSE) in base64url. `site`: the relying party of WebAuthn. */
const passkeyFields = { id: b.string, name: b.string, site: b.string, publicKey: b.string, createdMs: b.varint };

export type AppPassword = b.ValuesOf<typeof appPasswordFields>;
export type Passkey = b.ValuesOf<typeof passkeyFields>;

export const accessKinds = {
  /** A shared mailbox has no login of its own. */
  MailboxTypeSet: { kind: 113, fields: { mailboxId: id, isShared: b.boolean } },
  /**
   * `userGuid` is that of the delegate's mailbox: addresses can be reassigned, and ids are local to a storage group.
   */
  FullAccessSet: { kind: 114, fields: { mailboxId: id, userGuid: guid, isGranted: b.boolean } },
  AppPasswordAdded: { kind: 115, fields: { mailboxId: id, ...appPasswordFields } },
  AppPasswordRemoved: { kind: 116, fields: { mailboxId: id, name: b.string } },
  PasskeyAdded: { kind: 123, fields: { mailboxId: id, ...passkeyFields } },
  PasskeyRemoved: { kind: 124, fields: { mailboxId: id, id: b.string } },
};
