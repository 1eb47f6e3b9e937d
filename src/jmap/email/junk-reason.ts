/** The property `holdfastJunkReason` of an Email, by which the webmail says why a message is in Junk. */
import { MAX_TRACE_HEADER_BYTES } from '../../mail/limits.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { causesIn, causesInField, type JunkReason, junkReasonOf } from '../../mail/transit/junk-reason.ts';
import { junkFieldIn } from '../../mail/transit/trace-header.ts';
import type { AccountContext } from '../core/method.ts';

/**
 * Null if no reason was recorded. Nothing comes from the sender's part of the message. An uploaded message can imitate
 * the trace fields, but it has no trace. Problem('BodyDamaged' | 'BodyNotFound')
 */
export async function storedJunkReason({ store, account }: AccountContext, bodyId: number): Promise<JunkReason | null> {
  const { trace } = store.stored.contents(bodyId).source;
  if (!trace) return null;
  const { spam } = decodeTrace(trace);
  await account.slice.through(store.stored.checkBody(bodyId, { start: 0, end: MAX_TRACE_HEADER_BYTES }));
  const field = junkFieldIn(store.body(bodyId, 0, MAX_TRACE_HEADER_BYTES));
  // Earlier versions wrote no such field.
  const causes = field === undefined ? causesIn(spam) : causesInField(field);
  return causes.length === 0 ? null : junkReasonOf(spam, causes);
}
