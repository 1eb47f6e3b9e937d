/** Finds out why a delivery files a message into a mailbox's Junk folder. */
import { causesIn, type JunkCause } from '../../mail/transit/junk-reason.ts';
import type { Fate, Landing } from '../rules/plan-actions.ts';
import type { ListVerdict } from './listed-senders.ts';

interface Filing {
  readonly landing: Landing;
  readonly fate: Fate;
  readonly listed: ListVerdict | undefined;
  /** The hub's verdict. */
  readonly spam: string | undefined;
}

/** Empty if the mailbox gets no copy in Junk. A script counts only if the message would not be there without it. */
export function junkCausesOf({ landing, fate, listed, spam }: Filing): JunkCause[] {
  const isSpam = listed === undefined ? landing.isJunk : listed.blockedBy !== undefined;
  const copy = fate.filed.find(
    ({ folder: { mailboxId, specialUse, name } }) =>
      mailboxId === landing.mailbox.id && (specialUse === '\\Junk' || name === 'Junk'),
  );
  if (copy === undefined) return [];
  if (!isSpam) return [copy.isByOrganisation ? 'organisation-rule' : 'user-rule'];
  const causes = [listed?.blockedBy ?? [], causesIn(spam)].flat();
  // The domain of a group has blocked the sender, and the member is in another.
  return causes.length === 0 ? ['domain-block-list'] : causes;
}
