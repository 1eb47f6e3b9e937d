/** What the methods of identities and submissions share. */
import { sha256 } from '../../base/checksum.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import type { ObjectList, StoredObject } from '../../store/submissions/object-list.ts';
import { notFound } from '../core/errors.ts';
import { jmapLimits } from '../core/limits.ts';
import { unknownState } from '../core/list-query.ts';
import type { ArgumentsOf, MethodContext } from '../core/method.ts';
import type { changesArguments } from '../core/query.ts';

/** The same in every attempt of a request, even if a failover has lost the first attempt's records. */
export function newObjectId(letter: string, context: MethodContext, creationId: string): string {
  const { id, part } = context.once(`object ${creationId}`);
  return letter + sha256(id, Buffer.from(`${part} ${context.mailbox.guid}`)).toString('hex', 0, deliveryLimits.idBytes);
}

export function findVisible<T extends StoredObject>(list: ObjectList<T>, id: string): T | undefined {
  const found = list.get(id);
  return found?.isHidden ? undefined : found;
}

/** SetError('notFound') */
export function existing<T extends StoredObject>(list: ObjectList<T>, id: string): T {
  const found = findVisible(list, id);
  if (found === undefined) throw notFound();
  return found;
}

export function changesOf<T extends StoredObject>(
  list: ObjectList<T>,
  { sinceState, maxChanges }: ArgumentsOf<typeof changesArguments>,
) {
  const changes = list.changes(sinceState, Math.min(maxChanges ?? Infinity, jmapLimits.pageIds));
  if (changes === undefined) throw unknownState();
  return { oldState: sinceState, ...changes };
}
