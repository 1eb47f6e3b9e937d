/** The records about names, addresses and removal of mailboxes, groups and forwardings. The rules of facts.ts apply. */
import * as b from '../../base/binary.ts';
import { type FactsOf, guid, id } from '../database/fact-fields.ts';

/** `address`: as the administrator wrote it. `key`: canonicalAddress of it, as it was then. */
const address = b.struct({ address: b.string, key: b.string });

export type NamedAddress = b.ValueOf<typeof address>;
export type RecipientFact = FactsOf<typeof recipientKinds>;

export const recipientKinds = {
  /** Sets a mailbox's names and all its additional addresses. It also restores a removed mailbox. */
  MailboxNamed: { kind: 50, fields: { mailboxId: id, displayName: b.string, address, others: b.list(address) } },
  /** The mailbox's addresses become free. Its contents stay until MailboxPurged. */
  MailboxRemoved: { kind: 51, fields: { mailboxId: id, removedMs: b.varint } },
  /** Earlier records have deleted the mailbox's folders. */
  MailboxPurged: { kind: 52, fields: { mailboxId: id } },
  /** The new recipients of mail to this mailbox or group (further-recipients.ts). None: it is not forwarded. */
  TakersSet: { kind: 53, fields: { mailboxId: id, keepsCopy: b.boolean, recipientIds: b.list(id) } },
  /** A group is stored like a mailbox without folders, and takes its id from the same sequence. */
  GroupCreated: { kind: 54, fields: { id, guid, address, displayName: b.string, createdMs: b.varint } },
};
