/**
 * Adds the owner's notice to a change that opens a new way into or out of her mailbox. The notice is recorded straight
 * into the inbox, so no rule, forwarding or quota can stop it. Moves, restores, imports and rehashes record their
 * facts without a source, and get none.
 *
 * A failover may keep only the first records of a change. The notice comes first, so no change is left without one. Its
 * delivery id depends on the day's count, which is recorded last, so a retry finds that id and writes no second notice.
 */

import { sha256 } from '../../base/checksum.ts';
import { DAY_MS } from '../../base/units.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { planReturn } from '../delivery/plan-return.ts';
import type { Fact } from '../facts.ts';
import { MAX_NOTICES_PER_DAY } from '../limits.ts';
import type { ChangeSource } from '../mail-types.ts';
import { ALL_MAILBOXES } from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import { newMark, noteOfMark } from '../rules/marks.ts';
import type { Scripts } from '../rules/scripts.ts';
import { accessChangesOf } from './access-changes.ts';
import { printOwnerNotice } from './notice-text.ts';

export const BEYOND_QUOTA = { sizeBytes: Number.POSITIVE_INFINITY, messages: Number.POSITIVE_INFINITY };

/** `facts` change one mailbox. */
export function withNotice(
  state: PlanContext,
  facts: readonly Fact[],
  source: ChangeSource,
  scripts: Pick<Scripts, 'of'>,
): readonly Fact[] {
  const { queries } = state;
  const [mailbox] = facts.flatMap((fact) => ('mailboxId' in fact && queries.mailboxById(fact.mailboxId)) || []);
  const inbox = mailbox && queries.folderByName(mailbox.id, INBOX);
  // An inbox without UIDs left must not prevent a password reset.
  if (!mailbox || !inbox || inbox.uidNext >= MAX_UID) return facts;
  const [first, ...others] = facts.flatMap((fact) => accessChangesOf(queries, fact, scripts.of(ALL_MAILBOXES)));
  if (first === undefined) return facts;

  const nowMs = Math.floor(state.wallMs);
  const changes = [first, ...others] as const;
  // Each kind has its own count, so that a flood of one kind hides no other.
  const counter = ['notified', source, first.kind, String(Math.floor(nowMs / DAY_MS))] as const;
  const count = (noteOfMark(state, mailbox.id, counter) ?? 0) + 1;
  if (count > MAX_NOTICES_PER_DAY) return facts;

  const key = JSON.stringify([mailbox.guid, counter, count, changes]);
  const returnId = sha256(Buffer.from(key)).subarray(0, deliveryLimits.idBytes);
  const notice = { address: mailbox.address, changes, source, isLast: count === MAX_NOTICES_PER_DAY };
  const bytes = printOwnerNotice(notice, { id: returnId.toString('hex'), nowMs });
  const message = { returnId, bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs: nowMs };
  const counted: Fact = { type: 'MarksSet', nowMs, marks: [newMark(state, mailbox.id, counter, DAY_MS, count)] };
  return [...(planReturn(state, inbox, message, BEYOND_QUOTA) ?? []), ...facts, counted];
}
