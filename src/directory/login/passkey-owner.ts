/** A passkey names its mailbox by the GUID, which stays when addresses change. No list says where that is. */
import type { ResponseOf } from '../../base/wire/method.ts';
import { accessMethods } from '../../copy-api/access-methods.ts';
import type { CopyFinder } from '../../copy-api/copy-finder.ts';
import { tryActive } from '../../copy-api/try-active.ts';
import { authenticationLimits } from './authentication.ts';

export type PasskeyOwner = NonNullable<ResponseOf<typeof accessMethods.passkeyOwner>>;

/** Resolves as soon as one storage group has the owner, so a group that is down delays no other. */
export async function findPasskeyOwner(
  finders: readonly CopyFinder[],
  guid: string,
): Promise<PasskeyOwner | 'unknown' | 'unavailable'> {
  const patience = { waitMs: authenticationLimits.waitForActiveMs };
  const responses = finders.map((finder) => tryActive(finder, accessMethods.passkeyOwner, { guid }, patience));
  const nowhere = Promise.all(responses).then(
    (all) => all.find(Boolean) ?? (all.includes(undefined) ? 'unavailable' : 'unknown'),
  );
  return await Promise.race([nowhere, ...responses.map(async (response) => (await response) ?? (await nowhere))]);
}
