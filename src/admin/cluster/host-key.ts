/**
 * Registers the key that identifies a host (cluster/register/configuration/host-keys.ts). Recreating its folder changes
 * the key.
 */
import { isProblem } from '../../base/problem.ts';
import { setKey } from '../../cluster/register/configuration/host-keys.ts';
import type { AdminContext } from '../context.ts';
import { descriptionMethods } from '../host-methods.ts';

/**
 * Registers the key that the host presents. This revokes any earlier key of that name, such as that of a stolen
 * machine. Returns false if the host does not respond.
 */
export async function registerHostKey(context: AdminContext, host: string): Promise<boolean> {
  const key = await context.keyShownBy(host);
  if (key === undefined) return false;
  const isNew = await context.changeRegister((document) => setKey(document, host, key));
  if (isNew) await spreadKey(context, host);
  return context.untilHostAnswers(host);
}

/**
 * Every host would read the key from the register within seconds, but that needs a majority. If another host fails
 * first, the majority needs the very host whose key is still unknown, and no host could ever read it.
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
