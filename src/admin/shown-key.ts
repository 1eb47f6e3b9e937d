/**
 * A host is known by its key (cluster/register/host-keys.ts). One whose folder was made anew has another one, and an
 * administrator's word for that host makes it known by it.
 */
import { isProblem } from '../base/problem.ts';
import { formatLevelOf, SECOND_LEVEL } from '../cluster/register/format-level.ts';
import { setKey } from '../cluster/register/host-keys.ts';
import type { AdminContext } from './context.ts';

/**
 * From now on it is known by the key that it shows: an earlier one of this name, perhaps of a machine that was stolen,
 * opens nothing. False when the host does not answer.
 */
export async function learnShownKey(context: AdminContext, host: string): Promise<boolean> {
  const key = await context.keyShownBy(host);
  if (key === undefined) return false;
  const isNew = await context.changeRegister((document) =>
    formatLevelOf(document) < SECOND_LEVEL ? undefined : setKey(document, host, key),
  );
  if (isNew) await spreadKey(context, host);
  return context.untilHostAnswers(host);
}

/**
 * Every host would find it in the register within seconds. But that takes a majority, and if another host dies first,
 * the majority needs the very host whose key is not known yet. Then nobody would ever learn it.
 */
async function spreadKey(context: AdminContext, owner: string): Promise<void> {
  const others = context.configuration.hosts.filter(({ name }) => name !== owner);
  const tell = async ({ name }: { readonly name: string }): Promise<void> => {
    try {
      await context.askHost(name, 'learn-hosts', {});
    } catch (error) {
      if (!isProblem(error)) throw error;
      context.reportProgress(`${name} will hear of the key of ${owner} from the register`);
    }
  };
  await Promise.all(others.map(tell));
}
