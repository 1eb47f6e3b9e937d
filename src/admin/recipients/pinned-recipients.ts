/**
 * A command finds a mailbox with one request and acts on it with further ones, which name it by address. The address
 * may change hands in between. So the GUID that each address had at first is remembered until the command ends, and is
 * sent with those requests.
 */
import type { Method } from '../../base/wire/method.ts';
import { addressFieldOf, PINNED_METHODS, pinnedRequest } from '../../copy-api/accounts/mailbox-change.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import type { AdminContext } from '../context.ts';

type Ask = AdminContext['askActiveCopy'];

/** The responses by which findMailbox and findGroup resolve a name. */
const LOOKUPS: readonly Method[] = [recipientMethods.namedMailboxes, recipientMethods.groups];

/** Create one for each command. */
export function pinningRecipients(ask: Ask): Ask {
  const guids = new Map<string, string>();
  return async <Q, A>(storageGroup: string, method: Method<Q, A>, request: Q): Promise<A> => {
    const keyOf = (address: unknown): string => JSON.stringify([storageGroup, address]);
    const fields = PINNED_METHODS.includes(method) ? (request as Record<string, unknown>) : undefined;
    const guid = fields && guids.get(keyOf(fields[addressFieldOf(fields)]));
    if (fields !== undefined && guid !== undefined) {
      const wrapper = { ...pinnedRequest, timeoutMs: method.timeoutMs };
      return method.response.decode(await ask(storageGroup, wrapper, { guid, method: method.name, question: fields }));
    }
    const response = await ask(storageGroup, method, request);
    const found = LOOKUPS.includes(method) ? (response as readonly { address: string; guid: string }[]) : [];
    for (const each of found) if (!guids.has(keyOf(each.address))) guids.set(keyOf(each.address), each.guid);
    return response;
  };
}
