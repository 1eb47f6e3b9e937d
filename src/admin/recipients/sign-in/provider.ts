/** Reads the OpenID provider, which is one of the organisation's settings. Commands never get its client secret. */
import { signInMethods } from '../../../copy-api/accounts/sign-in-methods.ts';
import type { AdminContext } from '../../context.ts';
import { askOrganisation } from '../../organisation.ts';

export async function storedProvider(context: AdminContext) {
  return (await askOrganisation(context, signInMethods.provider)).find(Boolean) ?? undefined;
}
