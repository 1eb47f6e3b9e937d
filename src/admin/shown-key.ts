/**
 * A host is known by its key (cluster/register/host-keys.ts). One whose folder was made anew has another one, and an
 * administrator's word for that host makes it known by it.
 */
import { formatLevelOf, SECOND_LEVEL } from '../cluster/register/format-level.ts';
import { setKey } from '../cluster/register/host-keys.ts';
import type { AdminContext } from './context.ts';

/**
 * From now on it is known by the key that it shows: an earlier one of this name, perhaps of a machine that was stolen,
 * opens nothing. Every host learns it from the register. False when the host does not answer.
 */
export async function learnShownKey(context: AdminContext, host: string): Promise<boolean> {
  const key = await context.keyShownBy(host);
  if (key === undefined) return false;
  await context.changeRegister((document) =>
    formatLevelOf(document) < SECOND_LEVEL ? undefined : setKey(document, host, key),
  );
  return context.untilHostAnswers(host);
}
