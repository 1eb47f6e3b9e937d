/** What the caller of a delivery provides besides the message. */

import type { MailSite } from '../../mail/transit/site.ts';
import type { Destination } from '../mail-types.ts';
import type { GroupLookup } from './group-senders.ts';
import type { PurgeReaders } from './purged-mail.ts';

export interface DeliveryOptions extends PurgeReaders {
  /** If absent, only each mailbox's own domain counts as local. */
  readonly site?: MailSite | undefined;
  /** Finds the sender's groups in all storage groups, if a group accepts mail only from members. */
  readonly senderGroups?: GroupLookup | undefined;
  /** Called with the message's destinations, before the delivery is committed. */
  readonly onPlanned?: (destinations: readonly Destination[]) => void;
}
