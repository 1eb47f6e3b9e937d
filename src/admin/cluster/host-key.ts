/**
 * A host is known by its key (cluster/register/host-keys.ts). One whose folder was recreated has another one, and an
 * administrator's word for that host makes it known by it.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { isProblem } from '../../base/problem.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import { setKey } from '../../cluster/register/host-keys.ts';
import type { AdminContext } from '../context.ts';
import { descriptionMethods } from '../host-methods.ts';

/**
 * From now on it is known by the key that it shows: an earlier one of this name, perhaps of a machine that was stolen,
 * opens nothing. False when the host does not answer.
 */
export async function registerHostKey(context: AdminContext, host: string): Promise<boolean> {
  const key = await context.keyShownBy(host);
  if (key === undefined) return false;
  const isNew = await context.changeRegister((document) =>
    formatLevelOf(document) < neededLevel.nodeCertificates ? undefined : setKey(document, host, key),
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
      await context.askHost(name, descriptionMethods.learnHosts, undefined);
    } catch (error) {
      if (!isProblem(error)) throw error;
      context.reportProgress(`${name} will read the key of ${owner} from the register`);
    }
  };
  await Promise.all(others.map(tell));
}
